import { expect, test } from 'vitest';
import type { MsRange } from '../base/time/ms-ranges.ts';
import { lastRefreshed } from './refresh-steps.ts';

/** A table with one object for each of its first milliseconds. */
const table =
  (objects: number, rows: number) =>
  ([from, until]: MsRange) =>
    Array.from({ length: objects }, (_, at) => ({ range: [at, at + 1] as const, rows })).filter(
      ({ range }) => range[0] >= from && range[1] <= until,
    );
const source = table(100, 1_000_000);

test.each([
  { when: 'without workers', workers: 0, view: table(10, 50), objects: 4 },
  { when: 'with four workers', workers: 4, view: table(10, 50), objects: 16 },
  { when: 'with any number of workers', workers: 500, view: table(10, 50), objects: 64 },
  { when: 'before the size of the result is known', workers: 4, view: table(0, 0), objects: 4 },
  { when: 'if the view has half as many rows', workers: 4, view: table(10, 500_000), objects: 8 },
  { when: 'if the view has more rows', workers: 4, view: table(10, 3_000_000), objects: 4 },
])('a refresh reads $objects objects $when', ({ workers, view, objects }) => {
  expect(lastRefreshed([10, 100], { source, view }, workers)?.[1]).toBe(10 + objects);
});

test('few rows are refreshed at once, without a look at the history', () => {
  const view = () => expect.unreachable();
  expect(lastRefreshed([98, 100], { source, view }, 4)).toBeUndefined();
});
