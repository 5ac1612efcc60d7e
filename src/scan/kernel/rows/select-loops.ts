/**
 * Narrows long selections in WebAssembly (select-loops.wat), which checks no bounds for each value.
 * That more than pays for copying a vector in and its selection out.
 */

import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import { instantiate, type WasmExports } from '../../../base/webassembly.ts';
import { IN_PLACE, type VectorRows } from './open-tile.ts';
import { WASM } from './select-loops.generated.ts';
import type { Vector } from './vector.ts';

type Loop = (row: number, end: number, to: number, ...others: (number | bigint)[]) => number;
type Loops = WasmExports &
  Record<`select${'Doubles' | 'Integers' | 'Bytes' | 'Codes'}` | 'expandBits', Loop>;

type Values = Pick<Vector, 'doubles' | 'ints' | 'base'> & {
  readonly valid: Uint8Array | undefined;
};

/** The addresses of the regions. IDENTITY is a copy of IN_PLACE, and ONES of ALL_VALID. */
const REGION_BYTES = 8 * CHUNK_ROWS_MAX + 256;
const CELLS = 0;
const BYTES = REGION_BYTES;
const ROWS = 2 * REGION_BYTES;
const KEPT = 3 * REGION_BYTES;
const IDENTITY = 4 * REGION_BYTES;
const ONES = 5 * REGION_BYTES;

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
  }

  /** Compares doubles with a number, or integers with a bigint. NULL never passes. */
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
    const row = this.#load(rows);
    const end = row + 4 * (until - from);
    const has = valid === undefined ? ONES : BYTES + from;
    const kept = isDouble
      ? this.#loops.selectDoubles(row, end, KEPT, CELLS, has, passes, constant)
      : this.#loops.selectIntegers(row, end, KEPT, CELLS, has, passes, constant);
    this.#keep(rows, kept, out);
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
    this.#bytes.set(bytes.subarray(base, base + rows.endRow), BYTES);
    const row = this.#load(rows);
    const end = row + 4 * (rows.until - rows.from);
    const index = isByRow ? row : IDENTITY + 4 * rows.from;
    this.#keep(rows, this.#loops.selectBytes(row, end, KEPT, index, BYTES, expected), out);
  }

  /**
   * Keeps the rows whose code has the expected result. No row may be NULL. Returns false, and
   * changes nothing, if a result is 0 or if there are too many to copy.
   */
  selectCodes(
    rows: VectorRows,
    { ints, base }: Values,
    { results, expected }: { readonly results: Uint8Array; readonly expected: number },
    out: Int32Array,
  ): boolean {
    if (results.length > REGION_BYTES) return false;
    this.#bytes.set(results, BYTES);
    this.#ints.set(ints.subarray(base, base + rows.endRow));
    const row = this.#load(rows);
    const end = row + 4 * (rows.until - rows.from);
    const kept = this.#loops.selectCodes(row, end, KEPT, CELLS, BYTES, expected);
    if (kept > 0) this.#keep(rows, kept, out);
    return kept > 0;
  }

  /** Sets the byte of each position to the bit of its row, inverted if `flip` is 1. */
  expandBits(rows: VectorRows, bits: Uint8Array, flip: number, into: Uint8Array): void {
    const count = rows.until - rows.from;
    this.#bytes.set(bits, BYTES);
    const row = this.#load(rows);
    this.#loops.expandBits(row, row + 4 * count, KEPT, BYTES, flip);
    into.set(this.#bytes.subarray(KEPT, KEPT + count), rows.from);
  }

  /** Returns the address of the first selected row. */
  #load({ order, from, until }: VectorRows): number {
    if (order === IN_PLACE) return IDENTITY + 4 * from;
    this.#ints.set(order.subarray(from, until), ROWS / 4);
    return ROWS;
  }

  #keep(rows: VectorRows, end: number, out: Int32Array): void {
    const count = (end - KEPT) >> 2;
    if (count === rows.until - rows.from) return;
    if (count > 0) out.set(this.#ints.subarray(KEPT / 4, end >> 2));
    rows.select(out, 0, count);
  }
}

let loops: SelectLoops | undefined;

/** Returns undefined if the selection is too short. */
export function selectLoops({ from, until }: VectorRows): SelectLoops | undefined {
  if (until - from < LOOP_ROWS_MIN) return undefined;
  loops ??= new SelectLoops();
  return loops;
}
