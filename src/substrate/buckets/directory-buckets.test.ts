/** Tests buckets in folders: the common tests, and guarantees that only folders give. */
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { afterEach, describe, expect, it } from 'vitest';
import {
  type BucketsUnderTest,
  contentOf,
  describeBuckets,
} from '../../../test/support/contracts/buckets-contract.ts';
import { text } from '../../../test/support/contracts/objects-contract.ts';
import { FaultyDisk } from '../../../test/support/faults/faulty-disk.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { writeWhole } from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { systemRandom } from '../../host/random.ts';
import { DirectoryBuckets } from './directory-buckets.ts';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

async function inRealFolder() {
  const directory = await mkdtemp(`${tmpdir()}/tessera-buckets-`);
  cleanups.push(() => rm(directory, { recursive: true }));
  const options = { directory: `${directory}/buckets`, disk: nodeDisk, random: systemRandom };
  const buckets = await DirectoryBuckets.open({ ...options, hasCapacity: () => true });
  await buckets.create('mine');
  return { buckets, bucket: 'mine', disk: nodeDisk, directory };
}

const implementations: Record<string, () => Promise<BucketsUnderTest>> = {
  'in a real folder': inRealFolder,
  'in a simulated folder': async () => {
    const disk = new FaultyDisk();
    const options = {
      directory: '/buckets',
      disk,
      random: seededRandom(1),
      hasCapacity: () => true,
    };
    const buckets = await DirectoryBuckets.open(options);
    await buckets.create('mine');
    return { buckets, bucket: 'mine', disk, directory: '' };
  },
};

for (const [name, create] of Object.entries(implementations)) describeBuckets(name, create);

describe('buckets in folders', () => {
  it('keep files where a user finds them, and find those that a user puts there', async () => {
    const { buckets, directory } = await inRealFolder();
    await buckets.put('mine', 'results/year=2024/rows.csv', text('1,2'));
    const path = `${directory}/buckets/mine/results/year=2024/rows.csv`;
    expect(await readFile(path, 'utf8')).toBe('1,2');
    await mkdir(`${directory}/buckets/other`);
    await writeFile(`${directory}/buckets/other/rows.csv`, 'copied');
    expect(await contentOf(buckets, 'other', 'rows.csv')).toBe('copied');
    expect((await buckets.find('other', 'rows.csv'))?.etag).toMatch(/^[0-9a-f]{32}-1$/);
    const before = await buckets.find('mine', 'results/year=2024/rows.csv');
    await writeFile(path, 'edited');
    const edited = await buckets.find('mine', 'results/year=2024/rows.csv');
    expect(edited?.bytes).toBe(6);
    expect(edited?.etag).not.toBe(before?.etag);
  });

  it('leave no drafts behind', async () => {
    const { buckets, directory } = await inRealFolder();
    await buckets.put('mine', 'a/b', text('1'));
    await expect(buckets.put('mine', '', text('2'))).rejects.toMatchObject({ kind: 'refused' });
    await expect(buckets.put('../x', 'a', text('3'))).rejects.toMatchObject({ kind: 'no-bucket' });
    expect(await readdir(`${directory}/buckets/.drafts`)).toEqual([]);
  });

  it('adopt files of this disk once, which a deletion then removes for good', async () => {
    const { buckets, directory } = await inRealFolder();
    await writeFile(`${directory}/report`, 'old');
    async function* files() {
      for (const key of ['a/x.json', 'b', ''])
        yield { bucket: 'old', key, path: `${directory}/report` };
      yield { bucket: '..', key: 'x', path: `${directory}/report` };
    }
    await buckets.adoptOnce('test', files());
    expect(await contentOf(buckets, 'old', 'a/x.json')).toBe('old');
    expect(await contentOf(buckets, 'old', 'b')).toBe('old');
    await buckets.delete('old', 'b');
    await buckets.adoptOnce('test', files());
    expect(await buckets.find('old', 'b')).toBeUndefined();
    expect(await readFile(`${directory}/report`, 'utf8')).toBe('old');
  });

  it('adopt files of another disk whole, although a power cut interrupted the first attempt', async () => {
    const old = seededRandom(9).bytes(3000);
    const files = async function* () {
      yield { bucket: 'mine', key: 'x.json', path: '/report' };
    };
    for (let seed = 0; seed < 200; seed++) {
      const random = seededRandom(seed);
      const disk = new FaultyDisk();
      await writeWhole(disk, '/report', old);
      await disk.syncDirectory('/');
      const options = { directory: '/buckets', disk, random, hasCapacity: () => true };
      const interrupted = await DirectoryBuckets.open(options);
      disk.failNth('link', 1, { error: Object.assign(new Error('EXDEV'), { code: 'EXDEV' }) });
      const adopting = interrupted.adoptOnce('test', files()).catch(() => {});
      for (let i = random.integer(120); i > 0; i--) await Promise.resolve();
      for (let i = random.integer(4); i > 0; i--) await new Promise((done) => setImmediate(done));
      disk.powerCut('torn', random);
      await adopting;
      const buckets = await DirectoryBuckets.open(options);
      await buckets.adoptOnce('test', files());
      const chunks: Uint8Array[] = [];
      for await (const chunk of buckets.read('mine', 'x.json')) chunks.push(chunk);
      expect(Buffer.concat(chunks).equals(old)).toBe(true);
    }
  });

  it('are removed only when they are empty', async () => {
    const { buckets } = await inRealFolder();
    await buckets.put('mine', 'a/b', text('1'));
    expect(await buckets.remove('mine')).toBe(false);
    await buckets.delete('mine', 'a/b');
    expect(await buckets.remove('mine')).toBe(true);
    expect(await buckets.buckets()).toEqual([]);
    await buckets.put('mine', 'a/b', text('2'));
    expect(await contentOf(buckets, 'mine', 'a/b')).toBe('2');
  });

  it('refuse files when the disk has no room for them', async () => {
    const disk = new FaultyDisk();
    const options = {
      directory: '/buckets',
      disk,
      random: seededRandom(1),
      hasCapacity: () => false,
    };
    const buckets = await DirectoryBuckets.open(options);
    await expect(buckets.put('mine', 'a', text('1'))).rejects.toMatchObject({
      kind: 'unavailable',
    });
  });

  it('have the old file or the new one after a power cut, and the new one once acknowledged', async () => {
    const [old, next] = [seededRandom(9).bytes(2000), seededRandom(10).bytes(3000)];
    for (let seed = 0; seed < 200; seed++) {
      const random = seededRandom(seed);
      const disk = new FaultyDisk();
      const options = { directory: '/buckets', disk, random, hasCapacity: () => true };
      const buckets = await DirectoryBuckets.open(options);
      await buckets.put('mine', 'a/b/c', old);
      let stored = false;
      const put = buckets.put('mine', 'a/b/c', next).then(
        () => {
          stored = true;
        },
        () => {}, // The power cut has interrupted the put.
      );
      for (let i = random.integer(120); i > 0; i--) await Promise.resolve();
      for (let i = random.integer(4); i > 0; i--) await new Promise((done) => setImmediate(done));
      const acknowledged = stored;
      disk.powerCut('torn', random);
      await put;
      const again = await DirectoryBuckets.open(options);
      const chunks: Uint8Array[] = [];
      for await (const chunk of again.read('mine', 'a/b/c')) chunks.push(chunk);
      const found = Buffer.concat(chunks);
      expect(found.equals(next) || (!acknowledged && found.equals(old))).toBe(true);
    }
  });
});
