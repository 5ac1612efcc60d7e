/** The settings of tiles keep their proportions. */
import { expect, test } from 'vitest';
import { tileSettings } from './tile-settings.ts';

test('the default size has the default settings', () => {
  const settings = tileSettings({ hotRowsMax: 2_000_000, shards: 2 });
  expect(settings.hotBytesMax).toBe(256 * 1024 * 1024);
  expect(settings.rowsPerSecondMax).toBe(20_000);
  expect(settings.objectRowsMax).toBe(1_000_000);
});

test.each([16, 100, 4_000_000, 100_000_000])('tiles of %d rows keep the proportions', (rows) => {
  const one = tileSettings({ hotRowsMax: 2_000_000, shards: 2 });
  const settings = tileSettings({ hotRowsMax: rows, shards: 2 });
  const scale = rows / one.hotRowsMax;
  expect(settings.hotRowsMax).toBe(rows);
  expect(settings.rowsPerSecondMax).toBeCloseTo(one.rowsPerSecondMax * scale);
  expect(settings.objectRowsMax).toBe(rows / 2);
  // A small tile has few rows, but these may be as wide as ever.
  expect(settings.hotBytesMax).toBe(one.hotBytesMax * Math.max(1, scale));
  expect([settings.lateAgeMs, settings.splitPartsMax]).toEqual([one.lateAgeMs, one.splitPartsMax]);
  expect(settings.pressureEnd).toBeLessThan(settings.pressureBegin);
});

test('tables of a single shard are never written in several tiles side by side', () => {
  expect(tileSettings({ hotRowsMax: 1000, shards: 1 }).splitPartsMax).toBe(1);
  expect(tileSettings({ hotRowsMax: 1000, shards: 2 }).splitPartsMax).toBe(8);
});

test('a small memory store has several tiles, so that sealing one makes room', () => {
  const storeBytesMax = 400 * 1024 * 1024;
  const { hotBytesMax } = tileSettings({ hotRowsMax: 2_000_000, shards: 1, storeBytesMax });
  expect(hotBytesMax).toBe(100 * 1024 * 1024);
});
