/**
 * Evaluates constant expressions at planning time (constant folding), so that a condition such as
 * `time > ago(1h)` can prune a scan or become one of its filters. It handles literals, now() and
 * ago(), strings that are parsed as times, bin(), and arithmetic on them, also in a time zone.
 *
 * Timestamps, day-second intervals and bigints fold to a JavaScript bigint, the first two in
 * nanoseconds. Dates fold to a number of days, and year-month intervals to a number of months.
 *
 * A result of undefined means "not known at planning time", never NULL. The condition stays in the
 * SQL and is evaluated there, so rare expressions and expressions that could fail are not folded.
 * Nothing here throws.
 */

import { floorDiv, floorTo } from '../../base/numbers/arithmetic.ts';
import { type BinGrid, binStart } from '../../base/time/bins.ts';
import { addMonthsToDays, NANOS_PER_DAY, UNIT_NANOS } from '../../base/time/calendar.ts';
import { zoneName } from '../../base/time/zones.ts';
import { EPOCH_BIN, gridOfCall } from '../analyse/functions/bin.ts';
import { type Constants, constantsFor } from '../analyse/functions/overload.ts';
import type { Expression, ExpressionOf, LiteralValue } from '../analyse/typed.ts';
import { readDate } from '../functions/date-pattern.ts';
import { jodaPattern } from '../functions/date-pattern-joda.ts';
import { mysqlPattern } from '../functions/date-pattern-mysql.ts';
import { attempt, parseIsoTimestamp, parseTimestamp } from '../functions/parse-time.ts';
import { addInZone, truncateInZone } from '../functions/zoned-functions.ts';

/** Returns the value if it folds to a bigint: a timestamp, an interval or a plain integer. */
export function foldToNanos(expression: Expression, constants: Constants): bigint | undefined {
  const value = fold(expression, constants);
  return typeof value === 'bigint' ? value : undefined;
}

export function foldToText(expression: Expression, constants: Constants): string | undefined {
  const value = fold(expression, constants);
  return typeof value === 'string' ? value : undefined;
}

type Constant = Exclude<LiteralValue, null>;

/** Returns the value, if it is known at planning time. */
export function fold(expression: Expression, constants: Constants): Constant | undefined {
  switch (expression.kind) {
    case 'literal':
      return expression.value ?? undefined;
    case 'cast':
      return foldCast(expression, constants);
    case 'operation':
      return (expression.type.kind === 'date' ? foldDate : foldOperation)(expression, constants);
    case 'call':
      return foldCall(expression, constants);
    default:
      return undefined;
  }
}

function inRange(value: bigint): bigint | undefined {
  return BigInt.asIntN(64, value) === value ? value : undefined;
}

function foldCast(cast: ExpressionOf<'cast'>, constants: Constants): Constant | undefined {
  const value = fold(cast.value, constants);
  const from = cast.value.type.kind;
  const to = cast.type.kind;
  if (value === undefined || 'precision' in cast.type || to === 'timestamptz') return undefined;
  if (from === to && (to !== 'varchar' || !('length' in cast.type))) return value;
  if (to === 'timestamp' && typeof value === 'string') return attempt(() => parseTimestamp(value));
  if (to === 'timestamp' && from === 'date' && typeof value === 'number') {
    return inRange(BigInt(value) * NANOS_PER_DAY);
  }
  if (to === 'bigint' && from === 'integer' && typeof value === 'number') return BigInt(value);
  if (to === 'date' && from === 'timestamp' && typeof value === 'bigint') {
    return Number(floorDiv(value, NANOS_PER_DAY));
  }
  return undefined;
}

/** Folds integers, times and intervals. Floating-point arithmetic is left to DuckDB. */
function foldOperation(
  { operator, operands, type }: ExpressionOf<'operation'>,
  constants: Constants,
): bigint | undefined {
  const [left, right] = operands;
  if (left === undefined) return undefined;
  if (type.kind === 'timestamp' && right?.type.kind === 'interval-year-month') {
    return foldMonths(operator, left, right, constants);
  }
  const a = foldInteger(left, constants);
  if (a !== undefined && operator === 'negate') return inRange(-a);
  const b = right && foldInteger(right, constants);
  if (a === undefined || b === undefined) return undefined;
  const isWhole = type.kind === 'integer' || type.kind === 'bigint';
  if (!isWhole && type.kind !== 'timestamp' && type.kind !== 'interval-day-second') {
    return undefined;
  }
  const value = computed(operator, a, b, isWhole);
  const bits = type.kind === 'integer' ? 32 : 64;
  return value !== undefined && BigInt.asIntN(bits, value) === value ? value : undefined;
}

/** Folds a date plus or minus a number of months or of whole days. */
function foldDate(
  { operator, operands: [left, right] }: ExpressionOf<'operation'>,
  constants: Constants,
): number | undefined {
  const days = left?.type.kind === 'date' ? fold(left, constants) : undefined;
  const length = right && fold(right, constants);
  if (typeof days !== 'number' || (operator !== '+' && operator !== '-')) return undefined;
  const sign = operator === '+' ? 1 : -1;
  if (typeof length === 'number') return attempt(() => addMonthsToDays(days, sign * length));
  const isWhole = typeof length === 'bigint' && length % NANOS_PER_DAY === 0n;
  return isWhole ? days + sign * Number(length / NANOS_PER_DAY) : undefined;
}

/**
 * Folds the argument of from_unixtime() to nanoseconds. The multiplication is done in doubles, so
 * that it rounds as it does in the generated SQL.
 */
function foldSeconds(seconds: Expression, constants: Constants): bigint | undefined {
  const value = fold(seconds.kind === 'cast' ? seconds.value : seconds, constants);
  const nanos = typeof value === 'string' ? Number.NaN : Number(value) * 1e9;
  return Number.isInteger(nanos) ? inRange(BigInt(nanos)) : undefined;
}

function computed(operator: string, a: bigint, b: bigint, isWhole: boolean): bigint | undefined {
  switch (operator) {
    case '+':
      return a + b;
    case '-':
      return a - b;
    case '*':
      return a * b;
    case '/':
      return isWhole && b !== 0n ? a / b : undefined;
    case '%':
      return isWhole && b !== 0n ? a % b : undefined;
    default:
      return undefined;
  }
}

/** Moves a time by months. A day that the new month lacks becomes the last day of that month. */
function foldMonths(
  operator: string,
  left: Expression,
  right: Expression,
  constants: Constants,
): bigint | undefined {
  const nanos = foldTyped(left, 'timestamp', constants);
  const months = fold(right, constants);
  if (nanos === undefined || typeof months !== 'number') return undefined;
  if (operator !== '+' && operator !== '-') return undefined;
  const midnight = floorTo(nanos, NANOS_PER_DAY);
  const days = Number(midnight / NANOS_PER_DAY);
  const moved = addMonthsToDays(days, operator === '+' ? months : -months);
  return inRange(BigInt(moved) * NANOS_PER_DAY + (nanos - midnight));
}

/**
 * Folds an integer, a timestamp or a day-second interval to a bigint. Dates and year-month
 * intervals are excluded, because they count days and months instead of nanoseconds.
 */
function foldInteger(expression: Expression, constants: Constants): bigint | undefined {
  if (expression.type.kind === 'interval-year-month') return undefined;
  if (expression.type.kind === 'date') return undefined;
  const value = fold(expression, constants);
  if (typeof value === 'number' && expression.type.kind === 'integer') return BigInt(value);
  return typeof value === 'bigint' ? value : undefined;
}

function foldCall(
  { overload, arguments: args, type }: ExpressionOf<'call'>,
  constants: Constants,
): Constant | undefined {
  const clock = constantsFor(overload, constants);
  switch (overload.name) {
    case 'now':
    case 'current_timestamp':
    case 'localtimestamp':
      return type.kind === 'timestamp' ? clock.nowNanos : undefined;
    case 'current_date':
      return Number(floorDiv(clock.nowNanos, NANOS_PER_DAY));
    case 'ago': {
      const interval = foldTyped(args[0], 'interval-day-second', constants);
      return interval === undefined ? undefined : inRange(clock.nowNanos - interval);
    }
    case 'bin': {
      const time = foldTyped(args[0], 'timestamp', constants);
      const grid = foldGrid(args, constants);
      if (time === undefined || grid === undefined) return undefined;
      if (overload.id === EPOCH_BIN) return inRange(floorTo(time, grid.nanos));
      return attempt(() => binStart(time, grid));
    }
    case 'from_nanoseconds':
      return foldScaled(args[0], 1n, constants);
    case 'to_nanoseconds':
      return args[0] && foldTime(args[0], constants)?.instant;
    case 'from_milliseconds':
      return foldScaled(args[0], 1_000_000n, constants);
    case 'from_unixtime':
      return type.kind === 'timestamp' ? foldSeconds(args[0]!, constants) : undefined;
    case 'date_parse':
    case 'parse_datetime':
      return type.kind === 'timestamp' ? foldParsed(overload.name, args, constants) : undefined;
    case 'from_iso8601_timestamp': {
      const text = args[0] && fold(args[0], constants);
      return typeof text === 'string' ? attempt(() => parseIsoTimestamp(text)) : undefined;
    }
    case 'date_trunc':
    case 'date_add':
      return type.kind === 'timestamp'
        ? foldInZone(overload.name, args, constants)?.instant
        : undefined;
    default:
      return undefined;
  }
}

function foldParsed(name: string, args: readonly Expression[], constants: Constants) {
  const [text, format] = args.map((each) => foldToText(each, constants));
  if (text === undefined || format === undefined) return undefined;
  return attempt(() =>
    readDate((name === 'date_parse' ? mysqlPattern : jodaPattern)(format), text),
  );
}

/**
 * Returns the width, origin and time zone of the bins of `bin(…args)`, if they are constant and the
 * width is positive.
 */
export function foldGrid(args: readonly Expression[], constants: Constants): BinGrid | undefined {
  const given = gridOfCall(args);
  const nanos = given.nanos ? foldToNanos(given.nanos, constants) : 0n;
  const months = given.months ? fold(given.months, constants) : 0;
  const zone = given.zone ? foldToText(given.zone, constants) : 'UTC';
  const origin = given.origin ? foldToNanos(given.origin, constants) : 0n;
  if (nanos === undefined || typeof months !== 'number') return undefined;
  if (zone === undefined || origin === undefined) return undefined;
  return nanos > 0n || months > 0 ? { nanos, months, zone, origin } : undefined;
}

function foldTyped(
  expression: Expression | undefined,
  kind: 'timestamp' | 'interval-day-second',
  constants: Constants,
): bigint | undefined {
  if (expression?.type.kind !== kind) return undefined;
  return foldInteger(expression, constants);
}

function foldScaled(
  expression: Expression | undefined,
  factor: bigint,
  constants: Constants,
): bigint | undefined {
  const value = expression && foldInteger(expression, constants);
  return value === undefined ? undefined : inRange(value * factor);
}

/** Returns the bin length that is equivalent to date_trunc with this unit, if there is one. */
export function truncationNanos(unit: string | undefined): bigint | undefined {
  const name = unit?.toLowerCase() ?? '';
  return /^(nano|micro|week)/.test(name) ? undefined : UNIT_NANOS.get(name);
}

interface ZonedTime {
  readonly instant: bigint;
  readonly zone: string;
}

/** Folds a timestamp with or without a time zone. fold() cannot return one that has a zone. */
export function foldTime(time: Expression, constants: Constants): ZonedTime | undefined {
  if (time.type.kind === 'timestamp') return zoned(foldToNanos(time, constants), 'UTC');
  if (time.type.kind !== 'timestamptz') return undefined;
  if (time.kind === 'call') return foldInZone(time.overload.name, time.arguments, constants);
  if (time.kind === 'cast' && !('precision' in time.type)) return foldTime(time.value, constants);
  if (time.kind !== 'operation' || (time.operator !== '+' && time.operator !== '-'))
    return undefined;
  const [start, interval] = time.operands;
  const from = start && foldTime(start, constants);
  const length = interval && fold(interval, constants);
  if (from === undefined || (typeof length !== 'bigint' && typeof length !== 'number'))
    return undefined;
  const unit = typeof length === 'bigint' ? 'nanosecond' : 'month';
  const count = time.operator === '+' ? BigInt(length) : -BigInt(length);
  return zoned(
    attempt(() => addInZone(from.instant, from.zone, unit, count)),
    from.zone,
  );
}

/** Folds at_timezone(), and date_trunc() and date_add() in the zone of their time. */
function foldInZone(
  name: string,
  args: readonly Expression[],
  constants: Constants,
): ZonedTime | undefined {
  const [first, second, third] = args;
  if (first === undefined || second === undefined) return undefined;
  if (name === 'at_timezone') {
    const zone = foldToText(second, constants);
    const isValid = zone !== undefined && attempt(() => zoneName(zone)) !== undefined;
    return isValid ? zoned(foldTime(first, constants)?.instant, zone) : undefined;
  }
  if (name !== 'date_trunc' && name !== 'date_add') return undefined;
  const unit = foldToText(first, constants);
  const time = foldTime(third ?? second, constants);
  const count = third === undefined ? 0n : foldInteger(second, constants);
  if (unit === undefined || time === undefined || count === undefined) return undefined;
  const { instant, zone } = time;
  const moved = attempt(() =>
    third === undefined
      ? truncateInZone(instant, zone, unit)
      : addInZone(instant, zone, unit, count),
  );
  return zoned(moved, zone);
}

function zoned(instant: bigint | undefined, zone: string): ZonedTime | undefined {
  return instant === undefined ? undefined : { instant, zone };
}
