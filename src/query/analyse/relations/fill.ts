/**
 * GROUP BY … FILL, which adds a row for each bin that a series lacks. One grouping key is a call of
 * bin(), and the other keys identify the series. The clause is rewritten to ordinary relations:
 *
 *     WITH groups AS (the aggregate stage)
 *     SELECT keys, bin, aggregates FROM groups
 *     UNION ALL
 *     SELECT keys, bin, NULL, … FROM (
 *       SELECT keys, bin
 *       FROM (SELECT DISTINCT keys FROM groups), UNNEST(fill_bins(first, last, …))
 *       EXCEPT SELECT keys, bin FROM groups)
 *
 * The time range comes from WHERE; an end that it leaves open comes from the groups of all series.
 * fill-values.ts then replaces the NULLs. With LOOKBACK, the groups begin earlier than the range,
 * and those before it are removed at the end.
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import type * as ast from '../../parse/ast.ts';
import type { Analysis } from '../analysis.ts';
import { conjunction, literal } from '../build.ts';
import { checkSetOperations } from '../complexity.ts';
import { columnExpression, type Environment, type QueryScope } from '../environment.ts';
import { analysisError } from '../errors.ts';
import { functionCall, resolveCall } from '../expressions/calls.ts';
import { comparisonsIn, conjunctsOf } from '../expressions/conditions.ts';
import { analyseExpression } from '../expressions/expression.ts';
import { operation } from '../expressions/operators.ts';
import { isCorrelated, outerColumns } from '../expressions/outer-columns.ts';
import { FILL_BINS } from '../functions/bin.ts';
import { structuralKey } from '../structural-key.ts';
import { isConstant, mapInputs, mapOperands, refersTo, subqueryOf } from '../tree.ts';
import type {
  AggregateCall,
  Column,
  ColumnId,
  Cte,
  Expression,
  ExpressionOf,
  Relation,
} from '../typed.ts';
import { arrayOf, INTERVAL_DAY_SECOND, TIMESTAMP } from '../types.ts';
import { withFilledValues } from './fill-values.ts';
import type { Grouped, GroupedRows, Written } from './grouping.ts';
import { representativeOver } from './zoned-keys.ts';

export interface FillOptions {
  readonly fill: ast.Fill;
  readonly grouped: GroupedRows;
  /** The key expressions of each grouping set. */
  readonly sets: readonly (readonly Expression[])[];
  readonly where: Expression | undefined;
  readonly scope: QueryScope;
  /** The environment of the clause's constants. */
  readonly env: Environment;
}

/** A relation and those of its columns that the next step uses, in order. */
interface Rows {
  readonly relation: Relation;
  readonly columns: readonly Column[];
}

export function filled(options: FillOptions): Grouped {
  const { fill, grouped, scope, env } = options;
  const { analysis } = scope;
  const { relation } = grouped;
  assert(relation.kind === 'aggregate', 'FILL follows an aggregation');
  if (relation.sets.length !== 1 || relation.groupings.length > 0) {
    throw analysisError(fill.at, 'FILL cannot be used with grouping sets or GROUPING()');
  }
  const outer = outerColumns(scope);
  if (isCorrelated(relation, scope) || relation.keys.some(({ id }) => outer.has(id))) {
    throw analysisError(fill.at, 'A query with FILL cannot refer to columns of an enclosing query');
  }
  analysis.setOperations += 2;
  checkSetOperations(analysis.setOperations, fill.at);
  const call = binKey(options);
  const key = grouped.regroup(call, { at: fill.at, text: 'bin' });
  assert(key.kind === 'column', 'a grouping key is a column');
  const bin = { id: key.column, type: key.type };
  const series = relation.keys.filter(({ id }) => id !== bin.id);
  const values = relation.aggregates.map(({ column }) => column);
  const columns = [...series, bin, ...values];
  const range = timeRange(call, options);
  const read = fill.lookback ? lookingBack(relation, call, fill.lookback, options) : relation;
  const groups: Cte = { cte: analysis.cte(), relation: read, columns, correlated: false };

  const builder = new GridBuilder(groups, analysis, fill.at);
  const rows = builder.withMissingRows(series, bin, range, call);
  const keys = rows.columns.slice(0, series.length);
  const aggregates = rows.columns.slice(series.length + 1);
  const input: Relation = { kind: 'with', ctes: [groups], input: rows.relation };
  // A key with a time zone is an aggregate, which the added rows take from their series.
  const calls = aggregates
    .slice(grouped.calls)
    .map((zoned) => representativeOver(zoned, keys, analysis));
  const result = withFilledValues(fill, env, {
    input: calls.length === 0 ? input : { kind: 'window', input, calls },
    series: keys,
    bin: assertDefined(rows.columns[series.length], 'the bin'),
    values: aggregates.slice(0, grouped.calls),
  });
  const outputs = [
    ...rows.columns.slice(0, series.length + 1),
    ...result.values,
    ...calls.map(({ column }) => column),
  ];
  const replacements = new Map(columns.map(({ id }, at) => [id, outputs[at] as Column]));
  const firstBin = fill.lookback &&
    range.first && { ...call, arguments: call.arguments.with(0, range.first) };
  const condition =
    firstBin && operation('>=', [columnExpression(outputs[series.length]!), firstBin], fill.at);
  return {
    relation: condition ? { kind: 'filter', input: result.relation, condition } : result.relation,
    regroup: (expression, written) =>
      replaced(grouped.regroup(expression, written), replacements, written),
  };
}

function binKey({ fill, sets }: FillOptions): ExpressionOf<'call'> {
  const calls = sets
    .flat()
    .flatMap((key) => (key.kind === 'call' && key.overload.name === 'bin' ? key : []));
  const [call] = calls;
  if (call === undefined || new Set(calls.map(structuralKey)).size > 1) {
    const text = 'FILL requires exactly one GROUP BY key that is a call of bin()';
    throw analysisError(fill.at, `${text}, such as bin(time, 1h)`);
  }
  if (call.type.kind === 'timestamptz') {
    const advice = "Pass the zone to bin() instead, as in bin(time, 1d, 'Europe/Berlin')";
    throw analysisError(fill.at, `FILL requires a time without a time zone. ${advice}`);
  }
  if (!call.arguments.slice(1).every(isConstant)) {
    throw analysisError(fill.at, 'FILL requires a constant width, time zone and origin in bin()');
  }
  return call;
}

/** The first and the last time that WHERE allows, as far as it compares the time with constants. */
interface TimeRange {
  readonly first: Expression | undefined;
  readonly last: Expression | undefined;
}

function timeRange(bin: ExpressionOf<'call'>, { where, fill: { at } }: FillOptions): TimeRange {
  const time = structuralKey(assertDefined(bin.arguments[0], 'the time'));
  const comparisons = (where ? conjunctsOf(where) : [])
    .flatMap((condition) => comparisonsIn(condition, isConstant) ?? [])
    .filter(({ value, constant }) => isConstant(constant) && structuralKey(value) === time);
  const end = (strict: '<' | '>', inwards: '-' | '+', name: string): Expression | undefined => {
    const args = comparisons.flatMap(({ operator, constant }) => {
      if (operator === '=' || operator === `${strict}=`) return constant;
      if (operator !== strict) return [];
      return operation(inwards, [constant, literal(1n, INTERVAL_DAY_SECOND)], at);
    });
    return args.length > 1 ? functionCall({ name, args, at }) : args[0];
  };
  return { first: end('>', '+', 'greatest'), last: end('<', '-', 'least') };
}

/** Returns the groups with the lower bounds of WHERE moved back by the interval. */
function lookingBack(
  groups: Relation,
  bin: ExpressionOf<'call'>,
  node: ast.Expression,
  options: FillOptions,
): Relation {
  const { where, env } = options;
  const { at } = node;
  const interval = analyseExpression(node, env);
  const isInterval = interval.kind === 'literal' && interval.type.kind.startsWith('interval');
  if (!isInterval || !(Number(interval.value) > 0))
    throw analysisError(at, 'LOOKBACK takes a positive interval, such as 7d');
  const { first, last } = timeRange(bin, options);
  if (where === undefined || first === undefined)
    throw analysisError(
      at,
      'LOOKBACK needs a WHERE clause with a constant start of the time range',
    );
  const time = assertDefined(bin.arguments[0], 'the time');
  const others = conjunctsOf(where).filter((condition) => {
    const bounds = comparisonsIn(condition, isConstant)?.filter(
      ({ value, operator, constant }) =>
        operator !== '<>' && isConstant(constant) && structuralKey(value) === structuralKey(time),
    );
    return bounds?.length !== (condition.kind === 'between' ? 2 : 1);
  });
  const condition = conjunction([
    operation('>=', [time, operation('-', [first, interval], at)], at),
    ...(last ? [operation('<=', [time, last], at)] : []),
    ...others,
  ])!;
  const widened = (each: Relation): Relation =>
    each.kind === 'filter' && each.condition === where
      ? { ...each, condition }
      : mapInputs(each, widened);
  return widened(groups);
}

/** Builds the relations that read the groups. */
class GridBuilder {
  readonly #groups: Cte;
  readonly #analysis: Analysis;
  readonly #at: ast.Position;

  constructor(groups: Cte, analysis: Analysis, at: ast.Position) {
    this.#groups = groups;
    this.#analysis = analysis;
    this.#at = at;
  }

  /** Returns the groups and the missing rows, with the columns in the order of the groups. */
  withMissingRows(
    series: readonly Column[],
    bin: Column,
    range: TimeRange,
    call: ExpressionOf<'call'>,
  ): Rows {
    const keys = [...series, bin];
    const [all, bins] = [this.#series(series), this.#bins(series, bin, range, call)];
    const grid = {
      relation: crossJoin(all.relation, bins.relation),
      columns: [...all.columns, ...bins.columns],
    };
    const missing = this.#set('except', grid, this.#read(keys));
    const additions = this.#groups.columns.slice(keys.length).map(({ type }) => ({
      column: this.#analysis.column(type),
      expression: literal(null, type),
    }));
    return this.#set('union', this.#read(this.#groups.columns), {
      relation: { kind: 'extend', input: missing.relation, additions },
      columns: [...missing.columns, ...additions.map(({ column }) => column)],
    });
  }

  /** A grouping without other keys has one series, even if it has no rows. */
  #series(keys: readonly Column[]): Rows {
    if (keys.length === 0) return { relation: { kind: 'single-row' }, columns: [] };
    const { relation: input, columns } = this.#read(keys);
    return { relation: { kind: 'distinct', input, columns }, columns };
  }

  #bins(
    series: readonly Column[],
    bin: Column,
    range: TimeRange,
    call: ExpressionOf<'call'>,
  ): Rows {
    const count = this.#totals(this.#series(series).relation, [], ['count']);
    const times = this.#read([bin]);
    const extent = this.#totals(times.relation, times.columns, ['min', 'max']);
    const [earliest, latest] = extent.columns.map(columnExpression) as [Expression, Expression];
    const first = range.first ?? earliest;
    // The latest bin may start before the first time of the range.
    const last =
      range.last ?? functionCall({ name: 'greatest', args: [first, latest], at: this.#at });
    const array: Expression = {
      kind: 'call',
      overload: FILL_BINS,
      type: arrayOf(TIMESTAMP),
      arguments: [first, last, ...count.columns.map(columnExpression), ...call.arguments.slice(1)],
    };
    const columns = [this.#analysis.column(TIMESTAMP)];
    const left = crossJoin(count.relation, extent.relation);
    const right: Relation = { kind: 'unnest', arrays: [{ array, columns, expandsRows: false }] };
    return { relation: { kind: 'join', type: 'inner', left, right, lateral: true }, columns };
  }

  /** Applies the named aggregates to all rows. */
  #totals(input: Relation, operands: readonly Column[], names: readonly string[]): Rows {
    const aggregates = names.map((name): AggregateCall => {
      const { resolved, args } = resolveCall({
        name,
        args: operands.map(columnExpression),
        at: this.#at,
      });
      const column = this.#analysis.column(resolved.result);
      return { column, overload: resolved.overload, arguments: args, distinct: false, orderBy: [] };
    });
    return {
      relation: { kind: 'aggregate', input, keys: [], sets: [[]], aggregates, groupings: [] },
      columns: aggregates.map(({ column }) => column),
    };
  }

  #read(sources: readonly Column[]): Rows {
    const columns = sources.map(({ id, type }) => ({
      column: this.#analysis.column(type),
      source: id,
    }));
    return {
      relation: { kind: 'cte-scan', cte: this.#groups.cte, columns },
      columns: columns.map(({ column }) => column),
    };
  }

  #set(operator: 'union' | 'except', left: Rows, right: Rows): Rows {
    const columns = left.columns.map(({ type }) => this.#analysis.column(type));
    const relation: Relation = {
      kind: 'set',
      operator,
      all: operator === 'union',
      columns,
      left: left.relation,
      leftColumns: left.columns.map(({ id }) => id),
      right: right.relation,
      rightColumns: right.columns.map(({ id }) => id),
    };
    return { relation, columns };
  }
}

function crossJoin(left: Relation, right: Relation): Relation {
  return { kind: 'join', type: 'inner', left, right, lateral: false };
}

/** Rewrites an expression over the groups to one over the filled rows. */
function replaced(
  expression: Expression,
  columns: ReadonlyMap<ColumnId, Column>,
  written: Written,
): Expression {
  const column = expression.kind === 'column' ? columns.get(expression.column) : undefined;
  if (column) return columnExpression(column);
  const query = subqueryOf(expression);
  if (query && refersTo(query.relation, (each) => columns.has(each))) {
    const text = 'A sub-query cannot refer to the keys of a GROUP BY with FILL';
    throw analysisError(written.at, `${text}. Move the GROUP BY into WITH`);
  }
  return mapOperands(expression, (operand) => replaced(operand, columns, written));
}
