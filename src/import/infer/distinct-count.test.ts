import { expect, test } from 'vitest';
import { DistinctCount } from './distinct-count.ts';

/** Adds so many different texts, all of them as often as told. */
function counted(texts: number, times: number): number {
  const distinct = new DistinctCount();
  for (let time = 0; time < times; time++) {
    for (let text = 0; text < texts; text++) distinct.add(`host-${text}`);
  }
  return distinct.count;
}

test('is exact for a few thousand strings', () => {
  expect(counted(4096, 2)).toBe(4096);
});

test('is approximate for many strings, regardless of duplicates', () => {
  for (const times of [1, 3])
    expect(Math.abs(counted(60_000, times) / 60_000 - 1)).toBeLessThan(0.05);
});
