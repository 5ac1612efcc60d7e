/**
 * Finds the windows and groupings whose rows do not fit in DuckDB's memory together, so that the
 * generated SQL has to compute them in several *passes*. A hash of the keys assigns each partition
 * or group to exactly one pass, so the result is the same. physical/choose/choose-sql.ts calls this
 * file once it has estimated the rows of each scan.
 *
 *     aggregate                          runs once, over the rows of all passes
 *       filter step < 0               ┐
 *         window … PARTITION BY host  │  runs once per pass
 *           filter ◄─ hash of host    │
 *             scan                    ┘
 *
 * DuckDB spills the input of a window to disk, but in a few pieces whose number does not grow with
 * the rows, and each piece must fit in memory. It cannot spill the values that an aggregate such as
 * array_agg() or a percentile collects at all. lower/passes.ts generates the SQL.
 */

import { noOtherFields } from '../../base/fast-paths.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import {
  anyWithin,
  expressionsOf,
  inputsOf,
  isVolatileCall,
  subqueryOf,
  walk,
} from '../analyse/tree.ts';
import type {
  AggregateCall,
  Column,
  ColumnId,
  Expression,
  Relation,
  RelationOf,
  ScanId,
  WindowCall,
} from '../analyse/typed.ts';
import { belongsToSeries } from './kernel-input.ts';
import { columnResolver, type Pipeline, pipelineOf, type Step } from './pipelines.ts';
import { conjunctsOf } from './predicate.ts';
import { scansOf } from './scan-plan.ts';

/** Describes how one relation is computed in several passes. */
export interface Passes {
  /** What each pass computes, and its columns. */
  readonly relation: Relation;
  readonly columns: readonly Column[];
  /** The input of its grouping or of its lowest window. Each pass reads a share of its rows. */
  readonly input: Relation;
  /**
   * Columns of `input` that all rows of a partition or group have in common. Their hash selects the
   * pass of a row.
   */
  readonly keys: readonly ColumnId[];
  /** The average number of rows of `input` in a pass is at most this. */
  readonly rowsMax: number;
}

/** The passes that replace relations of a plan. */
export type PlannedPasses = ReadonlyMap<Relation, Passes>;

export interface PassSizes {
  /** The memory limit of the engine that runs the statement. */
  readonly engineBytesMax: number;
  /**
   * The estimated number of rows that SQL reads from each scan. Scans that return aggregated groups
   * instead of rows have no entry.
   */
  readonly rows: ReadonlyMap<ScanId, number>;
}

/**
 * The input of a window in one pass may be this many times as large as DuckDB's memory. That is
 * about half of what DuckDB can sort by spilling to disk.
 */
const SPILL_FACTOR = 4;
/** The assumed size of a row's sort key. The next three are the assumed sizes of its values. */
const ROW_BYTES = 24;
const NUMBER_BYTES = 8;
const DIMENSION_BYTES = 24;
const VARIABLE_BYTES = 128;

/** The memory for each number that a percentile without weights keeps. */
const PERCENTILE_VALUE_BYTES = 32;
/**
 * The aggregates that keep all their values, or all distinct ones, with the memory that DuckDB
 * needs for each besides its own size. It includes the copies that finishing a group makes.
 */
const COLLECTING: ReadonlyMap<string, number> = new Map([
  ['approx_percentile', 320],
  ['array_agg', 128],
  ['create_time_series', 640],
  ['histogram', 512],
  ['kurtosis', 128],
  ['listagg', 128],
  ['map_agg', 512],
  ['map_union', 512],
  ['multimap_agg', 512],
  ['numeric_histogram', 128],
  ['skewness', 128],
]);
/** The memory for each value of any other aggregate with an ORDER BY. */
const SORTED_VALUE_BYTES = 128;
/**
 * The factor on that memory in a window, where each value is in the frames of several rows, and on
 * each level of a segment tree.
 */
const COPIES_IN_WINDOW = 8;
/** The memory for each row of a window that counts distinct values or keeps the n best. */
const WINDOW_STATE_BYTES = 512;
/** The relations that return the same rows each time that they are evaluated. */
const REPEATABLE: ReadonlySet<Relation['kind']> = new Set([
  'scan',
  'single-row',
  'values',
  'filter',
  'project',
  'extend',
  'join',
  'unnest',
  'set',
]);

/** Returns the relations that need several passes. Those below such a relation are not examined. */
export function planPasses(root: Relation, sizes: PassSizes): PlannedPasses {
  const planned = new Map<Relation, Passes>();
  // Sub-queries are not searched, because they may run once for each row of an outer query.
  const search = (relation: Relation): void => {
    const pipeline = pipelineOf(relation);
    if (pipeline !== undefined && !needsSort(pipeline)) return;
    const passes = pipeline ? passesOfWindows(pipeline, sizes) : passesOfResults(relation, sizes);
    if (passes !== undefined) planned.set(relation, passes);
    else for (const input of uncorrelatedInputs(relation)) search(input);
  };
  search(root);
  return planned;
}

function uncorrelatedInputs(relation: Relation): readonly Relation[] {
  if (relation.kind === 'join' && relation.lateral) return [relation.left];
  if (relation.kind !== 'with') return inputsOf(relation);
  const ctes = relation.ctes.filter(({ correlated }) => !correlated);
  return [...ctes.map((cte) => cte.relation), relation.input];
}

/**
 * Plans the passes of a grouping, together with the select list above it. The select list often
 * reduces a long time series to a few values, and then no pass has to hand on the series itself.
 */
function passesOfResults(relation: Relation, sizes: PassSizes): Passes | undefined {
  if (relation.kind === 'aggregate') return passesOfGroups(relation, sizes);
  if (relation.kind !== 'project') return undefined;
  let grouping = relation.input;
  while (grouping.kind === 'extend' || grouping.kind === 'filter') {
    if (expressionsOf(grouping).some((each) => anyWithin(each, hasSubquery))) return undefined;
    grouping = grouping.input;
  }
  const passes = grouping.kind === 'aggregate' ? passesOfGroups(grouping, sizes) : undefined;
  const columns = [...new Map(relation.columns.map((each) => [each.id, each])).values()];
  return passes && { ...passes, relation: { ...relation }, columns };
}

function hasSubquery(expression: Expression): boolean {
  return subqueryOf(expression) !== undefined;
}

/**
 * Returns undefined if the values that the aggregates keep fit in half of the engine's memory, or
 * if the grouping cannot be divided into passes.
 */
function passesOfGroups(grouping: RelationOf<'aggregate'>, sizes: PassSizes): Passes | undefined {
  const { input, keys, sets, aggregates, groupings } = grouping;
  const rowBytes = sumOf(aggregates, keptBytesOf);
  if (rowBytes === 0 || keys.length === 0 || sets.length > 1) return undefined;
  const rowsMax = Math.ceil(sizes.engineBytesMax / 2 / rowBytes);
  const rows = sumOf(scansOf(input), ({ scan }) => sizes.rows.get(scan) ?? 0);
  if (rows <= rowsMax || !isRepeatable(input)) return undefined;
  const columns = [...keys, ...[...aggregates, ...groupings].map(({ column }) => column)];
  // The original relation is the key by which the SQL generator finds these passes. Each pass gets
  // a copy, which is not in that map and is therefore translated normally.
  return { relation: { ...grouping }, columns, input, keys: keys.map(({ id }) => id), rowsMax };
}

/** Estimates the memory that an aggregate keeps for each row, and that DuckDB cannot spill. */
function keptBytesOf(call: AggregateCall | WindowCall): number {
  const { overload, arguments: args, orderBy } = call;
  if (overload.name === 'approx_percentile' && args.length === 2) return PERCENTILE_VALUE_BYTES;
  const isSorted = !('partitionBy' in call) && orderBy.length > 0;
  const overhead = COLLECTING.get(overload.name) ?? (isSorted ? SORTED_VALUE_BYTES : 0);
  return overhead && overhead + sumOf(args, bytesOf);
}

/** Like keptBytesOf(), for a call in a window. */
function keptInWindow(call: WindowCall): number {
  const { overload, column, distinct } = call;
  const kept = keptBytesOf(call);
  if (kept > 0) return kept === PERCENTILE_VALUE_BYTES ? kept : kept * COPIES_IN_WINDOW;
  const keepsBest = overload.kind === 'aggregate' && column.type.kind === 'array';
  return distinct || keepsBest || overload.name === 'approx_distinct' ? WINDOW_STATE_BYTES : 0;
}

/** Whether the relation returns the same rows each time, as it must if every pass evaluates it. */
function isRepeatable(root: Relation): boolean {
  let isSame = true;
  walk(root, {
    relation(each) {
      // An ASOF join may take any of the rows with the same time.
      isSame &&= REPEATABLE.has(each.kind) && !(each.kind === 'join' && each.asof);
    },
    expression(each) {
      isSame &&= !isVolatileCall(each) && subqueryOf(each) === undefined;
    },
  });
  return isSame;
}

/**
 * Whether DuckDB sorts the rows for these windows. It groups them instead if no window has an ORDER
 * BY, or if only the first rows of each partition are kept.
 */
function needsSort({ steps }: Pipeline): boolean {
  const calls = callsOf(steps);
  if (calls.every(({ orderBy }) => orderBy.length === 0)) return false;
  return calls.length > 1 || !keepsFirstRows(steps);
}

/**
 * Returns undefined if the windows fit in memory, or if there is no dimension or measure name by
 * which all of them are partitioned.
 */
function passesOfWindows({ steps, scan }: Pipeline, sizes: PassSizes): Passes | undefined {
  const columnOf = columnResolver(steps);
  const calls = callsOf(steps);
  const series = new Set(
    scan.columns.flatMap(({ column, source }) => (belongsToSeries(source) ? column.id : [])),
  );
  const isCommon = (column: ColumnId | undefined): boolean =>
    column !== undefined &&
    series.has(column) &&
    calls.every(({ partitionBy }) => partitionBy.some((key) => columnOf(key) === column));
  // The last call belongs to the lowest window.
  const keys = (calls.at(-1)?.partitionBy ?? []).flatMap((key) =>
    key.kind === 'column' && isCommon(columnOf(key)) ? key.column : [],
  );
  const sorted = [...scan.columns, ...calls].map(({ column }) => column);
  const rowBytes =
    ROW_BYTES + sumOf(sorted, (each) => (series.has(each.id) ? DIMENSION_BYTES : bytesOf(each)));
  // The rows themselves can be spilled, but what the aggregates keep cannot.
  const keptRowsMax = sizes.engineBytesMax / 2 / sumOf(calls, keptInWindow);
  const rowsMax = Math.ceil(
    Math.min((SPILL_FACTOR * sizes.engineBytesMax) / rowBytes, keptRowsMax),
  );
  if (keys.length === 0 || (sizes.rows.get(scan.scan) ?? 0) <= rowsMax) return undefined;

  let relation: Relation = scan;
  let input: Relation | undefined;
  for (const step of steps.toReversed()) {
    if (step.kind === 'window') input ??= relation;
    relation = { ...step, input: relation };
  }
  const columns = [...new Map(columnsOf({ steps, scan }).map((each) => [each.id, each])).values()];
  return input && { relation, columns, input, keys, rowsMax };
}

function callsOf(steps: readonly Step[]) {
  return steps.flatMap((step) => {
    if (step.kind !== 'window') return [];
    const { kind: _kind, input: _input, calls, ...rest } = step;
    noOtherFields(rest);
    return calls;
  });
}

/** Whether a filter keeps only the rows up to a constant row_number(). */
function keepsFirstRows(steps: readonly Step[]): boolean {
  const columnOf = columnResolver(steps);
  const [call] = callsOf(steps);
  if (call?.overload.name !== 'row_number') return false;
  const conditions = steps.flatMap((step) =>
    step.kind === 'filter' ? conjunctsOf(step.condition) : [],
  );
  return conditions.some((condition) => {
    if (condition.kind !== 'operation') return false;
    const [left, right] = condition.operands;
    const limit = right?.kind === 'cast' ? right.value : right;
    if (columnOf(left) !== call.column.id || limit?.kind !== 'literal') return false;
    const { operator } = condition;
    return operator === '<' || operator === '<=' || (operator === '=' && Number(limit.value) === 1);
  });
}

function bytesOf({ type: { kind } }: Pick<Column, 'type'>): number {
  const isVariable = ['varchar', 'varbinary', 'json', 'array', 'row', 'map', 'timeseries'].includes(
    kind,
  );
  return isVariable ? VARIABLE_BYTES : NUMBER_BYTES;
}

/** Returns the columns that the top of the pipeline returns. */
function columnsOf({ steps, scan }: Pipeline): readonly Column[] {
  const columns: Column[] = [];
  for (const step of steps) {
    if (step.kind === 'project') return [...step.columns, ...columns];
    const added =
      step.kind === 'extend' ? step.additions : step.kind === 'window' ? step.calls : [];
    columns.push(...added.map(({ column }) => column));
  }
  return [...scan.columns.map(({ column }) => column), ...columns];
}
