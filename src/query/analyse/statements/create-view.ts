/**
 * CREATE VIEW and CREATE MATERIALIZED VIEW. The query of a materialized view must compute each bin
 * from the rows of that bin alone, and give the same result at any time:
 *
 *     scan ─► filter ─► GROUP BY bin(time, width), other keys ─► HAVING ─► select list
 */

import { VIEW_BIN_MS_MAX, VIEW_BIN_MS_MIN } from '../../../base/limits/views.ts';
import { BIN_ORIGIN_MS } from '../../../base/rows/downsampling.ts';
import { ARRIVAL_COLUMN_NAME } from '../../../base/rows/hidden-columns.ts';
import type { BinGrid } from '../../../base/time/bins.ts';
import type { StoredType } from '../../../base/types.ts';
import type { CreateView, ViewColumn } from '../../../catalog/api.ts';
import type * as ast from '../../parse/api.ts';
import { analysisError, type Location } from '../errors.ts';
import { binnedColumn, withInstantBins } from '../expressions/bin-grids.ts';
import type { SchemaLookup, TableRef } from '../schema-lookup.ts';
import { subqueryOf, walk } from '../tree.ts';
import type { Column, ColumnId, Expression, Relation, RelationOf, Scan } from '../typed.ts';
import { displayType, type SqlType } from '../types.ts';
import { hoursOf, retentionOf, tableProperties } from './table-properties.ts';

interface ViewQuery {
  readonly relation: Relation;
  readonly columns: readonly {
    readonly name: string;
    readonly column: Column;
    readonly aliased: boolean;
  }[];
  readonly parameters: readonly unknown[];
}

const VIEW_PROPERTIES = ['retention', 'memory_retention', 'magnetic_retention'] as const;

/** Throws ValidationException. */
export function createdView(
  statement: ast.CreateView & { readonly query: ast.Query },
  analyseQuery: (node: ast.Query) => ViewQuery,
  lookup: SchemaLookup,
): CreateView {
  const { sql, ifExists, comment } = statement;
  const { at, body } = statement.query;
  const instants = statement.isMaterialized && body.kind === 'select' && withInstantBins(body);
  const { select = body, zones = [] } = instants || {};
  const query = analyseQuery({ ...statement.query, body: select });
  if (query.parameters.length > 0) throw analysisError(at, 'A view cannot have parameters');
  const schema = lookup.schema?.();
  const common = {
    kind: 'create-view',
    sql,
    schema,
    ifExists,
    comment: comment?.value || undefined,
  } as const;
  if (!statement.isMaterialized) {
    const columns = query.columns.map(({ name, column }) => ({
      name,
      type: displayType(column.type),
    }));
    return { ...common, columns: checkedNames(columns, at) };
  }
  const { scan, aggregate } = checkedShape(statement.query, query.relation);
  const bin = binOf(query.relation, { scan, aggregate }, at);
  const stored = checkedNames(storedColumns(query, { aggregate, bin: bin.column }, at), at);
  const columns = stored.map((each, index) =>
    zones[index] ? { ...each, zone: zones[index] } : each,
  );
  const { database, table } = scan.table;
  const sourceColumns = usedColumns(query.relation, scan, aggregate);
  const materialized = {
    source: { database, table },
    sourceColumns,
    sourceMeasures: measuresIn(body.kind === 'select' ? body.where : undefined),
    ...bin.bins,
    ...retentionIn(statement),
  };
  return { ...common, columns, materialized };
}

/** Throws ValidationException. */
export function downsampledView(
  statement: ast.CreateView,
  every: ast.Expression,
  source: TableRef,
): CreateView {
  const { sql, ifExists, comment } = statement;
  const binMs = Math.round(hoursOf(every) * 3_600_000);
  if (!(binMs > 0 && binMs % 1000 === 0 && 86_400_000 % binMs === 0))
    throw analysisError(every.at, 'EVERY takes whole seconds that divide a day, such as 5m or 1h');
  const bins = { binMs, calendar: { months: 0, zone: 'UTC', originMs: BIN_ORIGIN_MS } };
  const materialized = {
    source,
    sourceColumns: [],
    isDownsampled: true as const,
    ...bins,
    ...retentionIn(statement),
  };
  return {
    kind: 'create-view',
    sql,
    ifExists,
    comment: comment?.value || undefined,
    columns: [],
    materialized,
  };
}

function retentionIn({ properties }: ast.CreateView) {
  return (
    properties.length > 0 && {
      retention: retentionOf(tableProperties(properties, VIEW_PROPERTIES)),
    }
  );
}

function checkedNames(columns: readonly ViewColumn[], at: Location): readonly ViewColumn[] {
  const seen = new Set<string>();
  for (const [position, { name }] of columns.entries()) {
    if (name === `_col${position}`) {
      throw analysisError(at, `Column ${position + 1} of the view needs a name: add one with AS`);
    }
    if (seen.has(name.toLowerCase())) {
      throw analysisError(at, `Column name '${name}' specified more than once`);
    }
    seen.add(name.toLowerCase());
  }
  return columns;
}

interface Shape {
  readonly scan: Scan;
  readonly aggregate: RelationOf<'aggregate'>;
}

const NEEDS_BIN =
  'must GROUP BY bin(time, width) or date_trunc(unit, time) with constant arguments, and select that bin';

const CLAUSES: Partial<Record<Relation['kind'], string>> = {
  promql: 'promql()',
  window: 'window functions',
  sort: 'ORDER BY or LIMIT',
  distinct: 'SELECT DISTINCT',
};

function unsuitable(at: Location, reason: string): Error {
  const advice = 'A plain view can have any query, also over a materialized one';
  return analysisError(at, `The query of a materialized view ${reason}. ${advice}`);
}

function checkedShape({ body, with: named, at }: ast.Query, root: Relation): Shape {
  const from = body.kind === 'select' ? body.from : undefined;
  const isAlias = from?.kind === 'aliased' && from.columns.length === 0;
  if (named !== undefined || (isAlias ? from.relation : from)?.kind !== 'table') {
    throw unsuitable(at, 'must be one SELECT from one table or materialized view');
  }
  if (body.kind === 'select' && body.groupBy?.fill) throw unsuitable(at, 'cannot fill gaps');
  const scans: Scan[] = [];
  const aggregates: Shape['aggregate'][] = [];
  walk(root, {
    expression(each) {
      if (subqueryOf(each) !== undefined) throw unsuitable(at, 'cannot contain a sub-query');
      if (each.kind !== 'call' || each.overload.volatility === 'immutable') return;
      throw unsuitable(at, `cannot call ${each.overload.name}(), whose result changes`);
    },
    relation(each) {
      if (each.kind === 'scan') scans.push(each);
      else if (each.kind === 'aggregate') aggregates.push(each);
      else if (each.kind !== 'filter' && each.kind !== 'extend' && each.kind !== 'project') {
        throw unsuitable(at, `cannot contain ${CLAUSES[each.kind] ?? 'joins'}`);
      }
    },
  });
  const [[scan], [aggregate]] = [scans, aggregates];
  if (scan === undefined || aggregate === undefined) throw unsuitable(at, NEEDS_BIN);
  if (aggregate.sets.length > 1) throw unsuitable(at, 'cannot contain grouping sets');
  return { scan, aggregate };
}

/** Returns the grouping key with the shortest bin of the source's time. */
function binOf(root: Relation, { scan, aggregate }: Shape, at: Location) {
  const time = scan.columns.find(({ source }) => source.kind === 'time')?.column.id;
  const keys = new Set(aggregate.keys.map(({ id }) => id));
  const bins: { readonly column: ColumnId; readonly grid: BinGrid }[] = [];
  walk(root, {
    relation(each) {
      for (const { column, expression } of each.kind === 'extend' ? each.additions : []) {
        const binned = keys.has(column.id) && binnedColumn(expression, literalValue);
        if (binned && binned.time === time) bins.push({ column: column.id, grid: binned.grid });
      }
    },
  });
  const [bin] = bins;
  if (bin === undefined) throw unsuitable(at, NEEDS_BIN);
  const { nanos, months, zone, origin } = bin.grid;
  const binMs = Number(nanos) / 1e6 + months * MONTH_MS;
  const isWhole = Number.isInteger(binMs) && origin % 1_000_000n === 0n;
  if (!isWhole || binMs < VIEW_BIN_MS_MIN || binMs > VIEW_BIN_MS_MAX) {
    throw unsuitable(at, 'needs a bin of whole milliseconds, from one second to 366 days');
  }
  const calendar = { months, zone, originMs: Number(origin / 1_000_000n) };
  const isPlain = months === 0 && zone === 'UTC' && origin === 0n;
  return { column: bin.column, bins: { binMs, ...(!isPlain && { calendar }) } };
}

/** The average in the Gregorian calendar. */
const MONTH_MS = 2_629_746_000;

function literalValue(expression: Expression): unknown {
  return expression.kind === 'literal' ? expression.value : undefined;
}

const STORED_TYPES: Partial<Record<SqlType['kind'], StoredType>> = {
  boolean: 'boolean',
  integer: 'bigint',
  bigint: 'bigint',
  double: 'double',
  varchar: 'varchar',
  timestamp: 'timestamp',
};

/** The types whose values can be stored as the text of a dimension. */
const KEY_TYPES: ReadonlySet<SqlType['kind']> = new Set([
  'varchar',
  'bigint',
  'integer',
  'boolean',
]);

function storedColumns(
  { columns }: ViewQuery,
  { aggregate, bin }: Pick<Shape, 'aggregate'> & { readonly bin: ColumnId },
  at: Location,
): readonly ViewColumn[] {
  const unselected = new Set(aggregate.keys.map(({ id }) => id));
  const stored = columns.map(({ name, column: { id, type } }, position): ViewColumn => {
    const isKey = unselected.delete(id);
    if (isKey && id === bin) {
      const own = { kind: 'time', name: 'time', type: 'timestamp' } as const;
      return { name: name === `_col${position}` ? 'time' : name, type: type.kind, stored: own };
    }
    const storedType = STORED_TYPES[type.kind];
    if (storedType === undefined || (isKey && !KEY_TYPES.has(type.kind))) {
      const what = `${isKey ? 'grouping key' : 'column'} of type ${displayType(type)}`;
      throw unsuitable(at, `cannot have a ${what} ('${name}')`);
    }
    const kind = isKey ? 'dimension' : 'multi';
    return {
      name,
      type: type.kind,
      stored: { kind, name, type: isKey ? 'varchar' : storedType },
    };
  });
  if (unselected.size > 0) throw unsuitable(at, 'must select all of its grouping keys');
  return stored;
}

function usedColumns(root: Relation, scan: Scan, { keys }: Shape['aggregate']): readonly string[] {
  const used = new Set(keys.map(({ id }) => id));
  walk(root, { expression: (each) => each.kind === 'column' && used.add(each.column) });
  // The arrival is in no schema, so the view need not protect it against changes.
  return scan.columns.flatMap(({ column, source: { name } }) =>
    used.has(column.id) && name !== ARRIVAL_COLUMN_NAME ? name : [],
  );
}

/** Returns the measure names to which a condition limits the rows, if it plainly does. */
function measuresIn(condition: ast.Expression | undefined): readonly string[] | undefined {
  if (condition?.kind === 'logical' && condition.operator === 'and') {
    return condition.operands.map(measuresIn).find((names) => names !== undefined);
  }
  const [column, ...values] = comparedIn(condition);
  if (column?.kind !== 'identifier' || column.name !== 'measure_name') return undefined;
  const names = values.flatMap((each) => (each.kind === 'string-literal' ? each.value : []));
  return names.length === values.length ? names : undefined;
}

function comparedIn(condition: ast.Expression | undefined): readonly ast.Expression[] {
  if (condition?.kind === 'binary' && condition.operator === '=')
    return [condition.left, condition.right];
  return condition?.kind === 'in-list' ? [condition.operand, ...condition.items] : [];
}
