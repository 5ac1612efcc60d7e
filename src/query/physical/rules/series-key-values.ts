/**
 * Bounds the number of groups that a kernel's dimension and measure name keys make. A grouping by
 * region has a few groups even if the table has a million series. No rows are read.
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

/** Returns infinity if the values of a key are unknown or too many. */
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

/** Returns the values that the tile index has of a dimension, or else of the measure name. */
function listedIn(object: TileObject, id: number | undefined): Iterable<string> | undefined {
  if (id === undefined) return object.measureNames;
  return object.dimensions.includes(id) ? object.dimensionValues.get(id) : [];
}
