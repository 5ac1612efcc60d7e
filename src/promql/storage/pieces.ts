/** The pieces in which a series is stored. They are decoded only when it is read. */
import { CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import { type VectorView, viewOf } from '../../base/rows/vector-view.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import {
  ColumnView,
  type ObjectCursor,
  type OpenTile,
  type PlacedSeries,
  SliceRows,
} from '../../scan/api.ts';
import { ABSENT, NEXT_TO_ABSENT, type Samples } from '../samples.ts';
import { ARRIVAL, type Arrivals, copyRanks } from './arrivals.ts';
import { copyTimes, msAt, msOf } from './milliseconds.ts';
import { UNMERGED } from './mixed-rows.ts';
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

/** The halves of the times of one slice. */
const NANOS = new Int32Array(2 * CHUNK_ROWS_MAX);

/** A loop is several times as fast as set() for shared memory, and can test each value as well. */
function copyDoubles(
  doubles: Float64Array,
  from: number,
  until: number,
  lane: Float64Array,
  to: number,
): void {
  const absent = +ABSENT;
  for (let row = from, at = to; row < until; row++, at++) {
    const value = doubles[row]!;
    lane[at] = value;
    if (value === absent) lane[at] = NEXT_TO_ABSENT;
  }
}

const ABSENT_BYTES = Buffer.from(Float64Array.of(ABSENT).buffer);

/** Like copyDoubles(), for memory that is not shared. There, native copies and searches are faster. */
function copyDecoded(doubles: Float64Array, lane: Float64Array, to: number): void {
  const { buffer, byteOffset, byteLength, length } = doubles;
  const isShort = length < 256;
  if (isShort || Buffer.from(buffer, byteOffset, byteLength).includes(ABSENT_BYTES))
    copyDoubles(doubles, 0, length, lane, to);
  else lane.set(doubles, to);
}

/** Takes in the rows that have been copied, of which `isValid` gets the offsets. */
function addRows(
  samples: Samples,
  rows: number,
  column: ValueColumn,
  isValid?: (row: number) => boolean,
): void {
  const { count, values, lanes } = samples;
  if (isStaleColumn(column)) {
    values.fill(ABSENT, count, count + rows);
    samples.mayHaveAbsent = true;
  }
  if (column.companions === undefined) lanes[2]?.fill(UNMERGED, count, count + rows);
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
  readonly #shared: SliceViews;

  constructor(tile: OpenTile, startMs: number, column: ValueColumn, shared: SliceViews) {
    this.tile = tile;
    this.startMs = startMs;
    this.#column = column;
    this.#shared = shared;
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
    const times = this.tile.reader.timesOf(slice).seek(0);
    const hasRanks = samples.ranks.length > 0;
    const firstMs = msOf(times.lo, times.hi);
    if (hasRanks || !times.copyMs(from, until, firstMs, samples.times, samples.count)) {
      times.copy(from, until, NANOS, 0);
      copyTimes(NANOS, 0, until - from, samples);
    }
    if (hasRanks) copyRanks(NANOS, this.#arrivals(), [0, until - from], samples);
    for (let at = 0; at < views.length; at++) {
      if (at > 0) views[at]!.bind(this.#rows);
      const { base, doubles, bytes } = views[at]!;
      if (this.#column.type === 'boolean')
        samples.values.set(bytes.subarray(base + from, base + until), samples.count);
      else copyDoubles(doubles, base + from, base + until, samples.lanes[1 + at]!, samples.count);
    }
    const { valid } = views[0]!;
    addRows(samples, until - from, this.#column, valid && ((row) => valid[from + row] === 1));
  }

  /** Those of the current rows, which are counted from the first. */
  #arrivals(): Arrivals | undefined {
    this.#shared.arrivals ??= new ColumnView(ARRIVAL);
    const view = this.#shared.arrivals;
    view.bind(this.#rows);
    if (view.isAbsent) return undefined;
    const [{ ints, base, valid }, { from }] = [view, this.#rows];
    return { halves: ints, cellOf: (row) => (valid?.[from + row] === 0 ? -1 : base + from + row) };
  }
}

/** The buffers that all tiles of a scan share. */
export class SliceViews {
  rows: SliceRows | undefined;
  arrivals: ColumnView | undefined;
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

/** The rows of a series in an object. It can be read once, and before those of later series. */
export class ObjectPiece implements Piece {
  readonly startMs: number;
  readonly rows: number;
  readonly bytes = 0;
  readonly #untilMs: number;
  readonly #cursor: ObjectCursor;
  readonly #stretches: PlacedSeries['stretches'];
  readonly #column: ValueColumn;

  constructor(
    cursor: ObjectCursor,
    { rows, stretches }: Omit<PlacedSeries, 'definition'>,
    column: ValueColumn,
    times: MsRange,
  ) {
    this.startMs = times[0];
    this.rows = rows;
    this.#untilMs = times[1];
    this.#cursor = cursor;
    this.#stretches = stretches;
    this.#column = column;
  }

  appendTo(samples: Samples): void {
    for (const stretch of this.#stretches)
      this.#cursor.read(stretch, (vectors, from, until) =>
        this.#append(vectors, from, until, samples),
      );
  }

  /** The first vector has the times, and each further one a lane. The arrivals may follow. */
  #append(vectors: readonly VectorView[], first: number, end: number, samples: Samples): void {
    const { cells32 } = viewOf(vectors[0]!, 'bigint');
    let from = first;
    let until = end;
    while (from < until && msAt(cells32, from) < this.startMs) from++;
    while (from < until && msAt(cells32, until - 1) >= this.#untilMs) until--;
    copyTimes(cells32, from, until, samples);
    const lanes = 2 + (this.#column.companions?.length ?? 0);
    if (samples.ranks.length > 0)
      copyRanks(cells32, arrivalsIn(vectors[lanes]), [from, until], samples);
    for (let lane = 1; lane < lanes; lane++)
      copyDecoded(doublesOf(vectors[lane]!, from, until), samples.lanes[lane]!, samples.count);
    const values = vectors[1]!;
    const isValid = values.allValid ? undefined : (row: number) => !values.isNull(from + row);
    addRows(samples, until - from, this.#column, isValid);
  }
}

function arrivalsIn(vector: VectorView | undefined): Arrivals | undefined {
  if (vector === undefined) return undefined;
  const halves = viewOf(vector, 'bigint').cells32;
  return { halves, cellOf: (row) => (vector.isNull(row) ? -1 : row) };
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
  readonly #mayHaveAbsent: boolean;

  /** It takes over the memory of `spent` if that fits, because allocating costs more than copying. */
  constructor(
    { arrays: lanes, times, count, mayHaveAbsent }: Samples,
    from: number,
    spent?: Piece,
  ) {
    this.#mayHaveAbsent = mayHaveAbsent;
    this.startMs = times[from]!;
    this.rows = count - from;
    const cells = lanes.length * this.rows;
    const spare = spent instanceof CopiedPiece ? spent.#cells : undefined;
    const fits = spare && cells <= spare.length && spare.length <= cells + SPARE_CELLS_MAX;
    this.#cells = fits ? spare : new Float64Array(cells);
    this.bytes = 2 * PIECE_BYTES + this.#cells.byteLength;
    for (let at = 0; at < lanes.length; at++)
      this.#cells.set(lanes[at]!.subarray(from, count), at * this.rows);
  }

  appendTo(samples: Samples): void {
    const { rows } = this;
    for (let at = 0; at < samples.arrays.length; at++)
      samples.arrays[at]!.set(this.#cells.subarray(at * rows, (at + 1) * rows), samples.count);
    samples.mayHaveAbsent ||= this.#mayHaveAbsent;
    samples.extend(samples.count + rows);
  }
}

/** Replaces the samples by those of the pieces, which it sorts. */
export function readPieces(pieces: Piece[], samples: Samples, lanes: number, ranks = 0): void {
  let rows = 0;
  let isSorted = true;
  for (let at = 0; at < pieces.length; at++) {
    rows += pieces[at]!.rows;
    isSorted &&= at === 0 || pieces[at - 1]!.startMs <= pieces[at]!.startMs;
  }
  samples.clear(rows, lanes, ranks);
  samples.mayHaveAbsent = false;
  if (!isSorted) pieces.sort((a, b) => a.startMs - b.startMs);
  for (const piece of pieces) piece.appendTo(samples);
  samples.finish();
}
