/**
 * Finds windows that are computed in several passes over their table, because their rows are too
 * many to sort at once. Each pass computes whole partitions, so the result is the same.
 *
 *     aggregate                          runs once, over the rows of all passes
 *       filter step < 0               ┐
 *         window … PARTITION BY host  │  runs once per pass
 *           filter ◄─ hash of host    │
 *             scan                    ┘
 *
 * DuckDB spills the input of a window to disk, but in a few pieces whose number does not grow with
 * the rows, and each piece must fit in memory. lower/passes.ts generates the SQL.
 */

import { noOtherFields } from '../../base/fast-paths.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { inputsOf } from '../analyse/tree.ts';
import type { Column, ColumnId, Cte, CteId, Relation, ScanId } from '../analyse/typed.ts';
import { belongsToSeries } from './kernel-input.ts';
import { columnResolver, ctesUsedOnce, type Pipeline, pipelineOf, type Step } from './pipelines.ts';
import { conjunctsOf } from './predicate.ts';

export interface WindowPasses {
  readonly scan: ScanId;
  /** What each pass computes, and its columns. */
  readonly relation: Relation;
  readonly columns: readonly Column[];
  /** The input of the lowest window within `relation`. Each pass reads a share of its rows. */
  readonly input: Relation;
  /** Columns of `input` that every window partitions by. Their hash selects the pass of a row. */
  readonly keys: readonly ColumnId[];
  /** The average number of rows of `input` in a pass is at most this. */
  readonly rowsMax: number;
}

/** The passes that replace relations of a plan. */
export type PlannedPasses = ReadonlyMap<Relation, WindowPasses>;

export interface PassSizes {
  /** The memory limit of the engine that runs the statement. */
  readonly engineBytesMax: number;
  /** The estimated number of rows that SQL reads, by scan. Kernels have no entry. */
  readonly rows: ReadonlyMap<ScanId, number>;
}

/** DuckDB sorts the input of a window if it is up to about twice this multiple of its memory. */
const SPILL_FACTOR = 4;
/** The assumed sizes of a row's sort key, and of its values. */
const ROW_BYTES = 24;
const NUMBER_BYTES = 8;
const DIMENSION_BYTES = 24;
const VARIABLE_BYTES = 128;

export function windowPasses(root: Relation, sizes: PassSizes): PlannedPasses {
  const planned = new Map<Relation, WindowPasses>();
  const ctes = ctesUsedOnce(root);
  // Sub-queries are not searched, because they may run once for each row of an outer query.
  const search = (relation: Relation): void => {
    const pipeline = pipelineOf(relation, ctes);
    if (pipeline !== undefined && !needsSort(pipeline)) return;
    const passes = pipeline && passesOf(pipeline, sizes);
    if (passes !== undefined) planned.set(relation, passes);
    else for (const input of uncorrelatedInputs(relation, ctes)) search(input);
  };
  search(root);
  return planned;
}

/** A CTE with a single use counts as the input of that use. */
function uncorrelatedInputs(
  relation: Relation,
  once: ReadonlyMap<CteId, Cte>,
): readonly Relation[] {
  if (relation.kind === 'join' && relation.lateral) return [relation.left];
  if (relation.kind === 'cte-scan') return [once.get(relation.cte)?.relation ?? []].flat();
  if (relation.kind !== 'with') return inputsOf(relation);
  const ctes = relation.ctes.filter(({ cte, correlated }) => !correlated && !once.has(cte));
  return [...ctes.map((cte) => cte.relation), relation.input];
}

/** DuckDB computes windows without an order, and the first rows of partitions, by grouping. */
function needsSort({ steps }: Pipeline): boolean {
  const calls = callsOf(steps);
  if (calls.every(({ orderBy }) => orderBy.length === 0)) return false;
  return calls.length > 1 || !keepsFirstRows(steps);
}

/** Returns undefined if the windows fit in memory, or have no dimension in common. */
function passesOf({ steps, scan }: Pipeline, sizes: PassSizes): WindowPasses | undefined {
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
  const rowsMax = Math.ceil((SPILL_FACTOR * sizes.engineBytesMax) / rowBytes);
  if (keys.length === 0 || (sizes.rows.get(scan.scan) ?? 0) <= rowsMax) return undefined;

  let relation: Relation = scan;
  let input: Relation | undefined;
  for (const step of steps.toReversed()) {
    if (step.kind === 'window') input ??= relation;
    relation = { ...step, input: relation };
  }
  const columns = [...new Map(columnsOf({ steps, scan }).map((each) => [each.id, each])).values()];
  return input && { scan: scan.scan, relation, columns, input, keys, rowsMax };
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

function bytesOf({ type: { kind } }: Column): number {
  const isVariable = ['varchar', 'varbinary', 'json', 'array', 'row', 'map', 'timeseries'].includes(
    kind,
  );
  return isVariable ? VARIABLE_BYTES : NUMBER_BYTES;
}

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
