import { expect, test } from 'vitest';
import { ClientTokens } from './client-tokens.ts';

const HOUR_MS = 3_600_000;

const request = (hour: number) => ({
  sql: 'SELECT 1',
  caller: { accessKeyId: 'KEY' },
  maxRows: undefined,
  insights: false,
  clientToken: `token of hour ${hour}`,
});

test('a token takes memory only for the four hours in which it is remembered', () => {
  let hour = 0;
  const tokens = new ClientTokens({ nowMs: () => hour * HOUR_MS });
  const sizes = [0, 1, 2, 3, 4, 5, 20].map((each) => {
    hour = each;
    tokens.remember(request(hour), `query ${hour}`);
    return tokens.bytes;
  });

  expect(sizes.map((bytes) => bytes / sizes[0]!)).toEqual([1, 2, 3, 4, 4, 4, 1]);
  expect(tokens.earlier(request(20))).toBe('query 20');
});
