/**
 * Reads some rows of one column of an object, from only the pages that hold them.
 *
 *     pages    ├──────┼──────┼──────┼──────┤├──────┼──────┤     two row groups
 *     rows        ▓▓                  ▓▓▓      ▓
 *     read     ├──────┤             ├──────┤├──────┤            and each group's dictionary
 */

import { assert } from '../../base/assert.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { decodeChunk, ROW_BYTES, type RowRange, zstdDecoder } from '../../codecs/parquet/api.ts';
import type { VectorView } from '../../engine/api.ts';
import type { ObjectBlocks } from '../cache/block-cache.ts';
import { OBJECT_ROW_GROUP_ROWS } from '../format/write-object.ts';
import type { IndexedPage, PageList } from './index-format.ts';
import { countUpTo } from './series-index.ts';

/** The needed pages of one row group, which are decoded like a column chunk. */
interface Part {
  readonly group: number;
  readonly pages: IndexedPage[];
  rows: number;
  /** The requested rows, among those of these pages. */
  readonly ranges: RowRange[];
}

/** It is shared, because values are copied out before the next await. */
let memory: ArrayBuffer | undefined;

export class ColumnPages {
  readonly #list: PageList;
  readonly #parts: Part[] = [];

  /** `ranges` must ascend. */
  constructor(list: PageList, ranges: readonly RowRange[]) {
    this.#list = list;
    let last = -1;
    for (const { from, until } of ranges) {
      for (let at = pageOf(list, from), row = from; row < until; at++) {
        const [range, bytes, group, end] = list.pages[at]!;
        const part = this.#partOf(group);
        if (at > last) {
          part.pages.push([range, bytes]);
          part.rows += end - firstRowOf(list, at);
          last = at;
        }
        const next = Math.min(until, end);
        part.ranges.push({ from: part.rows - (end - row), until: part.rows - (end - next) });
        row = next;
      }
    }
  }

  get uncompressedBytes(): number {
    return sumOf(this.#parts, ({ pages }) => sumOf(pages, ([, bytes]) => bytes));
  }

  /**
   * Calls `use` for consecutive runs of the rows. The values are valid only during the call.
   * `pause` is awaited before they are decoded.
   */
  async read(
    blocks: ObjectBlocks,
    pause: () => Promise<void> | undefined,
    use: (values: VectorView, rows: RowRange) => void,
  ): Promise<void> {
    const all = this.#parts.flatMap(({ pages }) => pages.map(([range]) => range));
    const fetched = await blocks.readBytes(all);
    const decompress = await zstdDecoder();
    await pause();
    memory ??= new ArrayBuffer(OBJECT_ROW_GROUP_ROWS * ROW_BYTES);
    let at = 0;
    for (const { pages, rows, ranges } of this.#parts) {
      assert(rows <= OBJECT_ROW_GROUP_ROWS, 'a row group has a limited number of rows');
      const own = fetched.slice(at, at + pages.length);
      at += pages.length;
      const bytes = own.length === 1 ? own[0]! : Buffer.concat(own);
      const needed = { from: ranges[0]!.from, until: ranges.at(-1)!.until };
      const values = decodeChunk(this.#list, { bytes, rows, memory, needed }, decompress);
      for (const range of ranges) use(values, range);
    }
  }

  #partOf(group: number): Part {
    if (this.#parts.at(-1)?.group !== group) {
      const dictionary = this.#list.dictionaries[group];
      this.#parts.push({ group, pages: dictionary ? [dictionary] : [], rows: 0, ranges: [] });
    }
    return this.#parts.at(-1)!;
  }
}

/** Narrows the rows of one series to the pages of the time column that overlap a range of times. */
export function rowsInTimes(
  list: PageList,
  { from, until }: RowRange,
  [firstMs, lastMs]: readonly [number, number],
): RowRange {
  const isOutside = (page: number) =>
    list.times![page]![1] < firstMs || list.times![page]![0] > lastMs;
  let [first, last] = [pageOf(list, from), pageOf(list, until - 1)];
  while (first <= last && isOutside(first)) first++;
  while (first <= last && isOutside(last)) last--;
  if (first > last) return { from, until: from };
  return {
    from: Math.max(from, firstRowOf(list, first)),
    until: Math.min(until, firstRowOf(list, last + 1)),
  };
}

function pageOf({ pages }: PageList, row: number): number {
  return countUpTo(pages, ([, , , until]) => until <= row);
}

function firstRowOf({ pages }: PageList, page: number): number {
  return pages[page - 1]?.[3] ?? 0;
}
