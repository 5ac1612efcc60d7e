/**
 * Reads the input of window functions and ASOF joins, for scan/execute/by-series/batches.ts. It
 * copies the rows of some partitions into a batch (batch.ts), in which each partition is contiguous
 * and in order of time. A partition has all series with the same PARTITION BY or join keys.
 *
 * The rows are stored in tiles, which are parts of the table in memory, as slices of up to 1,024
 * rows of one series. read() filters each slice and notes which rows pass. A column is copied only
 * when the batch is asked for it, and merged-order.ts sorts the rows if the slices overlap in time.
 */
import { assert } from '../../../base/assert.ts';
import {
  columnTypeOf,
  type KernelColumn,
  type Partition,
  type Scan,
} from '../../../operators/api.ts';
import { IN_PLACE, type OpenTile, SliceRows } from '../rows/open-tile.ts';
import { RowFilters } from '../rows/row-selection.ts';
import { seriesCode } from '../rows/series-filter.ts';
import { TIME, Vector } from '../rows/vector.ts';
import { Batch, type BatchSpace, TIME_ID } from './batch.ts';
import { type Cells, isWide } from './cells.ts';
import { mergedOrder } from './merged-order.ts';
import type { Partitions } from './partitions.ts';

/**
 * The rows of one slice that pass the filter: those that `order` lists at [from, until). They are
 * copied to the rows of the batch from `to` on.
 */
interface Piece extends Pick<SliceRows, 'tile' | 'slice' | 'order' | 'from' | 'until'> {
  readonly to: number;
}

/** Below this many rows, a loop copies faster than a call of set(). */
const SET_ROWS_MIN = 32;

/** Returns the stored column that has this id in the logical plan, if the scan reads it. */
export function columnOfScan(
  { ids, input }: Partition<Scan>,
  id: number,
): KernelColumn | undefined {
  const source = input.columns[ids.indexOf(id)]?.source;
  assert(source?.kind !== 'version', 'the versions of a scan have been merged');
  return source;
}

export class PartitionReader {
  readonly #operator: Partition<Scan>;
  readonly #partitions: Partitions;
  readonly #space: BatchSpace;
  readonly #filters: RowFilters;
  readonly #vector = new Vector();
  #rows: SliceRows | undefined;

  constructor(operator: Partition<Scan>, partitions: Partitions, space: BatchSpace) {
    this.#operator = operator;
    this.#partitions = partitions;
    this.#space = space;
    this.#filters = new RowFilters(operator.input.filter);
  }

  /**
   * Returns a batch of the partitions with these numbers. NO_PARTITION gives an empty one.
   *
   * `near` is the left side of an ASOF join whose right side is being read. Rows that cannot be the
   * match of any of its rows may then be left out.
   */
  read(numbers: Int32Array, near?: Batch): Batch {
    const starts = new Int32Array(numbers.length + 1);
    const pieces: Piece[] = [];
    let [at, to] = [0, 0];
    const add = (tile: OpenTile, slice: number): void => {
      this.#rows ??= new SliceRows(tile);
      const rows = this.#rows.begin(tile, slice);
      if (!this.#filters.apply(rows)) return;
      // narrowTo() searches consecutive rows, so it cannot be used after a filter has removed some.
      if (near && rows.order === IN_PLACE) narrowTo(near, at, rows);
      const { from, until } = rows;
      // The filters reuse their list of rows for the next slice, so it has to be copied.
      const order = rows.order === IN_PLACE ? IN_PLACE : rows.order.slice(0, until);
      pieces.push({ tile, slice, order, from, until, to });
      to += until - from;
    };
    for (; at < numbers.length; starts[++at] = to) {
      if (!near || near.starts[at]! < near.starts[at + 1]!)
        this.#partitions.forEachSlice(numbers[at]!, add);
    }
    const stored: Batch = new Batch(this.#space, starts, (id) => {
      if (id === TIME_ID) return this.#column(TIME, pieces, to);
      const column = columnOfScan(this.#operator, id);
      if (column?.kind === 'time') return stored.find(TIME_ID);
      return column && this.#column(column, pieces, to);
    });
    const firsts = pieces.map((piece) => piece.to);
    const order = mergedOrder(stored, firsts, this.#operator.arrival);
    return order ? new Batch(this.#space, starts, stored.sourceAt(order)) : stored;
  }

  /** Copies one column of all pieces into a new column with `rows` rows. */
  #column(column: KernelColumn, pieces: readonly Piece[], rows: number): Cells {
    const { arena, dictionary } = this.#space;
    const cells = arena.cells(columnTypeOf(column), rows);
    const vector = this.#vector;
    for (const piece of pieces) {
      const { tile, slice, order, from, until, to } = piece;
      if (column.kind === 'time' && order === IN_PLACE) {
        tile.reader.timesOf(slice).copy(from, until, cells.ints, 2 * to);
      } else if (column.kind === 'dimension' || column.kind === 'measure_name') {
        const code = seriesCode(tile, tile.reader.seriesOf(slice), column);
        if (code < 0) this.#setNulls(cells, piece);
        else cells.ints.fill(dictionary.firstOf(tile) + code, to, to + until - from);
      } else if (vector.locate(tile, slice, column)) this.#copy(cells, piece);
      else this.#setNulls(cells, piece);
    }
    return cells;
  }

  #setNulls(cells: Cells, { from, until, to }: Piece): void {
    const [end, width] = [to + until - from, isWide(cells) ? 2 : 1];
    cells.ints.fill(0, width * to, width * end);
    this.#space.arena.validOf(cells).fill(0, to, end);
  }

  /** Copies the values of a piece from #vector, which must have been located at its slice. */
  #copy(cells: Cells, piece: Piece): void {
    const vector = this.#vector;
    const { ints, bytes, base } = vector;
    const { tile, order, from, until } = piece;
    const [out, shift] = [cells.ints, piece.to - from];
    if (isWide(cells)) copyWide(vector, piece, out);
    else if (cells.type === 'boolean') {
      for (let at = from; at < until; at++) out[shift + at] = bytes[base + order[at]!]!;
    } else {
      const first = this.#space.dictionary.firstOf(tile);
      for (let at = from; at < until; at++) out[shift + at] = first + ints[base + order[at]!]!;
    }
    if (vector.bits === undefined) return;
    const valid = this.#space.arena.validOf(cells);
    for (let at = from; at < until; at++) if (vector.isNull(order[at]!)) valid[shift + at] = 0;
  }
}

/** Copies values of 64 bits, each of which is two integers. */
function copyWide(
  { ints, base }: Vector,
  { order, from, until, to }: Piece,
  out: Int32Array,
): void {
  if (order === IN_PLACE && until - from >= SET_ROWS_MIN) {
    out.set(ints.subarray(2 * (base + from), 2 * (base + until)), 2 * to);
    return;
  }
  for (let at = from, cell = 2 * to; at < until; at++) {
    out[cell++] = ints[2 * (base + order[at]!)]!;
    out[cell++] = ints[2 * (base + order[at]!) + 1]!;
  }
}

/**
 * Narrows a slice of an ASOF join's right side to the rows that can match a partition of the left
 * batch: those between its first and last time, and the nearest one on either side.
 */
function narrowTo({ times, starts }: Batch, partition: number, rows: SliceRows): void {
  const own = rows.tile.reader.timesOf(rows.slice);
  const { from, until } = rows;
  const [first, last] = [2 * starts[partition]!, 2 * starts[partition + 1]! - 2];
  rows.from = Math.max(from, own.lowerBound(from, until, times[first]!, times[first + 1]!) - 1);
  // The times of a series are distinct, so at most one row has the last time itself.
  rows.until = Math.min(until, own.lowerBound(from, until, times[last]!, times[last + 1]!) + 2);
}
