/**
 * The slab allocator for the shared memory of all tiles in a process.
 *
 *   slab 0 (16 MiB SharedArrayBuffer)     slab 1                      …
 *   ┌────┬──────┬──────────┬─────────┐    ┌──────┬─ ─ ─ ─ ─ ─ ─ ─┐
 *   │null│ block│ block    │ block   │    │ block│ not yet used  │
 *   └────┴──────┴──────────┴─────────┘    └──────┴─ ─ ─ ─ ─ ─ ─ ─┘
 *
 * An address is the offset of a block in 64-byte units across all slabs: `slab = address >>> 18`,
 * `unit = address & (2^18 − 1)`. It is below 2^31, so it fits an Int32Array. Address 0 is never
 * allocated and serves as the null address.
 *
 * Blocks have size classes (four steps per power of two, so at most a quarter is lost to rounding),
 * each with a free list. Blocks are never coalesced. A slab with no live blocks is reused from its
 * start before another slab is allocated.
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
 * through other blocks is kept for every pin that was set before the block was retired.
 *
 * Unused memory can be lent to another thread, which fills it with the chunks of a tile
 * (lent-chunks.ts).
 *
 * Apart from that, only the writer allocates. Each reader has its own `Slabs`, a set of views over
 * the same buffers, which a `SlabFeed` keeps up to date. New blocks are not zeroed; call `clear()`
 * if they must be.
 */
import { assert } from '../../base/assert.ts';
import { MEMORY_SLAB_BYTES, MEMORY_SLABS_MAX } from '../../base/limits/store.ts';

export const UNIT_BYTES = 64;
export const SLAB_UNITS = MEMORY_SLAB_BYTES / UNIT_BYTES;
const SLAB_SHIFT = 18;
const UNIT_MASK = SLAB_UNITS - 1;
/** There are four size classes per doubling, from one unit to a whole slab. */
const CLASSES = 4 * (SLAB_SHIFT + 1);
/** Less than 64 KiB at the end of a slab is not lent. */
const LENT_UNITS_MIN = 1024;

export type Address = number;

/** The address of the block that begins at this unit of the slab. */
export function addressOf(slab: number, unit: number): Address {
  return slab * SLAB_UNITS + unit;
}

export interface SlabHandle {
  readonly slab: number;
  readonly buffer: SharedArrayBuffer;
}

export function slabOf(address: Address): number {
  return address >>> SLAB_SHIFT;
}

/** Byte offset of a block within its slab. */
export function byteOf(address: Address): number {
  return (address & UNIT_MASK) * UNIT_BYTES;
}

/** Slabs by number, under the typed-array views that readers and the writer use. */
export class Slabs {
  readonly i32: Int32Array[] = [];
  readonly f64: Float64Array[] = [];
  readonly u8: Uint8Array[] = [];
  readonly buffers: SharedArrayBuffer[] = [];

  add(handle: SlabHandle): void {
    if (this.buffers[handle.slab] !== undefined) return;
    assert(handle.slab === this.buffers.length, `slab ${handle.slab} came out of order`);
    this.buffers.push(handle.buffer);
    this.i32.push(new Int32Array(handle.buffer));
    this.f64.push(new Float64Array(handle.buffer));
    this.u8.push(new Uint8Array(handle.buffer));
  }
}

/** Tracks which slabs a receiver has been sent. Send `take()` with every snapshot posted to it. */
export class SlabFeed {
  readonly #slabs: Slabs;
  #sent = 0;

  constructor(slabs: Slabs) {
    this.#slabs = slabs;
  }

  take(): SlabHandle[] {
    const handles: SlabHandle[] = [];
    for (; this.#sent < this.#slabs.buffers.length; this.#sent++) {
      handles.push({ slab: this.#sent, buffer: this.#slabs.buffers[this.#sent]! });
    }
    return handles;
  }
}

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

/** The slabs and their free lists. */
class FreeBlocks {
  readonly slabs = new Slabs();
  /** For each slab, the number of units in blocks that are in use or in limbo. */
  readonly #usedUnits: number[] = [];
  /** The slab in which new blocks are allocated, and its first unit that was never used. */
  #slab = 0;
  #nextUnit = 0;
  /**
   * For slabs that have been lent, the first unit that was never used. The rest is reserved for
   * later loans: other blocks there would outlive the chunks and prevent lending the slab again.
   */
  readonly #lentEnds = new Map<number, number>();
  readonly #free: Address[][] = Array.from({ length: CLASSES }, () => []);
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

  constructor() {
    this.#startIn(this.#newSlab());
    this.#nextUnit = 1;
  }

  take(sizeClass: number): Address {
    const address = this.#free[sizeClass]!.pop() ?? this.#bumpAllocate(CLASS_UNITS[sizeClass]!);
    this.#usedUnits[slabOf(address)]! += CLASS_UNITS[sizeClass]!;
    return address;
  }

  /** Marks the block as a chunk: only snapshots that have copied its address can find it. */
  markAsChunk(address: Address): void {
    if (this.#pins.length === 0) return;
    // While series grow, the same address is allocated and retired thousands of times. Deleting and
    // re-adding it each time would degrade the Map, which retains the slots of deleted entries.
    if (this.#unseenBy.get(address) !== -this.#lastPin) this.#unseenBy.delete(address);
    this.#unseenBy.set(address, this.#lastPin);
  }

  retire(block: Omit<RetiredBlock, 'afterPin'>): void {
    const unseenBy = Math.max(0, this.#unseenBy.get(block.address) ?? 0);
    if (unseenBy > 0) this.#unseenBy.set(block.address, -unseenBy);
    this.#keep({ ...block, afterPin: this.#lastPin }, unseenBy);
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
    this.#usedUnits[slabOf(address)]! -= CLASS_UNITS[sizeClass]!;
    this.#free[sizeClass]!.push(address);
  }

  /** Returns the start addresses of free slab tails that total at least `units` units. */
  lend(units: number): readonly Address[] {
    const lent: Address[] = [];
    let left = units;
    const add = (slab: number, unit: number): void => {
      lent.push(addressOf(slab, unit));
      this.#usedUnits[slab]! += SLAB_UNITS - unit;
      left -= SLAB_UNITS - unit;
    };
    for (const [slab, unit] of this.#lentEnds) {
      if (left <= 0) break;
      this.#lentEnds.delete(slab);
      add(slab, unit);
    }
    const unused = new Set<number>();
    for (let slab = 1; slab < this.#usedUnits.length && left > 0; slab++) {
      if (this.#usedUnits[slab] !== 0 || slab === this.#slab) continue;
      unused.add(slab);
      add(slab, 0);
    }
    this.#forget(unused);
    while (left > 0) add(this.#newSlab(), 0);
    return lent;
  }

  /** Returns a lent region, of which the first `filledUnits` units now hold chunks. */
  takeBack(address: Address, filledUnits: number): void {
    const slab = slabOf(address);
    const end = (address & UNIT_MASK) + filledUnits;
    this.#usedUnits[slab]! -= SLAB_UNITS - end;
    if (this.#usedUnits[slab]! > 0 && SLAB_UNITS - end >= LENT_UNITS_MIN) {
      this.#lentEnds.set(slab, end);
    }
  }

  #bumpAllocate(units: number): Address {
    if (units > SLAB_UNITS - this.#nextUnit) {
      this.#recycleTail();
      // The largest blocks do not fit in the first slab, because address 0 is reserved in it.
      const unused = this.#usedUnits.indexOf(0, 1);
      if (unused >= 0) this.#forget(new Set([unused]));
      this.#startIn(unused < 0 ? this.#newSlab() : unused);
    }
    const address = addressOf(this.#slab, this.#nextUnit);
    this.#nextUnit += units;
    return address;
  }

  /** Puts the end of a slab, too short for the next block, on the free lists of smaller classes. */
  #recycleTail(): void {
    let sizeClass = CLASSES - 1;
    for (let unit = this.#nextUnit; unit < SLAB_UNITS; unit += CLASS_UNITS[sizeClass]!) {
      while (CLASS_UNITS[sizeClass]! > SLAB_UNITS - unit) sizeClass -= 1;
      this.#free[sizeClass]!.push(addressOf(this.#slab, unit));
    }
  }

  /** Removes the blocks of these entirely unused slabs from the free lists. */
  #forget(slabs: ReadonlySet<number>): void {
    if (slabs.size === 0) return;
    for (const slab of slabs) this.#lentEnds.delete(slab);
    for (const [sizeClass, free] of this.#free.entries()) {
      this.#free[sizeClass] = free.filter((address) => !slabs.has(slabOf(address)));
    }
  }

  #newSlab(): number {
    const slab = this.slabs.buffers.length;
    assert(slab < MEMORY_SLABS_MAX, `the memory store needs more than ${MEMORY_SLABS_MAX} slabs`);
    this.slabs.add({ slab, buffer: new SharedArrayBuffer(MEMORY_SLAB_BYTES) });
    this.#usedUnits.push(0);
    return slab;
  }

  #startIn(slab: number): void {
    this.#slab = slab;
    this.#nextUnit = 0;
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

/** Start addresses of lent regions, each of which extends to the end of its slab. */
export type LentMemory = readonly Address[];

/** The allocator for the chunks of a tile. */
export type ChunkMemory = Pick<SharedArena, 'slabs' | 'allocateChunk' | 'retire' | 'isSeen'>;

export class SharedArena {
  readonly #blocks: FreeBlocks;
  #usedUnits = 0;
  #limboUnits = 0;
  readonly #onRelease = (sizeClass: number): void => {
    this.#usedUnits -= CLASS_UNITS[sizeClass]!;
    this.#limboUnits -= CLASS_UNITS[sizeClass]!;
  };

  /** With a neighbour, both arenas share their slabs, but each accounts for its own memory. */
  constructor(neighbour?: SharedArena) {
    this.#blocks = neighbour === undefined ? new FreeBlocks() : neighbour.#blocks;
  }

  get slabs(): Slabs {
    return this.#blocks.slabs;
  }

  /** Bytes in blocks of this arena that are in use or in limbo. */
  get usedBytes(): number {
    return this.#usedUnits * UNIT_BYTES;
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
    return this.#blocks.take(sizeClass);
  }

  /** Allocates a block that snapshots reach only through their own copy of its address. */
  allocateChunk(bytes: number): Address {
    const address = this.allocate(bytes);
    this.#blocks.markAsChunk(address);
    return address;
  }

  /** Lends memory that only the borrower uses until it is taken back. */
  lend(bytes: number): LentMemory {
    return this.#blocks.lend(Math.ceil(bytes / UNIT_BYTES));
  }

  /**
   * Returns lent memory. `filledUnits` is the number of units of each region that hold chunks; none
   * by default.
   */
  takeBack(lent: LentMemory, filledUnits: readonly number[] = []): void {
    for (const [at, address] of lent.entries()) {
      this.#blocks.takeBack(address, filledUnits[at] ?? 0);
    }
  }

  /** Accounts for a chunk that the borrower built in lent memory. */
  adoptChunk(address: Address, bytes: number): void {
    this.#usedUnits += unitsFor(bytes);
    this.#blocks.markAsChunk(address);
  }

  /** `bytes` is the size that the block was allocated with. */
  retire(address: Address, bytes: number): void {
    const sizeClass = classOf(bytes);
    this.#limboUnits += CLASS_UNITS[sizeClass]!;
    this.#blocks.retire({ address, sizeClass, onRelease: this.#onRelease });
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

/**
 * Units of each class: … 4, 5, 6, 7, 8, 10, 12, 14, 16 … The first classes repeat sizes, which does
 * no harm.
 */
const CLASS_UNITS = Int32Array.from({ length: CLASSES }, (_, sizeClass) => {
  const power = sizeClass >>> 2;
  return Math.ceil(2 ** power * (1 + (sizeClass & 3) / 4));
});

/** The number of units that a block of this size occupies. */
export function unitsFor(bytes: number): number {
  return CLASS_UNITS[classOf(bytes)]!;
}

function classOf(bytes: number): number {
  const units = Math.max(1, Math.ceil(bytes / UNIT_BYTES));
  assert(units <= SLAB_UNITS, `a block of ${bytes} bytes is larger than a slab`);
  const power = 31 - Math.clz32(units);
  for (let sizeClass = power * 4; ; sizeClass++) {
    if (CLASS_UNITS[sizeClass]! >= units) return sizeClass;
  }
}
