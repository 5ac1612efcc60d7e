/** SQL that builds a `timestamp with time zone` from its parts, and takes one apart. */
import { bound, boundAll, boundBoth, fieldText } from './sql-text.ts';

export function zonedText(instant: string, zone: string): string {
  return boundBoth(
    instant,
    zone,
    (time, name) =>
      `(CASE WHEN ${time} IS NOT NULL AND ${name} IS NOT NULL THEN {'instant': ${time}, 'zone': ${name}} END)`,
  );
}

export function instantText(zoned: string): string {
  return fieldText(zoned, 0, 'BIGINT');
}

export function zoneText(zoned: string): string {
  return fieldText(zoned, 1, 'VARCHAR');
}

/** Calls a function with the instant, the zone and further arguments. */
export function calledWithParts(name: string, zoned: string, more: readonly string[] = []): string {
  return boundAll(
    [zoned, ...more],
    ([value = '', ...rest]) =>
      `${name}(${[instantText(value), zoneText(value), ...rest].join(', ')})`,
  );
}

/** Another instant in the same zone. `move` gets the instant, the zone and further arguments. */
export function movedText(
  args: readonly string[],
  move: (instant: string, zone: string, ...more: readonly string[]) => string,
): string {
  return boundAll(args, ([value = '', ...more]) =>
    zonedText(move(instantText(value), zoneText(value), ...more), zoneText(value)),
  );
}

/** Parses a string, which is in UTC unless it names a zone or an offset. */
export function parsedZonedText(text: string): string {
  return bound(text, (x) => zonedText(`fn_parse_timestamp(${x})`, `fn_zone_of_text(${x})`));
}
