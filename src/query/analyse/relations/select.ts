/**
 * Analyses one SELECT, with its ORDER BY and LIMIT, into the pipeline of relations that
 * query/analyse/typed.ts describes.
 *
 * All expressions are analysed first, over the columns of FROM, and their aggregate and window
 * calls are collected. Then the stages are built bottom-up, and expressions over columns of FROM
 * are rewritten to use the columns that remain after grouping (grouping.ts).
 */

import { textOf } from '../../parse/api.ts';
import type * as ast from '../../parse/ast.ts';
import {
  type AnalysedRelation,
  columnExpression,
  type Environment,
  type QueryScope,
} from '../environment.ts';
import { analysisError } from '../errors.ts';
import { CallCollector } from '../expressions/call-collector.ts';
import { analyseCondition, analyseExpression } from '../expressions/expression.ts';
import { withoutRoundTrips } from '../expressions/instants.ts';
import { outerColumns, withOwnColumns } from '../expressions/outer-columns.ts';
import { SharedRandoms } from '../expressions/random-operands.ts';
import type { Field, Scope } from '../scope.ts';
import { structuralKey } from '../structural-key.ts';
import { mapAggregate, mapWindow } from '../tree.ts';
import type { Column, ComputedColumn, Expression, Relation, SortKey } from '../typed.ts';
import { displayType, hasTrait } from '../types.ts';
import {
  aggregateInOrder,
  arrivalKey,
  arrivalOf,
  columnsWithArrival,
  windowInOrder,
} from './arrival-order.ts';
import { filled } from './fill.ts';
import { analyseFrom, fromEnvironment } from './from.ts';
import { type Grouped, type GroupedRows, group, groupingSets, type Written } from './grouping.ts';
import { limited, ordinalOf, type Page, sortKey } from './ordering.ts';
import { namesOf, type SelectItem, selectItems } from './select-items.ts';
import { withDistinctKeys } from './zoned-keys.ts';

export interface SelectOptions {
  readonly select: ast.Select;
  readonly ordering: Page & { readonly orderBy: readonly ast.SortItem[] };
  readonly scope: QueryScope;
  readonly analyseQuery: Environment['analyseQuery'];
}

/** An expression of the SELECT, which is rewritten as the stages are built. */
interface SelectExpression extends Written {
  readonly expression: Expression;
}

interface Parts {
  readonly items: readonly (SelectItem & SelectExpression)[];
  readonly having: SelectExpression | undefined;
  readonly qualify: SelectExpression | undefined;
  readonly order: readonly (SelectExpression & { readonly item: ast.SortItem })[];
}

export function analyseSelect(options: SelectOptions): AnalysedRelation {
  const { select, ordering, scope } = options;
  const context = { query: scope, analyseQuery: options.analyseQuery };
  const from = select.from
    ? analyseFrom(select.from, isTable(select.from) ? { ...context, where: select.where } : context)
    : { relation: { kind: 'single-row' as const }, fields: [] };
  const source: Scope = { fields: from.fields, ...(scope.outer && { parent: scope.outer }) };
  const filtered = where(select, from.relation, fromEnvironment(context, source, 'WHERE clause'));

  const calls = new CallCollector();
  const windows = new Map(
    select.windows.map((each) => [each.name.name.toLowerCase(), each.window]),
  );
  const barred = fromEnvironment(context, source, 'GROUP BY clause');
  const env: Environment = { ...barred, callContext: { kind: 'free', calls }, windows };
  const items = selectItems(select, env);
  const sets = select.groupBy && groupingSets(select.groupBy, items, barred, calls);
  const parts: Parts = {
    items,
    having: select.having && havingPart(select.having, env, calls),
    qualify: select.qualify && qualifyPart(select.qualify, items, env),
    order: orderParts(ordering.orderBy, items, env),
  };

  const groups = groupStage({ options, calls, input: filtered, fields: from.fields, sets, parts });
  const fill = select.groupBy?.fill;
  let grouped: Grouped | undefined = groups;
  if (fill && groups && sets) {
    const condition = select.where && filtered.kind === 'filter' ? filtered.condition : undefined;
    const constants = fromEnvironment(context, source, 'FILL clause');
    grouped = filled({ fill, grouped: groups, sets, where: condition, scope, env: constants });
  }
  const randoms = new SharedRandoms(
    { parts: [...items, parts.qualify ?? [], ...parts.order].flat(), calls, keys: sets?.flat() },
    scope.analysis,
    grouped?.regroup,
  );
  const rewrite = (part: SelectExpression): Expression => randoms.rewrite(part);

  let relation = grouped?.relation ?? filtered;
  if (parts.having) {
    relation = { kind: 'filter', input: relation, condition: rewrite(parts.having) };
  }
  relation = randoms.addTo(relation, calls.windowColumns());
  if (calls.windows.length > 0) {
    const [first] = items;
    const written = { at: first?.at ?? select.at, text: first?.text ?? '' };
    const windowCalls = calls.windows.map((call) =>
      mapWindow(grouped ? call : windowInOrder(call, from.fields), (expression) =>
        rewrite({ ...written, expression }),
      ),
    );
    relation = {
      kind: 'window',
      ...withOwnColumns({ input: relation, calls: windowCalls }, scope, mapWindow),
    };
  }
  relation = randoms.addTo(relation);
  if (parts.qualify) {
    relation = { kind: 'filter', input: relation, condition: rewrite(parts.qualify) };
  }
  const hasSourceRows = grouped === undefined && !select.distinct;
  return project({ options, relation, parts, rewrite, sources: from.fields, hasSourceRows });
}

function isTable(from: ast.Relation): boolean {
  return (from.kind === 'aliased' ? from.relation : from).kind === 'table';
}

interface Grouping {
  readonly options: SelectOptions;
  readonly calls: CallCollector;
  readonly input: Relation;
  readonly fields: readonly Field[];
  readonly sets: readonly (readonly Expression[])[] | undefined;
  readonly parts: Parts;
}

/** The aggregate stage, or undefined for a SELECT that does not group. */
function groupStage({
  options,
  calls,
  input,
  fields,
  sets,
  parts,
}: Grouping): GroupedRows | undefined {
  const { select, scope } = options;
  if (sets === undefined && calls.groupings.length > 0) {
    const clause = 'GROUPING SET/CUBE/ROLLUP/GROUP BY clause';
    const text = `A GROUPING() operation can only be used with a corresponding ${clause}`;
    throw analysisError(select.at, text);
  }
  if (!sets && !parts.having && calls.aggregates.length === 0) return undefined;
  const ordered = calls.aggregates.map((call) => aggregateInOrder(call, fields));
  const stage = withOwnColumns({ input, calls: ordered }, scope, mapAggregate);
  return group({
    analysis: scope.analysis,
    input: stage.input,
    aggregates: stage.calls,
    groupings: calls.groupings,
    sources: fields.map((field) => field.column),
    sets: sets ?? [[]],
  });
}

function where(select: ast.Select, input: Relation, env: Environment): Relation {
  if (select.where === undefined) return input;
  const condition = withoutRoundTrips(analyseCondition(select.where, env, 'WHERE clause'));
  return { kind: 'filter', input, condition };
}

function havingPart(
  node: ast.Expression,
  env: Environment,
  calls: CallCollector,
): SelectExpression {
  const callContext = { kind: 'free', calls, barsWindows: 'HAVING clause' } as const;
  return conditionPart(node, { ...env, callContext }, 'HAVING clause');
}

/**
 * Analyses the condition of QUALIFY. Like ORDER BY it can refer to names of the select list, where
 * the window calls that it filters by usually are.
 */
function qualifyPart(
  node: ast.Expression,
  items: readonly SelectItem[],
  env: Environment,
): SelectExpression {
  return conditionPart(node, { ...env, aliases: namesOf(items) }, 'QUALIFY clause');
}

function conditionPart(node: ast.Expression, env: Environment, clause: string): SelectExpression {
  const expression = analyseCondition(node, env, clause);
  return { expression, at: node.at, text: textOf(node) };
}

function orderParts(
  orderBy: readonly ast.SortItem[],
  items: readonly (SelectItem & SelectExpression)[],
  env: Environment,
): Parts['order'] {
  const sorting: Environment = { ...env, aliases: namesOf(items) };
  return orderBy.map((item) => {
    const ordinal = ordinalOf(item.key, items.length, 'ORDER BY');
    const selected = ordinal === undefined ? undefined : items[ordinal];
    if (selected)
      return { item, expression: selected.expression, at: selected.at, text: selected.text };
    const expression = analyseExpression(item.key, sorting);
    return { item, expression, at: item.key.at, text: textOf(item.key) };
  });
}

// --- the select list and everything after it ---

interface Projection {
  readonly options: SelectOptions;
  readonly relation: Relation;
  readonly parts: Parts;
  readonly rewrite: (part: SelectExpression) => Expression;
  readonly sources: readonly Field[];
  /** Whether each row of the result is one of FROM. */
  readonly hasSourceRows: boolean;
}

function project(projection: Projection): AnalysedRelation {
  const { options, relation, parts, rewrite, sources, hasSourceRows } = projection;
  const { select, ordering, scope } = options;
  const additions: ComputedColumn[] = [];
  const outer = outerColumns(scope);
  const computed = (expression: Expression): Column => {
    if (expression.kind === 'column' && !outer.has(expression.column)) {
      return { id: expression.column, type: expression.type };
    }
    const column = scope.analysis.column(expression.type);
    additions.push({ column, expression });
    return column;
  };
  const byKey = new Map<string, Column>();
  const times = hasSourceRows ? sources.filter(({ arrival }) => arrival !== undefined) : [];
  const fields = parts.items.map((item): Field => {
    const expression = rewrite(item);
    const column = computed(expression);
    byKey.set(structuralKey(expression), column);
    const origin = sources.find((field) => field.column.id === column.id)?.origin;
    const arrival = arrivalOf(expression, times);
    return {
      column,
      qualifier: [],
      aliased: item.aliased,
      ...(item.name === undefined ? {} : { name: item.name }),
      ...(origin && { origin }),
      ...(arrival && { arrival: computed(arrival) }),
    };
  });
  const further: SortKey[] = [];
  const keys = parts.order.map((part): SortKey => {
    const expression = rewrite(part);
    const selected = byKey.get(structuralKey(expression));
    if (select.distinct && selected === undefined) {
      const text = 'For SELECT DISTINCT, ORDER BY expressions must appear in select list';
      throw analysisError(part.at, text);
    }
    const key = sortKey(part.item, columnExpression(selected ?? computed(expression)));
    const arrival = arrivalOf(expression, times);
    if (arrival) further.push(arrivalKey(columnExpression(computed(arrival)), key.descending));
    return key;
  });
  const columns = columnsWithArrival(fields);
  let result: Relation =
    additions.length === 0 ? relation : { kind: 'extend', input: relation, additions };
  if (select.distinct) {
    checkDistinct(select, columns);
    const context = { analysis: scope.analysis, at: select.at };
    result = withDistinctKeys({ kind: 'distinct', input: result, columns }, columns, context);
  }
  result = limited(result, keys, { ...ordering, tieBreakers: further }, scope.analysis);
  return { relation: { kind: 'project', input: result, columns }, fields };
}

function checkDistinct(select: ast.Select, columns: readonly Column[]): void {
  const odd = columns.find((column) => !hasTrait(column.type, 'comparable'));
  if (odd === undefined) return;
  const type = displayType(odd.type);
  throw analysisError(
    select.at,
    `DISTINCT can only be applied to comparable types (actual: ${type})`,
  );
}
