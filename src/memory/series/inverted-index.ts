/**
 * Finds the series that have a value: dictionary code → ascending series ids.
 *
 *   list of a code   [count, the only series or the newest block, column]
 *   block            [previous block, up to 7 series; up to 63 once the list is that long]
 *
 * Codes are dense, so the lists are an array, and the index holds no objects. Most values of a
 * high-cardinality dimension belong to one series, and need no block. Series are added in the order
 * of their ids, so every list is ascending.
 *
 * A value that occurs in several columns has one list for all of them, which the caller must
 * filter. Only the writer uses this index; readers get the series that it has selected.
 */
import type { IndexMemory } from '../chunks/arena.ts';
import { grownLength, resized } from '../chunks/tile-memory.ts';

const LIST_INTS = 3;
const COUNT = 0;
const HEAD = 1;
const COLUMN = 2;
const SEVERAL_COLUMNS = -1;
const SMALL_BLOCK_SERIES = 7;
/** A multiple of the small size, so that a position in the list gives the position in its block. */
const LARGE_BLOCK_SERIES = 9 * SMALL_BLOCK_SERIES;
const NO_INTS = new Int32Array(0);

export class InvertedIndex {
  readonly #memory: Pick<IndexMemory, 'charge'>;
  #lists = NO_INTS;
  #blocks = NO_INTS;
  #blocksEnd = 0;

  constructor(memory: Pick<IndexMemory, 'charge'>) {
    this.#memory = memory;
  }

  add(column: number, code: number, series: number): void {
    const list = code * LIST_INTS;
    if (list >= this.#lists.length) {
      this.#lists = resized(this.#memory, this.#lists, grownLength(code + 1) * LIST_INTS);
    }
    const lists = this.#lists;
    const count = lists[list + COUNT]!;
    if (count === 0) {
      lists[list + COUNT] = 1;
      lists[list + HEAD] = series;
      lists[list + COLUMN] = column;
      return;
    }
    if (lists[list + COLUMN] !== column) lists[list + COLUMN] = SEVERAL_COLUMNS;
    let head = lists[list + HEAD]!;
    const last =
      count === 1 ? head : this.#blocks[head + 1 + ((count - 1) % blockSeriesAt(count - 1))];
    if (last === series) return;
    const blockSeries = blockSeriesAt(count);
    if (count === 1 || count % blockSeries === 0) {
      const block = this.#addBlock(blockSeries);
      this.#blocks[count === 1 ? block + 1 : block] = head;
      head = block;
    }
    this.#blocks[head + 1 + (count % blockSeries)] = series;
    lists[list + HEAD] = head;
    lists[list + COUNT] = count + 1;
  }

  /** An upper bound for the number of series that have the code in the column. */
  count(column: number, code: number): number {
    const list = code * LIST_INTS;
    if (list >= this.#lists.length) return 0;
    const own = this.#lists[list + COLUMN];
    return own === column || own === SEVERAL_COLUMNS ? this.#lists[list + COUNT]! : 0;
  }

  /**
   * The series with any of the distinct codes in the column, ascending. `codeOf` returns the code
   * that a series has in that column.
   */
  union(column: number, codes: Iterable<number>, codeOf: (series: number) => number): Int32Array {
    const found = [...codes].filter((code) => this.count(column, code) > 0);
    const ids = new Int32Array(found.reduce((sum, code) => sum + this.count(column, code), 0));
    let end = 0;
    for (const code of found) {
      const from = end;
      end = this.#copyList(code, ids, from);
      if (this.#lists[code * LIST_INTS + COLUMN] === column) continue;
      const until = end;
      end = from;
      for (let at = from; at < until; at++) if (codeOf(ids[at]!) === code) ids[end++] = ids[at]!;
    }
    const matching = end === ids.length ? ids : ids.subarray(0, end);
    return found.length > 1 ? matching.sort() : matching;
  }

  /** Copies a list that is not empty to `ids` from index `from` on. Returns the index after it. */
  #copyList(code: number, ids: Int32Array, from: number): number {
    const count = this.#lists[code * LIST_INTS + COUNT]!;
    let head = this.#lists[code * LIST_INTS + HEAD]!;
    if (count === 1) {
      ids[from] = head;
      return from + 1;
    }
    const blocks = this.#blocks;
    for (let at = from + count; at > from;) {
      const last = at - from - 1;
      const filled = (last % blockSeriesAt(last)) + 1;
      for (let i = filled; i > 0; i--) ids[--at] = blocks[head + i]!;
      head = blocks[head]!;
    }
    return from + count;
  }

  #addBlock(series: number): number {
    const block = this.#blocksEnd;
    this.#blocksEnd += 1 + series;
    if (this.#blocksEnd > this.#blocks.length) {
      this.#blocks = resized(this.#memory, this.#blocks, grownLength(this.#blocksEnd));
    }
    return block;
  }
}

/** The capacity of the block that holds this position of a list. */
function blockSeriesAt(position: number): number {
  return position < LARGE_BLOCK_SERIES ? SMALL_BLOCK_SERIES : LARGE_BLOCK_SERIES;
}
