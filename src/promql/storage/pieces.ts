/** The pieces in which a series is stored. They are decoded only when it is read. */
import { CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import type { MsRange } from '../../base/ms-ranges.ts';
import { type VectorView, viewOf } from '../../base/vector-view.ts';
import {
  ColumnView,
  type ObjectCursor,
  type OpenTile,
  type PlacedSeries,
  SliceRows,
} from '../../scan/api.ts';
import { ABSENT, NEXT_TO_ABSENT, type Samples } from '../samples.ts';
import { isStaleColumn, storedColumnsOf, type ValueColumn } from './table-metrics.ts';

export interface Piece {
  /** It has no earlier sample. */
  readonly startMs: number;
  /** An upper bound on its samples. */
  readonly rows: number;
  /** The memory that it takes from the query. */
  readonly bytes: number;
  appendTo(samples: Samples): void;
}

export const PIECE_BYTES = 100;
/** The unused cells that a copied piece may have. */
const SPARE_CELLS_MAX = 1024;

/** 2^32 nanoseconds are this many milliseconds, and this many more nanoseconds. */
const LIMB_MS = 4294;
const LIMB_NANOS = 967_296;

/** The halves of the times of one slice. */
const NANOS = new Int32Array(2 * CHUNK_ROWS_MAX);

/** Times are rounded down to milliseconds. */
function msAt(halves: Int32Array, row: number): number {
  const high = halves[2 * row + 1]!;
  return high * LIMB_MS + Math.floor((high * LIMB_NANOS + (halves[2 * row]! >>> 0)) / 1e6);
}

/** While the interval stays the same whole number of milliseconds, an addition spares the division. */
function copyTimes(halves: Int32Array, from: number, until: number, { times, count }: Samples) {
  let low = 0;
  let high = 0;
  let stepLow = 0;
  let stepHigh = 0;
  let ms = 0;
  let stepMs = 0;
  for (let row = from, at = count; row < until; row++, at++) {
    const nextLow = halves[2 * row]!;
    const nextHigh = halves[2 * row + 1]!;
    const byLow = (nextLow - low) | 0;
    const byHigh = (nextHigh - high - Number(nextLow >>> 0 < low >>> 0)) | 0;
    if (byLow === stepLow && byHigh === stepHigh) ms += stepMs;
    else {
      const nextMs = msAt(halves, row);
      if (Math.imul(nextMs - ms, 1e6) === byLow) {
        stepLow = byLow;
        stepHigh = byHigh;
        stepMs = nextMs - ms;
      }
      ms = nextMs;
    }
    times[at] = ms;
    low = nextLow;
    high = nextHigh;
  }
}

function copyDoubles(doubles: Float64Array, lane: Float64Array, at: number): void {
  lane.set(doubles, at);
  for (let row = doubles.indexOf(ABSENT); row >= 0; row = doubles.indexOf(ABSENT, row + 1))
    lane[at + row] = NEXT_TO_ABSENT;
}

/** Takes in the rows that have been copied, of which `isValid` gets the offsets. */
function addRows(
  samples: Samples,
  rows: number,
  column: ValueColumn,
  isValid?: (row: number) => boolean,
): void {
  const { count, values, lanes } = samples;
  if (isStaleColumn(column)) values.fill(ABSENT, count, count + rows);
  if (column.companions === undefined) lanes[2]?.fill(1, count, count + rows);
  samples.count += rows;
  if (isValid) samples.keep(count, (at) => isValid(at - count));
  const end = samples.count;
  samples.count = count;
  samples.extend(end);
}

/** Reads one column of a tile's slices. */
export class TileColumn {
  readonly tile: OpenTile;
  readonly startMs: number;
  readonly #column: ValueColumn;
  readonly #views: readonly ColumnView[];
  readonly #rows: SliceRows;

  constructor(tile: OpenTile, startMs: number, column: ValueColumn, shared: SliceViews) {
    this.tile = tile;
    this.startMs = startMs;
    this.#column = column;
    this.#views = shared.of(column);
    shared.rows ??= new SliceRows(tile);
    this.#rows = shared.rows;
  }

  hasValues(slice: number): boolean {
    const view = this.#views[0]!;
    view.bind(this.#rows.begin(this.tile, slice));
    const { from, until } = this.#rows;
    return (
      !view.isAbsent && from < until && (view.valid?.subarray(from, until).includes(1) ?? true)
    );
  }

  append(slice: number, samples: Samples): void {
    if (!this.hasValues(slice)) return;
    const { from, until } = this.#rows;
    const views = this.#views;
    this.tile.reader.timesOf(slice).copy(from, until, NANOS, 0);
    copyTimes(NANOS, 0, until - from, samples);
    for (let at = 0; at < views.length; at++) {
      if (at > 0) views[at]!.bind(this.#rows);
      const { base, doubles, bytes } = views[at]!;
      if (this.#column.type === 'boolean')
        samples.values.set(bytes.subarray(base + from, base + until), samples.count);
      else
        copyDoubles(
          doubles.subarray(base + from, base + until),
          samples.lanes[1 + at]!,
          samples.count,
        );
    }
    const { valid } = views[0]!;
    addRows(samples, until - from, this.#column, valid && ((row) => valid[from + row] === 1));
  }
}

/** The buffers that all tiles of a scan share. */
export class SliceViews {
  rows: SliceRows | undefined;
  readonly #views = new Map<ValueColumn, readonly ColumnView[]>();

  of(column: ValueColumn): readonly ColumnView[] {
    const views =
      this.#views.get(column) ??
      storedColumnsOf(column).map((each) => new ColumnView(each, 'double'));
    this.#views.set(column, views);
    return views;
  }
}

/** Adjacent slices of a tile. */
export class TilePiece implements Piece {
  readonly startMs: number;
  readonly rows: number = 0;
  readonly bytes = PIECE_BYTES;
  readonly #column: TileColumn;
  readonly #from: number;
  readonly #until: number;

  constructor(column: TileColumn, from: number, until: number) {
    const { reader } = column.tile;
    this.startMs = column.startMs;
    this.#column = column;
    this.#from = from;
    this.#until = until;
    for (let at = from; at < until; at++) this.rows += reader.rowUntil(at) - reader.rowFrom(at);
  }

  appendTo(samples: Samples): void {
    for (let slice = this.#from; slice < this.#until; slice++) this.#column.append(slice, samples);
  }
}

/** Returns the rows of a series in an object. It can be read once, and before those of later series. */
export function objectPiece(
  cursor: ObjectCursor,
  { rows, stretches }: Omit<PlacedSeries, 'definition'>,
  column: ValueColumn,
  [startMs, untilMs]: MsRange,
): Piece {
  const appendTo = (samples: Samples): void => {
    for (const stretch of stretches) {
      cursor.read(stretch, ([times, ...vectors], first, end) => {
        const { cells32 } = viewOf(times, 'bigint');
        let [from, until] = [first, end];
        while (from < until && msAt(cells32, from) < startMs) from++;
        while (from < until && msAt(cells32, until - 1) >= untilMs) until--;
        copyTimes(cells32, from, until, samples);
        for (const [at, vector] of vectors.entries())
          copyDoubles(doublesOf(vector, from, until), samples.lanes[1 + at]!, samples.count);
        const values = vectors[0]!;
        const isValid = values.allValid ? undefined : (row: number) => !values.isNull(from + row);
        addRows(samples, until - from, column, isValid);
      });
    }
  };
  return { startMs, rows, bytes: 0, appendTo };
}

function doublesOf(vector: VectorView, from: number, until: number): Float64Array {
  if (vector.kind === 'double') return vector.doubles.subarray(from, until);
  if (vector.kind === 'boolean') return new Float64Array(vector.bytes.subarray(from, until));
  const { cells32 } = viewOf(vector, 'bigint');
  const doubles = new Float64Array(until - from);
  for (let row = from; row < until; row++)
    doubles[row - from] = cells32[2 * row + 1]! * 2 ** 32 + (cells32[2 * row]! >>> 0);
  return doubles;
}

/** Samples that later windows need, after their object has been closed. */
export class CopiedPiece implements Piece {
  readonly startMs: number;
  readonly rows: number;
  readonly bytes: number;
  readonly #cells: Float64Array;

  /** It takes over the memory of `spent` if that fits, because allocating costs more than copying. */
  constructor({ lanes, times, count }: Samples, from: number, spent?: Piece) {
    this.startMs = times[from]!;
    this.rows = count - from;
    const cells = lanes.length * this.rows;
    const spare = spent instanceof CopiedPiece ? spent.#cells : undefined;
    const fits = spare && cells <= spare.length && spare.length <= cells + SPARE_CELLS_MAX;
    this.#cells = fits ? spare : new Float64Array(cells);
    this.bytes = 2 * PIECE_BYTES + this.#cells.byteLength;
    for (const [at, lane] of lanes.entries())
      this.#cells.set(lane.subarray(from, count), at * this.rows);
  }

  appendTo(samples: Samples): void {
    const { rows } = this;
    for (const [at, lane] of samples.lanes.entries())
      lane.set(this.#cells.subarray(at * rows, (at + 1) * rows), samples.count);
    samples.extend(samples.count + rows);
  }
}

/** Replaces the samples by those of the pieces, which it sorts. */
export function readPieces(pieces: Piece[], samples: Samples, lanes: number): void {
  let rows = 0;
  for (const piece of pieces) rows += piece.rows;
  samples.clear(rows, lanes);
  if (pieces.length > 1) pieces.sort((a, b) => a.startMs - b.startMs);
  for (const piece of pieces) piece.appendTo(samples);
  samples.finish();
}
