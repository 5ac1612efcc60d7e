/** A single server verifies whole files, so opening a released directory does not test their tails. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { newMagnetic, SMALL_RANGES } from '../../../test/support/components/new-magnetic.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { InMemoryObjects } from '../../substrate/objects/api.ts';
import { entriesOf, type Manifest, manifestTreeOf, WHOLE_PLANE } from '../../tiles/api.ts';
import { objectColumn } from './object-layout.ts';

const ARCHIVE = join(import.meta.dirname, '../../../test/released/object-tails/data.tar.gz');
const MANIFEST = 'manifests/1/2a2de8c9dd7239a08d25ec62.json';

const released = (key: string) => execFileSync('tar', ['-xzOf', ARCHIVE, `./objects/${key}`]);

test('the ranges of a released object are verified by its tail', async () => {
  const manifest = { table: 1, rectangle: WHOLE_PLANE } as Manifest;
  const tree = manifestTreeOf(JSON.parse(`${released(MANIFEST)}`), manifest);
  const object = entriesOf(tree).tiles[0]!.objects[0]!;
  const offsetsRead = async (body: Uint8Array) => {
    const objects = new InMemoryObjects(nodeDisk);
    await objects.putIfAbsent(object.key, body);
    const getRange = vi.spyOn(objects, 'getRange');
    const magnetic = await newMagnetic({ objects, rangeLimits: SMALL_RANGES });
    const parts = { fields: [objectColumn({ kind: 'time' }).fieldId] };
    await magnetic.withFiles([{ object, parts }], {}, async () => {});
    return getRange.mock.calls.map(([, offset]) => offset);
  };
  const body = released(object.key);
  expect(await offsetsRead(body)).toEqual([object.tail!.offset, 0]);
  const damaged = body.map((byte, at) => (at === 10 ? byte ^ 1 : byte));
  await expect(offsetsRead(damaged)).rejects.toThrow('damaged');
});
