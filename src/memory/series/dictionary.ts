/**
 * The string dictionary of one tile: dimension values, measure names and varchar measures.
 *
 * Codes are 0, 1, 2 … in order of appearance. A string keeps its code and its address for the
 * lifetime of the tile. It is stored once, as UTF-8 in shared memory (intern-table.ts), and no
 * JavaScript string is retained.
 *
 * Only the writer can look up the code of a string. Strings are never removed, so a tile with a
 * high-cardinality varchar measure grows until it is dropped.
 */
import { assert } from '../../base/assert.ts';
import { hash32Range } from '../../base/hash.ts';
import type { IndexMemory } from '../chunks/arena.ts';
import type { Address, Slabs } from '../chunks/slabs.ts';
import { InternCursor, InternTable } from './intern-table.ts';

/** Shorter ASCII strings are encoded faster by a loop than by a call into Node.js. */
const LOOP_CHARS_MAX = 40;

/** The UTF-8 of the string that is being looked up. */
let scratch = Buffer.alloc(8192);

/** Writes the string to `scratch`, and returns its length in bytes. */
function encode(text: string): number {
  const { length } = text;
  if (length <= LOOP_CHARS_MAX) {
    const bytes = scratch;
    let allBits = 0;
    for (let i = 0; i < length; i++) {
      const char = text.charCodeAt(i);
      bytes[i] = char;
      allBits |= char;
    }
    if (allBits < 0x80) return length;
  }
  if (length * 3 > scratch.length) scratch = Buffer.alloc(length * 3);
  return scratch.write(text);
}

export class Dictionary {
  readonly #slabs: Slabs;
  readonly #strings: InternTable;
  readonly #cursor: InternCursor;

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
    const length = encode(text);
    const code = this.#strings.find(scratch, length, hash32Range(scratch, 0, length) | 0);
    return code < 0 ? undefined : code;
  }

  text(code: number): string {
    this.#cursor.seek(this.directory, code);
    return textAt(this.#slabs, this.#cursor);
  }

  intern(text: string): number {
    const length = encode(text);
    const hash = hash32Range(scratch, 0, length) | 0;
    const code = this.#strings.find(scratch, length, hash);
    return code >= 0 ? code : this.#strings.add(scratch, length, hash);
  }

  retireAll(): void {
    this.#strings.retireAll();
  }
}

/** A tile's dictionary as of a snapshot. It works on any thread. */
export class DictionaryReader {
  /** Number of strings; all codes are below it. */
  readonly size: number;
  readonly #slabs: Slabs;
  readonly #directory: Address;
  readonly #cursor: InternCursor;

  constructor(slabs: Slabs, root: { readonly directory: Address; readonly size: number }) {
    this.#slabs = slabs;
    this.#directory = root.directory;
    this.#cursor = new InternCursor(slabs);
    this.size = root.size;
  }

  /** The UTF-8 bytes of a string, as a view of shared memory. */
  bytes(code: number): Uint8Array {
    const { slab, from, length } = this.#seek(code);
    return this.#slabs.u8[slab]!.subarray(from, from + length);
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
