/**
 * Compares typed trees: two expressions are structurally equal if their keys are equal.
 *
 * They then apply the same operators to the same columns, however they are spelt. This is how a
 * select expression is matched with a grouping expression, and why equal calls are computed once.
 * Lambda parameters and the columns that sub-queries produce have different ids in each copy of an
 * expression, so the key identifies them by ordinal.
 */
import { assertNever } from '../../base/assert.ts';
import { expressionsOf, inputsOf, operandsOf } from './tree.ts';
import type {
  AggregateCall,
  ArgumentId,
  Column,
  ColumnId,
  Expression,
  Frame,
  Relation,
  SortKey,
  Subquery,
  WindowCall,
} from './typed.ts';
import { displayType } from './types.ts';

export function structuralKey(expression: Expression): string {
  return new Keys().expression(expression);
}

export function aggregateKey(call: Omit<AggregateCall, 'column'>): string {
  return new Keys().aggregate(call);
}

export function windowKey(call: Omit<WindowCall, 'column'>): string {
  return new Keys().window(call);
}

/** Keys of whole sub-queries, which are compared once for each expression around them. */
const subqueryKeys = new WeakMap<Subquery, string>();

class Keys {
  readonly #isWithin: boolean;
  readonly #parameters = new Map<ArgumentId, number>();
  readonly #made = new Map<ColumnId, number>();

  /** `isWithin` is true if the keys describe parts of one sub-query. */
  constructor(isWithin = false) {
    this.#isWithin = isWithin;
  }

  expression(expression: Expression): string {
    if (expression.kind === 'lambda') {
      for (const { argument } of expression.parameters) {
        this.#parameters.set(argument, this.#parameters.size);
      }
    }
    const operands = this.#all(operandsOf(expression));
    const type = displayType(expression.type);
    return `${expression.kind}:${type}:${this.#labelOf(expression)}(${operands})`;
  }

  aggregate(call: Omit<AggregateCall, 'column'>): string {
    const { overload, distinct, filter, orderBy } = call;
    const condition = filter === undefined ? '' : this.expression(filter);
    const operands = `${this.#all(call.arguments)}|${this.#order(orderBy)}|${condition}`;
    return `${overload.name}${overload.signature}|${distinct}|${operands}`;
  }

  window(call: Omit<WindowCall, 'column'>): string {
    const partition = this.#all(call.partitionBy);
    return `${this.aggregate(call)}|${call.ignoreNulls}|${partition}|${this.#frame(call.frame)}`;
  }

  #all(expressions: readonly Expression[]): string {
    return expressions.map((each) => this.expression(each)).join(',');
  }

  #order(keys: readonly SortKey[]): string {
    return keys
      .map((key) => `${this.expression(key.expression)}${key.descending}${key.nullsFirst}`)
      .join(',');
  }

  #frame(frame: Frame | undefined): string {
    if (frame === undefined) return '';
    const [start, end] = [frame.start, frame.end].map((bound) =>
      'offset' in bound ? `${bound.kind} ${this.expression(bound.offset)}` : bound.kind,
    );
    return `${frame.unit} ${start} ${end}`;
  }

  /** What distinguishes two expressions of the same kind, besides their operands and type. */
  #labelOf(expression: Expression): string {
    switch (expression.kind) {
      case 'literal': {
        const { value } = expression;
        if (typeof value === 'string') return JSON.stringify(value);
        return Object.is(value, -0) ? '-0' : String(value);
      }
      case 'column':
        return this.#column(expression.column);
      case 'argument':
        return `${this.#parameters.get(expression.argument) ?? `free${expression.argument}`}`;
      case 'parameter':
        return JSON.stringify(expression.name);
      case 'call':
        return `${expression.overload.name}${expression.overload.signature}`;
      case 'cast':
        return expression.mode;
      case 'operation':
        return expression.operator;
      case 'field':
        return `${expression.index}`;
      case 'exists':
      case 'scalar-subquery':
        return this.#subquery(expression.query);
      case 'quantified': {
        const { operator, quantifier, query } = expression;
        return `${operator}${quantifier} ${this.#subquery(query)}`;
      }
      default:
        return '';
    }
  }

  // --- sub-queries ---

  #subquery(query: Subquery): string {
    if (this.#isWithin) return `${this.#relation(query.relation)} ${this.#column(query.column.id)}`;
    const known = subqueryKeys.get(query);
    if (known !== undefined) return known;
    const key = new Keys(true).#subquery(query);
    subqueryKeys.set(query, key);
    return key;
  }

  /** A column that a sub-query produces is written as `#` and its ordinal among such columns. */
  #column(column: ColumnId): string {
    const ordinal = this.#made.get(column);
    return ordinal === undefined ? `${column}` : `#${ordinal}`;
  }

  #make(columns: readonly Column[]): string {
    for (const { id } of columns) this.#made.set(id, this.#made.size);
    return `${columns.length}`;
  }

  #columns(columns: readonly ColumnId[]): string {
    return columns.map((column) => this.#column(column)).join(',');
  }

  /** Inputs come first, because they produce the columns that the relation uses. */
  #relation(relation: Relation): string {
    const inputs = inputsOf(relation).map((input) => this.#relation(input));
    return `${relation.kind}[${inputs.join(',')}](${this.#contentOf(relation)})`;
  }

  #contentOf(relation: Relation): string {
    switch (relation.kind) {
      case 'single-row':
        return '';
      case 'scan': {
        const { database, table } = relation.table;
        this.#make(relation.columns.map(({ column }) => column));
        return JSON.stringify([database, table]);
      }
      case 'promql': {
        const { table, text, times, columns } = relation;
        return `${JSON.stringify([table, text])}|${this.#all(times)}|${this.#make(columns)}`;
      }
      case 'values':
        return `${this.#all(expressionsOf(relation))}|${this.#make(relation.columns)}`;
      case 'cte-scan': {
        const sources = this.#columns(relation.columns.map(({ source }) => source));
        return `${sources}|${this.#make(relation.columns.map(({ column }) => column))}`;
      }
      case 'with':
        return `${relation.ctes.length}`;
      case 'filter':
        return this.expression(relation.condition);
      case 'project':
      case 'distinct':
        return this.#columns(relation.columns.map(({ id }) => id));
      case 'extend': {
        const added = this.#all(expressionsOf(relation));
        return `${added}|${this.#make(relation.additions.map(({ column }) => column))}`;
      }
      case 'aggregate': {
        const { aggregates, groupings } = relation;
        const sets = relation.sets.map((set) => this.#columns(set)).join(';');
        const calls = aggregates.map((call) => this.aggregate(call)).join(';');
        const operands = groupings.map((call) => this.#columns(call.operands)).join(';');
        this.#make([...aggregates, ...groupings].map(({ column }) => column));
        return `${sets}|${calls}|${operands}`;
      }
      case 'window': {
        const calls = relation.calls.map((call) => this.window(call)).join(';');
        return `${calls}|${this.#make(relation.calls.map(({ column }) => column))}`;
      }
      case 'join': {
        const condition =
          relation.condition === undefined ? '' : this.expression(relation.condition);
        return `${relation.type}|${relation.asof}|${condition}`;
      }
      case 'unnest': {
        const arrays = this.#all(expressionsOf(relation));
        for (const { columns } of relation.arrays) this.#make(columns);
        return `${arrays}|${this.#make(relation.ordinality ? [relation.ordinality] : [])}`;
      }
      case 'set': {
        const { operator, all, leftColumns, rightColumns, columns } = relation;
        const sources = `${this.#columns(leftColumns)}|${this.#columns(rightColumns)}`;
        return `${operator}|${all}|${sources}|${this.#make(columns)}`;
      }
      case 'sort':
        return `${this.#order(relation.keys)}|${relation.limit}|${relation.offset}`;
      default:
        return assertNever(relation, 'relation');
    }
  }
}
