/**
 * Runs loops over one vector (up to 1,024 rows) in WebAssembly (vector-loops.wat), because they
 * need 64-bit integers or SIMD:
 *
 *     selectBetween()                     filters by a range of time, for time-ranges.ts
 *     floorTo()                           computes the starts of time bins, for bin-starts.ts
 *     beginRuns(), split…(), listRuns()   find runs of rows with equal keys, for GROUP BY
 *
 * Some inputs are indexed by row number, and others by position in the list of selected rows. They
 * are copied to WebAssembly memory, which the whole thread shares, so a result is valid only until
 * the next vector is read.
 */

import { instantiate, type WasmExports } from '../../../base/bytes/webassembly.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import { IN_PLACE, type VectorRows } from './open-tile.ts';
import { WASM } from './vector-loops.generated.ts';

interface Loops extends WasmExports {
  selectBetween(
    cells: number,
    first: bigint,
    last: bigint,
    flip: number,
    from: number,
    end: number,
  ): number;
  floorTo(size: bigint, cell: number, end: number): void;
  markChanges1(cell: number, mark: number, end: number): void;
  markChanges4(cell: number, mark: number, end: number): void;
  markChanges8(cell: number, mark: number, end: number): void;
  listMarks(mark: number, end: number, first: number, to: number, limit: number): number;
}

/**
 * An array of values (cells) of 8 or 4 bytes. `base` is the index of the value of row or position
 * 0.
 */
interface Cells {
  readonly ints: Int32Array;
  readonly base: number;
}

/** The addresses of the regions. Each has room for a vector of 8-byte cells and some overhang. */
const REGION_BYTES = 8 * CHUNK_ROWS_MAX + 256;
const CELLS = 0;
const FLOORS = REGION_BYTES;
const ROWS = 2 * REGION_BYTES;
const STARTS = 3 * REGION_BYTES;
/** A bitmap in which bit i is set if a run ends at position `from + i` of the selection. */
const MARKS = 4 * REGION_BYTES;
/** Below this many integers, a loop copies faster than a call of set(). */
const SET_INTS_MIN = 48;

export class VectorLoops {
  readonly #loops = instantiate<Loops>(WASM);
  readonly #ints = new Int32Array(this.#loops.memory.buffer);
  readonly #bytes = new Uint8Array(this.#loops.memory.buffer);
  /** The result of floorTo(): the low and high 32 bits for each position. */
  readonly floors = this.#ints.subarray(FLOORS / 4);
  /** The result of listRuns(): the position at which each run starts, and the end of the last. */
  readonly runStarts = this.#ints.subarray(STARTS / 4);

  /** Narrows the rows to those whose integer, indexed by row, is inside or outside of a range. */
  selectBetween(
    rows: VectorRows,
    { ints, base }: Cells,
    range: { readonly first: bigint; readonly last: bigint; readonly isInside: boolean },
    out: Int32Array,
  ): void {
    const { order, from, until, firstRow, endRow } = rows;
    if (from === until) return;
    copy(ints, (base + firstRow) * 2, (base + endRow) * 2, this.#ints, CELLS / 4 + firstRow * 2);
    copy(order, from, until, this.#ints, ROWS / 4);
    const { first, last, isInside } = range;
    const all = ROWS + (until - from) * 4;
    const end = this.#loops.selectBetween(CELLS, first, last, isInside ? 0 : 1, ROWS, all);
    if (end === all) return;
    copy(this.#ints, ROWS / 4, end >> 2, out, 0);
    rows.select(out, 0, (end - ROWS) >> 2);
  }

  /** Rounds integers, indexed by position, down to multiples of `size`. */
  floorTo({ from, until }: VectorRows, { ints, base }: Cells, size: bigint): void {
    copy(ints, (base + from) * 2, (base + until) * 2, this.floors, from * 2);
    this.#loops.floorTo(size, FLOORS + from * 8, FLOORS + until * 8);
  }

  /** Makes all selected rows one run. The `split` methods then cut it where a column changes. */
  beginRuns(rows: VectorRows): void {
    const ints = this.#ints;
    for (let word = MARKS / 4, end = endOfMarks(rows) >> 2; word < end; word++) ints[word] = 0;
  }

  /** The cells have 8 bytes, and are indexed by position. */
  splitByNumbers(rows: VectorRows, { ints, base }: Cells): void {
    copy(ints, (base + rows.from) * 2, (base + rows.until) * 2, this.#ints, CELLS / 4);
    this.#loops.markChanges8(CELLS, MARKS, endOfMarks(rows));
  }

  /** The cells have 4 bytes, and are indexed by row. */
  splitByCodes(rows: VectorRows, { ints, base }: Cells): void {
    const { order, from, until } = rows;
    const own = this.#ints;
    if (order === IN_PLACE) copy(ints, base + from, base + until, own, CELLS / 4);
    else for (let at = from; at < until; at++) own[at - from] = ints[(base + order[at]!) | 0]!;
    this.#loops.markChanges4(CELLS, MARKS, endOfMarks(rows));
  }

  /** The byte of a position is at `base + order[position]`. */
  splitByBytes(rows: VectorRows, bytes: Uint8Array, base: number, order: Int32Array): void {
    const { from, until } = rows;
    const own = this.#bytes;
    if (order === IN_PLACE) own.set(bytes.subarray(base + from, base + until), CELLS);
    else for (let at = from; at < until; at++) own[at - from] = bytes[(base + order[at]!) | 0]!;
    this.#loops.markChanges1(CELLS, MARKS, endOfMarks(rows));
  }

  /** Fills `runStarts`, and returns the number of runs, or 0 if there are more than `runsMax`. */
  listRuns(rows: VectorRows, runsMax: number): number {
    const end = endOfMarks(rows);
    // Marks the last row as the end of a run, and clears the later marks, which come from values
    // that earlier vectors have left in the memory.
    const last = 1 << ((rows.until - rows.from - 1) & 31);
    const word = (end >> 2) - 1;
    this.#ints[word] = (this.#ints[word]! & (last - 1)) | last;
    this.runStarts[0] = rows.from;
    const to = STARTS + 4;
    const runs = (this.#loops.listMarks(MARKS, end, rows.from, to, to + runsMax * 4) - to) >> 2;
    return runs > runsMax ? 0 : runs;
  }
}

function endOfMarks({ from, until }: VectorRows): number {
  return MARKS + (((until - from + 31) >> 5) << 2);
}

function copy(source: Int32Array, from: number, until: number, into: Int32Array, to: number): void {
  if (until - from >= SET_INTS_MIN) into.set(source.subarray(from, until), to);
  else for (let at = from; at < until; at++) into[to + at - from] = source[at]!;
}

let loops: VectorLoops | undefined;

export function vectorLoops(): VectorLoops {
  loops ??= new VectorLoops();
  return loops;
}
