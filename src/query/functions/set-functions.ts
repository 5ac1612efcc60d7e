/**
 * Arrays as sets and groups: the functions return the positions, from 1, of the elements to keep.
 * Elements of any type are told apart by a key: the value itself if it is one cell, and a text of
 * all parts for lists and structs. NaN equals NaN, 0.0 equals -0.0, and NULL equals NULL.
 */

import { assertDefined } from '../../base/assert.ts';
import { COMBINATIONS_MAX } from '../../base/limits/query.ts';
import {
  type ResultVector,
  readerOf,
  type ScalarFunction,
  type VectorView,
  type ViewOf,
  viewOf,
} from '../../engine/api.ts';
import { defineFunctions, type SqlFunction } from './define-functions.ts';

type Key = string | number | bigint | boolean | null;
type KeyOf = (row: number) => Key;

function keyOf(view: VectorView): KeyOf {
  if (view.kind === 'list') {
    const entry = keyOf(view.child);
    return (row) => {
      if (view.isNull(row)) return null;
      const from = view.offset(row);
      return Array.from({ length: view.length(row) }, (_, at) => textOf(entry(from + at))).join();
    };
  }
  // A Set treats NaN as equal to itself and the two zeros as equal, which is what is needed.
  if (view.kind !== 'struct') return readerOf(view) as KeyOf;
  const fields = view.fields.map(keyOf);
  return (row) => (view.isNull(row) ? null : fields.map((field) => textOf(field(row))).join());
}

/**
 * The key as text. Each part carries its length, so that two different lists never give the same
 * text.
 */
function textOf(key: Key): string {
  return typeof key === 'string' ? `${key.length}:${key}` : `${key === 0 ? 0 : key}`;
}

/**
 * Defines a function that returns the positions of the elements for which `keeps` is true. `seen`
 * begins empty for each row.
 */
function positionsFunction(
  name: string,
  lists: 1 | 2,
  keeps: (key: Key, seen: Set<Key>, other: Set<Key>) => boolean,
): ScalarFunction {
  return {
    name,
    parameters: lists === 1 ? ['any'] : ['any', 'any'],
    result: { list: 'bigint' },
    nulls: 'propagate',
    run(args, rows, out) {
      const [list, key] = keyedList(args[0]);
      const second = lists === 1 ? undefined : keyedList(args[1]);
      for (let row = 0; row < rows; row++) {
        const seen = new Set<Key>();
        const other = second === undefined ? seen : keysOf(second, row);
        const kept: number[] = [];
        const from = list.offset(row);
        for (let at = 0; at < list.length(row); at++) {
          const each = key(from + at);
          if (keeps(each, seen, other)) kept.push(at + 1);
          seen.add(each);
        }
        writePositions(out, row, kept);
      }
    },
  };
}

function keyedList(view: VectorView | undefined): readonly [ViewOf<'list'>, KeyOf] {
  const list = viewOf(view, 'list');
  return [list, keyOf(list.child)];
}

function keysOf([list, key]: readonly [ViewOf<'list'>, KeyOf], row: number): Set<Key> {
  const keys = new Set<Key>();
  const from = list.offset(row);
  for (let at = 0; at < list.length(row); at++) keys.add(key(from + at));
  return keys;
}

function writePositions(out: ResultVector, row: number, positions: readonly number[]): void {
  const offset = out.startList(row, positions.length);
  const { cells32 } = out.child;
  for (const [at, position] of positions.entries()) {
    cells32[2 * (offset + at)] = position;
    cells32[2 * (offset + at) + 1] = 0;
  }
}

/** For each distinct element, in the order of first occurrence, the positions where it occurs. */
const groupPositions: ScalarFunction = {
  name: 'fn_group_positions',
  parameters: ['any'],
  result: { list: { list: 'bigint' } },
  nulls: 'propagate',
  run(args, rows, out) {
    const [list, key] = keyedList(args[0]);
    for (let row = 0; row < rows; row++) {
      const groups = new Map<Key, number[]>();
      const from = list.offset(row);
      for (let at = 0; at < list.length(row); at++) {
        const each = key(from + at);
        const group = groups.get(each);
        if (group) group.push(at + 1);
        else groups.set(each, [at + 1]);
      }
      let next = out.startList(row, groups.size);
      for (const group of groups.values()) writePositions(out.child, next++, group);
    }
  },
};

/** Trino limits combinations() to this size, too. */
const COMBINATION_SIZE_MAX = 5;

/** All choices of `size` numbers from 1 to n, ordered by their last numbers. */
function combinations(n: number, size: number): readonly (readonly bigint[])[] {
  if (size < 0) throw new Error('combination size must not be negative');
  if (size > COMBINATION_SIZE_MAX) {
    throw new Error(`combination size must not exceed ${COMBINATION_SIZE_MAX}: ${size}`);
  }
  if (size > n) return [];
  let count = 1;
  for (let k = 1; k <= size; k++) count = (count * (n - size + k)) / k;
  if (count > COMBINATIONS_MAX) {
    throw new Error(`combinations exceed max size of ${COMBINATIONS_MAX}`);
  }
  const chosen = Array.from({ length: size }, (_, at) => at + 1);
  const all: (readonly bigint[])[] = [];
  for (;;) {
    all.push(chosen.map(BigInt));
    let at = 0;
    while (at < size - 1 && assertDefined(chosen[at], 'choice') + 1 === chosen[at + 1]) at++;
    if (size === 0 || (at === size - 1 && chosen[at] === n)) return all;
    chosen[at] = assertDefined(chosen[at], 'choice') + 1;
    for (let below = 0; below < at; below++) chosen[below] = below + 1;
  }
}

export const setFunctions: readonly SqlFunction[] = [
  positionsFunction('fn_distinct_positions', 1, (key, seen) => !seen.has(key)),
  positionsFunction('fn_intersect_positions', 2, (key, seen, b) => b.has(key) && !seen.has(key)),
  positionsFunction('fn_except_positions', 2, (key, seen, b) => !b.has(key) && !seen.has(key)),
  groupPositions,
  ...defineFunctions({
    'fn_combinations(bigint, bigint) -> bigint[][]': (n, size) =>
      combinations(Number(n), Number(size)),
  }),
];
