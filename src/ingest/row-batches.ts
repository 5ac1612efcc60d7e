/**
 * The rows of one request for the memory store, in one batch for each generation. Nearly always
 * there is only one. The object is reused.
 */
import type { GenerationId } from '../base/brand.ts';
import { WriteBatch } from '../memory/api.ts';
import type { Tile } from '../tiles/api.ts';

interface RowBatch {
  /** The tile as it was when the rows were routed. */
  tile: Tile;
  generation: GenerationId;
  readonly batch: WriteBatch;
}

/** Writes to more local tiles than this are rare, so further batches are not kept for reuse. */
const KEPT_MAX = 4;
const FEW_ROWS = 8;

export class RowBatches {
  readonly #batches: RowBatch[] = [];
  #count = 0;

  /** The batch of the tile's active generation, which is created if there is none yet. */
  of(tile: Tile, generation: GenerationId): WriteBatch {
    for (let i = this.#count - 1; i >= 0; i--) {
      const existing = this.#batches[i]!;
      if (existing.generation === generation) return existing.batch;
    }
    const entry = this.#batches[this.#count] ?? { tile, generation, batch: this.#newBatch() };
    this.#batches[this.#count] = entry;
    this.#count += 1;
    entry.tile = tile;
    entry.generation = generation;
    entry.batch.clear();
    return entry.batch;
  }

  /** A request that is spread over hundreds of tiles has few rows for each. */
  #newBatch(): WriteBatch {
    return this.#count < KEPT_MAX ? new WriteBatch() : new WriteBatch(FEW_ROWS, FEW_ROWS);
  }

  get used(): readonly RowBatch[] {
    return this.#batches.slice(0, this.#count);
  }

  clear(): void {
    for (let i = 0; i < this.#count; i++) this.#batches[i]!.batch.clear();
    if (this.#batches.length > KEPT_MAX) this.#batches.length = KEPT_MAX;
    this.#count = 0;
  }
}
