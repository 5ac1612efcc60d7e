/**
 * Extracts a time zone from descriptive text, such as a column name:
 *
 *   time (UTC+2)    Date Time, GMT-05:00    timestamp_utc    Datum (MEZ)    time [Europe/Berlin]
 *
 * An abbreviation means its fixed offset all year, because data loggers are often left on standard
 * time. A pair such as `CET/CEST` means a zone with DST.
 */
import { type TimeZone, timeZone, UTC } from './time-zone.ts';

/** UTC offsets in minutes. Ambiguous abbreviations are omitted. */
const OFFSETS: Readonly<Record<string, number>> = {
  WET: 0,
  WEST: 60,
  CET: 60,
  MEZ: 60,
  CEST: 120,
  MESZ: 120,
  EET: 120,
  OEZ: 120,
  EEST: 180,
  MSK: 180,
  SAST: 120,
  EAT: 180,
  WIB: 420,
  SGT: 480,
  HKT: 480,
  AWST: 480,
  KST: 540,
  JST: 540,
  ACST: 570,
  AEST: 600,
  ACDT: 630,
  AEDT: 660,
  NZST: 720,
  NZDT: 780,
  ADT: -180,
  EST: -300,
  EDT: -240,
  CDT: -300,
  MDT: -360,
  MST: -420,
  PDT: -420,
  PST: -480,
  AKDT: -480,
  AKST: -540,
  HST: -600,
  NST: -210,
  NDT: -150,
  BRT: -180,
};
/** Pairs of standard-time and DST abbreviations. */
const REGIONS: readonly (readonly [RegExp, string])[] = [
  [/\bME\(S\)Z\b|\bMEZ\W+MESZ\b|\bCE\(S\)T\b|\bCET\W+CEST\b/i, 'Europe/Berlin'],
  [/\bEST\W+EDT\b/i, 'America/New_York'],
  [/\bCST\W+CDT\b/i, 'America/Chicago'],
  [/\bMST\W+MDT\b/i, 'America/Denver'],
  [/\bPST\W+PDT\b/i, 'America/Los_Angeles'],
];

const IANA_NAME = /\b(?:Africa|America|Asia|Atlantic|Australia|Europe|Indian|Pacific)\/[\w/+-]*\w/;
const OFFSET = /(?:\b|_)(?:UTC|GMT|Z)? ?([+\u2212-]) ?(\d{1,2})(?::?([0-5]\d))?(?!\d)/i;
const UTC_WORD = /(?:^|[^a-z])(?:utc|gmt|zulu)(?![a-z])|[a-z]UTC$|^(?:utc|gmt)/i;
/** Words and abbreviations that refer to a time zone without identifying it. */
const UNCLEAR =
  /(?<![a-z])(?:local(?: time)?|lokal\w*|ortszeit|heure locale)(?![a-z])|(?<![A-Za-z])(?:CST|IST|BST|AST)(?![A-Za-z])/i;

/** Looks up a zone by name or offset: `Europe/Berlin`, `UTC`, `+01:00`, `UTC+2`, `CET`. */
export function zoneNamed(name: string): TimeZone | undefined {
  const found = /^(?:UTC|GMT)?([+\u2212-])(\d{1,2})(?::?([0-5]\d))?$/i.exec(name.trim());
  if (found !== null) return offsetZone(found);
  // IANA names take precedence, so that `CET` observes DST here as it does in other programs.
  return timeZone(name) ?? lettersZone(name);
}

/** Returns the zone named in a column name or line, for zoneNamed(), or undefined. */
export function zoneIn(text: string): string | undefined {
  const region = IANA_NAME.exec(text)?.[0] ?? REGIONS.find(([pattern]) => pattern.test(text))?.[1];
  if (region !== undefined && timeZone(region) !== undefined) return region;
  const offset = OFFSET.exec(text);
  // A dash in a name is usually a hyphen, so require a UTC or GMT prefix, or a full hh:mm offset.
  if (offset !== null && /(?:UTC|GMT) ?[+\u2212-]|:/i.test(offset[0])) {
    return offsetZone(offset)?.name;
  }
  if (UTC_WORD.test(text)) return UTC.name;
  const letters = text.match(/(?<![A-Za-z])[A-Z]{3,4}(?![A-Za-z])/g) ?? [];
  return letters.flatMap((each) => lettersZone(each)?.name ?? [])[0];
}

/** Parses a cell that holds only a zone. Unlike in zoneNamed(), `CET` is a fixed offset. */
export function zoneOfCell(text: string): TimeZone | undefined {
  if (/^(?:UTC|GMT|Z)$/i.test(text)) return UTC;
  if (/^[A-Za-z]+$/.test(text)) return lettersZone(text);
  const clock = /^([+\u2212-]?)(\d{1,2}:\d{2})(?::00)?$/.exec(text);
  if (clock !== null) return zoneNamed(`${clock[1] || '+'}${clock[2]}`);
  const region = REGIONS.find(([pattern]) => pattern.test(text))?.[1];
  if (region !== undefined) return timeZone(region);
  const isName = /^[A-Za-z]+\/[\w/+-]+$/.test(text);
  if (isName) return timeZone(text);
  const offset = text.replaceAll(' ', '');
  return /^(?:UTC|GMT)?[+\u2212-]\d/i.test(offset) ? zoneNamed(offset) : undefined;
}

/** Returns the ambiguous time zone reference in a text, such as `local`, if there is one. */
export function unclearZoneIn(text: string): string | undefined {
  return zoneIn(text) === undefined ? UNCLEAR.exec(text)?.[0] : undefined;
}

function lettersZone(letters: string): TimeZone | undefined {
  const minutes = OFFSETS[letters.toUpperCase()];
  return minutes === undefined ? undefined : fixedZone(minutes);
}

function offsetZone([, sign, hours, minutes = '0']: RegExpExecArray): TimeZone | undefined {
  const ahead = Number(hours) * 60 + Number(minutes);
  if (ahead > 15 * 60) return undefined;
  return fixedZone(sign === '+' ? ahead : -ahead);
}

export function fixedZone(minutes: number): TimeZone {
  if (minutes === 0) return UTC;
  const size = Math.abs(minutes);
  const digits = (value: number) => String(value).padStart(2, '0');
  const name = `${minutes < 0 ? '-' : '+'}${digits(Math.floor(size / 60))}:${digits(size % 60)}`;
  const seconds = minutes * 60;
  return { name, toUtc: (local) => local - seconds, toLocal: (utc) => utc + seconds };
}
