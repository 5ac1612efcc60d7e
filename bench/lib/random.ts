/** A seeded, deterministic source of random choices. */
import { Noise } from './walks.ts';

export class Random {
  readonly #noise: Noise;

  constructor(seed: number) {
    // Xorshift needs a non-zero seed, and its first outputs are similar for adjacent seeds.
    this.#noise = new Noise(Math.imul(seed + 1, 0x9e3779b1) || 1);
    for (let skipped = 0; skipped < 8; skipped++) this.#noise.next();
  }

  /** Returns a number in [0, 1). */
  next(): number {
    return this.#noise.next() / 2 ** 32;
  }

  /** Returns an integer between `from` and `to`, inclusive. */
  whole(from: number, to: number): number {
    return from + Math.floor(this.next() * (to - from + 1));
  }

  /** Returns a log-uniform integer: 5 to 50 is as likely as 50 to 500. */
  magnitude(from: number, to: number): number {
    return Math.round(from * (to / from) ** this.next());
  }

  chance(share: number): boolean {
    return this.next() < share;
  }

  of<T>(choices: readonly T[]): T {
    return choices[Math.floor(this.next() * choices.length)] as T;
  }

  /** Samples `count` choices without replacement, preserving their order. */
  some<T>(choices: readonly T[], count: number): readonly T[] {
    const left = [...choices.keys()];
    const taken = Array.from({ length: Math.min(count, left.length) }, () => {
      return left.splice(Math.floor(this.next() * left.length), 1)[0] as number;
    });
    return taken.sort((a, b) => a - b).map((at) => choices[at] as T);
  }
}
