/**
 * The evaluator's operators, casts and scalar functions. Each is called only with arguments that
 * are not NULL, and covers the inputs that the grammar generates.
 */
import { parseTime, TIME_FUNCTIONS } from './times.ts';
import { type Lambda, orderKeys, RowError, Time, Unsupported, type Value } from './values.ts';

type Numeric = bigint | number;

export function calculate(operator: string, a: Value, b: Value): Value {
  if (a instanceof Time) {
    const { ms } = b as { ms: number };
    return new Time(operator === '+' ? a.ms + ms : a.ms - ms, a.offsetMs);
  }
  const areWhole = typeof a === 'bigint' && typeof b === 'bigint';
  if (areWhole && b === 0n && '/%'.includes(operator)) throw new RowError('Division by zero');
  // The operators of JavaScript treat both kinds of number as SQL does.
  const [x, y] = (areWhole ? [a, b] : [Number(a), Number(b)]) as [number, number];
  if (operator === '+') return x + y;
  if (operator === '-') return x - y;
  if (operator === '*') return x * y;
  return operator === '/' ? x / y : x % y;
}

export function cast(value: Value, type: string): Value {
  if (type === 'double') return Number(value);
  if (type === 'varchar' && typeof value !== 'number') return String(value);
  if (type === 'timestamp')
    return value instanceof Time ? new Time(value.local.getTime()) : parseTime(value as string);
  if (type !== 'bigint' || typeof value === 'number') throw new Unsupported(`a cast to ${type}`);
  if (!/^[+-]?\d+$/.test(String(value))) throw new RowError(`Cannot cast '${value}'`);
  return BigInt(value as string);
}

export function isLike(text: string, pattern: string): boolean {
  const parts = [...pattern].map((each) =>
    each === '%' ? '.*' : each === '_' ? '.' : `\\u{${each.codePointAt(0)!.toString(16)}}`,
  );
  return new RegExp(`^${parts.join('')}$`, 'su').test(text);
}

/** Rounds half away from zero. */
function round(value: Numeric, places = 0n): Numeric {
  if (value < 0) return -round(-value, places);
  if (typeof value === 'bigint') {
    const step = 10n ** (places < 0n ? -places : 0n);
    return ((value + step / 2n) / step) * step;
  }
  const factor = 10 ** Number(places);
  return Math.round(value * factor) / factor;
}

function substring(text: string, start: bigint, length?: bigint): string {
  const rest = [...text].slice(Number(start > 0n ? start - 1n : start));
  return rest.slice(0, length === undefined ? undefined : Number(length)).join('');
}

const NOT_IN_URL = /[\s"{}|\\^<>`]|%(?![\da-f]{2})/i;
const URL_PARTS = /^(?:([^:/?#]*):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?/;

/** Returns NULL for a text that is no URL, and an empty string for a part that it lacks. */
function urlPart(text: string, part: 'host' | 'path' | 'query'): Value {
  const [, scheme, host = '', path = '', query = ''] = URL_PARTS.exec(text)!;
  if (NOT_IN_URL.test(text) || !/^[a-z][a-z\d+.-]*$/i.test(scheme ?? 'none')) return null;
  return { host, path, query }[part];
}

function jsonScalar(text: string, path: string): Value {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return null;
  }
  for (const name of path.split('.').slice(1)) value = (value as Record<string, unknown>)?.[name];
  return value === undefined || typeof value === 'object' ? null : String(value);
}

type Points = readonly (readonly [Time, number])[];

function onLine(points: Points, { ms }: Time): Value {
  const before = points.findLast(([time]) => time.ms <= ms);
  const after = points.find(([time]) => time.ms >= ms);
  if (!before || !after) return null;
  const share = before === after ? 0 : (ms - before[0].ms) / (after[0].ms - before[0].ms);
  return before[1] + share * (after[1] - before[1]);
}

const ASCENDING = [{ direction: 'ascending', nulls: 'last' }] as const;

/** These are also called with NULLs. The grammar's templates have only `%s`. */
export const NULL_FUNCTIONS: Readonly<Record<string, (...values: Value[]) => Value>> = {
  concat_ws: (separator, ...texts) => texts.filter((text) => text !== null).join(`${separator}`),
  format: (template, ...values) => `${template}`.replaceAll('%s', () => `${values.shift()}`),
};

export const FUNCTIONS: Readonly<Record<string, (...values: never[]) => Value>> = {
  ...TIME_FUNCTIONS,
  nan: () => Number.NaN,
  infinity: () => Number.POSITIVE_INFINITY,
  abs: (x: Numeric) => (x < 0 ? -x : x),
  sign: (x: bigint) => BigInt(Math.sign(Number(x))),
  floor: Math.floor,
  ceil: Math.ceil,
  truncate: Math.trunc,
  sqrt: Math.sqrt,
  least: Math.min,
  greatest: Math.max,
  round,
  length: (text: string) => BigInt([...text].length),
  lower: (text: string) => text.toLowerCase(),
  upper: (text: string) => text.toUpperCase(),
  trim: (text: string) => text.trim(),
  reverse: (text: string) => [...text].reverse().join(''),
  concat: (...texts: string[]) => texts.join(''),
  substr: substring,
  starts_with: (text: string, start: string) => text.startsWith(start),
  translate: (text: string, from: string, to: string) =>
    [...text].map((each) => (from.includes(each) ? (to[from.indexOf(each)] ?? '') : each)).join(''),
  regexp_count: (text: string, pattern: string) =>
    BigInt([...text.matchAll(new RegExp(pattern, 'gu'))].length),
  regexp_like: (text: string, pattern: string) => new RegExp(pattern, 'u').test(text),
  regexp_extract: (text: string, pattern: string, group = 0n) =>
    new RegExp(pattern, 'u').exec(text)?.[Number(group)] ?? null,
  url_extract_host: (text: string) => urlPart(text, 'host'),
  url_extract_path: (text: string) => urlPart(text, 'path'),
  url_extract_query: (text: string) => urlPart(text, 'query'),
  json_extract_scalar: jsonScalar,
  interpolate_linear: onLine,
  interpolate_locf: (points: Points, { ms }: Time) =>
    points.findLast(([time]) => time.ms <= ms)?.[1] ?? null,
  interpolate_fill: (points: Points, { ms }: Time, otherwise: Numeric) =>
    points.find(([time]) => time.ms === ms)?.[1] ?? Number(otherwise),
  // A map is a list of its entries.
  map_values: (entries: Value[][]) => entries.map(([, value]) => value!),
  cardinality: (list: Value[]) => BigInt(list.length),
  slice: (list: Value[], start: bigint, length: bigint) =>
    list.slice(Number(start) - 1, Number(start + length) - 1),
  array_sort: (list: Value[]) => list.toSorted((a, b) => orderKeys([a], [b], ASCENDING)),
  reduce: (list: Value[], first: Value, step: Lambda, finish: Lambda) =>
    finish(list.reduce((state, each) => step(state, each), first)),
};
