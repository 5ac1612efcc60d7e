/**
 * Keeps the global ordinals of string columns across the statements of one thread.
 *
 *     tile 1   code 0 ─┐  code 1 ─────┐
 *     tile 2   code 7 ─┴► 1 "/cart"   └► 2 "/search"
 *
 * Dictionaries only grow, so a mapping is never stale. The strings of tiles that have gone remain
 * until their whole column is evicted.
 */

import { LRUCache } from 'lru-cache';
import { grownInts } from '../../../base/collections/group-table.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { ScanDictionary } from '../../../engine/api.ts';
import { CacheCounts } from '../../../host/metrics/cache-counts.ts';
import type { SourceDictionary } from '../rows/open-tile.ts';
import { TextTable } from './text-table.ts';

const COUNTS = new CacheCounts('ordinal_cache');
const COLUMNS_MAX = 64;
/** The mapping of a dictionary that has grown gets room for further codes. */
const GROWTH = 1.25;

/** The ordinals of a column's strings, or of the results of some functions on them. */
export class ColumnOrdinals {
  readonly table = new TextTable();
  readonly #mappings = new WeakMap<ScanDictionary, Int32Array>();
  readonly #byId = new Map<number, Int32Array>();
  readonly #hashes = new WeakMap<Int32Array, Uint8Array>();
  #mappedBytes = 0;

  /** An upper bound, because the pages of a mapping in which no code is used take no memory. */
  get bytes(): number {
    return this.table.bytes + this.#mappedBytes;
  }

  /** Returns, for each code below `size`, one more than its ordinal, or 0 if that is unknown. */
  mappingOf(dictionary: SourceDictionary, size: number): Int32Array {
    const { id } = dictionary;
    const old = id === undefined ? this.#mappings.get(dictionary) : this.#byId.get(id);
    if (old !== undefined && old.length >= size) return old;
    const mapping = old ? grownInts(old, Math.ceil(GROWTH * size)) : new Int32Array(size);
    if (id === undefined) this.#mappings.set(dictionary, mapping);
    else this.#byId.set(id, mapping);
    this.#mappedBytes += mapping.byteLength - (old?.byteLength ?? 0);
    return mapping;
  }

  /** Returns room for one byte of the hash of each code in a mapping. It is 0 where not known. */
  hashesOf(mapping: Int32Array): Uint8Array {
    let hashes = this.#hashes.get(mapping);
    if (hashes === undefined) {
      hashes = new Uint8Array(mapping.length);
      this.#hashes.set(mapping, hashes);
      this.#mappedBytes += hashes.length;
    }
    return hashes;
  }
}

export class OrdinalCache {
  readonly #bytesMax: number;
  readonly #columns = new LRUCache<string, ColumnOrdinals>({
    max: COLUMNS_MAX,
    disposeAfter: COUNTS.disposeAfter,
  });

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return sumOf([...this.#columns.values()], ({ bytes }) => bytes);
  }

  /** A statement may use the result until it ends, even after an eviction. */
  of(name: string): ColumnOrdinals {
    const column = COUNTS.found(this.#columns.get(name)) ?? new ColumnOrdinals();
    this.#columns.set(name, column);
    return column;
  }

  /** Columns grow while they are read, so this is to be called after each statement. */
  trim(): void {
    while (this.bytes > this.#bytesMax) this.#columns.pop();
  }

  clear(): void {
    this.#columns.clear();
  }
}
