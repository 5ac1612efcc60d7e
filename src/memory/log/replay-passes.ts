/**
 * Plans the multi-pass replay of a WAL that has more rows than fit in memory, by choosing the
 * generations that each pass reads.
 *
 *   WAL        a  b  a  c  b  c  d        full at c, and again at b
 *   1st pass   a  b  a  ×  b  ×  ×        the newest is deferred, and its rows are dropped
 *              └─ sealed: their memory is free
 *   2nd pass            c     c  d
 *
 * The newest generation is deferred first, because older ones are more likely to be complete. The
 * oldest generation of a pass is always read to its end, so that each pass makes progress.
 */
import type { GenerationId } from '../../base/brand.ts';

export class ReplayPasses {
  /** Generations that this pass reads; undefined when it reads all of them. */
  #selected: ReadonlySet<GenerationId> | undefined;
  readonly #started = new Set<GenerationId>();
  #deferred = new Set<GenerationId>();
  readonly #onOverflow: (() => void) | undefined;

  /** `onOverflow` is called whenever memory is full and nothing can be deferred. */
  constructor(onOverflow?: () => void) {
    this.#onOverflow = onOverflow;
  }

  /** Whether an entry of the generation has to be applied in this pass. */
  takes(generation: GenerationId): boolean {
    if (this.#deferred.has(generation)) return false;
    if (this.#selected?.has(generation) === false) return false;
    this.#started.add(generation);
    return true;
  }

  /** Whether rows of the generation are missing from memory because it was deferred. */
  isDeferred(generation: GenerationId): boolean {
    return this.#deferred.has(generation);
  }

  /**
   * Defers a generation to free memory. Returns the one whose rows must be dropped, or undefined if
   * only one is left.
   */
  deferNewest(): GenerationId | undefined {
    if (this.#started.size < 2) {
      this.#onOverflow?.();
      return undefined;
    }
    const newest = Math.max(...this.#started) as GenerationId;
    this.#started.delete(newest);
    this.#deferred.add(newest);
    return newest;
  }

  get isComplete(): boolean {
    return this.#deferred.size === 0;
  }

  /** Starts the next pass over the WAL, which reads the deferred generations. */
  next(): void {
    this.#selected = this.#deferred;
    this.#deferred = new Set();
    this.#started.clear();
  }
}
