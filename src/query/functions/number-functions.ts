/**
 * Functions of numbers: other bases, counting bits, cube roots, sums in order, and doubles as text.
 */

import { defineFunctions } from './define-functions.ts';
import { losesDigits } from './exact-digits.ts';
import { formatDouble } from './format-double.ts';

function checkRadix(radix: bigint): number {
  if (radix < 2n || radix > 36n) throw new Error('Radix must be between 2 and 36');
  return Number(radix);
}

function fromBase(text: string, radix: bigint): bigint {
  const base = BigInt(checkRadix(radix));
  const bad = () => new Error(`Not a valid base-${radix} number: ${text}`);
  const parts = /^([+-]?)([0-9a-z]+)$/i.exec(text);
  if (!parts) throw bad();
  let value = 0n;
  for (const digit of parts[2] ?? '') {
    const amount = Number.parseInt(digit, 36);
    if (amount >= Number(base)) throw bad();
    value = value * base + BigInt(amount);
    if (value > 2n ** 63n) throw bad();
  }
  const signed = parts[1] === '-' ? -value : value;
  if (signed > 2n ** 63n - 1n) throw bad();
  return signed;
}

/** The largest power of ten that a bigint holds. */
const DIGITS_MAX = 18n;

/** Rounds half away from zero. `bits` is the width of the type, which the result has to fit. */
function roundInteger(value: bigint, decimals: bigint, bits: bigint): bigint {
  if (decimals >= 0n) return value;
  const overflow = () => new Error(`numerical overflow: ${value}`);
  if (-decimals > DIGITS_MAX) throw overflow();
  const factor = 10n ** -decimals;
  const half = value < 0n ? -factor / 2n : factor / 2n;
  const rounded = ((value + half) / factor) * factor;
  if (BigInt.asIntN(Number(bits), rounded) !== rounded) throw overflow();
  return rounded;
}

function bitCount(value: bigint, bits: bigint): bigint {
  if (bits < 2n || bits > 64n) {
    throw new Error(`Bits specified in bit_count must be between 2 and 64, got ${bits}`);
  }
  const half = 1n << (bits - 1n);
  if (value < -half || value >= half) {
    throw new Error(
      'Number must be representable with the bits specified. ' +
        `${value} can not be represented with ${bits} bits`,
    );
  }
  let count = 0n;
  for (let rest = BigInt.asUintN(Number(bits), value); rest > 0n; rest &= rest - 1n) count++;
  return count;
}

/** Adds the addends to the start in order, as the operator + does. A NULL makes the result NULL. */
function addUp<T extends number | bigint>(add: (state: T, addend: T) => T) {
  return (start: T | null, addends: readonly (T | null)[] | null): T | null => {
    if (start === null || addends === null) return null;
    let state = start;
    for (const addend of addends) {
      if (addend === null) return null;
      state = add(state, addend);
    }
    return state;
  };
}

function addIntegers(a: number, b: number): number {
  if (((a + b) | 0) === a + b) return a + b;
  throw new Error(`integer addition overflow: ${a} + ${b}`);
}

function addBigints(a: bigint, b: bigint): bigint {
  if (BigInt.asIntN(64, a + b) === a + b) return a + b;
  throw new Error(`bigint addition overflow: ${a} + ${b}`);
}

export const numberFunctions = defineFunctions({
  'fn_add_up(integer?, integer[]?) -> integer': addUp(addIntegers),
  'fn_add_up(bigint?, bigint[]?) -> bigint': addUp(addBigints),
  'fn_add_up(double?, double[]?) -> double': addUp((a: number, b: number) => a + b),
  'fn_cbrt(double) -> double': Math.cbrt,
  'fn_from_base(varchar, bigint) -> bigint': fromBase,
  'fn_to_base(bigint, bigint) -> varchar': (value, radix) => value.toString(checkRadix(radix)),
  'fn_bit_count(bigint, bigint) -> bigint': bitCount,
  'fn_round_integer(bigint, bigint, bigint) -> bigint': roundInteger,
  'fn_loses_digits(varchar, bigint) -> boolean': (text, scale) => losesDigits(text, Number(scale)),
  'fn_double_text(double) -> varchar': formatDouble,
});
