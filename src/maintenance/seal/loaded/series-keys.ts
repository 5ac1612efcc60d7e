/**
 * The series of a bulk load as keys whose bytes compare like the rows of an object. A key has an
 * entry for each key column in which its series has a value, in the order that sorts objects:
 *
 *   u16       the place of the column in that order, big-endian
 *   bytes     the UTF-8 of the value, with 1 added to each byte, which is never above 0xf4
 *   u8        0
 *
 * A series that lacks a column has the entry of a later one there, so NULL sorts last. A series is
 * known by its id, which is the index of its key. Two ids may have equal keys.
 */
import type { KeyColumn, SortKey } from '../../../magnetic/api.ts';

/** All arrays are in shared memory. */
export interface SeriesKeys {
  readonly count: number;
  readonly bytes: Uint8Array;
  /** The offset of each key, followed by the end of the last one. */
  readonly offsets: Int32Array;
}

export interface SeriesRanks {
  /** The ids in the order of their keys. */
  readonly order: Int32Array;
  /** For each id, the number of distinct keys below its own. */
  readonly rankOf: Int32Array;
}

const MEASURE_NAME_PLACE = 0xffff;

export function placeOf(column: KeyColumn, first: SortKey): number {
  if (column.kind === 'measure-name') return first.kind === 'measure' ? 0 : MEASURE_NAME_PLACE;
  const { dimensionId } = column;
  return first.kind === 'dimension' && first.dimensionId === dimensionId ? 0 : dimensionId + 1;
}

/** Calls back with the place of each column of a series, and the offset of its value. */
export function forEachEntry(
  { bytes, offsets }: SeriesKeys,
  id: number,
  visit: (place: number, offset: number) => void,
): void {
  for (let at = offsets[id]!; at < offsets[id + 1]!; at++) {
    visit((bytes[at]! << 8) | bytes[at + 1]!, at + 2);
    at += 2;
    while (bytes[at] !== 0) at++;
  }
}

let decoded = Buffer.allocUnsafeSlow(256);

export function valueAt({ bytes }: SeriesKeys, offset: number): string {
  let length = 0;
  for (; bytes[offset + length] !== 0; length++) {
    if (length === decoded.length) decoded = Buffer.concat([decoded], 2 * length);
    decoded[length] = bytes[offset + length]! - 1;
  }
  return decoded.toString('utf8', 0, length);
}

export function areSameValues({ bytes }: SeriesKeys, one: number, other: number): boolean {
  let length = 0;
  while (bytes[one + length] !== 0 && bytes[one + length] === bytes[other + length]) length++;
  return bytes[one + length] === bytes[other + length];
}

/** Sorts the series. Only those are sorted anew that `known` does not have. */
export function rankSeries(keys: SeriesKeys, known: SeriesRanks | undefined): SeriesRanks {
  const before = known?.order ?? new Int32Array(0);
  if (known !== undefined && before.length >= keys.count) return known;
  const compare = comparerOf(keys);
  // Unlike a typed array, an array is sorted by merging the runs that are in order already.
  const added = Array.from({ length: keys.count - before.length }, (_, at) => before.length + at);
  added.sort(compare);
  const [order, rankOf] = [sharedInts(keys.count), sharedInts(keys.count)];
  for (let at = 0, old = 0, rank = 0; at < order.length; at++) {
    const next = added[at - old];
    const isOld = next === undefined || (old < before.length && compare(before[old]!, next) <= 0);
    const id = isOld ? before[old++]! : next;
    if (at > 0 && compare(order[at - 1]!, id) !== 0) rank++;
    order[at] = id;
    rankOf[id] = rank;
  }
  return { order, rankOf };
}

function comparerOf({ bytes, offsets }: SeriesKeys): (a: number, b: number) => number {
  return (a, b) => {
    let one = offsets[a]!;
    let other = offsets[b]!;
    const [end, otherEnd] = [offsets[a + 1]!, offsets[b + 1]!];
    for (; one < end && other < otherEnd; one++, other++)
      if (bytes[one] !== bytes[other]) return bytes[one]! - bytes[other]!;
    // The shorter key has NULL in the next column of the longer one.
    return otherEnd - other - (end - one);
  };
}

export function sharedInts(length: number): Int32Array {
  return new Int32Array(new SharedArrayBuffer(4 * length));
}
