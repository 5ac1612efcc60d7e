/**
 * The methods of FILL, which replace the NULLs of each aggregate: those of the rows that fill.ts
 * adds, and those of groups whose rows have no value. PREVIOUS and LINEAR use windows.
 */
import { assertDefined } from '../../../base/assert.ts';
import type * as ast from '../../parse/ast.ts';
import { coerce, literal } from '../build.ts';
import { columnExpression, type Environment } from '../environment.ts';
import { analysisError } from '../errors.ts';
import { functionCall, resolveCall } from '../expressions/calls.ts';
import { canCoerce } from '../expressions/coercion.ts';
import { analyseExpression } from '../expressions/expression.ts';
import { operation } from '../expressions/operators.ts';
import { isConstant } from '../tree.ts';
import type { Column, Expression, Frame, Relation, WindowCall } from '../typed.ts';
import { BOOLEAN, DOUBLE, displayType } from '../types.ts';

/** A row for each series and bin. */
interface Grid {
  readonly input: Relation;
  readonly series: readonly Column[];
  readonly bin: Column;
  readonly values: readonly Column[];
}

const CURRENT = { kind: 'current-row' } as const;
/** The frames in which these functions find the nearest value before and after a row. */
const FRAMES = {
  last_value: { unit: 'rows', start: { kind: 'unbounded-preceding' }, end: CURRENT },
  first_value: { unit: 'rows', start: CURRENT, end: { kind: 'unbounded-following' } },
} satisfies Record<string, Frame>;

/** Returns the relation with a further column for each value, in which the gaps are filled. */
export function withFilledValues(
  { methods, at }: ast.Fill,
  env: Environment,
  grid: Grid,
): { readonly relation: Relation; readonly values: readonly Column[] } {
  const { input, values } = grid;
  if (methods.length !== 1 && methods.length !== values.length) {
    const text = `FILL has ${methods.length} methods, but the query has ${values.length} different aggregates`;
    throw analysisError(at, `${text}. Give one method for all, or one for each`);
  }
  const filler = new Filler(grid, env);
  const additions = values.map((value, index) => ({
    column: env.analysis.column(value.type),
    expression: filler.filled(
      columnExpression(value),
      assertDefined(methods[index] ?? methods[0], 'a method'),
    ),
  }));
  const { calls } = filler;
  const windowed: Relation = calls.length === 0 ? input : { kind: 'window', input, calls };
  return {
    relation: additions.length === 0 ? windowed : { kind: 'extend', input: windowed, additions },
    values: additions.map(({ column }) => column),
  };
}

class Filler {
  readonly calls: WindowCall[] = [];
  readonly #env: Environment;
  readonly #bin: Expression;
  readonly #partitionBy: readonly Expression[];

  constructor({ series, bin }: Grid, env: Environment) {
    this.#env = env;
    this.#bin = columnExpression(bin);
    // The group of rows without a time has no neighbours.
    this.#partitionBy = [...series.map(columnExpression), isNull(this.#bin)];
  }

  filled(value: Expression, method: ast.FillMethod): Expression {
    if (method.kind === 'fill-previous') return this.#nearest('last_value', value, method.at);
    const other =
      method.kind === 'fill-linear'
        ? this.#linear(value, method.at)
        : this.#constant(value, method);
    return { kind: 'coalesce', type: value.type, values: [value, other] };
  }

  #constant({ type }: Expression, { value: node, at }: ast.FillValue): Expression {
    const expected = 'FILL takes PREVIOUS, LINEAR, NULL or a constant';
    if (node.kind === 'identifier') throw analysisError(at, expected);
    const constant = analyseExpression(node, this.#env);
    if (!isConstant(constant)) throw analysisError(at, expected);
    this.#env.analysis.repetitions.add(constant, 1, at);
    if (canCoerce(constant.type, type)) return coerce(constant, type);
    const text = `FILL cannot use a value of type ${displayType(constant.type)}`;
    throw analysisError(at, `${text} for an aggregate of type ${displayType(type)}`);
  }

  /** Interpolates by time between the nearest values. An integer is rounded. */
  #linear(value: Expression, at: ast.Position): Expression {
    const { type } = value;
    if (type.kind !== 'double' && type.kind !== 'bigint' && type.kind !== 'integer') {
      const text = 'FILL (LINEAR) requires numbers, but an aggregate has type';
      throw analysisError(at, `${text} ${displayType(type)}. Give one method for each aggregate`);
    }
    const time: Expression = {
      kind: 'case',
      type: this.#bin.type,
      branches: [{ when: isNull(value), result: literal(null, this.#bin.type) }],
      otherwise: this.#bin,
    };
    const [before, after] = [
      this.#nearest('last_value', value, at),
      this.#nearest('first_value', value, at),
    ];
    const [from, to] = [
      this.#nearest('last_value', time, at),
      this.#nearest('first_value', time, at),
    ];
    const nanosUntil = (end: Expression): Expression =>
      coerce(
        functionCall({ name: 'to_nanoseconds', args: [operation('-', [end, from], at)], at }),
        DOUBLE,
      );
    const share = operation('/', [nanosUntil(this.#bin), nanosUntil(to)], at);
    const rise = operation('-', [coerce(after, DOUBLE), coerce(before, DOUBLE)], at);
    const step = operation('*', [rise, share], at);
    const typed: Expression =
      type.kind === 'double' ? step : { kind: 'cast', mode: 'cast', type, value: step };
    return operation('+', [before, typed], at);
  }

  #nearest(name: keyof typeof FRAMES, value: Expression, at: ast.Position): Expression {
    const { resolved, args } = resolveCall({ name, args: [value], at });
    const column = this.#env.analysis.column(value.type);
    this.calls.push({
      column,
      overload: resolved.overload,
      arguments: args,
      distinct: false,
      ignoreNulls: true,
      partitionBy: this.#partitionBy,
      orderBy: [{ expression: this.#bin, descending: false, nullsFirst: false }],
      frame: FRAMES[name],
    });
    return columnExpression(column);
  }
}

function isNull(value: Expression): Expression {
  return { kind: 'is-null', type: BOOLEAN, value };
}
