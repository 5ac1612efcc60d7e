/**
 * Normalizes files saved by text editors to UTF-8 with line feeds. Byte-order marks before lines
 * and carriage returns before line feeds are left for the reader to skip.
 *
 *   ff fe 6d 00 …   little-endian       6d 00 2c 00 …   the same without a mark: no line has a NUL
 *   fe ff 00 6d …   big-endian          00 6d 00 2c …   the same without a mark
 *
 * Trailing NUL bytes and a DOS end-of-file marker are removed. They come from power failures or old
 * programs.
 */
import { validation } from '../../base/errors.ts';
import { BACKSLASH, NEWLINE, QUOTE, RETURN } from './syntax.ts';

const END_OF_FILE = 0x1a;

export const BYTE_ORDER_MARK = Uint8Array.of(0xef, 0xbb, 0xbf);

export function isByteOrderMark(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === 0xef && bytes[at + 1] === 0xbb && bytes[at + 2] === 0xbf;
}

/** Throws ValidationException for a compressed body that is not declared as such. */
export function plainLines(body: Uint8Array): Uint8Array {
  if (body[0] === 0x1f && body[1] === 0x8b) {
    throw validation('The body is compressed: send it with the header Content-Encoding: gzip.');
  }
  return withLineFeeds(withoutEndMarks(asUtf8(body)));
}

function withoutEndMarks(body: Uint8Array): Uint8Array {
  let { length } = body;
  while (body[length - 1] === 0 || body[length - 1] === END_OF_FILE) length--;
  return length === body.length ? body : body.subarray(0, length);
}

/** In a file without line feeds, a carriage return ends a line unless it is inside a string. */
function withLineFeeds(body: Uint8Array): Uint8Array {
  if (body.includes(NEWLINE) || !body.includes(RETURN)) return body;
  const lines = Uint8Array.from(body);
  let isText = false;
  for (const [at, byte] of body.entries()) {
    if (byte === QUOTE && body[at - 1] !== BACKSLASH) isText = !isText;
    else if (byte === RETURN && !isText) lines[at] = NEWLINE;
  }
  return lines;
}

function asUtf8(body: Uint8Array): Uint8Array {
  const [first, second] = body;
  if (first === undefined || second === undefined) return body;
  const mark = (first << 8) | second;
  if (mark === 0xfffe || (first !== 0 && second === 0)) return fromUtf16(body, 'utf-16le');
  if (mark === 0xfeff || (first === 0 && second !== 0)) return fromUtf16(body, 'utf-16be');
  return body;
}

function fromUtf16(body: Uint8Array, encoding: 'utf-16le' | 'utf-16be'): Uint8Array {
  return Buffer.from(new TextDecoder(encoding).decode(body));
}
