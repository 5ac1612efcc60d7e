/**
 * Computes an upper bound on the groups that result from the dimensions and the measure name in a
 * GROUP BY. A grouping by region has a few groups even if the table has a million series, and
 * choose/choose-aggregate.ts needs to know that when it estimates memory.
 *
 * No rows are read. The values of objects (Parquet files) come from the lists in the tile index,
 * their metadata. Those of rows in memory come from visiting each *slice*, a run of rows of one
 * series.
 */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { type Slabs, TileReader } from '../../../memory/api.ts';
import type { ScanKernel } from '../../../operators/api.ts';
import type { TileSources } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { hotAndSealed, inMemoryOf } from './sources.ts';

type SeriesColumn = Extract<ScanKernel['keys'][number], { kind: 'series' }>['column'];

/** Counting stops at this many values of one key. */
const VALUES_MAX = 4096;
/** Maximum number of slices that are visited, since planning must not block its thread. */
const SLICES_MAX = 1_000_000;

/**
 * Returns the product of the numbers of distinct values of these keys, or infinity if the values of
 * one are unknown or too many.
 */
export function seriesKeyValues({ keys }: ScanKernel, sources: TileSources, slabs: Slabs): number {
  const columns = keys.flatMap((key) => (key.kind === 'series' ? key.column : []));
  const reading = { slabs, slicesMax: SLICES_MAX / columns.length };
  return columns.reduce((product, column) => product * countValues(column, sources, reading), 1);
}

function countValues(
  column: SeriesColumn,
  sources: TileSources,
  { slabs, slicesMax }: { readonly slabs: Slabs; readonly slicesMax: number },
): number {
  const id = column.kind === 'dimension' ? column.dimensionId : undefined;
  // Rows in memory are visited, unless they are a cached object whose values the tile index lists.
  const hot = inMemoryOf(sources).filter(({ object }) => !(object && listedIn(object, id)));
  if (sumOf(hot, ({ statistics }) => statistics.slices) > slicesMax)
    return Number.POSITIVE_INFINITY;
  const visited = new Set(hot.map(({ object }) => object));
  const values = new Set<string>();
  for (const object of hotAndSealed(sources).objects.filter((each) => !visited.has(each))) {
    const listed = listedIn(object, id);
    if (listed === undefined || values.size > VALUES_MAX) return Number.POSITIVE_INFINITY;
    for (const value of listed) values.add(value);
  }
  for (const { descriptor } of hot) {
    const reader = new TileReader(slabs, descriptor);
    const codes = new Set<number>();
    for (let slice = 0; slice < reader.sliceCount && codes.size <= VALUES_MAX; slice++) {
      const series = reader.seriesOf(slice);
      codes.add(id === undefined ? reader.measureCode(series) : reader.dimensionCode(series, id));
    }
    if (Math.max(codes.size, values.size) > VALUES_MAX) return Number.POSITIVE_INFINITY;
    for (const code of codes) if (code >= 0) values.add(reader.dictionary.text(code));
  }
  // NULL is one more value.
  return values.size + 1;
}

/**
 * Returns the object's values of the dimension `id`, or its measure names if `id` is undefined.
 * Returns undefined if the tile index does not list them.
 */
function listedIn(object: TileObject, id: number | undefined): Iterable<string> | undefined {
  if (id === undefined) return object.measureNames;
  return object.dimensions.includes(id) ? object.dimensionValues.get(id) : [];
}
