/**
 * Mathematical functions. For arguments outside a function's domain DuckDB raises an error, whereas
 * the query language has NaN or an infinity.
 */
import { physicalType } from '../types.ts';
import { sameAs, scalars, sql } from './define.ts';
import { divide } from './operators.ts';
import type { FunctionOverload, SqlTextOf } from './overload.ts';
import { bound, boundBoth, INFINITY, isNumberText, NAN, raise, writtenNumber } from './sql-text.ts';

const NUMERIC = ['(integer) -> integer', '(bigint) -> bigint', '(double) -> double'];

/** NaN where the condition on `x` holds, and DuckDB's result otherwise. */
function nanWhere(condition: (x: string) => string, call: string): SqlTextOf {
  return ([a = '']) =>
    bound(a, (x) => `CASE WHEN ${condition(x)} THEN ${NAN} ELSE ${call}(${x}) END`);
}

const isInfinite = (x: string) => `isinf(${x})`;
const outsideOne = (x: string) => `abs(${x}) > 1`;

function logarithm(call: string): SqlTextOf {
  return ([a = '']) =>
    bound(
      a,
      (x) =>
        `CASE WHEN ${x} = 0 THEN -${INFINITY} WHEN ${x} < 0 THEN ${NAN} ELSE ${call}(${x}) END`,
    );
}

const round: SqlTextOf = ([x = ''], types) => (types.result.kind === 'double' ? `round(${x})` : x);

const roundTo: SqlTextOf = ([a = '', d = ''], types) => {
  if (types.result.kind !== 'double') {
    if (isNumberText(d) && !d.includes('-')) return a;
    const bits = types.result.kind === 'integer' ? 32 : 64;
    const args = [a, d, bits].map((each) => `CAST(${each} AS BIGINT)`);
    return `CAST(fn_round_integer(${args.join(', ')}) AS ${physicalType(types.result)})`;
  }
  return boundBoth(a, d, (x, places) => {
    const factor = `pow(10.0::DOUBLE, ${places})`;
    const scaled = `(round(${x} * ${factor}) / ${factor})`;
    const kept = `WHEN ${places} IS NOT NULL THEN ${x}`;
    return `CASE WHEN isfinite(${x} * ${factor}) THEN ${scaled} ${kept} END`;
  });
};

const identityForIntegers =
  (call: string): SqlTextOf =>
  ([x = ''], types) =>
    types.result.kind === 'double' ? `${call}(${x})` : x;

const sign: SqlTextOf = ([a = ''], types) => {
  const physical = physicalType(types.result);
  const cast = (x: string) => `CAST(sign(${x}) AS ${physical})`;
  if (types.result.kind !== 'double') return cast(a);
  return bound(a, (x) => `CASE WHEN isnan(${x}) THEN ${x} ELSE ${cast(x)} END`);
};

const power: SqlTextOf = ([a = '', b = '']) => {
  // A product is faster, and is rounded exactly as a kernel rounds it.
  if (Number(writtenNumber(b)) === 2) return bound(a, (x) => `(${x} * ${x})`);
  return boundBoth(a, b, (x, p) => {
    // In C, pow(1, NaN) and pow(-1, ±Infinity) are 1. In Java they are NaN.
    const isOpen = `abs(${x}) = 1 AND NOT isfinite(${p})`;
    return `CASE WHEN ${isOpen} THEN ${NAN} ELSE pow(${x}, ${p}) END`;
  });
};

const modulo: readonly FunctionOverload[] = scalars({
  mod: {
    signatures: ['(integer, integer) -> integer', '(bigint, bigint) -> bigint'],
    doc: 'The remainder, with the sign of the dividend.',
    example: 'mod(7, 3) → 1',
    errors: ['Division by zero'],
    lower: sql(divide('%')),
  },
  'mod(double, double) -> double': {
    doc: 'The remainder, with the sign of the dividend.',
    lower: sql(([a, b]) => `(${a} % ${b})`),
  },
});

function randomBelow(): readonly FunctionOverload[] {
  return scalars({
    'random, rand': {
      signatures: ['(integer) -> integer', '(bigint) -> bigint'],
      doc: 'A random whole number that is at least 0 and less than n.',
      errors: ['bound must be positive'],
      volatility: 'volatile',
      lower: sql(([a = ''], types) => {
        const physical = physicalType(types.result);
        const failure = raise('bound must be positive', physical);
        return bound(
          a,
          (n) =>
            `CASE WHEN ${n} <= 0 THEN ${failure} ELSE CAST(floor(random() * ${n}) AS ${physical}) END`,
        );
      }),
    },
  });
}

const rounding = scalars({
  abs: {
    signatures: NUMERIC,
    doc: 'The absolute value.',
    example: 'abs(-3.5) → 3.5',
    errors: ['Value -2147483648 is out of range for abs(integer)'],
    lower: sameAs('abs'),
  },
  'ceiling, ceil': {
    signatures: NUMERIC,
    doc: 'Rounds up to a whole number.',
    example: 'ceil(1.2) → 2.0',
    lower: sql(identityForIntegers('ceil')),
  },
  floor: {
    signatures: NUMERIC,
    doc: 'Rounds down to a whole number.',
    example: 'floor(-1.2) → -2.0',
    lower: sql(identityForIntegers('floor')),
  },
  round: {
    signatures: NUMERIC,
    doc: 'Rounds to a whole number, half away from zero.',
    example: 'round(-2.5) → -3.0',
    lower: sql(round),
  },
  'round(integer, integer) -> integer': {
    signatures: ['(bigint, integer) -> bigint', '(double, integer) -> double'],
    doc: 'Rounds to d decimals, half away from zero. A negative d rounds to tens, hundreds and so on.',
    errors: ['numerical overflow: x'],
    example: 'round(3.14159, 2) → 3.14',
    lower: sql(roundTo),
  },
  'truncate(double) -> double': {
    doc: 'Cuts off the fraction.',
    example: 'truncate(-2.7) → -2.0',
    lower: sameAs('trunc'),
  },
  sign: {
    signatures: NUMERIC,
    doc: 'The sign of x: -1, 0 or 1.',
    example: 'sign(-8.3) → -1.0',
    lower: sql(sign),
  },
});

const powers = scalars({
  'cbrt(double) -> double': {
    doc: 'The cube root.',
    example: 'cbrt(27) → 3.0',
  },
  'sqrt(double) -> double': {
    doc: 'The square root; NaN for a negative number.',
    example: 'sqrt(16) → 4.0',
    lower: sql(nanWhere((x) => `${x} < 0`, 'sqrt')),
  },
  'exp(double) -> double': { doc: "Euler's number to the power of x.", lower: sameAs('exp') },
  'ln(double) -> double': { doc: 'The natural logarithm.', lower: sql(logarithm('ln')) },
  'log2(double) -> double': {
    doc: 'The logarithm to base 2.',
    example: 'log2(8) → 3.0',
    lower: sql(logarithm('log2')),
  },
  'log10(double) -> double': { doc: 'The logarithm to base 10.', lower: sql(logarithm('log10')) },
  'power, pow(double, double) -> double': {
    doc: 'x to the power of p.',
    example: 'pow(2, 3) → 8.0',
    lower: sql(power),
  },
});

const ofAngle = (name: string) => ({
  doc: `The ${name} of an angle in radians.`,
  lower: sql(nanWhere(isInfinite, name)),
});
const angleOf = (name: string) => ({
  doc: `The ${name}, in radians; NaN outside of [-1, 1].`,
  lower: sql(nanWhere(outsideOne, name)),
});
const ofNumber = (name: string) => ({ doc: `The ${name} of x.`, lower: sameAs(name) });

const trigonometric = scalars({
  'sin(double) -> double': ofAngle('sin'),
  'cos(double) -> double': ofAngle('cos'),
  'tan(double) -> double': ofAngle('tan'),
  'asin(double) -> double': angleOf('asin'),
  'acos(double) -> double': angleOf('acos'),
  'atan(double) -> double': ofNumber('atan'),
  'cosh(double) -> double': ofNumber('cosh'),
  'tanh(double) -> double': ofNumber('tanh'),
  'degrees(double) -> double': ofNumber('degrees'),
  'radians(double) -> double': ofNumber('radians'),
  'atan2(double, double) -> double': {
    doc: 'The angle of the point (x, y), given as y, x.',
    example: 'atan2(1, 1) → 0.7853981633974483',
    lower: sameAs('atan2'),
  },
});

const constants = scalars({
  'pi() -> double': { doc: 'The number π.', lower: sameAs('pi') },
  'e() -> double': { doc: "Euler's number.", lower: sql(() => '2.718281828459045::DOUBLE') },
  'infinity() -> double': { doc: 'Positive infinity.', lower: sql(() => INFINITY) },
  'nan() -> double': { doc: 'Not a number.', lower: sql(() => NAN) },
});

const tests = scalars({
  'is_finite(double) -> boolean': {
    doc: 'Whether x is neither infinite nor NaN.',
    lower: sameAs('isfinite'),
  },
  'is_infinite(double) -> boolean': { doc: 'Whether x is infinite.', lower: sameAs('isinf') },
  'is_nan(double) -> boolean': { doc: 'Whether x is NaN.', lower: sameAs('isnan') },
});

const bases = scalars({
  'from_base(varchar, bigint) -> bigint': {
    doc: 'Reads a number written in base 2 to 36.',
    example: "from_base('ff', 16) → 255",
    errors: ['Radix must be between 2 and 36', 'Not a valid base-R number: s'],
  },
  'to_base(bigint, bigint) -> varchar': {
    doc: 'Writes a number in base 2 to 36.',
    example: 'to_base(255, 16) → ff',
    errors: ['Radix must be between 2 and 36'],
  },
  'random, rand() -> double': {
    doc: 'A random number that is at least 0 and less than 1, and differs from row to row.',
    volatility: 'volatile',
    lower: sameAs('random'),
  },
});

export const mathFunctions: readonly FunctionOverload[] = [
  ...rounding,
  ...powers,
  ...trigonometric,
  ...constants,
  ...tests,
  ...bases,
  ...modulo,
  ...randomBelow(),
];

/** Bitwise functions on bigints in two's complement. */
export const bitwiseFunctions: readonly FunctionOverload[] = scalars({
  'bit_count(bigint, bigint) -> bigint': {
    doc: 'Counts the set bits of x seen as a signed integer of that many bits.',
    example: 'bit_count(19, 8) → 3',
    errors: [
      'Bits specified in bit_count must be between 2 and 64, got N',
      'Number must be representable with the bits specified. X can not be represented with N bits',
    ],
  },
  'bitwise_and(bigint, bigint) -> bigint': {
    doc: 'Bitwise AND.',
    example: 'bitwise_and(12, 7) → 4',
    lower: sql(([a, b]) => `(${a} & ${b})`),
  },
  'bitwise_or(bigint, bigint) -> bigint': {
    doc: 'Bitwise OR.',
    example: 'bitwise_or(12, 7) → 15',
    lower: sql(([a, b]) => `(${a} | ${b})`),
  },
  'bitwise_xor(bigint, bigint) -> bigint': {
    doc: 'Bitwise exclusive OR.',
    example: 'bitwise_xor(12, 7) → 11',
    lower: sql(([a, b]) => `xor(${a}, ${b})`),
  },
  'bitwise_not(bigint) -> bigint': {
    doc: 'Bitwise NOT.',
    example: 'bitwise_not(12) → -13',
    lower: sql(([a]) => `(~${a})`),
  },
});
