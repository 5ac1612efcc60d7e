import { expect, test } from 'vitest';
import { RULES } from './finding-rules.ts';
import { Values } from './metric-values.ts';

function seriesFindings(series: number, flushes: number) {
  const now = new Map([
    ['tessera_ingest_recent_series', [{ labels: {}, value: series }]],
    ['tessera_memory_limit_bytes', [{ labels: {}, value: 64 * 2 ** 20 }]],
    ['tessera_tile_work_seconds_count', [{ labels: { kind: 'relieve' }, value: flushes }]],
  ]);
  const rule = RULES.find(({ name }) => name === 'series-outgrow-memory')!;
  return rule.find(new Values(now, new Map(), 0)).join();
}

test('early seals are blamed on the series only if these do not fit', () => {
  expect(seriesFindings(101_376, 20)).toMatch(/^About 100,000 active series .* --memory-limit 1G/);
  expect(seriesFindings(1000, 20)).toBe('');
  expect(seriesFindings(101_376, 0)).toBe('');
});
