/**
 * Gives each distinct byte string an id, and stores it once, in shared memory. The dictionary
 * and the series table of a tile are both built on it.
 *
 *   directory ──► page of 256 entries ──► block of strings
 *
 *   entry (2 ints)   [address of the 64-byte unit that the string starts in,
 *                     length << 6 | byte within that unit]
 *
 * Strings and pages never move. A full directory is replaced by a larger one and retired, so a
 * reader keeps the directory's address as of its snapshot, and reads only the ids that existed
 * then. Strings are packed without gaps, so they are aligned if all their lengths are.
 *
 * Ids are 0, 1, 2 … unless strings are added in several groups. Each group fills its own pages and
 * blocks, so that a reader of one group touches little memory. The last page of a group has a gap.
 *
 * Only the writer can look up the id of a string. Its hash table holds no objects, and takes 11 to
 * 21 bytes per string. It grows incrementally, so that no write has to rehash millions of strings.
 */
import { copyBytes, isSameBytes } from '../../base/bytes/byte-ranges.ts';
import type { IndexMemory } from '../chunks/arena.ts';
import { type Address, byteOf, type Slabs, slabOf, UNIT_BYTES } from '../chunks/slabs.ts';

const BLOCK_BYTES_MIN = 1024;
const BLOCK_DOUBLINGS_MAX = 6;
const OFFSET_BITS = 6;
const OFFSET_MASK = UNIT_BYTES - 1;
export const PAGE_SHIFT = 8;
const PAGE_MASK = (1 << PAGE_SHIFT) - 1;
const PAGE_BYTES = 8 << PAGE_SHIFT;
const DIRECTORY_PAGES_MIN = 16;
const SLOTS_MIN = 16;
/** Slots that each lookup and each addition move to the larger hash table while it grows. */
const REHASH_STEP = 6;
/** Heap memory for the address and the size of a block. */
const BLOCK_RECORD_BYTES = 24;
const NO_INTS = new Int32Array(0);

/** The position of one string. `seek()` moves it, so that reading allocates nothing. */
export class InternCursor {
  slab = 0;
  /** Offset of the string in its slab, and its length, both in bytes. */
  from = 0;
  length = 0;
  readonly #slabs: Slabs;

  constructor(slabs: Slabs) {
    this.#slabs = slabs;
  }

  seek(directory: Address, id: number): void {
    const { i32 } = this.#slabs;
    const page = i32[slabOf(directory)]![(byteOf(directory) >>> 2) + (id >>> PAGE_SHIFT)]!;
    const entries = i32[slabOf(page)]!;
    const at = (byteOf(page) >>> 2) + (id & PAGE_MASK) * 2;
    const unit = entries[at]!;
    const rest = entries[at + 1]!;
    this.slab = slabOf(unit);
    this.from = byteOf(unit) + (rest & OFFSET_MASK);
    this.length = rest >>> OFFSET_BITS;
  }
}

/** A byte string that is looked up, with a signed 32-bit hash of it. */
export interface InternKey {
  readonly view: DataView;
  readonly from: number;
  readonly length: number;
  readonly hash: number;
}

/** Where the next string of a group goes. */
class Group {
  /** A multiple of the page size if the group needs a new page. */
  nextId = 0;
  page: Address = 0;
  blocks = 0;
  /** The current block of strings, its size, and the bytes of it that are in use. */
  block: Address = 0;
  blockBytes = 0;
  filledBytes = 0;
}

export class InternTable {
  /** One more than the highest id. */
  size = 0;
  longestBytes = 0;
  #count = 0;
  #pages = 0;
  readonly #shared = new Group();
  #groups: Map<number, Group> | undefined;
  /** The address from which readers start; 0 while the table is empty. */
  directory: Address = 0;
  readonly #memory: IndexMemory;
  readonly #cursor: InternCursor;
  #directoryPages = 0;
  /** The address and the size of each page and each block of strings. */
  #blocks: number[] = [];
  /**
   * Open addressing, at most three quarters full. A slot holds id + 1 and the hash, so that a new
   * string costs one cache miss.
   */
  #slots = NO_INTS;
  /** The previous hash table. It is needed until no id is left to rehash. */
  #oldSlots = NO_INTS;
  /** The ids in the previous table's integers below this one are not yet in the current table. */
  #unmoved = 0;

  constructor(memory: IndexMemory) {
    this.#memory = memory;
    this.#cursor = new InternCursor(memory.slabs);
  }

  /** The id of the string, or -1. */
  find(key: InternKey): number {
    if (this.size === 0) return -1;
    if (this.#unmoved > 0) this.#rehashSome();
    const id = this.#probe(this.#slots, key);
    return id < 0 && this.#unmoved > 0 ? this.#probe(this.#oldSlots, key) : id;
  }

  #probe(slots: Int32Array, key: InternKey): number {
    const { hash } = key;
    const mask = slots.length - 1;
    for (let at = (hash << 1) & mask; ; at = (at + 2) & mask) {
      const id = slots[at]! - 1;
      if (id < 0 || (slots[at + 1] === hash && this.#isSame(id, key))) return id;
    }
  }

  /** Adds a string that `find()` has not found, and returns its id. */
  add(key: InternKey, groupKey?: number): number {
    const { length, hash } = key;
    const group = groupKey === undefined ? this.#shared : this.#groupOf(groupKey);
    if ((group.nextId & PAGE_MASK) === 0) this.#addPage(group);
    if (group.filledBytes + length >= group.blockBytes) this.#addStringBlock(group, length + 1);
    const id = group.nextId++;
    const { i32, views } = this.#memory.slabs;
    const from = byteOf(group.block) + group.filledBytes;
    copyBytes(key.view, key.from, views[slabOf(group.block)]!, from, length);
    const entries = i32[slabOf(group.page)]!;
    const at = (byteOf(group.page) >>> 2) + (id & PAGE_MASK) * 2;
    entries[at] = group.block + (group.filledBytes >>> OFFSET_BITS);
    entries[at + 1] = (length << OFFSET_BITS) | (from & OFFSET_MASK);
    group.filledBytes += length;
    if (length > this.longestBytes) this.longestBytes = length;

    if (this.#unmoved > 0) this.#rehashSome();
    if (this.#count++ * 8 >= this.#slots.length * 3) this.#growSlots();
    this.#occupy(id, hash);
    this.size = Math.max(this.size, id + 1);
    return id;
  }

  /** Returns the first id of each gap, or undefined if there is only one group. */
  gaps(): readonly number[] | undefined {
    if (this.#groups === undefined) return undefined;
    const nextIds = [this.#shared, ...this.#groups.values()].map(({ nextId }) => nextId);
    return nextIds.filter((id) => (id & PAGE_MASK) !== 0);
  }

  #groupOf(key: number): Group {
    this.#groups ??= new Map();
    let group = this.#groups.get(key);
    if (group === undefined) {
      group = new Group();
      this.#groups.set(key, group);
    }
    return group;
  }

  /** Retires all blocks. The table then finds nothing, and must not be added to. */
  retireAll(): void {
    const blocks = this.#blocks;
    for (let at = 0; at < blocks.length; at += 2) this.#memory.retire(blocks[at]!, blocks[at + 1]!);
    if (this.directory !== 0) this.#memory.retire(this.directory, this.#directoryPages * 4);
    const recordBytes = (blocks.length / 2) * BLOCK_RECORD_BYTES;
    const slotBytes = this.#slots.byteLength + this.#oldSlots.byteLength;
    this.#memory.charge(-recordBytes - slotBytes);
    this.#blocks = [];
    this.#slots = NO_INTS;
    this.#oldSlots = NO_INTS;
    this.#unmoved = 0;
    this.directory = 0;
    this.size = 0;
  }

  #isSame(id: number, { view, from, length }: InternKey): boolean {
    const cursor = this.#cursor;
    cursor.seek(this.directory, id);
    if (cursor.length !== length) return false;
    return isSameBytes(this.#memory.slabs.views[cursor.slab]!, cursor.from, view, from, length);
  }

  #occupy(id: number, hash: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let at = (hash << 1) & mask;
    while (slots[at] !== 0) at = (at + 2) & mask;
    slots[at] = id + 1;
    slots[at + 1] = hash;
  }

  #growSlots(): void {
    this.#oldSlots = this.#slots;
    this.#unmoved = this.#oldSlots.length;
    this.#slots = new Int32Array(2 * Math.max(SLOTS_MIN, this.#slots.length));
    this.#memory.charge(this.#slots.byteLength);
  }

  #rehashSome(): void {
    const end = Math.max(0, this.#unmoved - 2 * REHASH_STEP);
    while (this.#unmoved > end) {
      const hash = this.#oldSlots[--this.#unmoved]!;
      const id = this.#oldSlots[--this.#unmoved]! - 1;
      if (id >= 0) this.#occupy(id, hash);
    }
    if (end > 0) return;
    this.#memory.charge(-this.#oldSlots.byteLength);
    this.#oldSlots = NO_INTS;
  }

  #addStringBlock(group: Group, bytesMin: number): void {
    const doublings = Math.min(group.blocks++, BLOCK_DOUBLINGS_MAX);
    group.blockBytes = Math.max(BLOCK_BYTES_MIN << doublings, bytesMin);
    group.block = this.#allocate(group.blockBytes);
    group.filledBytes = 0;
  }

  #addPage(group: Group): void {
    const page = this.#pages++;
    if (page === this.#directoryPages) this.#growDirectory();
    group.page = this.#allocate(PAGE_BYTES);
    group.nextId = page << PAGE_SHIFT;
    const ints = this.#memory.slabs.i32[slabOf(this.directory)]!;
    ints[(byteOf(this.directory) >>> 2) + page] = group.page;
  }

  #growDirectory(): void {
    const pages = Math.max(DIRECTORY_PAGES_MIN, this.#directoryPages * 2);
    const address = this.#memory.allocate(pages * 4);
    if (this.directory !== 0) {
      const { i32 } = this.#memory.slabs;
      const from = byteOf(this.directory) >>> 2;
      const old = i32[slabOf(this.directory)]!.subarray(from, from + this.#directoryPages);
      i32[slabOf(address)]!.set(old, byteOf(address) >>> 2);
      this.#memory.retire(this.directory, this.#directoryPages * 4);
    }
    this.directory = address;
    this.#directoryPages = pages;
  }

  #allocate(bytes: number): Address {
    const address = this.#memory.allocate(bytes);
    this.#blocks.push(address, bytes);
    this.#memory.charge(BLOCK_RECORD_BYTES);
    return address;
  }
}
