/**
 * Writes and reads the dictionary of a string column in the column cache. The rows store a *code*,
 * which is the index of their string in the dictionary. The strings are stored in *pages* of
 * PAGE_TEXTS, so that a large dictionary needs no contiguous memory. A page of n strings has:
 *
 *     n + 1 offsets of 32 bits   where each string begins in the page, and where the last one ends
 *     n hashes of 64 bits        so that queries need not hash the strings again
 *     the strings in UTF-8
 */
import { hash32, hash32Range } from '../../../base/bytes/hash.ts';
import type { Utf8Span } from '../../../base/bytes/utf8-span.ts';
import { byteOf, type Slabs, slabOf } from '../../../memory/api.ts';
import type { ColumnInCache } from '../../../operators/api.ts';
import type { ColumnDictionary } from '../../kernel/rows/open-tile.ts';
import { NO_BYTES } from '../../kernel/rows/vector.ts';
import type { TextTable } from '../../kernel/texts/text-table.ts';
import { PAGE_SHIFT, PAGE_TEXTS } from './packed-format.ts';

/** Returns the page that begins with code `first`. TextTable counts from 1, and codes from 0. */
export function packPage(table: TextTable, first: number): Uint8Array {
  const count = Math.min(PAGE_TEXTS, table.count - first);
  const { bytes: heap, from: start } = table.utf8(first + 1);
  const { from: last, length: lastLength } = table.utf8(first + count);
  const headBytes = 4 * (3 * count + 1);
  const page = new Uint8Array(headBytes + last + lastLength - start);
  page.set(heap.subarray(start, last + lastLength), headBytes);
  const ints = new Int32Array(page.buffer, 0, headBytes / 4);
  ints[0] = headBytes;
  for (let at = 0; at < count; at++) {
    ints[at + 1] = ints[at]! + table.utf8(first + at + 1).length;
    for (let half = 0; half < 2; half++)
      ints[count + 1 + 2 * at + half] = hash32Range(page, ints[at]!, ints[at + 1]!, half);
  }
  return page;
}

export class PackedTexts implements ColumnDictionary {
  readonly id: number;
  readonly size: number;
  readonly #slabs: Slabs;
  readonly #pages: Int32Array;
  readonly #span = { bytes: NO_BYTES, from: 0, length: 0 };

  constructor(slabs: Slabs, { id, texts, pages }: ColumnInCache) {
    this.id = id;
    this.size = texts;
    this.#slabs = slabs;
    this.#pages = pages;
  }

  utf8(code: number): Utf8Span {
    const address = this.#pages[code >> PAGE_SHIFT]!;
    const ints = this.#slabs.i32[slabOf(address)]!;
    const at = (byteOf(address) >> 2) + (code & (PAGE_TEXTS - 1));
    const span = this.#span;
    span.bytes = this.#slabs.u8[slabOf(address)]!;
    span.from = byteOf(address) + ints[at]!;
    span.length = ints[at + 1]! - ints[at]!;
    return span;
  }

  text(code: number): string {
    const { from, length } = this.utf8(code);
    const slab = this.#slabs.utf8[slabOf(this.#pages[code >> PAGE_SHIFT]!)]!;
    return slab.toString('utf8', from, from + length);
  }

  copyHash(code: number, into: Int32Array, to: number): void {
    const address = this.#pages[code >> PAGE_SHIFT]!;
    const ints = this.#slabs.i32[slabOf(address)]!;
    const count = Math.min(PAGE_TEXTS, this.size - (code & -PAGE_TEXTS));
    const at = (byteOf(address) >> 2) + count + 1 + 2 * (code & (PAGE_TEXTS - 1));
    into[to] = ints[at]!;
    into[to + 1] = ints[at + 1]!;
  }

  /** Finds a string by a linear search of the hashes. Returns -1 if the column does not have it. */
  codeOf(text: string): number {
    const hash = hash32(text) | 0;
    for (const [page, address] of this.#pages.entries()) {
      const first = page << PAGE_SHIFT;
      const count = Math.min(PAGE_TEXTS, this.size - first);
      const ints = this.#slabs.i32[slabOf(address)]!;
      const hashes = (byteOf(address) >> 2) + count + 1;
      for (let at = 0; at < count; at++)
        if (ints[hashes + 2 * at] === hash && this.text(first + at) === text) return first + at;
    }
    return -1;
  }

  pageOf(code: number): { readonly from: number; readonly until: number } {
    const from = code & -PAGE_TEXTS;
    return { from, until: Math.min(this.size, from + PAGE_TEXTS) };
  }
}
