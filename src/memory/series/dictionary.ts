/**
 * The string dictionary of one tile: dimension values, measure names and varchar measures.
 *
 * Codes are 0, 1, 2 … in order of appearance. A string keeps its code and its address for the
 * lifetime of the tile. The UTF-8 bytes are stored in blocks of shared memory, and an entry holds
 * their position:
 *
 *   code ──► entry (2 ints): [address of the 64-byte unit it starts in, length << 6 | byte therein]
 *
 * Only the writer can look up the code of a string. Strings are never removed, so a tile with a
 * high-cardinality varchar measure grows until it is dropped.
 */
import { assert } from '../../base/assert.ts';
import { hash32Range } from '../../base/hash.ts';
import {
  type Address,
  byteOf,
  type SharedArena,
  type Slabs,
  slabOf,
  UNIT_BYTES,
} from '../chunks/arena.ts';
import { PagedInts, readPagedInt } from '../chunks/paged-ints.ts';

const BLOCK_BYTES_MIN = 4096;
const BLOCK_BYTES_MAX = 256 * 1024;
const OFFSET_BITS = 6;
const OFFSET_MASK = UNIT_BYTES - 1;

export class Dictionary {
  readonly #arena: SharedArena;
  readonly #codes = new Map<string, number>();
  readonly #texts: string[] = [];
  readonly #entries: PagedInts;
  readonly #blocks: { readonly address: Address; readonly bytes: number }[] = [];
  #at = 0;
  #left = 0;
  /** A Buffer over the slab of the current block, because utf8Write works on shared memory. */
  #slab: Buffer = Buffer.alloc(0);
  #slabNumber = 0;

  constructor(arena: SharedArena) {
    this.#arena = arena;
    this.#entries = new PagedInts(arena, 2);
  }

  get size(): number {
    return this.#codes.size;
  }

  get directory(): Address {
    return this.#entries.directory;
  }

  codeOf(text: string): number | undefined {
    return this.#codes.get(text);
  }

  text(code: number): string {
    return this.#texts[code]!;
  }

  intern(text: string): number {
    const existing = this.#codes.get(text);
    if (existing !== undefined) return existing;

    const code = this.#codes.size;
    this.#store(code, text);
    this.#codes.set(text, code);
    this.#texts.push(text);
    return code;
  }

  retireAll(): void {
    for (const block of this.#blocks) this.#arena.retire(block.address, block.bytes);
    this.#blocks.length = 0;
    this.#entries.retireAll();
    this.#codes.clear();
    this.#texts.length = 0;
    this.#left = 0;
  }

  #store(code: number, text: string): void {
    const bytesMax = text.length * 3;
    if (bytesMax > this.#left) this.#addBlock(bytesMax);
    const length = this.#slab.write(text, this.#at, bytesMax, 'utf8');
    const unit = this.#slabNumber * this.#unitsPerSlab() + Math.floor(this.#at / UNIT_BYTES);
    this.#entries.set(code, unit, 0);
    this.#entries.set(code, (length << OFFSET_BITS) | (this.#at & OFFSET_MASK), 1);
    this.#at += length;
    this.#left -= length;
  }

  #unitsPerSlab(): number {
    return this.#slab.length / UNIT_BYTES;
  }

  #addBlock(bytesMin: number): void {
    const next = Math.min(BLOCK_BYTES_MAX, BLOCK_BYTES_MIN << Math.min(this.#blocks.length, 6));
    const bytes = Math.max(next, bytesMin);
    const address = this.#arena.allocate(bytes);
    this.#blocks.push({ address, bytes });
    this.#slabNumber = slabOf(address);
    this.#slab = Buffer.from(this.#arena.slabs.buffers[this.#slabNumber]!);
    this.#at = byteOf(address);
    this.#left = bytes;
  }
}

/** A tile's dictionary as of a snapshot. It works on any thread. */
export class DictionaryReader {
  /** Number of strings; all codes are below it. */
  readonly size: number;
  readonly #slabs: Slabs;
  readonly #directory: Address;

  constructor(slabs: Slabs, root: { readonly directory: Address; readonly size: number }) {
    this.#slabs = slabs;
    this.#directory = root.directory;
    this.size = root.size;
  }

  /** The UTF-8 bytes of a string, as a view of shared memory. */
  bytes(code: number): Uint8Array {
    assert(code >= 0 && code < this.size, `no text has the code ${code}`);
    const [unit, rest] = [this.#unit(code), this.#rest(code)];
    const from = startOf(unit, rest);
    return this.#slabs.u8[slabOf(unit)]!.subarray(from, from + lengthOf(rest));
  }

  /** A hash of the string's bytes, which is the same in all tiles. */
  hash(code: number): number {
    const [unit, rest] = [this.#unit(code), this.#rest(code)];
    const from = startOf(unit, rest);
    return hash32Range(this.#slabs.u8[slabOf(unit)]!, from, from + lengthOf(rest)) | 0;
  }

  /** Whether the string equals the one with `otherCode` in another tile's dictionary. */
  isSame(code: number, other: DictionaryReader, otherCode: number): boolean {
    const [rest, otherRest] = [this.#rest(code), other.#rest(otherCode)];
    const length = lengthOf(rest);
    if (length !== lengthOf(otherRest)) return false;
    const [unit, otherUnit] = [this.#unit(code), other.#unit(otherCode)];
    const [from, otherFrom] = [startOf(unit, rest), startOf(otherUnit, otherRest)];
    const bytes = this.#slabs.u8[slabOf(unit)]!;
    const otherBytes = other.#slabs.u8[slabOf(otherUnit)]!;
    for (let i = 0; i < length; i++) {
      if (bytes[from + i] !== otherBytes[otherFrom + i]) return false;
    }
    return true;
  }

  text(code: number): string {
    const bytes = this.bytes(code);
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('utf8');
  }

  #unit(code: number): number {
    return readPagedInt(this.#slabs, this.#directory, { index: code, width: 2, part: 0 });
  }

  #rest(code: number): number {
    return readPagedInt(this.#slabs, this.#directory, { index: code, width: 2, part: 1 });
  }
}

/** Byte offset in its slab of an entry's string. */
function startOf(unit: Address, rest: number): number {
  return byteOf(unit) + (rest & OFFSET_MASK);
}

function lengthOf(rest: number): number {
  return rest >>> OFFSET_BITS;
}
