/** Tests that every implementation of buckets has to pass. */
import { describe, expect, it } from 'vitest';
import { type Disk, writeWhole } from '../../../src/host/files/disk.ts';
import {
  type BucketFile,
  type Buckets,
  type ByteRange,
  FileChangedError,
} from '../../../src/substrate/buckets/api.ts';
import { seededRandom } from '../seeded-random.ts';
import { text } from './objects-contract.ts';

export interface BucketsUnderTest {
  readonly buckets: Buckets;
  /** An existing bucket without files. */
  readonly bucket: string;
  /** The disk and the folder in which the test may create files. */
  readonly disk: Disk;
  readonly directory: string;
}

/** Keys that S3 allows, but that would be unsafe as paths or collide with each other. */
export const ODD_KEYS = [
  'a',
  'a/b',
  'a/',
  'a//b',
  '/a',
  '../a',
  '../../a',
  '.',
  '..',
  './a',
  '.hidden',
  'a/.hidden',
  'a b',
  'ä/ö',
  'a\\b',
  'a\nb',
  'a%b',
  'a%2Fb',
  'a%',
  'a=b/c=d',
  'C:',
  '*',
  '"',
  "'",
  '&<>',
  'v1.0/x',
  'v1.0',
  '\u{1F600}',
  '\uFFFD',
  'x'.repeat(1024),
  `${'ä'.repeat(400)}/b.csv`,
  `${'y'.repeat(200)}/b`,
  `${'y'.repeat(200)}0`,
  `${'y'.repeat(200)}`,
  `${'y'.repeat(201)}.csv`,
];

export function describeBuckets(name: string, create: () => Promise<BucketsUnderTest>): void {
  describe(`buckets ${name}`, () => {
    it('returns a stored file with its length, MD5 and time', async () => {
      const { buckets, bucket } = await create();
      await buckets.put(bucket, 'load/rows.csv', text('body'));
      expect(await contentOf(buckets, bucket, 'load/rows.csv')).toBe('body');
      const found = await buckets.find(bucket, 'load/rows.csv');
      expect(found).toMatchObject({ key: 'load/rows.csv', bytes: 4 });
      expect(found?.etag).toBe('841a2d689ad86bd1611447453c22c6fc');
      expect(found?.modifiedMs).toBeGreaterThan(0);
    });

    it('replaces a file, and its ETag', async () => {
      const { buckets, bucket } = await create();
      await buckets.put(bucket, 'k', text('one'));
      const before = await buckets.find(bucket, 'k');
      await buckets.put(bucket, 'k', text('two'));
      expect((await buckets.find(bucket, 'k'))?.etag).not.toBe(before?.etag);
      expect(await contentOf(buckets, bucket, 'k')).toBe('two');
    });

    it('keeps all keys distinct, and lists them in byte order', async () => {
      const { buckets, bucket } = await create();
      for (const key of ODD_KEYS) await buckets.put(bucket, key, text(`content of ${key}`));
      for (const key of ODD_KEYS) {
        expect(await contentOf(buckets, bucket, key)).toBe(`content of ${key}`);
      }
      const bytewise = (a: string, b: string) => Buffer.compare(Buffer.from(a), Buffer.from(b));
      expect(await keysIn(buckets, bucket, '')).toEqual(ODD_KEYS.toSorted(bytewise));
      const within = ODD_KEYS.filter((key) => key.startsWith('a/')).sort(bytewise);
      expect(await keysIn(buckets, bucket, 'a/')).toEqual(within);
      expect(await keysIn(buckets, bucket, 'none/')).toEqual([]);
    });

    it('reads a byte range of a file', async () => {
      const { buckets, bucket } = await create();
      await buckets.put(bucket, 'k', text('0123456789'));
      expect(await contentOf(buckets, bucket, 'k', { from: 2, until: 5 })).toBe('234');
      expect(await contentOf(buckets, bucket, 'k', { from: 8, until: 10 })).toBe('89');
    });

    it('reads a file by its ETag only until it is replaced', async () => {
      const { buckets, bucket } = await create();
      await buckets.put(bucket, 'k', text('0123456789'));
      const { etag } = (await buckets.find(bucket, 'k'))!;
      const read = () => contentOf(buckets, bucket, 'k', { from: 8, until: 10 }, etag);
      expect(await read()).toBe('89');
      for (const other of ['abcdefghij', 'short']) {
        await buckets.put(bucket, 'k', text(other));
        await expect(read()).rejects.toThrow(FileChangedError);
      }
    });

    it('uploads a large file from disk, and keeps the source', async () => {
      const { buckets, bucket, disk, directory } = await create();
      const body = new Uint8Array(Buffer.alloc(9_000_000, seededRandom(7).bytes(1009)));
      await writeWhole(disk, `${directory}/made`, body);
      await buckets.putFile(bucket, 'large', `${directory}/made`);
      await disk.remove(`${directory}/made`);
      const chunks: Uint8Array[] = [];
      for await (const chunk of buckets.read(bucket, 'large')) chunks.push(chunk);
      expect(Buffer.concat(chunks).equals(body)).toBe(true);
      expect((await buckets.find(bucket, 'large'))?.bytes).toBe(body.length);
    });

    it('deletes files, and ignores missing ones', async () => {
      const { buckets, bucket } = await create();
      await buckets.put(bucket, 'k', text('body'));
      await buckets.delete(bucket, 'k');
      await buckets.delete(bucket, 'k');
      expect(await buckets.find(bucket, 'k')).toBeUndefined();
      expect(await keysIn(buckets, bucket, '')).toEqual([]);
    });

    it('distinguishes a missing file from a missing bucket', async () => {
      const { buckets, bucket } = await create();
      const missing = 'no-such-bucket';
      await expect(contentOf(buckets, bucket, 'none')).rejects.toMatchObject({ kind: 'no-file' });
      await expect(contentOf(buckets, missing, 'k')).rejects.toMatchObject({ kind: 'no-bucket' });
      await expect(keysIn(buckets, missing, '')).rejects.toMatchObject({ kind: 'no-bucket' });
    });
  });
}

export async function contentOf(
  buckets: Buckets,
  bucket: string,
  key: string,
  range?: ByteRange,
  etag?: string,
): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of buckets.read(bucket, key, range, etag)) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

async function keysIn(buckets: Buckets, bucket: string, prefix: string): Promise<string[]> {
  const files: BucketFile[] = [];
  for await (const file of buckets.list(bucket, prefix)) files.push(file);
  return files.map(({ key }) => key);
}
