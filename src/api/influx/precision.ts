/** The unit of a request's timestamps, as factors to nanoseconds that are at most 10^9. */
import { validation } from '../../base/errors.ts';

export interface Precision {
  readonly factor: number;
  /** A second factor: an hour has more nanoseconds than one step of 64-bit arithmetic takes. */
  readonly secondFactor: number;
  /** Whether the unit of each timestamp is guessed from its size. */
  readonly isGuessed?: true;
}

const NANOSECONDS: Precision = { factor: 1, secondFactor: 1 };
const MICROSECONDS: Precision = { factor: 1e3, secondFactor: 1 };
const MILLISECONDS: Precision = { factor: 1e6, secondFactor: 1 };
const SECONDS: Precision = { factor: 1e9, secondFactor: 1 };

const PRECISIONS: ReadonlyMap<string, Precision> = new Map([
  ['ns', NANOSECONDS],
  ['n', NANOSECONDS],
  ['nanosecond', NANOSECONDS],
  ['us', MICROSECONDS],
  ['u', MICROSECONDS],
  ['microsecond', MICROSECONDS],
  ['ms', MILLISECONDS],
  ['millisecond', MILLISECONDS],
  ['s', SECONDS],
  ['second', SECONDS],
  ['m', { factor: 60, secondFactor: 1e9 }],
  ['h', { factor: 3600, secondFactor: 1e9 }],
  ['auto', { ...NANOSECONDS, isGuessed: true }],
]);

/** The unit that the URL names, or else `byDefault`. Throws ValidationException. */
export function precisionOf(query: URLSearchParams, byDefault = 'ns'): Precision {
  const name = query.get('precision') || byDefault;
  const precision = PRECISIONS.get(name);
  if (precision !== undefined) return precision;
  const known = [...PRECISIONS.keys()].join(', ');
  throw validation(`The precision must be one of ${known}, not '${name.slice(0, 20)}'.`);
}

/** Infers the unit as InfluxDB 3 does: each unit covers times up to the year 2128. */
export function guessedPrecision(timestamp: number): Precision {
  const size = Math.abs(timestamp);
  if (size < 5e9) return SECONDS;
  if (size < 5e12) return MILLISECONDS;
  return size < 5e15 ? MICROSECONDS : NANOSECONDS;
}

/** The default time for lines without one, at the same precision as the others. */
export function cutTo({ factor, secondFactor }: Precision, nanos: bigint): bigint {
  const unit = BigInt(factor) * BigInt(secondFactor);
  return nanos - (nanos % unit);
}
