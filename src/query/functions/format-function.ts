/**
 * `format`, which fills a template in the notation of Java's Formatter:
 *
 *   % [position$ or <] [flags] [width] [.precision] conversion
 *
 * The arguments have different types, so each arrives as a string that starts with a letter for its
 * type (analyse/functions/string.ts).
 */
import { withPatternCache } from '../../base/text/pattern-cache.ts';
import { printDate } from './date-pattern.ts';
import { jodaPattern } from './date-pattern-joda.ts';
import { defineFunctions } from './define-functions.ts';
import { formatDouble } from './format-double.ts';
import { formatTimestamp } from './format-time.ts';

/** The longest result, and so also the largest width and precision. */
const FORMATTED_LENGTH_MAX = 65_536;

const SPECIFIER = /%(?:(\d+)\$)?([-#+ 0,(<]*)(\d+)?(?:\.(\d+))?([tT]?.?)/gs;
const DAY_NANOS = 86_400_000_000_000n;

interface Specifier {
  readonly flags: string;
  readonly width: number;
  readonly precision: number | undefined;
  readonly conversion: string;
}

/** The letters after `%t`, as patterns of format_datetime. */
const TIME_PATTERNS: Readonly<Record<string, string>> = {
  Y: 'yyyy',
  y: 'yy',
  m: 'MM',
  d: 'dd',
  e: 'd',
  j: 'DDD',
  F: 'yyyy-MM-dd',
  D: 'MM/dd/yy',
  B: 'MMMM',
  b: 'MMM',
  h: 'MMM',
  A: 'EEEE',
  a: 'EEE',
  H: 'HH',
  k: 'H',
  I: 'hh',
  l: 'h',
  M: 'mm',
  S: 'ss',
  L: 'SSS',
  N: 'SSSSSSSSS',
  p: 'a',
  R: 'HH:mm',
  T: 'HH:mm:ss',
  r: 'hh:mm:ss a',
};
const timePattern = withPatternCache(jodaPattern);

function format(template: string, args: readonly (string | null)[]): string {
  let [next, previous, length] = [0, -1, template.length];
  return template.replace(SPECIFIER, (whole, position, flags, width, precision, conversion) => {
    const fail = (why: string): never => {
      throw new Error(`Invalid format string: ${template} (${why})`);
    };
    if (conversion === '%' || conversion === 'n') return conversion === 'n' ? '\n' : '%';
    previous = flags.includes('<') ? previous : position ? Number(position) - 1 : next++;
    const value = args[previous];
    if (value === undefined) return fail(`${whole} has no argument`);
    const digits = precision === undefined ? undefined : Number(precision);
    const specifier = { flags, width: Number(width ?? 0), precision: digits, conversion };
    if (Math.max(specifier.width, digits ?? 0) > FORMATTED_LENGTH_MAX) throw tooLong();
    const text = converted(value, specifier) ?? fail(`${whole} does not fit its argument`);
    const cased = /^[SBXEGT]/.test(conversion) ? text.toUpperCase() : text;
    length += Math.max(cased.length, specifier.width);
    if (length > FORMATTED_LENGTH_MAX) throw tooLong();
    return flags.includes('-') ? cased.padEnd(specifier.width) : cased.padStart(specifier.width);
  });
}

function tooLong(): Error {
  return new Error(`The result of format must not exceed ${FORMATTED_LENGTH_MAX} characters`);
}

/** Returns undefined if the conversion is unknown, or not for the type of the value. */
function converted(value: string | null, specifier: Specifier): string | undefined {
  const { precision, conversion } = specifier;
  if (!/^(?:[sSbBdoxXeEfgG]|[tT].)$/.test(conversion)) return undefined;
  const kind = conversion[0]!.toLowerCase();
  if (kind === 'b') return String(value !== null && value !== 'bfalse').slice(0, precision);
  if (value === null) return 'null';
  const [type, text] = [value[0]!, value.slice(1)];
  if (kind === 's') return plainText(type, text).slice(0, precision);
  if (kind === 't') return timeText(type, text, conversion[1]!);
  if ('efg'.includes(kind)) return type === 'd' ? doubleText(doubleOf(text), specifier) : undefined;
  return type === 'i' && precision === undefined ? integerText(BigInt(text), specifier) : undefined;
}

function doubleOf(text: string): number {
  return Number(text.replace('inf', 'Infinity'));
}

function plainText(type: string, text: string): string {
  if (type === 'd') return formatDouble(doubleOf(text));
  if (type !== 't' && type !== 'D') return text;
  const [date = '', clock = ''] = formatTimestamp(nanosOf(type, text)).split(' ');
  // Java writes fractions in groups of three digits, and omits seconds that are zero.
  return type === 'D' ? date : `${date}T${clock.replace(/(?::00\.0{9}|\.0{9}|(?:000)+)$/, '')}`;
}

function nanosOf(type: string, text: string): bigint {
  return BigInt(text) * (type === 'D' ? DAY_NANOS : 1n);
}

function timeText(type: string, text: string, letter: string): string | undefined {
  const pattern = TIME_PATTERNS[letter];
  if (pattern === undefined || (type !== 't' && type !== 'D')) return undefined;
  const printed = printDate(timePattern(pattern), nanosOf(type, text));
  return letter === 'p' ? printed.toLowerCase() : printed;
}

function integerText(value: bigint, specifier: Specifier): string {
  const { conversion, flags, width } = specifier;
  if (conversion === 'd') return signed(value < 0n, String(value).replace('-', ''), specifier);
  const digits = BigInt.asUintN(64, value).toString(conversion === 'o' ? 8 : 16);
  const prefix = flags.includes('#') ? (conversion === 'o' ? '0' : '0x') : '';
  return prefix + (flags.includes('0') ? digits.padStart(width - prefix.length, '0') : digits);
}

function doubleText(value: number, specifier: Specifier): string {
  const { conversion, precision = 6 } = specifier;
  if (Number.isNaN(value)) return 'NaN';
  const isNegative = value < 0 || Object.is(value, -0);
  const magnitude = Math.abs(value);
  if (!Number.isFinite(value)) return signed(isNegative, 'Infinity', { ...specifier, width: 0 });
  const kind = conversion.toLowerCase();
  if (kind === 'f') return signed(isNegative, fixed(magnitude, precision), specifier);
  const digits = kind === 'e' ? precision + 1 : Math.max(1, precision);
  const { mantissa, exponent } = scientific(magnitude, digits);
  if (kind === 'g' && exponent >= -4 && exponent < digits)
    return signed(isNegative, fixed(magnitude, digits - exponent - 1), specifier);
  const power = `e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`;
  return signed(isNegative, withPoint(mantissa, digits - 1) + power, specifier);
}

/** Multiplies by a power of ten and rounds half up. Java rounds the shortest decimal digits. */
function scaled(value: number, power: number): string {
  const [mantissa = '', exponent = ''] = value.toExponential().split('e');
  const digits = mantissa.replace('.', '');
  const kept = Number(exponent) + 1 + power;
  if (kept < 0 || value === 0) return '0';
  if (kept >= digits.length) return digits.padEnd(kept, '0');
  return String(BigInt(digits.slice(0, kept)) + (digits[kept]! >= '5' ? 1n : 0n));
}

function fixed(value: number, decimals: number): string {
  return withPoint(scaled(value, decimals), decimals);
}

function scientific(value: number, digits: number) {
  const exponent = Number(value.toExponential().split('e')[1]);
  const mantissa = scaled(value, digits - 1 - exponent);
  // Rounding 9.99 up adds a digit.
  const isCarried = mantissa.length > digits;
  return { mantissa: mantissa.slice(0, digits), exponent: exponent + Number(isCarried) };
}

function withPoint(digits: string, decimals: number): string {
  const padded = digits.padStart(decimals + 1, '0');
  return decimals === 0 ? padded : `${padded.slice(0, -decimals)}.${padded.slice(-decimals)}`;
}

function signed(isNegative: boolean, digits: string, { flags, width }: Specifier): string {
  const grouped = flags.includes(',')
    ? digits.replace(/^\d+/, (whole) => BigInt(whole).toLocaleString('en-US'))
    : digits;
  const negative = flags.includes('(') ? ['(', ')'] : ['-'];
  const [before = '', after = ''] = isNegative ? negative : (/[+ ]/.exec(flags) ?? []);
  const least = flags.includes('0') ? width - before.length - after.length : 0;
  return before + grouped.padStart(least, '0') + after;
}

export const formatFunctions = defineFunctions({
  'fn_format(varchar, varchar[]) -> varchar': format,
});
