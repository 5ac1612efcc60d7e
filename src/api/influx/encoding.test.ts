import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { plainLines } from './encoding.ts';

const LINE = 'wetter,ort=Köln grad=21.5 1\r\n';

const little = Buffer.from(LINE, 'utf16le');
const big = Buffer.from(little).swap16();

test.each([
  ['UTF-8', Buffer.from(LINE)],
  ['UTF-16', Buffer.concat([Buffer.of(0xff, 0xfe), little])],
  ['UTF-16, big-endian', Buffer.concat([Buffer.of(0xfe, 0xff), big])],
  ['UTF-16 without a mark', little],
  ['UTF-16, big-endian, without a mark', big],
])('lines in %s are read', async (_, body) => {
  expect(Buffer.from(await plainLines(body)).toString()).toBe(LINE);
});

test.each([0, 1])('a body of %i bytes stays as it is', async (length) => {
  const body = Buffer.alloc(length, 'm');
  expect(await plainLines(body)).toBe(body);
});

test('lines may end with carriage returns alone', async () => {
  const body = Buffer.from('# a comment\rm v="a\rb \\" c" 1\rm v=2 2\r');
  const lines = '# a comment\nm v="a\rb \\" c" 1\nm v=2 2\n';
  expect(Buffer.from(await plainLines(body)).toString()).toBe(lines);
});

test('what old programs and power cuts leave behind the last line is passed over', async () => {
  const body = Buffer.from('m v=1 1\r\n\u001A\0\0\0');
  expect(Buffer.from(await plainLines(body)).toString()).toBe('m v=1 1\r\n');
  expect(await plainLines(Buffer.alloc(3))).toHaveLength(0);
});

test('a compressed body without its header is named as such', async () => {
  await expect(plainLines(gzipSync('m v=1 1'))).rejects.toThrow(
    /compressed.*Content-Encoding: gzip/,
  );
});
