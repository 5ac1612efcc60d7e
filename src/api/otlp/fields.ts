/**
 * Reads the fields of OTLP's protobuf messages. Unlike those of remote write, they are deeply nested
 * and may come in any order, so each is returned as a view of the body.
 */
import { isUtf8 } from 'node:buffer';
import { malformed, ProtobufCursor, VARINT_BYTES_MAX } from '../../codecs/protobuf/api.ts';

export interface Field {
  /** The field number × 8 + the wire type. */
  readonly tag: number;
  /** The encoded value, without a length prefix. */
  readonly value: Buffer;
}

/** Makes a data point unusable, but not the rest of its request. */
export class PointError extends Error {}

export const EMPTY: Buffer = Buffer.alloc(0);

/** Throws MalformedHttpRequestException. */
export function* fieldsOf(message: Buffer): Generator<Field> {
  const cursor = new ProtobufCursor(message);
  const { length } = message;
  while (cursor.at < length) yield { tag: cursor.field(length), value: cursor.value() };
}

/** Decodes a varint as a signed 64-bit integer. */
export function integerOf(varint: Buffer): bigint {
  if (varint.length > VARINT_BYTES_MAX) throw malformed();
  const integer = varint.reduceRight((high, byte) => (high << 7n) | BigInt(byte & 0x7f), 0n);
  return BigInt.asIntN(64, integer);
}

/** Throws PointError. `what` names the string in the message. */
export function stringOf(bytes: Buffer, what: string): string {
  if (!isUtf8(bytes)) throw new PointError(`${what} is not valid UTF-8`);
  return bytes.toString('utf8');
}
