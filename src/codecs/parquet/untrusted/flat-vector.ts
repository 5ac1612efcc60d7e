/**
 * Decodes a column of numbers, timestamps or strings into typed arrays. hyparquet would make
 * several arrays and an object for each value, which takes most of the time of reading a file.
 */
import type { DataReader, Encoding, SchemaElement } from 'hyparquet';
import { joined } from '../../../base/bytes/bytes.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { multiplyInt64 } from '../../../base/numbers/int64.ts';
import { decimalScale } from './decimals.ts';
import { countLevels } from './page-values.ts';

export interface FlatVector {
  /** Timestamps are in nanoseconds. */
  readonly kind: 'double' | 'integer' | 'timestamp' | 'text';
  /** For each row, 1 if it is not NULL. Undefined if no row is. */
  readonly hasValue: Uint8Array | undefined;
  /** Two integers for each row: the halves of its number, or the start and the end of its string. */
  readonly cells: Int32Array;
  /** Holds the strings, in valid UTF-8. */
  readonly bytes: Uint8Array;
}

/** The checked values of a data page. */
export interface PageValues extends DataReader {
  readonly encoding: Encoding;
  /** The number of values including NULLs. */
  readonly count: number;
  /** Returns 1 for each value that is not NULL, or undefined if none is. */
  readonly levels: () => Uint8Array | undefined;
}

export interface DictionaryPage {
  readonly view: DataView;
  readonly count: number;
}

interface Layout {
  readonly kind: FlatVector['kind'];
  /** 0 for strings. */
  readonly valueBytes: number;
  readonly factor: number;
}

const NANOS_PER_UNIT = { MILLIS: 1e6, MICROS: 1e3, NANOS: 1 } as const;
const INT96_BYTES = 12;
const JULIAN_DAY_OF_1970 = 2_440_588;
const DAY_NANOS = 86_400_000_000_000n;
/** Every time within these two limits fits 64 bits of nanoseconds. */
const DAYS_FROM_1970_MAX = 106_000;
const DAY_HIGH_HALF_MAX = Number(DAY_NANOS >> 32n);
const SIGNED = /^(?:INT_\d+)?$/;
const ASCII_MAX = 0x7f;
const WORD_CODE_BITS_MAX = 25;
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });

/**
 * Returns undefined for a rare type or encoding, and for a value that a vector cannot hold. Throws
 * RangeError if a page is damaged.
 */
export function flatVector(
  element: SchemaElement,
  pages: readonly PageValues[],
  dictionary: DictionaryPage,
): FlatVector | undefined {
  const layout = layoutOf(element);
  const isKnown = ({ encoding }: PageValues) =>
    encoding === 'PLAIN' || encoding.endsWith('_DICTIONARY');
  if (layout === undefined || !pages.every(isKnown)) return undefined;
  const rows = sumOf(pages, ({ count }) => count);
  const cells = new Int32Array(2 * rows);
  const texts: Uint8Array[] = [];
  const entries = new Int32Array(2 * dictionary.count);
  if (!readPlain({ view: dictionary.view, offset: 0 }, layout, entries, texts)) return undefined;
  let hasValue: Uint8Array | undefined;
  let first = 0;
  for (const page of pages) {
    const levels = page.levels();
    const values = levels === undefined ? page.count : countLevels(levels, 1);
    const into = cells.subarray(2 * first, 2 * (first + values));
    if (page.encoding !== 'PLAIN') lookUp(page, entries, into);
    else if (!readPlain(page, layout, into, texts)) return undefined;
    if (levels !== undefined) {
      hasValue ??= new Uint8Array(rows).fill(1);
      hasValue.set(levels, first);
      spread(cells.subarray(2 * first), levels, values);
    }
    first += page.count;
  }
  return {
    kind: layout.kind,
    hasValue,
    cells,
    bytes: texts.length === 1 ? texts[0]! : joined(texts),
  };
}

function layoutOf(element: SchemaElement): Layout | undefined {
  const { type, converted_type: converted = '', logical_type: logical } = element;
  if (decimalScale(element) !== undefined) return undefined;
  if (type === 'DOUBLE') return { kind: 'double', valueBytes: 8, factor: 1 };
  if (type === 'INT96') return { kind: 'timestamp', valueBytes: INT96_BYTES, factor: 1 };
  if (type === 'BYTE_ARRAY')
    return converted === 'UTF8' || logical?.type === 'STRING'
      ? { kind: 'text', valueBytes: 0, factor: 1 }
      : undefined;
  const unit =
    logical?.type === 'TIMESTAMP' ? logical.unit : /^TIMESTAMP_(.+)/.exec(converted)?.[1];
  const factor = NANOS_PER_UNIT[unit as keyof typeof NANOS_PER_UNIT];
  if (type === 'INT64' && factor !== undefined) return { kind: 'timestamp', valueBytes: 8, factor };
  const isSigned =
    SIGNED.test(converted) && (!logical || (logical.type === 'INTEGER' && logical.isSigned));
  if (!isSigned || (type !== 'INT32' && type !== 'INT64')) return undefined;
  return { kind: 'integer', valueBytes: type === 'INT32' ? 4 : 8, factor: 1 };
}

/** Returns false if a timestamp is out of range, or a string is not UTF-8. */
function readPlain(
  { view, offset }: DataReader,
  { valueBytes, factor }: Layout,
  into: Int32Array,
  texts: Uint8Array[],
): boolean {
  if (valueBytes === 0) return readTexts({ view, offset }, into, texts);
  if (valueBytes === INT96_BYTES) return readInt96({ view, offset }, into);
  for (let value = 0, at = offset; 2 * value < into.length; value++, at += valueBytes) {
    const low = view.getInt32(at, true);
    into[2 * value] = low;
    into[2 * value + 1] = valueBytes === 8 ? view.getInt32(at + 4, true) : low >> 31;
    if (factor > 1 && !multiplyInt64(into, value, factor)) return false;
  }
  return true;
}

/** A value has the nanoseconds of its day, and then the Julian day. UNLOAD writes such timestamps. */
function readInt96({ view, offset }: DataReader, into: Int32Array): boolean {
  const times = new BigInt64Array(into.buffer, into.byteOffset, into.length / 2);
  let [day, midnight] = [JULIAN_DAY_OF_1970, 0n];
  for (let value = 0, at = offset; value < times.length; value++, at += INT96_BYTES) {
    if (view.getInt32(at + 8, true) !== day) {
      day = view.getInt32(at + 8, true);
      if (Math.abs(day - JULIAN_DAY_OF_1970) > DAYS_FROM_1970_MAX) return false;
      midnight = BigInt(day - JULIAN_DAY_OF_1970) * DAY_NANOS;
    }
    if (view.getUint32(at + 4, true) > DAY_HIGH_HALF_MAX) return false;
    times[value] = BigInt.asIntN(64, midnight + view.getBigInt64(at, true));
  }
  return true;
}

/** The ranges count from the start of the first of `texts`, to which the page is added. */
function readTexts({ view, offset }: DataReader, into: Int32Array, texts: Uint8Array[]): boolean {
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
  const before = sumOf(texts, ({ length }) => length);
  if (before + bytes.length >= 2 ** 31) return false;
  if (into.length > 0) texts.push(bytes);
  for (let cell = 0, at = offset; cell < into.length; cell += 2) {
    const start = at + 4;
    const end = start + view.getUint32(at, true);
    if (end > bytes.length) throw new RangeError('a string exceeds its page');
    let bits = 0;
    for (at = start; at < end; at++) bits |= bytes[at]!;
    if (bits > ASCII_MAX && !isText(bytes.subarray(start, end))) return false;
    into[cell] = before + start;
    into[cell + 1] = before + end;
  }
  return true;
}

function isText(bytes: Uint8Array): boolean {
  try {
    return utf8.decode(bytes) !== '';
  } catch {
    return false;
  }
}

/** Decodes runs of one code and groups of eight packed codes, and copies the entries that they name. */
function lookUp({ view, offset }: DataReader, entries: Int32Array, into: Int32Array): void {
  if (into.length === 0) return;
  const width = view.getUint8(offset);
  if (width > 32) throw new RangeError('a code has too many bits');
  let at = offset + 1;
  for (let cell = 0; cell < into.length;) {
    let header = width === 0 ? into.length : 0;
    for (let shift = 0, more = width > 0; more; shift += 7) {
      if (shift > 28) throw new RangeError('a run of codes is too long');
      header += (view.getUint8(at) & 0x7f) * 2 ** shift;
      more = view.getUint8(at++) > 0x7f;
    }
    const isPacked = header % 2 === 1;
    const count = Math.floor(header / 2) * (isPacked ? 8 : 1);
    const run = into.subarray(cell, cell + 2 * count);
    copyEntries({ view, offset: at }, { width, step: isPacked ? width : 0 }, entries, run);
    at += isPacked ? (count * width) / 8 : Math.ceil(width / 8);
    cell += run.length;
  }
}

/** Each code has `width` bits, and begins `step` bits after the one before it. */
function copyEntries(
  { view, offset }: DataReader,
  { width, step }: { readonly width: number; readonly step: number },
  entries: Int32Array,
  into: Int32Array,
): void {
  const mask = width === 32 ? -1 : ~(-1 << width);
  // One read has all bits of a narrow code, unless the page ends within its four bytes.
  const lastWordAt = width > WORD_CODE_BITS_MAX ? -1 : view.byteLength - 4;
  for (let cell = 0, at = offset, shift = 0; cell < into.length; cell += 2) {
    const bits =
      at <= lastWordAt ? view.getInt32(at, true) >> shift : bitsAt(view, at, shift, width) | 0;
    const code = bits & mask;
    if (code < 0 || code >= entries.length >> 1)
      throw new RangeError('a code exceeds its dictionary');
    into[cell] = entries[2 * code]!;
    into[cell + 1] = entries[2 * code + 1]!;
    at += (shift + step) >>> 3;
    shift = (shift + step) & 7;
  }
}

function bitsAt(view: DataView, at: number, shift: number, width: number): number {
  let bits = 0;
  for (let byte = 0; 8 * byte < shift + width; byte++)
    bits += view.getUint8(at + byte) * 2 ** (8 * byte);
  return Math.floor(bits / 2 ** shift);
}

/**
 * Moves the values, which are at the start of `cells`, to their rows, and sets the other rows to
 * zero. It masks them, because the processor could not predict a branch on NULLs.
 */
function spread(cells: Int32Array, levels: Uint8Array, values: number): void {
  let [row, value] = [levels.length - 1, values - 1];
  for (; value >= 0 && value < row; row--) {
    const mask = 0 - levels[row]!;
    cells[2 * row] = cells[2 * value]! & mask;
    cells[2 * row + 1] = cells[2 * value + 1]! & mask;
    value += mask;
  }
  if (value < 0) cells.fill(0, 0, 2 * (row + 1));
}
