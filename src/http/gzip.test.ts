import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { gzipped } from './gzip.ts';

test.each([0, 5000, 40_000, 300_001, 3_000_000])('gzipped() keeps %i bytes', async (length) => {
  const body = Uint8Array.from({ length }, (_, at) => (at * at) % 251);
  expect(Buffer.compare(gunzipSync(await gzipped(body)), body)).toBe(0);
});
