/**
 * The Snappy block format, used by Prometheus's protocols. Responses are encoded as literals only,
 * which is valid and fast but does not compress.
 *
 *   varint length   then elements, tagged by the two low bits of their first byte:
 *     00  literal   length in the upper bits, or in 1 to 4 bytes that follow
 *     01  copy      4 to 11 bytes from up to 2 KB back
 *     10  copy      1 to 64 bytes, offset in 2 bytes
 *     11  copy      1 to 64 bytes, offset in 4 bytes
 */
import { ServiceError } from '../../base/errors.ts';

const LENGTH_BYTES_MAX = 5;
/** Literals of 60 and more have their length in bytes that follow: 60 says one byte, 63 four. */
const LONG_LITERAL = 60;

/** Throws MalformedHttpRequestException or RequestEntityTooLargeException. */
export function decompressSnappy(input: Uint8Array, bytesMax: number): Buffer {
  const { length, end } = readLength(input);
  if (length > bytesMax) {
    throw new ServiceError(
      'RequestEntityTooLargeException',
      `The request body is larger than ${bytesMax} bytes when decompressed.`,
    );
  }
  const output = Buffer.allocUnsafe(length);
  let at = end;
  let made = 0;
  while (at < input.length) {
    const tag = input[at++]!;
    const kind = tag & 3;
    if (kind === 0) {
      let size = tag >>> 2;
      if (size >= LONG_LITERAL) {
        const bytes = size - LONG_LITERAL + 1;
        size = littleEndian(input, at, bytes);
        at += bytes;
      }
      size++;
      if (at + size > input.length || made + size > length) throw malformed();
      output.set(input.subarray(at, at + size), made);
      at += size;
      made += size;
      continue;
    }
    const size = kind === 1 ? ((tag >>> 2) & 7) + 4 : (tag >>> 2) + 1;
    const bytes = kind === 3 ? 4 : kind;
    const offset = littleEndian(input, at, bytes) + (kind === 1 ? (tag >>> 5) << 8 : 0);
    at += bytes;
    if (offset === 0 || offset > made || made + size > length) throw malformed();
    copy(output, { made, offset, size });
    made += size;
  }
  if (made !== length) throw malformed();
  return output;
}

/** Copies earlier output. The range may reach into the copy itself, which then repeats it. */
function copy(
  output: Buffer,
  { made, offset, size }: { readonly made: number; readonly offset: number; readonly size: number },
): void {
  for (let i = 0; i < size; i++) output[made + i] = output[made - offset + i]!;
}

function readLength(input: Uint8Array): { readonly length: number; readonly end: number } {
  let length = 0;
  for (let at = 0; at < LENGTH_BYTES_MAX; at++) {
    const byte = input[at];
    if (byte === undefined) break;
    length += (byte & 0x7f) * 2 ** (7 * at);
    if (byte < 0x80) return { length, end: at + 1 };
  }
  throw malformed();
}

function littleEndian(input: Uint8Array, at: number, bytes: number): number {
  if (at + bytes > input.length) throw malformed();
  let value = 0;
  for (let i = bytes - 1; i >= 0; i--) value = value * 256 + input[at + i]!;
  return value;
}

function malformed(): ServiceError {
  return new ServiceError(
    'MalformedHttpRequestException',
    'The request body is not in the block format of Snappy.',
  );
}

const LITERAL_BYTES_MAX = 2 ** 24;

export function compressSnappy(input: Uint8Array): Uint8Array {
  const parts: Uint8Array[] = [Uint8Array.from(varint(input.length))];
  for (let at = 0; at < input.length; at += LITERAL_BYTES_MAX) {
    const literal = input.subarray(at, at + LITERAL_BYTES_MAX);
    const length = literal.length - 1;
    // 62 says that the length has three bytes.
    const tag = (LONG_LITERAL + 2) << 2;
    parts.push(Uint8Array.of(tag, length & 0xff, (length >>> 8) & 0xff, length >>> 16), literal);
  }
  return Buffer.concat(parts);
}

function varint(value: number): readonly number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(Math.floor(value / 128))];
}
