/**
 * Tests strings against a condition, at most once for each code of a tile's dictionary, and on
 * their bytes where possible (byte-matcher.ts).
 *
 * Strings are tested when a row first has them. Rows are grouped by series, so this visits a large
 * dictionary in random order. Once many strings have been tested that way, the bytes of all
 * are tested in the order in which they are stored, which avoids the cache misses.
 */
import { likeMatcher } from '../../../base/like-matcher.ts';
import type { TextCondition } from '../scan-kernel.ts';
import { type ByteMatcher, byteMatcher } from './byte-matcher.ts';
import type { SeriesSource, SourceDictionary } from './open-tile.ts';

/** The cached result for a string: 0 if untested, or one of these. */
export const NO_MATCH = 1;
export const MATCH = 2;

/** The whole dictionary is tested after one in this many of its strings has been requested. */
const SWEEP_RATIO = { cheap: 32, costly: 4 };
/** Smaller dictionaries fit in the processor's cache. */
const SWEEP_SIZE_MIN = 1024;

export class TextTest {
  readonly #matches: (text: string) => boolean;
  readonly #bytes: ByteMatcher | undefined;
  /** The cached results for each tile, by dictionary code. */
  readonly #results: Uint8Array[] = [];
  /** For each tile, the number of strings that were tested one by one. */
  readonly #tested: number[] = [];

  constructor(condition: TextCondition) {
    this.#matches = matcherOf(condition);
    this.#bytes = byteMatcher(condition);
  }

  matches(tile: SeriesSource, code: number): boolean {
    return (this.resultsOf(tile)[code] || this.#evaluate(tile, code)) === MATCH;
  }

  /** Returns the cached results for a tile. The array is valid until another string is tested. */
  resultsOf({ index }: SeriesSource): Uint8Array {
    this.#results[index] ??= new Uint8Array(64);
    return this.#results[index];
  }

  #evaluate(tile: SeriesSource, code: number): number {
    const { dictionary } = tile.reader;
    const { size = 0 } = dictionary;
    const tested = (this.#tested[tile.index] ?? 0) + 1;
    this.#tested[tile.index] = tested;
    const ratio = this.#bytes?.isCheap ? SWEEP_RATIO.cheap : SWEEP_RATIO.costly;
    if (this.#bytes !== undefined && size >= SWEEP_SIZE_MIN && tested * ratio >= size) {
      this.#sweep(dictionary, this.#reserve(tile, size), size);
    }
    const result = this.#test(dictionary, code);
    this.#reserve(tile, code + 1)[code] = result;
    return result;
  }

  #sweep(dictionary: SourceDictionary, results: Uint8Array, size: number): void {
    for (let code = 0; code < size; code++) results[code] ||= this.#test(dictionary, code);
  }

  #test(dictionary: SourceDictionary, code: number): number {
    const span = this.#bytes && dictionary.utf8?.(code);
    const isMatch = (span && this.#bytes?.matches(span)) ?? this.#matches(dictionary.text(code));
    return isMatch ? MATCH : NO_MATCH;
  }

  /** Returns the results of a tile, with space for at least this many codes. */
  #reserve(tile: SeriesSource, codes: number): Uint8Array {
    const results = this.resultsOf(tile);
    if (codes <= results.length) return results;
    const larger = new Uint8Array(Math.max(codes, 2 * results.length));
    larger.set(results);
    this.#results[tile.index] = larger;
    return larger;
  }
}

function matcherOf(condition: TextCondition): (text: string) => boolean {
  if (condition.kind === 'like') return likeMatcher(condition);
  if (condition.kind === 'in') {
    const texts = new Set(condition.texts);
    return (text) => texts.has(text);
  }
  const { operator, text: constant } = condition;
  if (operator === '=') return (text) => text === constant;
  if (operator === '<>') return (text) => text !== constant;
  const bytes = Buffer.from(constant);
  return (text) => {
    const sign = Buffer.compare(Buffer.from(text), bytes);
    return operator.includes(sign < 0 ? '<' : sign > 0 ? '>' : '=');
  };
}
