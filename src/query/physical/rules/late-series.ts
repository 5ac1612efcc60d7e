/**
 * Describes the series of some late rows as a filter. Only rows that pass it can exist in several
 * versions, so all other rows of the overlapped objects need no deduplication.
 */

import { ALL_TIMES } from '../../../base/types.ts';
import type { Slabs } from '../../../memory/api.ts';
import { listedBy, requestedSeriesFilters, type SeriesFilter } from '../../../operators/api.ts';
import type { MemorySource } from '../../../scan/api.ts';
import { seriesBoundsIn } from '../../../scan/api.ts';

/** Every series passes exactly one of the two. */
export interface LateSeries {
  /** True for all series of the late rows, and for other combinations of their values. */
  readonly late: readonly SeriesFilter[];
  readonly others: SeriesFilter;
}

/** Further dimensions rarely narrow the series, and each is a column to read. */
const DIMENSIONS_MAX = 4;

/** Returns undefined if the tiles have too many series. */
export function lateSeries(tiles: readonly MemorySource[], slabs: Slabs): LateSeries | undefined {
  const bounds = seriesBoundsIn(tiles, slabs);
  if (bounds === undefined) return undefined;
  const dimensions = [...bounds.dimensions]
    .sort(([, a], [, b]) => b.length - a.length)
    .slice(0, DIMENSIONS_MAX);
  const late = requestedSeriesFilters({ ...ALL_TIMES, ...bounds, dimensions: new Map(dimensions) });
  const operands = late.flatMap((operand): SeriesFilter[] => [
    { kind: 'not', operand },
    { kind: 'is-null', column: listedBy(operand)!.column },
  ]);
  return { late, others: { kind: 'or', operands } };
}
