/**
 * Describes to the user how files will be parsed, and formats the questions about ambiguities.
 *
 *   plant.csv: CSV with semicolons, windows-1252 (guessed; override with --encoding)
 *     time       Datum    timestamp  (role and type guessed)
 *     dimension  site     from Site  (role and name from the table)
 *     times      dates with the day first, in UTC (override with --timezone)
 *     ignored    3 cells with 'NA' in T: a missing-value marker (override with --not-missing NA)
 */
import {
  type ColumnDecision,
  describeIgnoredCells,
  describeSources,
  type ExplainedMapping,
  flagValue,
  lacksZone,
  looksNumeric,
  type Mapping,
  NO_TIMES,
  type Question,
  type SourceColumn,
  type TimeFormat,
  timeNotes,
} from '../../import/api.ts';
import type { SourceFile } from '../../import/send/api.ts';
import { aligned, printable } from '../inspect/text.ts';

const SEPARATOR_NAMES: Readonly<Record<string, string>> = {
  ',': 'commas',
  ';': 'semicolons',
  '\t': 'tabs',
  '|': 'vertical bars',
};

const FORMAT_NAMES: Readonly<Record<TimeFormat, string>> = {
  iso: 'dates with the year first or names of months',
  dmy: 'dates with the day first',
  mdy: 'dates with the month first',
  ymd: 'dates with a two-digit year first',
  excel: 'spreadsheet serial dates',
  s: 'seconds since 1970',
  ms: 'milliseconds since 1970',
  us: 'microseconds since 1970',
  ns: 'nanoseconds since 1970',
};

export function describeFile(file: SourceFile): string {
  const { path, kind, layout, encoding = 'ascii', isEncodingGuessed } = file;
  const separator = layout?.separator ?? '';
  const form = {
    csv: `CSV with ${SEPARATOR_NAMES[separator] ?? `'${separator}'`}`,
    json: 'JSON',
    lines: 'line protocol',
    parquet: 'Parquet',
  }[kind];
  const guess = isEncodingGuessed ? ' (guessed; override with --encoding)' : '';
  const text = kind === 'parquet' ? '' : `, ${encoding}${guess}`;
  return `${path}: ${form}${text}${file.isCompressed ? ', gzip' : ''}`;
}

/** `nameSource` says where a constant measure name comes from. */
export function describeMapping(
  { mapping, decisions, ignored }: ExplainedMapping,
  columns: readonly SourceColumn[],
  nameSource: string,
): string {
  const { time, dimensions, measureName, measures, decimal } = mapping;
  const byColumn = new Map(decisions.map((decision) => [decision.column, decision]));
  const sources = (column: string) => `(${describeSources(byColumn.get(column)!)})`;
  const details = (...texts: readonly string[]) => texts.filter((text) => text !== '').join(', ');
  const timeNames = decisions.filter(({ role }) => role === 'time').map(({ column }) => column);
  const rows = [
    ...(time ? [['time', timeNames.join(' and '), 'timestamp', sources(time.column)]] : []),
    ...Object.entries(dimensions).map(([name, from]) => {
      if (typeof from === 'string') return ['dimension', name, renamed(name, from), sources(from)];
      if ('value' in from) return ['dimension', name, `'${from.value}' in all rows`, ''];
      const text = details(
        from.type === 'bigint' ? 'whole numbers' : from.type,
        renamed(name, from.column),
      );
      return ['dimension', name, text, sources(from.column)];
    }),
    ...Object.entries(measures).map(([name, { column, type, decimal: mark, unit }]) => [
      'measure',
      name,
      details(unit ? `${type} in ${unit}` : type, renamed(name, column), markName(mark)),
      sources(column),
    ]),
    typeof measureName === 'string'
      ? ['measure name', `from ${measureName}`, '', sources(measureName)]
      : ['measure name', measureName.value, '', `(${nameSource})`],
  ];
  const remarks = [
    ['times', timeText(mapping, columns)],
    ...(time?.isGuessed ? [['note', guessedTimeNote(time.column)]] : []),
    ...(decimal === ',' ? [['numbers', markName(decimal)]] : []),
    ...ignored.map((cells) => {
      const override = cells.flag === undefined ? '' : ` (override with ${cells.flag})`;
      return ['ignored', describeIgnoredCells(cells) + override];
    }),
    ...columns.flatMap((column) => {
      const note = noteOn(column, byColumn.get(column.name)!, mapping);
      return note === undefined ? [] : [['note', note]];
    }),
  ];
  return [
    ...aligned(rows.map((row) => row.map(printable))),
    ...remarks.map(([label = '', text = '']) => label.padEnd(LABEL_WIDTH) + printable(text)),
  ]
    .map((line) => `  ${line}`)
    .join('\n');
}

function guessedTimeNote(column: string): string {
  return (
    `${column} is only guessed to be the time, so the rows of a new table do not expire. ` +
    `For a list (lookup = true), name its key with --key; for a time series, use --time ${flagValue(column)}`
  );
}

const LABEL_WIDTH = 'measure name  '.length;

function timeText({ time }: Mapping, columns: readonly SourceColumn[]): string {
  if (time === undefined) return 'none: the dimensions are the key of a lookup table';
  const format = FORMAT_NAMES[time.format] + timeNotes(time);
  if (time.zone !== undefined) return `${format}, in ${time.zone}`;
  const profile = columns.find(({ name }) => name === time.column)?.profile;
  const isOpen = profile !== undefined && lacksZone(time, profile);
  return isOpen ? `${format}, in UTC (override with --timezone)` : format;
}

/** Points out a measure that the user may want to store differently. */
function noteOn(
  { name: column, profile, declared }: SourceColumn,
  { role, name, type, sources }: ColumnDecision,
  { measures, missing, notMissing }: Mapping,
): string | undefined {
  if (declared?.isBinary && role !== 'ignored')
    return `${column} has binary values, which are stored in hexadecimal`;
  if (role !== 'measure') return undefined;
  if (type !== 'varchar') {
    const [sentinel] = profile.sentinels.values();
    const isSettled = measures[name]?.missing ?? missing ?? notMissing;
    if (sentinel === undefined || isSettled || sources.type === 'guess') return undefined;
    const flag = `--missing ${flagValue(sentinel.text)}`;
    return `${column} has ${sentinel.text}, which is stored as a number (override with ${flag})`;
  }
  if (sources.type === 'flag' || sources.type === 'table') return undefined;
  if (looksNumeric(profile) || profile.hasCertainUnit) {
    const flag = `--measures ${flagValue(`${column}:double`)}`;
    return `${column} has numbers that are stored as strings (override with ${flag})`;
  }
  const isRare = !profile.repeats && sources.role === 'guess';
  return isRare ? `${column} rarely repeats (--dimensions makes it a dimension)` : undefined;
}

function markName(mark: Mapping['decimal']): string {
  return mark === undefined ? '' : `with a decimal ${mark === ',' ? 'comma' : 'point'}`;
}

function renamed(name: string, column: string): string {
  return name === column ? '' : `from ${column}`;
}

const FLAGS: Readonly<Record<Question['about'], string>> = {
  decimal: '--decimal',
  dates: '--time-format',
  time: '--time',
  clock: '--time-of-day-format',
  repeated: '--repeated-hour',
  zone: '--timezone',
  zoneColumn: '--timezone-column',
  place: '',
  columns: '',
};
/** The flag for each choice of what to do with a column. */
const ROLE_FLAGS: Readonly<Record<string, (question: Question) => string>> = {
  dimension: ({ column }) => `--dimensions ${flagValue(column)}`,
  measure: ({ column }) => `--measures ${flagValue(`${column}:varchar`)}`,
  number: ({ column }) => `--measures ${flagValue(`${column}:double`)}`,
  missing: ({ markers = [] }) => `--missing ${flagValue(markers.join(','))}`,
  'left out': ({ column }) => `--skip ${flagValue(column)}`,
};

/** Formats a question: the location, the cause, and the flag that resolves it. */
export function describeQuestion(question: Question): string {
  const { about, column, place, why, choices, markers } = question;
  const where =
    place === undefined ? '' : `line ${place.line}, column ${column}: '${place.text}'. `;
  if (about === 'columns') return printable(why);
  const flags = choices.slice(0, CHOICES_MAX).map((choice) => {
    return about === 'place' ? ROLE_FLAGS[choice]?.(question) : `${FLAGS[about]} ${quoted(choice)}`;
  });
  if (about === 'zone')
    return printable(`${where}${why} Specify it, as in --timezone Europe/Berlin.`);
  const fix =
    flags.length === 0
      ? 'Write them like 2026-12-18T08:00:00Z, or name another column with --time.'
      : `${about === 'place' && markers === undefined ? 'Or use' : 'Use'} ${flags.join(' or ')}.`;
  const lookup = ` For a lookup table without times, name its key, as in --key ${quoted(column)}.`;
  return printable(`${where}${why} ${fix}${why === NO_TIMES ? lookup : ''}`);
}

const CHOICES_MAX = 4;

function quoted(text: string): string {
  return /^[\w.:-]+$/.test(text) ? text : `'${text}'`;
}
