/**
 * Estimates how many distinct series have lately been added to generations, from a sample of their
 * hashes.
 */
const PERIOD_MS = 600_000;
const SAMPLED_ONE_IN = 256;

export class RecentSeries {
  /** The last period of each sampled hash. */
  readonly #periods = new Map<number, number>();
  readonly #elapsedMs: () => number;
  #period = 0;

  constructor(elapsedMs: () => number) {
    this.#elapsedMs = elapsedMs;
  }

  add(hash: number): void {
    if (hash % SAMPLED_ONE_IN === 0) this.#periods.set(hash, this.#advance());
  }

  get count(): number {
    this.#advance();
    return this.#periods.size * SAMPLED_ONE_IN;
  }

  #advance(): number {
    const period = Math.floor(this.#elapsedMs() / PERIOD_MS);
    if (period !== this.#period)
      for (const [hash, last] of this.#periods) if (last < period - 1) this.#periods.delete(hash);
    this.#period = period;
    return period;
  }
}
