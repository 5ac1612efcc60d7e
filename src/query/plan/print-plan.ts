/**
 * Prints a logical plan for EXPLAIN (physical/explain/explain.ts): the tree of relations, each
 * indented under the one that reads it. `$7` stands for the computed column with the id 7.
 *
 *     Sort [$7 DESC] limit 10
 *       Aggregate [host, $5] avg(cpu)
 *         Filter (measure_name = 'metrics')
 *           Scan 1 "iot"."sensors" [host, time, cpu]
 *
 * A kernel is a loop that filters and aggregates the rows of a scan without DuckDB. The relations
 * that it computes are listed under a line such as `Tile kernel 1`.
 */
import { inputsOf, operandsOf } from '../analyse/tree.ts';
import type {
  AggregateCall,
  ColumnId,
  Expression,
  Relation,
  SortKey,
  WindowCall,
} from '../analyse/typed.ts';
import { displayType } from '../analyse/types.ts';
import { formatIntervalDaySecond, formatTimestamp } from '../functions/format-time.ts';
import type { QueryPlan } from './api.ts';

export function printPlan({ relation, scans }: QueryPlan): readonly string[] {
  const columns = scans.flatMap((scan) => [
    ...scan.columns,
    ...(scan.kernel?.input.scan.columns ?? []),
  ]);
  const names = new Map(columns.map(({ column, source }) => [column.id, source.name]));
  const linesOf = (each: Relation, kernels: QueryPlan['scans']): readonly string[] => {
    const { scan, kernel } = kernels.find(({ scan }) => 'scan' in each && each.scan === scan) ?? {};
    const below = kernel
      ? linesOf(kernel.relation, [])
      : inputsOf(each).flatMap((input) => linesOf(input, kernels));
    const head = kernel ? `Tile kernel ${scan}` : describeRelation(each, names);
    return [head, ...below.map((line) => `  ${line}`)];
  };
  return linesOf(relation, scans);
}

function describeRelation(relation: Relation, names: ColumnNames): string {
  switch (relation.kind) {
    case 'scan': {
      const { database, table } = relation.table;
      const columns = relation.columns.map(({ source }) => source.name).join(', ');
      return `Scan ${relation.scan} "${database}"."${table}" [${columns}]`;
    }
    case 'filter':
      return `Filter ${printExpression(relation.condition, names)}`;
    case 'project':
      return `Project [${relation.columns.map(({ id }) => printColumn(id, names)).join(', ')}]`;
    case 'extend': {
      const additions = relation.additions.map(
        ({ column, expression }) => `$${column.id} := ${printExpression(expression, names)}`,
      );
      return `Compute ${additions.join(', ')}`;
    }
    case 'aggregate': {
      const keys = relation.keys.map(({ id }) => printColumn(id, names)).join(', ');
      const sets = relation.sets.length > 1 ? ` in ${relation.sets.length} grouping sets` : '';
      const calls = relation.aggregates.map((call) => printCall(call, names)).join(', ');
      return `Aggregate [${keys}]${sets} ${calls}`.trimEnd();
    }
    case 'window':
      return `Window ${relation.calls.map((call) => printCall(call, names)).join(', ')}`;
    case 'join': {
      const on = relation.condition ? ` on ${printExpression(relation.condition, names)}` : '';
      const type = relation.condition ? relation.type : 'cross';
      return `Join ${relation.asof ? 'asof ' : ''}${type}${relation.lateral ? ' lateral' : ''}${on}`;
    }
    case 'unnest': {
      const arrays = relation.arrays.map(({ array }) => printExpression(array, names));
      return `Unnest ${arrays.join(', ')}${relation.ordinality ? ' with ordinality' : ''}`;
    }
    case 'set':
      return `${relation.operator.toUpperCase()}${relation.all ? ' ALL' : ''}`;
    case 'sort':
      return describeSort(relation, names);
    case 'with':
      return `With ${relation.ctes.map(({ cte }) => `query ${cte}`).join(', ')}`;
    case 'cte-scan':
      return `Read query ${relation.cte}`;
    case 'promql':
      return `PromQL ${relation.table.database}.${relation.table.table}: ${relation.text ?? 'counts of series'}`;
    case 'values':
      return `Values ${relation.rows.length} rows`;
    case 'distinct':
      return 'Distinct';
    case 'single-row':
      return 'Single row';
  }
}

function describeSort(sort: Extract<Relation, { kind: 'sort' }>, names: ColumnNames): string {
  const keys = sort.keys.map((key) => printSortKey(key, names)).join(', ');
  const limit = sort.limit === undefined ? '' : ` limit ${sort.limit}`;
  const offset = sort.offset === undefined ? '' : ` offset ${sort.offset}`;
  return `${sort.keys.length > 0 ? `Sort [${keys}]` : 'Limit'}${limit}${offset}`;
}

function printCall(call: AggregateCall | WindowCall, names: ColumnNames): string {
  const distinct = call.distinct ? 'DISTINCT ' : '';
  const args = call.arguments.map((argument) => printExpression(argument, names)).join(', ');
  return `$${call.column.id} := ${call.overload.name}(${distinct}${args})`;
}

function printSortKey({ expression, descending }: SortKey, names: ColumnNames): string {
  return printExpression(expression, names) + (descending ? ' DESC' : '');
}

/** The names of the stored columns, by id. */
export type ColumnNames = ReadonlyMap<ColumnId, string>;

/**
 * Prints an expression for EXPLAIN: similar to SQL, with the names of stored columns, and with `$n`
 * for computed ones. The text is for people, and is not parsed again.
 */
export function printExpression(expression: Expression, names: ColumnNames): string {
  const print = (each: Expression): string => printExpression(each, names);
  switch (expression.kind) {
    case 'literal':
      return printLiteral(expression);
    case 'column':
      return printColumn(expression.column, names);
    case 'argument':
      return `x${expression.argument}`;
    case 'parameter':
      return `@${expression.name}`;
    case 'call':
      return `${expression.overload.name}(${expression.arguments.map(print).join(', ')})`;
    case 'cast':
      return expression.mode === 'coerce'
        ? print(expression.value)
        : `cast(${print(expression.value)} as ${displayType(expression.type)})`;
    case 'operation': {
      const operands = expression.operands.map(print);
      return operands.length === 2
        ? `(${operands.join(` ${expression.operator} `)})`
        : `${expression.operator}(${operands.join(', ')})`;
    }
    case 'and':
    case 'or':
      return `(${expression.operands.map(print).join(` ${expression.kind.toUpperCase()} `)})`;
    case 'between':
      return `(${print(expression.value)} BETWEEN ${print(expression.low)} AND ${print(expression.high)})`;
    case 'in-list':
      return `(${print(expression.value)} IN (${expression.options.map(print).join(', ')}))`;
    case 'not':
      return `NOT ${print(expression.value)}`;
    case 'is-null':
      return `(${print(expression.value)} IS NULL)`;
    case 'lambda':
      return `${expression.parameters.map(({ argument }) => `x${argument}`).join(', ')} -> ${print(expression.body)}`;
    default:
      return `${expression.kind}(${operandsOf(expression).map(print).join(', ')})`;
  }
}

export function printColumn(column: ColumnId, names: ColumnNames): string {
  return names.get(column) ?? `$${column}`;
}

function printLiteral({ value, type }: Extract<Expression, { kind: 'literal' }>): string {
  if (value === null) return 'NULL';
  if (type.kind === 'timestamp' && typeof value === 'bigint') {
    return `'${formatTimestamp(value)}'`;
  }
  if (type.kind === 'interval-day-second' && typeof value === 'bigint') {
    return `interval '${formatIntervalDaySecond(value)}'`;
  }
  return typeof value === 'string' ? `'${value}'` : String(value);
}
