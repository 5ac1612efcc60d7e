/** JSON functions over text. Text that is not JSON gives NULL, except in json_parse, which fails. */

import {
  isScalar,
  itemsOf,
  type Json,
  membersOf,
  parsed,
  readJson,
  readPath,
  scalarAt,
  scalarText,
  valueAt,
} from '../../base/text/json-value.ts';
import { withPatternCache } from '../../base/text/pattern-cache.ts';
import { defineFunctions } from './define-functions.ts';
import { formatDouble } from './format-double.ts';

const stepsOf = withPatternCache(readPath);

function size(value: Json | undefined): bigint | null {
  if (value === undefined) return null;
  return BigInt(itemsOf(value)?.length ?? membersOf(value)?.size ?? 0);
}

/** Whether an array contains a value, which is given as JSON. An integer never equals a double. */
function arrayContains(text: string, needle: string): boolean | null {
  const items = itemsOf(parsed(text));
  const value = parsed(needle);
  if (items === undefined || value === undefined) return null;
  // Equal doubles serialise identically. Adjacent integers do not, nor do an integer and a double.
  return items.some((item) => writeJson(item) === writeJson(value));
}

export const jsonFunctions = defineFunctions({
  'fn_json_parse(varchar) -> varchar': (text) => writeJson(sortMembers(readJson(text))),
  'fn_json_extract(varchar, varchar) -> varchar': (text, path) => {
    const value = valueAt(text, stepsOf(path));
    return value === undefined ? null : writeJson(value);
  },
  'fn_json_extract_scalar(varchar, varchar) -> varchar': (text, path) =>
    scalarAt(text, stepsOf(path)),
  'fn_json_size(varchar, varchar) -> bigint': (text, path) => size(valueAt(text, stepsOf(path))),
  'fn_json_array_length(varchar) -> bigint': (text) => {
    const items = itemsOf(parsed(text));
    return items === undefined ? null : BigInt(items.length);
  },
  'fn_json_array_get(varchar, bigint) -> varchar': (text, index) =>
    castItem(itemsOf(parsed(text))?.at(Number(index))),
  'fn_json_array_contains(varchar, varchar) -> boolean': arrayContains,
  'fn_is_json_scalar(varchar) -> boolean': (text) => isScalar(readJson(text)),
  'fn_json_quote(varchar) -> varchar': (text) => JSON.stringify(text),
});

/** A part of a value that is cast, in which JSON's null is NULL. */
function castItem(item: Json | undefined): string | null {
  return item === undefined || item === null ? null : writeJson(item);
}

function failCast(text: string, type: string): never {
  throw new Error(`Cannot cast '${text}' to ${type}`);
}

/** Reads a JSON value that is cast to a scalar type. Only scalars can be. */
function castScalar<T>(text: string, type: string, read: (value: string) => T | undefined) {
  const json = readJson(text);
  if (json === null) return null;
  const value = scalarText(json);
  const result = value === null ? undefined : read(value);
  return result ?? failCast(text, type);
}

function readBoolean(text: string): boolean | undefined {
  if (/^(?:t|true)$/i.test(text)) return true;
  if (/^(?:f|false)$/i.test(text)) return false;
  const value = readDouble(text);
  return value === undefined ? undefined : value !== 0;
}

function readDouble(text: string): number | undefined {
  if (text === 'true') return 1;
  if (text === 'false') return 0;
  return /^[+-]?(?:NaN|Infinity|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)$/.test(text)
    ? Number(text)
    : undefined;
}

/** Numbers with a fraction are rounded half away from zero. */
function readBigint(text: string): bigint | undefined {
  const isWhole = /^[+-]?\d+$/.test(text);
  const value = readDouble(text);
  if (value === undefined || !Number.isFinite(value)) return undefined;
  const whole = isWhole ? BigInt(text) : BigInt(Math.sign(value) * Math.round(Math.abs(value)));
  return BigInt.asIntN(64, whole) === whole ? whole : undefined;
}

/** The values for the fields of a row: those of an array by position, of an object by name. */
function fieldItems(text: string, names: readonly (string | null)[]): readonly (string | null)[] {
  const value = readJson(text);
  const items = itemsOf(value);
  if (items?.length === names.length) return items.map(castItem);
  const members = [...(membersOf(value) ?? failCast(text, 'row'))];
  const byName = new Map(members.map(([key, member]) => [key.toLowerCase(), member]));
  return names.map((name) => castItem(byName.get((name ?? '').toLowerCase())));
}

/**
 * Casts between JSON and other types, for which analyse/functions/casts.ts writes the SQL. Arrays
 * and objects are taken apart here, and SQL casts each part.
 */
export const jsonCastFunctions = defineFunctions({
  /** Casts a JSON value to a string. Only scalars can be cast. */
  'fn_json_text(varchar) -> varchar': (text) => {
    const value = readJson(text);
    return isScalar(value) ? scalarText(value) : failCast(text, 'varchar');
  },
  'fn_json_number(double) -> varchar': (value) =>
    Number.isFinite(value) ? formatDouble(value) : `"${formatDouble(value)}"`,
  'fn_json_array(varchar[]) -> varchar': (items) =>
    `[${items.map((item) => item ?? 'null').join(',')}]`,
  'fn_json_object(varchar[], varchar[]) -> varchar': (keys, values) => {
    const members = keys.map((key, at) => [key ?? '', values[at] ?? 'null'] as const);
    const sorted = members.sort(([a], [b]) => (a < b ? -1 : 1));
    return `{${sorted.map(([key, value]) => `${JSON.stringify(key)}:${value}`).join(',')}}`;
  },
  'fn_json_items(varchar) -> varchar[]': (text) => {
    const value = readJson(text);
    if (value === null) return null;
    return (itemsOf(value) ?? failCast(text, 'array')).map(castItem);
  },
  'fn_json_members(varchar) -> text_entry[]': (text) => {
    const json = readJson(text);
    if (json === null) return null;
    const members = [...(membersOf(json) ?? failCast(text, 'map'))];
    return members.map(([key, value]) => ({ key, value: castItem(value) }));
  },
  'fn_json_fields(varchar, varchar[]) -> varchar[]': (text, names) =>
    text === 'null' ? null : fieldItems(text, names),
  'fn_json_boolean(varchar) -> boolean': (text) => castScalar(text, 'boolean', readBoolean),
  'fn_json_bigint(varchar) -> bigint': (text) => castScalar(text, 'bigint', readBigint),
  'fn_json_double(varchar) -> double': (text) => castScalar(text, 'double', readDouble),
});

/** Numbers with a point or an exponent are written as doubles are, so that 1.50 equals 1.5. */
function numberText(digits: string): string {
  const isInteger = !/[.eE]/.test(digits);
  const value = Number(digits);
  return isInteger || !Number.isFinite(value) ? digits : formatDouble(value);
}

/** Returns an equal value in which the members of all objects are sorted by name. */
function sortMembers(value: Json): Json {
  const items = itemsOf(value);
  if (items !== undefined) return { items: items.map(sortMembers) };
  const members = membersOf(value);
  if (members === undefined) return value;
  const sorted = [...members].sort(([a], [b]) => (a < b ? -1 : 1));
  return { members: new Map(sorted.map(([key, member]) => [key, sortMembers(member)])) };
}

function writeJson(value: Json): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if ('digits' in value) return numberText(value.digits);
  if ('items' in value) return `[${value.items.map(writeJson).join(',')}]`;
  const members = [...value.members].map(([key, member]) => {
    return `${JSON.stringify(key)}:${writeJson(member)}`;
  });
  return `{${members.join(',')}}`;
}
