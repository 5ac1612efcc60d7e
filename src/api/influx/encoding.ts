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
import { BODY_BYTES_PER_TURN } from '../../base/limits/requests.ts';
import { BACKSLASH, NEWLINE, QUOTE, RETURN } from '../../codecs/line-protocol/api.ts';
import { nextTurn } from '../../host/timers.ts';

const END_OF_FILE = 0x1a;

/** Throws ValidationException for a compressed body that is not declared as such. */
export async function plainLines(body: Uint8Array): Promise<Uint8Array> {
  if (body[0] === 0x1f && body[1] === 0x8b) {
    throw validation('The body is compressed: send it with the header Content-Encoding: gzip.');
  }
  const encoding = utf16EncodingOf(body);
  const utf8 = withoutEndMarks(encoding === undefined ? body : await fromUtf16(body, encoding));
  // The search of Buffer is much faster than that of Uint8Array.
  const bytes = Buffer.from(utf8.buffer, utf8.byteOffset, utf8.length);
  return bytes.includes(NEWLINE) || !bytes.includes(RETURN) ? utf8 : await withLineFeeds(utf8);
}

function withoutEndMarks(body: Uint8Array): Uint8Array {
  let { length } = body;
  while (body[length - 1] === 0 || body[length - 1] === END_OF_FILE) length--;
  return length === body.length ? body : body.subarray(0, length);
}

/** In a file without line feeds, a carriage return ends a line unless it is inside a string. */
async function withLineFeeds(body: Uint8Array): Promise<Uint8Array> {
  const lines = new Uint8Array(body);
  let isInString = false;
  await forEachSlice(body, (from, end) => {
    for (let at = from; at < end; at++) {
      if (body[at] === QUOTE && body[at - 1] !== BACKSLASH) isInString = !isInString;
      else if (body[at] === RETURN && !isInString) lines[at] = NEWLINE;
    }
  });
  return lines;
}

function utf16EncodingOf(body: Uint8Array): 'utf-16le' | 'utf-16be' | undefined {
  const [first, second] = body;
  if (first === undefined || second === undefined) return undefined;
  const mark = (first << 8) | second;
  if (mark === 0xfffe || (first !== 0 && second === 0)) return 'utf-16le';
  return mark === 0xfeff || (first === 0 && second !== 0) ? 'utf-16be' : undefined;
}

async function fromUtf16(body: Uint8Array, encoding: string): Promise<Uint8Array> {
  const decoder = new TextDecoder(encoding);
  const chunks: Buffer[] = [];
  await forEachSlice(body, (from, end) => {
    const stream = end < body.length;
    chunks.push(Buffer.from(decoder.decode(body.subarray(from, end), { stream })));
  });
  return Buffer.concat(chunks);
}

/** Yields to the event loop between slices. */
async function forEachSlice(
  { length }: Uint8Array,
  visit: (from: number, end: number) => void,
): Promise<void> {
  for (let from = 0; from < length; from += BODY_BYTES_PER_TURN) {
    if (from > 0) await nextTurn();
    visit(from, Math.min(length, from + BODY_BYTES_PER_TURN));
  }
}
