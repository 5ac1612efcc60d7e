/**
 * Has the WebAssembly versions (select-loops.wat) of the loops with which filters narrow a
 * selection, the list of those rows of a vector (up to 1,024 rows) that have passed so far.
 * WebAssembly checks no bounds for each value, which for long selections more than pays for copying
 * the values in and the list out. The filters in this directory call selectLoops(), and use a
 * JavaScript loop if it returns undefined.
 *
 * Narrowing takes two steps. The first writes a byte, the mark, for each selected row. The second
 * keeps the rows that have the expected mark, four at a time with SIMD.
 */

import { instantiate, type WasmExports } from '../../../base/bytes/webassembly.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import { IN_PLACE, type VectorRows } from './open-tile.ts';
import { WASM } from './select-loops.generated.ts';
import type { Vector } from './vector.ts';

type Loop = (from: number, end: number, ...others: (number | bigint)[]) => number;
type Loops = WasmExports &
  Record<`mark${'Doubles' | 'Integers' | 'Bytes'}` | 'keep' | 'expandBits', Loop>;

type Values = Pick<Vector, 'doubles' | 'ints' | 'base'> & {
  readonly valid: Uint8Array | undefined;
};

/**
 * WebAssembly memory is divided into regions of this size, whose addresses follow. CELLS and BYTES
 * hold the input, ROWS the selection, and KEPT the output. IDENTITY is a copy of IN_PLACE, and ONES
 * of ALL_VALID.
 */
const REGION_BYTES = 8 * CHUNK_ROWS_MAX + 256;
const CELLS = 0;
const BYTES = REGION_BYTES;
const ROWS = 2 * REGION_BYTES;
const KEPT = 3 * REGION_BYTES;
const IDENTITY = 4 * REGION_BYTES;
const ONES = 5 * REGION_BYTES;
const MARKS = 6 * REGION_BYTES;
const SHUFFLES = 7 * REGION_BYTES;

/** With fewer rows, the calls that copy them cost more than a loop in JavaScript. */
export const LOOP_ROWS_MIN = 128;

class SelectLoops {
  readonly #loops = instantiate<Loops>(WASM);
  readonly #ints = new Int32Array(this.#loops.memory.buffer);
  readonly #doubles = new Float64Array(this.#loops.memory.buffer);
  readonly #bytes = new Uint8Array(this.#loops.memory.buffer);

  constructor() {
    this.#ints.set(IN_PLACE, IDENTITY / 4);
    this.#bytes.fill(1, ONES, ONES + CHUNK_ROWS_MAX);
    // For each subset of four row numbers, the SIMD shuffle that moves its members to the front.
    for (let subset = 0; subset < 16; subset++) {
      const bytes = IN_PLACE.subarray(0, 16).filter((byte) => (subset >> (byte >> 2)) & 1);
      this.#bytes.set(bytes, SHUFFLES + 16 * subset);
    }
  }

  /**
   * Keeps the rows whose value passes a comparison with a constant: doubles with a number, or
   * integers with a bigint. `passes` is a mask of outcomes (comparison.ts). NULL never passes.
   */
  compare(
    rows: VectorRows,
    { doubles, ints, base, valid }: Values,
    { passes, constant }: { readonly passes: number; readonly constant: number | bigint },
    out: Int32Array,
  ): void {
    const { from, until } = rows;
    const isDouble = typeof constant === 'number';
    if (isDouble) this.#doubles.set(doubles.subarray(base + from, base + until));
    else this.#ints.set(ints.subarray(2 * (base + from), 2 * (base + until)));
    if (valid !== undefined) this.#bytes.set(valid, BYTES);
    const has = valid === undefined ? ONES : BYTES + from;
    if (isDouble) this.#loops.markDoubles(MARKS, endOfMarks(rows), CELLS, has, passes, constant);
    else this.#loops.markIntegers(MARKS, endOfMarks(rows), CELLS, has, passes, constant);
    this.#keep(rows, 1, out);
  }

  /** Keeps the rows whose byte has the expected value. Bytes are indexed by row or by position. */
  selectBytes(
    rows: VectorRows,
    {
      bytes,
      base,
      isByRow,
    }: { readonly bytes: Uint8Array; readonly base: number; readonly isByRow: boolean },
    expected: number,
    out: Int32Array,
  ): void {
    if (isByRow && rows.order !== IN_PLACE) {
      this.#bytes.set(bytes.subarray(base, base + rows.endRow), BYTES);
      this.#loops.markBytes(MARKS, endOfMarks(rows), this.#load(rows), BYTES);
    } else this.#bytes.set(bytes.subarray(base + rows.from, base + rows.until), MARKS);
    this.#keep(rows, expected, out);
  }

  /**
   * Keeps the rows for whose dictionary code `results` has the expected value. No row may be NULL.
   * Returns false, and changes nothing, if a code is untested (its result is 0) or if `results` is
   * too large to copy.
   */
  selectCodes(
    rows: VectorRows,
    { ints, base }: Values,
    { results, expected }: { readonly results: Uint8Array; readonly expected: number },
    out: Int32Array,
  ): boolean {
    if (results.length > REGION_BYTES) return false;
    this.#bytes.set(results, BYTES);
    const { order, from, until } = rows;
    const codes = this.#ints;
    if (order === IN_PLACE) codes.set(ints.subarray(base + from, base + until));
    else for (let at = from; at < until; at++) codes[at - from] = ints[(base + order[at]!) | 0]!;
    if (this.#loops.markBytes(MARKS, endOfMarks(rows), CELLS, BYTES) === 0) return false;
    this.#keep(rows, expected, out);
    return true;
  }

  /**
   * Unpacks a bitmap of NULLs: sets `into` at each position of the selection to the bit of its row,
   * inverted if `flip` is 1.
   */
  expandBits(rows: VectorRows, bits: Uint8Array, flip: number, into: Uint8Array): void {
    const count = rows.until - rows.from;
    this.#bytes.set(bits, BYTES);
    const row = this.#load(rows);
    this.#loops.expandBits(row, row + 4 * count, KEPT, BYTES, flip);
    into.set(this.#bytes.subarray(KEPT, KEPT + count), rows.from);
  }

  /** Makes the selected row numbers available in WebAssembly memory, and returns their address. */
  #load({ order, from, until }: VectorRows): number {
    if (order === IN_PLACE) return IDENTITY + 4 * from;
    this.#ints.set(order.subarray(from, until), ROWS / 4);
    return ROWS;
  }

  /** Narrows the selection to the rows whose mark is `expected`. */
  #keep(rows: VectorRows, expected: number, out: Int32Array): void {
    const end = this.#loops.keep(
      MARKS,
      endOfMarks(rows),
      expected,
      this.#load(rows),
      KEPT,
      SHUFFLES,
    );
    const count = (end - KEPT) >> 2;
    if (count === rows.until - rows.from) return;
    if (count > 0) out.set(this.#ints.subarray(KEPT / 4, end >> 2));
    rows.select(out, 0, count);
  }
}

function endOfMarks({ from, until }: VectorRows): number {
  return MARKS + until - from;
}

let loops: SelectLoops | undefined;

/** Returns undefined if the selection is too short. */
export function selectLoops({ from, until }: VectorRows): SelectLoops | undefined {
  if (until - from < LOOP_ROWS_MIN) return undefined;
  loops ??= new SelectLoops();
  return loops;
}
