import { expect, test } from 'vitest';
import { OrdinalCache } from './ordinal-cache.ts';

test('the least recently used columns are evicted once all have outgrown the limit', () => {
  const cache = new OrdinalCache(2500);
  for (const name of ['a', 'b', 'c', 'a']) cache.of(name).table.ofText(name.repeat(1000));
  cache.trim();
  expect(cache.bytes).toBeLessThanOrEqual(2500);
  expect(['a', 'b', 'c'].map((name) => cache.of(name).table.count)).toEqual([1, 0, 1]);
});
