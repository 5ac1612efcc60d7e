/** Tests objects on this machine: the common tests, and guarantees that only folders give. */
import { mkdtemp, readdir, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { afterEach, describe, expect, it } from 'vitest';
import {
  describeObjects,
  type ObjectsUnderTest,
  text,
} from '../../../test/support/contracts/objects-contract.ts';
import { FaultyDisk } from '../../../test/support/faults/faulty-disk.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { systemRandom } from '../../host/random.ts';
import { DirectoryObjects, InMemoryObjects } from './api.ts';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

const implementations: Record<string, () => Promise<ObjectsUnderTest>> = {
  'in memory': async () => {
    const disk = new FaultyDisk();
    return { objects: new InMemoryObjects(disk), disk, directory: '' };
  },
  'in a real folder': async () => {
    const directory = await mkdtemp(`${tmpdir()}/tessera-objects-`);
    cleanups.push(() => rm(directory, { recursive: true }));
    const options = { directory: `${directory}/objects`, disk: nodeDisk, random: systemRandom };
    return { objects: await DirectoryObjects.open(options), disk: nodeDisk, directory };
  },
  'in a simulated folder': async () => {
    const disk = new FaultyDisk();
    const options = { directory: '/objects', disk, random: seededRandom(1) };
    return { objects: await DirectoryObjects.open(options), disk, directory: '' };
  },
};

for (const [name, create] of Object.entries(implementations)) describeObjects(name, create);

describe('directory objects', () => {
  it('leave no drafts behind', async () => {
    const { objects, directory } = await implementations['in a real folder']!();
    await objects.putIfAbsent('a/b', text('1'));
    await objects.putIfAbsent('a/b', text('2'));
    expect(await readdir(`${directory}/objects/.drafts`)).toEqual([]);
    expect(objects.localPath('a/b')).toBe(`${directory}/objects/a/b`);
  });

  it('are whole or absent after a power cut at any operation, and there once acknowledged', async () => {
    const body = seededRandom(9).bytes(3000);
    for (let seed = 0; seed < 200; seed++) {
      const random = seededRandom(seed);
      const disk = new FaultyDisk();
      const options = { directory: '/objects', disk, random };
      const objects = await DirectoryObjects.open(options);
      let stored = false;
      const put = objects.putIfAbsent('a/b/c', body).then(
        () => {
          stored = true;
        },
        () => {}, // The power cut has interrupted the put.
      );
      for (let i = random.integer(40); i > 0; i--) await Promise.resolve();
      if (random.integer(2) === 0) await new Promise((resolve) => setImmediate(resolve));
      const acknowledged = stored;
      disk.powerCut('torn', random);
      await put;
      const again = await DirectoryObjects.open(options);
      const found = await again.get('a/b/c');
      if (acknowledged) expect(found).toEqual(body);
      if (found !== undefined) expect(found).toEqual(body);
      expect(await disk.list('/objects/.drafts')).toEqual([]);
    }
  });
});

it('opening a shared directory removes only the staging files of dead processes', async () => {
  const directory = await mkdtemp(`${tmpdir()}/tessera-objects-`);
  cleanups.push(() => rm(directory, { recursive: true }));
  const options = { directory, disk: nodeDisk, random: systemRandom, stagingMsMax: 3_600_000 };
  await DirectoryObjects.open(options);
  const staging = `${directory}/${(await readdir(directory))[0]}`;
  for (const name of ['new', 'old']) await writeFile(`${staging}/${name}`, name);
  await utimes(`${staging}/old`, 1, 1);
  await DirectoryObjects.open(options);
  expect(await readdir(staging)).toEqual(['new']);
});
