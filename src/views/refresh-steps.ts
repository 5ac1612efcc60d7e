/** Decides how many of a view's pending bins one refresh takes. Pure. */

import { REFRESH_ROWS_MAX, REFRESH_WORKERS_MAX } from '../base/limits/views.ts';
import { sumOf } from '../base/numbers/arithmetic.ts';
import type { MsRange } from '../base/time/ms-ranges.ts';

/** Returns the objects and manifests of a table that have rows in a range of time. */
type SpansIn = (range: MsRange) => readonly { readonly range: MsRange; readonly rows: number }[];

interface Tables {
  readonly source: SpansIn;
  readonly view: SpansIn;
}

/** Returns the times of the last object that a refresh reads, or undefined if it reads all. */
export function lastRefreshed(bins: MsRange, tables: Tables, workers: number): MsRange | undefined {
  const spans = tables.source(bins);
  if (sumOf(spans, ({ rows }) => rows) < REFRESH_ROWS_MAX) return undefined;
  let left = REFRESH_ROWS_MAX;
  // Workers share the reading, but one member writes the result, which therefore must not grow.
  if (workers > 1) left *= Math.min(workers, REFRESH_WORKERS_MAX, reductionBefore(bins[0], tables));
  for (const { range, rows } of spans.toSorted((a, b) => a.range[1] - b.range[1])) {
    left -= rows;
    if (left <= 0) return range;
  }
  return undefined;
}

/** Estimates how many rows of the source have made one of the view so far. */
function reductionBefore(untilMs: number, { source, view }: Tables): number {
  const stored = view([-Infinity, untilMs]);
  if (stored.length === 0) return 1;
  const fromMs = stored.reduce((first, { range }) => Math.min(first, range[0]), untilMs);
  const read = source([fromMs, untilMs]).filter(({ range }) => range[1] <= untilMs);
  return Math.max(1, sumOf(read, ({ rows }) => rows) / sumOf(stored, ({ rows }) => rows));
}
