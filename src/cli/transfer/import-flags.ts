/** The flags of `tessera import`, checked and turned into hints for the guess. */
import { readFileSync } from 'node:fs';
import { STORED_TYPES, type StoredType } from '../../base/types.ts';
import { encodingByName } from '../../codecs/text/api.ts';
import {
  type Mapping,
  type MappingHints,
  mappingError,
  type NamedOrFixed,
  readTime,
  UTC,
  zoneNamed,
} from '../../import/api.ts';
import type { OverlapChoice, SourceHints } from '../../import/send/api.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { ImportFlags } from '../flags.ts';

export const CONNECTIONS_MAX = 64;

const SEPARATORS: Readonly<Record<string, string>> = {
  tab: '\t',
  '\\t': '\t',
  comma: ',',
  semicolon: ';',
  pipe: '|',
  space: ' ',
};

export function sourceHints(flags: ImportFlags): SourceHints {
  const { format, encoding, separator, columns, timeFormat } = flags;
  const header = lineRange('--header-line', flags.headerLine);
  const rows = lineRange('--row-lines', flags.rowLines);
  if (header && rows && rows[0] <= (header[1] ?? header[0]))
    throw usage('--row-lines has to begin below the header');
  return {
    kind: format,
    encoding: encoding === undefined ? undefined : encodingOf(encoding),
    separator: separator === undefined ? undefined : (SEPARATORS[separator] ?? separator),
    columns: columns === undefined ? undefined : listOf(columns),
    unit: timeFormat,
    headerLines: header && [header[0], header[1] ?? header[0]],
    rowLines: rows,
    hasShortRows: flags.shortRows,
    isList: flags.key !== undefined,
    missing: listOf(flags.missing),
    names: [flags.key, flags.time, flags.dimensions].flatMap((names) => listOf(names)),
    unpivots: flags.unpivot,
  };
}

function lineRange(flag: string, text: string | undefined): readonly [number, number?] | undefined {
  if (text === undefined) return undefined;
  const [, first = 0, last] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(text) ?? [];
  if (Number(first) >= 1 && Number(last ?? first) >= Number(first))
    return last === undefined ? [Number(first)] : [Number(first), Number(last)];
  throw usage(`${flag} is '${text}'; expected a line number like 3, or a range like 3-4`);
}

export function mappingHints(flags: ImportFlags): MappingHints {
  const { time, timeFormat, repeatedHour: repeated, decimal } = flags;
  const { timeOfDayFormat: clockFormat, timezone: zone, timezoneColumn: zoneColumn } = flags;
  if (zone !== undefined && zoneNamed(zone) === undefined) {
    throw usage(`--timezone is '${zone}'; expected a name like Europe/Berlin, or +01:00`);
  }
  if (flags.key !== undefined && (flags.dimensions ?? time ?? flags.appendOnly) !== undefined)
    throw usage('--key is for rows without a time; omit --time, --dimensions and --append-only');
  return {
    time: { column: time, format: timeFormat, clockFormat, zone, zoneColumn, repeated },
    decimal,
    dimensions: Object.fromEntries(listOf(flags.key ?? flags.dimensions).map(dimensionOf)),
    ...(flags.key !== undefined && { isLookup: true }),
    measures: Object.fromEntries(listOf(flags.measures).map(measureOf)),
    skipped: listOf(flags.skip),
    measureName: flags.measureName,
    missing: listOf(flags.missing),
    notMissing: listOf(flags.notMissing),
  };
}

export function overlapChoice({ replaceImport, asNew }: ImportFlags): OverlapChoice {
  return { replace: listOf(replaceImport), asNew };
}

export function mappingFrom(path: string): Mapping {
  let value: unknown;
  try {
    value = JSON.parse(readFileSync(path, 'utf8'));
  } catch (error) {
    throw usage(`--mapping: ${path} cannot be read: ${(error as Error).message}`);
  }
  const problem = mappingError(value);
  if (problem !== undefined) throw usage(`--mapping: ${path}: ${problem}`);
  return value as Mapping;
}

/** Returns nanoseconds. A time without a zone is in UTC. */
export function timeOf(flag: string, text: string): bigint {
  const read = readTime(text, { zone: UTC });
  if ('nanos' in read) return BigInt(read.nanos);
  throw usage(`${flag} is '${text}', which ${read.fault}; expected one like 2026-12-18T08:00:00Z`);
}

export function wholeNumber(flag: string, text: string, most: number): number {
  const value = Number(text);
  if (Number.isInteger(value) && value >= 1 && value <= most) return value;
  throw usage(`${flag} is '${text}'; expected a whole number from 1 to ${most}`);
}

export function usage(message: string): CommandError {
  return new CommandError(EXIT.usage, message);
}

function encodingOf(name: string): string {
  const encoding = encodingByName(name);
  if (encoding !== undefined) return encoding;
  throw usage(`--encoding is '${name}'; expected a name like utf-8, utf-16le or windows-1252`);
}

function listOf(text = ''): readonly string[] {
  return text
    .split(',')
    .map((each) => each.trim())
    .filter((each) => each !== '');
}

/** `site`, or `plant=7` for a dimension that all rows have. */
function dimensionOf(text: string): readonly [string, NamedOrFixed] {
  const at = text.indexOf('=');
  return at < 0 ? [text, text] : [text.slice(0, at), { value: text.slice(at + 1) }];
}

/** `temperature`, or `temperature:double`. */
function measureOf(text: string): readonly [string, StoredType | undefined] {
  const at = text.lastIndexOf(':');
  if (at < 0 || text.endsWith('::')) return [text, undefined];
  const type = STORED_TYPES.find((each) => each === text.slice(at + 1).toLowerCase());
  if (type !== undefined) return [text.slice(0, at), type];
  throw usage(`--measures has '${text}'; types are ${STORED_TYPES.join(', ')}`);
}
