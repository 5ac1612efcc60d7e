import { expect, test } from 'vitest';
import { CellRefusal, cellClient } from './cell-api.ts';

test.each([
  ['{"__type":"com.amazon.coral.service#UnknownOperationException"}', true],
  ['there is no such step\n', true],
  ['404 page not found\n', false],
])('a 404 ends a move only if it comes from a server: %s', async (body, isFinal) => {
  const post = async () => ({ status: 404, body: Buffer.from(body) });
  const call = cellClient(post, 'http://cell', () => new AbortController().signal);
  const error: unknown = await call('status', { accountId: '1' }).catch((thrown) => thrown);
  expect(error).toBeInstanceOf(Error);
  expect(error instanceof CellRefusal).toBe(isFinal);
});
