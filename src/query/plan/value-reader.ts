/**
 * Converts expressions into numeric computations over columns. The result is undefined for
 * functions that kernels do not implement.
 */
import { KERNEL_EXPRESSION_NODES_MAX } from '../../base/limits/query.ts';
import type {
  Arithmetic,
  Computed,
  ComputedType,
  NumberFunction,
  RowValue,
} from '../../operators/api.ts';
import type { Expression, ExpressionOf } from '../analyse/typed.ts';
import { type SqlType, sameType } from '../analyse/types.ts';

const ARITHMETIC: ReadonlySet<string> = new Set<Arithmetic>(['+', '-', '*', '/', '%']);

/** The overloads that kernels implement, and what each of them computes. */
export const KERNEL_FUNCTIONS = new Map<string, NumberFunction | 'mod' | 'round'>([
  ['abs(bigint) -> bigint', 'abs'],
  ['abs(double) -> double', 'abs'],
  ['ceil(double) -> double', 'ceil'],
  ['ceiling(double) -> double', 'ceil'],
  ['floor(double) -> double', 'floor'],
  ['mod(double, double) -> double', 'mod'],
  ['round(double) -> double', 'round'],
  ['round(double, integer) -> double', 'round'],
  ['sqrt(double) -> double', 'sqrt'],
  ['truncate(double) -> double', 'trunc'],
]);

/**
 * Maximum number of decimals for which the scale factor is an integer that a double holds exactly.
 */
const DECIMALS_MAX = 15;

/** Expressions whose value depends on a condition. */
export type Choice = ExpressionOf<'case' | 'coalesce' | 'null-if'>;

/** `C` is the type of a column reference. */
export abstract class ValueReader<C> {
  readonly #resolve: (expression: Expression) => Expression;
  readonly #mayFail: boolean;
  #nodes = 0;

  /**
   * `resolve` replaces a computed column by its definition. Without `mayFail`, integer arithmetic
   * is not converted, because it may overflow.
   */
  constructor(resolve: (expression: Expression) => Expression, mayFail: boolean) {
    this.#resolve = resolve;
    this.#mayFail = mayFail;
  }

  computed(expression: Expression): Computed<C> | undefined {
    const type = computedType(this.#resolve(expression));
    const value = type && this.value(expression, type);
    return type && value && { kind: 'computed', type, value };
  }

  /** Returns the column that the expression refers to, if a computation can use it. */
  protected abstract columnOf(
    expression: Expression,
  ): { readonly column: C; readonly type: SqlType } | undefined;

  protected abstract choice(value: Choice, type: ComputedType): RowValue<C> | undefined;

  protected hasCapacity(): boolean {
    this.#nodes += 1;
    return this.#nodes <= KERNEL_EXPRESSION_NODES_MAX;
  }

  protected value(expression: Expression, type: ComputedType): RowValue<C> | undefined {
    const value = this.#resolve(expression);
    if (!this.hasCapacity()) return undefined;
    switch (value.kind) {
      case 'literal':
        return constantOf(value, type);
      case 'column': {
        const found = this.columnOf(value);
        if (found === undefined) return undefined;
        const isReadable = found.type.kind === type || isWider(found.type, type);
        return isReadable ? { kind: 'column', column: found.column } : undefined;
      }
      case 'cast': {
        const { mode, value: from, type: to } = value;
        if (('precision' in to && to.precision !== undefined) || mode === 'try') return undefined;
        const isExact = sameType(from.type, to) || isWider(from.type, to.kind);
        return isExact ? this.value(from, type) : undefined;
      }
      case 'operation':
        return this.#calculation(value, type);
      case 'call':
        return this.#call(value, type);
      case 'case':
      case 'coalesce':
      case 'null-if':
        return this.choice(value, type);
      default:
        return undefined;
    }
  }

  #call(call: ExpressionOf<'call'>, type: ComputedType): RowValue<C> | undefined {
    const { overload, arguments: args } = call;
    const [argument, second] = args;
    const name = KERNEL_FUNCTIONS.get(overload.id);
    if (name === undefined || argument === undefined) return undefined;
    if (name === 'abs' && argument.type.kind === 'bigint' && this.#mayFail) {
      const operand = this.value(argument, 'bigint');
      const value = operand && ({ kind: 'function', name: 'abs', operand } as const);
      return value && type === 'double' ? { kind: 'from-bigint', operand: value } : value;
    }
    if (argument.type.kind !== 'double' || type !== 'double') return undefined;
    if (name === 'mod') return this.#arithmetic(call, '%', args, type);
    const operand = this.value(argument, type);
    if (operand === undefined) return undefined;
    if (name === 'round') {
      const decimals = second === undefined ? 0 : decimalsOf(second);
      return decimals === undefined ? undefined : { kind: 'round', operand, decimals };
    }
    return { kind: 'function', name, operand };
  }

  #calculation(
    calculation: ExpressionOf<'operation'>,
    type: ComputedType,
  ): RowValue<C> | undefined {
    const { operator, operands } = calculation;
    const [left] = operands;
    if (left === undefined) return undefined;
    if (operator === 'negate') {
      const operand = this.value(left, type);
      if (operand?.kind === 'constant' && operand.value !== null) {
        return fitting(-operand.value);
      }
      if (calculation.type.kind !== 'double') return undefined;
      const minusOne: Expression = { kind: 'literal', value: -1, type: left.type, at: undefined };
      return this.#arithmetic(calculation, '*', [left, minusOne], type);
    }
    return isArithmetic(operator)
      ? this.#arithmetic(calculation, operator, operands, type)
      : undefined;
  }

  #arithmetic(
    result: Expression,
    operator: Arithmetic,
    [left, right]: readonly Expression[],
    type: ComputedType,
  ): RowValue<C> | undefined {
    if (left === undefined || right === undefined) return undefined;
    const isInteger = result.type.kind === 'bigint';
    if (isInteger ? !this.#mayFail || !/[-+*]/.test(operator) : result.type.kind !== 'double')
      return undefined;
    const own = isInteger ? 'bigint' : type;
    const [a, b] = [this.value(left, own), this.value(right, own)];
    const value = a && b && ({ kind: 'arithmetic', operator, operands: [a, b] } as const);
    return value && own !== type ? { kind: 'from-bigint', operand: value } : value;
  }
}

function isArithmetic(operator: string): operator is Arithmetic {
  return ARITHMETIC.has(operator);
}

function decimalsOf(expression: Expression): number | undefined {
  if (expression.kind !== 'literal' || typeof expression.value !== 'number') return undefined;
  return expression.value >= 0 && expression.value <= DECIMALS_MAX ? expression.value : undefined;
}

type Constant = Extract<RowValue<never>, { readonly kind: 'constant' }>;

/** 32-bit integers are computed as 64-bit integers. Only constants have that type. */
function computedType({ type }: Expression): ComputedType | undefined {
  switch (type.kind) {
    case 'integer':
      return 'bigint';
    case 'double':
    case 'bigint':
    case 'timestamp':
      return type.kind;
    default:
      return undefined;
  }
}

function constantOf({ value }: ExpressionOf<'literal'>, type: ComputedType): Constant | undefined {
  if (value === null) return { kind: 'constant', value: null };
  if (typeof value !== 'number' && typeof value !== 'bigint') return undefined;
  return fitting(type === 'double' ? Number(value) : BigInt(value));
}

function fitting(value: number | bigint): Constant | undefined {
  const isFitting = typeof value === 'number' || BigInt.asIntN(64, value) === value;
  return isFitting ? { kind: 'constant', value } : undefined;
}

/** Whether the other type can represent every value of this type, apart from rounding. */
function isWider({ kind }: SqlType, other: string): boolean {
  if (kind === 'integer') return other === 'bigint' || other === 'double';
  return kind === 'unknown' || (kind === 'bigint' && other === 'double');
}
