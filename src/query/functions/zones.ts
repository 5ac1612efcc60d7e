/**
 * Times in other zones than UTC. A timestamp has no zone: one that was moved shows what clocks in
 * the zone show.
 */
import { floorDiv } from '../../base/arithmetic.ts';
import { zoneNamed } from '../../formats/api.ts';
import { keepingPatterns } from './keeping-patterns.ts';

const SECOND = 1_000_000_000n;

const zoneOf = keepingPatterns((name) => {
  const zone = zoneNamed(name);
  if (zone === undefined) throw new Error(`'${name}' is not a valid time zone`);
  return zone;
});

export function localTime(nanos: bigint, zone: string): bigint {
  const seconds = floorDiv(nanos, SECOND);
  return nanos + (BigInt(zoneOf(zone).toLocal(Number(seconds))) - seconds) * SECOND;
}

/** Returns undefined for a time that clocks in the zone have left out. */
export function utcTime(local: bigint, zone: string): bigint | undefined {
  const seconds = floorDiv(local, SECOND);
  const utc = zoneOf(zone).toUtc(Number(seconds));
  return utc === undefined ? undefined : local + (BigInt(utc) - seconds) * SECOND;
}
