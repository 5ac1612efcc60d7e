/**
 * Operators as functions, which are typed and lowered like functions. Binary operators are named by
 * their sign, the unary minus is `negate`, and `a[i]` is `subscript`.
 *
 * The SQL of comparisons is in comparison.ts. Integer overflows are errors in DuckDB, too, and
 * engine-texts.ts replaces their texts.
 */
import type { SqlType } from '../types.ts';
import { displayType, hasTrait, physicalType, UNKNOWN } from '../types.ts';
import { castText } from './casts.ts';
import { distinctFrom, equalTo, ordered, unequalTo } from './comparison.ts';
import { scalars, sql } from './define.ts';
import type { FunctionOverload, SqlTextOf } from './overload.ts';
import { type Argument, type Resolution, resolveAmong } from './resolve.ts';
import { withMemoryCheckFor } from './sizes.ts';
import {
  bound,
  boundAll,
  boundBoth,
  listOfOne,
  NANOS_PER_DAY,
  raise,
  raiseComputed,
  writtenNumber,
} from './sql-text.ts';
import { instantText, movedText } from './zoned-text.ts';

export type Operator =
  | '+'
  | '-'
  | '*'
  | '/'
  | '%'
  | '||'
  | '='
  | '<>'
  | '<'
  | '<='
  | '>'
  | '>='
  | 'is distinct from'
  | 'negate'
  | 'subscript'
  | 'like';

const infix =
  (sign: string): SqlTextOf =>
  ([a, b]) =>
    `(${a} ${sign} ${b})`;

/**
 * Addition or multiplication of integers. DuckDB combines the constants of a chain first, so that
 * `(x + 7) + 2147483647` would overflow even where x is negative. It does not treat a call of the
 * operator's function as a part of a chain.
 */
function inWrittenOrder(sign: '+' | '*', functionName: 'add' | 'multiply'): SqlTextOf {
  return ([a = '', b = '']) => {
    const mayBeChain = a.includes(` ${sign} `) || b.includes(` ${sign} `);
    return mayBeChain ? `${functionName}(${a}, ${b})` : `(${a} ${sign} ${b})`;
  };
}

/**
 * Integer division and remainder. Dividing by zero is an error unless the dividend is NULL. The
 * remainder by -1 is 0 and never overflows.
 */
export function divide(sign: '//' | '%'): SqlTextOf {
  return ([a = '', b = ''], types) => {
    if (!['0', '-1', undefined].includes(writtenNumber(b))) return `(${a} ${sign} ${b})`;
    const failure = raise('Division by zero', physicalType(types.result));
    return boundBoth(a, b, (dividend, divisor) => {
      const failing = `${divisor} = 0 AND ${dividend} IS NOT NULL`;
      const minusOne = sign === '%' ? `WHEN ${divisor} = -1 THEN ${dividend} * 0 ` : '';
      return `CASE WHEN ${failing} THEN ${failure} ${minusOne}ELSE ${dividend} ${sign} ${divisor} END`;
    });
  };
}

/** Adds an interval to a date, which must be whole days. */
function dateDays(sign: '+' | '-'): SqlTextOf {
  return ([date, interval = '']) => {
    const failure = raise('Cannot add hour, minutes or seconds to a date');
    return bound(
      interval,
      (x) =>
        `CASE WHEN ${x} % ${NANOS_PER_DAY} <> 0 THEN ${failure} ` +
        `ELSE ${date} ${sign} CAST(${x} // ${NANOS_PER_DAY} AS INTEGER) END`,
    );
  };
}

function months(name: string, sign: '+' | '-'): SqlTextOf {
  return ([moved, interval]) => `${name}(${moved}, ${sign === '-' ? '-' : ''}(${interval}))`;
}

function zonedDuration(sign: '+' | '-'): SqlTextOf {
  return (args) => movedText(args, (instant, _, nanos) => `(${instant} ${sign} ${nanos})`);
}

function zonedMonths(sign: '+' | '-'): SqlTextOf {
  return (args) =>
    movedText(
      args,
      (instant, zone, count) =>
        `fn_zoned_add(${instant}, ${zone}, 'month', 0 ${sign} CAST(${count} AS BIGINT))`,
    );
}

function timeOfDay(sign: '+' | '-'): SqlTextOf {
  const day = NANOS_PER_DAY;
  return ([time, interval]) => `((${time} ${sign} (${interval} % ${day}) + ${day}) % ${day})`;
}

const scaled =
  (sign: '*' | '/', physical: string): SqlTextOf =>
  ([a, b]) =>
    `CAST(trunc(${a} ${sign} ${b}) AS ${physical})`;

const MINIMA = { integer: '-2147483648', bigint: '-9223372036854775808' } as const;

function negateChecked(name: keyof typeof MINIMA): SqlTextOf {
  const [minimum, physical] = [MINIMA[name], name.toUpperCase()];
  return ([a = '']) =>
    bound(a, (x) => {
      const failure = raise(`${name} negation overflow: ${minimum}`, physical);
      const least = `CAST('${minimum}' AS ${physical})`;
      return `CASE WHEN ${x} = ${least} THEN ${failure} ELSE 0 - ${x} END`;
    });
}

const subscriptText: SqlTextOf = ([a = '', i = ''], types) => {
  const physical = physicalType(types.result);
  return boundBoth(a, i, (list, at) => {
    const failures =
      `WHEN ${at} = 0 THEN ${raise('SQL array indices start at 1', physical)} ` +
      `WHEN ${at} < 0 THEN ${raise('Array subscript is negative', physical)} ` +
      `WHEN ${at} > len(${list}) THEN ${raise('Array subscript out of bounds', physical)} `;
    return `CASE ${failures}ELSE list_extract(${list}, ${at}) END`;
  });
};

/**
 * The cast fixes the result type. DuckDB leaves `x || NULL` untyped, which would affect the
 * enclosing expressions.
 */
export const concatenated: SqlTextOf = (args, { result }) =>
  withMemoryCheckFor(
    args.map((text) => ({ text, type: result })),
    `CAST(${joined(args)} AS ${physicalType(result)})`,
    result,
  );

/**
 * Joins the operands as a balanced tree, because a chain of thousands would be nested thousands
 * deep.
 */
function joined(args: readonly string[]): string {
  if (args.length <= 4) return `(${args.join(' || ')})`;
  const middle = args.length >> 1;
  return `(${joined(args.slice(0, middle))} || ${joined(args.slice(middle))})`;
}

/** A NULL element makes the whole array NULL, as a NULL array does. */
export const appendElement: SqlTextOf = ([a = '', b = ''], types, context) =>
  concatenated([a, listOfOne(b)], types, context);
export const prependElement: SqlTextOf = ([a = '', b = ''], types, context) =>
  concatenated([listOfOne(a), b], types, context);

/**
 * LIKE with ESCAPE. The pattern without its valid escapes must not contain the escape character. An
 * empty escape text escapes nothing.
 */
function likeEscape(text: string, pattern: string, escapedBy: string): string {
  const long = raise('Escape string must be a single character', 'BOOLEAN');
  const follows = "Escape character must be followed by '%', '_' or the escape character itself";
  const proper = [escapedBy, "'%'", "'_'"];
  const rest = proper.reduce(
    (left, next) => `replace(${left}, ${escapedBy} || ${next}, '')`,
    pattern,
  );
  return (
    `CASE WHEN ${escapedBy} = '' THEN ${text} LIKE ${pattern} ` +
    `WHEN length(${escapedBy}) <> 1 THEN ${long} ` +
    `WHEN contains(${rest}, ${escapedBy}) THEN ${raise(follows, 'BOOLEAN')} ` +
    `ELSE like_escape(${text}, ${pattern}, ${escapedBy}) END`
  );
}

/** m[k], which fails if the key is missing, like a subscript past the end of an array. */
const mapSubscript: SqlTextOf = ([map = '', key = ''], types) =>
  boundBoth(map, key, (m, k) => {
    const [mapType] = types.arguments;
    const type = mapType?.kind === 'map' ? mapType.key : UNKNOWN;
    const physical = physicalType(types.result);
    const failure = hasTrait(type, 'printable')
      ? raiseComputed(
          `'Key not present in map: ' || ${castText(k, type, { kind: 'varchar' })}`,
          physical,
        )
      : raise('Key not present in map', physical);
    return (
      `CASE WHEN ${m} IS NULL OR ${k} IS NULL THEN NULL ` +
      `WHEN map_contains(${m}, ${k}) THEN map_extract_value(${m}, ${k}) ELSE ${failure} END`
    );
  });

const likeWithEscape: SqlTextOf = (args) =>
  boundAll(args, ([text = '', pattern = '', escapedBy = '']) =>
    likeEscape(text, pattern, escapedBy),
  );

const INTEGERS = ['(integer, integer) -> integer', '(bigint, bigint) -> bigint'];
const DOUBLES = ['(double, double) -> double'];
const COMPARABLE = ['<T comparable>(T, T) -> boolean'];
const ORDERABLE = ['<T orderable>(T, T) -> boolean'];
const DAYS = 'interval day to second';
const MONTHS = 'interval year to month';
const ZONED = 'timestamp with time zone';

type Row = readonly [operator: Operator, signatures: readonly string[], text: SqlTextOf];

/** Addition and subtraction for times and intervals. */
const moving = (['+', '-'] as const).flatMap((sign): readonly Row[] => [
  [sign, [`(timestamp, ${DAYS}) -> timestamp`], infix(sign)],
  [sign, [`(date, ${DAYS}) -> date`], dateDays(sign)],
  [sign, [`(time, ${DAYS}) -> time`], timeOfDay(sign)],
  [sign, [`(timestamp, ${MONTHS}) -> timestamp`], months('fn_timestamp_add_months', sign)],
  [sign, [`(date, ${MONTHS}) -> date`], months('fn_date_add_months', sign)],
  [sign, [`(${ZONED}, ${DAYS}) -> ${ZONED}`], zonedDuration(sign)],
  [sign, [`(${ZONED}, ${MONTHS}) -> ${ZONED}`], zonedMonths(sign)],
  [sign, [`(${DAYS}, ${DAYS}) -> ${DAYS}`, `(${MONTHS}, ${MONTHS}) -> ${MONTHS}`], infix(sign)],
]);

const swapped =
  (text: SqlTextOf): SqlTextOf =>
  ([a = '', b = ''], ...rest) =>
    text([b, a], ...rest);

const ROWS: readonly Row[] = [
  ['+', INTEGERS, inWrittenOrder('+', 'add')],
  ['+', DOUBLES, infix('+')],
  ['-', [...INTEGERS, ...DOUBLES], infix('-')],
  ...moving,
  ['+', [`(${DAYS}, timestamp) -> timestamp`], infix('+')],
  ['+', [`(${DAYS}, date) -> date`], swapped(dateDays('+'))],
  ['+', [`(${DAYS}, time) -> time`], swapped(timeOfDay('+'))],
  ['+', [`(${MONTHS}, timestamp) -> timestamp`], swapped(months('fn_timestamp_add_months', '+'))],
  ['+', [`(${MONTHS}, date) -> date`], swapped(months('fn_date_add_months', '+'))],
  ['+', [`(${DAYS}, ${ZONED}) -> ${ZONED}`], swapped(zonedDuration('+'))],
  ['+', [`(${MONTHS}, ${ZONED}) -> ${ZONED}`], swapped(zonedMonths('+'))],
  [
    '-',
    [`(${ZONED}, ${ZONED}) -> ${DAYS}`],
    ([a = '', b = '']) => `(${instantText(a)} - ${instantText(b)})`,
  ],
  // Timestream's documentation only has date_diff, but programs written for the service use these.
  ['-', [`(timestamp, timestamp) -> ${DAYS}`, `(time, time) -> ${DAYS}`], infix('-')],
  [
    '-',
    [`(date, date) -> ${DAYS}`],
    ([a, b]) => `(CAST(${a} - ${b} AS BIGINT) * ${NANOS_PER_DAY})`,
  ],
  ['*', INTEGERS, inWrittenOrder('*', 'multiply')],
  ['*', DOUBLES, infix('*')],
  ['*', [`(${DAYS}, bigint) -> ${DAYS}`, `(bigint, ${DAYS}) -> ${DAYS}`], infix('*')],
  ['*', [`(${DAYS}, double) -> ${DAYS}`, `(double, ${DAYS}) -> ${DAYS}`], scaled('*', 'BIGINT')],
  ['*', [`(${MONTHS}, integer) -> ${MONTHS}`, `(integer, ${MONTHS}) -> ${MONTHS}`], infix('*')],
  [
    '*',
    [`(${MONTHS}, double) -> ${MONTHS}`, `(double, ${MONTHS}) -> ${MONTHS}`],
    scaled('*', 'INTEGER'),
  ],
  ['/', INTEGERS, divide('//')],
  ['/', DOUBLES, infix('/')],
  ['/', [`(${DAYS}, bigint) -> ${DAYS}`, `(${MONTHS}, integer) -> ${MONTHS}`], divide('//')],
  ['/', [`(${DAYS}, double) -> ${DAYS}`], scaled('/', 'BIGINT')],
  ['/', [`(${MONTHS}, double) -> ${MONTHS}`], scaled('/', 'INTEGER')],
  ['%', INTEGERS, divide('%')],
  ['%', DOUBLES, infix('%')],
  ['negate', ['(integer) -> integer', `(${MONTHS}) -> ${MONTHS}`], negateChecked('integer')],
  ['negate', ['(bigint) -> bigint', `(${DAYS}) -> ${DAYS}`], negateChecked('bigint')],
  ['negate', ['(double) -> double'], ([a]) => `(- ${a})`],
  ['=', COMPARABLE, equalTo],
  ['<>', COMPARABLE, unequalTo],
  ...(['<', '<=', '>', '>='] as const).map((sign): Row => [sign, ORDERABLE, ordered(sign)]),
  ['is distinct from', COMPARABLE, distinctFrom],
  ['||', ['(varchar, varchar) -> varchar', '<T>(array(T), array(T)) -> array(T)'], concatenated],
  ['||', ['<T>(array(T), T) -> array(T)'], appendElement],
  ['||', ['<T>(T, array(T)) -> array(T)'], prependElement],
  ['||', ['(varbinary, varbinary) -> varbinary'], concatenated],
  ['subscript', ['<T>(array(T), bigint) -> T'], subscriptText],
  ['subscript', ['<K comparable, V>(map(K, V), K) -> V'], mapSubscript],
  ['like', ['(varchar, varchar) -> boolean'], infix('LIKE')],
  ['like', ['(varchar, varchar, varchar) -> boolean'], likeWithEscape],
];

const BY_NAME = new Map<string, readonly FunctionOverload[]>();
for (const [name, signatures, text] of ROWS) {
  const nulls = name === 'is distinct from' ? 'called' : 'propagate';
  const definition = { signatures, doc: `The operator ${name}.`, nulls, lower: sql(text) } as const;
  BY_NAME.set(name, [...(BY_NAME.get(name) ?? []), ...scalars({ [name]: definition })]);
}

/** The latest resolution of each operator. Long statements repeat an operator on the same types. */
const latest = new Map<Operator, { args: readonly Argument[]; resolution: Resolution }>();

export function resolveOperator(name: Operator, args: readonly Argument[]): Resolution {
  const cached = latest.get(name);
  if (
    cached?.args.length === args.length &&
    cached.args.every((arg, at) => isIdentical(arg, args[at]))
  ) {
    return cached.resolution;
  }
  const resolution = resolveUncached(name, args);
  latest.set(name, { args, resolution });
  return resolution;
}

/** Each column and each string literal has a type object of its own. */
function isIdentical(a: Argument, b: Argument | undefined): boolean {
  if (a === b) return true;
  if (a.kind === 'varchar') return b?.kind === 'varchar' && a.length === b.length;
  return a.kind === b?.kind && (a.kind === 'double' || a.kind === 'bigint');
}

function resolveUncached(name: Operator, args: readonly Argument[]): Resolution {
  const candidates = BY_NAME.get(name) ?? [];
  // Text is coerced to a time if the other operand is one. A minus between two texts is an error.
  if (name === '-' && args.every((arg) => arg.kind === 'varchar')) {
    return { kind: 'mismatch', candidates };
  }
  return resolveAmong(candidates, args);
}

/** The error text, such as `'+' cannot be applied to varchar, integer`. */
export function operatorMismatchText(name: Operator, args: readonly SqlType[]): string {
  const displayed = name === 'negate' ? '-' : name === 'subscript' ? '[]' : name.toUpperCase();
  return `'${displayed}' cannot be applied to ${args.map(displayType).join(', ')}`;
}
