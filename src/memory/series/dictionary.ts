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
import { hashBytes } from '../../base/bytes/byte-ranges.ts';
import { hash32Range } from '../../base/bytes/hash.ts';
import type { Utf8Span } from '../../base/bytes/utf8-span.ts';
import type { IndexMemory } from '../chunks/arena.ts';
import type { Address, Slabs } from '../chunks/slabs.ts';
import type { SnapshotDescriptor } from '../contract.ts';
import { TextList } from '../log/text-list.ts';
import { InternCursor, type InternKey, InternTable, PAGE_SHIFT } from './intern-table.ts';

/** Shorter strings are copied faster by a loop than through a view. */
const LOOP_BYTES_MAX = 40;

/** A column gets its own pages once it has added this many strings. */
const SHARED_STRINGS_MAX = 256;

/** Holds a string that is being looked up, unless it is in a list already. */
const SCRATCH = new TextList();
const KEY = { view: SCRATCH.view, from: 0, length: 0, hash: 0 };

/** The result is valid until the next call. */
function keyOf(list: TextList, text: number): InternKey {
  KEY.view = list.view;
  KEY.from = list.offsets[text]!;
  KEY.length = list.lengthOf(text);
  KEY.hash = hashBytes(list.view, KEY.from, KEY.length);
  return KEY;
}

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
    SCRATCH.clear();
    const code = this.#strings.find(keyOf(SCRATCH, SCRATCH.add(text)));
    return code < 0 ? undefined : code;
  }

  text(code: number): string {
    this.#cursor.seek(this.directory, code);
    return textAt(this.#slabs, this.#cursor);
  }

  /** Adds the string of a code to the list, and returns its index there. */
  copyTo(list: TextList, code: number): number {
    this.#cursor.seek(this.directory, code);
    const { slab, from, length } = this.#cursor;
    return list.addBytes(this.#slabs.views[slab]!, from, length);
  }

  /** The current strings, for a snapshot. */
  root(): SnapshotDescriptor['dictionary'] {
    const { directory, size } = this;
    const root = { directory, size, longestBytes: this.#strings.longestBytes };
    const gaps = this.#strings.gaps();
    return gaps === undefined ? root : { ...root, gaps };
  }

  intern(text: string, columnId?: number): number {
    SCRATCH.clear();
    return this.internListed(SCRATCH, SCRATCH.add(text), columnId);
  }

  /** The bytes must be valid UTF-8. */
  internUtf8({ bytes, from, length }: Utf8Span): number {
    SCRATCH.clear();
    SCRATCH.reserve(length);
    const own = SCRATCH.bytes;
    if (length > LOOP_BYTES_MAX) own.set(bytes.subarray(from, from + length));
    else for (let at = 0; at < length; at++) own[at] = bytes[from + at]!;
    return this.internListed(SCRATCH, SCRATCH.commit(length));
  }

  internListed(list: TextList, text: number, columnId?: number): number {
    const key = keyOf(list, text);
    const code = this.#strings.find(key);
    return code >= 0 ? code : this.#strings.add(key, this.#groupOf(columnId));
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
