import { expect, test } from 'vitest';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { InMemoryObjects } from '../../substrate/objects/api.ts';
import { objectKey } from '../repository/layout.ts';
import { ObjectCopies } from './object-copies.ts';

test('an object whose original is gone is lost only if the repository has no copy', async () => {
  const [copied, lacking] = ['a', 'b'].map((name) => ({
    key: `tiles/1/${name}.parquet`,
    bytes: 1,
    crc32: 0,
  }));
  const objects = new InMemoryObjects(nodeDisk);
  await objects.putIfAbsent(objectKey(copied!.key), Uint8Array.of(1));
  const reported: string[] = [];
  const copies = new ObjectCopies({
    fetch: async () => false,
    disk: nodeDisk,
    random: seededRandom(1),
    onCopied: () => {},
    onLost: (key) => reported.push(key),
  });

  const found = await copies.copy({ objects, stagingDir: import.meta.dirname }, [
    copied!,
    lacking!,
  ]);

  expect(found).toEqual([copied]);
  expect(reported).toEqual([lacking!.key]);
  expect([...copies.lost]).toEqual([lacking!.key]);
});
