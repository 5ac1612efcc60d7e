/**
 * Caches the decoded strings of tiles within one thread, so that queries share them. A tile stores
 * each distinct string once, as UTF-8 in shared memory, and its rows refer to it by an integer
 * *code*. Without this cache, every query would decode the same dimension values again.
 */
import { LRUCache } from 'lru-cache';
import type { Utf8Span } from '../../base/bytes/utf8-span.ts';
import type { ScanDictionary } from '../../engine/api.ts';
import type { DictionaryReader } from '../../memory/api.ts';

/**
 * Maximum number of tiles with a cached dictionary. It covers the tables that dashboards query
 * repeatedly; more would only use memory.
 */
const TILES_MAX = 256;

/**
 * Maximum number of characters cached per tile. It covers the strings of thousands of series, and
 * takes a few MB over all tiles.
 */
const CHARS_KEPT_MAX = 65_536;

class GrowingDictionary implements ScanDictionary {
  reader: DictionaryReader;
  readonly #texts = new Map<number, string>();
  #charsKept = 0;

  constructor(reader: DictionaryReader) {
    this.reader = reader;
  }

  utf8(code: number): Utf8Span {
    return this.reader.utf8(code);
  }

  text(code: number): string {
    const kept = this.#texts.get(code);
    if (kept !== undefined) return kept;
    const text = this.reader.text(code);
    if (this.#charsKept + text.length <= CHARS_KEPT_MAX) {
      this.#charsKept += text.length;
      this.#texts.set(code, text);
    }
    return text;
  }
}

/**
 * Caches the strings of tiles across queries. Each tile has one dictionary, which reads the newest
 * snapshot. Tile ids are never reused.
 */
export class TileDictionaries {
  readonly #byTile = new LRUCache<number, GrowingDictionary>({ max: TILES_MAX });

  /**
   * Returns the dictionary of a tile. Codes are append-only and never change, so the reader with
   * the most strings also serves older snapshots.
   */
  of(tile: number, reader: DictionaryReader): ScanDictionary {
    const cached = this.#byTile.get(tile);
    if (cached) {
      if (reader.size > cached.reader.size) cached.reader = reader;
      return cached;
    }
    const dictionary = new GrowingDictionary(reader);
    this.#byTile.set(tile, dictionary);
    return dictionary;
  }
}
