/** Computes a table's size and ingest rate from two successive SHOW TILES results. */
import { FUTURE_WINDOW_MS } from '../../src/base/limits/write.ts';
import { countText, rowsText } from '../texts.ts';
import { tileOf } from '../tiles/tile-data.ts';

export interface TableGrowth {
  readonly atMs: number;
  readonly rows: number;
  /** The total size of the rows in memory and in objects. */
  readonly bytes: number;
  /** Unix times in milliseconds of the oldest and newest row; undefined for an empty table. */
  readonly oldestMs: number | undefined;
  readonly newestMs: number | undefined;
  readonly perSecond: number | undefined;
}

const UNITS: readonly (readonly [number, string])[] = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
];

export function grown(
  tiles: readonly (readonly (string | null)[])[],
  atMs: number,
  before: TableGrowth | undefined,
): TableGrowth {
  const facts = tiles.map(tileOf);
  const rows = facts.reduce((sum, { hotRows, objectRows }) => sum + hotRows + objectRows, 0);
  const oldest = facts.flatMap((tile) => tile.oldest ?? []);
  const newest = facts.flatMap((tile) => tile.newest ?? []);
  const seconds = before && (atMs - before.atMs) / 1000;
  return {
    atMs,
    rows,
    bytes: facts.reduce((sum, { hotBytes, objectBytes }) => sum + hotBytes + objectBytes, 0),
    oldestMs: oldest.length === 0 ? undefined : Math.min(...oldest) * 1000,
    newestMs: newest.length === 0 ? undefined : Math.max(...newest) * 1000,
    perSecond: before && seconds ? Math.max(0, rows - before.rows) / seconds : undefined,
  };
}

export function ageText(ms: number): string {
  const age = Math.max(0, ms);
  const [size, unit] = UNITS.find(([each]) => age >= 2 * each) ?? [1000, 's'];
  return `${Math.floor(age / size)} ${unit}`;
}

/** Formats `3 min ago`, or `in 2 d` for a row of a forecast. */
export function newestText(atMs: number, newestMs: number): string {
  // Any table accepts rows from clocks that are a little ahead.
  const isFuture = newestMs > atMs + FUTURE_WINDOW_MS;
  return isFuture ? `in ${ageText(newestMs - atMs)}` : `${ageText(atMs - newestMs)} ago`;
}

export function growthText(
  { atMs, rows, newestMs, perSecond }: TableGrowth,
  hasTime = true,
): string {
  if (newestMs === undefined) return 'no rows yet';
  const rate = perSecond ? `, +${countText(perSecond)}/s` : '';
  const newest = hasTime ? `, newest ${newestText(atMs, newestMs)}` : '';
  return `${rowsText(rows)}${newest}${rate}`;
}
