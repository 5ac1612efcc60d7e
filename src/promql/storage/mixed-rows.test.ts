/** The merge of one bin of a view, which had the samples at 10, 20, 30 and 40, with raw samples. */
import { expect, test } from 'vitest';
import { Samples } from '../samples.ts';
import { mergeRows, UNMERGED } from './mixed-rows.ts';

const VIEW_ROWS = [
  [10, 1],
  [40, 3],
] as const;

/** Describes each row by its time, and a span also by its number of samples. */
function merged(
  raw: readonly number[],
  isBackfilled: boolean,
  { untilMs = Infinity, ranks = 0 } = {},
): string {
  const samples = new Samples();
  samples.clear(20, 3, ranks);
  for (const [ms, count] of [...VIEW_ROWS, ...raw.map((ms) => [ms, UNMERGED] as const)]) {
    for (const [lane, cell] of [ms, 7, count].entries()) samples.lanes[lane]![samples.count] = cell;
    samples.extend(samples.count + 1);
  }
  samples.finish();
  const backfilled = isBackfilled ? [[1, 61] as const] : [];
  mergeRows(samples, { matchers: [], fromMs: 1, toMs: 60, binMs: 60, backfilled }, untilMs);
  const rows = Array.from(samples.lanes[2]!.subarray(0, samples.count), (count, row) =>
    count === 1 ? samples.times[row] : `${samples.times[row]}×${count}`,
  );
  return [...rows, ...samples.inexactSpans.map(() => 'inexact')].join(' ');
}

test.each([
  [[5, 50], true, '5 10 40×3 50'],
  [[10, 20, 30, 40], true, '10 20 30 40'],
  [[10, 20, 25, 30, 40], true, '10 20 25 30 40 inexact'],
  [[20, 30, 40], false, '10 20 30 40'],
  [[30, 40], false, '10 40×3'],
  [[30, 40], true, '10 30 40×3 inexact'],
  [[30, 35, 40], true, '10 30 35 40×3 inexact'],
  [[25], true, '10 25 40×3 inexact'],
])('raw samples at %j (backfilled: %s) give %s', (raw, isBackfilled, expected) => {
  expect(merged(raw, isBackfilled)).toBe(expected);
});

test('a backfill of the same times into an append-only table may have added samples', () => {
  expect(merged([10, 20, 30, 40], true, { ranks: 2 })).toContain('inexact');
  expect(merged([10, 20, 30, 40], false, { ranks: 2 })).toBe('10 20 30 40');
});

test('a bin is merged only once it has been read to its end', () => {
  expect(merged([30, 40], false, { untilMs: 60 })).toBe('10 30×0 40×3 40×0');
  expect(merged([30, 40], false, { untilMs: 61 })).toBe('10 40×3');
});
