/**
 * Implements ORDER BY, with or without LIMIT, for results that are in memory and do not pass
 * through SQL. query/execute/run/direct-stream.ts and scan/execute/aggregate/ordinal-groups.ts call
 * it.
 *
 * Each column is first replaced by the ranks of its values: numbers are sorted as a typed array,
 * and each distinct string is sorted once, however many rows have it. The ranks of a row are then
 * combined into a single numeric key, which sorts much faster than with a comparison function:
 *
 *     column 1: b a b      ranks 1 0 1  ┐  numbers  1·2+0, 0·2+1, 1·2+1  ─► sorted as numbers
 *     column 2: x y y      ranks 0 1 1  ┘           (plus each row's index, for a stable sort)
 */
import { assert } from '../../../base/assert.ts';
import { compareInt64 } from '../../../base/numbers/int64.ts';
import type { VectorView } from '../../../engine/api.ts';
import { newInts } from '../small-arrays.ts';

export interface RowOrder {
  readonly column: VectorView;
  readonly descending: boolean;
  readonly nullsFirst: boolean;
}

/** Returns the numbers of the rows in order. The first column of the order counts most. */
export function sortedRows(rows: number, order: readonly RowOrder[]): Int32Array {
  const sorted = newInts(rows);
  for (let row = 0; row < rows; row++) sorted[row] = row;
  // Many results are in order already, as the bins of a group are.
  if (isInOrder(rows, order)) return sorted;
  const ranked = order.map((by) => ranksOf(rows, by));
  const keySpace = ranked.reduce((product, { count }) => product * count, rows);
  // The combined keys would not be exact as doubles, so the ranks are compared one by one.
  if (keySpace > Number.MAX_SAFE_INTEGER) {
    return sorted.sort((a, b) => {
      for (const { ranks } of ranked) {
        const difference = ranks[a]! - ranks[b]!;
        if (difference !== 0) return difference;
      }
      return a - b;
    });
  }
  const keys = new Float64Array(rows);
  for (const { ranks, count } of ranked) {
    for (let row = 0; row < rows; row++) keys[row] = keys[row]! * count + ranks[row]!;
  }
  for (let row = 0; row < rows; row++) keys[row] = keys[row]! * rows + row;
  keys.sort();
  for (let at = 0; at < rows; at++) sorted[at] = keys[at]! % rows;
  return sorted;
}

/** Selecting is faster than sorting if at most this share of the rows is needed. */
const SELECTED_SHARE_MAX = 1 / 16;

/**
 * Returns the first `count` rows of sortedRows(), without sorting all rows if `count` is small. It
 * collects candidates, and cuts them down to the best `count` whenever it has twice as many. The
 * last of those is the `bound`, with which most further rows are compared once and rejected.
 */
export function firstRows(rows: number, order: readonly RowOrder[], count: number): Int32Array {
  if (order.length === 0 || count > rows * SELECTED_SHARE_MAX)
    return sortedRows(rows, order).subarray(0, Math.min(rows, count));
  const compare = (a: number, b: number): number => compareRows(a, b, order);
  const best: number[] = [];
  let bound: number | undefined;
  for (let row = 0; row < rows; row++) {
    if (bound !== undefined) row = nextCandidate(row, bound, order[0]!);
    if (row >= rows || (bound !== undefined && compare(row, bound) >= 0)) continue;
    if (best.push(row) < 2 * count) continue;
    best.sort(compare).splice(count);
    bound = best.at(-1);
  }
  return Int32Array.from(best.sort(compare).slice(0, count));
}

/** Skips the rows whose first sort key, if it is a number, puts them after the row `bound`. */
function nextCandidate(from: number, bound: number, { column, descending }: RowOrder): number {
  const { rows, allValid } = column;
  const sign = descending ? -1 : 1;
  let row = from;
  if (allValid && column.kind === 'double') {
    const { doubles } = column;
    while (row < rows && sign * doubles[row]! > sign * doubles[bound]!) row++;
  } else if (allValid && column.kind === 'bigint') {
    const { cells32 } = column;
    const [low, high] = [cells32[2 * bound]!, cells32[2 * bound + 1]!];
    while (
      row < rows &&
      sign * compareInt64(cells32[2 * row]!, cells32[2 * row + 1]!, low, high) > 0
    )
      row++;
  }
  return row;
}

function isInOrder(rows: number, order: readonly RowOrder[]): boolean {
  const [first] = order;
  if (first === undefined) return true;
  for (let row = ascendingRows(rows, first); row < rows; row++) {
    if (compareRows(row - 1, row, order) > 0) return false;
  }
  return true;
}

/** Counts the leading rows, at least one, whose integers or times ascend strictly. */
function ascendingRows(rows: number, { column, descending }: RowOrder): number {
  if (column.kind !== 'bigint' || !column.allValid || descending) return 1;
  const { cells32 } = column;
  for (let row = 1, at = 2; row < rows; row++, at += 2) {
    const sign = compareInt64(cells32[at - 2]!, cells32[at - 1]!, cells32[at]!, cells32[at + 1]!);
    if (sign >= 0) return row;
  }
  return Math.max(1, rows);
}

function compareRows(a: number, b: number, order: readonly RowOrder[]): number {
  for (const { column, descending, nullsFirst } of order) {
    const isNull = column.isNull(a);
    if (isNull !== column.isNull(b)) return isNull === nullsFirst ? -1 : 1;
    const sign = isNull ? 0 : compareValues(column, a, b);
    if (sign !== 0) return descending ? -sign : sign;
  }
  return 0;
}

/** Compares two rows as SQL does: NaN is above all numbers, and strings are compared as UTF-8. */
export function compareValues(column: VectorView, a: number, b: number): number {
  switch (column.kind) {
    case 'varchar':
      return compareTexts(column.text(a), column.text(b));
    case 'double': {
      const [left, right] = [column.doubles[a]!, column.doubles[b]!];
      if (left < right) return -1;
      return left > right ? 1 : Number(Number.isNaN(left)) - Number(Number.isNaN(right));
    }
    case 'boolean':
      return column.bytes[a]! - column.bytes[b]!;
    default: {
      assert(column.kind === 'bigint', `rows are not ordered by a ${column.kind}`);
      const { cells32 } = column;
      const high = cells32[a * 2 + 1]! - cells32[b * 2 + 1]!;
      return high || (cells32[a * 2]! >>> 0) - (cells32[b * 2]! >>> 0);
    }
  }
}

const HIGH = /[\ud800-\uffff]/;

/**
 * Compares strings in the order of their UTF-8, as SQL does. JavaScript compares UTF-16 code units,
 * which gives another order only for those from U+D800 on (HIGH).
 */
function compareTexts(a: string, b: string): number {
  if (a === b) return 0;
  if (HIGH.test(a) || HIGH.test(b)) return Buffer.compare(Buffer.from(a), Buffer.from(b));
  return a < b ? -1 : 1;
}

/**
 * Returns the rank of each row, which is below `count`. Rows with equal values have the same rank.
 */
function ranksOf(rows: number, { column, descending, nullsFirst }: RowOrder) {
  const ranks = new Int32Array(rows);
  // NULL gets rank 0 or `last`, and the values get the ranks in between.
  const last = 2 + rankValues(column, ranks);
  for (let row = 0; row < rows; row++) {
    if (column.isNull(row)) ranks[row] = nullsFirst ? 0 : last;
    else ranks[row] = descending ? last - 1 - ranks[row]! : ranks[row]! + 1;
  }
  return { ranks, count: last + 1 };
}

/**
 * Writes the ascending rank of each value, and returns a number that no rank exceeds. The ranks of
 * NULLs have no meaning.
 */
function rankValues(column: VectorView, ranks: Int32Array): number {
  switch (column.kind) {
    case 'varchar':
      return rankTexts(column, ranks);
    case 'double':
      return rankNumbers(column.doubles, ranks);
    case 'boolean':
      return rankNumbers(column.bytes, ranks);
    default:
      assert(column.kind === 'bigint', `rows are not ordered by a ${column.kind}`);
      return rankNumbers(column.bigints, ranks);
  }
}

function rankTexts(column: Extract<VectorView, { kind: 'varchar' }>, ranks: Int32Array): number {
  const numbers = new Map<string, number>();
  for (let row = 0; row < ranks.length; row++) {
    const text = column.text(row);
    const number = numbers.get(text) ?? numbers.size;
    if (number === numbers.size) numbers.set(text, number);
    ranks[row] = number;
  }
  const rankOf = new Int32Array(numbers.size);
  const inOrder = [...numbers.keys()].sort(compareTexts);
  for (let rank = 0; rank < inOrder.length; rank++) rankOf[numbers.get(inOrder[rank]!)!] = rank;
  for (let row = 0; row < ranks.length; row++) ranks[row] = rankOf[ranks[row]!]!;
  return numbers.size;
}

/**
 * Sorts the distinct numbers, and finds the rank of each row among them by binary search. NaN gets
 * the rank after the largest number. Typed arrays sort several times faster than arrays, which call
 * a function for each comparison.
 */
function rankNumbers(values: Float64Array | BigInt64Array | Uint8Array, ranks: Int32Array): number {
  const sorted = values.slice(0, ranks.length).sort();
  let count = 0;
  for (let at = 0; at < sorted.length; at++) {
    const value = sorted[at]!;
    if (Number.isNaN(value)) break;
    if (count === 0 || sorted[count - 1] !== value) sorted[count++] = value;
  }
  for (let row = 0; row < ranks.length; row++) {
    const value = values[row]!;
    let low = 0;
    let high = count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (sorted[middle]! >= value) high = middle;
      else low = middle + 1;
    }
    ranks[row] = low;
  }
  return count;
}

/** Returns a column whose rows are those of another in the given order. */
export function inOrder(column: VectorView, order: Int32Array): VectorView {
  const base = {
    rows: order.length,
    allValid: column.allValid,
    isNull: (row: number) => column.isNull(order[row]!),
  };
  switch (column.kind) {
    case 'varchar':
      return { ...base, kind: 'varchar', text: (row) => column.text(order[row]!) };
    case 'double': {
      const doubles = new Float64Array(order.length);
      for (let at = 0; at < order.length; at++) doubles[at] = column.doubles[order[at]!]!;
      return { ...base, kind: 'double', doubles };
    }
    case 'boolean':
      return {
        ...base,
        kind: 'boolean',
        bytes: Uint8Array.from(order, (row) => column.bytes[row]!),
      };
    default: {
      assert(column.kind === 'bigint', `rows are not ordered with a ${column.kind}`);
      const cells32 = new Int32Array(order.length * 2);
      for (let at = 0; at < order.length; at++) {
        cells32[at * 2] = column.cells32[order[at]! * 2]!;
        cells32[at * 2 + 1] = column.cells32[order[at]! * 2 + 1]!;
      }
      return { ...base, kind: 'bigint', cells32, bigints: new BigInt64Array(cells32.buffer) };
    }
  }
}
