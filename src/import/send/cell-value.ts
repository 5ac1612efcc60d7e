/**
 * Converts a cell's text to the string that WriteRecords expects for a given type. Timestamps
 * become nanoseconds.
 */
import { assertNever } from '../../base/assert.ts';
import type { TimeZone } from '../../base/time/time-zone.ts';
import type { StoredType } from '../../base/types.ts';
import { isMissing, isMissingNumber } from '../infer/column-profile.ts';
import { type DecimalMark, readNumber, toInteger } from '../infer/number-text.ts';
import { splitQuantity } from '../infer/quantity-text.ts';
import type { TimeFormat } from '../time/time-mapping.ts';
import { timeReader } from '../time/time-value.ts';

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
  /** Built-in markers that are ordinary values. */
  readonly notMissing?: readonly string[] | undefined;
  /** The unit that is removed from numbers. */
  readonly unit?: string | undefined;
}

const WORDS: ReadonlyMap<string, string> = new Map([
  ...'true t yes y on 1 wahr ja'.split(' ').map((word) => [word, 'true'] as const),
  ...'false f no n off 0 falsch nein'.split(' ').map((word) => [word, 'false'] as const),
]);

const LOOKALIKES = /[\u0300-\u036f\u00a0\u202f]/;
const NO_BREAK_SPACES = /[\u00a0\u202f]/g;
const PADDED = /^\s|[\s\0]$/;
const PADDING = /^\s+|[\s\0]+$/g;

export function cellReader(type: StoredType, format: TimeFormat, style: CellStyle): CellReader {
  const { missing = [], notMissing = [], isExact, unit } = style;
  const kept = new Set(notMissing.map((marker) => marker.toLowerCase()));
  const isKept = (text: string) => kept.has(text.trim().toLowerCase());
  if (type === 'varchar') {
    if (isExact) return withoutMarks((text) => text, missing);
    if (kept.size === 0) return withoutMarks(readText, missing);
    return withoutMarks((text) => readText(text) ?? (isKept(text) ? text.trim() : null), missing);
  }
  const plain = valueReader(type, format, style);
  const read = unit === undefined ? plain : withoutUnit(plain, unit);
  const values = withoutMarks(
    (text) => (isMissingNumber(text) && !isKept(text) ? null : read(text)),
    missing,
  );
  const numbers = new Set(
    missing.flatMap((mark) => readNumber(mark, '.') ?? readNumber(mark, ',') ?? []).map(Number),
  );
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

function withoutUnit(read: CellReader, unit: string): CellReader {
  return (text) => {
    const quantity = splitQuantity(text);
    if (quantity === undefined) return read(text);
    return quantity.unit === unit ? read(quantity.amount) : { fault: `is not in ${unit}` };
  };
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
        if (number === undefined) return nonFinite(text) ?? { fault: notANumber(text, decimal) };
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

function readText(written: string): CellValue {
  // Exports of fixed-width columns pad strings with spaces or NUL characters.
  const text = PADDED.test(written) ? written.replace(PADDING, '') : written;
  if (isMissing(text)) return null;
  // Normalises no-break spaces and combining accents, so that identical-looking values are equal.
  if (!LOOKALIKES.test(text)) return text;
  return text.normalize('NFC').replace(NO_BREAK_SPACES, ' ');
}

/** `NaN` gets here only if it is declared not to mean a missing value. */
function nonFinite(text: string): string | undefined {
  if (/^nan$/i.test(text)) return 'NaN';
  if (!/^[-+]?(?:inf|infinity|∞)$/i.test(text)) return undefined;
  return text.startsWith('-') ? '-Infinity' : 'Infinity';
}

function notANumber(text: string, decimal: DecimalMark): string {
  const other = decimal === '.' ? ',' : '.';
  if (readNumber(text, other) === undefined) return 'is not a number';
  return `is not a number with a decimal ${decimal === '.' ? 'point' : 'comma'}`;
}
