/**
 * Splits a cell such as `12 ms`, `45%` or `€ 3,50` into its number and its unit. Units are never
 * converted, so `45%` is 45.
 */
import { readNumber } from './number-text.ts';

export interface Quantity {
  /** The number as it is written, with its sign. */
  readonly amount: string;
  readonly unit: string;
  /** False if the cell could also be a label, such as `3A` or `1 North`. */
  readonly isCertain: boolean;
}

const QUANTITY_CHARS_MAX = 40;
const AMOUNT = String.raw`[-+−]?[.,]?\d(?:[\d.,'’\s]*\d)?`;
const CURRENCY = String.raw`[A-Z]{0,2}\p{Sc}|(?:EUR|USD|GBP|CHF|JPY|CNY|CAD|AUD|SEK|NOK|DKK|PLN)`;
const PREFIXED = new RegExp(String.raw`^([-+−]?)(${CURRENCY})\s?(${AMOUNT})$`, 'u');
const SUFFIXED = new RegExp(
  String.raw`^(${AMOUNT})(\s?)(°\s?[CFK]|[\p{L}\p{Sc}%‰°℃℉][\p{L}\p{Sc}%°²³/·()]{0,11}[23]?)$`,
  'u',
);
const SYMBOL = /[\p{Sc}%‰°℃℉²³]|.\/[a-z]/u;
const UNIT = new RegExp(
  `^(?:${CURRENCY}|[nµμumkKMGT]?(?:s|m|g|l|L|A|Ah|V|VA|var|varh|W|Wh|Wp|J|Hz|Pa|bar|Ω|bps|bit)|` +
    '[kKMGTP]i?B|B|bytes?|secs?|mins?|h|hours?|d|days?|cm|ft|in|mi|mph|kn|kt|t|lbs?|hPa|psi|' +
    'inHg|mmHg|ppm|ppb|rpm|bpm|fps|dB[Am]?|lx|lux|K|C|F|N|Nm|k?cal|m3|ct|kr|zł|pcs)$',
  'u',
);

export function splitQuantity(text: string): Quantity | undefined {
  if (text.length > QUANTITY_CHARS_MAX) return undefined;
  // Accountants put negative amounts in parentheses.
  const isNegative = text.startsWith('(') && text.endsWith(')');
  const found = split(isNegative ? text.slice(1, -1) : text);
  if (found === undefined) return undefined;
  const amount = isNegative ? `-${found.amount}` : found.amount;
  const isNumber = (readNumber(amount, '.') ?? readNumber(amount, ',')) !== undefined;
  return isNumber ? { amount, unit: found.unit, isCertain: found.isCertain } : undefined;
}

function split(text: string): Quantity | undefined {
  const prefixed = PREFIXED.exec(text);
  if (prefixed !== null) {
    const [, sign = '', unit = '', amount = ''] = prefixed;
    return { amount: sign + amount, unit, isCertain: true };
  }
  const [, amount, space, written = ''] = SUFFIXED.exec(text) ?? [];
  if (amount === undefined) return undefined;
  const unit = written.replace(/\s/, '');
  const isKnown = UNIT.test(unit);
  const isSpaced = space !== '';
  const isCertain =
    SYMBOL.test(unit) ||
    (isKnown && (isSpaced || unit.length > 1 || unit === 'V' || unit === 'W')) ||
    ((isKnown || isSpaced) && /[.,]/.test(amount));
  return { amount, unit, isCertain };
}
