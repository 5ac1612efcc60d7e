/**
 * The aggregate stage of a SELECT.
 *
 *     input → extend (keys that are expressions) → aggregate
 *
 * After it only keys and aggregates exist. Expressions of the select list, HAVING and ORDER BY that
 * use columns of the input are rewritten to use keys, the largest expression first. If that is not
 * possible, the error is `must be an aggregate expression or appear in GROUP BY clause`. A key that
 * is a plain column keeps its number, so correlated sub-queries in the select list need no
 * rewriting.
 */

import { assertNever } from '../../../base/assert.ts';
import { GROUPING_KEYS_MAX, GROUPING_SETS_MAX } from '../../../base/limits/query.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { textOf } from '../../parse/api.ts';
import type * as ast from '../../parse/ast.ts';
import type { Grouping } from '../../parse/ast.ts';
import type { Analysis } from '../analysis.ts';
import { literal } from '../build.ts';
import { columnExpression, type Environment } from '../environment.ts';
import { analysisError, type Location, misplacedCall } from '../errors.ts';
import type { CallCollector, PendingGrouping } from '../expressions/call-collector.ts';
import { analyseExpression } from '../expressions/expression.ts';
import { isRandom } from '../expressions/random-operands.ts';
import { resolveField, sameName } from '../scope.ts';
import { structuralKey } from '../structural-key.ts';
import { anyWithin, mapInputs, mapOperands, refersTo, subqueryOf, withSubquery } from '../tree.ts';
import type {
  AggregateCall,
  Column,
  ColumnId,
  ComputedColumn,
  Expression,
  Relation,
} from '../typed.ts';
import { BOOLEAN, displayType, hasTrait } from '../types.ts';
import { ordinalOf } from './ordering.ts';
import type { SelectItem } from './select-items.ts';
import { warnOfShadowedAliases } from './shadowed-aliases.ts';
import { isZoned, keyOf, representative } from './zoned-keys.ts';

/** An expression's position and source text, for error messages. */
export interface Written {
  readonly at: Location;
  readonly text: string;
}

export interface Grouped {
  readonly relation: Relation;
  /** Rewrites an expression so that it uses only columns that exist after grouping. */
  readonly regroup: (expression: Expression, written: Written) => Expression;
}

export interface GroupedRows extends Grouped {
  /** The number of aggregates that the query calls. Any further ones are times with a zone. */
  readonly calls: number;
}

export interface GroupingOptions {
  readonly analysis: Analysis;
  readonly input: Relation;
  /** The columns of FROM. Those that are not keys do not exist after grouping. */
  readonly sources: readonly Column[];
  /** The key expressions of each grouping set. */
  readonly sets: readonly (readonly Expression[])[];
  readonly aggregates: readonly AggregateCall[];
  readonly groupings: readonly PendingGrouping[];
}

export function group(options: GroupingOptions): GroupedRows {
  const { analysis } = options;
  const keys = new Map<string, Column>();
  const additions: ComputedColumn[] = [];
  const computed = (expression: Expression): Column => {
    const column = analysis.column(expression.type);
    additions.push({ column, expression });
    return column;
  };
  const aggregates = [...options.aggregates];
  const values = new Map<string, Expression>();
  let { input } = options;
  /** A key with a zone is computed twice below, so a random one becomes a column first. */
  const drawnOnce = (expression: Expression): Expression => {
    if (!isZoned(expression) || !isRandom(expression)) return expression;
    const column = analysis.column(expression.type);
    input = { kind: 'extend', input, additions: [{ column, expression }] };
    return columnExpression(column);
  };
  const keyColumn = (written: Expression): Column => {
    const key = structuralKey(written);
    const known = keys.get(key);
    if (known) return known;
    const expression = drawnOnce(written);
    const plain = keyOf(expression, analysis);
    const column =
      plain.kind === 'column' ? { id: plain.column, type: plain.type } : computed(plain);
    keys.set(key, column);
    values.set(key, columnExpression(column));
    if (isZoned(expression)) {
      const call = representative(columnExpression(computed(expression)), analysis);
      aggregates.push(call);
      values.set(key, nullWith(column, call.column));
    }
    return column;
  };
  const sets = options.sets.map((set) => [...new Set(set.map((each) => keyColumn(each).id))]);
  const regrouper = new Regrouper(values, [...keys.values()], options);
  const groupings = options.groupings.map(({ column, operands, node }) => ({
    column,
    operands: operands.map((operand, at) => {
      const key = keys.get(structuralKey(operand));
      if (key === undefined) throw notGroupedBy(node, at);
      return key.id;
    }),
  }));
  const relation: Relation = {
    kind: 'aggregate',
    input: additions.length === 0 ? input : { kind: 'extend', input, additions },
    keys: [...keys.values()],
    sets,
    aggregates,
    groupings,
  };
  return {
    relation,
    calls: options.aggregates.length,
    regroup: (expression, written) => regrouper.rewrite(expression, written),
  };
}

/** The value, or NULL in the rows of grouping sets that lack its key. */
function nullWith(key: Column, value: Column): Expression {
  const when: Expression = { kind: 'is-null', type: BOOLEAN, value: columnExpression(key) };
  const branches = [{ when, result: literal(null, value.type) }];
  return { kind: 'case', type: value.type, branches, otherwise: columnExpression(value) };
}

class Regrouper {
  /** What each grouping expression is after grouping. */
  readonly #values: ReadonlyMap<string, Expression>;
  /** The columns of the input that do not exist after grouping. */
  readonly #gone: ReadonlySet<ColumnId>;

  constructor(
    values: ReadonlyMap<string, Expression>,
    keys: readonly Column[],
    { sources }: GroupingOptions,
  ) {
    this.#values = values;
    const kept = new Set(keys.map((column) => column.id));
    this.#gone = new Set(sources.map((column) => column.id).filter((id) => !kept.has(id)));
  }

  rewrite(expression: Expression, written: Written): Expression {
    if (expression.kind !== 'literal') {
      const value = this.#values.get(structuralKey(expression));
      if (value) return { ...value, type: expression.type };
    }
    if (expression.kind === 'column' && this.#gone.has(expression.column))
      throw notGrouped(written);
    const rewritten = mapOperands(expression, (operand) => this.rewrite(operand, written));
    const query = subqueryOf(expression);
    if (!query || !refersTo(query.relation, (each) => this.#gone.has(each))) return rewritten;
    return this.#inSubqueries(rewritten, written);
  }

  /** A sub-query may use only the outer columns that are grouped by, such as a time with a zone. */
  #inSubqueries(expression: Expression, written: Written): Expression {
    const inExpression = (each: Expression): Expression =>
      each.kind === 'column' && this.#gone.has(each.column)
        ? this.rewrite(each, written)
        : withSubquery(mapOperands(each, inExpression), inRelation);
    const inRelation = (relation: Relation): Relation =>
      mapInputs(relation, inRelation, inExpression);
    const rewritten = withSubquery(expression, inRelation);
    const query = subqueryOf(rewritten);
    if (query && refersTo(query.relation, (each) => this.#gone.has(each)))
      throw notGrouped(written);
    return rewritten;
  }
}

/** The error for an argument of grouping() that is not a grouping key. */
function notGroupedBy({ at, columns }: Grouping, argument: number): Error {
  const column = columns[argument];
  const text =
    'The arguments to GROUPING() must be expressions referenced by the GROUP BY at the associated query level.';
  return analysisError(at, `${text} Mismatch due to ${column ? textOf(column) : ''}.`);
}

function notGrouped({ at, text }: Written): Error {
  return analysisError(
    at,
    `'${text}' must be an aggregate expression or appear in GROUP BY clause`,
  );
}

type Sets = readonly (readonly Expression[])[];

/** GROUP BY as a list of grouping sets, which is the product of the sets of its elements. */
export function groupingSets(
  groupBy: ast.GroupBy,
  items: readonly SelectItem[],
  env: Environment,
  calls: CallCollector,
): Sets {
  const namedColumns = new Map<string, Expression>();
  const key = (node: ast.Expression): Expression => {
    const ordinal = ordinalOf(node, items.length, 'GROUP BY');
    const item = ordinal === undefined ? aliasedItem(node, items, env) : items[ordinal];
    if (item) {
      checkPlain(item, calls);
      env.analysis.repetitions.add(item.expression, 1, node.at);
    }
    const expression = item?.expression ?? analyseExpression(node, env);
    if (!item && node.kind === 'identifier') namedColumns.set(node.name.toLowerCase(), expression);
    if (hasTrait(expression.type, 'comparable')) return expression;
    const type = displayType(expression.type);
    throw analysisError(
      node.at,
      `${type} is not comparable, and therefore cannot be used in GROUP BY`,
    );
  };
  let sets: Expression[][] = [[]];
  for (const element of groupBy.elements) {
    const further = setsOf(element, key);
    if (sets.length * further.length > GROUPING_SETS_MAX) {
      throw tooManySets(element, sets.length * further.length);
    }
    checkKeys(element, sets, further);
    const keys = further.length === 1 ? further[0] : undefined;
    // Copying the sets for each plain key would take quadratic time.
    if (keys?.length === 1) for (const set of sets) set.push(...keys);
    else sets = sets.flatMap((set) => further.map((more) => [...set, ...more]));
  }
  const canBeKey = (item: SelectItem) => !isStaged(item, calls);
  warnOfShadowedAliases({ items, namedColumns, sets, canBeKey }, env.analysis);
  return groupBy.distinct ? withoutRepeats(sets) : sets;
}

/**
 * Returns the select item that a key names by its alias. As in PostgreSQL, the key must be the bare
 * name, and a column of that name takes precedence.
 */
function aliasedItem(
  key: ast.Expression,
  items: readonly SelectItem[],
  { scope }: Environment,
): SelectItem | undefined {
  if (key.kind !== 'identifier' || resolveField(scope, [key.name], key.at)) return undefined;
  const named = items.filter(({ name }) => name !== undefined && sameName(name, key.name));
  if (new Set(named.map(({ expression }) => structuralKey(expression))).size > 1) {
    throw analysisError(key.at, `Column '${key.name}' is ambiguous`);
  }
  return named[0];
}

/** Rejects an ordinal or an alias that refers to an aggregate or window call. */
function checkPlain(item: SelectItem, calls: CallCollector): void {
  if (isStaged(item, calls)) throw misplacedCall(item.at, 'GROUP BY clause', item.text);
}

/** Whether an item has an aggregate, grouping or window call. */
function isStaged({ expression }: SelectItem, calls: CallCollector): boolean {
  const staged = new Set([...calls.groupedColumns(), ...calls.windowColumns()]);
  return anyWithin(expression, (each) => each.kind === 'column' && staged.has(each.column));
}

function setsOf(element: ast.GroupingElement, key: (node: ast.Expression) => Expression): Sets {
  switch (element.kind) {
    case 'simple-grouping':
      return [element.keys.map(key)];
    case 'grouping-sets':
      return element.sets.map((set) => set.map(key));
    case 'rollup': {
      const keys = element.keys.map(key);
      if (keys.length >= GROUPING_SETS_MAX) throw tooManySets(element, keys.length + 1);
      return [...keys.keys(), keys.length].toReversed().map((count) => keys.slice(0, count));
    }
    case 'cube': {
      const keys = element.keys.map(key);
      if (2 ** keys.length > GROUPING_SETS_MAX) {
        throw tooManySets(element, 2 ** keys.length);
      }
      return subsets(keys);
    }
    default:
      return assertNever(element, 'grouping element');
  }
}

/** Checks how many keys the product of two lists of sets would have. */
function checkKeys({ at }: ast.GroupingElement, left: Sets, right: Sets): void {
  const keysOf = (sets: Sets): number => sumOf(sets, (set) => set.length);
  const count = keysOf(left) * right.length + keysOf(right) * left.length;
  if (count <= GROUPING_KEYS_MAX) return;
  const text = `The grouping sets of GROUP BY have ${count} keys in all but can have at most`;
  throw analysisError(at, `${text} ${GROUPING_KEYS_MAX}`);
}

function tooManySets({ at }: ast.GroupingElement, count: number): Error {
  const text = `GROUP BY has ${count} grouping sets but can contain at most`;
  return analysisError(at, `${text} ${GROUPING_SETS_MAX}`);
}

function subsets(keys: readonly Expression[]): Sets {
  const [first, ...others] = keys;
  if (first === undefined) return [[]];
  const without = subsets(others);
  return [...without.map((set) => [first, ...set]), ...without];
}

/**
 * The sets without repeated ones. Sets are the same if they have the same keys, in any order and
 * any number of times.
 */
function withoutRepeats(sets: Sets): Sets {
  const identity = (set: readonly Expression[]) =>
    [...new Set(set.map(structuralKey))].toSorted().join(';');
  return [...new Map(sets.map((set) => [identity(set), set])).values()];
}
