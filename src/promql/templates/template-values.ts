/** The values that templates compute with, and their text as Go's package fmt writes it. */
import { validation } from '../../base/errors.ts';
import { ALERT_TEXT_CHARS_MAX } from '../../base/limits/alerts.ts';

/** A number is a float64 and a bigint an integer. A map also stands for a structure with fields. */
export type Value =
  string | number | bigint | boolean | undefined | readonly Value[] | ReadonlyMap<string, Value>;

const VERB = /%([-+ 0#]*)(\d*)(?:\.(\d*))?(.)/gs;
/** JavaScript writes at most this many exact digits of a number. */
const DIGITS_MAX = 100;

export function isMap(value: Value): value is ReadonlyMap<string, Value> {
  return value instanceof Map;
}

export function isList(value: Value): value is readonly Value[] {
  return Array.isArray(value);
}

export function sortedEntries(map: ReadonlyMap<string, Value>): readonly [string, Value][] {
  return [...map].sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Empty values count as false. */
export function isTrue(value: Value): boolean {
  if (isMap(value)) return value.size > 0;
  if (isList(value)) return value.length > 0;
  return typeof value === 'number' ? value !== 0 : Boolean(value);
}

export function textOf(value: Value): string {
  if (typeof value === 'number') return floatText(value, 'g');
  if (isList(value)) return `[${value.map(textOf).join(' ')}]`;
  if (!isMap(value)) return value === undefined ? '<no value>' : String(value);
  const entries = sortedEntries(value).map(([name, each]) => `${name}:${textOf(each)}`);
  return `map[${entries.join(' ')}]`;
}

/** Formats the arguments like Go's Sprintf, with the verbs that apply to strings and numbers. */
export function sprintf(format: string, ...args: readonly Value[]): string {
  let next = 0;
  const replace = (
    _: string,
    flags: string,
    width: string,
    digits: string | undefined,
    verb: string,
  ) => {
    if (verb === '%') return '%';
    if (next >= args.length) return `%!${verb}(MISSING)`;
    const precision = digits === undefined ? undefined : Number(digits);
    if (Number(width) > ALERT_TEXT_CHARS_MAX || (precision ?? 0) > ALERT_TEXT_CHARS_MAX)
      throw validation('a width in printf is too large');
    const value = args[next++];
    const text =
      formatted(value, verb, precision) ?? `%!${verb}(${typeName(value)}=${textOf(value)})`;
    return padded(text, {
      flags,
      width: Number(width),
      isNumber: /^-?\d/.test(text) && typeof value !== 'string',
    });
  };
  const text = format.replace(VERB, replace);
  const extra = args.slice(next).map((value) => `${typeName(value)}=${textOf(value)}`);
  return extra.length === 0 ? text : `${text}%!(EXTRA ${extra.join(', ')})`;
}

/** Returns undefined if the verb does not apply to the value. */
function formatted(value: Value, verb: string, precision: number | undefined): string | undefined {
  // Unlike Go, this accepts an integer too, because a column of SQL may be of either type.
  if (/[efg]/i.test(verb) && typeof value === 'bigint')
    return formatted(Number(value), verb, precision);
  if (typeof value === 'number') {
    if (!/[efgv]/i.test(verb)) return undefined;
    const text = floatText(value, verb === 'v' ? 'g' : verb.toLowerCase(), precision);
    return /[EG]/.test(verb) ? text.replace('e', 'E') : text;
  }
  if (typeof value === 'bigint') {
    if (verb === 'x') return value.toString(16);
    return verb === 'd' || verb === 'v' ? String(value) : undefined;
  }
  if (verb === 'q' && typeof value === 'string') return JSON.stringify(value);
  if (verb !== 'v' && verb !== (typeof value === 'boolean' ? 't' : 's')) return undefined;
  return [...textOf(value)].slice(0, precision).join('');
}

function padded(
  plain: string,
  { flags, width, isNumber }: { flags: string; width: number; isNumber: boolean },
): string {
  const plus = flags.includes('+') ? '+' : flags.includes(' ') ? ' ' : '';
  const sign = !isNumber ? '' : plain.startsWith('-') ? '-' : plus;
  const text = isNumber ? plain.replace(/^-/, '') : plain;
  const missing = Math.max(0, width - sign.length - [...text].length);
  if (flags.includes('-')) return sign + text + ' '.repeat(missing);
  return flags.includes('0') && !/^\+?(Inf|NaN)$/.test(text)
    ? sign + '0'.repeat(missing) + text
    : ' '.repeat(missing) + sign + text;
}

function typeName(value: Value): string {
  const names: Record<string, string> = { number: 'float64', bigint: 'int', boolean: 'bool' };
  return names[typeof value] ?? typeof value;
}

/** `form` is `e`, `f` or `g`. Without a precision, `g` has the fewest digits that identify the value. */
export function floatText(value: number, form: string, precision?: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
  if (value < 0 || Object.is(value, -0)) return `-${floatText(-value, form, precision)}`;
  if (form === 'f') return fixed(value, precision ?? 6);
  if (form === 'e') return exponential(rounded(value, (precision ?? 6) + 1));
  const count = precision === undefined ? undefined : Math.max(1, precision);
  const { digits: all, exponent } = count ? rounded(value, count) : split(value.toExponential());
  const digits = all.replace(/(?<=.)0+$/, '');
  if (exponent < -4 || exponent >= (count ?? 6)) return exponential({ digits, exponent });
  return positional({ digits, exponent }, Math.max(0, digits.length - 1 - exponent));
}

/** The number `d.ddd × 10^exponent`. */
interface Decimal {
  readonly digits: string;
  readonly exponent: number;
}

function split(text: string): Decimal {
  const [mantissa = '', exponent] = text.split('e');
  return { digits: mantissa.replace('.', ''), exponent: Number(exponent) };
}

/** Rounds to a number of digits. Go rounds a tie to the even digit, while toFixed() rounds it up. */
function rounded(value: number, count: number): Decimal {
  const { digits, exponent } = split(value.toExponential(DIGITS_MAX));
  if (count < 0) return { digits: '0', exponent: 0 };
  const kept = BigInt(`0${digits.slice(0, count).padEnd(count, '0')}`);
  const rest = digits.slice(count).replace(/0+$/, '');
  const isUp = rest > '5' || (rest === '5' && kept % 2n === 1n);
  const result = String(isUp ? kept + 1n : kept).padStart(count, '0');
  if (result.length <= count || !isUp) return { digits: result, exponent };
  return { digits: result.slice(0, Math.max(1, count)), exponent: exponent + 1 };
}

function fixed(value: number, decimals: number): string {
  const { exponent } = split(value.toExponential(DIGITS_MAX));
  return positional(rounded(value, exponent + 1 + decimals), decimals);
}

function positional({ digits, exponent }: Decimal, decimals: number): string {
  const whole = Math.max(1, exponent + 1);
  const all = ('0'.repeat(Math.max(0, -exponent)) + digits).padEnd(whole + decimals, '0');
  return decimals === 0
    ? all.slice(0, whole)
    : `${all.slice(0, whole)}.${all.slice(whole, whole + decimals)}`;
}

function exponential({ digits, exponent }: Decimal): string {
  const mantissa = digits.length > 1 ? `${digits[0]}.${digits.slice(1)}` : digits;
  return `${mantissa}e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`;
}
