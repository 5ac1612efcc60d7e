/**
 * Detects a text's encoding and transcodes it to UTF-8, chunk by chunk.
 *
 *   byte-order mark            UTF-8, UTF-16LE or UTF-16BE
 *   every second byte is 0     UTF-16 without a byte-order mark
 *   valid UTF-8                UTF-8
 *   partly valid UTF-8         corrupt UTF-8; the affected rows are rejected when read
 *   otherwise                  a code page, detected heuristically (code-page.ts)
 *
 * ASCII is the same in all of these except UTF-16, so detection waits for the first non-ASCII
 * chunk.
 *
 * Trailing zero bytes and DOS end-of-file markers, left by power failures or old programs, are
 * dropped.
 */
import { decoderOf, guessCodePage } from './code-page.ts';

const END_OF_FILE = 0x1a;
/** A longer run of trailing markers indicates corruption, and is reported as a malformed row. */
const END_BYTES_MAX = 1024 * 1024;
const BEYOND_ASCII = 0x80;
const BEYOND_ASCII_WORD = 0x80808080;
/** The number of bytes that are sampled to detect UTF-16. */
const LOOKED_AT_MAX = 64 * 1024;

export interface FoundEncoding {
  readonly name: string;
  /** Whether the encoding is a heuristic guess. */
  readonly isGuessed: boolean;
}

const UTF_8: FoundEncoding = { name: 'utf-8', isGuessed: false };

/** Detects UTF-8 and UTF-16 from the first bytes of a file. */
function encodingAtBegin(bytes: Uint8Array): FoundEncoding | undefined {
  const [first, second, third] = bytes;
  if (first === 0xef && second === 0xbb && third === 0xbf) return UTF_8;
  if (first === 0xff && second === 0xfe) return { name: 'utf-16le', isGuessed: false };
  if (first === 0xfe && second === 0xff) return { name: 'utf-16be', isGuessed: false };
  const wide = wideEncoding(bytes.subarray(0, LOOKED_AT_MAX));
  return wide === undefined ? undefined : { name: wide, isGuessed: false };
}

/** Detects the encoding from the non-ASCII bytes. Returns undefined if there are none. */
function encodingByLetters(bytes: Uint8Array): FoundEncoding | undefined {
  const { valid, invalid } = countCharacters(bytes);
  if (valid + invalid === 0) return undefined;
  if (invalid <= valid) return UTF_8;
  return { name: guessCodePage(bytes), isGuessed: true };
}

/** ASCII text in UTF-16 has a zero in every byte pair, always on the same side. */
function wideEncoding(bytes: Uint8Array): string | undefined {
  const zeros = [0, 0] as [number, number];
  for (let at = 0; at < bytes.length; at++) if (bytes[at] === 0) zeros[at & 1 ? 1 : 0]++;
  const [high, low] = zeros;
  const most = bytes.length / 4;
  if (low > most && high < low / 8) return 'utf-16le';
  return high > most && low < high / 8 ? 'utf-16be' : undefined;
}

/** Counts valid multi-byte UTF-8 characters, and invalid bytes. */
function countCharacters(bytes: Uint8Array): { readonly valid: number; readonly invalid: number } {
  let valid = 0;
  let invalid = 0;
  for (let at = asciiBytes(bytes); at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (byte < BEYOND_ASCII) continue;
    const more = byte >= 0xf0 ? 3 : byte >= 0xe0 ? 2 : 1;
    let has = 0;
    while (has < more && (bytes[at + 1 + has]! & 0xc0) === 0x80) has++;
    const isCut = at + 1 + has >= bytes.length;
    if (byte >= 0xc2 && byte <= 0xf4 && (has === more || isCut)) {
      valid++;
      at += has;
    } else {
      invalid++;
    }
  }
  return { valid, invalid };
}

/** Returns the length of a prefix that is known to be ASCII, testing four bytes at a time. */
function asciiBytes({ buffer, byteOffset, length }: Uint8Array): number {
  if (byteOffset % 4 !== 0) return 0;
  const words = new Uint32Array(buffer, byteOffset, Math.floor(length / 4));
  let at = 0;
  while (at < words.length && (words[at]! & BEYOND_ASCII_WORD) === 0) at++;
  return 4 * at;
}

/** Transcodes the chunks of a file to UTF-8. UTF-8 chunks are passed through. */
export class TextDecoding {
  /** Undefined as long as all chunks are ASCII. */
  found: FoundEncoding | undefined;
  #hasBegun = false;
  readonly #encoder = new TextEncoder();
  #decode: ((chunk: Uint8Array, isLast: boolean) => string) | undefined;
  /** Trailing zeros and end-of-file markers, held back in case more text follows. */
  #held: Uint8Array | undefined;

  /** `name` forces an encoding and disables detection. */
  constructor(name?: string) {
    if (name !== undefined) this.#take({ name, isGuessed: false });
  }

  add(chunk: Uint8Array): Uint8Array {
    return this.#withoutEnd(this.#decoded(chunk));
  }

  /** Flushes any incomplete final character. */
  end(): Uint8Array {
    const rest = this.#decode?.(new Uint8Array(0), true) ?? '';
    return this.#withoutEnd(this.#encoder.encode(rest));
  }

  #decoded(chunk: Uint8Array): Uint8Array {
    if (this.found === undefined) {
      const atBegin = this.#hasBegun ? undefined : encodingAtBegin(chunk);
      const found = atBegin ?? encodingByLetters(chunk);
      this.#hasBegun ||= chunk.length > 0;
      if (found === undefined) return chunk;
      this.#take(found);
    }
    return this.#decode === undefined ? chunk : this.#encoder.encode(this.#decode(chunk, false));
  }

  #withoutEnd(text: Uint8Array): Uint8Array {
    const held = this.#held;
    if (held === undefined && !isEndMark(text.at(-1))) return text;
    const whole = held === undefined ? text : joined(held, text);
    let end = whole.length;
    while (isEndMark(whole[end - 1])) end--;
    if (whole.length - end > END_BYTES_MAX) end = whole.length;
    this.#held = end === whole.length ? undefined : whole.slice(end);
    return whole.subarray(0, end);
  }

  #take(found: FoundEncoding): void {
    this.found = found;
    if (found.name !== 'utf-8') this.#decode = decoderOf(found.name);
  }
}

function isEndMark(byte: number | undefined): boolean {
  return byte === 0 || byte === END_OF_FILE;
}

function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}
