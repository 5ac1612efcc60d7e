/** Sums, and bigint equivalents of Math functions. */

export function sumOf<T>(items: readonly T[], amountOf: (item: T) => number): number {
  let sum = 0;
  for (const item of items) sum += amountOf(item);
  return sum;
}

export function larger(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}

export function smaller(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}

/** Divides by a positive number, and rounds down: towards the past, also before 1970. */
export function floorDiv(value: bigint, step: bigint): bigint {
  return value / step - (value % step < 0n ? 1n : 0n);
}

/** Returns the largest multiple of a positive step that is not above the value. */
export function floorTo(value: bigint, step: bigint): bigint {
  return floorDiv(value, step) * step;
}

/** Returns the index of the first number that is not below `value`, in an ascending list. */
export function lowerBound(numbers: ArrayLike<number>, value: number): number {
  let from = 0;
  for (let until = numbers.length; from < until;) {
    const middle = (from + until) >>> 1;
    if (numbers[middle]! < value) from = middle + 1;
    else until = middle;
  }
  return from;
}
