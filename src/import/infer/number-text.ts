/**
 * Normalises numbers from human and spreadsheet notation to plain decimal strings.
 *
 *   1234.5  1,234.5  1 234.5  1'234.5     with a decimal point
 *   1234,5  1.234,5  1 234,5              with a decimal comma
 *   −12.5  (12.5)  12.5-                  negative ones
 *   1.2E+03  1,2E+03                      the mark before an exponent is always that of decimals
 *
 * `1.234` is valid with either decimal separator but means different numbers. So the separator is a
 * parameter, and a caller that does not know it compares both results. The result is a string, so
 * no digits are lost.
 */

export type DecimalMark = '.' | ',';

const PLAIN = /^-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?$/;

const NUMBERS: Readonly<Record<DecimalMark, RegExp>> = {
  '.': numberPattern(/[, '’_]/, /\./),
  ',': numberPattern(/[. '’_]/, /,/),
};

/** A grouped number never starts with a zero, so `0.123` can only have a decimal point. */
function numberPattern(group: RegExp, decimal: RegExp): RegExp {
  const whole = `[1-9][0-9]{0,2}(?:(${group.source})[0-9]{3})(?:\\2[0-9]{3})*|[0-9]+`;
  return new RegExp(`^(${whole})?(?:${decimal.source}([0-9]*))?$`);
}

const WITH_EXPONENT = /^([0-9]*)(?:[.,]([0-9]*))?[eE]([+-]?[0-9]{1,3})$/;

/** Larger exponents are not expanded, because the string would become too long. */
const EXPONENT_MAX = 30;

/** Spreadsheets display six digits of a long number, and save only the displayed digits. */
const DIGITS_SHOWN = 6;

/** Unicode variants of thousands-separating spaces, minus signs and digits (full-width). */
const SPACES = /[\u00a0\u2009\u202f]/g;
const MINUS_SIGNS = /^[\u2212\u2013\ufe63\uff0d]/;
const FULL_WIDTH = /[\uff0b-\uff19]/g;
const UNUSUAL = /[\u00a0-\uffff]/;

/**
 * Returns the number with a decimal point and no thousands separators, or undefined if the text is
 * not a number with this decimal mark.
 */
export function readNumber(text: string, mark: DecimalMark = '.'): string | undefined {
  if (PLAIN.test(text) && (mark === '.' || !text.includes('.'))) return text;
  const { digits, isNegative } = withoutSign(UNUSUAL.test(text) ? usual(text) : text);
  const sign = isNegative ? '-' : '';
  const [, mantissa = '', decimals = '', exponent] = WITH_EXPONENT.exec(digits) ?? [];
  if (exponent !== undefined) {
    if (mantissa === '' && decimals === '') return undefined;
    return sign + withoutExponent(plainInteger(mantissa), decimals, Number(exponent));
  }
  const [found, whole = '', , fraction = ''] = NUMBERS[mark].exec(digits) ?? [];
  if (found === undefined || (whole === '' && fraction === '')) return undefined;
  return `${sign}${plainInteger(whole)}${fraction === '' ? '' : `.${fraction}`}`;
}

/** A double holds this many digits exactly, so dividing them by a power of ten rounds only once. */
const EXACT_DIGITS = 15;
const [MINUS, POINT, ZERO] = [0x2d, 0x2e, 0x30];

/** Returns the value of a short number whose point can only be a decimal point, and otherwise NaN. */
export function shortDecimal(text: string): number {
  const { length } = text;
  const first = text.charCodeAt(0) === MINUS ? 1 : 0;
  if (length - first > EXACT_DIGITS + 1) return Number.NaN;
  let digits = 0;
  let scale = 1;
  let point = 0;
  for (let at = first; at < length; at++) {
    const code = text.charCodeAt(at);
    if (code >= ZERO && code <= ZERO + 9) {
      digits = 10 * digits + code - ZERO;
      if (point > 0) scale *= 10;
    } else if (code === POINT && point === 0 && at > first) point = at;
    else return Number.NaN;
  }
  const isCertain = text.charCodeAt(first) === ZERO ? point === first + 1 : scale !== 1000;
  return isCertain && scale > 1 ? (first === 0 ? digits : -digits) / scale : Number.NaN;
}

/** Returns the value of up to 15 digits without a sign or a leading zero, and otherwise -1. */
export function shortInteger(text: string): number {
  const { length } = text;
  if (length === 0 || length > EXACT_DIGITS || (length > 1 && text.charCodeAt(0) === ZERO))
    return -1;
  let value = 0;
  for (let at = 0; at < length; at++) {
    const digit = text.charCodeAt(at) - ZERO;
    if (digit < 0 || digit > 9) return -1;
    value = 10 * value + digit;
  }
  return value;
}

/** Whether a number has an exponent and so few digits that a spreadsheet may have truncated it. */
export function mayLackDigits(text: string): boolean {
  const [mantissa = '', exponent] = text.split(/[eE]/);
  return exponent !== undefined && mantissa.replace(/[^0-9]/g, '').length <= DIGITS_SHOWN;
}

function plainInteger(digits: string): string {
  return digits.replace(/[^0-9]/g, '').replace(/^0+(?=[0-9])/, '') || '0';
}

/** Expands the exponent by moving the decimal point in the string, so that no digit is lost. */
function withoutExponent(integer: string, fraction: string, exponent: number): string {
  if (Math.abs(exponent) > EXPONENT_MAX) return `${integer}.${fraction || '0'}e${exponent}`;
  const digits = (integer + fraction).padEnd(integer.length + exponent, '0');
  const point = integer.length + exponent;
  const padded = point < 1 ? digits.padStart(digits.length + 1 - point, '0') : digits;
  const cut = Math.max(1, point);
  const whole = padded.slice(0, cut).replace(/^0+(?=[0-9])/, '');
  const rest = padded.slice(cut);
  return rest === '' ? whole : `${whole}.${rest}`;
}

function usual(text: string): string {
  return text
    .replace(SPACES, ' ')
    .replace(MINUS_SIGNS, '-')
    .replace(FULL_WIDTH, (digit) => String.fromCharCode(digit.charCodeAt(0) - 0xfee0));
}

function withoutSign(text: string): { readonly digits: string; readonly isNegative: boolean } {
  if (text.startsWith('-')) return { digits: text.slice(1).trimStart(), isNegative: true };
  if (text.startsWith('+')) return { digits: text.slice(1), isNegative: false };
  if (text.endsWith('-')) return { digits: text.slice(0, -1).trimEnd(), isNegative: true };
  const inBrackets = /^\((.*)\)$/.exec(text)?.[1];
  return { digits: inBrackets ?? text, isNegative: inBrackets !== undefined };
}

const LARGEST = '9223372036854775807';
const SMALLEST = '9223372036854775808';

/**
 * Converts a result of readNumber() to a 64-bit integer string. Returns undefined if it has a
 * non-zero fraction or is out of range.
 */
export function toInteger(number: string): string | undefined {
  const [, digits = '', size = ''] = /^(-?([0-9]+))(?:\.0*)?$/.exec(number) ?? [];
  if (digits === '' || size.length > LARGEST.length) return undefined;
  const most = digits.startsWith('-') ? SMALLEST : LARGEST;
  return size.length < most.length || size <= most ? digits : undefined;
}
