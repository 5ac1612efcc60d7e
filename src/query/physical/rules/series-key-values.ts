/**
 * Bounds the number of groups that a kernel's dimension and measure name keys make. A grouping by
 * region has a few groups even if the table has a million series. No rows are read.
 */
import { sumOf } from '../../../base/arithmetic.ts';
import { type Slabs, TileReader } from '../../../memory/api.ts';
import type { ScanKernel } from '../../../operators/api.ts';
import type { MemorySource } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';

type SeriesColumn = Extract<ScanKernel['keys'][number], { kind: 'series' }>['column'];

/** Counting stops at this many values of one key. */
const VALUES_MAX = 4096;
/** Maximum number of slices that are visited, since planning must not block its thread. */
const SLICES_MAX = 1_000_000;

interface Sources {
  /** Generations, without cached objects. */
  readonly hot: readonly MemorySource[];
  readonly objects: readonly TileObject[];
}

/** Returns infinity if the values of a key are unknown or too many. */
export function seriesKeyValues({ keys }: ScanKernel, sources: Sources, slabs: Slabs): number {
  const columns = keys.flatMap((key) => (key.kind === 'series' ? key.column : []));
  const slices = sumOf(sources.hot, ({ statistics }) => statistics.slices);
  if (slices * columns.length > SLICES_MAX) return Number.POSITIVE_INFINITY;
  return columns.reduce((product, column) => product * countValues(column, sources, slabs), 1);
}

function countValues(column: SeriesColumn, { hot, objects }: Sources, slabs: Slabs): number {
  const id = column.kind === 'dimension' ? column.dimensionId : undefined;
  const values = new Set<string>();
  for (const { measureNames, dimensions, dimensionValues } of objects) {
    if (id !== undefined && !dimensions.includes(id)) continue;
    const listed = id === undefined ? measureNames : dimensionValues.get(id);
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
