/**
 * Describes the series of some late rows as a filter. Only rows that pass it can exist in several
 * versions, so all other rows of the overlapped objects need no deduplication.
 */
import { sumOf } from '../../../base/arithmetic.ts';
import { OVERLAP_SERIES_MAX } from '../../../base/limits/query.ts';
import { type Slabs, TileReader } from '../../../memory/api.ts';
import type { KernelColumn, SeriesFilter } from '../../../operators/api.ts';
import type { MemorySource } from '../../../scan/api.ts';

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
  if (sumOf(tiles, ({ statistics }) => statistics.series) > OVERLAP_SERIES_MAX) return undefined;
  const measureNames = new Set<string>();
  const dimensions = new Map<number, { readonly values: Set<string>; series: number }>();
  let count = 0;
  for (const { descriptor } of tiles) {
    const reader = new TileReader(slabs, descriptor);
    for (let slice = 0; slice < reader.sliceCount; slice++) {
      const series = reader.seriesOf(slice);
      if (slice > 0 && series === reader.seriesOf(slice - 1)) continue;
      count++;
      measureNames.add(reader.dictionary.text(reader.measureCode(series)));
      reader.forEachDimension(series, (id, code) => {
        const dimension = dimensions.get(id) ?? { values: new Set(), series: 0 };
        dimensions.set(id, dimension);
        dimension.values.add(reader.dictionary.text(code));
        dimension.series++;
      });
    }
  }
  const late = [...dimensions]
    .filter(([, { series }]) => series === count)
    .sort(([, a], [, b]) => b.values.size - a.values.size)
    .slice(0, DIMENSIONS_MAX)
    .map(([dimensionId, { values }]) => isAmong({ kind: 'dimension', dimensionId }, values))
    .concat(isAmong({ kind: 'measure_name' }, measureNames));
  const operands = late.flatMap((operand): SeriesFilter[] => [
    { kind: 'not', operand },
    { kind: 'is-null', column: operand.column },
  ]);
  return { late, others: { kind: 'or', operands } };
}

function isAmong(column: KernelColumn, texts: ReadonlySet<string>) {
  return { kind: 'text', column, condition: { kind: 'in', texts: [...texts] } } as const;
}
