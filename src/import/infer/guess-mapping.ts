/**
 * Derives the mapping from file columns to table columns. It finds the time column and the decimal
 * mark, lets resolve-column.ts decide on every other column, and makes sure that the records have a
 * dimension and a measure.
 *
 * The result is a mapping with its reasons, or the questions that the user must answer first.
 */

import { guessTime } from '../time/guess-time.ts';
import { checkSeriesTimes } from '../time/series-times.ts';
import { type TimeColumn, timeColumns } from '../time/time-mapping.ts';
import type { DateOrder } from '../time/time-text.ts';
import type { ColumnDecision, IgnoredCells } from './column-decision.ts';
import { dimensionEntry, isNumeric, measureEntry, withoutUnit } from './column-mapping.ts';
import type { SourceColumn } from './column-profile.ts';
import { guessDecimalMark, mayHaveThousands, type Question, shownOrder } from './guess-types.ts';
import type { DimensionColumn, Mapping, MeasureColumn } from './mapping.ts';
import {
  hasRoleFlag,
  isIn,
  type MappingHints,
  type MappingInput,
  tableColumnOf,
} from './mapping-input.ts';
import {
  columnQuestion,
  decimalQuestions,
  listedRows,
  tooManyColumns,
  unknownColumns,
} from './mapping-questions.ts';
import { ignoredCellsOf } from './missing-markers.ts';
import { type ColumnContext, resolveColumn, stated } from './resolve-column.ts';

export type { MappingHints };

export interface ExplainedMapping {
  readonly mapping: Mapping;
  /** One for each column of the files. */
  readonly decisions: readonly ColumnDecision[];
  readonly ignored: readonly IgnoredCells[];
}

export type Guess = ExplainedMapping | { readonly questions: readonly Question[] };

type Context = ColumnContext & { readonly order: DateOrder | undefined };

export function guessMapping(input: MappingInput): Guess {
  const from = withDeclaredMarkers(input);
  const { hints } = from;
  const columns = from.columns.filter(
    (column) => stated('role', column, from)?.value !== 'ignored',
  );
  const order = hintedOrder(hints) ?? shownOrder(columns.map(({ profile }) => profile));
  const { time, doubts } = timeOrDoubts(columns, from, order);
  const used = time ? timeColumns(time) : [];
  const others = from.columns.filter(({ name }) => !used.includes(name));
  const { decimal, doubtful } = findDecimalMark(others, from);
  const questions = [...unknownColumns(from), ...doubts, ...decimalQuestions(doubtful)];
  if (decimal === undefined || questions.length > 0) return { questions };
  const times = columns.find(({ name }) => name === time?.column)?.profile;
  const context = { ...from, count: times?.moments ?? 0, decimal, order, time };
  const sharesTimes = time?.clock === undefined && times?.differs === false;
  const decisions = decideColumns(others, context, sharesTimes);
  const mapping = mappingOf(others, decisions, context);
  const problems = [
    ...others.flatMap((column, at) => columnQuestion(column, decisions[at]!, context) ?? []),
    ...tooManyColumns(Object.keys(mapping.dimensions).length, Object.keys(mapping.measures).length),
  ];
  if (problems.length > 0) return { questions: problems };
  const found = time && checkSeriesTimes({ ...mapping, time }, from.rows ?? []);
  if (typeof found === 'object') return { questions: [found] };
  return {
    mapping: time && found ? { ...mapping, time: { ...time, repeated: found } } : mapping,
    decisions: [...used.map((name) => timeDecision(name, from)), ...decisions],
    ignored: others.flatMap((column, at) => ignoredCellsOf(column, decisions[at]!, mapping)),
  };
}

/** Makes the user's missing-value markers count as empty cells in every later decision. */
function withDeclaredMarkers(input: MappingInput): MappingInput {
  const { missing = [] } = input.hints;
  if (missing.length === 0) return input;
  const columns = input.columns.map((column) => ({
    ...column,
    profile: column.profile.withMarkers(missing),
  }));
  return { ...input, columns };
}

/** Returns the date order that the user specified, which applies to all columns. */
function hintedOrder({ time: { format } }: MappingHints): DateOrder | undefined {
  return format === 'dmy' || format === 'mdy' || format === 'ymd' ? format : undefined;
}

function timeOrDoubts(
  columns: readonly SourceColumn[],
  from: MappingInput,
  order: DateOrder | undefined,
) {
  const time = from.hints.isLookup ? undefined : findTime(columns, from, order);
  return time && 'why' in time ? { doubts: [listedRows(columns) ?? time] } : { time, doubts: [] };
}

/** Finds the time column. A column with another known role is used only if there is no other. */
function findTime(
  columns: readonly SourceColumn[],
  from: MappingInput,
  order: DateOrder | undefined,
): TimeColumn | Question {
  const open = columns.filter(({ name }) => !hasRoleFlag(name, from.hints));
  const column =
    from.hints.time.column ?? open.find(({ declared }) => declared?.role === 'time')?.name;
  const context = {
    hints: { ...from.hints.time, column },
    order,
    zone: from.zone,
    isSeries: from.table.length > 0,
    all: from.columns,
  };
  const free = open.filter(
    (each) => isIn([each.name], column ?? '') || stated('role', each, from) === undefined,
  );
  const time = guessTime(free, context);
  const isAbsent = 'why' in time && time.about === 'time' && free.length < open.length;
  return isAbsent ? guessTime(open, context) : time;
}

function timeDecision(column: string, { hints, columns }: MappingInput): ColumnDecision {
  const { declared } = columns.find(({ name }) => name === column) ?? {};
  const isFlagged = isIn([column], hints.time.column ?? '');
  const role = isFlagged ? 'flag' : declared?.role === 'time' ? 'file' : 'guess';
  const sources = {
    role,
    type: hints.time.format ? 'flag' : declared?.type === 'timestamp' ? 'file' : 'guess',
  } as const;
  return { column, role: 'time', name: 'time', type: 'timestamp', sources };
}

/** Returns the decimal mark of untyped numbers, and a column in which it is ambiguous. */
function findDecimalMark(all: readonly SourceColumn[], from: MappingInput) {
  if (from.hints.decimal !== undefined) return { decimal: from.hints.decimal };
  const columns = all
    .filter((column) => {
      if (isNumeric(column.declared?.type)) return false;
      const type = stated('type', column, from)?.value;
      const role = stated('role', column, from)?.value;
      return role !== 'ignored' && (type === undefined || isNumeric(type));
    })
    .map(withoutUnit);
  const decimal = guessDecimalMark(
    columns.map(({ profile }) => profile),
    from.separator,
  );
  if (decimal === '.') return { decimal };
  const doubtful = columns.find(({ profile }) =>
    decimal === undefined ? profile.marks.any !== undefined : mayHaveThousands(profile),
  );
  return { decimal, doubtful };
}

/** Returns one decision for each column, in the same order. */
function decideColumns(
  columns: readonly SourceColumn[],
  context: Context,
  sharesTimes: boolean,
): readonly ColumnDecision[] {
  let decisions = columns.map((column) => resolveColumn(column, context));
  const hasDimension =
    decisions.some(({ role }) => role === 'dimension') ||
    Object.keys(context.hints.dimensions).length > 0;
  // Only strings can distinguish rows with the same timestamp, even if each string occurs once.
  if (sharesTimes && !hasDimension) {
    const lenient = { ...context, needsDimension: true };
    decisions = columns.map((column) => resolveColumn(column, lenient));
  }
  // A record needs a measure. In a log of states, the last string column holds the state.
  const at = decisions.findLastIndex(
    ({ role, sources }) => role === 'dimension' && sources.role === 'guess',
  );
  if (at >= 0 && !decisions.some(({ role }) => role === 'measure')) {
    const last = decisions[at]!;
    const type = columns[at]?.declared?.type === 'varchar' ? 'file' : 'guess';
    decisions[at] = { ...last, role: 'measure', sources: { ...last.sources, type } };
  }
  return withUniqueNames(decisions, context);
}

function withUniqueNames(
  decisions: readonly ColumnDecision[],
  { table }: Context,
): readonly ColumnDecision[] {
  const taken = new Set<string>();
  // Columns that have their stored name in the file choose first.
  const own = new Set(
    decisions.filter(({ name, column }) => name === column).map(({ name }) => name),
  );
  return decisions.map((decision) => {
    const { column, role, name: wanted } = decision;
    if (role !== 'dimension' && role !== 'measure') return decision;
    const isFree = (name: string) => !taken.has(name) && (name === column || !own.has(name));
    // The server merges a former name with the current one, and rejects rows that have both.
    const former = tableColumnOf(column, table)?.formerNames?.find((each) => isIn([each], column));
    let name = isFree(wanted) ? wanted : (former ?? wanted);
    for (let copy = 2; !isFree(name); copy++) name = `${wanted}_${copy}`;
    taken.add(name);
    return { ...decision, name };
  });
}

function mappingOf(
  columns: readonly SourceColumn[],
  decisions: readonly ColumnDecision[],
  context: Context,
): Mapping {
  const { hints, decimal, time } = context;
  const dimensions = new Map<string, DimensionColumn>();
  const measures = new Map<string, MeasureColumn>();
  for (const [at, { role, name, type }] of decisions.entries()) {
    if (role === 'dimension') dimensions.set(name, dimensionEntry(columns[at]!, type, context));
    if (role === 'measure') measures.set(name, measureEntry(columns[at]!, type, context));
  }
  for (const [name, value] of Object.entries(hints.dimensions)) {
    if (typeof value !== 'string') dimensions.set(name, value);
  }
  const fixed = { value: hints.measureName ?? context.measureName };
  // Points of line protocol without tags get this dimension too. A table may do without any.
  const isKeyless = context.table.length > 0 && !context.table.some((each) => each.isDimension);
  if (dimensions.size === 0 && time && !isKeyless) dimensions.set('_measurement', fixed);
  return {
    ...(time && { time }),
    measureName: decisions.find(({ role }) => role === 'measure_name')?.column ?? fixed,
    dimensions: Object.fromEntries(dimensions),
    measures: Object.fromEntries(measures),
    ...(decimal === ',' && { decimal }),
    ...(context.isExact && { isExact: true }),
    ...(hints.missing?.length && { missing: hints.missing }),
    ...(hints.notMissing?.length && { notMissing: hints.notMissing }),
  };
}
