/**
 * Turns a short list of series into conditions on the measure name and the dimensions, by which
 * tiles and objects can be pruned. It serves code that looks for the stored rows of given series,
 * for example to find earlier versions of late rows.
 *
 *     series   cpu{host=a, az=1}, mem{host=b}
 *     bounds   measure_name IN (cpu, mem) AND host IN (a, b)
 */

import { OVERLAP_SERIES_MAX } from '../../base/limits/query.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { RowBounds } from '../../base/types.ts';
import { type SealedSeries, type Slabs, TileReader, type TileSnapshot } from '../../memory/api.ts';

/** All listed series satisfy the bounds, and so do other combinations of their values. */
export type SeriesBounds = Required<Pick<RowBounds, 'measureNames' | 'dimensions'>>;

/**
 * Only dimensions that all the series have are bounded. Returns undefined if there are more than
 * OVERLAP_SERIES_MAX series.
 */
export function seriesBounds(
  listed: readonly SealedSeries['definition'][],
): SeriesBounds | undefined {
  const all = new Set(listed);
  if (all.size > OVERLAP_SERIES_MAX) return undefined;
  const measureNames = new Set<string>();
  const found = new Map<number, { readonly values: Set<string>; series: number }>();
  for (const { measureName, dimensions } of all) {
    measureNames.add(measureName);
    for (const { id, value } of dimensions) {
      const dimension = found.get(id) ?? { values: new Set(), series: 0 };
      found.set(id, dimension);
      dimension.values.add(value);
      dimension.series++;
    }
  }
  const common = [...found].filter(([, { series }]) => series === all.size);
  const dimensions = new Map(common.map(([id, { values }]) => [id, [...values]]));
  return { measureNames: [...measureNames], dimensions };
}

/** Like seriesBounds(), for all series that have rows in these tiles. */
export function seriesBoundsIn(
  tiles: readonly TileSnapshot[],
  slabs: Slabs,
): SeriesBounds | undefined {
  if (sumOf(tiles, ({ statistics }) => statistics.series) > OVERLAP_SERIES_MAX) return undefined;
  const all: SealedSeries['definition'][] = [];
  for (const { descriptor } of tiles) {
    const reader = new TileReader(slabs, descriptor);
    for (let slice = 0; slice < reader.sliceCount; slice++) {
      const series = reader.seriesOf(slice);
      if (slice === 0 || series !== reader.seriesOf(slice - 1))
        all.push(reader.definitionOf(series));
    }
  }
  return seriesBounds(all);
}
