/** Turns literals into typed literals. */
import {
  parseDate,
  parseTime,
  parseTimestamp,
  UNIT_NANOS,
  writtenZone,
} from '../../functions/api.ts';
import type * as ast from '../../parse/ast.ts';
import type { Analysis } from '../analysis.ts';
import { literal, nearestDouble } from '../build.ts';
import { analysisError } from '../errors.ts';
import type { Expression } from '../typed.ts';
import {
  BIGINT,
  BOOLEAN,
  DOUBLE,
  displayType,
  INTEGER,
  INTERVAL_DAY_SECOND,
  INTERVAL_YEAR_MONTH,
  type SqlType,
  typeNamed,
} from '../types.ts';
import { functionCall } from './calls.ts';

const INT32_MAX = 2n ** 31n - 1n;
const INT64_MAX = 2n ** 63n - 1n;

/** The parser gives a sign only to the smallest bigint, which has no positive counterpart. */
export function integerLiteral(node: ast.NumberLiteral): Expression {
  const { type, value } = wholeNumber(BigInt(node.text), node);
  return literal(value, type, node.at);
}

/**
 * The text of this literal does not include its sign, so its position is not that of a constant.
 */
export function negativeIntegerLiteral(node: ast.NumberLiteral): Expression {
  const { type, value } = wholeNumber(-BigInt(node.text), { ...node, text: `-${node.text}` });
  return literal(value, type);
}

function wholeNumber(value: bigint, { text, at }: ast.NumberLiteral) {
  // The type depends on the digits without the sign, so -2147483648 is a bigint.
  if (value <= INT32_MAX && value >= -INT32_MAX) return { value: Number(value), type: INTEGER };
  if (BigInt.asIntN(64, value) === value) return { value, type: BIGINT };
  throw analysisError(at, `Invalid numeric literal: ${text}`);
}

export function doubleLiteral({ text }: ast.NumberLiteral): Expression {
  // Amounts and ids have few decimals, whereas a constant such as π is approximate with any number.
  const exactDecimals = 6;
  return nearestDouble(text, undefined, exactDecimals);
}

const READERS = { date: parseDate, time: parseTime, timestamp: parseTimestamp };

/** A literal such as `DATE '2020-03-01'`. For most other types it is a cast of the text. */
export function typedLiteral(
  { type: name, text, at }: ast.TypedLiteral,
  analysis: Analysis,
): Expression {
  if (name.name === 'decimal') return nearestDouble(checkedNumber(text, at));
  const type = typeNamed(name);
  switch (type.kind) {
    case 'date':
    case 'time':
      return timeLiteral(text, type.kind, at);
    case 'timestamp':
    case 'timestamptz': {
      const time = timeLiteral(text, 'timestamp', at);
      const zone = writtenZone(text) ?? (type.kind === 'timestamptz' ? 'UTC' : undefined);
      if (zone === undefined || !analysis.hasTimeZones) return time;
      return functionCall({ name: 'at_timezone', args: [time, textLiteral(zone)], at });
    }
    case 'integer':
    case 'bigint':
      return wholeLiteral(text, type, at);
    case 'double':
      return literal(Number(checkedNumber(text, at)), DOUBLE);
    case 'boolean':
      if (/^(true|t|1)$/i.test(text)) return literal(true, BOOLEAN);
      if (/^(false|f|0)$/i.test(text)) return literal(false, BOOLEAN);
      throw notLiteral(text, type, at);
    case 'varchar':
      return literal(text, type);
    case 'json':
      // The text is parsed as JSON, whereas a cast would make a JSON string of it.
      return functionCall({ name: 'json_parse', args: [textLiteral(text)], at });
    default:
      return { kind: 'cast', mode: 'cast', type, value: textLiteral(text) };
  }
}

function timeLiteral(text: string, kind: keyof typeof READERS, at: ast.Position): Expression {
  try {
    return literal(READERS[kind](text), { kind });
  } catch {
    // The error is that of a cast.
    throw notLiteral(text, { kind }, at);
  }
}

function textLiteral(text: string): Expression {
  return literal(text, { kind: 'varchar', length: [...text].length });
}

function wholeLiteral(text: string, type: SqlType, at: ast.Position): Expression {
  if (!/^[+-]?\d+$/.test(text)) throw notLiteral(text, type, at);
  const value = BigInt(text.replace('+', ''));
  const bits = type.kind === 'integer' ? 32 : 64;
  if (BigInt.asIntN(bits, value) !== value) throw notLiteral(text, type, at);
  return literal(type.kind === 'integer' ? Number(value) : value, type);
}

function checkedNumber(text: string, at: ast.Position): string {
  const isNumber = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(text);
  if (!isNumber && !/^[+-]?(Infinity|NaN)$/.test(text)) throw notLiteral(text, DOUBLE, at);
  return /NaN/.test(text) ? 'NaN' : text;
}

function notLiteral(text: string, type: SqlType, at: ast.Position): Error {
  return analysisError(at, `'${text}' is not a valid ${displayType(type)} literal`);
}

// --- intervals ---

const UNITS: readonly ast.IntervalField[] = ['year', 'month', 'day', 'hour', 'minute', 'second'];

const UNIT_MONTHS: Readonly<Partial<Record<ast.ShortIntervalUnit | ast.IntervalField, number>>> = {
  year: 12,
  month: 1,
};

/**
 * An interval such as `15m`, `72.5h` or `5y`. A fraction of a nanosecond or of a month is cut off.
 */
export function shortInterval({ text, unit, at }: ast.ShortIntervalLiteral): Expression {
  const monthsOf = UNIT_MONTHS[unit];
  const months = Math.trunc(Number(text) * (monthsOf ?? 0));
  const nanos = times(text, UNIT_NANOS.get(unit) ?? 0n);
  if (nanos > INT64_MAX || months > Number(INT32_MAX)) {
    throw analysisError(at, `Invalid interval literal: ${text} ${unit}`);
  }
  if (monthsOf === undefined) return literal(nanos, INTERVAL_DAY_SECOND);
  return literal(months, INTERVAL_YEAR_MONTH);
}

function times(number: string, nanos: bigint): bigint {
  const [whole = '', fraction = ''] = number.split('.');
  const digits = BigInt(`${whole}${fraction}` || '0');
  return (digits * nanos) / 10n ** BigInt(fraction.length);
}

/** An interval such as `INTERVAL '2' DAY` or `INTERVAL '3 05:10' DAY TO MINUTE`. */
export function intervalLiteral(node: ast.IntervalLiteral): Expression {
  const { from, to, at } = node;
  const invalid = () => analysisError(at, `Invalid interval literal: ${node.text}`);
  const text = node.text.trim();
  const sign = node.negative !== text.startsWith('-') ? -1n : 1n;
  const numbers = text.replace(/^[+-]/, '').split(/[-: ]/);
  // The last fields of a range may be missing: INTERVAL '2' YEAR TO MONTH.
  const fields = (to === undefined ? [from] : fieldsBetween(from, to)).slice(0, numbers.length);
  if (fields.length !== numbers.length) throw invalid();
  let months = 0;
  let nanos = 0n;
  for (const [at, field] of fields.entries()) {
    const number = numbers[at] ?? '';
    const fractional = field === 'second' ? /^\d+(\.\d{1,9})?$/ : /^\d+$/;
    if (!fractional.test(number)) throw invalid();
    const monthsOf = UNIT_MONTHS[field];
    if (monthsOf !== undefined) months += Number(number) * monthsOf;
    else nanos += times(number, UNIT_NANOS.get(field) ?? 0n);
  }
  if (from === 'year' || from === 'month') {
    if (months > Number(INT32_MAX)) throw invalid();
    return literal(Number(sign) * months, INTERVAL_YEAR_MONTH);
  }
  if (nanos > INT64_MAX) throw invalid();
  return literal(sign * nanos, INTERVAL_DAY_SECOND);
}

function fieldsBetween(
  from: ast.IntervalField,
  to: ast.IntervalField,
): readonly ast.IntervalField[] {
  return UNITS.slice(UNITS.indexOf(from), UNITS.indexOf(to) + 1);
}
