/**
 * Finds and parses a column that holds the time zone of each row:
 *
 *   names           Europe/Berlin
 *   abbreviations   CET  CEST  EDT       fixed offsets, as in zone-name.ts
 *   offsets         +01:00  UTC-5
 *   numbers         1  60  3600  +0100   in one of the OFFSET_UNITS
 */

import type { TimeZone } from '../../base/time/time-zone.ts';
import { fixedZone, zoneOfCell } from '../../base/time/zone-name.ts';
import type { ColumnProfile, SourceColumn } from '../infer/column-profile.ts';
import type { Question } from '../infer/guess-types.ts';
import { OFFSET_UNITS, type OffsetUnit, type TimeColumn } from './time-mapping.ts';
import { isSameEvent, partnerOf } from './time-pairs.ts';

export type ZoneColumn = Pick<TimeColumn, 'zoneColumn' | 'offsetUnit' | 'zoneAliases'>;

/** The answer that no column holds the zone of the timestamps. */
const NONE = 'none';
const ZONE_WORDS =
  /(?:(?:utc|gmt|tz|time ?zone|zone|time) ?(?:offset|diff(?:erence)?)|offset (?:from |to )?(?:utc|gmt)|time ?zone|zeitzone|fuseau(?: horaire)?|zona horaria|\btz(?:id|name)?\b)/;
const DETAIL_WORDS =
  /\b(?:cd|code|id|name|abbr\w*|local|iana|in|h|hrs?|hours?|min\w*|s|sec\w*|ms|milli\w*|zone|offset)\b/g;
const NUMBER = /^[-+]?\d+(?:[.,]\d+)?$/;
const CACHED_ZONES_MAX = 600;
const OFFSET_MINUTES_MAX = 14 * 60;

/** Abbreviations with several meanings, which another one in the same column settles. */
const ALIASES = [
  { name: 'CST', offset: '-06:00', beside: /^(?:[ECMP]DT|[EM]ST)$/ },
  { name: 'AST', offset: '-04:00', beside: /^(?:[AE]DT|EST)$/ },
  { name: 'BST', offset: '+01:00', beside: /^GMT$/ },
  { name: 'IST', offset: '+01:00', beside: /^GMT$/ },
] as const;

function plainName(name: string): string {
  const spaced = name.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase();
  return spaced.replace(/[^\p{L}\d]+/gu, ' ');
}

function isNumeric({ numbers, filled, doubtful }: ColumnProfile): boolean {
  return filled > doubtful && Math.max(numbers['.'], numbers[',']) >= filled - doubtful;
}

/** Whether the name or the values of a column suggest time zones. */
export function isZoneColumn({ name, profile }: SourceColumn): boolean {
  if (profile.filled === profile.doubtful || profile.times > 0) return false;
  if (ZONE_WORDS.test(plainName(name))) return true;
  const names = [...(profile.zones.names ?? [])];
  if (names.length === 0 || isNumeric(profile)) return false;
  // A column named `zone` may list sales regions such as EAST and WEST, which is also a time zone.
  const isZone = (text: string) =>
    !/^(?:\d|WEST$|Z$)/i.test(text) && zoneOfCell(text) !== undefined;
  const isAlias = (text: string) => ALIASES.some((alias) => alias.name === text);
  return (
    names.some(isZone) && names.every((text) => isZone(text) || isAlias(text) || text === 'WEST')
  );
}

/** Whether the column names regions, which stay the same when DST begins or ends. */
export function hasRegions({ zones }: ColumnProfile): boolean {
  return [...(zones.names ?? [])].some((name) => name.includes('/'));
}

/** `hint` is the user's choice: a column with an optional `:unit`, or `none`. */
export function guessZoneColumn(
  columns: readonly SourceColumn[],
  time: SourceColumn,
  hint: string | undefined,
): ZoneColumn | Question | undefined {
  if (hint !== undefined) return hint === NONE ? undefined : hinted(columns, hint);
  const found = columns.filter((column) => column !== time && isZoneColumn(column));
  const [first] = found;
  if (first === undefined) return undefined;
  // A name such as `user_timezone` does not say that the timestamps are in this zone.
  const own = found.filter(({ name }) => {
    const rest = plainName(name).replace(ZONE_WORDS, '').replace(DETAIL_WORDS, '').trim();
    return rest === '' || /^column \d+$/.test(rest) || isSameEvent(rest, time.name);
  });
  // An abbreviation or offset is more exact than a region, whose repeated hour is ambiguous.
  const exact = own.filter(({ profile }) => !hasRegions(profile));
  const chosen = exact.length > 0 ? exact : own;
  const column = chosen.length === 1 ? chosen[0] : partnerOf(time, found);
  if (column !== undefined) return described(column, undefined);
  const why = `This column may have the time zone of column ${time.name}.`;
  return question(first, why, [...found.map(({ name }) => name), NONE]);
}

function hinted(columns: readonly SourceColumn[], hint: string): ZoneColumn | Question {
  const unit = OFFSET_UNITS.find((each) => hint.endsWith(`:${each}`));
  const wanted = unit === undefined ? hint : hint.slice(0, -unit.length - 1);
  const column = columns.find(({ name }) => name.toLowerCase() === wanted.toLowerCase());
  if (column !== undefined) return described(column, unit);
  const why = `There is no column ${wanted}, but ${columns.map(({ name }) => name).join(', ')}.`;
  return { about: 'columns', column: wanted, place: undefined, why, choices: [] };
}

function question(column: SourceColumn, why: string, choices: readonly string[]): Question {
  return { about: 'zoneColumn', column: column.name, place: column.profile.first, why, choices };
}

function described(column: SourceColumn, unit: OffsetUnit | undefined): ZoneColumn | Question {
  const { name, profile } = column;
  if (unit !== undefined) return { zoneColumn: name, offsetUnit: unit };
  if (isNumeric(profile)) {
    const [offsetUnit, ...others] = unitsOf(column);
    if (others.length === 0) return { zoneColumn: name, offsetUnit };
    const why = 'The unit or the sign of this UTC offset is ambiguous.';
    const choices = [offsetUnit, ...others].map((each) => `${name}:${each}`);
    return question(column, why, [...choices, NONE]);
  }
  const names = [...(profile.zones.names ?? [])];
  const aliases = ALIASES.filter(
    (alias) => names.includes(alias.name) && names.some((each) => alias.beside.test(each)),
  );
  const unknown = names.filter(
    (each) => zoneOfCell(each) === undefined && !aliases.some((alias) => alias.name === each),
  );
  // A few invalid cells only reject their rows.
  const isAmbiguous = unknown.some((each) => /^[A-Z]{2,5}$/.test(each));
  if (isAmbiguous || unknown.length === names.length) {
    const text = unknown[0] ?? profile.first?.text;
    const why = `Column ${name} has the time zone '${text}', which is unknown or ambiguous.`;
    return { about: 'zone', column: name, place: undefined, why, choices: [] };
  }
  if (aliases.length === 0) return { zoneColumn: name };
  const zoneAliases = Object.fromEntries(aliases.map((alias) => [alias.name, alias.offset]));
  return { zoneColumn: name, zoneAliases };
}

/** Returns the units that fit the name and the range of a numeric column. */
function unitsOf({ name, profile }: SourceColumn): readonly [OffsetUnit, ...OffsetUnit[]] {
  const { smallest, largest, first } = profile;
  const plain = plainName(name);
  const size = Math.max(-smallest, largest);
  if (/^[-+]?0\d{3}$|^\+1\d(?:00|30|45)$/.test(first?.text ?? '')) return ['hhmm'];
  if (size <= OFFSET_MINUTES_MAX / 60) return ['hours'];
  if (size > OFFSET_MINUTES_MAX * 60) return ['milliseconds'];
  if (size >= 1800) return ['seconds'];
  const isMinutes = size <= OFFSET_MINUTES_MAX && smallest % 15 === 0 && largest % 15 === 0;
  if (!isMinutes) return ['hhmm', 'minutes'];
  // JavaScript's getTimezoneOffset() counts minutes west of UTC.
  return /utc|gmt/.test(plain) ? ['minutes'] : ['minutes', 'minutes-west'];
}

const TO_MINUTES: Readonly<Record<OffsetUnit, (value: number) => number>> = {
  hours: (value) => value * 60,
  minutes: (value) => value,
  'minutes-west': (value) => -value,
  seconds: (value) => value / 60,
  milliseconds: (value) => value / 60_000,
  hhmm: (value) => Math.trunc(value / 100) * 60 + (value % 100),
};

/** Returns a parser for the cells of a zone column, which yields undefined for an invalid cell. */
export function zoneReader({
  offsetUnit,
  zoneAliases = {},
}: ZoneColumn): (text: string) => TimeZone | undefined {
  const aliases = new Map(Object.entries(zoneAliases));
  const parse = (text: string) => {
    if (offsetUnit === undefined || !NUMBER.test(text))
      return zoneOfCell(aliases.get(text) ?? text);
    const minutes = TO_MINUTES[offsetUnit](Number(text.replace(',', '.')));
    const isValid = minutes % 15 === 0 && Math.abs(minutes) <= OFFSET_MINUTES_MAX;
    return isValid ? fixedZone(minutes) : undefined;
  };
  const cache = new Map<string, TimeZone | undefined>();
  return (text) => {
    if (!cache.has(text)) {
      if (cache.size >= CACHED_ZONES_MAX) cache.clear();
      cache.set(text, parse(text.trim()));
    }
    return cache.get(text);
  };
}
