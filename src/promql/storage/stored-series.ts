/** A series as the slices of tiles that have its rows. They are decoded only when it is read. */

import { CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import { ColumnView, type OpenTile, SliceRows } from '../../scan/api.ts';
import type { SampledSeries } from '../evaluate/evaluation.ts';
import type { Labels } from '../labels.ts';
import { ABSENT, NEXT_TO_ABSENT, type Samples } from '../samples.ts';
import { isStaleColumn, type ValueColumn } from './table-metrics.ts';

/** 2^32 nanoseconds are this many milliseconds, and this many more nanoseconds. */
const LIMB_MS = 4294;
const LIMB_NANOS = 967_296;

/** The halves of the times of one slice. */
const NANOS = new Int32Array(2 * CHUNK_ROWS_MAX);

function toMilliseconds(times: Float64Array, from: number, until: number): void {
  const halves = NANOS;
  for (let at = from, half = 0; at < until; at++, half += 2) {
    const high = halves[half + 1]!;
    times[at] = high * LIMB_MS + Math.floor((high * LIMB_NANOS + (halves[half]! >>> 0)) / 1e6);
  }
}

/** Reads one column of slices as samples. */
export class ColumnSamples {
  readonly column: ValueColumn;
  readonly #view: ColumnView;
  readonly #isStale: boolean;
  #rows: SliceRows | undefined;

  constructor(column: ValueColumn) {
    const { columnId, type } = column;
    this.column = column;
    this.#view = new ColumnView({ kind: 'measure', columnId, type }, 'double');
    this.#isStale = isStaleColumn(column);
  }

  hasValues(tile: OpenTile, slice: number): boolean {
    const { from, until } = this.#bind(tile, slice);
    const { isAbsent, valid } = this.#view;
    return !isAbsent && from < until && (valid?.subarray(from, until).includes(1) ?? true);
  }

  /** The slice must have values. Times are rounded down to milliseconds. */
  append(tile: OpenTile, slice: number, samples: Samples): void {
    const { from, until } = this.#bind(tile, slice);
    const { valid, base, doubles, bytes } = this.#view;
    const { times, values, count } = samples;
    const end = count + until - from;
    tile.reader.timesOf(slice).copy(from, until, NANOS, 0);
    toMilliseconds(times, count, end);
    if (this.#isStale) values.fill(ABSENT, count, end);
    else if (this.column.type === 'boolean')
      values.set(bytes.subarray(base + from, base + until), count);
    else {
      values.set(doubles.subarray(base + from, base + until), count);
      for (let at = count; at < end; at++) if (values[at] === ABSENT) values[at] = NEXT_TO_ABSENT;
    }
    if (valid === undefined) samples.count = end;
    for (let row = from; valid !== undefined && row < until; row++) {
      times[samples.count] = times[count + row - from]!;
      values[samples.count] = values[count + row - from]!;
      samples.count += valid[row]!;
    }
  }

  #bind(tile: OpenTile, slice: number): SliceRows {
    this.#rows ??= new SliceRows(tile);
    this.#view.bind(this.#rows.begin(tile, slice));
    return this.#rows;
  }
}

interface Piece {
  readonly tile: OpenTile;
  readonly slice: number;
  readonly column: ColumnSamples;
}

export class StoredSeries implements SampledSeries {
  readonly labels: Labels;
  readonly dropsName = false;
  rows = 0;
  readonly #pieces: Piece[] = [];

  constructor(labels: Labels) {
    this.labels = labels;
  }

  add(piece: Piece): void {
    const { reader } = piece.tile;
    this.#pieces.push(piece);
    this.rows += reader.rowUntil(piece.slice) - reader.rowFrom(piece.slice);
  }

  read(samples: Samples): void {
    samples.clear(this.rows);
    let isSorted = true;
    for (const { tile, slice, column } of this.#pieces) {
      const { times, count } = samples;
      column.append(tile, slice, samples);
      isSorted &&= count === 0 || times[count - 1]! <= times[count]!;
    }
    if (!isSorted) samples.sort();
  }
}
