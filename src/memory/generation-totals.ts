/**
 * Totals over all generations of the memory store. Reading them costs time only for the generations
 * that have changed since the last reading, however many there are.
 */
import type { HotTile } from './tile/hot-tile.ts';

interface Counts {
  rows: number;
  series: number;
  /** Chunks that were replaced, including those of generations that have been dropped since. */
  replaced: number;
}

export class GenerationTotals {
  readonly #totals: Counts = { rows: 0, series: 0, replaced: 0 };
  /** What each generation has contributed to the totals. */
  readonly #counted = new Map<HotTile, Counts>();
  readonly #changed = new Set<HotTile>();

  get current(): Readonly<Counts> {
    for (const tile of this.#changed) {
      const { rows, replaced } = tile.chunks;
      this.#count(tile, { rows, series: tile.series.count, replaced });
    }
    this.#changed.clear();
    return this.#totals;
  }

  /** Reports that the generation may have got rows or series. */
  touch(tile: HotTile): void {
    this.#changed.add(tile);
  }

  /** Call it before the generation is dropped. */
  remove(tile: HotTile): void {
    this.#count(tile, { rows: 0, series: 0, replaced: tile.chunks.replaced });
    this.#counted.delete(tile);
    this.#changed.delete(tile);
  }

  #count(tile: HotTile, counts: Counts): void {
    const before = this.#counted.get(tile);
    this.#totals.rows += counts.rows - (before?.rows ?? 0);
    this.#totals.series += counts.series - (before?.series ?? 0);
    this.#totals.replaced += counts.replaced - (before?.replaced ?? 0);
    this.#counted.set(tile, counts);
  }
}
