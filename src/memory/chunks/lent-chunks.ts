/**
 * Memory lent to a worker thread, which builds the chunks of a tile in it. The chunks then need no
 * copying when the tile is published to all threads:
 *
 *     writer ── lend() ──► free regions of slabs ──► chunks, allocated in sequence ─┐
 *            ◄── takeBack() ── the number of filled units in each region ───────────┘
 */
import { assert } from '../../base/assert.ts';
import type { ChunkMemory, LentMemory } from './arena.ts';
import { type Address, type Slabs, unitsFor } from './slabs.ts';

export class LentChunks implements ChunkMemory {
  readonly slabs: Slabs;
  /** The number of filled units in each lent region. */
  readonly filledUnits: number[];
  readonly #lent: LentMemory;
  #current = 0;

  constructor(slabs: Slabs, lent: LentMemory) {
    this.slabs = slabs;
    this.#lent = lent;
    this.filledUnits = lent.map(() => 0);
  }

  /** Whether blocks of these sizes fit when they are allocated in this order. */
  hasCapacity(sizes: Iterable<number>): boolean {
    let [piece, filled] = [0, 0];
    for (const bytes of sizes) {
      const units = unitsFor(bytes);
      while (filled + units > this.#unitsIn(piece)) {
        [piece, filled] = [piece + 1, 0];
        if (piece === this.#lent.length) return false;
      }
      filled += units;
    }
    return true;
  }

  allocateChunk(bytes: number): Address {
    const units = unitsFor(bytes);
    while (this.filledUnits[this.#current]! + units > this.#unitsIn(this.#current)) {
      this.#current += 1;
      assert(this.#current < this.#lent.length, 'the lent memory has room for the block');
    }
    const address = this.#lent[this.#current]!.address + this.filledUnits[this.#current]!;
    this.filledUnits[this.#current]! += units;
    return address;
  }

  /** Does nothing: lent memory is returned as a whole. */
  retire(): void {}

  isSeen(): boolean {
    return false;
  }

  #unitsIn(piece: number): number {
    return this.#lent[piece]!.units;
  }
}
