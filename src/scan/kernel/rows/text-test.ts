/**
 * Evaluates a string condition (a comparison, IN, LIKE or a regular expression) for the filters in
 * row-conditions.ts and series-filter.ts. A row stores a string as a code, an index into the
 * dictionary of its tile or row group. The result is cached for each code, so further rows with the
 * same string cost one lookup. Strings are tested as bytes where possible (byte-matcher.ts).
 *
 * A string is tested when a row first has it. Rows are grouped by series, so this visits a large
 * dictionary in random order. A dictionary may be stored in pages of adjacent strings. Once several
 * strings of a page have been tested, the whole page is tested in storage order (a sweep), which
 * avoids cache misses.
 *
 * A test for equality reads no strings at all if the codes of its constants have been looked up
 * (scan/select/text-lookups.ts), or can be found by the hashes of a cached column.
 */

import { expressionAtStart, translateJavaRegexp } from '../../../base/text/java-regexp.ts';
import { likeMatcher } from '../../../base/text/like-matcher.ts';
import { type Equality, equalityOf, type TextCondition } from '../../../operators/api.ts';
import type { TextOrdinals } from '../texts/text-ordinals.ts';
import { ByDictionary } from './by-dictionary.ts';
import { type ByteMatcher, byteMatcher } from './byte-matcher.ts';
import type { RowRange } from './column-view.ts';
import type {
  ColumnDictionary,
  SeriesSource,
  SourceDictionary,
  VectorSource,
} from './open-tile.ts';
import { PageSweep } from './page-sweep.ts';
import { requiredTail } from './required-literal.ts';
import { NO_BYTES } from './vector.ts';

/** The cached result for a string: 0 if untested, or one of these. */
export const NO_MATCH = 1;
export const MATCH = 2;
/** The condition is NULL, because a function that is applied to the string has returned NULL. */
const UNKNOWN = 3;

/** A whole page is tested once this many of its strings have been requested. */
const SWEEP_REQUESTS = { cheap: 2, costly: 8 };
/**
 * Up to this many constants are searched among a dictionary's stored hashes. Testing one string
 * takes as long as comparing about this many hashes.
 */
const SEARCHED_CONSTANTS_MAX = 16;

/**
 * From this size of a dictionary on, onlyCodeOf() is used, because the array of results no longer
 * stays in the processor's first-level cache.
 */
const SEARCHED_CODES_MIN = 16_384;

/** What is known about the strings of one dictionary. */
interface Tested {
  readonly dictionary: SourceDictionary;
  /** The result for each code. The array is replaced when it grows. */
  results: Uint8Array;
  /** How many strings of each page were tested one by one, by its first code. */
  requests: Map<number, number> | undefined;
  /** The result of onlyCodeOf(), once it is known. */
  onlyCode: number | undefined;
}

function untested(dictionary: SourceDictionary): Tested {
  return { dictionary, results: new Uint8Array(64), requests: undefined, onlyCode: undefined };
}

export class TextTest {
  readonly #tested = new ByDictionary(untested);
  readonly #matches: (text: string) => boolean;
  readonly #condition: TextCondition;
  /** Compiled when a dictionary first offers UTF-8 bytes. The dictionaries of summaries do not. */
  #bytes: ByteMatcher | undefined;
  #patterns: PageSweep | undefined;
  /**
   * Present if the condition tests the result of functions, as in `url_extract_host(url) = 'a'`.
   * Many strings can have the same result, which is tested once and cached in #byOrdinal.
   */
  readonly #derived: TextOrdinals | undefined;
  readonly #byOrdinal = { results: NO_BYTES };
  /** The result if the functions return NULL. */
  readonly #ofNull: number;
  readonly #equality: Equality | undefined;

  constructor(condition: TextCondition, derived?: TextOrdinals) {
    this.#matches = matcherOf(condition);
    this.#derived = derived;
    this.#ofNull = condition.kind === 'is-null' ? MATCH : UNKNOWN;
    this.#condition = condition;
    this.#equality = derived ? undefined : equalityOf(condition);
  }

  matches({ index, reader }: SeriesSource, code: number): boolean {
    return this.resultOf(this.#tested.of(index, reader.dictionary), code) === MATCH;
  }

  /** Prepares resultOf() for the codes of a column in this source. */
  bind(source: VectorSource, dictionary: ColumnDictionary): Tested {
    this.#derived?.bind(source, dictionary);
    return this.#tested.of(source.index, dictionary);
  }

  /**
   * For an equality with one constant, returns the only code that has this result, or -1 if none
   * has it. The caller can then compare codes directly. Returns undefined for other conditions, if
   * the code is unknown, or if the dictionary is so small that looking up results is as fast.
   */
  onlyCodeOf(tested: Tested, result: number): number | undefined {
    const { dictionary } = tested;
    if (this.#equality?.texts.length !== 1 || dictionary.size! < SEARCHED_CODES_MIN)
      return undefined;
    const { texts, isNegated } = this.#equality;
    if ((result === MATCH) === isNegated) return undefined;
    tested.onlyCode ??= dictionary.knownCodes?.get(texts[0]!) ?? dictionary.codeOf?.(texts[0]!);
    return tested.onlyCode;
  }

  resultOf(tested: Tested, code: number): number {
    return tested.results[code] || this.#evaluate(tested, code);
  }

  /** Computes and caches the result of an untested code, and perhaps those of further codes. */
  #evaluate(tested: Tested, code: number): number {
    const { dictionary } = tested;
    // This is the first code of its dictionary to be tested.
    if (tested.requests === undefined) {
      tested.requests = new Map();
      if (this.#fillFromCodes(tested)) return tested.results[code]!;
      if (dictionary.utf8) this.#bytes ??= byteMatcher(this.#condition);
    }
    const results = this.#reserve(tested, dictionary.size ?? code + 1);
    results[code] = this.#test(dictionary, code);
    const page = dictionary.pageOf?.(code);
    if (page && this.#isRequestedOften(tested.requests, page.from)) this.#sweep(tested, page);
    return results[code]!;
  }

  #sweep({ dictionary, results }: Tested, page: RowRange): void {
    const bytes = this.#bytes;
    if (this.#derived !== undefined) {
      // Functions are too costly to evaluate for strings that no row may need.
      const { mapping } = this.#derived;
      for (let code = page.from; code < Math.min(page.until, mapping.length); code++) {
        if (mapping[code]! > 0) results[code] = this.#testOrdinal(mapping[code]! - 1);
      }
    } else if (bytes?.isCheap) {
      for (let code = page.from; code < page.until; code++)
        results[code] = this.#test(dictionary, code);
    } else {
      this.#patterns ??= new PageSweep(this.#condition, bytes, this.#matches);
      this.#patterns.mark(dictionary, page, results.fill(NO_MATCH, page.from, page.until), MATCH);
    }
  }

  #isRequestedOften(requests: Map<number, number>, page: number): boolean {
    const count = (requests.get(page) ?? 0) + 1;
    requests.set(page, count);
    return count === (this.#bytes?.isCheap ? SWEEP_REQUESTS.cheap : SWEEP_REQUESTS.costly);
  }

  /**
   * For an equality or IN, fills in the results of the whole dictionary from the codes of the
   * constants. Returns false, and does nothing, unless all those codes are known.
   */
  #fillFromCodes(tested: Tested): boolean {
    const { dictionary } = tested;
    const { size, knownCodes } = dictionary;
    if (this.#equality === undefined || size === undefined) return false;
    const { texts, isNegated } = this.#equality;
    const searched = texts.length <= SEARCHED_CONSTANTS_MAX ? dictionary : undefined;
    const codes = texts.flatMap((text) => knownCodes?.get(text) ?? searched?.codeOf?.(text) ?? []);
    if (codes.length < texts.length) return false;
    const results = this.#reserve(tested, size).fill(isNegated ? MATCH : NO_MATCH);
    for (const code of codes) {
      if (code >= 0 && code < size) results[code] = isNegated ? NO_MATCH : MATCH;
    }
    return true;
  }

  #test(dictionary: SourceDictionary, code: number): number {
    if (this.#derived !== undefined) return this.#testDerived(this.#derived, code);
    const span = this.#bytes && dictionary.utf8?.(code);
    const isMatch = (span && this.#bytes?.matches(span)) ?? this.#matches(dictionary.text(code));
    return isMatch ? MATCH : NO_MATCH;
  }

  #testDerived(derived: TextOrdinals, code: number): number {
    const ordinal = derived.cheapOrdinalOf(code);
    return ordinal < 0 ? this.#testText(derived.textOf(code)) : this.#testOrdinal(ordinal);
  }

  #testOrdinal(ordinal: number): number {
    if (ordinal === 0) return this.#ofNull;
    const { table } = this.#derived!;
    const results = this.#reserve(this.#byOrdinal, table.count + 1);
    if (results[ordinal] === 0) {
      const isMatch =
        this.#bytes?.matches(table.utf8(ordinal)) ?? this.#matches(table.text(ordinal));
      results[ordinal] = isMatch ? MATCH : NO_MATCH;
    }
    return results[ordinal]!;
  }

  #testText(text: string | null): number {
    if (text === null) return this.#ofNull;
    return this.#matches(text) ? MATCH : NO_MATCH;
  }

  /** Returns the results, with space for at least this many codes. */
  #reserve(tested: Pick<Tested, 'results'>, codes: number): Uint8Array {
    const { results } = tested;
    if (codes <= results.length) return results;
    const larger = new Uint8Array(Math.max(codes, 2 * results.length));
    larger.set(results);
    tested.results = larger;
    return larger;
  }
}

/** Compiles a condition into a test of decoded strings. */
export function matcherOf(condition: TextCondition): (text: string) => boolean {
  if (condition.kind === 'like') return likeMatcher(condition);
  if (condition.kind === 'is-null') return () => false;
  if (condition.kind === 'regexp') {
    const regexp = translateJavaRegexp(condition.pattern);
    const pattern = requiredTail(condition.pattern);
    const tail = pattern === undefined ? undefined : matcherOf({ kind: 'regexp', pattern });
    return (text) => tail?.(text) !== false && expressionAtStart(regexp, text).test(text);
  }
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
