/**
 * Describes to the user how files will be parsed, and formats the questions about ambiguities.
 *
 *   plant.csv: CSV with semicolons, windows-1252 (guessed; override with --encoding)
 *     time         Datum    the day first, in UTC (override with --timezone)
 *     dimension    site     Standort
 *     measure      celsius  Temp, double
 */
import {
  lacksZone,
  type Mapping,
  type Question,
  type SourceColumn,
  type TimeFormat,
  timeNotes,
} from '../../formats/api.ts';
import type { SourceFile } from '../../formats/import/api.ts';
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

export function describeMapping(mapping: Mapping, columns: readonly SourceColumn[]): string {
  const { time, dimensions, measureName, measures, decimal } = mapping;
  const profile = columns.find(({ name }) => name === time.column)?.profile;
  const once = (column: string, type: string) => {
    const texts = type === 'varchar' && columns.find(({ name }) => name === column)?.profile;
    return texts && !texts.repeats ? 'rarely repeats (--dimensions makes it a dimension)' : '';
  };
  const isOpen = time.zone === undefined && profile !== undefined && lacksZone(time, profile);
  const zone = isOpen
    ? ', in UTC (override with --timezone)'
    : time.zone
      ? `, in ${time.zone}`
      : '';
  const { column, clock, parts = {} } = time;
  const from = [column, ...Object.values(parts), ...(clock === undefined ? [] : [clock])].join(
    ' and ',
  );
  const rows = [
    ['time', from, FORMAT_NAMES[time.format] + zone + timeNotes(time)],
    ...Object.entries(dimensions).map(([name, from]) => {
      if (typeof from === 'string') return ['dimension', name, renamed(name, from)];
      if ('value' in from) return ['dimension', name, `'${from.value}' in all rows`];
      const notes = ['whole numbers', renamed(name, from.column)].filter((text) => text !== '');
      return ['dimension', name, notes.join(', ')];
    }),
    ...Object.entries(measures).map(([name, { column, type, decimal: mark, missing = [] }]) => [
      'measure',
      name,
      [type, renamed(name, column), markName(mark), noValue(missing), once(column, type)]
        .filter((text) => text !== '')
        .join(', '),
    ]),
    typeof measureName === 'string'
      ? ['measure name', `from ${measureName}`, '']
      : ['measure name', measureName.value, ''],
  ];
  const used = new Set(JSON.stringify(mapping).match(/"(?:[^"\\]|\\.)*"/g));
  const left = columns.map(({ name }) => name).filter((name) => !used.has(JSON.stringify(name)));
  const marks = decimal === ',' ? [['numbers', markName(decimal), '']] : [];
  const rest = left.length === 0 ? [] : [['left out', left.join(', '), '']];
  return aligned([...rows, ...marks, ...rest].map((row) => row.map(printable)))
    .map((line) => `  ${line}`)
    .join('\n');
}

function markName(mark: Mapping['decimal']): string {
  return mark === undefined ? '' : `with a decimal ${mark === ',' ? 'comma' : 'point'}`;
}

function noValue(missing: readonly string[]): string {
  return missing.length === 0 ? '' : `${missing.join(' and ')} for no value`;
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
/** The flag that assigns each role to a column. */
const ROLE_FLAGS: Readonly<Record<string, (column: string) => string>> = {
  dimension: (column) => `--dimensions ${quoted(column)}`,
  measure: (column) => `--measures ${quoted(`${column}:varchar`)}`,
  'left out': (column) => `--skip ${quoted(column)}`,
};

/** Formats a question: the location, the cause, and the flag that resolves it. */
export function describeQuestion({ about, column, place, why, choices }: Question): string {
  const where =
    place === undefined ? '' : `line ${place.line}, column ${column}: '${place.text}'. `;
  if (about === 'columns') return printable(why);
  const flags = choices.slice(0, CHOICES_MAX).map((choice) => {
    return about === 'place' ? ROLE_FLAGS[choice]?.(column) : `${FLAGS[about]} ${quoted(choice)}`;
  });
  if (about === 'zone')
    return printable(`${where}${why} Specify it, as in --timezone Europe/Berlin.`);
  const fix =
    flags.length === 0
      ? 'Write them like 2026-12-18T08:00:00Z, or name another column with --time.'
      : `${about === 'place' ? 'Or use' : 'Use'} ${flags.join(' or ')}.`;
  return printable(`${where}${why} ${fix}`);
}

const CHOICES_MAX = 4;

function quoted(text: string): string {
  return /^[\w.:-]+$/.test(text) ? text : `'${text}'`;
}
