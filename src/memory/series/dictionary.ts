/**
 * The string dictionary of one tile: dimension values, measure names and varchar measures.
 *
 * A string keeps its code and its address for the lifetime of the tile. It is stored once, as UTF-8
 * in shared memory (intern-table.ts), and no JavaScript string is retained. Codes are 0, 1, 2 … in
 * order of appearance, except that a column with many distinct strings gets its own pages of codes.
 * A scan of that column then does not touch the memory of the other columns' strings.
 *
 * Only the writer can look up the code of a string. Strings are never removed, so a tile with a
 * high-cardinality varchar measure grows until it is dropped.
 */
import { assert } from '../../base/assert.ts';
import { hash32Range } from '../../base/hash.ts';
import type { Utf8Span } from '../../base/utf8-span.ts';
import type { IndexMemory } from '../chunks/arena.ts';
import type { Address, Slabs } from '../chunks/slabs.ts';
import type { SnapshotDescriptor } from '../contract.ts';
import { InternCursor, InternTable, PAGE_SHIFT } from './intern-table.ts';

/** Shorter ASCII strings are encoded faster by a loop than by a call into Node.js. */
const LOOP_CHARS_MAX = 40;

/** A column gets its own pages once it has added this many strings. */
const SHARED_STRINGS_MAX = 256;

/** Holds the UTF-8 and the hash of one string at a time. */
class StringEncoder {
  bytes = new Uint8Array(8192);
  length = 0;
  hash = 0;
  #buffer = Buffer.from(this.bytes.buffer);

  encode(text: string): void {
    if (text.length <= LOOP_CHARS_MAX && this.#encodeAscii(text)) return;
    this.#reserve(text.length * 3);
    this.length = this.#buffer.write(text);
    this.hash = hash32Range(this.bytes, 0, this.length) | 0;
  }

  /** Has the same effect as encode() for the string with these bytes. */
  copy({ bytes, from, length }: Utf8Span): void {
    this.#reserve(length);
    const own = this.bytes;
    this.length = length;
    if (length > LOOP_CHARS_MAX) own.set(bytes.subarray(from, from + length));
    else {
      let hash = FNV_OFFSET;
      let allBits = 0;
      for (let i = 0; i < length; i++) {
        const byte = bytes[from + i]!;
        own[i] = byte;
        allBits |= byte;
        hash = Math.imul(hash ^ byte, FNV_PRIME);
      }
      this.hash = mixed(hash);
      if (allBits < 0x80) return;
    }
    this.hash = hash32Range(own, 0, length) | 0;
  }

  /** Returns false if the string is not ASCII. */
  #encodeAscii(text: string): boolean {
    const { bytes } = this;
    let hash = FNV_OFFSET;
    for (let i = 0; i < text.length; i++) {
      const char = text.charCodeAt(i);
      if (char >= 0x80) return false;
      bytes[i] = char;
      hash = Math.imul(hash ^ char, FNV_PRIME);
    }
    this.hash = mixed(hash);
    this.length = text.length;
    return true;
  }

  #reserve(bytes: number): void {
    if (bytes <= this.bytes.length) return;
    this.bytes = new Uint8Array(bytes);
    this.#buffer = Buffer.from(this.bytes.buffer);
  }
}

/** Short ASCII strings are hashed while they are copied, by FNV-1a with a final mix. */
const FNV_OFFSET = 0x811c_9dc5 | 0;
const FNV_PRIME = 0x0100_0193;

function mixed(hash: number): number {
  const product = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  return product ^ (product >>> 15);
}

/** The string that is being looked up. */
const STRING = new StringEncoder();

export class Dictionary {
  readonly #slabs: Slabs;
  readonly #strings: InternTable;
  readonly #cursor: InternCursor;
  /** The number of strings that each column has added to the shared pages. */
  readonly #sharedCounts = new Map<number, number>();

  constructor(memory: IndexMemory) {
    this.#slabs = memory.slabs;
    this.#strings = new InternTable(memory);
    this.#cursor = new InternCursor(memory.slabs);
  }

  get size(): number {
    return this.#strings.size;
  }

  get directory(): Address {
    return this.#strings.directory;
  }

  codeOf(text: string): number | undefined {
    STRING.encode(text);
    const code = this.#strings.find(STRING.bytes, STRING.length, STRING.hash);
    return code < 0 ? undefined : code;
  }

  text(code: number): string {
    this.#cursor.seek(this.directory, code);
    return textAt(this.#slabs, this.#cursor);
  }

  /** The current strings, for a snapshot. */
  root(): SnapshotDescriptor['dictionary'] {
    const { directory, size } = this;
    const gaps = this.#strings.gaps();
    return gaps === undefined ? { directory, size } : { directory, size, gaps };
  }

  intern(text: string, columnId?: number): number {
    STRING.encode(text);
    return this.#internEncoded(columnId);
  }

  /** The bytes must be valid UTF-8. */
  internUtf8(text: Utf8Span): number {
    STRING.copy(text);
    return this.#internEncoded(undefined);
  }

  #internEncoded(columnId: number | undefined): number {
    const { bytes, length, hash } = STRING;
    const code = this.#strings.find(bytes, length, hash);
    return code >= 0 ? code : this.#strings.add(bytes, length, hash, this.#groupOf(columnId));
  }

  #groupOf(columnId: number | undefined): number | undefined {
    if (columnId === undefined) return undefined;
    const count = this.#sharedCounts.get(columnId) ?? 0;
    if (count === SHARED_STRINGS_MAX) return columnId;
    this.#sharedCounts.set(columnId, count + 1);
    return undefined;
  }

  retireAll(): void {
    this.#strings.retireAll();
  }
}

const NO_BYTES: Uint8Array = new Uint8Array(0);

/** A tile's dictionary as of a snapshot. It works on any thread. */
export class DictionaryReader {
  /** All codes are below this. Not all lower numbers are codes: see pageOf(). */
  readonly size: number;
  readonly knownCodes: ReadonlyMap<string, number> | undefined;
  readonly #slabs: Slabs;
  readonly #directory: Address;
  readonly #gaps: readonly number[] | undefined;
  readonly #cursor: InternCursor;
  readonly #span = { bytes: NO_BYTES, from: 0, length: 0 };

  constructor(slabs: Slabs, root: SnapshotDescriptor['dictionary']) {
    this.knownCodes = root.knownCodes;
    this.#gaps = root.gaps;
    this.#slabs = slabs;
    this.#directory = root.directory;
    this.#cursor = new InternCursor(slabs);
    this.size = root.size;
  }

  /** Returns the codes of the page that contains a number. Their strings are adjacent in memory. */
  pageOf(number: number): { readonly from: number; readonly until: number } {
    const page = number >>> PAGE_SHIFT;
    const gap = this.#gaps?.find((id) => id >>> PAGE_SHIFT === page);
    return {
      from: page << PAGE_SHIFT,
      until: gap ?? Math.min(this.size, (page + 1) << PAGE_SHIFT),
    };
  }

  /** The UTF-8 bytes of a string, as a view of shared memory. */
  bytes(code: number): Uint8Array {
    const { slab, from, length } = this.#seek(code);
    return this.#slabs.u8[slab]!.subarray(from, from + length);
  }

  /** Locates the bytes of a string without allocating. The next call reuses the result. */
  utf8(code: number): Utf8Span {
    const { slab, from, length } = this.#seek(code);
    const span = this.#span;
    span.bytes = this.#slabs.u8[slab]!;
    span.from = from;
    span.length = length;
    return span;
  }

  /** A hash of the string's bytes, which is the same in all tiles. */
  hash(code: number): number {
    const { slab, from, length } = this.#seek(code);
    return hash32Range(this.#slabs.u8[slab]!, from, from + length) | 0;
  }

  /** Whether the string equals the one with `otherCode` in another tile's dictionary. */
  isSame(code: number, other: DictionaryReader, otherCode: number): boolean {
    const { slab, from, length } = this.#seek(code);
    const { slab: otherSlab, from: otherFrom, length: otherLength } = other.#seek(otherCode);
    if (length !== otherLength) return false;
    const bytes = this.#slabs.u8[slab]!;
    const otherBytes = other.#slabs.u8[otherSlab]!;
    for (let i = 0; i < length; i++) {
      if (bytes[from + i] !== otherBytes[otherFrom + i]) return false;
    }
    return true;
  }

  text(code: number): string {
    return textAt(this.#slabs, this.#seek(code));
  }

  #seek(code: number): InternCursor {
    // The message is built only on failure.
    if (!(code >= 0 && code < this.size)) assert(false, `no text has the code ${code}`);
    this.#cursor.seek(this.#directory, code);
    return this.#cursor;
  }
}

function textAt(slabs: Slabs, { slab, from, length }: InternCursor): string {
  return slabs.utf8[slab]!.toString('utf8', from, from + length);
}
