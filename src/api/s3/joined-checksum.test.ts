import { expect, test } from 'vitest';
import { newChecksum } from './checksums.ts';
import { checksumOfUpload, checksumToCompare, joinedChecksum } from './joined-checksum.ts';

async function checksumOf(header: string, bytes: Uint8Array): Promise<string> {
  const checksum = newChecksum(header)!;
  checksum.update(bytes);
  return await checksum.digest();
}

test.each(['crc32', 'crc32c', 'crc64nvme'])(
  'the %s of a file follows from its parts',
  async (name) => {
    const header = `x-amz-checksum-${name}`;
    const bytes = Buffer.from(Array.from({ length: 10_000 }, (_, at) => (at * at) % 251));
    const ends = [0, 4000, 8000, 8000, 8001, 10_000];
    const parts = ends.slice(1).map((end, at) => bytes.subarray(ends[at], end));
    const sums = parts.map(async (part) => ({
      bytes: part.length,
      checksum: await checksumOf(header, part),
    }));
    const joined = await joinedChecksum({ header, type: 'FULL_OBJECT' }, await Promise.all(sums));
    expect(joined).toBe(await checksumOf(header, bytes));
  },
);

test('types of checksums are those that S3 has for an algorithm', () => {
  const begun = (algorithm: string, type?: string) =>
    checksumOfUpload({ 'x-amz-checksum-algorithm': algorithm, 'x-amz-checksum-type': type })?.type;
  expect(begun('CRC32')).toBe('COMPOSITE');
  expect(begun('CRC64NVME')).toBe('FULL_OBJECT');
  expect(begun('CRC32C', 'FULL_OBJECT')).toBe('FULL_OBJECT');
  expect(() => begun('SHA256', 'FULL_OBJECT')).toThrow(/FULL_OBJECT.*sha256/);
  expect(() => begun('CRC64NVME', 'COMPOSITE')).toThrow(/COMPOSITE.*crc64nvme/);
  expect(() => begun('MD4')).toThrow(/unsupported.*CRC32, CRC32C/);
});

test('an upload is completed with the checksum with which it was begun', () => {
  const begun = { header: 'x-amz-checksum-crc32', type: 'COMPOSITE' } as const;
  const given = { 'x-amz-checksum-crc32': 'AAAAAA==-2' };
  expect(checksumToCompare(given, begun)).toEqual({ joined: begun, given: 'AAAAAA==-2' });
  expect(checksumToCompare(given, undefined)?.joined).toEqual(begun);
  expect(() => checksumToCompare({ 'x-amz-checksum-sha1': '' }, begun)).toThrow(/same/);
  const whole = { ...given, 'x-amz-checksum-type': 'FULL_OBJECT' };
  expect(() => checksumToCompare(whole, begun)).toThrow(/same/);
});
