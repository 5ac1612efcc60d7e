/**
 * Time zones in SQL: their names and offsets, and conversions between instants and local times.
 */
import { floorDiv } from '../numbers/arithmetic.ts';
import { withPatternCache } from '../text/pattern-cache.ts';
import { checkedNanos } from './calendar.ts';
import { fixedZone, zoneNamed } from './zone-name.ts';

const SECOND = 1_000_000_000n;

export const zoneOf = withPatternCache((name) => {
  const zone = zoneNamed(name);
  if (zone === undefined) throw new Error(`'${name}' is not a valid time zone`);
  return zone;
});

/** Capitalised like `Asia/Kolkata`, which the runtime would rename to `Asia/Calcutta`. */
const REGION = /^[A-Z][a-z]+(\/[A-Z][a-z]+(_[A-Z][a-z]+)*)+$/;

/** The name as clients look it up, who mind its case and know no abbreviations. */
export const zoneName = withPatternCache((written) => {
  const { name } = zoneOf(written);
  if (/^(UTC$|[+-])/.test(name)) return name;
  const { timeZone } = new Intl.DateTimeFormat('en-US', { timeZone: name }).resolvedOptions();
  const isAlias = timeZone.toLowerCase() !== name.toLowerCase();
  return isAlias && REGION.test(name) && timeZone !== 'UTC' ? name : timeZone;
});

export function offsetZoneName(ahead: bigint): string {
  const minutes = Number(ahead / (60n * SECOND));
  if (ahead % (60n * SECOND) === 0n && Math.abs(minutes) <= 15 * 60) return fixedZone(minutes).name;
  throw new Error('A time zone offset must be whole minutes, and at most 15 hours');
}

/** The seconds by which the zone is ahead of UTC at an instant. */
export function zoneOffset(nanos: bigint, zone: string): number {
  const seconds = Number(floorDiv(nanos, SECOND));
  return zoneOf(zone).toLocal(seconds) - seconds;
}

export function localTime(nanos: bigint, zone: string): bigint {
  return checkedNanos(nanos + BigInt(zoneOffset(nanos, zone)) * SECOND);
}

/**
 * Returns undefined for a local time that the zone skips, as at the start of daylight saving time.
 */
export function utcTime(local: bigint, zone: string): bigint | undefined {
  const seconds = floorDiv(local, SECOND);
  const utc = zoneOf(zone).toUtc(Number(seconds));
  return utc === undefined ? undefined : local + (BigInt(utc) - seconds) * SECOND;
}
