/**
 * Infers the mapping from file columns to table columns, using their names and values. User hints
 * and an existing table's schema take precedence.
 *
 *   low-cardinality strings, numbers with names like `id`              dimensions
 *   other numbers, booleans, timestamps; high-cardinality strings      measures
 *
 * If no string repeats but several rows share a timestamp, strings become dimensions anyway.
 *
 * The result is a mapping, or the questions that the user must answer first.
 */
import { DIMENSIONS_PER_RECORD_MAX, MEASURES_PER_RECORD_MAX } from '../base/limits/write.ts';
import type { StoredType } from '../base/types.ts';
import type { ColumnProfile, SourceColumn } from './column-profile.ts';
import { guessTime, isTimeDetail, lacksZone, type TimeHints } from './guess-time.ts';
import {
  decimalMarkOf,
  guessDecimalMark,
  guessTimeFormat,
  guessType,
  hasUnits,
  mayHaveThousands,
  missingMarksOf,
  type Question,
  shownOrder,
} from './guess-types.ts';
import {
  type DimensionColumn,
  type Mapping,
  type MeasureColumn,
  type NamedOrFixed,
  SINGLE_MEASURE,
} from './mapping.ts';
import type { DecimalMark } from './number-text.ts';
import { checkSeriesTimes } from './series-times.ts';
import type { KeptRow } from './table-profile.ts';
import { type TimeColumn, timeColumns } from './time-mapping.ts';
import type { DateOrder } from './time-text.ts';
import { unclearZoneIn, zoneIn } from './zone-name.ts';

/** A column of an existing table. */
export interface TableColumn {
  readonly name: string;
  readonly isDimension: boolean;
  readonly type: StoredType;
}

export interface MappingHints {
  readonly time: TimeHints;
  readonly decimal?: DecimalMark | undefined;
  /** Dimension columns, by their names in the file, and dimensions with a constant value. */
  readonly dimensions: Readonly<Record<string, NamedOrFixed>>;
  readonly measures: Readonly<Record<string, StoredType | undefined>>;
  readonly skipped: readonly string[];
  readonly measureName?: string | undefined;
  /** Strings that mean a missing value, such as `-999` or `unavailable`. */
  readonly missing?: readonly string[] | undefined;
}

export interface GuessedFrom {
  readonly columns: readonly SourceColumn[];
  /** The sample rows kept by a TableProfile, used to check the timestamps of whole series. */
  readonly rows?: readonly KeptRow[];
  /** The time zone stated in the lines above the header. */
  readonly zone?: string | undefined;
  /** The file's field separator; empty if it has none. */
  readonly separator: string;
  readonly table: readonly TableColumn[];
  /** The measure name of all records, unless a column provides it. */
  readonly measureName: string;
  readonly hints: MappingHints;
  /** Whether the file marks nulls explicitly, so that `NULL` and spaces are ordinary strings. */
  readonly isExact?: boolean;
}

export type Guess = { readonly mapping: Mapping } | { readonly questions: readonly Question[] };

const MEASURE_NAME = 'measure_name';
/** Columns that InfluxDB 2 adds to every query result. */
const INFLUX_OWN = ['result', 'table', '_start', '_stop'];
const INFLUX_MEASURE_NAME = '_measurement';
const IDENTIFIER =
  /(?:^|[ _-])(?:id|nr|no|code|key|serial|channel|kanal|station|sensor|device|node|probe)$|[a-z]I[dD]$/i;
/** Names of columns that are row counters if their values increase by 1. */
const COUNTER = /^(?:no|nr|num(?:ber)?|nummer|id|index|idx|row|obs|lfd\.? ?nr|rec(?:ord)?)\.?$/i;
/**
 * The names that Tessera, pandas and pandas' Parquet files give to an unnamed first column. It
 * usually holds row numbers, which pandas and R write by default.
 */
const NAMELESS = /^(?:column_1|unnamed: \d+(?:\.\d+)?|__index_level_\d+__)$/i;
/** Names of string columns that change over time, and so do not identify a series. */
const REMARK =
  /^(?:state|status|zustand|mode|message|msg|notes?|comments?|remarks?|bemerkung|kommentar|description|text|error|event|level)$/i;
const NAME_LENGTH_MAX = 100;

export function guessMapping(from: GuessedFrom): Guess {
  const { hints, separator } = from;
  const skipped = [...hints.skipped, ...(isInflux(from.columns) ? INFLUX_OWN : [])];
  const columns = from.columns.filter(({ name }) => name !== '' && !isIn(skipped, name));
  const order = hintedOrder(hints) ?? shownOrder(columns.map(({ profile }) => profile));
  const settled = [...Object.keys(hints.dimensions), ...Object.keys(hints.measures)];
  const open = columns.filter(({ name }) => !isIn(settled, name));
  const time = guessTime(open, { hints: hints.time, order, zone: from.zone, all: from.columns });
  const used = 'why' in time ? [] : timeColumns(time);
  const others = columns.filter(({ name }) => !used.includes(name));
  const profiles = others.map(({ profile }) => profile);
  const decimal = hints.decimal ?? guessDecimalMark(profiles, separator);
  const doubtful = others.find(({ profile }) =>
    decimal === undefined ? profile.marks.any !== undefined : mayHaveThousands(profile),
  );
  const questions = [
    ...missingColumns(from),
    ...('why' in time ? [listedRows(columns) ?? time] : []),
    ...(hints.decimal === undefined && decimal !== '.' ? decimalQuestions(doubtful) : []),
    ...unitQuestions(others, from),
    ...('why' in time ? [] : orderQuestions(others, from, order)),
  ];
  if ('why' in time || decimal === undefined || questions.length > 0) return { questions };
  const times = columns.find(({ name }) => name === time.column)?.profile;
  const context = { ...from, count: times?.moments ?? 0, decimal, order, time };
  let { dimensions, measures } = assignRoles(others, context);
  // Only strings can distinguish rows with the same timestamp, even if each string occurs once.
  if (dimensions.size === 0 && time.clock === undefined && times?.differs === false) {
    ({ dimensions, measures } = assignRoles(others, { ...context, isOnce: true }));
  }
  const cut = [...shortenedNames(others, dimensions, from), ...tooMany(dimensions, measures)];
  if (cut.length > 0) return { questions: cut };
  const own = others.find(({ name }) => isMeasureName(name, from))?.name;
  const fixed = { value: hints.measureName ?? from.measureName };
  const measureName = hints.measureName === undefined && own !== undefined ? own : fixed;
  if (measures.size === 0) measureLastText(dimensions, measures, from);
  // A record needs a dimension. This is the one that line protocol points without tags get.
  if (dimensions.size === 0) dimensions.set('_measurement', fixed);
  const mapping = {
    time,
    measureName,
    dimensions: Object.fromEntries(dimensions),
    measures: Object.fromEntries(measures),
    ...(decimal === ',' && { decimal }),
    ...(from.isExact && { isExact: true }),
    ...(hints.missing?.length && { missing: hints.missing }),
  };
  const found = checkSeriesTimes(mapping, from.rows ?? []);
  if (typeof found === 'object') return { questions: [found] };
  return { mapping: found ? { ...mapping, time: { ...time, repeated: found } } : mapping };
}

/** Returns the date order that the user specified, which applies to all columns. */
function hintedOrder({ time: { format } }: MappingHints): DateOrder | undefined {
  return format === 'dmy' || format === 'mdy' || format === 'ymd' ? format : undefined;
}

/** A record needs a measure. In a log of states, the last string column holds the state. */
function measureLastText(
  dimensions: Map<string, DimensionColumn>,
  measures: Map<string, MeasureColumn>,
  { hints, table }: GuessedFrom,
): void {
  const guessed = [...dimensions].filter(([name, column]) => {
    const isHinted = typeof column !== 'string' || isIn(Object.keys(hints.dimensions), column);
    return !isHinted && !table.some((known) => known.name === name);
  });
  const [name, column] = guessed.at(-1) ?? [];
  if (name === undefined || typeof column !== 'string') return;
  dimensions.delete(name);
  measures.set(name, { column, type: 'varchar' });
}

interface RoleContext extends GuessedFrom {
  /** The number of rows. */
  readonly count: number;
  readonly decimal: DecimalMark;
  readonly order: DateOrder | undefined;
  readonly time: TimeColumn;
  /** Whether high-cardinality strings also become dimensions. */
  readonly isOnce?: boolean;
}

function assignRoles(columns: readonly SourceColumn[], by: RoleContext) {
  const dimensions = new Map<string, DimensionColumn>();
  const measures = new Map<string, MeasureColumn>();
  for (const { name, profile } of columns) {
    const place = roleOf({ name, profile }, by);
    if (place === undefined) continue;
    const { type } = place;
    const own = uniqueName(place.name, [...dimensions.keys(), ...measures.keys()]);
    const mark = decimalMarkOf(profile, by.decimal);
    const decimal = mark === by.decimal ? {} : { decimal: mark };
    if (type === 'dimension') {
      const isNumber = isNumberedId(name, profile, mark) && !by.isExact;
      dimensions.set(own, isNumber ? { column: name, type: 'bigint', ...decimal } : name);
    } else {
      const isNumber = type === 'double' || type === 'bigint';
      const missing = isNumber ? missingMarksOf(profile) : [];
      measures.set(own, {
        column: name,
        type,
        ...timeStyle({ name, profile }, type, by),
        ...decimal,
        ...(missing.length > 0 && { missing }),
      });
    }
  }
  for (const [name, value] of Object.entries(by.hints.dimensions)) {
    if (typeof value !== 'string') dimensions.set(name, value);
  }
  return { dimensions, measures };
}

/** Reports a column that the hints name but the file lacks. */
function missingColumns({ columns, hints }: GuessedFrom): readonly Question[] {
  const names = columns.map(({ name }) => name);
  const dimensions = Object.entries(hints.dimensions).filter(
    ([, from]) => typeof from === 'string',
  );
  const hinted = [
    ...dimensions.map(([name]) => name),
    ...Object.keys(hints.measures),
    ...hints.skipped,
  ];
  const missing = hinted.find((name) => !isIn(names, name));
  if (missing === undefined) return [];
  const why = `There is no column ${missing}, but ${names.join(', ')}.`;
  return [{ about: 'columns', column: missing, place: undefined, why, choices: [] }];
}

function uniqueName(name: string, taken: readonly string[]): string {
  let unique = name;
  for (let copy = 2; taken.includes(unique); copy++) unique = `${name}_${copy}`;
  return unique;
}

/** Returns a column's stored name and role, or undefined if it is skipped. */
function roleOf(
  { name, profile }: SourceColumn,
  by: RoleContext,
): { readonly name: string; readonly type: StoredType | 'dimension' } | undefined {
  const { table, hints, decimal } = by;
  const lower = name.toLowerCase();
  if (isMeasureName(name, by)) return undefined;
  const known = table.find((column) => column.name.toLowerCase() === lower);
  const stored = known?.name ?? storableName(name);
  const hinted = Object.entries(hints.measures).find(([each]) => each.toLowerCase() === lower);
  if (isInfluxTag(lower, by)) return { name: stored, type: 'dimension' };
  const { type } = guessType(profile, decimalMarkOf(profile, decimal), by.order);
  if (hinted !== undefined) return { name: stored, type: hinted[1] ?? known?.type ?? type };
  if (isBeforeMeasureName(name, by)) return { name: stored, type: 'dimension' };
  if (isIn(Object.keys(hints.dimensions), name)) return { name: stored, type: 'dimension' };
  if (known !== undefined)
    return { name: stored, type: known.isDimension ? 'dimension' : known.type };
  if (lower.startsWith(SINGLE_MEASURE)) {
    return { name: lower, type: lower.slice(SINGLE_MEASURE.length) as StoredType };
  }
  // In a file with explicit nulls, `none` and `-` are ordinary strings.
  const empty = by.isExact ? profile.nans : profile.doubtful - profile.words;
  if (profile.filled === empty) return undefined;
  if (isRowNumber(name, profile)) return undefined;
  // Store it as a string: a timestamp in an unknown time zone could be off by hours.
  const isUnclear = by.time.zone === undefined && unclearZoneIn(name) !== undefined;
  const isPerRow = by.time.zoneColumn !== undefined && zoneIn(name) === undefined;
  if (type === 'timestamp' && (isUnclear || isPerRow) && lacksZone({ format: 'iso' }, profile)) {
    return { name: stored, type: 'varchar' };
  }
  // A new dimension would split the table's existing series.
  if (table.length > 0 || isTimeDetail(name, profile, by.time)) return { name: stored, type };
  return { name: stored, type: isDimension(name, type, profile, by) ? 'dimension' : type };
}

function isDimension(
  name: string,
  type: StoredType,
  profile: ColumnProfile,
  { count, isOnce = false }: RoleContext,
): boolean {
  const { filled, repeats, longest } = profile;
  const isText = type === 'varchar' && !REMARK.test(name);
  const isId = type === 'bigint' || (type === 'double' && profile.isWhole);
  const counts = COUNTER.test(name) && profile.steps > 0.9 * (filled - 1) && filled > 2;
  const isName = isText || (isId && IDENTIFIER.test(name) && (isOnce || !counts));
  return isName && (repeats || isOnce) && filled >= 0.9 * count && longest <= NAME_LENGTH_MAX;
}

/**
 * Whether a column holds integer ids in floating-point notation. pandas writes `1001.0` if any cell
 * of the column is empty, and R writes `1e+05`.
 */
function isNumberedId(name: string, profile: ColumnProfile, mark: DecimalMark): boolean {
  const { isWhole, isPlain, shortened } = profile;
  if (!isWhole || isPlain || shortened !== undefined || !IDENTIFIER.test(name)) return false;
  return ['bigint', 'double'].includes(guessType(profile, mark).type);
}

/** Whether the column holds row numbers, possibly of concatenated or filtered tables. */
function isRowNumber(name: string, profile: ColumnProfile): boolean {
  const { isWhole, smallest, filled, steps, differs } = profile;
  return NAMELESS.test(name) && isWhole && smallest >= 0 && (differs || steps > 0.9 * filled);
}

/** Returns the format and time zone of a timestamp measure, as opposed to the time column. */
function timeStyle(
  { name, profile }: SourceColumn,
  type: StoredType,
  { order, time }: RoleContext,
): Pick<MeasureColumn, 'format' | 'zone'> {
  if (type !== 'timestamp') return {};
  const format = guessTimeFormat(profile, order);
  const zone = zoneIn(name);
  return {
    ...(format !== undefined && format !== 'open' && { format }),
    ...(zone !== undefined && zone !== (time.zone ?? 'UTC') && { zone }),
  };
}

/**
 * `SELECT *` returns the dimensions, then `measure_name` and `time`, then the measures. Any earlier
 * column is therefore a dimension, even if few series have it.
 */
function isBeforeMeasureName(name: string, { columns }: RoleContext): boolean {
  const names = columns.map((column) => column.name.toLowerCase());
  const at = names.indexOf(MEASURE_NAME);
  return names[at + 1] === 'time' && names.indexOf(name.toLowerCase()) < at;
}

/** Sanitises a name: replaces characters and escapes prefixes that Timestream rejects. */
function storableName(name: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: names must not contain these characters
  const plain = name.replace(/[":\u0000-\u001f\u2028\u2029]/g, '_');
  return /^(?:ts_|measure_value|measure_name|time$)/.test(plain) ? `_${plain}` : plain;
}

/** Asks about values such as `45%`, which would become dimensions with one series per value. */
function unitQuestions(
  columns: readonly SourceColumn[],
  { hints, table, isExact = false }: GuessedFrom,
): readonly Question[] {
  const settled = [...Object.keys(hints.dimensions), ...Object.keys(hints.measures)];
  const known = [...settled, ...table.map(({ name }) => name)];
  const open = columns.filter(({ name, profile }) => !isIn(known, name) && hasUnits(profile));
  return (isExact ? [] : open).map(({ name, profile }) => {
    const why = 'With its unit, this number is a text. Remove the units in the file.';
    return {
      about: 'place',
      column: name,
      place: profile.text,
      why,
      choices: ['measure', 'left out'],
    };
  });
}

/** Asks about timestamp measures in which the order of day and month is ambiguous. */
function orderQuestions(
  columns: readonly SourceColumn[],
  { hints }: GuessedFrom,
  order: DateOrder | undefined,
): readonly Question[] {
  const settled = [...Object.keys(hints.dimensions), ...Object.keys(hints.measures)];
  const open = columns.find(
    ({ name, profile }) =>
      profile.times > 0 && guessTimeFormat(profile, order) === 'open' && !isIn(settled, name),
  );
  if (open === undefined) return [];
  const { name, profile } = open;
  const why = 'The day or the month can be first.';
  const choices = profile.orders.possible;
  return [{ about: 'dates', column: name, place: profile.orders.first, why, choices }];
}

/**
 * Checks the per-record column limits, which would otherwise fail only after the table is created.
 */
function tooMany(
  dimensions: ReadonlyMap<string, unknown>,
  measures: ReadonlyMap<string, unknown>,
): readonly Question[] {
  const found = [
    { what: 'measures', size: measures.size, most: MEASURES_PER_RECORD_MAX },
    { what: 'dimensions', size: dimensions.size, most: DIMENSIONS_PER_RECORD_MAX },
  ].find(({ size, most }) => size > most);
  if (found === undefined) return [];
  const { what, size, most } = found;
  const why =
    `The file has ${size} ${what}, and a row of a table can have ${most}. Leave columns out, or store ` +
    'them in several tables: with --skip and the names of columns.';
  return [{ about: 'columns', column: '', place: undefined, why, choices: [] }];
}

/**
 * Detects dimensions whose digits a spreadsheet has truncated, which would merge distinct series.
 */
function shortenedNames(
  columns: readonly SourceColumn[],
  dimensions: ReadonlyMap<string, DimensionColumn>,
  { hints, isExact = false }: GuessedFrom,
): readonly Question[] {
  const names = [...dimensions.values()];
  const cut = columns.filter(
    ({ name, profile }) =>
      profile.shortened !== undefined &&
      names.includes(name) &&
      !isIn(Object.keys(hints.dimensions), name),
  );
  const why =
    'A spreadsheet has cut the digits of this long number, so several names may have become one. ' +
    'Give the column the number format 0 there, and save the file again.';
  return (isExact ? [] : cut).map(({ name, profile }) => ({
    about: 'place',
    column: name,
    place: profile.shortened,
    why,
    choices: ['dimension', 'left out'],
  }));
}

/** Detects a file that is one JSON object with the rows in an array, as many APIs return. */
function listedRows(columns: readonly SourceColumn[]): Question | undefined {
  const lists = columns.filter(({ profile }) => {
    return profile.filled === 1 && profile.text?.text.startsWith('[{');
  });
  const [list] = lists.toSorted((a, b) => b.profile.longest - a.profile.longest);
  if (list === undefined) return undefined;
  const { name, profile } = list;
  const why =
    `The file is one JSON object, whose member ${name} seems to have the rows. ` +
    `Write them into a file of their own, as with: jq '.${name}'`;
  return { about: 'columns', column: name, place: profile.text, why, choices: [] };
}

function decimalQuestions(open: SourceColumn | undefined): readonly Question[] {
  if (open === undefined) return [];
  const place = open.profile.marks.any;
  const mark = place?.text.includes(',') ? 'comma' : 'point';
  const why = `The ${mark} can separate decimals or thousands.`;
  return [{ about: 'decimal', column: open.name, place, why, choices: ['.', ','] }];
}

function isMeasureName(name: string, { columns }: GuessedFrom): boolean {
  return name.toLowerCase() === (isInflux(columns) ? INFLUX_MEASURE_NAME : MEASURE_NAME);
}

/** Whether the column is an InfluxDB 2 tag, which the tables of other series may lack. */
function isInfluxTag(lower: string, { columns, hints }: GuessedFrom): boolean {
  const isPlain =
    isInflux(columns) &&
    isIn(
      columns.map(({ name }) => name),
      '_value',
    );
  return isPlain && !lower.startsWith('_value') && !isIn(Object.keys(hints.measures), lower);
}

function isInflux(columns: readonly SourceColumn[]): boolean {
  return ['result', 'table', '_time'].every((name) =>
    isIn(
      columns.map((each) => each.name),
      name,
    ),
  );
}

function isIn(names: readonly string[], name: string): boolean {
  return names.some((each) => each.toLowerCase() === name.toLowerCase());
}
