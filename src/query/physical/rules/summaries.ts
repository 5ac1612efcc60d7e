/**
 * Decides for which objects (Parquet files) an aggregate can read the *summary* instead of the
 * rows. A summary is stored in the object's file, and has precomputed aggregates for each series
 * and *span* of time. choose/choose-aggregate.ts and choose/aggregate-sources.ts use these rules.
 */

import {
  COSTS,
  coversObject,
  dividesBins,
  type ScanKernel,
  type Thresholds,
} from '../../../operators/api.ts';
import { isSummable, type MemorySource } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { listsDimensions } from '../../plan/api.ts';
import type { ScannedTable } from '../scanned-table.ts';
/**
 * Returns the objects whose summaries may replace their rows. The kernel (the filter and GROUP BY)
 * must need only what summaries have, all times of the object must be requested, and each time bin
 * must consist of whole spans.
 */
export function summable(
  { request, plan }: ScannedTable,
  kernel: ScanKernel,
  objects: readonly TileObject[],
  { summaryRowsMin }: Thresholds,
): readonly TileObject[] {
  if (!isSummable(kernel)) return [];
  // For a selective query on a small object, SQL is as fast as the summary.
  const rowsMin = listsDimensions(plan) ? summaryRowsMin : 0;
  return objects.filter(
    (object) =>
      object.rows >= rowsMin &&
      coversObject(object, request, kernel.time) &&
      dividesBins(object.summarySpanNanos ?? COSTS.summarySpanNanos, kernel),
  );
}

/** Returns the cached objects that take longer to scan than their summaries take to read. */
export function largeObjects(
  inMemory: readonly MemorySource[],
  { summaryRowsMin }: Thresholds,
): readonly TileObject[] {
  return inMemory.flatMap(({ object }) => (object && object.rows >= summaryRowsMin ? object : []));
}
