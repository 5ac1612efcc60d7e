/**
 * Compresses the values of one column in one row group (a *chunk*) for the column cache.
 * pack-column.ts calls it, and packed-format.ts describes the result.
 *
 * For each *vector* of up to 1,024 rows, it finds a *frame*: a base and a scale with which all
 * values become small unsigned integers, their *distances*. It then stores those in as few bytes as
 * possible. The module's arrays are only scratch space, and no result depends on an earlier call.
 */
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { CellKind } from '../../../operators/api.ts';
import { HEADER, HEADER_BYTES, PLAIN_WIDTH, VALIDITY_BYTES } from './packed-format.ts';

export interface PlainChunk {
  readonly kind: CellKind;
  readonly rows: number;
  /** One integer for each code or boolean, and two for each number. */
  readonly cells: Int32Array;
  /** A bit for each row, which is 0 for NULL. Undefined if no row is NULL. */
  readonly validBits: Uint8Array | undefined;
}

/** How the values of a vector follow from `distances`. */
interface Frame {
  readonly min: number;
  readonly max: number;
  readonly baseLow: number;
  readonly baseHigh: number;
  readonly scale: number;
  /** The largest distance, or Infinity if the values must stay plain. */
  readonly span: number;
}

const HIGH = 2 ** 32;
/** Times are usually whole seconds, milliseconds or microseconds. */
const INTEGER_SCALES = [1e9, 1e6, 1000, 1];
const DECIMAL_SCALES = [1, 10, 100, 1000, 10_000];

/** The values of the current vector without its NULLs, and their distances. */
const doubles = new Float64Array(CHUNK_ROWS_MAX);
const ints = new Int32Array(doubles.buffer);
const distances = new Int32Array(CHUNK_ROWS_MAX);
/** A block is built here and then copied, because touching fresh memory is slow. */
let block = new Uint8Array(0);

/** Returns the block, and the number of rows that are not NULL. */
export function packChunk(chunk: PlainChunk): { bytes: Uint8Array; values: number } {
  const { kind, rows, validBits } = chunk;
  const vectors = Math.ceil(rows / CHUNK_ROWS_MAX);
  const bytesMax = vectors * (HEADER_BYTES + VALIDITY_BYTES) + rows * PLAIN_WIDTH;
  if (block.length < bytesMax) block = new Uint8Array(bytesMax);
  const bytes = block.fill(0, 0, vectors * HEADER_BYTES);
  const [fields, bounds] = [new Int32Array(bytes.buffer), new Float64Array(bytes.buffer)];
  let end = vectors * HEADER_BYTES;
  let values = 0;
  for (let from = 0, header = 0; from < rows; from += CHUNK_ROWS_MAX, header += HEADER_BYTES / 4) {
    const until = Math.min(rows, from + CHUNK_ROWS_MAX);
    const count = gather(chunk, from, until);
    if (count === 0) continue;
    const { min, max, baseLow, baseHigh, scale, span } = FRAMES[kind](count);
    const width = [0, 1, 2, 4].find((each) => span < 2 ** (8 * each)) ?? PLAIN_WIDTH;
    bounds.set([min, max], header / 2);
    fields.set([baseLow, baseHigh, scale, width, count, end], header + HEADER.baseLow);
    if (count < until - from) {
      bytes.set(validBits!.subarray(from >> 3, (until + 7) >> 3), end);
      end += VALIDITY_BYTES;
    }
    writeValues(bytes.buffer, end, width, count);
    // Rounds up to 8 bytes, so that the next vector can be read in place as doubles.
    end += (width * count + 7) & ~7;
    values += count;
  }
  return { bytes: bytes.slice(0, end), values };
}

/** Copies the values of these rows to `ints`, without the NULLs, and returns their number. */
function gather({ kind, cells, validBits }: PlainChunk, from: number, until: number): number {
  const size = kind === 'double' || kind === 'integer' ? 2 : 1;
  if (validBits === undefined) {
    ints.set(cells.subarray(from * size, until * size));
    return until - from;
  }
  let count = 0;
  for (let row = from; row < until; row++) {
    if ((validBits[row >> 3]! & (1 << (row & 7))) === 0) continue;
    for (let half = 0; half < size; half++) ints[count * size + half] = cells[row * size + half]!;
    count++;
  }
  return count;
}

function writeValues(buffer: ArrayBuffer, offset: number, width: number, count: number): void {
  if (width === PLAIN_WIDTH) new Int32Array(buffer, offset).set(ints.subarray(0, 2 * count));
  else if (width > 0) {
    const Cells = width === 1 ? Uint8Array : width === 2 ? Uint16Array : Uint32Array;
    new Cells(buffer, offset).set(distances.subarray(0, count));
  }
}

/**
 * Each function computes the frame of the first `count` values in `ints`, and fills `distances`.
 */
const FRAMES: Readonly<Record<CellKind, (count: number) => Frame>> = {
  code: frameOfCodes,
  boolean: frameOfCodes,
  integer: frameOfIntegers,
  double: frameOfDoubles,
};

function frameOfCodes(count: number, codes = ints): Frame {
  let [min, max] = [codes[0]!, codes[0]!];
  for (let at = 1; at < count; at++) {
    if (codes[at]! < min) min = codes[at]!;
    if (codes[at]! > max) max = codes[at]!;
  }
  if (min < max) for (let at = 0; at < count; at++) distances[at] = codes[at]! - min;
  return { min, max, baseLow: min, baseHigh: 0, scale: 1, span: max - min };
}

/** Subtracts the 64-bit integer at index `b` from that at `a`. Beyond 2^53, it is rounded. */
function difference(a: number, b: number): number {
  const low = (ints[2 * a]! >>> 0) - (ints[2 * b]! >>> 0);
  return (ints[2 * a + 1]! - ints[2 * b + 1]!) * HIGH + low;
}

function frameOfIntegers(count: number): Frame {
  let [smallest, largest] = [0, 0];
  for (let at = 1; at < count; at++) {
    if (difference(at, smallest) < 0) smallest = at;
    else if (difference(at, largest) > 0) largest = at;
  }
  const range = difference(largest, smallest);
  const scale = INTEGER_SCALES.find((each) => areMultiples(count, smallest, each))!;
  const span = range < 2 ** 52 ? range / scale : Infinity;
  const rounded = (at: number): number => ints[2 * at + 1]! * HIGH + (ints[2 * at]! >>> 0);
  const [baseLow, baseHigh] = [ints[2 * smallest]!, ints[2 * smallest + 1]!];
  return { min: rounded(smallest), max: rounded(largest), baseLow, baseHigh, scale, span };
}

/**
 * Whether all values differ from the one at index `smallest` by multiples of `scale`. If so,
 * `distances` has those multiples.
 */
function areMultiples(count: number, smallest: number, scale: number): boolean {
  const inverse = 1 / scale;
  for (let at = 0; at < count; at++) {
    const distance = difference(at, smallest);
    const steps = Math.floor(distance * inverse + 0.5);
    if (scale > 1 && steps * scale !== distance) return false;
    distances[at] = steps;
  }
  return true;
}

function frameOfDoubles(count: number): Frame {
  const scale = DECIMAL_SCALES.find((each) => areDecimals(count, each));
  if (scale !== undefined) {
    const frame = frameOfCodes(count, distances);
    return { ...frame, min: frame.min / scale, max: frame.max / scale, scale };
  }
  let [min, max] = [doubles[0]!, doubles[0]!];
  for (let at = 1; at < count; at++) {
    min = Math.min(min, doubles[at]!);
    max = Math.max(max, doubles[at]!);
  }
  return { min, max, baseLow: 0, baseHigh: 0, scale: 1, span: Infinity };
}

/**
 * Whether all values can be restored bit for bit from a 32-bit integer divided by `scale`. If so,
 * `distances` has those integers.
 */
function areDecimals(count: number, scale: number): boolean {
  for (let at = 0; at < count; at++) {
    const value = doubles[at]!;
    const digits = Math.floor(value * scale + 0.5) | 0;
    if ((scale === 1 ? digits : digits / scale) !== value || Object.is(value, -0)) return false;
    distances[at] = digits;
  }
  return true;
}
