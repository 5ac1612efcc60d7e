/**
 * Lowers relations to SQL.
 *
 *     scan          <slot of the scan> AS t1      its columns already have the right names
 *     unnest        joined plainly: SELECT *, unnest(…) FROM left; otherwise a lateral sub-query
 *     with          WITH w1 AS (…), which DuckDB inlines or materialises as it decides
 *     everything    a clause of the current SELECT, or a new SELECT around it (select.ts)
 *
 * Tables are named t1, t2 …, CTEs w1 …, columns c1 …, and internal values u1 …, so that no name
 * comes from the user. Sub-queries refer to outer columns by the same names.
 */
import { assertNever } from '../../base/assert.ts';
import { scanSlot } from '../../base/text/sql-template.ts';
import { isRandom } from '../analyse/expressions/random-operands.ts';
import type { Constants } from '../analyse/functions/overload.ts';
import { fieldText } from '../analyse/functions/sql-text.ts';
import { anyWithin, operandsOf, subqueryOf } from '../analyse/tree.ts';
import type {
  Column,
  ColumnId,
  ComputedColumn,
  Expression,
  Relation,
  RelationOf,
  SetOperator,
} from '../analyse/typed.ts';
import { containsDouble, physicalType } from '../analyse/types.ts';
import {
  columnName,
  conjunctsOf,
  isComparison,
  type Passes,
  type PlanContext,
  type PlannedPasses,
} from '../plan/api.ts';
import { asofConditionText } from './asof-condition.ts';
import { aggregateText, directionText, windowText } from './calls.ts';
import { type EvaluationOrder, excludesRows, opaqueText, pinnedText } from './evaluation-order.ts';
import { type ExpressionContext, expressionText } from './expression.ts';
import { holdsFailingConstant } from './guards.ts';
import { asJoinCondition, joinConditionText, joiningConjuncts } from './join-condition.ts';
import { packedValues } from './packed-values.ts';
import { ParsedColumns } from './parsed-columns.ts';
import { passCondition, passesText } from './passes.ts';
import {
  type Item,
  inSteps,
  isBare,
  isOrdered,
  isPlainStar,
  type Select,
  selectFrom,
  selectText,
  withColumns,
} from './select.ts';
import { checkLength, checkSubqueryCount, checkSubqueryDepth } from './text.ts';

const SET_OPERATORS: Readonly<Record<SetOperator, string>> = {
  union: 'UNION',
  intersect: 'INTERSECT',
  except: 'EXCEPT',
};

const JOINS = { inner: 'JOIN', left: 'LEFT JOIN', right: 'RIGHT JOIN', full: 'FULL JOIN' } as const;

export class RelationLowering {
  readonly #context: ExpressionContext;
  readonly #parsed: ParsedColumns;
  readonly #order: EvaluationOrder;
  #names = 0;
  /** The number of sub-queries and lateral joins around the current relation. */
  #depth = 0;
  #subqueries = 0;
  readonly #passes: PlannedPasses | undefined;
  /** The input of the pass that is being lowered, and the condition that selects its rows. */
  #pass: { readonly input: Relation; readonly condition: string } | undefined;

  constructor(
    { nowNanos, fastPaths }: PlanContext,
    order: EvaluationOrder,
    passes?: PlannedPasses,
  ) {
    this.#order = order;
    this.#passes = passes;
    this.#parsed = new ParsedColumns(fastPaths);
    this.#context = {
      constants: { nowNanos },
      fastPaths,
      hoist: (text) => text,
      hoistVolatile: (text) => text,
      newName: () => this.#name('u'),
      subquery: (relation, columns) => this.#within(() => this.query(relation, columns)),
    };
  }

  /** A complete SELECT with these columns. */
  query(relation: Relation, columns: readonly Column[]): string {
    return selectText(this.#columns(this.#select(relation), columns.map(nameOf)));
  }

  /**
   * The SELECT of the result. Its columns are named by position, because a column may occur twice.
   */
  result(relation: Relation, columns: readonly Column[]): string {
    const names = columns.map(nameOf);
    const select = this.#columns(this.#select(relation), [...new Set(names)]);
    const texts = new Map(select.items.map((item) => [item.name, item.text]));
    const taken = new Set<string>();
    const items = names.map((name, at) => {
      const repeated = taken.has(name);
      taken.add(name);
      return { name: repeated ? `r${at}` : name, text: texts.get(name) ?? name };
    });
    return selectText({ ...select, items });
  }

  #select(relation: Relation): Select {
    const passes = this.#passes?.get(relation);
    if (passes !== undefined) return this.#inPasses(passes);
    const select = this.#operator(relation);
    if (relation !== this.#pass?.input) return select;
    return { ...this.#wrapped(select), where: [this.#pass.condition] };
  }

  #inPasses(passes: Passes): Select {
    const name = this.#name('t');
    const input = this.#from(passes.input);
    this.#pass = { input: passes.input, condition: passCondition(passes, name) };
    const pass = this.#from(passes.relation);
    this.#pass = undefined;
    return selectFrom(`(${passesText(passes, { name, input, pass })}) AS ${this.#name('t')}`);
  }

  #operator(relation: Relation): Select {
    switch (relation.kind) {
      case 'scan':
      case 'promql':
        return selectFrom(`${scanSlot(relation.scan)} AS ${this.#name('t')}`);
      case 'single-row':
        return this.#singleRow();
      case 'values':
        return this.#values(relation);
      case 'cte-scan':
        return this.#cteScan(relation);
      case 'with':
        return this.#with(relation);
      case 'filter':
        return this.#filter(relation);
      case 'project':
        return this.#columns(this.#select(relation.input), relation.columns.map(nameOf));
      case 'extend': {
        const { additions } = relation;
        const input = this.#fresh(this.#select(relation.input), isPlainStar);
        const expressions = additions.map(({ expression }) => expression);
        const { select, texts } = this.#texts(input, expressions);
        const isPinned = (each: ComputedColumn) =>
          this.#parsed.pins(each) || this.#order.pinsColumn(each, relation.input);
        const once = texts.map((text, at) => (isPinned(additions[at]!) ? pinnedText(text) : text));
        return { ...select, items: itemsOf(additions, once) };
      }
      case 'aggregate':
        return this.#aggregate(relation);
      case 'window': {
        const input = this.#fresh(this.#select(relation.input), isPlainStar);
        const { select, texts } = this.#over(input, (_, deep) =>
          relation.calls.map((call) => windowText(call, deep, this.#order)),
        );
        return { ...select, items: itemsOf(relation.calls, texts) };
      }
      case 'join':
        return selectFrom(this.#join(relation));
      case 'unnest':
        return this.#unnest(relation, this.#singleRow());
      case 'set':
        return this.#set(relation);
      case 'distinct':
        return this.#distinct(relation);
      case 'sort':
        return this.#sort(relation);
      default:
        return assertNever(relation, 'relation');
    }
  }

  // --- building blocks ---

  /** Lowers an expression in a position where no column can be added to the input. */
  #text(expression: Expression): string {
    return expressionText(expression, this.#context);
  }

  #within(lower: () => string): string {
    checkSubqueryDepth(++this.#depth);
    checkSubqueryCount(++this.#subqueries);
    const text = lower();
    this.#depth--;
    return text;
  }

  #name(letter: 't' | 'u'): string {
    return `${letter}${++this.#names}`;
  }

  #singleRow(): Select {
    return selectFrom(`(SELECT 1 AS z) AS ${this.#name('t')}`);
  }

  #wrapped(select: Select): Select {
    return selectFrom(`(${checkLength(selectText(select))}) AS ${this.#name('t')}`);
  }

  /** The Select itself if it can be extended, or a new one around it. */
  #fresh(select: Select, mayGrow: (select: Select) => boolean): Select {
    return mayGrow(select) ? select : this.#wrapped(select);
  }

  /**
   * Applies `lower` to expressions over the Select's columns. Anything that DuckDB does not accept
   * inside an expression becomes a column first: deeply nested sub-queries, because the surrounding
   * SQL may bind its operands in a lambda.
   */
  #over(
    input: Select,
    lower: (context: ExpressionContext, deep: ExpressionContext) => readonly string[],
  ): { readonly select: Select; readonly texts: readonly string[] } {
    const hoisted: Item[] = [];
    const hoist = (text: string): string => {
      const name = this.#name('u');
      hoisted.push({ name, text });
      return name;
    };
    const texts = lower(this.#context, { ...this.#context, hoist });
    const extended = (select: Select, more: readonly Item[]) =>
      this.#wrapped({ ...select, items: more });
    return { select: inSteps(hoisted).reduce(extended, input), texts };
  }

  #texts(
    input: Select,
    expressions: readonly Expression[],
  ): { readonly select: Select; readonly texts: readonly string[] } {
    return this.#over(input, (context, deep) =>
      expressions.map((each) => {
        const within = holdsSubquery(each) && isDeep(each, context.constants) ? deep : context;
        return expressionText(each, within);
      }),
    );
  }

  #columns(select: Select, names: readonly string[]): Select {
    return withColumns(select.distinct ? this.#wrapped(select) : select, names);
  }

  /** The relation as an operand of FROM. */
  #from(relation: Relation): string {
    const select = this.#select(relation);
    return isBare(select) ? select.from : this.#wrapped(select).from;
  }

  // --- relations ---

  /** Pinned conjuncts become a column, which is computed for the rows that pass all others. */
  #filter({ input, condition }: RelationOf<'filter'>): Select {
    this.#parsed.noteCondition(condition);
    const order = this.#order;
    const all = conjunctsOf(condition).map(asCondition);
    const hasOthers = all.length > 1 || excludesRows(input);
    const waiting = all.filter((each) => order.pinsCondition(each, hasOthers));
    const joining = joiningConjuncts(waiting.length > 0 ? all : [], input, order);
    const pinned = new Set(waiting.filter((each) => !joining.includes(each)));
    const early = all.filter((each) => !pinned.has(each));
    const source = this.#fresh(this.#select(input), isPlainStar);
    const { select, texts } = this.#texts(source, early);
    const correlations = texts
      .filter((_, at) => this.#depth > 0 && order.pinsCorrelation(early[at]!, input))
      .map((text) => opaqueText([text]));
    const filtered = { ...select, where: [...select.where, ...texts, ...correlations] };
    if (pinned.size === 0) return filtered;
    const late = this.#texts(filtered, [...pinned]);
    const item = { name: this.#name('u'), text: pinnedText(opaqueText(late.texts)) };
    return { ...this.#wrapped({ ...late.select, items: [item] }), where: [item.name] };
  }

  #values(relation: RelationOf<'values'>): Select {
    const packed = packedValues(relation, this.#context.constants, (value) => this.#text(value));
    if (packed !== undefined) return selectFrom(`(${packed}) AS ${this.#name('t')}`);
    const { columns, rows } = relation;
    const names = columns.map(nameOf);
    if (rows.flat().some((value) => isDeep(value, this.#context.constants))) {
      const selects = rows.map((row) => {
        const { select, texts } = this.#texts(this.#singleRow(), row);
        const items = names.map((name, at) => ({ name, text: texts[at] ?? '' }));
        return `(${selectText({ ...select, star: false, items })})`;
      });
      return selectFrom(`(${selects.join(' UNION ALL ')}) AS ${this.#name('t')}`);
    }
    const lines = rows.map((row) => `(${row.map((value) => this.#text(value)).join(', ')})`);
    return selectFrom(`(VALUES ${lines.join(', ')}) AS ${this.#name('t')}(${names.join(', ')})`);
  }

  #cteScan({ cte, columns }: RelationOf<'cte-scan'>): Select {
    const sources = columns.map(({ source }) => columnName(source));
    const items = itemsOf(columns, sources);
    return this.#wrapped({ ...selectFrom(`w${cte}`), star: false, items });
  }

  #with({ ctes, input }: RelationOf<'with'>): Select {
    const texts = ctes.map(
      ({ cte, relation, columns, isMaterialized }) =>
        `w${cte} AS ${isMaterialized ? 'MATERIALIZED ' : ''}(${this.query(relation, columns)})`,
    );
    const select = this.#select(input);
    return { ...select, ctes: [...texts, ...select.ctes] };
  }

  #aggregate(relation: RelationOf<'aggregate'>): Select {
    const input = this.#fresh(this.#select(relation.input), isPlainStar);
    const { select, texts } = this.#over(input, (_, deep) =>
      relation.aggregates.map((call) => aggregateText(call, deep, this.#order)),
    );
    const items: Item[] = relation.keys.map((key) => ({ name: nameOf(key), text: nameOf(key) }));
    items.push(...itemsOf(relation.aggregates, texts));
    for (const { column, operands } of relation.groupings) {
      const text = `CAST(grouping(${operands.map(columnName).join(', ')}) AS BIGINT)`;
      items.push({ name: nameOf(column), text });
    }
    if (items.length === 0) items.push({ name: 'z', text: 'count(*)' });
    // The list of an aggregation must stay as it is, so later clauses go into a SELECT around it.
    const groups = this.#wrapped({ ...select, star: false, items, groupBy: groupByText(relation) });
    const { keys, sets } = relation;
    if (keys.length > 0 || sets.length === 1) return groups;
    // DuckDB computes aggregates without keys from statistics, and then returns one row regardless
    // of the number of grouping sets. So the row of one set is repeated.
    const copies = `(SELECT unnest(range(${sets.length})) AS ${this.#name('u')}) AS ${this.#name('t')}`;
    return selectFrom(`${groups.from} CROSS JOIN ${copies}`);
  }

  #join(join: RelationOf<'join'>): string {
    const { left, right, condition } = join;
    const on = () => joinConditionText(join, this.#order, (each) => this.#text(each));
    if (isUnnesting(join)) {
      const from = this.#fresh(this.#select(left), isPlainStar);
      return this.#wrapped(this.#unnest(join.right, from)).from;
    }
    const leftText = this.#from(left);
    if (join.lateral) {
      const text = this.#within(() => selectText(this.#select(right)));
      return `${leftText} ${JOINS[join.type]} LATERAL (${text}) AS ${this.#name('t')} ON ${on()}`;
    }
    const isJoin = right.kind === 'join' && !isUnnesting(right);
    const rightText = isJoin ? `(${this.#from(right)})` : this.#from(right);
    if (condition === undefined && join.type === 'inner')
      return `${leftText} CROSS JOIN ${rightText}`;
    if (join.asof && condition) {
      const nearest = asofConditionText(asJoinCondition(condition), (operand) =>
        this.#text(operand),
      );
      return `${leftText} ASOF ${JOINS[join.type]} ${rightText} ON ${nearest}`;
    }
    return `${leftText} ${JOINS[join.type]} ${rightText} ON ${on()}`;
  }

  /**
   * Several unnest() calls in one SELECT list advance in step, and the shorter ones are padded with
   * NULL.
   */
  #unnest({ arrays, ordinality }: RelationOf<'unnest'>, from: Select): Select {
    const { select, texts } = this.#texts(
      from,
      arrays.map(({ array }) => array),
    );
    const bound = arrays.map((unnested, at) => ({
      ...unnested,
      array: { name: this.#name('u'), text: texts[at] ?? '' },
      element: this.#name('u'),
    }));
    const source = this.#wrapped({ ...select, items: bound.map(({ array }) => array) });
    const elements = bound.map(({ array, element }) => ({
      name: element,
      text: `unnest(${array.name})`,
    }));
    if (ordinality) {
      const lengths = bound.map(({ array }) => `coalesce(len(${array.name}), 0)`);
      const text = `unnest(range(1, greatest(0, ${lengths.join(', ')}) + 1))`;
      elements.push({ name: nameOf(ordinality), text });
    }
    const rows = this.#wrapped({ ...source, items: elements });
    return { ...rows, items: bound.flatMap(elementItems) };
  }

  #set(relation: RelationOf<'set'>): Select {
    const { columns, operator, all } = relation;
    const left = this.#branch(relation.left, relation.leftColumns, columns);
    const right = this.#branch(relation.right, relation.rightColumns, columns);
    const text = `(${left}) ${SET_OPERATORS[operator]}${all ? ' ALL' : ''} (${right})`;
    return selectFrom(`(${text}) AS ${this.#name('t')}`);
  }

  #branch(relation: Relation, sources: readonly ColumnId[], columns: readonly Column[]): string {
    const from = this.#from(relation);
    const items = columns.map((column, at) => ({
      name: nameOf(column),
      text: columnName(sources[at] ?? 0),
    }));
    return selectText({ ...selectFrom(from), star: false, items });
  }

  #distinct({ input, columns }: RelationOf<'distinct'>): Select {
    const select = this.#fresh(this.#select(input), (each) => !(isOrdered(each) || each.distinct));
    return { ...withColumns(select, columns.map(nameOf)), distinct: true };
  }

  #sort({ input, keys, limit, offset }: RelationOf<'sort'>): Select {
    const simple = keys.every((key) => key.expression.kind === 'column');
    const source = this.#fresh(
      this.#select(input),
      (each) => !isOrdered(each) && (simple || isPlainStar(each)),
    );
    const { select, texts } = this.#texts(
      source,
      keys.map((key) => key.expression),
    );
    const limits = [
      limit === undefined ? '' : `LIMIT ${limit}`,
      offset === undefined ? '' : `OFFSET ${offset}`,
    ].filter((text) => text !== '');
    return {
      ...select,
      orderBy: keys.map((key, at) => ({ text: texts[at] ?? '', direction: directionText(key) })),
      ...(limits.length === 0 ? {} : { limit: limits.join(' ') }),
    };
  }
}

/** Whether the join becomes one SELECT over its left side. */
function isUnnesting(
  join: RelationOf<'join'>,
): join is RelationOf<'join'> & { readonly right: RelationOf<'unnest'> } {
  return join.right.kind === 'unnest' && join.type === 'inner' && join.condition === undefined;
}

function holdsSubquery(expression: Expression): boolean {
  return anyWithin(expression, (each) => subqueryOf(each) !== undefined);
}

/**
 * Whether a sub-query is inside a call, a cast, a TRY or an operation that computes with its value,
 * inside a CASE or COALESCE that is put into a lambda (guards.ts), or compared with another one or
 * with a random value.
 */
function isDeep(expression: Expression, constants: Constants): boolean {
  const { kind } = expression;
  if (kind === 'quantified') return holdsSubquery(expression.value) || isRandom(expression.value);
  const computes =
    kind === 'call' ||
    kind === 'cast' ||
    kind === 'try' ||
    isOperation(expression) ||
    ((kind === 'case' || kind === 'coalesce') && holdsFailingConstant(expression, constants));
  return computes
    ? holdsSubquery(expression)
    : operandsOf(expression).some((operand) => isDeep(operand, constants));
}

function isOperation(expression: Expression): boolean {
  if (expression.kind !== 'operation') return false;
  const { operator, operands } = expression;
  return !isComparison(operator) || operands.some(({ type }) => containsDouble(type));
}

function nameOf(column: Column): string {
  return columnName(column.id);
}

function itemsOf(made: readonly { readonly column: Column }[], texts: readonly string[]): Item[] {
  return made.map(({ column }, at) => ({ name: nameOf(column), text: texts[at] ?? '' }));
}

function groupByText({ keys, sets }: RelationOf<'aggregate'>): string {
  const [only] = sets;
  const plain = sets.length === 1 && only?.length === keys.length;
  if (plain && keys.length > 0) return keys.map(nameOf).join(', ');
  if (keys.length === 0) return '()';
  return `GROUPING SETS (${sets.map((set) => `(${set.map(columnName).join(', ')})`).join(', ')})`;
}

/** The columns that get the fields of each element. */
function elementItems(unnested: {
  readonly columns: readonly Column[];
  readonly expandsRows: boolean;
  readonly element: string;
}): readonly Item[] {
  const { columns, expandsRows, element } = unnested;
  return columns.map((column, at) => ({
    name: nameOf(column),
    text: expandsRows ? fieldText(element, at, physicalType(column.type)) : element,
  }));
}

/** A filter treats NULL like false, so a correlated IN needs no sub-query to tell them apart. */
function asCondition(conjunct: Expression): Expression {
  const isAny = conjunct.kind === 'quantified' && conjunct.quantifier === 'any';
  return isAny && conjunct.isCorrelated ? { ...conjunct, isCorrelated: false } : conjunct;
}
