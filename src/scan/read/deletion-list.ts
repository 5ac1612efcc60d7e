/**
 * Removes the rows that a reader must not see from the ranges of rows (*stretches*) that it is
 * about to read from an object. object-scan.ts and decode-object.ts call it.
 *
 * A DELETE may leave a Parquet file, the *base*, unchanged, and store the positions of the deleted
 * rows in a *deletion list*. A snapshot may also hide uncommitted rows (select/visible-tiles.ts).
 * Both kinds are cut out of the ranges, and the row count of each series is reduced:
 *
 *     series      ├── a: 6 rows ──┤├─ b: 4 ─┤        ├ a: 4 ┤ ├ b: 3 ┤
 *     ranges      [0 ...................... 10)  ──►  [0, 2) [4, 9)
 *     list              2 3               9
 */
import { assertDefined } from '../../base/assert.ts';
import { excludedRows, type FileAccess, type ReadableObject } from '../../magnetic/api.ts';
import type { SealedSeries } from '../../memory/api.ts';

/** A range of consecutive row positions in an object. */
export interface RowPositionRange {
  readonly from: number;
  readonly until: number;
}

/** Rows of an object. The series are consecutive and cover the ranges exactly. */
export interface SeriesRanges<Series = SealedSeries> {
  readonly series: readonly Series[];
  readonly stretches: readonly RowPositionRange[];
}

/** Returns the parts of the ranges that are in a row group, counted from its first row. */
export function rangesIn(
  group: RowPositionRange,
  ranges: readonly RowPositionRange[],
): readonly RowPositionRange[] {
  return ranges
    .filter(({ from, until }) => from < group.until && group.from < until)
    .map(({ from, until }) => ({
      from: Math.max(from, group.from) - group.from,
      until: Math.min(until, group.until) - group.from,
    }));
}

export async function withoutDeletedRows<Series extends Pick<SealedSeries, 'rows'>>(
  extract: SeriesRanges<Series>,
  object: ReadableObject,
  access: FileAccess,
): Promise<SeriesRanges<Series>> {
  const isExcluded = await excludedRows(object, access);
  return isExcluded ? without(extract, runsOf(isExcluded)) : extract;
}

/** Returns the ranges in which the flags are 1. */
function runsOf(flags: Uint8Array): readonly RowPositionRange[] {
  const runs: RowPositionRange[] = [];
  for (let from = flags.indexOf(1); from >= 0; from = flags.indexOf(1, runs.at(-1)!.until)) {
    const until = flags.indexOf(0, from);
    runs.push({ from, until: until < 0 ? flags.length : until });
  }
  return runs;
}

/** Cuts `gaps`, which must be ascending, out of the stretches. Series without rows are dropped. */
function without<Series extends Pick<SealedSeries, 'rows'>>(
  { series, stretches }: SeriesRanges<Series>,
  gaps: readonly RowPositionRange[],
): SeriesRanges<Series> {
  const kept: RowPositionRange[] = [];
  const counts = series.map(() => 0);
  let [gap, current, left] = [0, -1, 0];
  for (const stretch of stretches) {
    for (let from = stretch.from; from < stretch.until;) {
      while (left === 0) left = assertDefined(series[++current], 'a series').rows;
      while ((gaps[gap]?.until ?? Infinity) <= from) gap++;
      const next = gaps[gap] ?? { from: Infinity, until: Infinity };
      const isKept = from < next.from;
      const until = Math.min(stretch.until, from + left, isKept ? next.from : next.until);
      if (isKept) kept.push({ from, until });
      if (isKept) counts[current]! += until - from;
      left -= until - from;
      from = until;
    }
  }
  const counted = series.map((each, at) => ({ ...each, rows: counts[at]! }));
  return { series: counted.filter(({ rows }) => rows > 0), stretches: kept };
}
