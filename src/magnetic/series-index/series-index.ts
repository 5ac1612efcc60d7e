/** Reads the series index of one object (index-format.ts), block by block. */
import { assertDefined } from '../../base/assert.ts';
import type { CheckedRange } from '../../tiles/api.ts';
import type { ObjectBlocks } from '../cache/block-cache.ts';
import { type ColumnContent, type KeyColumn, objectColumn } from '../format/object-layout.ts';
import {
  INDEX_VERSION,
  type IndexDirectory,
  type IndexedKey,
  type PageList,
  SERIES_PER_BLOCK,
  sumUp,
  type TermBlockEntry,
  unpackBlock,
} from './index-format.ts';
import { IntegerLists } from './integer-lists.ts';
import { TermBlock } from './term-block.ts';

/** The values that can match: some strings, or all that begin with a prefix and pass a test. */
export type TermSearch =
  | { readonly terms: readonly string[] }
  | { readonly prefix: string; readonly matches: (term: string) => boolean };

export interface IndexedSeries {
  /** The value in each of the requested key columns. */
  readonly values: readonly (string | undefined)[];
  /** The positions of its rows in the object. */
  readonly from: number;
  readonly until: number;
}

interface SeriesBlock {
  readonly starts: Int32Array;
  readonly codes: readonly Int32Array[];
}

/** Term blocks that are read together when a column is searched. */
const BLOCKS_PER_STEP = 8;

export class SeriesIndex {
  readonly blocks: ObjectBlocks;
  readonly #directory: IndexDirectory;

  private constructor(blocks: ObjectBlocks, directory: IndexDirectory) {
    this.blocks = blocks;
    this.#directory = directory;
  }

  /** Resolves with undefined for an index of a later version. */
  static async open(blocks: ObjectBlocks, at: CheckedRange): Promise<SeriesIndex | undefined> {
    const [directory] = await blocks.read([at], plain<IndexDirectory>);
    return directory?.v === INDEX_VERSION ? new SeriesIndex(blocks, directory) : undefined;
  }

  /** The number of series. */
  get size(): number {
    return this.#directory.series;
  }

  /** The version of all rows, if they have the same. */
  get rowVersion(): bigint | undefined {
    const { rowVersion } = this.#directory;
    return rowVersion === undefined ? undefined : BigInt(rowVersion);
  }

  /** Whether some series have no value in the column. */
  hasNulls(column: KeyColumn): boolean {
    return this.#key(column)?.hasNulls ?? true;
  }

  /** Yields the distinct values of a column, a block at a time. */
  async *terms(column: KeyColumn): AsyncGenerator<readonly string[]> {
    for await (const { terms } of this.#inSteps(this.#key(column)?.blocks ?? [])) yield terms;
  }

  /**
   * Resolves with the series of each value that matches, in ascending order. `pause` is called with
   * the number of values that have been tested.
   */
  async postings(
    column: KeyColumn,
    search: TermSearch,
    pause: (tested: number) => Promise<void> | undefined,
  ): Promise<readonly Int32Array[]> {
    const entries = this.#key(column)?.blocks ?? [];
    const blockOf = (term: string) => countUpTo(entries, ([first]) => first <= term) - 1;
    const found: Int32Array[] = [];
    if ('terms' in search) {
      const terms = [...new Set(search.terms)].filter((term) => blockOf(term) >= 0);
      const blocks = await this.#termBlocks(entries, terms.map(blockOf));
      for (const term of terms) {
        const block = blocks.get(blockOf(term))!;
        const at = block.lowerBound(term);
        if (at < block.size && block.term(at) === term) found.push(block.postings(at));
      }
      return found;
    }
    const { prefix, matches } = search;
    const until = countUpTo(entries, ([first]) => first.slice(0, prefix.length) <= prefix);
    for await (const block of this.#inSteps(entries.slice(Math.max(0, blockOf(prefix)), until))) {
      const first = block.lowerBound(prefix);
      let at = first;
      for (; at < block.size; at++) {
        const term = block.term(at);
        if (!term.startsWith(prefix)) break;
        if (matches(term)) found.push(block.postings(at));
      }
      await pause(at - first);
    }
    return found;
  }

  /** Describes the series with these ascending numbers. */
  async series(ids: Int32Array, columns: readonly KeyColumn[]): Promise<readonly IndexedSeries[]> {
    const { seriesBlocks, keys } = this.#directory;
    const blockOf = (id: number) => Math.floor(id / SERIES_PER_BLOCK);
    const blocks = await this.#some(
      Array.from(ids, blockOf),
      (at) => seriesBlocks[at],
      seriesBlock,
    );
    const series = Array.from(ids, (id) => {
      const { starts, codes } = blocks.get(blockOf(id))!;
      const at = id % SERIES_PER_BLOCK;
      const values: (string | undefined)[] = [];
      return { values, from: starts[at]!, until: starts[at + 1]!, codes, at };
    });
    for (const column of columns) {
      const key = this.#key(column);
      const place = keys.indexOf(key!);
      const codes = series.map(({ codes: all, at }) => all[place]?.[at] ?? -1);
      const terms = await this.#termsOf(key?.blocks ?? [], codes);
      for (const [at, { values }] of series.entries()) values.push(terms[at]);
    }
    return series;
  }

  async pageList(column: ColumnContent): Promise<PageList> {
    const { fieldId } = objectColumn(column);
    const entry = this.#directory.pageLists.find(([id]) => id === fieldId);
    const [list] = await this.blocks.read([assertDefined(entry, 'a column')[1]], plain<PageList>);
    return list!;
  }

  #key(column: KeyColumn): IndexedKey | undefined {
    const { fieldId } = objectColumn(column);
    return this.#directory.keys.find((key) => key.fieldId === fieldId);
  }

  async #termsOf(entries: readonly TermBlockEntry[], codes: readonly number[]) {
    const numbers = codes.map((code) => countUpTo(entries, ([, first]) => first <= code) - 1);
    const present = numbers.filter((number) => number >= 0);
    const blocks = await this.#termBlocks(entries, present);
    return numbers.map((number, at) => blocks.get(number)?.term(codes[at]! - entries[number]![1]));
  }

  #termBlocks(entries: readonly TermBlockEntry[], numbers: readonly number[]) {
    return this.#some(numbers, (at) => entries[at]?.[2], termBlock);
  }

  /** Reads each of the blocks with these numbers once. */
  async #some<T>(
    numbers: readonly number[],
    rangeOf: (number: number) => CheckedRange | undefined,
    decode: (bytes: Uint8Array) => { readonly value: T; readonly bytes: number },
  ): Promise<ReadonlyMap<number, T>> {
    const distinct = [...new Set(numbers)].sort((a, b) => a - b);
    const ranges = distinct.map((number) => assertDefined(rangeOf(number), 'a block'));
    const blocks = await this.blocks.read(ranges, decode);
    return new Map(distinct.map((number, at) => [number, blocks[at]!]));
  }

  async *#inSteps(entries: readonly TermBlockEntry[]): AsyncGenerator<TermBlock> {
    for (let from = 0; from < entries.length; from += BLOCKS_PER_STEP) {
      const ranges = entries.slice(from, from + BLOCKS_PER_STEP).map(([, , range]) => range);
      yield* await this.blocks.read(ranges, termBlock);
    }
  }
}

/** Returns the number of leading items that pass the test. No later item may pass it. */
export function countUpTo<T>(items: ArrayLike<T>, test: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (test(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Parsed JSON takes about this many bytes of the heap for each of its characters. */
const HEAP_BYTES_PER_CHAR = 4;

function plain<Json>(packed: Uint8Array) {
  const text = unpackBlock(packed).toString();
  return { value: JSON.parse(text) as Json, bytes: text.length * HEAP_BYTES_PER_CHAR };
}

function termBlock(packed: Uint8Array) {
  const value = new TermBlock(packed);
  return { value, bytes: value.bytes };
}

function seriesBlock(packed: Uint8Array): { value: SeriesBlock; bytes: number } {
  const lists = new IntegerLists(unpackBlock(packed));
  const starts = sumUp(lists.list(0));
  const codes: Int32Array[] = [];
  for (let key = 1; key < lists.count; key++) codes.push(sumUp(lists.list(key)));
  return { value: { starts, codes }, bytes: starts.byteLength * lists.count };
}
