/** Tests that the real and the simulated disk behave in the same way. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { afterEach, describe, expect, it } from 'vitest';
import { FaultyDisk } from '../../../test/support/faults/faulty-disk.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import {
  copyWhole,
  type Disk,
  makeDurableDirectory,
  parentDirectory,
  readWhole,
  writeWhole,
} from './disk.ts';
import { nodeDisk } from './node-disk.ts';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

const implementations: Record<string, () => Promise<{ disk: Disk; directory: string }>> = {
  'on node:fs': async () => {
    const directory = await mkdtemp(`${tmpdir()}/tessera-disk-`);
    cleanups.push(() => rm(directory, { recursive: true }));
    return { disk: nodeDisk, directory };
  },
  simulated: async () => {
    const disk = new FaultyDisk();
    await disk.makeDirectory('/disk');
    return { disk, directory: '/disk' };
  },
};

describe.each(Object.entries(implementations))('disk %s', (_name, create) => {
  it('writes many buffers at a position and reads them back', async () => {
    const { disk, directory } = await create();
    const file = await disk.open(`${directory}/f`, 'create');
    const buffers = Array.from({ length: 3000 }, (_, i) => Uint8Array.of(i, i >> 8));
    await file.write(buffers, 3);
    expect(await file.size()).toBe(6003);
    const read = new Uint8Array(10_000);
    expect(await file.read(read, 3)).toBe(6000);
    expect([...read.subarray(5998, 6001)]).toEqual([2999 & 0xff, 2999 >> 8, 0]);
    await file.truncate(4);
    expect(await file.read(read, 0)).toBe(4);
    await file.datasync();
    await file.close();
  });

  it('opens as asked: must exist, must not exist', async () => {
    const { disk, directory } = await create();
    await expect(disk.open(`${directory}/f`, 'read')).rejects.toMatchObject({ code: 'ENOENT' });
    await expect(disk.open(`${directory}/f`, 'update')).rejects.toMatchObject({ code: 'ENOENT' });
    await expect(disk.open(`${directory}/no/f`, 'create')).rejects.toMatchObject({
      code: 'ENOENT',
    });
    await writeWhole(disk, `${directory}/f`, Uint8Array.of(1));
    for (const mode of ['create', 'journal'] as const) {
      await expect(disk.open(`${directory}/f`, mode)).rejects.toMatchObject({ code: 'EEXIST' });
    }
  });

  it('renames over, links once, removes and lists', async () => {
    const { disk, directory } = await create();
    for (const name of ['b', 'a'])
      await writeWhole(disk, `${directory}/${name}`, Buffer.from(name));
    await disk.rename(`${directory}/b`, `${directory}/a`);
    expect(Buffer.from(await readWhole(disk, `${directory}/a`)).toString()).toBe('b');
    await disk.link(`${directory}/a`, `${directory}/z`);
    await expect(disk.link(`${directory}/a`, `${directory}/z`)).rejects.toMatchObject({
      code: 'EEXIST',
    });
    await makeDurableDirectory(disk, `${directory}/m/n`, directory);
    expect(await disk.list(directory)).toEqual([
      { name: 'a', kind: 'file' },
      { name: 'm', kind: 'folder' },
      { name: 'z', kind: 'file' },
    ]);
    await disk.remove(`${directory}/a`);
    await expect(disk.remove(`${directory}/a`)).rejects.toMatchObject({ code: 'ENOENT' });
    await expect(disk.list(`${directory}/none`)).rejects.toMatchObject({ code: 'ENOENT' });
    expect(parentDirectory(`${directory}/a`)).toBe(directory);
  });
});

describe('a file that cannot be written whole', () => {
  it('is removed, so that a full disk does not get fuller with each attempt', async () => {
    const disk = new FaultyDisk();
    await writeWhole(disk, '/source', new Uint8Array(100));
    for (const operation of ['write', 'datasync'] as const) {
      disk.failNth(operation, 1, { keepBytes: 50 });
      await expect(writeWhole(disk, '/new', new Uint8Array(100))).rejects.toThrow('EIO');
      disk.failNth(operation, 1, { keepBytes: 50 });
      await expect(copyWhole(disk, '/source', '/new')).rejects.toThrow('EIO');
      expect(await disk.list('/')).toEqual([{ name: 'source', kind: 'file' }]);
    }
  });
});

describe('faulty disk', () => {
  it('keeps bytes that were written to a journal without a sync', async () => {
    const disk = new FaultyDisk();
    const journal = await disk.open('/journal', 'journal');
    await disk.syncDirectory('/');
    await journal.write([Buffer.from('written')], 0);
    disk.failNth('datasync', 1);
    await expect(journal.write([Buffer.from('not')], 7)).rejects.toThrow('EIO');
    disk.powerCut('everything', seededRandom(1));
    expect(Buffer.from(await readWhole(disk, '/journal')).toString()).toBe('written');
  });

  const cut = async (loss: 'everything' | 'nothing') => {
    const disk = new FaultyDisk();
    const file = await disk.open('/synced', 'create');
    await file.write([Buffer.from('durable')], 0);
    await file.datasync();
    await disk.syncDirectory('/');
    await file.write([Buffer.from('lost')], 7);
    await writeWhole(disk, '/unnamed', Buffer.from('x'));
    disk.powerCut(loss, seededRandom(1));
    await expect(file.write([Buffer.from('!')], 0)).rejects.toThrow('the power was cut');
    const names = (await disk.list('/')).map((entry) => entry.name);
    return { names, synced: Buffer.from(await readWhole(disk, '/synced')).toString() };
  };

  it('loses bytes and names that were not synced', async () => {
    expect(await cut('everything')).toEqual({ names: ['synced'], synced: 'durable' });
    expect(await cut('nothing')).toEqual({ names: ['synced', 'unnamed'], synced: 'durablelost' });
  });

  it('tears writes into sectors in any order', async () => {
    const seen = new Set<string>();
    for (let seed = 0; seed < 40; seed++) {
      const disk = new FaultyDisk();
      const file = await disk.open('/f', 'create');
      await disk.syncDirectory('/');
      await file.write([new Uint8Array(1024).fill(1)], 0);
      disk.powerCut('torn', seededRandom(seed));
      const bytes = await readWhole(disk, '/f');
      seen.add(`${bytes.length}:${bytes[0] ?? '-'}`);
    }
    expect(seen).toEqual(new Set(['0:-', '1024:0', '1024:1', '512:1']));
  });

  it('fails the nth call, and forgets what a failed sync had pending', async () => {
    const disk = new FaultyDisk();
    const file = await disk.open('/f', 'create');
    await disk.syncDirectory('/');
    disk.failNth('write', 2, { keepBytes: 1 });
    disk.failNth('datasync', 1);
    await file.write([Buffer.from('ab')], 0);
    await expect(file.write([Buffer.from('cd')], 2)).rejects.toMatchObject({ code: 'EIO' });
    await expect(file.datasync()).rejects.toMatchObject({ code: 'EIO' });
    await file.datasync();
    expect(Buffer.from(await readWhole(disk, '/f')).toString()).toBe('abc');
    disk.powerCut('everything', seededRandom(1));
    expect(await readWhole(disk, '/f')).toHaveLength(0);
  });
});
