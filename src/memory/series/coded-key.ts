/**
 * The key of a series as 32-bit dictionary codes, which the series table interns. Its size depends
 * only on the dimensions that the series has, however many its table has.
 *
 *   [dense count, measure name, value of dimension 0, 1 … dense count − 1, id, value, id, value …]
 *
 * Most series have the dimensions 0, 1, 2 … without a gap, and these are found by position. The
 * dimensions after the first gap are sorted by id, and are found by binary search. Equal series
 * have equal keys.
 */
import { hashBytes } from '../../base/bytes/byte-ranges.ts';
import type { Address, Slabs } from '../chunks/slabs.ts';
import { InternCursor } from './intern-table.ts';

const HEAD_INTS = 2;

/** A series as dictionary codes; definitions and WAL entries are both converted to this form. */
export interface CodedSeries {
  readonly measureCode: number;
  readonly dimensionIds: readonly number[];
  readonly dimensionCodes: readonly number[];
}

/** Holds one encoded key at a time. */
export class KeyEncoder {
  view = new DataView(new ArrayBuffer(256));
  readonly from = 0;
  /** Length of the key in bytes. */
  length = 0;
  hash = 0;
  #ints = new Int32Array(this.view.buffer);

  encode({ measureCode, dimensionIds, dimensionCodes }: CodedSeries): void {
    const end = HEAD_INTS + 2 * dimensionIds.length;
    if (end > this.#ints.length) {
      this.#ints = new Int32Array(end * 2);
      this.view = new DataView(this.#ints.buffer);
    }
    const ints = this.#ints;
    // An insertion sort of the (id, value) pairs, which usually arrive in order.
    for (let i = 0; i < dimensionIds.length; i++) {
      let at = HEAD_INTS + 2 * i;
      for (; at > HEAD_INTS && ints[at - 2]! > dimensionIds[i]!; at -= 2) {
        ints[at] = ints[at - 2]!;
        ints[at + 1] = ints[at - 1]!;
      }
      ints[at] = dimensionIds[i]!;
      ints[at + 1] = dimensionCodes[i]!;
    }
    let dense = 0;
    for (; dense < dimensionIds.length && ints[HEAD_INTS + 2 * dense] === dense; dense++) {
      ints[HEAD_INTS + dense] = ints[HEAD_INTS + 2 * dense + 1]!;
    }
    for (let at = HEAD_INTS + 2 * dense; at < end; at++) ints[at - dense] = ints[at]!;
    ints[0] = dense;
    ints[1] = measureCode;
    this.length = (end - dense) * 4;
    this.hash = hashBytes(this.view, 0, this.length);
  }
}

/** Reads the keys of one tile, on any thread. `seek()` selects the series. */
export class KeyReader {
  readonly #slabs: Slabs;
  readonly #cursor: InternCursor;
  #series = -1;
  #ints: Int32Array;
  #from = 0;
  #until = 0;

  constructor(slabs: Slabs) {
    this.#slabs = slabs;
    this.#cursor = new InternCursor(slabs);
    this.#ints = slabs.i32[0]!;
  }

  seek(directory: Address, series: number): this {
    if (series === this.#series) return this;
    const cursor = this.#cursor;
    cursor.seek(directory, series);
    this.#series = series;
    this.#ints = this.#slabs.i32[cursor.slab]!;
    this.#from = cursor.from >>> 2;
    this.#until = (cursor.from + cursor.length) >>> 2;
    return this;
  }

  measureCode(): number {
    return this.#ints[this.#from + 1]!;
  }

  /** The code of the dimension's value, or -1 when the series lacks the dimension. */
  dimensionCode(dimensionId: number): number {
    const ints = this.#ints;
    const dense = ints[this.#from]!;
    if (dimensionId < dense)
      return dimensionId < 0 ? -1 : ints[this.#from + HEAD_INTS + dimensionId]!;
    const pairs = this.#from + HEAD_INTS + dense;
    let low = 0;
    let high = (this.#until - pairs) >>> 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const id = ints[pairs + 2 * middle]!;
      if (id === dimensionId) return ints[pairs + 2 * middle + 1]!;
      if (id < dimensionId) low = middle + 1;
      else high = middle;
    }
    return -1;
  }

  /** Calls back for each dimension of the series, in the order of their ids. */
  forEachDimension(visit: (dimensionId: number, code: number) => void): void {
    const ints = this.#ints;
    const until = this.#until;
    const dense = ints[this.#from]!;
    let at = this.#from + HEAD_INTS;
    for (let id = 0; id < dense; id++) visit(id, ints[at++]!);
    for (; at < until; at += 2) visit(ints[at]!, ints[at + 1]!);
  }
}
