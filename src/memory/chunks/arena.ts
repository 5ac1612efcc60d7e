/**
 * The allocator for the shared memory of all tiles in a process. It accounts for the memory in use,
 * and decides when a block can be reused. slabs.ts defines addresses, and free-space.ts finds free
 * blocks.
 *
 * Readers take no locks, so a replaced block may still be read. As in epoch-based reclamation,
 * `retire()` keeps it in limbo while a snapshot can see it. Each snapshot sets a numbered pin,
 * which sees the blocks that were allocated before it was set and retired afterwards:
 *
 *   pins      1       2       3       4      block a is kept for pins 2 and 3, block b for none:
 *   block a       ├───────────────┤          a chunk that is rewritten repeatedly leaves one
 *   block b               ├──┤               version per snapshot, not one per write
 *
 * This rule applies to chunks, whose addresses a snapshot has copied. A block that readers reach
 * through other blocks is kept for every pin that was set after its tile was created and before
 * the block was retired. A long statement thus keeps nothing of the tiles that come and go while it
 * runs.
 *
 * Unused memory can be lent to another thread, which fills it with the chunks of a tile
 * (lent-chunks.ts).
 *
 * Apart from that, only the writer allocates. New blocks are not zeroed; call `clear()` if they
 * must be.
 */
import { assert } from '../../base/assert.ts';
import { MEMORY_SLAB_BYTES } from '../../base/limits/store.ts';
import { FreeSpace, type Region } from './free-space.ts';
import {
  type Address,
  byteOf,
  CLASS_UNITS,
  classOf,
  type Slabs,
  slabOf,
  UNIT_BYTES,
  unitsFor,
} from './slabs.ts';

interface RetiredBlock {
  readonly address: Address;
  readonly sizeClass: number;
  readonly afterPin: number;
  readonly onRelease: (sizeClass: number) => void;
}

/** Blocks in limbo that the same pin sees. */
interface Limbo {
  readonly blocks: RetiredBlock[];
  /** The smallest of their `afterPin`. */
  afterPin: number;
}

/** Frees retired blocks once no pin sees them. */
class Reclaimer {
  readonly space = new FreeSpace();
  #lastPin = 0;
  /** Numbers of the pins that are set, ascending. */
  readonly #pins: number[] = [];
  /** Blocks in limbo, by the oldest pin that sees them. */
  readonly #limbo = new Map<number, Limbo>();
  /**
   * For each chunk that some pins do not see, the newest of those pins. It is negative once the
   * chunk is retired. Addresses are in ascending order of these pins.
   */
  readonly #unseenBy = new Map<Address, number>();

  /** Marks the block as a chunk: only snapshots that have copied its address can find it. */
  markAsChunk(address: Address): void {
    if (this.#pins.length === 0) return;
    // While series grow, the same address is allocated and retired thousands of times. Deleting and
    // re-adding it each time would degrade the Map, which retains the slots of deleted entries.
    if (this.#unseenBy.get(address) !== -this.#lastPin) this.#unseenBy.delete(address);
    this.#unseenBy.set(address, this.#lastPin);
  }

  retire(block: Omit<RetiredBlock, 'afterPin'>, olderPin: number): void {
    const { address, sizeClass, onRelease } = block;
    const unseenBy = Math.max(0, this.#unseenBy.get(address) ?? 0);
    if (unseenBy > 0) this.#unseenBy.set(address, -unseenBy);
    const retired = { address, sizeClass, onRelease, afterPin: this.#lastPin };
    this.#keep(retired, Math.max(unseenBy, olderPin));
  }

  get lastPin(): number {
    return this.#lastPin;
  }

  get isPinned(): boolean {
    return this.#pins.length > 0;
  }

  isSeen(address: Address): boolean {
    const newest = this.#pins.at(-1);
    return newest !== undefined && newest > (this.#unseenBy.get(address) ?? 0);
  }

  pin(): number {
    this.#lastPin += 1;
    this.#pins.push(this.#lastPin);
    return this.#lastPin;
  }

  unpin(pin: number): void {
    const at = indexAbove(this.#pins, pin - 1);
    assert(this.#pins[at] === pin, `pin ${pin} was not set`);
    this.#pins.splice(at, 1);
    const limbo = this.#limbo.get(pin);
    this.#limbo.delete(pin);
    if (limbo !== undefined) this.#handOver(limbo, pin, this.#pins[at]);
    if (at > 0) return;
    const oldest = this.#pins[0] ?? Number.POSITIVE_INFINITY;
    for (const [address, unseenBy] of this.#unseenBy) {
      if (Math.abs(unseenBy) >= oldest) break;
      this.#unseenBy.delete(address);
    }
  }

  /**
   * Hands a released pin's limbo blocks over to the next pin. That pin usually sees all of them, so
   * they move in bulk: a statement snapshots dozens of tiles while thousands of blocks may be in
   * limbo.
   */
  #handOver(limbo: Limbo, pin: number, next: number | undefined): void {
    if (next === undefined || next > limbo.afterPin) {
      for (const block of limbo.blocks) this.#keep(block, pin);
      return;
    }
    const kept = this.#limbo.get(next) ?? { blocks: [], afterPin: limbo.afterPin };
    const [more, fewer] = kept.blocks.length > limbo.blocks.length ? [kept, limbo] : [limbo, kept];
    for (const block of fewer.blocks) more.blocks.push(block);
    more.afterPin = Math.min(more.afterPin, fewer.afterPin);
    this.#limbo.set(next, more);
  }

  /**
   * Keeps the block for the oldest pin above `abovePin` that sees it. Frees it if there is none.
   */
  #keep(block: RetiredBlock, abovePin: number): void {
    const { address, sizeClass, afterPin, onRelease } = block;
    const pin = this.#pins[indexAbove(this.#pins, abovePin)];
    if (pin !== undefined && pin <= afterPin) {
      const kept = this.#limbo.get(pin);
      if (kept === undefined) this.#limbo.set(pin, { blocks: [block], afterPin });
      else {
        kept.blocks.push(block);
        kept.afterPin = Math.min(kept.afterPin, afterPin);
      }
      return;
    }
    onRelease(sizeClass);
    this.space.free(address, sizeClass);
  }
}

/** Index of the first number above the given one, in an ascending list. */
function indexAbove(numbers: readonly number[], above: number): number {
  let from = 0;
  let until = numbers.length;
  while (from < until) {
    const middle = (from + until) >>> 1;
    if (numbers[middle]! <= above) from = middle + 1;
    else until = middle;
  }
  return from;
}

export type LentMemory = readonly Region[];

/** The allocator for the chunks of a tile. */
export type ChunkMemory = Pick<SharedArena, 'slabs' | 'allocateChunk' | 'retire' | 'isSeen'>;

/** The allocator for everything else in a tile: strings, series keys and indexes. */
export type IndexMemory = Pick<SharedArena, 'slabs' | 'allocate' | 'retire' | 'charge'>;

export class SharedArena {
  readonly #blocks: Reclaimer;
  #usedUnits = 0;
  #limboUnits = 0;
  #chargedBytes = 0;
  readonly #onRelease = (sizeClass: number): void => {
    this.#usedUnits -= CLASS_UNITS[sizeClass]!;
    this.#limboUnits -= CLASS_UNITS[sizeClass]!;
  };

  /** With a neighbour, both arenas share their slabs, but each accounts for its own memory. */
  constructor(neighbour?: SharedArena) {
    this.#blocks = neighbour === undefined ? new Reclaimer() : neighbour.#blocks;
  }

  get slabs(): Slabs {
    return this.#blocks.space.slabs;
  }

  /** Bytes in blocks of this arena that are in use or in limbo, plus the charged bytes. */
  get usedBytes(): number {
    return this.#usedUnits * UNIT_BYTES + this.#chargedBytes;
  }

  /** Used bytes that are outside the slabs. */
  get chargedBytes(): number {
    return this.#chargedBytes;
  }

  /** Accounts for memory that a tile holds outside the slabs. A negative number releases it. */
  charge(bytes: number): void {
    this.#chargedBytes += bytes;
  }

  /** Bytes of replaced blocks that are only kept because snapshots can see them. */
  get limboBytes(): number {
    return this.#limboUnits * UNIT_BYTES;
  }

  /** Bytes of all slabs, which neighbours share. */
  get reservedBytes(): number {
    return this.slabs.buffers.length * MEMORY_SLAB_BYTES;
  }

  allocate(bytes: number): Address {
    const sizeClass = classOf(bytes);
    this.#usedUnits += CLASS_UNITS[sizeClass]!;
    return this.#blocks.space.take(sizeClass);
  }

  /** Allocates a block that snapshots reach only through their own copy of its address. */
  allocateChunk(bytes: number): Address {
    const address = this.allocate(bytes);
    this.#blocks.markAsChunk(address);
    return address;
  }

  /** Lends memory that only the borrower uses until it is taken back. */
  lend(bytes: number): LentMemory {
    return this.#blocks.space.lend(Math.ceil(bytes / UNIT_BYTES));
  }

  /**
   * Returns lent memory. `filledUnits` is the number of units of each region that hold chunks; none
   * by default.
   */
  takeBack(lent: LentMemory, filledUnits: readonly number[] = []): void {
    for (const [at, region] of lent.entries()) {
      this.#blocks.space.takeBack(region, filledUnits[at] ?? 0);
    }
  }

  /** Accounts for a chunk that the borrower built in lent memory. */
  adoptChunk(address: Address, bytes: number): void {
    this.#usedUnits += unitsFor(bytes);
    this.#blocks.markAsChunk(address);
  }

  /** The number of the newest pin that has been set. */
  get lastPin(): number {
    return this.#blocks.lastPin;
  }

  /**
   * `bytes` is the size that the block was allocated with. The pins up to `olderPin` are known not
   * to see it.
   */
  retire(address: Address, bytes: number, olderPin = 0): void {
    const sizeClass = classOf(bytes);
    this.#limboUnits += CLASS_UNITS[sizeClass]!;
    this.#blocks.retire({ address, sizeClass, onRelease: this.#onRelease }, olderPin);
  }

  /**
   * Whether this arena or a neighbour has readers. If so, only blocks that no reader can see may be
   * changed.
   */
  get isPinned(): boolean {
    return this.#blocks.isPinned;
  }

  /**
   * Whether a snapshot may see the block. A chunk that no snapshot sees may be changed in place.
   */
  isSeen(address: Address): boolean {
    return this.#blocks.isSeen(address);
  }

  /** Keeps all live blocks of this arena and its neighbours readable until `unpin()`. */
  pin(): number {
    return this.#blocks.pin();
  }

  unpin(pin: number): void {
    this.#blocks.unpin(pin);
  }

  clear(address: Address, bytes: number): void {
    const from = byteOf(address);
    this.slabs.u8[slabOf(address)]!.fill(0, from, from + bytes);
  }
}
