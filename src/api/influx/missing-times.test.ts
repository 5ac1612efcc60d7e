import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { hasLineWithoutTime } from './missing-times.ts';

test.each([
  ['m v=1', true],
  ['m,a=b v=1i,w=t  \r\n', true],
  ['m v=1 5\nm v=2\nm v=3 7', true],
  ['m v="ends like a time 5"', true],
  ['m v="first 5\nm v=1 5"', true],
  ['m,a=b\\ 5 v\\ 5=1', true],
  ['broken\nm v=1', true],
  ['m v=1 5\rm v=2\r', true],
  ['m v=1 5', false],
  ['\uFEFFm v=1,w="a b" -5\r\n\r\n# m v=1\n', false],
  ['m v="first\nm v=1\n" 5', false],
  ['m v=1 5\nbroken\nm v=', false],
  ['', false],
])('%j has a line without a time: %s', async (text, expected) => {
  expect(await hasLineWithoutTime(Buffer.from(text))).toBe(expected);
  expect(await hasLineWithoutTime(Buffer.from(text, 'utf16le'))).toBe(expected);
  expect(await hasLineWithoutTime(gzipSync(text), 'gzip')).toBe(expected);
});

test('a body that cannot be decompressed has no lines', async () => {
  expect(await hasLineWithoutTime(Buffer.from('m v=1'), 'gzip')).toBe(false);
});
