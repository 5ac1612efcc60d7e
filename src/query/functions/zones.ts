/**
 * Time zone conversion. A timestamp has no zone: a converted one holds the zone's wall-clock time.
 */
import { floorDiv } from '../../base/arithmetic.ts';
import { withPatternCache } from '../../base/text/pattern-cache.ts';
import { zoneNamed } from '../../formats/api.ts';

const SECOND = 1_000_000_000n;

export const zoneOf = withPatternCache((name) => {
  const zone = zoneNamed(name);
  if (zone === undefined) throw new Error(`'${name}' is not a valid time zone`);
  return zone;
});

export function localTime(nanos: bigint, zone: string): bigint {
  const seconds = floorDiv(nanos, SECOND);
  return nanos + (BigInt(zoneOf(zone).toLocal(Number(seconds))) - seconds) * SECOND;
}

/**
 * Returns undefined for a local time that the zone skips, as at the start of daylight saving time.
 */
export function utcTime(local: bigint, zone: string): bigint | undefined {
  const seconds = floorDiv(local, SECOND);
  const utc = zoneOf(zone).toUtc(Number(seconds));
  return utc === undefined ? undefined : local + (BigInt(utc) - seconds) * SECOND;
}
