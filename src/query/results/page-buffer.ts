/**
 * A growable buffer in which a page is encoded as UTF-8 JSON, without allocating a string per
 * value.
 *
 *   reserve(n) ──► bytes[at++] = …  or put(), putAscii(), putText()
 *
 * Every value is followed by a comma, and closeWith() replaces the last comma with the end of the
 * list. Callers must reserve bytes before writing them; only the methods for strings of arbitrary
 * length reserve their own.
 *
 * Numbers and times are written directly, in the format of CAST to varchar. Rare values fall back
 * to the regular formatting functions.
 *
 * page-encoder.ts decides how many rows a page has.
 */

import { QUERY_PAGE_BYTES_MAX, SPARE_PAGES_MAX } from '../../base/limits/query.ts';
import { SECONDS_PER_DAY, splitCells } from '../../base/time/calendar.ts';
import { movable } from '../../host/threads/thread-messages.ts';
import { formatDouble } from '../functions/format-double.ts';
import { formatDate } from '../functions/format-time.ts';

const COMMA = 0x2c;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const SPACE = 0x20;
const ASCII_MAX = 0x7f;

/** Bytes that writing a piece may overwrite beyond its end. */
const PIECE_OVERHANG = 16;
/** Initial size of a page whose size is not known. It is enough for most pages. */
const SMALL_BYTES = 16 * 1024;
/** Headroom beyond a page's expected size, so that the buffer rarely has to grow. */
const HEADROOM_BYTES = 256;
/** A page that grows beyond this gets memory for the largest possible page. */
const LARGE_BYTES = 256 * 1024;

/**
 * A frequently written ASCII string. It is copied as doubles, eight bytes at a time. Copying could
 * change the bits of a NaN, but ASCII characters up to 0x7e never form one.
 */
export class Piece {
  readonly length: number;
  /** The first two doubles, which are all that most pieces have. They are always written. */
  readonly first: number;
  readonly second: number;
  readonly rest: Float64Array;

  constructor(text: string) {
    this.length = text.length;
    const bytes = Buffer.alloc(Math.max(PIECE_OVERHANG, Math.ceil(text.length / 8) * 8));
    bytes.write(text, 'latin1');
    this.first = bytes.readDoubleLE(0);
    this.second = bytes.readDoubleLE(8);
    this.rest = Float64Array.from({ length: bytes.length / 8 - 2 }, (_, i) =>
      bytes.readDoubleLE((i + 2) * 8),
    );
  }
}

export class PageBuffer {
  bytes: Buffer<ArrayBuffer>;
  at = 0;
  view: DataView;
  readonly #bytesMax: number;
  readonly #spare: SparePages | undefined;

  /** `bytesExpected` is 0 if nothing is known about the size. */
  constructor(
    { bytesMax, bytesExpected }: { readonly bytesMax: number; readonly bytesExpected: number },
    spare?: SparePages,
  ) {
    this.#bytesMax = bytesMax;
    this.#spare = spare;
    this.bytes = this.#allocate(bytesExpected > 0 ? bytesExpected + HEADROOM_BYTES : SMALL_BYTES);
    this.view = new DataView(this.bytes.buffer);
  }

  /** Whether the bytes exceed the page's limit, without the last comma. */
  get isOverfull(): boolean {
    return this.at - 1 > this.#bytesMax;
  }

  /** Returns the bytes without the last comma, in a buffer that nothing else uses. */
  end(): Uint8Array<ArrayBuffer> {
    const { buffer, length: capacity } = this.bytes;
    const length = Math.max(0, this.at - 1);
    if (length * 2 > capacity) return movable(new Uint8Array(buffer, 0, length));
    const rows = movable(new Uint8Array(buffer.slice(0, length)));
    this.#spare?.add(buffer);
    return rows;
  }

  /** Makes sure that this many more bytes can be written. */
  reserve(bytes: number): void {
    const end = this.at + bytes + PIECE_OVERHANG;
    if (end > this.bytes.length) this.#grow(end);
  }

  put(piece: Piece): void {
    const { at, view } = this;
    view.setFloat64(at, piece.first, true);
    view.setFloat64(at + 8, piece.second, true);
    if (piece.length > 16) this.#putRest(piece);
    this.at = at + piece.length;
  }

  #putRest({ rest }: Piece): void {
    for (let i = 0; i < rest.length; i++)
      this.view.setFloat64(this.at + 16 + i * 8, rest[i]!, true);
  }

  putAscii(text: string): void {
    const { bytes, at } = this;
    for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
    this.at = at + text.length;
  }

  /** Writes the text as a JSON string, with quotes. */
  putText(text: string): void {
    this.reserve(text.length + 2);
    const { bytes, at } = this;
    bytes[at] = QUOTE;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (code < SPACE || code > ASCII_MAX || code === QUOTE || code === BACKSLASH) {
        this.#putEscaped(text);
        return;
      }
      bytes[at + 1 + i] = code;
    }
    bytes[at + 1 + text.length] = QUOTE;
    this.at = at + text.length + 2;
  }

  /**
   * Writes the values at `from` again. `length` includes their last comma, which the end of their
   * list may have replaced since.
   */
  repeat(from: number, length: number): void {
    this.reserve(length);
    this.bytes.copyWithin(this.at, from, from + length - 1);
    this.at += length;
    this.bytes[this.at - 1] = COMMA;
  }

  /** Writes the end of a list, in place of the comma after its last value if it has any. */
  closeWith(end: Piece): void {
    this.reserve(end.length);
    if (this.bytes[this.at - 1] === COMMA) this.at -= 1;
    this.put(end);
  }

  #putEscaped(text: string): void {
    const json = JSON.stringify(text);
    this.reserve(Buffer.byteLength(json));
    this.at += this.bytes.write(json, this.at, 'utf8');
  }

  #grow(bytes: number): void {
    const grown = this.#allocate(Math.max(bytes, this.bytes.length * 2));
    this.bytes.copy(grown, 0, 0, this.at);
    this.bytes = grown;
    this.view = new DataView(grown.buffer);
  }

  #allocate(bytes: number): Buffer<ArrayBuffer> {
    if (bytes < LARGE_BYTES) return Buffer.allocUnsafeSlow(bytes);
    const capacity = Math.max(bytes, wholePageBytes(this.#bytesMax));
    return this.#spare?.take(capacity) ?? Buffer.allocUnsafeSlow(capacity);
  }
}

/** To be reserved for a number or a time. A timestamp has 29 characters. A double has fewer: 17 digits, sign, point and exponent. */
export const SCALAR_BYTES_MAX = 32;

const ZERO = 0x30;
const MINUS = 0x2d;
const POINT = 0x2e;

/** Doubles from this value on are written with an exponent. */
const PLAIN_MAX = 10_000_000;
const DECIMALS_MAX = 3;
const POWERS = [1, 10, 100, 1000];

const BILLION = 1_000_000_000;
const TWO_32 = 2 ** 32;
/** With smaller high halves a 64-bit integer has at most 53 bits. */
const HIGH_MAX = 2 ** 20;

/**
 * Writes a double, with a fast path for values with few decimals, which most measurements are. If
 * `scaled / power` equals the value, then `scaled` has its digits, because division rounds
 * correctly. No other representation is as short, because all numbers of up to 15 digits map to
 * distinct doubles.
 */
export function putDouble(out: PageBuffer, value: number): void {
  const whole = value | 0;
  if (whole === value && whole > 0 && whole < PLAIN_MAX) {
    putInteger(out, whole);
    out.bytes[out.at++] = POINT;
    out.bytes[out.at++] = ZERO;
    return;
  }
  if (Math.abs(value) < PLAIN_MAX && !Object.is(value, -0)) {
    for (let decimals = 0; decimals <= DECIMALS_MAX; decimals++) {
      const power = POWERS[decimals]!;
      const scaled = Math.round(value * power);
      if (scaled / power !== value) continue;
      putDecimal(out, scaled, decimals);
      return;
    }
  }
  out.putAscii(formatDouble(value));
}

/** Writes `scaled` / 10^`decimals`, with at least one decimal. */
function putDecimal(out: PageBuffer, scaled: number, decimals: number): void {
  if (scaled < 0) out.bytes[out.at++] = MINUS;
  const magnitude = Math.abs(scaled);
  const power = POWERS[decimals]!;
  const whole = Math.floor(magnitude / power);
  putInteger(out, whole);
  out.bytes[out.at++] = POINT;
  putDigits(out, magnitude - whole * power, Math.max(1, decimals));
}

/** Writes an integer of 32 bits. */
export function putInteger(out: PageBuffer, value: number): void {
  if (value < 0) out.bytes[out.at++] = MINUS;
  const magnitude = Math.abs(value);
  let digits = 1;
  for (let bound = 10; magnitude >= bound; bound *= 10) digits += 1;
  putDigits(out, magnitude, digits);
}

/** Writes a 64-bit integer, given in halves. */
export function putBigint(out: PageBuffer, lo: number, hi: number): void {
  if (hi >= HIGH_MAX || hi < -HIGH_MAX) {
    out.putAscii(String((BigInt(hi) << 32n) | BigInt(lo >>> 0)));
    return;
  }
  const value = hi * TWO_32 + (lo >>> 0);
  if (value < 0) out.bytes[out.at++] = MINUS;
  const magnitude = Math.abs(value);
  const high = Math.floor(magnitude / BILLION);
  if (high > 0) putInteger(out, high);
  if (high > 0) putDigits(out, magnitude - high * BILLION, 9);
  else putInteger(out, magnitude);
}

const NANOS_PER_DAY = SECONDS_PER_DAY * BILLION;
/** The two ASCII digits of each number below 100, as a little-endian 16-bit integer. */
const PAIRS = Uint16Array.from(
  { length: 100 },
  (_, value) => ZERO + Math.floor(value / 10) + ((ZERO + (value % 10)) << 8),
);
/** `YYYY-MM-DD 00:00:00.000000000` */
const TIMESTAMP_BYTES = 29;

/** The day of the last timestamp, which consecutive rows usually share. */
const day = {
  /** The halves of its midnight. The low one is not reduced to 32 bits. */
  low: Number.NaN,
  high: 0,
  /** Its midnight as text, padded to whole doubles. */
  text: new DataView(new TextEncoder().encode('1970-01-01 00:00:00.000000000'.padEnd(32)).buffer),
};

/** Writes a 64-bit number of nanoseconds, given in halves, as `YYYY-MM-DD HH:MM:SS.nnnnnnnnn`. */
export function putTimestamp(out: PageBuffer, lo: number, hi: number): void {
  // The difference is exact within a day, and far outside of it if it is rounded.
  let sinceMidnight = (hi - day.high) * TWO_32 + ((lo >>> 0) - day.low);
  if (!(sinceMidnight >= 0 && sinceMidnight < NANOS_PER_DAY)) sinceMidnight = changeDay(lo, hi);
  const second = (sinceMidnight / BILLION) | 0;
  const minute = (second / 60) | 0;
  const { view, at } = out;
  const { text } = day;
  view.setFloat64(at, text.getFloat64(0, true), true);
  view.setFloat64(at + 8, text.getFloat64(8, true), true);
  view.setFloat64(at + 16, text.getFloat64(16, true), true);
  view.setFloat64(at + 24, text.getFloat64(24, true), true);
  view.setUint16(at + 11, PAIRS[(minute / 60) | 0]!, true);
  view.setUint16(at + 14, PAIRS[minute % 60]!, true);
  view.setUint16(at + 17, PAIRS[second % 60]!, true);
  out.at = at + TIMESTAMP_BYTES;
  const nanos = sinceMidnight - second * BILLION;
  if (nanos === 0) return;
  out.at -= 9;
  putDigits(out, nanos, 9);
}

/** Makes `day` that of the timestamp. Returns the nanoseconds since its midnight. */
function changeDay(lo: number, hi: number): number {
  const { seconds, nanos } = splitCells(lo, hi);
  const days = Math.floor(seconds / SECONDS_PER_DAY);
  const sinceMidnight = (seconds - days * SECONDS_PER_DAY) * BILLION + nanos;
  day.low = (lo >>> 0) - sinceMidnight;
  day.high = hi;
  const date = formatDate(days);
  for (let at = 0; at < date.length; at++) day.text.setUint8(at, date.charCodeAt(at));
  return sinceMidnight;
}

/** Writes the last digits of a number below 2^32. */
function putDigits(out: PageBuffer, value: number, digits: number): void {
  const { bytes, at } = out;
  let rest = value >>> 0;
  for (let i = digits - 1; i >= 0; i--) {
    const tens = (rest / 10) | 0;
    bytes[at + i] = ZERO + rest - tens * 10;
    rest = tens;
  }
  out.at = at + digits;
}

/** Bytes after a full page for the row that does not fit any more. */
const OVERHANG_BYTES = 16 * 1024;

/** Returns the bytes of memory that a page of this size needs. */
export function wholePageBytes(bytesMax: number): number {
  return bytesMax + OVERHANG_BYTES;
}

/** All pooled buffers have the same size, so they are interchangeable. */
const SPARE_BYTES = wholePageBytes(QUERY_PAGE_BYTES_MAX);

export function isSparePage(memory: ArrayBufferLike): memory is ArrayBuffer {
  return memory.byteLength === SPARE_BYTES;
}

/**
 * Keeps the memory of large pages for reuse. It is sent to the main thread with a page, and comes
 * back when the page is not needed any more.
 *
 *   query worker: take ─► page is written ──► main thread: kept, sent ──► add
 *
 * V8 counts memory outside of the heap as if it were inside. If the garbage collector had to free
 * the pages, it would therefore collect the whole heap after every few dozen pages, mostly that of
 * the main thread. Memory that does not come back is freed in this slower way.
 */
export class SparePages {
  readonly #spare: ArrayBuffer[] = [];

  add(memory: ArrayBuffer): void {
    if (isSparePage(memory) && this.#spare.length < SPARE_PAGES_MAX) this.#spare.push(memory);
  }

  take(bytes: number): Buffer<ArrayBuffer> | undefined {
    const memory = bytes === SPARE_BYTES ? this.#spare.pop() : undefined;
    return memory && Buffer.from(memory);
  }
}
