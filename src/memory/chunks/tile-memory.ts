/**
 * Counts all memory of one tile: its blocks in the arena, and the arrays and objects that only the
 * writer uses, which are charged to the arena so that they count against the same limit.
 */
import type { ChunkMemory, IndexMemory, SharedArena } from './arena.ts';
import { type Address, type Slabs, UNIT_BYTES, unitsFor } from './slabs.ts';

export class TileMemory implements ChunkMemory, IndexMemory {
  readonly slabs: Slabs;
  readonly #arena: SharedArena;
  /** The newest pin that is older than the tile, and so sees none of its blocks. */
  readonly #olderPin: number;
  #units = 0;
  #chargedBytes = 0;
  #isClosed = false;

  constructor(arena: SharedArena) {
    this.#arena = arena;
    this.#olderPin = arena.lastPin;
    this.slabs = arena.slabs;
  }

  /** Bytes that the tile holds. Retired blocks are not included. */
  get bytes(): number {
    return this.#units * UNIT_BYTES + this.#chargedBytes;
  }

  allocate(bytes: number): Address {
    this.#units += unitsFor(bytes);
    return this.#arena.allocate(bytes);
  }

  allocateChunk(bytes: number): Address {
    this.#units += unitsFor(bytes);
    return this.#arena.allocateChunk(bytes);
  }

  /** Accounts for a chunk that another thread has built in lent memory. */
  adoptChunk(address: Address, bytes: number): void {
    this.#units += unitsFor(bytes);
    this.#arena.adoptChunk(address, bytes);
  }

  retire(address: Address, bytes: number): void {
    this.#units -= unitsFor(bytes);
    this.#arena.retire(address, bytes, this.#olderPin);
  }

  isSeen(address: Address): boolean {
    return this.#arena.isSeen(address);
  }

  charge(bytes: number): void {
    if (this.#isClosed) return;
    this.#chargedBytes += bytes;
    this.#arena.charge(bytes);
  }

  /** Releases all charges. The garbage collector frees that memory with the tile. */
  close(): void {
    this.charge(-this.#chargedBytes);
    this.#isClosed = true;
  }
}

/** Arrays double up to this length, and then grow by a quarter, so that little of them is unused. */
const DOUBLED_LENGTH_MAX = 4096;
const LENGTH_MIN = 16;

/** The next length for an array that needs at least `length` elements. */
export function grownLength(length: number): number {
  return Math.max(LENGTH_MIN, length <= DOUBLED_LENGTH_MAX ? length * 2 : length + (length >>> 2));
}

/** Copies the array into a longer one, and charges the difference. */
export function resized<T extends Int32Array | Uint32Array | Uint8Array>(
  memory: Pick<IndexMemory, 'charge'>,
  old: T,
  length: number,
): T {
  const next = new (old.constructor as new (length: number) => T)(length);
  next.set(old);
  memory.charge(next.byteLength - old.byteLength);
  return next;
}
