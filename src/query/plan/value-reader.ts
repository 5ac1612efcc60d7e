/**
 * Converts a SQL expression into a computation (RowValue) that can be evaluated without DuckDB, by
 * the loops over column vectors that are called kernels. Every method returns undefined if a kernel
 * cannot produce the result that SQL would, and the caller then leaves the expression to SQL.
 *
 * Kernels have two kinds of numbers: doubles and 64-bit integers. Timestamps and intervals are
 * integers of nanoseconds, and a condition that is used as a value is the integer 0 or 1.
 *
 * Subclasses say what a column is: one of a table in kernel-filter.ts, and one of an aggregation's
 * result in direct.ts.
 */
import { KERNEL_EXPRESSION_NODES_MAX } from '../../base/limits/query.ts';
import { UNIT_NANOS } from '../../base/time/calendar.ts';
import type {
  Arithmetic,
  Computed,
  ComputedType,
  NumberFunction,
  PairFunction,
  RowValue,
} from '../../operators/api.ts';
import { literal } from '../analyse/build.ts';
import type { Expression, ExpressionOf } from '../analyse/typed.ts';
import { BIGINT, BOOLEAN, DOUBLE, type SqlType, sameType } from '../analyse/types.ts';

const ARITHMETIC: ReadonlySet<string> = new Set<Arithmetic>(['+', '-', '*', '/', '%']);

/** The functions that are expressed by other operations. */
type Derived = 'mod' | 'round' | 'pi' | 'radians' | 'degrees' | OfTimes;
type OfTimes = 'date_diff' | 'to_nanoseconds' | 'to_milliseconds' | 'to_unixtime';

/** The overloads that kernels implement, and what each of them computes. */
export const KERNEL_FUNCTIONS = new Map<string, NumberFunction | PairFunction | Derived>([
  ['abs(bigint) -> bigint', 'abs'],
  ['abs(double) -> double', 'abs'],
  ['acos(double) -> double', 'acos'],
  ['asin(double) -> double', 'asin'],
  ['atan(double) -> double', 'atan'],
  ['atan2(double, double) -> double', 'atan2'],
  ['cbrt(double) -> double', 'cbrt'],
  ['ceil(double) -> double', 'ceil'],
  ['ceiling(double) -> double', 'ceil'],
  ['cos(double) -> double', 'cos'],
  ['date_diff(varchar, timestamp, timestamp) -> bigint', 'date_diff'],
  ['degrees(double) -> double', 'degrees'],
  ['exp(double) -> double', 'exp'],
  ['floor(double) -> double', 'floor'],
  ['greatest<T orderable>(T, T...) -> T', 'greatest'],
  ['least<T orderable>(T, T...) -> T', 'least'],
  ['ln(double) -> double', 'log'],
  ['log10(double) -> double', 'log10'],
  ['log2(double) -> double', 'log2'],
  ['mod(bigint, bigint) -> bigint', 'mod'],
  ['mod(double, double) -> double', 'mod'],
  ['pi() -> double', 'pi'],
  ['pow(double, double) -> double', 'pow'],
  ['power(double, double) -> double', 'pow'],
  ['radians(double) -> double', 'radians'],
  ['round(double) -> double', 'round'],
  ['round(double, integer) -> double', 'round'],
  ['sin(double) -> double', 'sin'],
  ['sqrt(double) -> double', 'sqrt'],
  ['tan(double) -> double', 'tan'],
  ['to_milliseconds(interval day to second) -> bigint', 'to_milliseconds'],
  ['to_milliseconds(timestamp) -> bigint', 'to_milliseconds'],
  ['to_nanoseconds(interval day to second) -> bigint', 'to_nanoseconds'],
  ['to_nanoseconds(timestamp) -> bigint', 'to_nanoseconds'],
  ['to_unixtime(timestamp) -> double', 'to_unixtime'],
  ['truncate(double) -> double', 'trunc'],
]);

/** The functions of one double that give the same bits in JavaScript and in SQL. */
const EXACT: ReadonlySet<NumberFunction> = new Set(['abs', 'ceil', 'floor', 'sqrt', 'trunc']);

/** The most decimals for which a double holds the scale factor exactly. */
const DECIMALS_MAX = 15;

/** Expressions whose value depends on a condition. */
export type Choice = ExpressionOf<'case' | 'coalesce' | 'null-if'>;

/** Converts expressions. `C` is the type by which the computations refer to a column. */
export abstract class ValueReader<C> {
  readonly #resolve: (expression: Expression) => Expression;
  readonly #mayFail: boolean;
  /** Whether the current sub-expression may differ from SQL in its last bit. */
  #mayDeviate = false;
  #nodes = 0;

  /**
   * `resolve` replaces a computed column by its definition. Without `mayFail`, nothing is converted
   * that can raise an error, such as an integer sum that overflows.
   */
  constructor(resolve: (expression: Expression) => Expression, mayFail: boolean) {
    this.#resolve = resolve;
    this.#mayFail = mayFail;
  }

  /** Returns a computation that has exactly the values of the expression. */
  computed(expression: Expression): Computed<C> | undefined {
    return this.#deviating(false, () => this.#typed(expression));
  }

  /**
   * Like computed(), for a value that is only added up. The last bits of a sum depend on the order
   * of the rows anyway, so functions such as sin() are allowed, whose last bit differs between
   * libraries. They are still refused within conditions and roundings, where one bit can matter.
   */
  summand(expression: Expression): Computed<C> | undefined {
    return this.#deviating(true, () => this.#typed(expression));
  }

  /** Returns the column that the expression refers to, if a computation can use it. */
  protected abstract columnOf(
    expression: Expression,
  ): { readonly column: C; readonly type: SqlType } | undefined;

  /** Converts CASE, coalesce or NULLIF, whose conditions only a subclass can convert. */
  protected abstract choice(value: Choice, type: ComputedType): RowValue<C> | undefined;

  /** Counts one more node, and returns false once this reader has visited too many in all. */
  protected hasCapacity(): boolean {
    this.#nodes += 1;
    return this.#nodes <= KERNEL_EXPRESSION_NODES_MAX;
  }

  /**
   * Converts the expression to a value of `type`. That is its own type, or double if the expression
   * is an integer.
   */
  protected value(expression: Expression, type: ComputedType): RowValue<C> | undefined {
    const value = this.#resolve(expression);
    if (!this.hasCapacity()) return undefined;
    if (value.kind === 'literal') return constantOf(value, type);
    if (value.kind === 'case' || value.kind === 'coalesce' || value.kind === 'null-if')
      return this.choice(value, type);
    if (value.type.kind === 'boolean') return this.choice(asNumber(value), type);
    if (value.kind === 'cast') return this.#cast(value, type);
    if (value.kind === 'column') {
      const found = this.columnOf(value);
      const isReadable = found && (found.type.kind === type || isWider(found.type, type));
      return isReadable ? { kind: 'column', column: found.column } : undefined;
    }
    const own = computedType(value);
    if (own === undefined || (value.kind !== 'call' && value.kind !== 'operation'))
      return undefined;
    const result = value.kind === 'call' ? this.#call(value, own) : this.#operation(value, own);
    if (result === undefined || own === 'double' || type !== 'double') return result;
    const isNumber = result.kind === 'constant' && result.value !== null;
    return isNumber ? fitting(Number(result.value)) : { kind: 'from-bigint', operand: result };
  }

  #typed(expression: Expression): Computed<C> | undefined {
    const type = computedType(this.#resolve(expression));
    const value = type && this.value(expression, type);
    return type && value && { kind: 'computed', type, value };
  }

  /** Calls `read` with this setting of `#mayDeviate`, and then restores the previous one. */
  #deviating<T>(mayDeviate: boolean, read: () => T): T {
    const outside = this.#mayDeviate;
    this.#mayDeviate = mayDeviate;
    const result = read();
    this.#mayDeviate = outside;
    return result;
  }

  /**
   * Converts the operand of a rounding or a remainder. It must be exact, because these operations
   * would magnify a difference in the last bit.
   */
  #exact(expression: Expression): RowValue<C> | undefined {
    return this.computed(expression)?.value;
  }

  #operand(expression: Expression): RowValue<C> | undefined {
    return this.#typed(expression)?.value;
  }

  #cast({ mode, value: from, type: to }: ExpressionOf<'cast'>, type: ComputedType) {
    if (('precision' in to && to.precision !== undefined) || mode === 'try') return undefined;
    const isFlag =
      from.type.kind === 'boolean' && ['integer', 'bigint', 'double'].includes(to.kind);
    const isExact = isFlag || sameType(from.type, to) || isWider(from.type, to.kind);
    return isExact ? this.value(from, type) : undefined;
  }

  #call(call: ExpressionOf<'call'>, type: ComputedType): RowValue<C> | undefined {
    const name = KERNEL_FUNCTIONS.get(call.overload.id);
    if (name === undefined) return undefined;
    const [first, second] = call.arguments;
    if (name === 'pi' || first === undefined) return { kind: 'constant', value: Math.PI };
    switch (name) {
      case 'mod':
        return this.#arithmetic('%', call.arguments, call.type);
      case 'radians':
      case 'degrees': {
        const factor = name === 'radians' ? Math.PI / 180 : 180 / Math.PI;
        return this.#arithmetic('*', [first, literal(factor, DOUBLE)], DOUBLE);
      }
      case 'round': {
        const decimals = second === undefined ? 0 : decimalsOf(second);
        const operand = decimals === undefined ? undefined : this.#exact(first);
        return operand && { kind: 'round', operand, decimals: decimals! };
      }
      case 'greatest':
      case 'least':
      case 'atan2':
      case 'pow':
        return this.#ofPair(name, call.arguments, type);
      case 'date_diff':
      case 'to_nanoseconds':
      case 'to_milliseconds':
      case 'to_unixtime':
        return this.#ofTimes(name, call.arguments);
      default: {
        // A function of a double must be exact, unless deviations are allowed. The only function of
        // a bigint is abs(), which overflows for the least value.
        if (type === 'double' ? !(EXACT.has(name) || this.#mayDeviate) : !this.#mayFail)
          return undefined;
        const isRounding = name === 'ceil' || name === 'floor' || name === 'trunc';
        const operand = isRounding ? this.#exact(first) : this.#operand(first);
        return operand && { kind: 'function', name, operand };
      }
    }
  }

  #ofPair(
    name: PairFunction,
    args: readonly Expression[],
    type: ComputedType,
  ): RowValue<C> | undefined {
    const [a, b] = args.length === 2 ? args.map((each) => this.#operand(each)) : [];
    if (a === undefined || b === undefined) return undefined;
    if (name === 'pow' && b.kind === 'constant' && b.value === 2)
      return { kind: 'function', name: 'square', operand: a };
    const isExtreme = name === 'greatest' || name === 'least';
    const isAllowed = isExtreme ? type !== 'double' || this.#mayFail : this.#mayDeviate;
    return isAllowed ? { kind: 'pair-function', name, operands: [a, b] } : undefined;
  }

  #ofTimes(name: OfTimes, args: readonly Expression[]): RowValue<C> | undefined {
    if (name === 'date_diff') {
      const [unit, from, to] = args;
      const text = unit?.kind === 'literal' ? String(unit.value).toLowerCase() : '';
      const unitNanos = UNIT_NANOS.get(text);
      const nanos = unitNanos && this.#arithmetic('-', [to!, from!], BIGINT);
      return nanos ? divided(nanos, unitNanos) : undefined;
    }
    const nanos = this.#operand(args[0]!);
    if (nanos === undefined || name === 'to_nanoseconds') return nanos;
    if (name === 'to_milliseconds') return divided(nanos, 1_000_000n);
    return divided({ kind: 'from-bigint', operand: nanos }, 1e9);
  }

  #operation(operation: ExpressionOf<'operation'>, own: ComputedType): RowValue<C> | undefined {
    const { operator, operands, type } = operation;
    if (isArithmetic(operator)) return this.#arithmetic(operator, operands, type);
    if (operator !== 'negate') return undefined;
    const operand = this.#operand(operands[0]!);
    if (operand?.kind === 'constant' && operand.value !== null) return fitting(-operand.value);
    if (operand === undefined || own !== 'double') return undefined;
    return { kind: 'arithmetic', operator: '*', operands: [operand, MINUS_ONE] };
  }

  #arithmetic(
    operator: Arithmetic,
    operands: readonly Expression[],
    result: SqlType,
  ): RowValue<C> | undefined {
    const isDouble = result.kind === 'double';
    // Kernels do not detect an overflow of 32 bits, and cannot scale an interval by a double.
    const isMixed = operands.some(({ type }) => (type.kind === 'double') !== isDouble);
    if (result.kind === 'integer' || isMixed) return undefined;
    const [a, b] = operands.map((each) =>
      operator === '%' ? this.#exact(each) : this.#operand(each),
    );
    if (a === undefined || b === undefined) return undefined;
    const isDivision = operator === '/' || operator === '%';
    // Integer division cannot fail if the divisor is a positive constant. `+`, `-` and `*` can
    // overflow.
    const isPositive = b.kind === 'constant' && b.value !== null && b.value > 0;
    const isAllowed = isDouble || (isDivision ? isPositive : this.#mayFail);
    return isAllowed ? { kind: 'arithmetic', operator, operands: [a, b] } : undefined;
  }
}

type Constant = Extract<RowValue<never>, { readonly kind: 'constant' }>;

const MINUS_ONE: Constant = { kind: 'constant', value: -1 };

function divided<C>(dividend: RowValue<C>, value: number | bigint): RowValue<C> {
  return { kind: 'arithmetic', operator: '/', operands: [dividend, { kind: 'constant', value }] };
}

/** Returns a CASE that is 1, 0 or NULL where the condition is true, false or NULL. */
function asNumber(when: Expression): Choice {
  const branches = [
    { when, result: literal(1n, BIGINT) },
    { when: { kind: 'not', type: BOOLEAN, value: when } as const, result: literal(0n, BIGINT) },
  ];
  return { kind: 'case', type: BIGINT, branches, otherwise: literal(null, BIGINT) };
}

function isArithmetic(operator: string): operator is Arithmetic {
  return ARITHMETIC.has(operator);
}

function decimalsOf(expression: Expression): number | undefined {
  if (expression.kind !== 'literal' || typeof expression.value !== 'number') return undefined;
  return expression.value >= 0 && expression.value <= DECIMALS_MAX ? expression.value : undefined;
}

/** Returns the kind of number in which kernels compute a value of the expression's type. */
function computedType({ type }: Expression): ComputedType | undefined {
  switch (type.kind) {
    case 'integer':
    case 'interval-day-second':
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
  if (!['number', 'bigint', 'boolean'].includes(typeof value)) return undefined;
  return fitting(type === 'double' ? Number(value) : BigInt(value));
}

/** Returns the value as a constant, or undefined if it is an integer that exceeds 64 bits. */
function fitting(value: number | bigint): Constant | undefined {
  const isFitting = typeof value === 'number' || BigInt.asIntN(64, value) === value;
  return isFitting ? { kind: 'constant', value } : undefined;
}

/** Whether the other type can represent every value of this type, apart from rounding. */
function isWider({ kind }: SqlType, other: string): boolean {
  if (kind === 'integer') return other === 'bigint' || other === 'double';
  return kind === 'unknown' || (kind === 'bigint' && other === 'double');
}
