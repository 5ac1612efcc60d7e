/**
 * The values of the evaluator, and how they compare. A value carries its own type: whole numbers
 * are bigints, doubles are numbers, and arrays are lists.
 */
import type { Value as Shown } from '../results.ts';

/** An instant in whole milliseconds, and the offset of the zone that it is seen in. */
export class Time {
  readonly ms: number;
  readonly offsetMs: number;

  constructor(ms: number, offsetMs = 0) {
    this.ms = ms;
    this.offsetMs = offsetMs;
  }

  /** The time on the clocks of its zone, to be read with the UTC methods. */
  get local(): Date {
    return new Date(this.ms + this.offsetMs);
  }
}

export type Value = null | boolean | bigint | number | string | Time | Interval | Lambda | Value[];
export type Interval = { readonly ms: number } | { readonly months: number };
export type Lambda = (...values: Value[]) => Value;
export type Row = readonly Value[];

/** The statement has something that the evaluator does not implement. */
export class Unsupported extends Error {}

/** The statement fails for this row, unless the expression is inside try(). */
export class RowError extends Error {}

/** Orders two values that are not NULL. NaN is above all numbers, and equals itself. */
export function order(a: Value, b: Value): number {
  if (a instanceof Time) return a.ms - (b as Time).ms;
  if (typeof a === 'number' || typeof b === 'number') {
    const [x, y] = [Number(a), Number(b)];
    if (Number.isNaN(x) || Number.isNaN(y)) return +Number.isNaN(x) - +Number.isNaN(y);
    return x < y ? -1 : +(x > y);
  }
  return a! < b! ? -1 : +(a! > b!);
}

export interface Direction {
  readonly direction: 'ascending' | 'descending';
  readonly nulls: 'first' | 'last' | undefined;
}

/** Orders lists of sort keys. NULLs come last in both directions, unless they are to be first. */
export function orderKeys(a: Row, b: Row, directions: readonly Direction[]): number {
  for (const [at, { direction, nulls }] of directions.entries()) {
    const [x, y] = [a[at]!, b[at]!];
    const result =
      x === null || y === null
        ? (+(x === null) - +(y === null)) * (nulls === 'first' ? -1 : 1)
        : order(x, y) * (direction === 'descending' ? -1 : 1);
    if (result !== 0) return result;
  }
  return 0;
}

const TESTS = {
  '=': (result: number) => result === 0,
  '<>': (result: number) => result !== 0,
  '<': (result: number) => result < 0,
  '<=': (result: number) => result <= 0,
  '>': (result: number) => result > 0,
  '>=': (result: number) => result >= 0,
};

export type Comparison = keyof typeof TESTS;

export function isComparison(operator: string): operator is Comparison {
  return operator in TESTS;
}

/** NaN differs from everything, and is neither smaller nor larger than anything. */
export function compare(operator: Comparison, a: Value, b: Value): boolean | null {
  if (a === null || b === null) return null;
  if (Number.isNaN(a) || Number.isNaN(b)) return operator === '<>';
  return TESTS[operator](order(a, b));
}

/** Three-valued OR if `decisive` is true, and AND if it is false. */
export function decide<T>(
  decisive: boolean,
  items: readonly T[],
  test: (item: T) => Value,
): boolean | null {
  let result: boolean | null = !decisive;
  for (const item of items) {
    const value = test(item);
    if (value === decisive) return decisive;
    if (value === null) result = null;
  }
  return result;
}

/** Returns a text that is the same for rows that are not distinct. */
export function keyOf(row: Row): string {
  let key = '';
  for (const value of row) {
    if (value instanceof Time) key += `${value.ms},`;
    else key += typeof value === 'string' ? `${value.length}:${value}` : `${value},`;
  }
  return key;
}

/** Returns the items by their key, in the order of their first appearance. */
export function grouped<T>(items: readonly T[], keysOf: (item: T) => Row): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOf(keysOf(item));
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

export function distinct<T>(items: readonly T[], keysOf: (item: T) => Row): T[] {
  return [...grouped(items, keysOf).values()].map(([first]) => first!);
}

/** Returns the value as the Timestream API shows it. */
export function shown(value: Value): Shown {
  if (value === null || typeof value === 'number') return value;
  if (Array.isArray(value)) return value.map(shown);
  if (!(value instanceof Time)) return String(value);
  return value.local.toISOString().replace('T', ' ').replace('Z', '000000');
}
