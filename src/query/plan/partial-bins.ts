/**
 * Finds out whether a query that groups by a time bin reads only the end of its first bin:
 *
 *     SELECT bin(time, 1h) AS hour, avg(x) … WHERE time >= '10:20' GROUP BY 1
 *
 * Here the bin of 10:00 lacks 20 minutes. A scheduled query would store its value as if it were
 * complete, so the server warns of such a query. A partial last bin does no harm, because a later
 * run overwrites it.
 */
import { binStart } from '../../base/time/bins.ts';
import { binnedColumn } from '../analyse/api.ts';
import { walk } from '../analyse/tree.ts';
import type { ColumnId, Expression, Relation } from '../analyse/typed.ts';
import { fold } from './fold.ts';
import type { PlanContext } from './plan-context.ts';
import { planScan, pushDown, scansOf } from './scan-plan.ts';

/** Times beyond the years 1823 and 2116 are not examined, because their bins might overflow. */
const NANOS_MAX = 2n ** 62n;

/**
 * Returns the start of the bin in which the query's time range begins, unless the range includes
 * that start. It also returns undefined unless `column`, which is a column of the result, is a
 * grouping key of the form `bin(time, …)` or `date_trunc(…, time)` over the time of a table.
 */
export function partialBinOf(
  relation: Relation,
  column: ColumnId,
  context: PlanContext,
): bigint | undefined {
  const { originOf, definitions, keys } = lineageOf(relation);
  const key = originOf(column);
  const call = keys.has(key) ? definitions.get(key) : undefined;
  const bin = call && binnedColumn(call, (constant) => fold(constant, context));
  if (bin === undefined) return undefined;
  const time = originOf(bin.time);
  const scan = scansOf(relation).find(({ columns }) =>
    columns.some((each) => each.column.id === time && each.source.kind === 'time'),
  );
  if (scan === undefined) return undefined;
  const { from } = planScan(scan, pushDown(relation, context).get(scan.scan)).pruning.time;
  if (from === undefined || from > NANOS_MAX || from < -NANOS_MAX) return undefined;
  const start = binStart(from, bin.grid);
  return start < from ? start : undefined;
}

/** Collects the expression of each computed column, and the columns that are grouping keys. */
function lineageOf(relation: Relation) {
  const definitions = new Map<ColumnId, Expression>();
  const copies = new Map<ColumnId, ColumnId>();
  const grouped: ColumnId[] = [];
  walk(relation, {
    relation(each) {
      if (each.kind === 'aggregate') grouped.push(...each.keys.map(({ id }) => id));
      for (const { column, source } of each.kind === 'cte-scan' ? each.columns : [])
        copies.set(column.id, source);
      for (const { column, expression } of each.kind === 'extend' ? each.additions : []) {
        if (expression.kind === 'column') copies.set(column.id, expression.column);
        else definitions.set(column.id, expression);
      }
    },
  });
  /** Follows a column back through aliases and WITH clauses, to where it is read or computed. */
  const originOf = (column: ColumnId): ColumnId => {
    const source = copies.get(column);
    return source === undefined ? column : originOf(source);
  };
  return { originOf, definitions, keys: new Set(grouped.map(originOf)) };
}
