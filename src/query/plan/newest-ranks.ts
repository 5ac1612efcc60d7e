/**
 * Recognises the usual query for the latest row of each series, which ranks all rows and keeps
 * those of the first rank. If each partition of the window consists of whole series, the scan needs
 * to read only the last row of each series. plan-query.ts marks such scans with `lastRows`.
 *
 *     filter rank = 1
 *       window row_number() OVER (PARTITION BY dimensions ORDER BY time DESC, …)
 *         filter on dimensions, measure name and time
 *           scan
 *
 * The window and the filter still run, because the scan may return further rows, including versions
 * that a later write has replaced. An expression on a measure could fail on such a version, so the
 * pattern applies only if none is evaluated before the rank is tested.
 */
import { noOtherFields } from '../../base/fast-paths.ts';
import { keepsLastRows } from '../../operators/api.ts';
import { anyWithin, walk } from '../analyse/tree.ts';
import type { Expression, Relation, ScanId, WindowCall } from '../analyse/typed.ts';
import { readFilters } from './kernel-filter.ts';
import { belongsToSeries, KernelInput } from './kernel-input.ts';
import { columnResolver, type Pipeline, pipelineOf } from './pipelines.ts';
import type { PlanContext } from './plan-context.ts';
import { conjunctsOf, isMeasure } from './predicate.ts';
import { keyTextOf } from './typed-keys.ts';

const RANKS: ReadonlySet<string> = new Set(['row_number', 'rank', 'dense_rank']);
/** The constant with which each operator is true only for the first rank. */
const FIRST_RANK_BOUNDS: Readonly<Record<string, number>> = { '=': 1, '<=': 1, '<': 2 };

/** Returns the scans for which the last row of each series is enough. */
export function scansOfNewestRanks(root: Relation, context: PlanContext): ReadonlySet<ScanId> {
  const scans = new Set<ScanId>();
  const relation = (each: Relation): void => {
    if (each.kind !== 'filter' || each.input.kind === 'scan') return;
    const pipeline = pipelineOf(each);
    if (pipeline && keepsNewest(pipeline, context)) scans.add(pipeline.scan.scan);
  };
  walk(root, { relation });
  return scans;
}

/** Whether the chain of relations has the pattern in this file's header. */
function keepsNewest({ steps, scan }: Pipeline, context: PlanContext): boolean {
  const [filter, ...below] = steps;
  const window = below.find(({ kind }) => kind === 'window' || kind === 'filter');
  if (filter?.kind !== 'filter' || window?.kind !== 'window') return false;
  const { kind: _kind, calls, input: rows, ...rest } = window;
  noOtherFields(rest);
  const [call, ...otherCalls] = calls;
  const input = KernelInput.of(rows);
  if (!call || otherCalls.length > 0 || !input || !ranksNewestFirst(call, input)) return false;
  const filters = readFilters(input, context, false);
  if (filters === undefined || !keepsLastRows(filters)) return false;

  const columnOf = columnResolver(steps);
  const conditions = conjunctsOf(filter.condition);
  const rankTest = conditions.findIndex((condition) => {
    if (condition.kind !== 'operation') return false;
    const [left, right] = condition.operands;
    const bound = right?.kind === 'cast' ? right.value : right;
    if (columnOf(left) !== call.column.id || bound?.kind !== 'literal') return false;
    return (
      bound.type.kind !== 'varchar' && Number(bound.value) === FIRST_RANK_BOUNDS[condition.operator]
    );
  });
  if (rankTest < 0) return false;

  const measures = new Set(
    scan.columns.flatMap((each) => (isMeasure(each.source) ? each.column.id : [])),
  );
  const isMeasureColumn = (each: Expression): boolean => measures.has(columnOf(each) ?? -1);
  const evaluatedBefore = [
    ...conditions.slice(0, rankTest),
    ...call.orderBy.map(({ expression }) => expression),
    ...below.flatMap((step) =>
      step.kind === 'extend' ? step.additions.map((one) => one.expression) : [],
    ),
  ];
  return evaluatedBefore.every(
    (each) => each.kind === 'column' || !anyWithin(each, isMeasureColumn),
  );
}

/** Whether the call is a rank by descending time, within partitions of whole series. */
function ranksNewestFirst(call: WindowCall, input: KernelInput): boolean {
  const { overload, partitionBy, orderBy, filter, distinct, ...others } = call;
  // Ranks have no arguments, and ignore the frame.
  const { column: _column, arguments: _args, ignoreNulls: _nulls, frame: _frame, ...rest } = others;
  noOtherFields(rest);
  const [first] = orderBy;
  if (!RANKS.has(overload.name) || filter !== undefined || distinct || !first) return false;
  // The position of NULLs does not matter, because the time is never NULL.
  const { expression, descending, nullsFirst: _nullsFirst, ...restOfKey } = first;
  noOtherFields(restOfKey);
  const isOfSeries = (key: Expression): boolean => {
    const source = input.sourceOf(keyTextOf(input.resolve(key)));
    return source !== undefined && belongsToSeries(source);
  };
  return descending && input.sourceOf(expression)?.kind === 'time' && partitionBy.every(isOfSeries);
}
