/** The aggregations that need only a running state for each step of a group. */
import { compensated, OVERFLOW_SCALE, roundingError } from '../functions/statistics.ts';
import { ABSENT } from '../samples.ts';
import type { Evaluation } from './evaluation.ts';
import { copySamples } from './series.ts';

export interface Accumulator {
  add(values: Float64Array): void;
  result(): Float64Array;
  /** What another accumulator of the same kind can merge. */
  state(): readonly Float64Array[];
  merge(state: readonly Float64Array[]): void;
}

export const ACCUMULATORS = new Map<string, (evaluation: Evaluation) => Accumulator>([
  ['avg', (evaluation) => new Mean(evaluation)],
  ['count', (evaluation) => new Count(evaluation)],
  ['group', presence],
  ['max', (evaluation) => new Extreme(evaluation, 1)],
  ['min', (evaluation) => new Extreme(evaluation, -1)],
  ['sum', (evaluation) => new Sum(evaluation)],
]);

function presence(evaluation: Evaluation): Accumulator {
  const any = evaluation.filled();
  return {
    add: (values) => copySamples(values, any),
    state: () => [any],
    merge: ([values]) => copySamples(values!, any),
    result: () => any.map((value) => (value === ABSENT ? value : 1)),
  };
}

class Count implements Accumulator {
  readonly #counts: Float64Array;

  constructor(evaluation: Evaluation) {
    this.#counts = evaluation.filled();
  }

  add(values: Float64Array): void {
    const counts = this.#counts;
    for (let step = 0; step < values.length; step++)
      if (values[step] !== ABSENT) counts[step] = counts[step] === ABSENT ? 1 : counts[step]! + 1;
  }

  result(): Float64Array {
    return this.#counts;
  }

  state(): readonly Float64Array[] {
    return [this.#counts];
  }

  merge([added]: readonly Float64Array[]): void {
    const counts = this.#counts;
    for (let step = 0; step < counts.length; step++) {
      const count = added![step]!;
      if (count !== ABSENT) counts[step] = counts[step] === ABSENT ? count : counts[step]! + count;
    }
  }
}

class Sum implements Accumulator {
  readonly #sums: Float64Array;
  readonly #errors: Float64Array;

  constructor(evaluation: Evaluation) {
    this.#sums = evaluation.filled();
    this.#errors = evaluation.filled(0);
  }

  add(values: Float64Array, scale = 1): void {
    const sums = this.#sums;
    const errors = this.#errors;
    // An imported number would be loaded and unboxed in each round.
    const absent = +ABSENT;
    for (let step = 0; step < values.length; step++) {
      if (values[step] === absent) continue;
      const value = values[step]! * scale;
      const before = sums[step] === absent ? 0 : sums[step]!;
      sums[step] = before + value;
      errors[step]! += roundingError(before, value, before + value);
    }
  }

  result(): Float64Array {
    const sums = this.#sums;
    for (let step = 0; step < sums.length; step++)
      if (sums[step] !== ABSENT) sums[step] = compensated(sums[step]!, this.#errors[step]!);
    return sums;
  }

  state(): readonly Float64Array[] {
    return [this.#sums, this.#errors];
  }

  merge([sums, errors]: readonly Float64Array[]): void {
    this.add(sums!);
    for (let step = 0; step < sums!.length; step++) this.#errors[step]! += errors![step]!;
  }
}

/** A sum of fewer than 2^32 smaller values than this cannot overflow. */
const HUGE = 1e290;

class Mean implements Accumulator {
  readonly #evaluation: Evaluation;
  readonly #count: Count;
  readonly #sum: Sum;
  /** Replaces the sum where that overflows. It is kept from the first huge value on. */
  #scaled: Sum | undefined;

  constructor(evaluation: Evaluation) {
    this.#evaluation = evaluation;
    this.#count = new Count(evaluation);
    this.#sum = new Sum(evaluation);
  }

  add(values: Float64Array): void {
    if (this.#scaled || hasHugeValue(values)) this.#scaledSum().add(values, OVERFLOW_SCALE);
    this.#count.add(values);
    this.#sum.add(values);
  }

  result(): Float64Array {
    const [counts, sums] = [this.#count.result(), this.#sum.result()];
    const scaled = this.#scaled?.result();
    for (let step = 0; step < sums.length; step++) {
      if (scaled && !Number.isFinite(sums[step]))
        sums[step] = scaled[step]! / counts[step]! / OVERFLOW_SCALE;
      else if (sums[step] !== ABSENT) sums[step]! /= counts[step]!;
    }
    return sums;
  }

  state(): readonly Float64Array[] {
    return [...this.#count.state(), ...this.#sum.state(), ...(this.#scaled?.state() ?? [])];
  }

  merge(state: readonly Float64Array[]): void {
    if (state.length > 3) this.#scaledSum().merge(state.slice(3));
    else this.#scaled?.add(state[1]!, OVERFLOW_SCALE);
    this.#count.merge(state);
    this.#sum.merge(state.slice(1));
  }

  /** Call it before a value is added to the plain sum, with which the scaled one begins. */
  #scaledSum(): Sum {
    if (this.#scaled === undefined) {
      this.#scaled = new Sum(this.#evaluation);
      this.#scaled.add(this.#sum.state()[0]!, OVERFLOW_SCALE);
    }
    return this.#scaled;
  }
}

function hasHugeValue(values: Float64Array): boolean {
  for (let step = 0; step < values.length; step++) if (Math.abs(values[step]!) > HUGE) return true;
  return false;
}

class Extreme implements Accumulator {
  readonly #best: Float64Array;
  readonly #sign: number;

  constructor(evaluation: Evaluation, sign: 1 | -1) {
    this.#best = evaluation.filled();
    this.#sign = sign;
  }

  add(values: Float64Array): void {
    const sign = this.#sign;
    for (let step = 0; step < values.length; step++) {
      const value = values[step]!;
      const best = this.#best[step]!;
      if (value === ABSENT) continue;
      if (best === ABSENT || sign * value > sign * best || Number.isNaN(best))
        this.#best[step] = value;
    }
  }

  result(): Float64Array {
    return this.#best;
  }

  state(): readonly Float64Array[] {
    return [this.#best];
  }

  merge([best]: readonly Float64Array[]): void {
    this.add(best!);
  }
}
