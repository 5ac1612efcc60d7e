/**
 * Functions of `timestamp with time zone` that need its instant or its zone. All others get its
 * local time by coercion (query/analyse/expressions/coercion.ts).
 */
import { scalars, sql } from './define.ts';
import type { FunctionOverload, SqlTextOf } from './overload.ts';
import { boundBoth } from './sql-text.ts';
import { calledWithParts, instantText, movedText, zonedText } from './zoned-text.ts';

const ZONED = 'timestamp with time zone';
const NO_ZONE = "'x' is not a valid time zone";
const NO_FIELD = "'x' is not a valid Timestamp field";

/** The first argument may be a timestamp, which is in UTC. */
const atZone = (zoneName: string) =>
  sql(([time = '', zone], { arguments: [type] }) =>
    zonedText(type?.kind === 'timestamptz' ? instantText(time) : time, `${zoneName}(${zone})`),
  );

/** A function that takes the instant, the zone and the other arguments, and returns an instant. */
const moving =
  (name: string, zonedAt: number): SqlTextOf =>
  (args) =>
    movedText(
      [args[zonedAt] ?? '', ...args.toSpliced(zonedAt, 1)],
      (...parts) => `${name}(${parts.join(', ')})`,
    );

const offsetSeconds = (zoned: string) => calledWithParts('fn_zone_offset', zoned);

export const zoneFunctions: readonly FunctionOverload[] = [
  ...scalars({
    at_timezone: {
      signatures: [`(timestamp, varchar) -> ${ZONED}`, `(${ZONED}, varchar) -> ${ZONED}`],
      doc: 'The same instant in a time zone, like AT TIME ZONE. A timestamp without a zone is in UTC.',
      example:
        "at_timezone(TIMESTAMP '2026-07-01 12:00:00', 'Europe/Berlin') → 2026-07-01 14:00:00.000000000",
      errors: [NO_ZONE],
      lower: atZone('fn_zone_name'),
    },
  }),
  ...scalars({
    at_timezone: {
      signatures: ['timestamp', ZONED].map(
        (type) => `(${type}, interval day to second) -> ${ZONED}`,
      ),
      doc: 'The same instant in the zone that is ahead of UTC by an interval of whole minutes.',
      errors: ['A time zone offset must be whole minutes, and at most 15 hours'],
      lower: atZone('fn_offset_zone_name'),
    },
    [`with_timezone(timestamp, varchar) -> ${ZONED}`]: {
      doc: 'The instant at which clocks in a time zone show the first argument. The Timestream API converts it to UTC.',
      example:
        "with_timezone(TIMESTAMP '2026-07-01 14:00:00', 'Europe/Berlin') → 2026-07-01 12:00:00.000000000",
      errors: [NO_ZONE],
      lower: sql(([time = '', zone = '']) =>
        boundBoth(time, zone, (local, name) =>
          zonedText(`fn_time_from_zone(${local}, ${name})`, `fn_zone_name(${name})`),
        ),
      ),
    },
    [`from_unixtime(double, varchar) -> ${ZONED}`]: {
      doc: 'The instant that is a number of seconds after the Unix epoch, in a time zone.',
      errors: [NO_ZONE],
      lower: sql(([seconds, zone]) =>
        zonedText(`CAST(round(${seconds} * 1e9) AS BIGINT)`, `fn_zone_name(${zone})`),
      ),
    },
    [`timezone_hour(${ZONED}) -> bigint`]: {
      doc: 'The whole hours of the offset from UTC.',
      example: "timezone_hour(TIMESTAMP '2026-07-01 12:00:00' AT TIME ZONE 'Asia/Kolkata') → 5",
      lower: sql(([zoned = '']) => `(${offsetSeconds(zoned)} // 3600)`),
    },
    [`timezone_minute(${ZONED}) -> bigint`]: {
      doc: 'The minutes of the offset from UTC beyond its whole hours.',
      lower: sql(([zoned = '']) => `(${offsetSeconds(zoned)} // 60 % 60)`),
    },
    [`date_trunc(varchar, ${ZONED}) -> ${ZONED}`]: {
      doc: "The start of the unit on the clocks of the value's time zone.",
      errors: [NO_FIELD],
      lower: sql(moving('fn_zoned_trunc', 1)),
    },
    [`bin(${ZONED}, interval day to second) -> ${ZONED}`]: {
      doc: "The start of a bin that follows the clocks of the value's time zone.",
      errors: ['bin interval must be positive'],
      lower: sql((args) =>
        movedText(
          args,
          (instant, zone, width) => `fn_bin_start(${instant}, ${width}, 0, ${zone}, 0)`,
        ),
      ),
    },
    [`date_add(varchar, bigint, ${ZONED}) -> ${ZONED}`]: {
      doc: 'Adds a number of units. Days and longer units keep the local time of day when the offset changes.',
      errors: [NO_FIELD],
      lower: sql(moving('fn_zoned_add', 2)),
    },
    [`date_diff(varchar, ${ZONED}, ${ZONED}) -> bigint`]: {
      doc: 'The number of whole units between two instants. Days and longer units are those of the first time zone.',
      errors: [NO_FIELD],
      lower: sql(([unit = '', from = '', to = '']) =>
        calledWithParts('fn_zoned_diff', from, [unit, instantText(to)]),
      ),
    },
    [`to_unixtime(${ZONED}) -> double`]: {
      doc: 'Seconds since the Unix epoch, which do not depend on the zone.',
      lower: sql(([zoned = '']) => `(CAST(${instantText(zoned)} AS DOUBLE) / 1e9)`),
    },
    [`to_milliseconds(${ZONED}) -> bigint`]: {
      doc: 'Milliseconds since the Unix epoch, which do not depend on the zone.',
      lower: sql(([zoned = '']) => `(${instantText(zoned)} // 1000000)`),
    },
    [`to_nanoseconds(${ZONED}) -> bigint`]: {
      doc: 'Nanoseconds since the Unix epoch, which do not depend on the zone.',
      lower: sql(([zoned = '']) => instantText(zoned)),
    },
    [`to_iso8601(${ZONED}) -> varchar`]: {
      doc: 'The local time in ISO 8601 format, with its offset.',
      example:
        "to_iso8601(TIMESTAMP '2026-07-01 12:00:00' AT TIME ZONE 'Europe/Berlin') → 2026-07-01T14:00:00.000000000+02:00",
      lower: sql(([zoned = '']) => calledWithParts('fn_zoned_iso8601', zoned)),
    },
    [`format_datetime(${ZONED}, varchar) -> varchar`]: {
      doc: 'Formats the local time by a pattern, in which Z and X stand for the offset, and z for the zone.',
      errors: ['Illegal pattern component: x'],
      lower: sql(([zoned = '', pattern = '']) =>
        calledWithParts('fn_zoned_format', zoned, [pattern]),
      ),
    },
  }),
];
