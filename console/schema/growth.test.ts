import { expect, test } from 'vitest';
import { grown, growthText } from './growth.ts';

const AT_MS = Date.parse('2026-01-31T10:00:00Z');

function tile(newest: string | null, hotRows: number): readonly (string | null)[] {
  return ['1', '0.0', '1.0', null, null, newest, newest, String(hotRows), '0', '0', '0', '0'];
}

test('reports the age of the newest row and the ingest rate', () => {
  const first = grown([tile('2026-01-31 09:57:00', 100)], AT_MS - 10_000, undefined);
  expect(growthText(first)).toBe('100 rows, newest 2 min ago');
  const next = grown([tile('2026-01-31 09:59:59', 1100)], AT_MS, first);
  expect(growthText(next)).toBe('1,100 rows, newest 1 s ago, +100/s');
});

test('an empty table has no newest row', () => {
  expect(growthText(grown([tile(null, 0)], AT_MS, undefined))).toBe('no rows yet');
});
