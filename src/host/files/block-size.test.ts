import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { type BlockCounts, blockBytesOf } from './block-size.ts';

const [KIB, MIB, GIB] = [2 ** 10, 2 ** 20, 2 ** 30];
const [FUSE, EXT4, ZFS] = [0x65735546, 0xef53, 0x2fc12fc1];
const DISK_BYTES = 100 * GIB;

const disk = (type: number, bsize: number, blockBytes: number): BlockCounts => ({
  type,
  bsize,
  blocks: DISK_BYTES / blockBytes,
});
const unasked = () => Promise.reject(new Error('df was run'));

test('blocks have the size frsize, where Node reports it', async () => {
  const counts = { ...disk(FUSE, MIB, 16 * KIB), frsize: 16 * KIB };
  expect(await blockBytesOf('/reported', counts, unasked)).toBe(16 * KIB);
});

test('an ordinary file system needs no df', async () => {
  expect(await blockBytesOf('/ordinary', disk(EXT4, 4 * KIB, 4 * KIB), unasked)).toBe(4 * KIB);
});

test.each([
  ['virtiofs', disk(FUSE, MIB, 4 * KIB), DISK_BYTES, 4 * KIB],
  ['virtiofs with larger blocks', disk(FUSE, 2 * MIB, 16 * KIB), DISK_BYTES, 16 * KIB],
  ['FUSE with smaller blocks', disk(FUSE, 4 * KIB, 512), DISK_BYTES, 512],
  ['ZFS, whose size drifts', disk(ZFS, 128 * KIB, 128 * KIB), DISK_BYTES + MIB, 128 * KIB],
  ['virtiofs without df', disk(FUSE, MIB, 4 * KIB), Number.NaN, 4 * KIB],
  ['ZFS without df', disk(ZFS, 128 * KIB, 128 * KIB), Number.NaN, 128 * KIB],
])('without frsize, the size is derived once: %s', async (name, counts, totalBytes, expected) => {
  expect(await blockBytesOf(name, counts, async () => totalBytes)).toBe(expected);
  expect(await blockBytesOf(name, counts, unasked)).toBe(expected);
});

test('the real df corrects a bsize that is too large', async () => {
  const { blocks, bsize, frsize = bsize }: BlockCounts = await statfs(tmpdir());
  expect(await blockBytesOf(tmpdir(), { type: ZFS, bsize: 256 * frsize, blocks })).toBe(frsize);
});
