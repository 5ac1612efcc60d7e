/**
 * Converts a cell's text to the string that WriteRecords expects for a given type. Timestamps
 * become nanoseconds.
 */
import { assertNever } from '../base/assert.ts';
import type { StoredType } from '../base/types.ts';
import { wholeTime } from './clock-column.ts';
import { isMissing, isMissingNumber, SHEET_DAYS } from './column-profile.ts';
import type { TimeFormat } from './mapping.ts';
import { type DecimalMark, mayLackDigits, readNumber, toInteger } from './number-text.ts';
import {
  inZone,
  type ParsedWallClock,
  type ReadTime,
  type RowTime,
  readWallClockTime,
} from './time-text.ts';
import type { TimeZone } from './time-zone.ts';

/**
 * The value, null for a missing value, or an error phrase that follows the quoted text in a
 * message.
 */
export type CellValue = string | null | { readonly fault: string };
export type CellReader = (text: string) => CellValue;

export interface CellStyle {
  readonly decimal: DecimalMark;
  readonly zone: TimeZone;
  readonly isExact: boolean;
  /** Extra strings and numbers to treat as missing, in addition to the built-in ones. */
  readonly missing?: readonly string[] | undefined;
}

const WORDS: ReadonlyMap<string, string> = new Map([
  ...'true t yes y on 1 wahr ja'.split(' ').map((word) => [word, 'true'] as const),
  ...'false f no n off 0 falsch nein'.split(' ').map((word) => [word, 'false'] as const),
]);

/** The number of fractional-second digits in each unit. */
const UNIT_DIGITS = { s: 0, ms: 3, us: 6, ns: 9 } as const;

const PLAIN_UNITS = /^[1-9]\d*$/;
/** The zeros to append to convert a unit to nanoseconds, by the unit's fractional digits. */
const ZEROS: Readonly<Record<number, string>> = {
  0: '000000000',
  3: '000000',
  6: '000',
  9: '',
};

const LOOKALIKES = /[\u0300-\u036f\u00a0\u202f]/;
const NO_BREAK_SPACES = /[\u00a0\u202f]/g;
const PADDED = /^\s|[\s\0]$/;
const PADDING = /^\s+|[\s\0]+$/g;

export function cellReader(type: StoredType, format: TimeFormat, style: CellStyle): CellReader {
  const { missing = [], isExact } = style;
  if (type === 'varchar') return withoutMarks(isExact ? (text) => text : readText, missing);
  const read = valueReader(type, format, style);
  const values = withoutMarks((text) => (isMissingNumber(text) ? null : read(text)), missing);
  const numbers = new Set(missing.flatMap((mark) => readNumber(mark, '.') ?? []).map(Number));
  if (numbers.size === 0 || (type !== 'double' && type !== 'bigint')) return values;
  return (text) => {
    const value = values(text);
    return typeof value === 'string' && numbers.has(Number(value)) ? null : value;
  };
}

function withoutMarks(read: CellReader, missing: readonly string[]): CellReader {
  if (missing.length === 0) return read;
  const marks = new Set(missing.map((mark) => mark.toLowerCase()));
  return (text) => (marks.has(text.trim().toLowerCase()) ? null : read(text));
}

function valueReader(
  type: Exclude<StoredType, 'varchar'>,
  format: TimeFormat,
  style: CellStyle,
): CellReader {
  const { decimal } = style;
  switch (type) {
    case 'double':
      return (text) => {
        const number = readNumber(text, decimal);
        if (number === undefined) return { fault: notANumber(text, decimal) };
        return Number.isFinite(Number(number)) ? number : { fault: 'is too large a number' };
      };
    case 'bigint':
      return (text) => {
        const number = readNumber(text, decimal);
        if (number === undefined) return { fault: notANumber(text, decimal) };
        return toInteger(number) ?? { fault: 'is not a whole number of 64 bits' };
      };
    case 'boolean':
      return (text) => WORDS.get(text.toLowerCase()) ?? { fault: 'is neither true nor false' };
    case 'timestamp':
      return timeReader(format, style);
    default:
      return assertNever(type);
  }
}

/** Parses a timestamp in any format. An ambiguous local time resolves to the earlier instant. */
function timeReader(format: TimeFormat, style: CellStyle): CellReader {
  const read = shownReader(format, style);
  return (text) => {
    const time = read(text);
    return asValue('seconds' in time ? inZone(time, style.zone) : time);
  };
}

/** Parses a wall-clock time without applying a time zone. */
export function shownReader(
  format: TimeFormat,
  { decimal }: Pick<CellStyle, 'decimal'>,
): (text: string) => RowTime {
  // Timestamps may use a different decimal mark than measures. For Excel days it is unambiguous.
  const other = decimal === '.' ? ',' : '.';
  if (format === 'excel') {
    return (text) => readSheetTime(readNumber(text, decimal) ?? readNumber(text, other));
  }
  if (format === 's' || format === 'ms' || format === 'us' || format === 'ns') {
    return (text) => readUnits(text, decimal, UNIT_DIGITS[format]);
  }
  const order = format === 'iso' ? undefined : format;
  return (text) => readWallClockTime(text, order);
}

function asValue(read: ReadTime): CellValue {
  return 'nanos' in read ? read.nanos : read;
}

function readText(written: string): CellValue {
  // Exports of fixed-width columns pad strings with spaces or NUL characters.
  const text = PADDED.test(written) ? written.replace(PADDING, '') : written;
  if (isMissing(text)) return null;
  // Normalises no-break spaces and combining accents, so that identical-looking values are equal.
  if (!LOOKALIKES.test(text)) return text;
  return text.normalize('NFC').replace(NO_BREAK_SPACES, ' ');
}

function notANumber(text: string, decimal: DecimalMark): string {
  const other = decimal === '.' ? ',' : '.';
  if (/^[-+]?inf(?:inity)?$|^∞$/i.test(text)) return 'cannot be stored: numbers have to be finite';
  if (readNumber(text, other) === undefined) return 'is not a number';
  return `is not a number with a decimal ${decimal === '.' ? 'point' : 'comma'}`;
}

function readUnits(text: string, decimal: DecimalMark, digits: number): ReadTime {
  if (PLAIN_UNITS.test(text)) return { nanos: text + ZEROS[digits] };
  const number = readNumber(text, decimal);
  if (number === undefined) return { fault: 'is not a number, as times are in this column' };
  if (mayLackDigits(text)) {
    return { fault: 'has lost digits, as a spreadsheet does when it saves long numbers' };
  }
  const [, whole = '', fraction = ''] = /^(\d+)(?:\.(\d+))?$/.exec(number) ?? [];
  if (whole === '') return { fault: 'is before 1970' };
  const missing = 9 - digits;
  const nanos = `${whole}${fraction.slice(0, missing).padEnd(missing, '0')}`;
  return { nanos: nanos.replace(/^0+(?=\d)/, '') };
}

const MS_PER_DAY = 86_400_000;

function readSheetTime(number: string | undefined): ParsedWallClock {
  if (number === undefined) return { fault: 'is not a number of days' };
  const decimals = number.split('.')[1]?.length ?? 0;
  const ms = wholeTime((Number(number) - SHEET_DAYS.from) * MS_PER_DAY, decimals);
  const seconds = Math.floor(ms / 1000);
  return { seconds, fraction: String(ms - seconds * 1000).padStart(3, '0') };
}
