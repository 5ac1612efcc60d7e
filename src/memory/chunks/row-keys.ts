/**
 * Encodes the times and versions of a chunk's rows. Each row can be read without the others, and
 * appending a row changes nothing that the earlier ones are read from.
 *
 *   times      plain       8 bytes for each row
 *              regular     first, step                      time = first + step × row
 *              offsets     first, step, 4 bytes each row    time = first + step × offset
 *   versions   plain       8 bytes for each row
 *              constant    8 bytes for all rows
 *
 * The step of offsets is a millisecond, which suits scrapes that are a little early or late.
 */
import { CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import { bigintOf, isLess } from './halves.ts';
import {
  type ChunkLayout,
  CONSTANT_VERSION,
  OFFSET_TIMES,
  PLAIN,
  REGULAR_TIMES,
} from './layout.ts';

const LIMB = 2 ** 32;
const OFFSET_NANOS = 1e6;
/** The positions of the step and of the first offset, in integers from the first time. */
const STEP = 2;
const OFFSETS = 4;
/** For fewer rows than this a loop is faster than creating a view and copying that. */
const LOOP_ROWS_MAX = 64;
const NO_INTS = new Int32Array(0);

/** Reads the times of one chunk at a time. */
export class ChunkTimes {
  /** The halves of the time that seek() has found. */
  lo = 0;
  hi = 0;
  /** The memory of the chunk, and the position of its first time. */
  ints: Int32Array = NO_INTS;
  at = 0;
  encoding = PLAIN;

  bind(ints: Int32Array, at: number, encoding: number): this {
    this.ints = ints;
    this.at = at;
    this.encoding = encoding;
    return this;
  }

  bindPlain(ints: Int32Array, at: number): this {
    return this.bind(ints, at, PLAIN);
  }

  get isPlain(): boolean {
    return this.encoding === PLAIN;
  }

  seek(row: number): this {
    const { ints, at, encoding } = this;
    if (encoding === PLAIN) {
      this.lo = ints[at + 2 * row]!;
      this.hi = ints[at + 2 * row + 1]!;
      return this;
    }
    const steps = encoding === REGULAR_TIMES ? row : ints[at + OFFSETS + row]!;
    const low = (ints[at]! >>> 0) + (ints[at + STEP]! >>> 0) * steps;
    this.lo = low | 0;
    this.hi = (ints[at + 1]! + Math.imul(ints[at + STEP + 1]!, steps) + ((low / LIMB) | 0)) | 0;
    return this;
  }

  nanosAt(row: number): bigint {
    return bigintOf(this.seek(row).lo, this.hi);
  }

  isBefore(row: number, lo: number, hi: number): boolean {
    return isLess(this.seek(row).lo, this.hi, lo, hi);
  }

  /** Returns the first of the rows [from, until) that is not before the time, or else `until`. */
  lowerBound(from: number, until: number, lo: number, hi: number): number {
    let [first, last] = [from, until];
    while (first < last) {
      const middle = (first + last) >>> 1;
      if (this.isBefore(middle, lo, hi)) first = middle + 1;
      else last = middle;
    }
    return first;
  }

  /** Writes the halves of the rows [from, until), beginning at `out[to]`. */
  copy(from: number, until: number, out: Int32Array, to: number): void {
    const { ints, at, encoding } = this;
    if (encoding === REGULAR_TIMES) this.seek(from).#count(out, to, to + 2 * (until - from));
    else if (encoding === PLAIN && until - from > LOOP_ROWS_MAX)
      out.set(ints.subarray(at + 2 * from, at + 2 * until), to);
    else {
      for (let row = from, next = to; row < until; row++, next += 2) {
        out[next] = this.seek(row).lo;
        out[next + 1] = this.hi;
      }
    }
  }

  /**
   * Like copy(), but writes milliseconds, given those of row 0. Returns false, and writes nothing,
   * unless the encoding shows that all times are whole milliseconds apart.
   */
  copyMs(from: number, until: number, firstMs: number, out: Float64Array, to: number): boolean {
    const { ints, at, encoding } = this;
    const shift = to - from;
    if (encoding === OFFSET_TIMES) {
      for (let row = from; row < until; row++)
        out[shift + row] = firstMs + ints[at + OFFSETS + row]!;
      return true;
    }
    const nanos = ints[at + STEP + 1]! * LIMB + (ints[at + STEP]! >>> 0);
    if (encoding === PLAIN || !Number.isSafeInteger(nanos) || nanos % OFFSET_NANOS !== 0)
      return false;
    const stepMs = nanos / OFFSET_NANOS;
    for (let row = from; row < until; row++) out[shift + row] = firstMs + row * stepMs;
    return true;
  }

  #count(out: Int32Array, from: number, until: number): void {
    const stepLo = this.ints[this.at + STEP]!;
    const stepHi = this.ints[this.at + STEP + 1]!;
    for (let at = from, { lo, hi } = this; at < until; at += 2) {
      out[at] = lo;
      out[at + 1] = hi;
      lo = (lo + stepLo) | 0;
      hi = (hi + stepHi + +(lo >>> 0 < stepLo >>> 0)) | 0;
    }
  }

  /**
   * Returns false if the encoding cannot hold the time. Unless it is plain, the row must follow
   * those that have been written.
   */
  write(row: number, lo: number, hi: number): boolean {
    const { ints, at, encoding } = this;
    if (encoding === PLAIN || row === 0) {
      ints[at + 2 * row] = lo;
      ints[at + 2 * row + 1] = hi;
    }
    if (encoding === OFFSET_TIMES) return this.#writeOffset(row, lo, hi);
    if (encoding === PLAIN) return true;
    if (row > 1) return this.seek(row).lo === lo && this.hi === hi;
    ints[at + STEP] = lo - ints[at]!;
    ints[at + STEP + 1] = hi - ints[at + 1]! - +(lo >>> 0 < ints[at]! >>> 0);
    return true;
  }

  #writeOffset(row: number, lo: number, hi: number): boolean {
    const { ints, at } = this;
    const nanos = (hi - ints[at + 1]!) * LIMB + ((lo >>> 0) - (ints[at]! >>> 0));
    const offset = (nanos / OFFSET_NANOS) | 0;
    ints[at + STEP] = OFFSET_NANOS;
    ints[at + STEP + 1] = 0;
    ints[at + OFFSETS + row] = offset;
    return offset * OFFSET_NANOS === nanos;
  }
}

/** Copies the versions that start at `ints[at]` as halves, until `out` is filled up to `end`. */
export function copyVersions(
  {
    ints,
    at,
    layout,
  }: { readonly ints: Int32Array; readonly at: number; readonly layout: ChunkLayout },
  out: Int32Array,
  to: number,
  end: number,
): void {
  const stride = layout.versionBytes >> 2;
  for (let next = to, from = at; next < end; next += 2, from += stride) {
    out[next] = ints[from]!;
    out[next + 1] = ints[from + 1]!;
  }
}

const TRIAL = new ChunkTimes();
const TRIAL_INTS = new Int32Array(OFFSETS + CHUNK_ROWS_MAX);

/** Returns the smallest encoding for the first rows of these halves. */
export function smallestEncoding(times: Int32Array, versions: Int32Array, rows: number): number {
  let equal = 2;
  while (equal < 2 * rows && versions[equal] === versions[equal & 1]) equal++;
  const ofVersions = equal >= 2 * rows ? CONSTANT_VERSION : PLAIN;
  if (writeTimes(TRIAL.bind(TRIAL_INTS, 0, REGULAR_TIMES), times, rows))
    return ofVersions | REGULAR_TIMES;
  const hasOffsets = writeTimes(TRIAL.bind(TRIAL_INTS, 0, OFFSET_TIMES), times, rows);
  return ofVersions | (hasOffsets ? OFFSET_TIMES : PLAIN);
}

/** Returns false if the encoding cannot hold all of them. */
export function writeTimes(target: ChunkTimes, times: Int32Array, rows: number): boolean {
  for (let row = 0; row < rows; row++)
    if (!target.write(row, times[2 * row]!, times[2 * row + 1]!)) return false;
  return true;
}
