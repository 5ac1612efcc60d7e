/**
 * Decodes OTLP attributes into labels, whose values are strings:
 *
 *   KeyValue  { 1: key; 2: AnyValue }
 *   AnyValue  { one of 1: string; 2: bool; 3: int; 4: double; 5: ArrayValue;
 *               6: KeyValueList; 7: bytes }
 *
 * Bytes become base64, and arrays and maps become JSON. Maps are sorted by key, so that the order
 * in which a sender lists them does not change the series.
 */
import { OTLP_ATTRIBUTE_DEPTH_MAX } from '../../base/limits/requests.ts';
import { BYTES, FIXED64, VARINT } from '../../codecs/protobuf/api.ts';
import { type JsonValue, stringifyExact } from '../../http/json.ts';
import type { Label } from '../../ingest/api.ts';
import { EMPTY, type Field, fieldsOf, integerOf, PointError, stringOf } from './fields.ts';

const KEY = 1 * 8 + BYTES;
const VALUE = 2 * 8 + BYTES;
/** The items of an ArrayValue or a KeyValueList. */
const ITEM = 1 * 8 + BYTES;

const STRING = 1 * 8 + BYTES;
const BOOL = 2 * 8 + VARINT;
const INT = 3 * 8 + VARINT;
const DOUBLE = 4 * 8 + FIXED64;
const ARRAY = 5 * 8 + BYTES;
const MAP = 6 * 8 + BYTES;
const BINARY = 7 * 8 + BYTES;

/** Decodes a KeyValue. An attribute without a value gets the empty string. Throws PointError. */
export function labelOf(keyValue: Buffer): Label {
  const { name, value } = entryOf(keyValue, 0);
  if (value === null) return { name, value: '' };
  return { name, value: typeof value === 'string' ? value : stringifyExact(value) };
}

/** The values of a repeated field. */
export function repeatedField(message: Buffer, tag: number): readonly Buffer[] {
  return [...fieldsOf(message)].filter((field) => field.tag === tag).map(({ value }) => value);
}

export function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : Number(a.name > b.name);
}

function entryOf(keyValue: Buffer, depth: number): { name: string; value: JsonValue } {
  let [key, anyValue] = [EMPTY, EMPTY];
  for (const { tag, value } of fieldsOf(keyValue)) {
    if (tag === KEY) key = value;
    else if (tag === VALUE) anyValue = value;
  }
  return { name: stringOf(key, 'an attribute name'), value: anyValueOf(anyValue, depth) };
}

function anyValueOf(anyValue: Buffer, depth: number): JsonValue {
  if (depth > OTLP_ATTRIBUTE_DEPTH_MAX) {
    throw new PointError(`an attribute is nested deeper than ${OTLP_ATTRIBUTE_DEPTH_MAX} levels`);
  }
  let found: JsonValue = null;
  for (const field of fieldsOf(anyValue)) found = variantOf(field, depth) ?? found;
  return found;
}

function variantOf({ tag, value }: Field, depth: number): JsonValue {
  switch (tag) {
    case STRING:
      return stringOf(value, 'an attribute value');
    case BOOL:
      return integerOf(value) !== 0n;
    case INT:
      return integerOf(value);
    case DOUBLE: {
      const double = value.readDoubleLE();
      return Number.isFinite(double) ? double : String(double);
    }
    case ARRAY:
      return repeatedField(value, ITEM).map((item) => anyValueOf(item, depth + 1));
    case MAP: {
      const entries = repeatedField(value, ITEM).map((item) => entryOf(item, depth + 1));
      return Object.fromEntries(entries.sort(byName).map((entry) => [entry.name, entry.value]));
    }
    case BINARY:
      return value.toString('base64');
    default:
      return null;
  }
}
