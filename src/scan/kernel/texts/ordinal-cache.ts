/**
 * Caches the ordinals of string columns across the statements of one query worker, so that repeated
 * queries need not hash the same strings again. text-ordinals.ts reads and fills it.
 *
 * Each tile or row group stores a string as a code, an index into its own dictionary. An ordinal is
 * an integer that identifies the string across all of them. For each column, the cache holds the
 * table of strings, and a mapping from the codes of each dictionary to ordinals:
 *
 *     tile 1   code 0 ─┐  code 1 ─────┐
 *     tile 2   code 7 ─┴► 1 "/cart"   └► 2 "/search"
 *
 * Dictionaries only grow, so a mapping is never stale. The strings of tiles that no longer exist
 * remain until their whole column is evicted.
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
/** When a dictionary outgrows its mapping, the new mapping is this many times its size. */
const GROWTH = 1.25;

/** The ordinals of a column's strings, or of the results of some functions on them. */
export class ColumnOrdinals {
  readonly table = new TextTable();
  /** The mappings by dictionary. Those of dictionaries that have an `id` are in #byId instead. */
  readonly #mappings = new WeakMap<ScanDictionary, Int32Array>();
  readonly #byId = new Map<number, Int32Array>();
  readonly #hashes = new WeakMap<Int32Array, Uint8Array>();
  #mappedBytes = 0;

  /** An upper bound, because the pages of a mapping in which no code is used take no memory. */
  get bytes(): number {
    return this.table.bytes + this.#mappedBytes;
  }

  /**
   * Returns the mapping of a dictionary, which the caller fills. It has an element for each code
   * below `size`: the ordinal plus 1, or 0 if the code has not been translated yet.
   */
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

  /**
   * Returns an array beside a mapping, in which the caller caches one byte of the hash of each
   * code's string. It is 0 where that has not been computed.
   */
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

  /**
   * Returns the ordinals of the column with this name, which are empty if it is not cached. A
   * statement may use them until it ends, even after an eviction.
   */
  of(name: string): ColumnOrdinals {
    const column = COUNTS.found(this.#columns.get(name)) ?? new ColumnOrdinals();
    this.#columns.set(name, column);
    return column;
  }

  /**
   * Evicts columns until the cache is within its limit. Columns grow while they are read, so this
   * must be called after each statement.
   */
  trim(): void {
    while (this.bytes > this.#bytesMax) this.#columns.pop();
  }

  clear(): void {
    this.#columns.clear();
  }
}
