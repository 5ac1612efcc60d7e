import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { hashInBackground } from './body-hash.ts';

test('eight bodies are hashed at a time, and further ones are left to the caller', async () => {
  const bodies = Array.from({ length: 9 }, (_, at) => Buffer.alloc(100_000, at).subarray(at));
  const expected = bodies.map((body, at) => (at < 8 ? hash('sha256', body) : undefined));
  for (let round = 0; round < 2; round++)
    expect(await Promise.all(bodies.map(hashInBackground))).toEqual(expected);
});

test.each([100, 1_000_000])('a body of %i bytes is left to the caller', (bytes) => {
  expect(hashInBackground(new Uint8Array(bytes))).toBeUndefined();
});
