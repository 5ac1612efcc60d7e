/** Turns the syntax tree of an expression into a function that evaluates it. */
import type * as ast from '../../../src/query/parse/api.ts';
import { AGGREGATES } from './aggregates.ts';
import { calculate, cast, FUNCTIONS, isLike, NULL_FUNCTIONS } from './scalars.ts';
import type { Evaluate, Field, Position, Relation, Scope } from './scope.ts';
import { UNITS_MS } from './times.ts';
import {
  compare,
  decide,
  distinct,
  grouped,
  isComparison,
  order,
  orderKeys,
  type Row,
  RowError,
  Time,
  Unsupported,
  type Value,
} from './values.ts';
import { type Frame, windowValues } from './windows.ts';

type CompileQuery = (query: ast.Query, scope: Scope) => Relation;

/** Returns the column that an expression names, if it is only a name. */
export function fieldOf(node: ast.Expression): Field | undefined {
  if (node.kind === 'identifier') return { name: node.name };
  if (node.kind !== 'dereference' || node.base.kind !== 'identifier') return undefined;
  return { table: node.base.name, name: node.field.name };
}

/** Compiles the expressions of one SELECT, and notes its aggregates and window calls. */
export class Expressions {
  hasAggregates = false;
  /** Each adds the result of one window call to all positions. */
  readonly windows: ((positions: readonly Position[]) => void)[] = [];
  readonly #scope: Scope;
  readonly #query: CompileQuery;

  constructor(scope: Scope, query: CompileQuery) {
    this.#scope = scope;
    this.#query = query;
  }

  /** Returns a function that evaluates all of the expressions. */
  list(nodes: readonly ast.Expression[]): (position: Position) => Value[] {
    const all = nodes.map((node) => this.of(node));
    return (position) => all.map((each) => each(position));
  }

  of(node: ast.Expression): Evaluate {
    const field = fieldOf(node);
    if (field !== undefined) return this.#scope.resolve(field);
    const value = literalValue(node);
    if (value !== undefined) return () => value;
    switch (node.kind) {
      case 'logical': {
        const operands = node.operands.map((each) => this.of(each));
        return (position) => decide(node.operator === 'or', operands, (each) => each(position));
      }
      case 'not':
        return this.#strict([node.operand], (x) => !x);
      case 'unary':
        return this.#strict([node.operand], (x) => (node.operator === '-' ? -x : x));
      case 'binary':
        return this.#binary(node);
      case 'like':
        return this.#strict([node.operand, node.pattern], isLike);
      case 'is-null':
        return this.#called([node.operand], (x) => x === null);
      case 'between':
        return this.#called([node.operand, node.low, node.high], (x, low, high) =>
          decide(false, [compare('>=', x, low), compare('<=', x, high)], (each) => each),
        );
      case 'in-list':
        return this.#called([node.operand, ...node.items], (x, ...items) =>
          decide(true, items, (item) => compare('=', x, item)),
        );
      case 'array':
        return this.list(node.items);
      case 'cast': {
        const type = (node.type as ast.NamedType).name.toLowerCase();
        const evaluate = this.#strict([node.operand], (x) => cast(x, type));
        return node.safe ? tried(evaluate) : evaluate;
      }
      case 'case':
        if (node.operand !== undefined) throw new Unsupported('CASE with an operand');
        return this.#branches(node.branches, node.otherwise);
      case 'lazy':
        return this.#lazy(node);
      case 'lambda': {
        const body = new Expressions(this.#scope.inner(node.parameters), this.#query).of(node.body);
        return (outer) =>
          (...row: Row) =>
            body({ row, outer });
      }
      case 'grouping': {
        const columns = node.columns.map((each) => this.#scope.indexOf(fieldOf(each)!));
        return ({ absent }) =>
          columns.reduce((bits, at) => 2n * bits + BigInt(absent!.includes(at)), 0n);
      }
      case 'exists':
      case 'subquery':
      case 'quantified':
        return this.#subquery(node);
      case 'call':
        return this.#call(node);
      default:
        throw new Unsupported(`an expression of the kind ${node.kind}`);
    }
  }

  #called(nodes: readonly ast.Expression[], compute: (...values: Value[]) => Value): Evaluate {
    const valuesOf = this.list(nodes);
    return (position) => compute(...valuesOf(position));
  }

  /** The result is NULL if any argument is. */
  #strict(nodes: readonly ast.Expression[], compute: (...values: never[]) => Value): Evaluate {
    return this.#called(nodes, (...values) =>
      values.includes(null) ? null : compute(...(values as never[])),
    );
  }

  #binary({ operator, left, right }: ast.Binary): Evaluate {
    if (isComparison(operator)) {
      const [a, b] = [this.of(left), this.of(right)];
      return (position) => compare(operator, a(position), b(position));
    }
    if (operator === '||') return this.#strict([left, right], FUNCTIONS['concat']!);
    if (operator !== 'is distinct from')
      return this.#strict([left, right], (a, b) => calculate(operator, a, b));
    return this.#called([left, right], (a, b) =>
      a === null || b === null ? a !== b : order(a, b) !== 0,
    );
  }

  #branches(
    branches: readonly Pick<ast.CaseBranch, 'when' | 'result'>[],
    otherwise: ast.Expression | undefined,
  ): Evaluate {
    const all = branches.map(({ when, result }) => [this.of(when), this.of(result)] as const);
    const rest = otherwise ? this.of(otherwise) : () => null;
    return (position) => (all.find(([when]) => when(position) === true)?.[1] ?? rest)(position);
  }

  #lazy({ form, operands }: ast.Lazy): Evaluate {
    const [first, second, third] = operands;
    if (form === 'try') return tried(this.of(first!));
    if (form === 'if') return this.#branches([{ when: first!, result: second! }], third);
    if (form === 'nullif') return this.#called(operands, (a, b) => (compare('=', a, b) ? null : a));
    return this.#called(operands, (...values) => values.find((each) => each !== null) ?? null);
  }

  #subquery(node: ast.Subquery | ast.Quantified): Evaluate {
    const { rows } = this.#query(node.query, this.#scope);
    if (node.kind === 'exists') return (position) => rows(position).length > 0;
    if (node.kind !== 'quantified') return (position) => rows(position)[0]?.[0] ?? null;
    const left = this.of(node.left);
    const distinctRows = new WeakMap<readonly Row[], readonly Row[]>();
    return (position) => {
      const [value, all] = [left(position), rows(position)];
      if (!distinctRows.has(all))
        distinctRows.set(
          all,
          distinct(all, (row) => row),
        );
      return decide(node.quantifier === 'any', distinctRows.get(all)!, (row) =>
        compare(node.operator, value, row[0]!),
      );
    };
  }

  #call(node: ast.Call): Evaluate {
    const name = node.name.parts[0]!.name.toLowerCase();
    const { nowMs } = this.#scope.statement;
    if (node.over !== undefined) return this.#window(name, node);
    if (name in AGGREGATES) return this.#aggregate(name, node);
    if (name === 'now') return () => new Time(nowMs);
    if (name === 'ago')
      return this.#strict(node.arguments, (x) => calculate('-', new Time(nowMs), x));
    if (name in NULL_FUNCTIONS) return this.#called(node.arguments, NULL_FUNCTIONS[name]!);
    const compute = FUNCTIONS[name];
    if (compute === undefined) throw new Unsupported(`the function ${name}`);
    return this.#strict(node.arguments, compute);
  }

  #aggregate(name: string, node: ast.Call): Evaluate {
    this.hasAggregates = true;
    const argsOf = this.list(node.arguments);
    const keysOf = this.list(node.orderBy.map(({ key }) => key));
    const filter = node.filter ? this.of(node.filter) : () => true;
    return ({ group }) => {
      const members = group!.filter((member) => filter(member) === true);
      if (node.orderBy.length > 0)
        members.sort((a, b) => orderKeys(keysOf(a), keysOf(b), node.orderBy));
      const rows = members.map(argsOf);
      return AGGREGATES[name]!(node.distinct ? distinct(rows, (row) => row) : rows);
    };
  }

  #window(name: string, node: ast.Call): Evaluate {
    const { partitionBy, orderBy: directions, frame } = node.over as ast.Window;
    const [partitionOf, argsOf] = [this.list(partitionBy), this.list(node.arguments)];
    const keysOf = this.list(directions.map(({ key }) => key));
    const call = { name, directions, frame: frameOf(frame), ignoresNulls: node.nulls === 'ignore' };
    const index = this.windows.length;
    this.windows.push((positions) => {
      for (const partition of grouped(positions, partitionOf).values()) {
        const rows = partition
          .map((position) => ({ position, keys: keysOf(position), args: argsOf(position) }))
          .sort((a, b) => orderKeys(a.keys, b.keys, directions));
        const values = windowValues(call, rows);
        for (const [at, { position }] of rows.entries()) {
          position.windows ??= [];
          position.windows[index] = values[at]!;
        }
      }
    });
    return ({ windows }) => windows![index]!;
  }
}

function tried(evaluate: Evaluate): Evaluate {
  return (position) => {
    try {
      return evaluate(position);
    } catch (error) {
      if (error instanceof RowError) return null;
      throw error;
    }
  };
}

/** Returns undefined if the expression is no literal. */
function literalValue(node: ast.Expression): Value | undefined {
  switch (node.kind) {
    case 'null-literal':
      return null;
    case 'boolean-literal':
    case 'string-literal':
      return node.value;
    case 'integer-literal':
      return BigInt(node.text);
    case 'double-literal':
      return Number(node.text);
    case 'typed-literal':
      return cast(node.text, node.type.name.toLowerCase());
    case 'short-interval-literal':
      return { ms: Number(node.text) * UNITS_MS[node.unit]! };
    case 'interval-literal':
      return node.from === 'month' ? { months: Number(node.text) } : undefined;
    default:
      return undefined;
  }
}

function frameOf(frame: ast.WindowFrame | undefined): Frame {
  if (frame === undefined) return { unit: 'range', start: -Infinity, end: 0 };
  const offsetOf = (bound: ast.FrameBound | undefined): number => {
    if (bound === undefined || bound.kind === 'current-row') return 0;
    const sign = bound.kind.endsWith('preceding') ? -1 : 1;
    const offset = 'offset' in bound ? literalValue(bound.offset) : Infinity;
    return sign * (typeof offset === 'object' ? (offset as { ms: number }).ms : Number(offset));
  };
  return { unit: frame.unit, start: offsetOf(frame.start), end: offsetOf(frame.end) };
}
