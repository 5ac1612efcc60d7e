/** Functions of a `timestamp with time zone`, which they take as an instant and a zone. */
import { binStart, gridOfUnit, instantsOf } from '../../base/time/bins.ts';
import { checkedNanos, NANOS_PER_DAY } from '../../base/time/calendar.ts';
import {
  localTime,
  offsetZoneName,
  utcTime,
  zoneName,
  zoneOf,
  zoneOffset,
} from '../../base/time/zones.ts';
import { printDate } from './date-pattern.ts';
import { defineFunctions } from './define-functions.ts';
import { formatOffset, formatTimestamp } from './format-time.ts';
import { attempt, writtenZone } from './parse-time.ts';
import { addUnits, differenceIn, joda, truncateTo } from './time-functions.ts';

/** Whether the length of a unit depends on the clocks of a zone. */
function isCalendarUnit(unit: string): boolean {
  return /^(day|week|month|quarter|year)$/i.test(unit);
}

export function truncateInZone(instant: bigint, zone: string, unit: string): bigint {
  const name = unit.toLowerCase();
  if (!isCalendarUnit(name) && name !== 'hour') return truncateTo(unit, instant);
  return binStart(instant, gridOfUnit(name, zone));
}

/**
 * Calendar units move the local time. If the clocks skip the result, it moves forward by the gap;
 * if they repeat it, the offset stays the same where possible.
 */
export function addInZone(instant: bigint, zone: string, unit: string, count: bigint): bigint {
  if (!isCalendarUnit(unit)) return addUnits(unit, count, instant);
  const before = localTime(instant, zone);
  const local = addUnits(unit, count, before);
  const instants = instantsOf(local, zoneOf(zone));
  const withSameOffset = instant + (local - before);
  if (instants.includes(withSameOffset)) return withSameOffset;
  const dayBefore = local - NANOS_PER_DAY;
  return checkedNanos(instants[0] ?? local - (localTime(dayBefore, zone) - dayBefore));
}

/** The local time and the zone, as in `2026-07-01 14:00:00.000000000 Europe/Berlin`. */
export function formatZoned(instant: bigint, zone: string): string {
  return `${formatTimestamp(localTime(instant, zone))} ${zone}`;
}

export const zonedFunctions = defineFunctions({
  'fn_zone_name(varchar) -> varchar': zoneName,
  'fn_offset_zone_name(bigint) -> varchar': offsetZoneName,
  // If the text is invalid, the error is that of parsing its instant.
  'fn_zone_of_text(varchar) -> varchar': (text) =>
    attempt(() => zoneName(writtenZone(text) ?? 'UTC')) ?? 'UTC',
  'fn_zone_offset(bigint, varchar) -> bigint': (instant, zone) => BigInt(zoneOffset(instant, zone)),
  'fn_time_in_zone(bigint, varchar) -> bigint': localTime,
  'fn_time_from_zone(bigint, varchar) -> bigint': (local, zone) => {
    const utc = utcTime(local, zone);
    if (utc === undefined) throw new Error(`Clocks in ${zone} have left out this time`);
    return checkedNanos(utc);
  },
  'fn_zoned_trunc(bigint, varchar, varchar) -> bigint': truncateInZone,
  'fn_zoned_add(bigint, varchar, varchar, bigint) -> bigint': addInZone,
  'fn_zoned_diff(bigint, varchar, varchar, bigint) -> bigint': (from, zone, unit, to) =>
    isCalendarUnit(unit)
      ? differenceIn(unit, localTime(from, zone), localTime(to, zone))
      : differenceIn(unit, from, to),
  'fn_zoned_text(bigint, varchar) -> varchar': formatZoned,
  'fn_zoned_iso8601(bigint, varchar) -> varchar': (instant, zone) => {
    const seconds = zoneOffset(instant, zone);
    const local = formatTimestamp(localTime(instant, zone)).replace(' ', 'T');
    return local + (seconds === 0 ? 'Z' : formatOffset(seconds, ':'));
  },
  'fn_zoned_format(bigint, varchar, varchar) -> varchar': (instant, name, pattern) =>
    printDate(joda(pattern), localTime(instant, name), {
      name,
      seconds: zoneOffset(instant, name),
    }),
});
