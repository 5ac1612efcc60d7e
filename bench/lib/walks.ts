/**
 * Generates deterministic values. Integer random walks, which stay constant or move by one,
 * resemble real metrics. Random doubles are the worst case for compression.
 */
const STEPS = [-1, 0, 0, 0, 1] as const;
const START = 50;

export class Walks {
  readonly #values: Float64Array;
  readonly #noise = new Noise(1);

  constructor(count: number) {
    this.#values = new Float64Array(count).fill(START);
  }

  /** Advances the given walk by one step and returns its value. */
  next(walk: number): number {
    const step = STEPS[this.#noise.next() % STEPS.length] ?? 0;
    const value = (this.#values[walk] ?? START) + step;
    this.#values[walk] = value;
    return value;
  }
}

/** A xorshift generator of 32-bit integers. */
export class Noise {
  #state: number;

  constructor(seed: number) {
    this.#state = seed;
  }

  next(): number {
    let state = this.#state;
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    this.#state = state;
    return state >>> 0;
  }

  /** A number from 0 to 100 whose fraction uses all 52 bits. */
  nextDouble(): number {
    return ((this.next() * 2 ** 20 + (this.next() >>> 12)) / 2 ** 52) * 100;
  }
}
