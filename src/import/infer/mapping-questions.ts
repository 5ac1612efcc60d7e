/** Finds the ambiguities in a file's columns that the user must resolve before an import. */

import { ATTRIBUTES_PER_TABLE_MAX, DIMENSIONS_PER_RECORD_MAX } from '../../base/limits/write.ts';
import { zoneIn } from '../../base/time/zone-name.ts';
import type { TimeColumn } from '../time/time-mapping.ts';
import type { DateOrder } from '../time/time-text.ts';
import type { ColumnDecision } from './column-decision.ts';
import type { SourceColumn } from './column-profile.ts';
import { guessTimeFormat, hasUnits, type Question } from './guess-types.ts';
import { isIn, type MappingInput } from './mapping-input.ts';
import { keptCells, wordsOf } from './missing-markers.ts';

/** Asks about a column whose values do not fit what has been decided for it. */
export function columnQuestion(
  column: SourceColumn,
  { role, type, sources }: ColumnDecision,
  input: MappingInput & {
    readonly order: DateOrder | undefined;
    readonly time: TimeColumn | undefined;
  },
): Question | undefined {
  if (type === 'timestamp' && role !== 'ignored')
    return orderQuestion(column, input.order) ?? zoneQuestion(column, input.time);
  if (role === 'dimension') {
    const isLiteral = input.isExact || column.declared?.type === 'varchar';
    return sources.role === 'flag' || isLiteral ? undefined : truncatedIdQuestion(column);
  }
  if (role !== 'measure' || type === 'varchar') return undefined;
  if (sources.type !== 'guess') return undefined;
  return unitQuestion(column, input) ?? wordQuestion(column, input);
}

/** Asks about numbers that do not all have the same unit, and so cannot be compared. */
function unitQuestion(
  { name, profile }: SourceColumn,
  { hints }: MappingInput,
): Question | undefined {
  if (!hasUnits(profile, keptCells(profile, hints))) return undefined;
  const [first, second] = profile.units.values();
  if (second === undefined && profile.numbers['.'] + profile.numbers[','] === 0) return undefined;
  const why =
    second === undefined
      ? 'Only some numbers of this column have a unit. Give all of them the same unit.'
      : `Line ${first?.line} has another unit: '${first?.text}'. Convert the column to one unit.`;
  const { line, text } = second ?? first!;
  const choices = [...(second === undefined ? ['number'] : []), 'measure', 'left out'];
  return { about: 'place', column: name, place: { line, text }, why, choices };
}

/**
 * Asks about words that recur among numbers or booleans, which may be states or mean that there is
 * no value. A word that occurs once is a bad cell, and its row is rejected.
 */
function wordQuestion(
  { name, profile }: SourceColumn,
  { hints }: MappingInput,
): Question | undefined {
  if (profile.booleans + profile.numbers['.'] + profile.numbers[','] + profile.units.size === 0) {
    return undefined;
  }
  const words = wordsOf(profile, hints).filter(({ text, count }) => count > 1 && !/\d/.test(text));
  const [first] = words;
  if (first === undefined) return undefined;
  const { line, text, count } = first;
  const why =
    `This word occurs ${count.toLocaleString('en-US')} times among ` +
    `${profile.booleans > 0 ? 'booleans' : 'numbers'}. It can be a value, or mean that there is none.`;
  const markers = [...(hints.missing ?? []), ...words.map((word) => word.text)];
  const choices = ['missing', 'measure'];
  return { about: 'place', column: name, place: { line, text }, why, choices, markers };
}

/** Asks about a timestamp measure in which the order of day and month is ambiguous. */
function orderQuestion(
  { name, profile }: SourceColumn,
  order: DateOrder | undefined,
): Question | undefined {
  if (profile.times === 0 || guessTimeFormat(profile, order) !== 'open') return undefined;
  const why = 'The day or the month can be first.';
  const choices = profile.orders.possible;
  return { about: 'dates', column: name, place: profile.orders.first, why, choices };
}

/** A column with the zone of each row applies only to the time, and not to other timestamps. */
function zoneQuestion({ name, profile }: SourceColumn, time?: TimeColumn): Question | undefined {
  const { zoneless: place } = profile;
  if (time?.zoneColumn === undefined || place === undefined) return undefined;
  if ((time.zone ?? zoneIn(name)) !== undefined) return undefined;
  const why = `This timestamp has no zone, and column ${time.zoneColumn} is only that of ${time.column}.`;
  return { about: 'zone', column: name, place, why, choices: [] };
}

/** Detects ids whose digits a spreadsheet has truncated, which would merge distinct series. */
function truncatedIdQuestion({ name, profile }: SourceColumn): Question | undefined {
  if (profile.shortened === undefined) return undefined;
  const why =
    'A spreadsheet has cut the digits of this long number, so several names may have become one. ' +
    'Give the column the number format 0 there, and save the file again.';
  const choices = ['dimension', 'left out'];
  return { about: 'place', column: name, place: profile.shortened, why, choices };
}

/** Reports a column that the hints name but the file lacks. */
export function unknownColumns({ columns, hints }: MappingInput): readonly Question[] {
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

/** Checks the per-record column limits, which would otherwise fail after the table is created. */
export function tooManyColumns(dimensions: number, measures: number): readonly Question[] {
  const found = [
    { what: 'measures', size: measures, most: ATTRIBUTES_PER_TABLE_MAX },
    { what: 'dimensions', size: dimensions, most: DIMENSIONS_PER_RECORD_MAX },
  ].find(({ size, most }) => size > most);
  if (found === undefined) return [];
  const { what, size, most } = found;
  const why =
    `The file has ${size} ${what}, and a row of a table can have ${most}. Leave columns out, or store ` +
    'them in several tables: with --skip and the names of columns.';
  return [{ about: 'columns', column: '', place: undefined, why, choices: [] }];
}

/** Detects a file that is one JSON object with the rows in an array, as many APIs return. */
export function listedRows(columns: readonly SourceColumn[]): Question | undefined {
  const lists = columns.filter(({ profile }) => {
    return profile.filled === 1 && profile.text?.text.startsWith('[{');
  });
  const [list] = lists.toSorted((a, b) => b.profile.longest - a.profile.longest);
  if (list === undefined) return undefined;
  const { name, profile } = list;
  const path = name
    .split('.')
    .map((part) => (/^[A-Za-z_]\w*$/.test(part) ? part : JSON.stringify(part)))
    .join('.');
  const why =
    `The file is one JSON object, whose member ${name} seems to have the rows. ` +
    `Write them into a file of their own, as with: jq '.${path}'`;
  return { about: 'columns', column: name, place: profile.text, why, choices: [] };
}

export function decimalQuestions(open: SourceColumn | undefined): readonly Question[] {
  if (open === undefined) return [];
  const place = open.profile.marks.any;
  const mark = place?.text.includes(',') ? 'comma' : 'point';
  const why = `The ${mark} can separate decimals or thousands.`;
  return [{ about: 'decimal', column: open.name, place, why, choices: ['.', ','] }];
}
