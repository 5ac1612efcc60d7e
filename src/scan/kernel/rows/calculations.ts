/**
 * Evaluates numeric SQL expressions without DuckDB, for row-values.ts (on stored rows) and
 * results/result-values.ts (on aggregated results). An expression becomes a tree of objects.
 * Calling bind() on the root computes it for one vector of up to 1,024 rows, one operation at a
 * time:
 *
 *     a + b · 2    b · 2 ─► 1,024 doubles;   a + … ─► 1,024 doubles
 */

import { assertNever } from '../../../base/assert.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import {
  type Arithmetic,
  type ComputedType,
  type NumberFunction,
  type PairFunction,
  type RowValue,
  RunFailure,
} from '../../../operators/api.ts';
import { type BoundValues, type ComputedValues, RowCells, type RowRange } from './column-view.ts';
import { numberLoops } from './number-loops.ts';

type Kinds = { readonly kind: string };

/** The leaves of an expression that read rows, which the caller has to provide. */
type Source<C> = Extract<RowValue<C>, { readonly kind: 'column' | 'case' }>;

/**
 * Builds the tree that evaluates an expression in the given type. `sourceOf` creates the nodes for
 * columns and for CASE. Each node exposes its results as column-view.ts describes, with a 64-bit
 * integer as its low and high 32 bits.
 */
export function calculated<C extends Kinds, R extends RowRange>(
  value: RowValue<C>,
  type: ComputedType,
  sourceOf: (source: Source<C>, type: ComputedType) => ComputedValues<R>,
): ComputedValues<R> {
  const inner = (operand: RowValue<C>) => calculated(operand, type, sourceOf);
  switch (value.kind) {
    case 'column':
    case 'case':
      return sourceOf(value, type);
    case 'constant':
      return new Constant(value.value);
    case 'arithmetic': {
      const [left, right] = value.operands;
      const Kind = type === 'double' ? Calculation : IntegerCalculation;
      return new Kind(value.operator, inner(left), inner(right));
    }
    case 'pair-function': {
      const [left, right] = value.operands;
      const Kind = type === 'double' ? AppliedToPair : IntegerExtreme;
      return new Kind(value.name, inner(left), inner(right));
    }
    case 'from-bigint':
      return new FromBigint(calculated(value.operand, 'bigint', sourceOf));
    case 'function':
      return type === 'double'
        ? new Applied(value.name, inner(value.operand))
        : new AbsoluteInteger(inner(value.operand));
    case 'round':
      return new Rounded(value.decimals, inner(value.operand));
    default:
      return assertNever(value, 'value');
  }
}

/** A constant of the statement, which all rows have as their value. */
export class Constant extends RowCells implements ComputedValues<RowRange> {
  constructor(value: number | bigint | null) {
    super();
    this.isAbsent = value === null;
    if (typeof value === 'number') this.doubles.fill(value);
    if (typeof value === 'bigint') new BigInt64Array(this.doubles.buffer).fill(value);
  }

  bind(): void {}
}

/** The base of binary operations. The result is NULL in the rows in which either operand is. */
abstract class OfOperands<Operator, R extends RowRange>
  extends RowCells
  implements ComputedValues<R>
{
  protected readonly operator: Operator;
  readonly #left: ComputedValues<R>;
  readonly #right: ComputedValues<R>;
  readonly #valid = new Uint8Array(CHUNK_ROWS_MAX);

  constructor(operator: Operator, left: ComputedValues<R>, right: ComputedValues<R>) {
    super();
    this.operator = operator;
    this.#left = left;
    this.#right = right;
  }

  bind(rows: R): void {
    const [left, right] = [this.#left, this.#right];
    left.bind(rows);
    right.bind(rows);
    this.isAbsent = left.isAbsent || right.isAbsent;
    if (this.isAbsent) return;
    this.valid = this.#both(left.valid, right.valid, rows);
    this.calculate(left, right, rows);
  }

  #both(
    left: Uint8Array | undefined,
    right: Uint8Array | undefined,
    { from, until }: RowRange,
  ): Uint8Array | undefined {
    if (left === undefined || left === right) return right;
    if (right === undefined) return left;
    const valid = this.#valid;
    for (let row = from; row < until; row++) valid[row] = left[row]! & right[row]!;
    return valid;
  }

  protected abstract calculate(left: BoundValues, right: BoundValues, rows: RowRange): void;
}

/** Arithmetic on doubles. Long vectors are computed in WebAssembly, except for `%`. */
class Calculation<R extends RowRange> extends OfOperands<Arithmetic, R> {
  protected calculate(left: BoundValues, right: BoundValues, rows: RowRange): void {
    const { operator } = this;
    const loops = numberLoops(rows.until - rows.from);
    if (loops === undefined || operator === '%') this.#calculateEach(left, right, rows);
    else this.doubles.set(loops.calculate(operator, left, right, rows), rows.from);
  }

  #calculateEach(
    { doubles: left, base: a }: BoundValues,
    { doubles: right, base: b }: BoundValues,
    { from, until }: RowRange,
  ): void {
    const { doubles: result } = this;
    switch (this.operator) {
      case '+':
        for (let row = from; row < until; row++)
          result[row] = left[(a + row) | 0]! + right[(b + row) | 0]!;
        break;
      case '-':
        for (let row = from; row < until; row++)
          result[row] = left[(a + row) | 0]! - right[(b + row) | 0]!;
        break;
      case '*':
        for (let row = from; row < until; row++)
          result[row] = left[(a + row) | 0]! * right[(b + row) | 0]!;
        break;
      case '/':
        for (let row = from; row < until; row++)
          result[row] = left[(a + row) | 0]! / right[(b + row) | 0]!;
        break;
      case '%':
        for (let row = from; row < until; row++)
          result[row] = left[(a + row) | 0]! % right[(b + row) | 0]!;
        break;
    }
  }
}

const HIGH = 2 ** 32;
/** The high half of the least bigint, whose low half is 0. */
const LEAST_HIGH = -(2 ** 31);
/** Doubles compute integers exactly while both operands and the result are below this. */
const EXACT_MAX = 2 ** 53;
const OPERATIONS = {
  '+': { name: 'addition', of: (a: bigint, b: bigint) => a + b },
  '-': { name: 'subtraction', of: (a: bigint, b: bigint) => a - b },
  '*': { name: 'multiplication', of: (a: bigint, b: bigint) => a * b },
  '/': { name: 'division', of: (a: bigint, b: bigint) => a / b },
  '%': { name: 'remainder', of: (a: bigint, b: bigint) => a % b },
};

/**
 * Arithmetic on 64-bit integers, which fails on overflow. Long vectors are computed in WebAssembly,
 * except for `*` and `%`. Otherwise, or if WebAssembly reports an overflow, each row is computed
 * with doubles where that is exact, and with BigInts where it is not.
 */
class IntegerCalculation<R extends RowRange> extends OfOperands<Arithmetic, R> {
  protected calculate(left: BoundValues, right: BoundValues, rows: RowRange): void {
    const { operator } = this;
    const all =
      operator === '*' || operator === '%'
        ? undefined
        : numberLoops(rows.until - rows.from)?.calculateIntegers(operator, left, right, rows);
    if (all === undefined) this.#calculateEach(left, right, rows);
    else this.ints.set(all, 2 * rows.from);
  }

  #calculateEach(left: BoundValues, right: BoundValues, rows: RowRange): void {
    const { ints: result, valid, operator } = this;
    for (let row = rows.from; row < rows.until; row++) {
      if (valid !== undefined && valid[row] === 0) continue;
      const a = (left.base + row) * 2;
      const b = (right.base + row) * 2;
      const x = left.ints[a + 1]! * HIGH + (left.ints[a]! >>> 0);
      const y = right.ints[b + 1]! * HIGH + (right.ints[b]! >>> 0);
      const found = ofIntegers(operator, x, y);
      const largest = Math.max(Math.abs(x), Math.abs(y), Math.abs(found));
      if (largest >= EXACT_MAX) this.#calculateExactly(bigintAt(left, a), bigintAt(right, b), row);
      else {
        const high = Math.floor(found / HIGH);
        result[row * 2] = found - high * HIGH;
        result[row * 2 + 1] = high;
      }
    }
  }

  #calculateExactly(x: bigint, y: bigint, row: number): void {
    const { operator } = this;
    const { name, of } = OPERATIONS[operator];
    const found = of(x, y);
    if (BigInt.asIntN(64, found) !== found) {
      throw new RunFailure('user', `bigint ${name} overflow: ${x} ${operator} ${y}`);
    }
    this.ints[row * 2] = Number(BigInt.asIntN(32, found));
    this.ints[row * 2 + 1] = Number(found >> 32n);
  }
}

function ofIntegers(operator: Arithmetic, x: number, y: number): number {
  if (operator === '*') return x * y;
  if (operator === '+') return x + y;
  if (operator === '-') return x - y;
  return operator === '%' ? x % y : (x - (x % y)) / y;
}

/** A function of two doubles: atan2, pow, greatest or least. */
class AppliedToPair<R extends RowRange> extends OfOperands<PairFunction, R> {
  protected calculate(left: BoundValues, right: BoundValues, { from, until }: RowRange): void {
    const { doubles: x, base: a } = left;
    const { doubles: y, base: b } = right;
    const { doubles: result, valid, operator } = this;
    if (operator === 'atan2' || operator === 'pow') {
      const of = Math[operator];
      for (let row = from; row < until; row++) result[row] = of(x[a + row]!, y[b + row]!);
      return;
    }
    const sign = operator === 'greatest' ? 1 : -1;
    for (let row = from; row < until; row++) {
      const first = x[(a + row) | 0]!;
      const second = y[(b + row) | 0]!;
      // Of 0 and -0, SQL returns the first.
      const isSecond = sign * second > sign * first;
      result[row] = isSecond ? second : first;
      const hasNaN = Number.isNaN(first) || Number.isNaN(second);
      if (hasNaN && valid?.[row] !== 0)
        throw new RunFailure('user', `Invalid argument to ${operator}(): NaN`);
    }
  }
}

/** `greatest` or `least` of two 64-bit integers. */
class IntegerExtreme<R extends RowRange> extends OfOperands<PairFunction, R> {
  protected calculate(left: BoundValues, right: BoundValues, { from, until }: RowRange): void {
    const [{ ints: x }, { ints: y }, { ints: result }] = [left, right, this];
    const sign = this.operator === 'greatest' ? 1 : -1;
    for (let row = from; row < until; row++) {
      const a = (left.base + row) * 2;
      const b = (right.base + row) * 2;
      const isSecond = sign * (y[b + 1]! - x[a + 1]! || (y[b]! >>> 0) - (x[a]! >>> 0)) > 0;
      result[row * 2] = isSecond ? y[b]! : x[a]!;
      result[row * 2 + 1] = isSecond ? y[b + 1]! : x[a + 1]!;
    }
  }
}

function bigintAt({ ints }: BoundValues, at: number): bigint {
  return (BigInt(ints[at + 1]!) << 32n) | BigInt(ints[at]! >>> 0);
}

/** The base of unary operations. The result is NULL in the rows in which the operand is. */
abstract class OfOperand<R extends RowRange> extends RowCells implements ComputedValues<R> {
  protected readonly operand: ComputedValues<R>;

  constructor(operand: ComputedValues<R>) {
    super();
    this.operand = operand;
  }

  bind(rows: R): void {
    this.operand.bind(rows);
    const { isAbsent, valid } = this.operand;
    this.isAbsent = isAbsent;
    this.valid = valid;
    if (!isAbsent) this.calculate(rows);
  }

  protected abstract calculate(rows: R): void;
}

class FromBigint<R extends RowRange> extends OfOperand<R> {
  protected calculate({ from, until }: R): void {
    const { ints, base } = this.operand;
    const { doubles: result } = this;
    for (let row = from; row < until; row++) {
      const at = (base + row) * 2;
      result[row] = ints[at + 1]! * HIGH + (ints[at]! >>> 0);
    }
  }
}

class AbsoluteInteger<R extends RowRange> extends OfOperand<R> {
  protected calculate({ from, until }: R): void {
    const { ints, base } = this.operand;
    const { ints: result, valid } = this;
    for (let row = from; row < until; row++) {
      const at = (base + row) * 2;
      const low = ints[at]!;
      const high = ints[at + 1]!;
      const isNegative = high < 0;
      result[row * 2] = isNegative ? -low : low;
      result[row * 2 + 1] = isNegative ? ~high + (low === 0 ? 1 : 0) : high;
      if (low !== 0 || high !== LEAST_HIGH || (valid !== undefined && valid[row] === 0)) continue;
      const least = bigintAt(this.operand, at);
      throw new RunFailure('user', `Value ${least} is out of range for abs(bigint)`);
    }
  }
}

/** A function of one double, such as sqrt. */
class Applied<R extends RowRange> extends OfOperand<R> {
  readonly #name: NumberFunction;

  constructor(name: NumberFunction, operand: ComputedValues<R>) {
    super(operand);
    this.#name = name;
  }

  /** Each common function has its own loop, because a call through a variable is much slower. */
  protected calculate({ from, until }: R): void {
    const { doubles: result } = this;
    const { doubles: x, base } = this.operand;
    switch (this.#name) {
      case 'abs':
        for (let row = from; row < until; row++) result[row] = Math.abs(x[(base + row) | 0]!);
        break;
      case 'ceil':
        for (let row = from; row < until; row++) result[row] = Math.ceil(x[(base + row) | 0]!);
        break;
      case 'floor':
        for (let row = from; row < until; row++) result[row] = Math.floor(x[(base + row) | 0]!);
        break;
      case 'sqrt':
        for (let row = from; row < until; row++) result[row] = Math.sqrt(x[(base + row) | 0]!);
        break;
      case 'trunc':
        for (let row = from; row < until; row++) result[row] = Math.trunc(x[(base + row) | 0]!);
        break;
      case 'square':
        for (let row = from; row < until; row++)
          result[row] = x[(base + row) | 0]! * x[(base + row) | 0]!;
        break;
      case 'sin':
        for (let row = from; row < until; row++) result[row] = Math.sin(x[(base + row) | 0]!);
        break;
      case 'cos':
        for (let row = from; row < until; row++) result[row] = Math.cos(x[(base + row) | 0]!);
        break;
      case 'asin':
        for (let row = from; row < until; row++) result[row] = Math.asin(x[(base + row) | 0]!);
        break;
      default: {
        const of = Math[this.#name];
        for (let row = from; row < until; row++) result[row] = of(x[base + row]!);
      }
    }
  }
}

class Rounded<R extends RowRange> extends OfOperand<R> {
  readonly #factor: number;

  constructor(decimals: number, operand: ComputedValues<R>) {
    super(operand);
    this.#factor = 10 ** decimals;
  }

  protected calculate({ from, until }: R): void {
    const { doubles, base } = this.operand;
    const factor = this.#factor;
    const { doubles: result } = this;
    for (let row = from; row < until; row++) result[row] = rounded(doubles[base + row]!, factor);
  }
}

/**
 * Rounds half away from zero, to multiples of 1 / `factor`. A number that is too large to be scaled
 * stays as it is.
 */
function rounded(value: number, factor: number): number {
  const scaled = value * factor;
  if (!Number.isFinite(scaled)) return value;
  const whole = Math.trunc(scaled);
  const isUp = Math.abs(scaled - whole) >= 0.5;
  return (isUp ? whole + Math.sign(scaled) : whole) / factor;
}
