/**
 * JSON for requests and responses, exact for int64: integers beyond 2^53 are parsed as bigint, and
 * bigints are written with all their digits. `JSON.parse` and `JSON.stringify` do neither.
 *
 *   parseJson      bytes or text → JsonValue       all that is legal JSON, to JSON_DEPTH_MAX levels
 *   stringifyExact JsonValue → text                compact; undefined members are left out
 *
 * Input without long numbers goes to `JSON.parse`, which is several times faster.
 *
 * Invalid input throws SerializationException. For duplicate keys, the last wins. An operation's
 * fields are validated elsewhere (shapes/shape.ts).
 */
import { ServiceError } from '../base/errors.ts';
import { JSON_DEPTH_MAX, JSON_VALUES_MAX } from '../base/limits/requests.ts';
import { type JsonBuilder, readJsonAs } from '../base/text/json-reader.ts';

export type JsonValue =
  null | boolean | number | bigint | string | readonly JsonValue[] | JsonObject;

export interface JsonObject {
  readonly [member: string]: JsonValue | undefined;
}

/** A double represents numbers of up to this many digits (without an exponent) exactly. */
const DIGITS_EXACT_MAX = 15;

/** Longer numbers are kept as doubles: an int64 has 19 digits, so no operation accepts them. */
const DIGITS_MAX = 40;

const PARTS = /^-?([0-9]+)(?:\.([0-9]+))?(?:[eE](.+))?$/;

/** Integers beyond 2^53 become bigints, also those written as 1.0 or 1e3; other numbers doubles. */
const EXACT: JsonBuilder<JsonValue> = {
  depthMax: JSON_DEPTH_MAX,
  scalar: (value) => value,
  number: (text) => {
    const number = Number(text);
    if (Number.isSafeInteger(number) || !Number.isInteger(number)) return number;
    return exactInteger(text) ?? number;
  },
  array: (items) => items,
  object: (members) => Object.fromEntries(members),
  invalid: (_, at) => serializationError(`The request is not valid JSON at character ${at}.`),
  tooDeep,
};

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function parseJson(source: Uint8Array | string): JsonValue {
  const text = typeof source === 'string' ? source : decodeUtf8(source);
  if (text.length > JSON_VALUES_MAX) checkValueCount(text);
  if (needsExactParser(text)) return readJsonAs(text, EXACT);
  try {
    return JSON.parse(text) as JsonValue;
  } catch (error) {
    if (error instanceof SyntaxError) throw serializationError('The request is not valid JSON.');
    throw error;
  }
}

/** Parses a number literal as an integer, if it is one and has a reasonable length. */
export function exactInteger(text: string): bigint | undefined {
  const [, whole = '', fraction = '', exponent = '0'] = PARTS.exec(text) ?? [];
  const scale = Number(exponent) - fraction.length;
  const digits = whole + fraction;
  if (digits.length > DIGITS_MAX || Math.abs(scale) > DIGITS_MAX) return undefined;
  const mantissa = BigInt(digits) * (text.startsWith('-') ? -1n : 1n);
  if (scale >= 0) return mantissa * 10n ** BigInt(scale);
  const divisor = 10n ** BigInt(-scale);
  return mantissa % divisor === 0n ? mantissa / divisor : undefined;
}

export function serializationError(message: string): ServiceError {
  return new ServiceError('SerializationException', message);
}

function tooDeep(): ServiceError {
  return serializationError(`The request is nested deeper than ${JSON_DEPTH_MAX} levels.`);
}

export function isJsonObject(value: JsonValue | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function decodeUtf8(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch (error) {
    if (error instanceof TypeError) throw serializationError('The request is not valid UTF-8.');
    throw error;
  }
}

/**
 * Whether any number literal has many digits or an exponent. Also rejects deep nesting in the same
 * pass. For invalid JSON the result is arbitrary; either parser then reports the error.
 */
function needsExactParser(text: string): boolean {
  let depth = 0;
  let digits = 0;
  for (let at = 0; at < text.length; at++) {
    const char = text.charCodeAt(at);
    if (char === 0x22) {
      at = endOfString(text, at + 1);
      digits = 0;
    } else if (char >= 0x30 && char <= 0x39) {
      if (++digits > DIGITS_EXACT_MAX) return true;
    } else if (char === 0x5b || char === 0x7b) {
      if (++depth > JSON_DEPTH_MAX) throw tooDeep();
      digits = 0;
    } else if (char === 0x5d || char === 0x7d) {
      depth--;
      digits = 0;
    } else if ((char === 0x65 || char === 0x45) && digits > 0) return true;
    else if (char !== 0x2e) digits = 0;
  }
  return false;
}

/** Counts commas and opening brackets, which is much faster than building the values. */
function checkValueCount(text: string): void {
  let values = 0;
  for (let at = 0; at < text.length; at++) {
    const char = text.charCodeAt(at);
    if (char === 0x22) at = endOfString(text, at + 1);
    else if ((char === 0x2c || char === 0x5b || char === 0x7b) && ++values > JSON_VALUES_MAX) {
      throw serializationError(`The request has more than ${JSON_VALUES_MAX} JSON values.`);
    }
  }
}

/** The position of the string's closing quote, or the end of the text. */
function endOfString(text: string, start: number): number {
  for (let at = text.indexOf('"', start); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(at - 1 - backslashes) === 0x5c) backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}

export function stringifyExact(value: JsonValue): string {
  try {
    // Much faster; throws for the few responses that contain a bigint.
    return JSON.stringify(value);
  } catch {
    return stringifyBigints(value);
  }
}

function stringifyBigints(value: JsonValue): string {
  if (typeof value === 'bigint') return value.toString();
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (isArray(value)) return `[${value.map(stringifyBigints).join(',')}]`;
  const members: string[] = [];
  for (const name of Object.keys(value)) {
    const member = value[name];
    if (member !== undefined) members.push(`${JSON.stringify(name)}:${stringifyBigints(member)}`);
  }
  return `{${members.join(',')}}`;
}

/** `Array.isArray` does not narrow readonly arrays. */
export function isArray(value: JsonValue | undefined): value is readonly JsonValue[] {
  return Array.isArray(value);
}
