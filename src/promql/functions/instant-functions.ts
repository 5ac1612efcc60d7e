/** Functions of a single sample. They return ABSENT to leave it out. */
import { ABSENT } from '../samples.ts';

export type InstantFunction = (value: number, first: number, second: number) => number;

const OF_MATH =
  `abs acos acosh asin asinh atan atanh ceil cos cosh exp floor log10 log2 sin sinh sqrt
  tan tanh`.split(/\s+/);

/** As in Go, an infinity takes precedence over NaN. */
const larger = (a: number, b: number) =>
  a === Infinity || b === Infinity ? Infinity : Math.max(a, b);
const smaller = (a: number, b: number) => -larger(-a, -b);

export const MATH_FUNCTIONS = new Map<string, InstantFunction>([
  ...OF_MATH.map((name) => [name, Math[name as 'abs']] as const),
  ['clamp', (value, min, max) => (max < min ? ABSENT : larger(min, smaller(max, value)))],
  ['clamp_max', smaller],
  ['clamp_min', larger],
  ['deg', (value) => (value * 180) / Math.PI],
  ['ln', Math.log],
  ['rad', (value) => (value * Math.PI) / 180],
  // The inverse of a decimal fraction is exact more often than the fraction.
  ['round', (value, unit) => Math.floor(value * (1 / unit) + 0.5) / (1 / unit)],
  ['sgn', Math.sign],
]);

function ofDate(part: (date: Date) => number): InstantFunction {
  return (seconds) => part(new Date(Math.trunc(seconds) * 1000));
}

/** Their argument is in seconds since 1970, and their results are in UTC. */
export const DATE_FUNCTIONS = new Map([
  ['day_of_month', ofDate((date) => date.getUTCDate())],
  ['day_of_week', ofDate((date) => date.getUTCDay())],
  ['day_of_year', ofDate((date) => (date.getTime() - date.setUTCMonth(0, 0)) / 86_400_000)],
  [
    'days_in_month',
    ofDate((date) => new Date(date.setUTCMonth(date.getUTCMonth() + 1, 0)).getUTCDate()),
  ],
  ['hour', ofDate((date) => date.getUTCHours())],
  ['minute', ofDate((date) => date.getUTCMinutes())],
  ['month', ofDate((date) => date.getUTCMonth() + 1)],
  ['year', ofDate((date) => date.getUTCFullYear())],
]);
