/**
 * Reads the two most common kinds of timestamp directly from bytes:
 *
 *   1797580800000                              a count of seconds, ms, µs or ns
 *   2026-12-18T08:00:00[.123][Z | +01:00]      with `T` or a space, and up to nine decimals
 *
 * It declines anything else, including invalid and ambiguous times, which RowTimes then handles.
 */
import { multiplyInt64, parseInt64 } from '../../base/numbers/int64.ts';
import type { TimeZone } from '../../base/time/time-zone.ts';
import type { ValueColumn } from '../../codecs/columns/api.ts';
import type { TimeColumn } from './time-mapping.ts';

/** Sets the column's next value to nanoseconds. Returns false if the bytes are no plain time. */
export type PlainTimeReader = (bytes: Uint8Array, start: number, end: number) => boolean;

const NANOS_PER_UNIT: Readonly<Record<string, number>> = { s: 1e9, ms: 1e6, us: 1e3, ns: 1 };
/** The properties of a time mapping that this file implements. */
const SUPPORTED: ReadonlySet<string> = new Set(['column', 'format', 'zone', 'repeated']);

const [SPACE, PLUS, MINUS, POINT, ZERO, COLON, LETTER_T, LETTER_Z] = Array.from(
  ' +-.0:TZ',
  (char) => char.charCodeAt(0),
) as [number, number, number, number, number, number, number, number];
/** The length of a time without decimals and offset, and that of an offset. */
const SECONDS_LENGTH = 19;
const OFFSET_LENGTH = 6;
/** The length of a time with nine decimals. */
const DECIMALS_END = 29;
/** Times in these years are positive and fit in 64 bits, in any zone. */
const YEARS = { min: 1971, max: 2200 };

/** Returns undefined if the mapping has no plain times. */
export function plainTimeReader(
  time: TimeColumn,
  zone: TimeZone,
  column: ValueColumn,
): PlainTimeReader | undefined {
  const isSupported = Object.entries(time).every(
    ([key, value]) => value === undefined || SUPPORTED.has(key),
  );
  if (!isSupported) return undefined;
  if (time.format === 'iso') return isoReader(zone, column);
  const factor = NANOS_PER_UNIT[time.format];
  if (factor === undefined) return undefined;
  return (bytes, start, end) =>
    bytes[start]! > ZERO &&
    parseInt64(bytes, start, end, column.i32, column.count) &&
    multiplyInt64(column.i32, column.count, factor);
}

function isoReader(zone: TimeZone, column: ValueColumn): PlainTimeReader {
  return (bytes, start, end) => {
    if (end - start < SECONDS_LENGTH) return false;
    const local = daySeconds(bytes, start) + clockSeconds(bytes, start + 10);
    if (Number.isNaN(local)) return false;
    let at = start + SECONDS_LENGTH;
    let nanos = 0;
    if (at + 1 < end && bytes[at] === POINT && isDigit(bytes[at + 1]!)) {
      at++;
      for (let unit = 1e8; unit >= 1 && at < end && isDigit(bytes[at]!); unit /= 10) {
        nanos += (bytes[at++]! - ZERO) * unit;
      }
    }
    if (at === end && zone.isRepeated?.(local)) return false;
    const utc = at === end ? zone.toUtc(local) : local - offsetSeconds(bytes, at, end);
    if (utc === undefined || !Number.isInteger(utc)) return false;
    setNanos(column, utc, nanos);
    return true;
  };
}

/** Whether the bytes are a valid timestamp of the second kind. */
export function isPlainTime(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start < SECONDS_LENGTH) return false;
  if (Number.isNaN(daySeconds(bytes, start) + clockSeconds(bytes, start + 10))) return false;
  let at = start + SECONDS_LENGTH;
  if (at + 1 < end && bytes[at] === POINT && isDigit(bytes[at + 1]!))
    for (at++; at < end && at < start + DECIMALS_END && isDigit(bytes[at]!);) at++;
  return at === end || !Number.isNaN(offsetSeconds(bytes, at, end));
}

function setNanos({ i32, count }: ValueColumn, seconds: number, nanos: number): void {
  i32[count * 2] = seconds;
  i32[count * 2 + 1] = seconds / 2 ** 32;
  multiplyInt64(i32, count, 1e9);
  const low = (i32[count * 2]! >>> 0) + nanos;
  i32[count * 2] = low;
  if (low >= 2 ** 32) i32[count * 2 + 1]!++;
}

/** The last date that was read, as the number yyyymmdd, and its seconds. Rows mostly share it. */
let lastDate = 0;
let lastSeconds = Number.NaN;

/** Reads `2026-12-18`. This function and the following ones return NaN for other bytes. */
function daySeconds(bytes: Uint8Array, at: number): number {
  if (bytes[at + 4] !== MINUS || bytes[at + 7] !== MINUS) return Number.NaN;
  const year = twoDigits(bytes, at, 99) * 100 + twoDigits(bytes, at + 2, 99);
  const month = twoDigits(bytes, at + 5, 12);
  const day = twoDigits(bytes, at + 8, 31);
  const date = year * 10_000 + month * 100 + day;
  if (date === lastDate) return lastSeconds;
  const ms = Date.UTC(year, month - 1, day);
  const isValid = year >= YEARS.min && year <= YEARS.max && month >= 1 && day >= 1;
  lastDate = date;
  lastSeconds = isValid && ms < Date.UTC(year, month, 1) ? ms / 1000 : Number.NaN;
  return lastSeconds;
}

/** Reads `T08:00:00`. */
function clockSeconds(bytes: Uint8Array, at: number): number {
  if (bytes[at] !== LETTER_T && bytes[at] !== SPACE) return Number.NaN;
  if (bytes[at + 3] !== COLON || bytes[at + 6] !== COLON) return Number.NaN;
  const minutes = twoDigits(bytes, at + 1, 23) * 60 + twoDigits(bytes, at + 4, 59);
  return minutes * 60 + twoDigits(bytes, at + 7, 59);
}

/** Reads `Z` or `+01:00`. */
function offsetSeconds(bytes: Uint8Array, at: number, end: number): number {
  const sign = bytes[at];
  if (end - at === 1 && sign === LETTER_Z) return 0;
  if (end - at !== OFFSET_LENGTH || bytes[at + 3] !== COLON) return Number.NaN;
  const seconds = twoDigits(bytes, at + 1, 13) * 3600 + twoDigits(bytes, at + 4, 59) * 60;
  if (sign === PLUS) return seconds;
  return sign === MINUS ? -seconds : Number.NaN;
}

function twoDigits(bytes: Uint8Array, at: number, max: number): number {
  const value = (bytes[at]! - ZERO) * 10 + bytes[at + 1]! - ZERO;
  return isDigit(bytes[at]!) && isDigit(bytes[at + 1]!) && value <= max ? value : Number.NaN;
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9;
}
