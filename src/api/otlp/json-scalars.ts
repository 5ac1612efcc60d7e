/**
 * Encodes the scalar values of OTLP's JSON as protobuf fields. Numbers may be written as numbers or
 * as strings, and 64-bit integers keep all their digits either way.
 */

import type { ProtobufWriter } from '../../codecs/protobuf/api.ts';
import { exactInteger } from '../../http/json.ts';
import type { ScalarType } from './json-schema.ts';

/** A number is kept as it was written. */
export type Scalar = null | boolean | string | { readonly digits: string };

const NUMBER = /^-?\d+(\.\d+)?([eE][+-]?\d+)?$/;
const NOT_FINITE = ['NaN', 'Infinity', '-Infinity'];
/** Both alphabets are allowed, and padding is optional. */
const BASE64 = /^[\w+/-]*={0,2}$/;

/** What a value of each type must be, for error messages. */
export const EXPECTED: Readonly<Record<ScalarType, string>> = {
  string: 'a string',
  bytes: 'a base64 string',
  bool: 'true or false',
  double: 'a number, "NaN", "Infinity" or "-Infinity"',
  int64: 'a signed 64-bit integer',
  sfixed64: 'a signed 64-bit integer',
  fixed64: 'an unsigned 64-bit integer',
  uint32: 'an unsigned 32-bit integer',
  enum: 'an integer, because OTLP does not allow the names of enum values',
};

/** Returns false, and writes nothing, if the value is not of the type. */
export function writeScalar(
  writer: ProtobufWriter,
  field: number,
  type: ScalarType,
  value: Scalar,
): boolean {
  switch (type) {
    case 'string':
      if (typeof value !== 'string') return false;
      writer.text(field, value);
      return true;
    case 'bytes':
      if (typeof value !== 'string' || !BASE64.test(value)) return false;
      writer.bytes(field, Buffer.from(value, 'base64'));
      return true;
    case 'bool':
      if (typeof value !== 'boolean') return false;
      writer.int64(field, BigInt(value));
      return true;
    case 'double': {
      const digits = digitsOf(value);
      if (!NUMBER.test(digits) && !NOT_FINITE.includes(digits)) return false;
      writer.double(field, Number(digits));
      return true;
    }
    default: {
      const digits = digitsOf(value);
      const integer = NUMBER.test(digits) ? exactInteger(digits) : undefined;
      if (integer === undefined || !fits(integer, type)) return false;
      if (type === 'fixed64' || type === 'sfixed64') writer.fixed64(field, integer);
      else writer.int64(field, integer);
      return true;
    }
  }
}

function digitsOf(value: Scalar): string {
  if (typeof value === 'string') return value;
  return typeof value === 'object' && value !== null ? value.digits : '';
}

function fits(integer: bigint, type: ScalarType): boolean {
  const bits = type === 'uint32' || type === 'enum' ? 32 : 64;
  const isUnsigned = type === 'uint32' || type === 'fixed64';
  return integer === (isUnsigned ? BigInt.asUintN(bits, integer) : BigInt.asIntN(bits, integer));
}
