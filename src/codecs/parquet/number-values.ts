/** Describes the 8-byte values of a column chunk: their bounds, and their dictionary. Pure. */
import type { ColumnMetaData } from 'hyparquet';

export type NumberType = 'DOUBLE' | 'INT64';

export interface Dictionary {
  /** The halves of the distinct values, in the order of their first appearance. */
  readonly entries: Int32Array;
  /** The number of each value's entry. */
  readonly indexes: Uint16Array;
}

/** Values that are made to collide get no dictionary, rather than take quadratic time. */
const PROBES_PER_VALUE_MAX = 16;

/** The memory of the last dictionary, which is large and has a short life. */
const memory = { slots: new Uint16Array(), entries: new Int32Array(), indexes: new Uint16Array() };

/**
 * Returns undefined if there are more than `entriesMax` distinct values, which is at most 65,535.
 * The indexes are valid until the next call.
 */
export function dictionaryOf(values: Int32Array, entriesMax: number): Dictionary | undefined {
  const count = values.length / 2;
  const shift = Math.clz32(entriesMax) - 1;
  const slotCount = 2 ** (32 - shift);
  if (memory.slots.length < slotCount) memory.slots = new Uint16Array(slotCount);
  if (memory.entries.length < 2 * entriesMax) memory.entries = new Int32Array(2 * entriesMax);
  if (memory.indexes.length < count) memory.indexes = new Uint16Array(count);
  /** A hash table of entry numbers plus one, which is at most half full. */
  const slots = memory.slots.subarray(0, slotCount).fill(0);
  const { entries, indexes } = memory;
  let size = 0;
  let probesLeft = count * PROBES_PER_VALUE_MAX;
  for (let at = 0; at < count; at++) {
    const low = values[at * 2]!;
    const high = values[at * 2 + 1]!;
    if (at > 0 && low === values[at * 2 - 2] && high === values[at * 2 - 1]) {
      indexes[at] = indexes[at - 1]!;
      continue;
    }
    const mixed = Math.imul(high, 0x85ebca6b) ^ low;
    let slot = Math.imul(mixed ^ (mixed >>> 15), 0x9e3779b1) >>> shift;
    let entry = slots[slot]! - 1;
    while (entry >= 0 && (entries[entry * 2] !== low || entries[entry * 2 + 1] !== high)) {
      probesLeft--;
      slot = (slot + 1) & (slots.length - 1);
      entry = slots[slot]! - 1;
    }
    if (probesLeft < 0 || (entry < 0 && size === entriesMax)) return undefined;
    if (entry < 0) {
      entry = size++;
      slots[slot] = size;
      entries[entry * 2] = low;
      entries[entry * 2 + 1] = high;
    }
    indexes[at] = entry;
  }
  return { entries: entries.slice(0, size * 2), indexes: indexes.subarray(0, count) };
}

/** Returns the bounds as DuckDB writes them: there are none if a double is NaN. */
export function boundsOf(type: NumberType, values: Int32Array): ColumnMetaData['statistics'] {
  const bounds = type === 'DOUBLE' ? doubleBounds(values) : integerBounds(values);
  if (values.length === 0 || bounds === undefined) return {};
  const [min, max] = bounds as [number, number] | [bigint, bigint];
  const exact = { is_min_value_exact: true, is_max_value_exact: true };
  return { min, max, min_value: min, max_value: max, ...exact };
}

function doubleBounds({ buffer, byteOffset, length }: Int32Array): number[] | undefined {
  const doubles = new Float64Array(buffer, byteOffset, length / 2);
  let min = Number.POSITIVE_INFINITY;
  let max = Number.NEGATIVE_INFINITY;
  for (let at = 0; at < length / 2; at++) {
    const value = doubles[at]!;
    if (Number.isNaN(value)) return undefined;
    if (value < min) min = value;
    if (value > max) max = value;
  }
  return [min, max];
}

function integerBounds(values: Int32Array): bigint[] {
  const isLess = (a: number, b: number): boolean =>
    values[a + 1] === values[b + 1]
      ? values[a]! >>> 0 < values[b]! >>> 0
      : values[a + 1]! < values[b + 1]!;
  let min = 0;
  let max = 0;
  for (let at = 2; at < values.length; at += 2) {
    if (isLess(at, min)) min = at;
    else if (isLess(max, at)) max = at;
  }
  const integers = new BigInt64Array(values.buffer, values.byteOffset, values.length / 2);
  return [integers[min / 2]!, integers[max / 2]!];
}
