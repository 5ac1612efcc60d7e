/**
 * Matches a LIKE pattern or a regular expression against a whole page of a string dictionary, that
 * is, a range of codes whose strings are stored next to each other. text-test.ts calls it once
 * several strings of a page have been needed, because that is faster than testing each on demand.
 *
 * The strings are copied to WebAssembly memory in batches. A SIMD search (find-literal.wat) for a
 * literal that every match must contain rules most of them out. The others are tested on their
 * bytes if possible. Otherwise they are decoded, with one call for the whole batch if it is ASCII.
 */
import { isAscii } from 'node:buffer';
import { instantiate, type WasmExports } from '../../../base/bytes/webassembly.ts';
import type { TextCondition } from '../../../operators/api.ts';
import type { ByteMatcher } from './byte-matcher.ts';
import type { RowRange } from './column-view.ts';
import { WASM } from './find-literal.generated.ts';
import type { SourceDictionary } from './open-tile.ts';
import { requiredLiteral } from './required-literal.ts';

interface Search extends WasmExports {
  find(at: number, end: number, length: number): number;
}

/**
 * WebAssembly memory has the literal at address 0, and the batch of strings after this many bytes.
 */
const LITERAL_BYTES_MAX = 16;
const BATCH_BYTES_MAX = 32 * 1024;
const BATCH_TEXTS_MAX = 1024;
/** The largest gap between strings that count as adjacent. Parquet stores a length before each. */
const GAP_BYTES_MAX = 4;
/** Shorter literals rule out too little. */
const LITERAL_BYTES_MIN = 2;

/** The addresses of the strings of the current batch. */
const STARTS = new Int32Array(BATCH_TEXTS_MAX);
const ENDS = new Int32Array(BATCH_TEXTS_MAX);
let search: Search | undefined;

export class PageSweep {
  readonly #search: Search;
  readonly #memory: Buffer;
  readonly #literal: Uint8Array;
  /** Whether containing the literal is enough for a match, as with `LIKE '%error%'`. */
  readonly #isDecisive: boolean;
  readonly #bytes: ByteMatcher | undefined;
  readonly #matches: (text: string) => boolean;
  readonly #span: { readonly bytes: Uint8Array; from: number; length: number };

  constructor(
    condition: TextCondition,
    bytes: ByteMatcher | undefined,
    matches: (text: string) => boolean,
  ) {
    search ??= instantiate<Search>(WASM);
    this.#search = search;
    this.#memory = Buffer.from(search.memory.buffer);
    const text = requiredLiteral(condition);
    const literal = Buffer.from(text);
    this.#literal = literal.subarray(0, literal.length < LITERAL_BYTES_MIN ? 0 : LITERAL_BYTES_MAX);
    const isInfix = condition.kind === 'like' && condition.pattern === `%${text}%`;
    this.#isDecisive = isInfix && text !== '' && literal.length === this.#literal.length;
    this.#bytes = bytes;
    this.#matches = matches;
    this.#span = { bytes: new Uint8Array(search.memory.buffer), from: 0, length: 0 };
  }

  /** Sets the results of the codes that match to `mark`. The dictionary must have `utf8`. */
  mark(
    dictionary: SourceDictionary,
    { from, until }: RowRange,
    results: Uint8Array,
    mark: number,
  ): void {
    this.#memory.set(this.#literal);
    for (let first = from; first < until;) {
      const count = this.#load(dictionary, first, Math.min(BATCH_TEXTS_MAX, until - first));
      if (count > 0) this.#markBatch(results.subarray(first, first + count), mark);
      else if (this.#matches(dictionary.text(first))) results[first] = mark;
      first += Math.max(1, count);
    }
  }

  /**
   * Copies adjacent strings from code `first` on, and fills STARTS and ENDS. Returns their number,
   * or 0 if the first is too long for a batch.
   */
  #load(dictionary: SourceDictionary, first: number, countMax: number): number {
    const { bytes, from } = dictionary.utf8!(first);
    // Shared memory is copied word by word only between addresses that are aligned alike.
    const shift = LITERAL_BYTES_MAX + (from & 7) - from;
    let [count, end] = [0, from];
    for (; count < countMax; count++) {
      const next = dictionary.utf8!(first + count);
      const isAdjacent =
        next.bytes === bytes && next.from >= end && next.from <= end + GAP_BYTES_MAX;
      if (!isAdjacent || next.from + next.length - from > BATCH_BYTES_MAX) break;
      end = next.from + next.length;
      STARTS[count] = next.from + shift;
      ENDS[count] = end + shift;
    }
    this.#memory.set(bytes.subarray(from, end), from + shift);
    return count;
  }

  #markBatch(results: Uint8Array, mark: number): void {
    const end = ENDS[results.length - 1]!;
    const { length } = this.#literal;
    const isSliced = this.#bytes === undefined && isAscii(this.#memory.subarray(STARTS[0], end));
    const ascii = isSliced ? this.#memory.toString('latin1', 0, end) : undefined;
    // The address of the literal's next occurrence. Strings that end before it cannot match.
    let hit = 0;
    for (let at = 0; at < results.length; at++) {
      if (length > 0 && hit < STARTS[at]!) hit = this.#search.find(STARTS[at]!, end, length);
      if (hit + length <= ENDS[at]! && (this.#isDecisive || this.#test(at, ascii)))
        results[at] = mark;
    }
  }

  #test(at: number, ascii: string | undefined): boolean {
    const [from, until] = [STARTS[at]!, ENDS[at]!];
    if (ascii !== undefined) return this.#matches(ascii.slice(from, until));
    this.#span.from = from;
    this.#span.length = until - from;
    return (
      this.#bytes?.matches(this.#span) ?? this.#matches(this.#memory.toString('utf8', from, until))
    );
  }
}
