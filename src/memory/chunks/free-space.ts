/**
 * Finds free blocks in the slabs. A block comes from the free list of its size class, or else from
 * the start of the current region. When the region is used up, the next one is the first of these:
 *
 *   1. a slab without live blocks
 *   2. a large free block of another class
 *   3. a free block that results from coalescing the neighbouring free blocks of a few slabs
 *   4. a new slab
 *
 * Memory that was freed in one size class is therefore reused for the others, and the slabs stay
 * close to the memory in use when the shape of the data changes. arena.ts decides when a block is
 * free.
 */
import { assert } from '../../base/assert.ts';
import { MEMORY_SLAB_BYTES, MEMORY_SLABS_MAX } from '../../base/limits/store.ts';
import {
  type Address,
  addressOf,
  CLASS_UNITS,
  CLASSES,
  classOf,
  SLAB_UNITS,
  Slabs,
  slabOf,
  UNIT_BYTES,
} from './slabs.ts';

/** Free blocks below 64 KiB are not lent, and are split only after coalescing has been tried. */
const REGION_UNITS_MIN = 1024;
/** A slab is coalesced only after this much of it has been freed, which amortizes the work. */
const COALESCED_UNITS_MIN = SLAB_UNITS / 8;
/** Slabs that are coalesced at once. Each takes a few milliseconds at most. */
const COALESCED_SLABS_MAX = 4;

/** Consecutive units of one slab. */
export interface Region {
  readonly address: Address;
  readonly units: number;
}

export class FreeSpace {
  readonly slabs = new Slabs();
  /** For each slab, the number of units in blocks that are not free. */
  readonly #usedUnits: number[] = [];
  /** For each slab, the number of units that were freed since it was last coalesced. */
  readonly #freedUnits: number[] = [];
  /** The region in which new blocks are allocated: its slab, and its unused addresses. */
  #regionSlab = 0;
  #next: Address = 0;
  #end: Address = 0;
  readonly #free: Address[][] = Array.from({ length: CLASSES }, () => []);

  constructor() {
    // Address 0 is the null address.
    this.#startRegion({ address: addressOf(this.#newSlab(), 1), units: SLAB_UNITS - 1 });
  }

  take(sizeClass: number): Address {
    const address = this.#free[sizeClass]!.pop() ?? this.#bumpAllocate(CLASS_UNITS[sizeClass]!);
    this.#usedUnits[slabOf(address)]! += CLASS_UNITS[sizeClass]!;
    return address;
  }

  free(address: Address, sizeClass: number): void {
    this.#usedUnits[slabOf(address)]! -= CLASS_UNITS[sizeClass]!;
    this.#freedUnits[slabOf(address)]! += CLASS_UNITS[sizeClass]!;
    this.#free[sizeClass]!.push(address);
  }

  /** Returns free regions that total at least `units` units. */
  lend(units: number): readonly Region[] {
    const lent: Region[] = [];
    let left = units;
    const add = (region: Region): void => {
      lent.push(region);
      this.#usedUnits[slabOf(region.address)]! += region.units;
      left -= region.units;
    };
    const unused = new Set<number>();
    for (let slab = 1; slab < this.#usedUnits.length && left > 0; slab++) {
      if (this.#usedUnits[slab] !== 0 || slab === this.#regionSlab) continue;
      unused.add(slab);
      add(wholeSlab(slab));
    }
    this.#forget(unused);
    if (left > 0) this.#coalesce();
    while (left > 0) add(this.#takeLargest(REGION_UNITS_MIN) ?? wholeSlab(this.#newSlab()));
    return lent;
  }

  /** Returns a lent region, of which the first `filledUnits` units now hold chunks. */
  takeBack({ address, units }: Region, filledUnits: number): void {
    this.#usedUnits[slabOf(address)]! -= units - filledUnits;
    this.#recycle(address + filledUnits, address + units);
  }

  #bumpAllocate(units: number): Address {
    if (units > this.#end - this.#next) this.#startRegion(this.#nextRegion(units));
    const address = this.#next;
    this.#next += units;
    return address;
  }

  #nextRegion(units: number): Region {
    this.#recycle(this.#next, this.#end);
    // The largest blocks do not fit in the first slab, because address 0 is reserved in it.
    const unused = this.#usedUnits.indexOf(0, 1);
    if (unused >= 0) {
      this.#forget(new Set([unused]));
      return wholeSlab(unused);
    }
    const large = this.#takeLargest(Math.max(units, REGION_UNITS_MIN));
    if (large !== undefined) return large;
    this.#coalesce();
    return this.#takeLargest(units) ?? wholeSlab(this.#newSlab());
  }

  /** Removes the largest block from the free lists, unless it has fewer units than this. */
  #takeLargest(unitsMin: number): Region | undefined {
    for (let sizeClass = CLASSES - 1; sizeClass >= 0; sizeClass--) {
      const units = CLASS_UNITS[sizeClass]!;
      if (units < unitsMin) break;
      const address = this.#free[sizeClass]!.pop();
      if (address !== undefined) return { address, units };
    }
    return undefined;
  }

  /** Joins neighbouring free blocks in the slabs in which the most has been freed. */
  #coalesce(): void {
    const gainOf = (slab: number): number =>
      Math.min(this.#freedUnits[slab]!, SLAB_UNITS - this.#usedUnits[slab]!);
    const chosen = [...this.#usedUnits.keys()]
      .filter((slab) => gainOf(slab) >= COALESCED_UNITS_MIN)
      .sort((a, b) => gainOf(b) - gainOf(a))
      .slice(0, COALESCED_SLABS_MAX);
    if (chosen.length === 0) return;
    // For each chosen slab, the size of the free block that starts at each unit, or 0.
    const sizes: (Int32Array | undefined)[] = this.#usedUnits.map(() => undefined);
    for (const slab of chosen) sizes[slab] = new Int32Array(SLAB_UNITS);
    for (const [sizeClass, free] of this.#free.entries()) {
      let kept = 0;
      for (const address of free) {
        const ofSlab = sizes[slabOf(address)];
        if (ofSlab === undefined) free[kept++] = address;
        else ofSlab[address % SLAB_UNITS] = CLASS_UNITS[sizeClass]!;
      }
      free.length = kept;
    }
    for (const slab of chosen) this.#recycleRuns(slab, sizes[slab]!);
  }

  #recycleRuns(slab: number, sizes: Int32Array): void {
    this.#freedUnits[slab] = 0;
    for (let unit = 0; unit < SLAB_UNITS; unit++) {
      const from = unit;
      while (unit < SLAB_UNITS && sizes[unit] !== 0) unit += sizes[unit]!;
      if (unit > from) this.#recycle(addressOf(slab, from), addressOf(slab, unit));
    }
  }

  /** Puts a range of addresses on the free lists, as the largest blocks that fit in it. */
  #recycle(from: Address, until: Address): void {
    for (let address = from; address < until;) {
      const sizeClass = largestClassIn(until - address);
      this.#free[sizeClass]!.push(address);
      address += CLASS_UNITS[sizeClass]!;
    }
  }

  /** Removes the blocks of these entirely unused slabs from the free lists. */
  #forget(slabs: ReadonlySet<number>): void {
    if (slabs.size === 0) return;
    for (const [sizeClass, free] of this.#free.entries()) {
      this.#free[sizeClass] = free.filter((address) => !slabs.has(slabOf(address)));
    }
  }

  #newSlab(): number {
    const slab = this.slabs.buffers.length;
    assert(slab < MEMORY_SLABS_MAX, `the memory store needs more than ${MEMORY_SLABS_MAX} slabs`);
    this.slabs.add({ slab, buffer: new SharedArrayBuffer(MEMORY_SLAB_BYTES) });
    this.#usedUnits.push(0);
    this.#freedUnits.push(0);
    return slab;
  }

  #startRegion({ address, units }: Region): void {
    this.#regionSlab = slabOf(address);
    this.#next = address;
    this.#end = address + units;
  }
}

function wholeSlab(slab: number): Region {
  return { address: addressOf(slab, 0), units: SLAB_UNITS };
}

/** The largest class whose blocks have at most this many units. */
function largestClassIn(units: number): number {
  const sizeClass = classOf(units * UNIT_BYTES);
  return CLASS_UNITS[sizeClass] === units ? sizeClass : sizeClass - 1;
}
