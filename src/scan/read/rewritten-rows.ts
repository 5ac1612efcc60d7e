/**
 * Finds the rows of an object that have been written again: those for which a *late row* in memory
 * has the same series and time. It needs only the object's list of series and its time column.
 *
 * This avoids deduplicating a whole object because of a few late rows. object-scan.ts skips the
 * rows found here like deleted ones, and rewritten-tile.ts copies them, so that only they are
 * deduplicated.
 *
 *     object      ├─ a: t1 t2 t3 t5 ─┤├─ b: t1 t2 ─┤
 *     late rows            t2   t4              t2      ──►  the positions 1 and 5
 */

import { CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import type { RowRange } from '../../codecs/parquet/api.ts';
import { type SealedSeries, type Slabs, TileReader } from '../../memory/api.ts';
import { type ObjectSplit, seriesKeyOf } from '../../operators/api.ts';
import { TIME, Vector } from '../kernel/rows/vector.ts';
import { allSeriesOf } from './decode-object.ts';
import type { Files } from './read-context.ts';
import type { GroupRows, RowGroupReader } from './row-group-reader.ts';

type Definition = SealedSeries['definition'];

/** The positions of a series in the file, and the ascending times of its late rows. */
interface LateSeries extends RowRange {
  readonly definition: Definition;
  readonly times: BigInt64Array;
}

export interface RewrittenRow {
  readonly series: Definition;
  /** Counted from the first row of its row group. */
  readonly position: number;
}

export class RewrittenRows {
  readonly #series: readonly LateSeries[];
  readonly #cells = new Vector();

  private constructor(series: readonly LateSeries[]) {
    this.#series = series;
  }

  static async of(source: ObjectSplit, slabs: Slabs, files: Files) {
    const late = lateTimes(source, slabs);
    let until = 0;
    const all = await allSeriesOf(source.resident, files);
    const series = all.flatMap(({ definition, rows }) => {
      until += rows;
      const times = late.get(seriesKeyOf(definition));
      if (times === undefined) return [];
      return { definition, from: until - rows, until, times: new BigInt64Array(times).sort() };
    });
    return new RewrittenRows(series);
  }

  /** Returns the rewritten rows within these ranges. The reader must be at their row group. */
  among({ group, ranges }: GroupRows, reader: RowGroupReader): readonly RewrittenRow[] {
    const found: RewrittenRow[] = [];
    for (let [at, next] = [0, 0]; at < ranges.length && next < this.#series.length;) {
      const [range, series] = [ranges[at]!, this.#series[next]!];
      const from = Math.max(range.from, series.from - group.from);
      const until = Math.min(range.until, series.until - group.from);
      if (from < until) this.#match(series, { from, until }, reader, found);
      if (until === range.until) at++;
      else next++;
    }
    return found;
  }

  /** Returns the ranges without the rewritten rows. */
  without(rows: GroupRows, reader: RowGroupReader): GroupRows {
    const holes = this.among(rows, reader);
    const ranges: RowRange[] = [];
    let next = 0;
    for (let { from, until } of rows.ranges) {
      for (; next < holes.length && holes[next]!.position < until; next++) {
        ranges.push({ from, until: holes[next]!.position });
        from = holes[next]!.position + 1;
      }
      ranges.push({ from, until });
    }
    return { ...rows, ranges: ranges.filter(({ from, until }) => from < until) };
  }

  /** Adds to `found` those of `rows`, which belong to one series, whose time is also a late one. */
  #match(late: LateSeries, rows: RowRange, reader: RowGroupReader, found: RewrittenRow[]): void {
    const { times, definition: series } = late;
    const cells = this.#cells;
    // Columns are read in vectors that begin at multiples of CHUNK_ROWS_MAX, hence the rounding.
    for (let first = rows.from & -CHUNK_ROWS_MAX; first < rows.until; first += CHUNK_ROWS_MAX) {
      cells.locate(reader, first, TIME);
      const { buffer, byteOffset } = cells.ints;
      const length = Math.min(CHUNK_ROWS_MAX, rows.until - first);
      const stored = new BigInt64Array(buffer, byteOffset + 8 * cells.base, length);
      let row = Math.max(0, rows.from - first);
      for (let at = lowerBound(times, stored[row]!, 0); at < times.length && row < length; at++) {
        row = lowerBound(stored, times[at]!, row);
        if (row < length && stored[row] === times[at])
          found.push({ series, position: first + row++ });
      }
    }
  }
}

/** Returns the times of the late rows that lie in the object's time range, by series key. */
function lateTimes({ late = [], resident }: ObjectSplit, slabs: Slabs) {
  const bySeries = new Map<string, bigint[]>();
  for (const tile of late) {
    const reader = new TileReader(slabs, tile);
    let times: bigint[] = [];
    for (let slice = 0; slice < reader.sliceCount; slice++) {
      if (slice === 0 || reader.seriesOf(slice) !== reader.seriesOf(slice - 1)) {
        const key = seriesKeyOf(reader.definitionOf(reader.seriesOf(slice)));
        times = bySeries.get(key) ?? [];
        bySeries.set(key, times);
      }
      const chunk = reader.timesOf(slice);
      for (let row = reader.rowFrom(slice); row < reader.rowUntil(slice); row++) {
        const time = chunk.nanosAt(row);
        if (resident.minTime <= time && time <= resident.maxTime) times.push(time);
      }
    }
  }
  return bySeries;
}

function lowerBound(times: BigInt64Array, time: bigint, from: number): number {
  let low = from;
  for (let high = times.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (times[middle]! < time) low = middle + 1;
    else high = middle;
  }
  return low;
}
