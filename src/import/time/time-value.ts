/** Converts a cell's text to a timestamp, given the format of its column. */

import type { TimeZone } from '../../base/time/time-zone.ts';
import { SHEET_DAYS } from '../infer/column-profile.ts';
import { type DecimalMark, mayLackDigits, readNumber } from '../infer/number-text.ts';
import { wholeTime } from './clock-column.ts';
import type { HyphenMeaning } from './time-interval.ts';
import type { TimeFormat } from './time-mapping.ts';
import {
  checkedNanos,
  inZone,
  type ParsedWallClock,
  type ReadTime,
  type RowTime,
  readWallClockTime,
} from './time-text.ts';

interface TimeStyle {
  readonly decimal: DecimalMark;
  readonly zone: TimeZone;
}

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

/** Parses a timestamp in any format. An ambiguous local time resolves to the earlier instant. */
export function timeReader(
  format: TimeFormat,
  style: TimeStyle,
): (text: string) => string | { readonly fault: string } {
  const read = wallClockReader(format, style);
  return (text) => {
    const time = read(text);
    return asValue('seconds' in time ? inZone(time, style.zone) : time);
  };
}

/** Parses a wall-clock time without applying a time zone. */
export function wallClockReader(
  format: TimeFormat,
  { decimal }: Pick<TimeStyle, 'decimal'>,
  hyphen?: HyphenMeaning,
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
  return (text) => readWallClockTime(text, order, hyphen);
}

function asValue(read: ReadTime): string | { readonly fault: string } {
  return 'nanos' in read ? read.nanos : read;
}

function readUnits(text: string, decimal: DecimalMark, digits: number): ReadTime {
  if (PLAIN_UNITS.test(text)) return { nanos: text + ZEROS[digits] };
  const number = readNumber(text, decimal);
  if (number === undefined) return { fault: 'is not a number, as times are in this column' };
  if (mayLackDigits(text)) {
    return { fault: 'has lost digits, as a spreadsheet does when it saves long numbers' };
  }
  const [, whole, fraction = ''] = /^(-?\d{1,30})(?:\.(\d+))?$/.exec(number) ?? [];
  if (whole === undefined) return { fault: 'is not a time' };
  const missing = 9 - digits;
  return checkedNanos(BigInt(`${whole}${fraction.slice(0, missing).padEnd(missing, '0')}`));
}

const MS_PER_DAY = 86_400_000;

function readSheetTime(number: string | undefined): ParsedWallClock {
  if (number === undefined) return { fault: 'is not a number of days' };
  const decimals = number.split('.')[1]?.length ?? 0;
  const serial = Number(number);
  if (serial >= 0 && serial < 1) return { fault: 'has no date' };
  // Excel counts 29 February 1900, which did not exist.
  const days = serial >= 1 && serial < 60 ? serial + 1 : serial;
  const ms = wholeTime((days - SHEET_DAYS.from) * MS_PER_DAY, decimals);
  const seconds = Math.floor(ms / 1000);
  return { seconds, fraction: String(ms - seconds * 1000).padStart(3, '0') };
}
