/**
 * Sorts the rows of a load by series and time. Only their positions are sorted, by counting the
 * rows of each series. A column is then copied to those positions when it is needed.
 */
import { lowerBound } from '../../../base/numbers/arithmetic.ts';
import { compareInt64, fromBigInt } from '../../../base/numbers/int64.ts';
import { type BatchColumn, ColumnReader } from '../../../codecs/columns/api.ts';
import type { Workspace } from '../column-buffer.ts';
import type { TimeSpan } from '../time-spans.ts';
import { type BlockContents, type LoadedRows, NO_SERIES, type RowBlock } from './load-protocol.ts';
import { rankSeries, type SeriesRanks } from './series-keys.ts';

export interface SortedBlock extends BlockContents {
  readonly block: RowBlock;
  readonly reader: ColumnReader;
  /** The position of each row, or -1 if it is not selected. */
  readonly positions: Int32Array;
}

/** The values of one column, by position. */
export interface SortedColumn {
  /** As in a DenseColumn. The codes of strings are unique among all blocks. */
  readonly cells: Int32Array;
  /** Undefined if all rows have a value. */
  readonly hasValue: Uint8Array | undefined;
  /** The number of codes. */
  readonly texts: number;
  readonly utf8Of: (code: number) => Uint8Array;
}

export class SortedRows {
  readonly ranks: SeriesRanks;
  readonly blocks: readonly SortedBlock[];
  readonly rows: number;
  /** The position of each series' first row, followed by the number of rows. */
  readonly runStarts: Int32Array;
  /** An id of each of these series. */
  readonly runSeries: Int32Array;
  /** The halves of each row's time. */
  readonly times: Int32Array;
  /** The positions of the rows that have the same key as the one before, which has arrived earlier. */
  readonly duplicates: number[] = [];
  /** Two cells for each row, which hold the column that was requested last. */
  readonly scratch: Int32Array;

  /** Rows outside `span` are left out. */
  constructor(
    input: LoadedRows,
    contents: readonly BlockContents[],
    span: TimeSpan,
    memory: Workspace,
  ) {
    this.ranks = rankSeries(input.series, input.ranks);
    const { order, rankOf } = this.ranks;
    const [from, until] = input.rankRange ?? [0, order.length];
    const all = memory.takeIntegers(
      contents.reduce((sum, { ordinals }) => sum + ordinals.length, 0),
    );
    let end = 0;
    this.blocks = contents.map((each, at) => {
      const reader = ColumnReader.ofChecked(each.batch);
      end += reader.rows;
      const positions = all.subarray(end - reader.rows, end);
      return { ...each, block: input.blocks[at]!, reader, positions };
    });
    const counts = new Int32Array(until - from);
    const ids = new Int32Array(until - from);
    for (const block of this.blocks) {
      selectRanks(block, rankOf, from, until);
      dropOtherTimes(block, span);
      countRows(block, counts, ids);
    }
    this.runSeries = ids.filter((_, rank) => counts[rank]! > 0);
    this.runStarts = startsOf(counts, this.runSeries.length);
    this.rows = this.runStarts.at(-1)!;
    this.times = memory.takeIntegers(2 * this.rows);
    this.scratch = memory.takeIntegers(2 * this.rows);
    for (const block of this.blocks) {
      assignPositions(block.positions, counts);
      copyCells(block.reader.view, block.reader.timesAt, block.positions, this.times);
    }
    this.#sortTimes(all);
  }

  /** Returns undefined if no block has the column. The result is valid until the next call. */
  column(columnId: number): SortedColumn | undefined {
    const sources = this.blocks.flatMap((sorted) => {
      const column = sorted.reader.columns[sorted.block.columnIds.indexOf(columnId)];
      return column === undefined ? [] : { ...sorted, column };
    });
    if (sources.length === 0) return undefined;
    const isFull =
      sources.length === this.blocks.length && sources.every(({ column }) => column.bitmapAt < 0);
    const hasValue = isFull ? undefined : new Uint8Array(this.rows);
    const cells = this.scratch;
    const firstCodes = [0];
    for (const { reader, column, positions } of sources) {
      const present = column.bitmapAt < 0 ? positions : withValues(reader, column, positions);
      const { valuesAt, valueBytes, textRanges } = column;
      if (valueBytes === 8) copyCells(reader.view, valuesAt, present, cells);
      else
        copyCodes(reader.view, { valuesAt, valueBytes, add: firstCodes.at(-1)! }, present, cells);
      if (hasValue) markRows(present, hasValue);
      firstCodes.push(firstCodes.at(-1)! + textRanges.length / 2);
    }
    const utf8Of = (code: number): Uint8Array => {
      const at = lowerBound(firstCodes, code + 1) - 1;
      const { reader, column } = sources[at]!;
      const own = 2 * (code - firstCodes[at]!);
      return reader.bytes.subarray(column.textRanges[own], column.textRanges[own + 1]);
    };
    return { cells, hasValue, texts: firstCodes.at(-1)!, utf8Of };
  }

  /** Returns the ordinal of the row at each position. */
  ordinals(): Int32Array {
    const sorted = new Int32Array(this.rows);
    for (const { positions, ordinals } of this.blocks) {
      for (let row = 0; row < positions.length; row++)
        if (positions[row]! >= 0) sorted[positions[row]!] = ordinals[row]!;
    }
    return sorted;
  }

  /** Most series arrive in the order of their times, and stay as they are. */
  #sortTimes(positions: Int32Array): void {
    const { runStarts, times } = this;
    const compare = (a: number, b: number) =>
      compareInt64(times[2 * a]!, times[2 * a + 1]!, times[2 * b]!, times[2 * b + 1]!);
    let movedTo: Int32Array | undefined;
    for (let run = 0; run + 1 < runStarts.length; run++) {
      const [from, until] = [runStarts[run]!, runStarts[run + 1]!];
      if (areAscending(times, from, until)) continue;
      movedTo ??= new Int32Array(this.rows).map((_, position) => position);
      const sorted = Array.from(movedTo.subarray(from, until)).sort(compare);
      const before = times.slice(2 * from, 2 * until);
      for (let position = from; position < until; position++) {
        const earlier = sorted[position - from]!;
        movedTo[earlier] = position;
        times[2 * position] = before[2 * (earlier - from)]!;
        times[2 * position + 1] = before[2 * (earlier - from) + 1]!;
        if (position > from && compare(position - 1, position) === 0)
          this.duplicates.push(position);
      }
    }
    if (movedTo === undefined) return;
    for (let row = 0; row < positions.length; row++)
      if (positions[row]! >= 0) positions[row] = movedTo[positions[row]!]!;
  }
}

/** Sets the position of each selected row to the rank of its series, counted from `from`. */
function selectRanks(block: SortedBlock, rankOf: Int32Array, from: number, until: number): void {
  const { seriesIds, positions } = block;
  for (let row = 0; row < positions.length; row++) {
    const rank = seriesIds[row] === NO_SERIES ? -1 : rankOf[seriesIds[row]!]!;
    positions[row] = rank >= from && rank < until ? rank - from : -1;
  }
}

function dropOtherTimes({ block, reader, positions }: SortedBlock, span: TimeSpan): void {
  if (span.fromTime <= block.minTime && block.maxTime < span.untilTime) return;
  const [first, last] = [fromBigInt(span.fromTime), fromBigInt(span.untilTime - 1n)];
  const { view, timesAt } = reader;
  for (let row = 0; row < positions.length; row++) {
    const lo = view.getInt32(timesAt + 8 * row, true);
    const hi = view.getInt32(timesAt + 8 * row + 4, true);
    if (compareInt64(lo, hi, first.lo, first.hi) < 0 || compareInt64(lo, hi, last.lo, last.hi) > 0)
      positions[row] = -1;
  }
}

function countRows({ seriesIds, positions }: SortedBlock, counts: Int32Array, ids: Int32Array) {
  for (let row = 0; row < positions.length; row++) {
    const rank = positions[row]!;
    if (rank >= 0 && counts[rank]!++ === 0) ids[rank] = seriesIds[row]!;
  }
}

/** Replaces each count by the sum of those before it. Returns these sums for the series with rows. */
function startsOf(counts: Int32Array, runs: number): Int32Array {
  const starts = new Int32Array(runs + 1);
  for (let rank = 0, run = 0; rank < counts.length; rank++) {
    const count = counts[rank]!;
    counts[rank] = starts[run]!;
    if (count > 0) starts[++run] = counts[rank]! + count;
  }
  return starts;
}

function assignPositions(positions: Int32Array, next: Int32Array): void {
  for (let row = 0; row < positions.length; row++)
    if (positions[row]! >= 0) positions[row] = next[positions[row]!]!++;
}

function areAscending(times: Int32Array, from: number, until: number): boolean {
  for (let at = 2 * from + 2; at < 2 * until; at += 2)
    if (compareInt64(times[at - 2]!, times[at - 1]!, times[at]!, times[at + 1]!) >= 0) return false;
  return true;
}

/** Returns the positions of the rows that have a value, which are all that a column stores. */
function withValues({ bytes }: ColumnReader, column: BatchColumn, positions: Int32Array) {
  const present = new Int32Array(column.values);
  const { bitmapAt } = column;
  for (let row = 0, count = 0; count < present.length; row++) {
    present[count] = positions[row]!;
    count += (bytes[bitmapAt + (row >> 3)]! >> (row & 7)) & 1;
  }
  return present;
}

function markRows(positions: Int32Array, isMarked: Uint8Array): void {
  for (let at = 0; at < positions.length; at++)
    if (positions[at]! >= 0) isMarked[positions[at]!] = 1;
}

function copyCells(view: DataView, valuesAt: number, positions: Int32Array, cells: Int32Array) {
  for (let value = 0; value < positions.length; value++) {
    const position = positions[value]!;
    if (position < 0) continue;
    cells[2 * position] = view.getInt32(valuesAt + 8 * value, true);
    cells[2 * position + 1] = view.getInt32(valuesAt + 8 * value + 4, true);
  }
}

function copyCodes(
  view: DataView,
  { valuesAt, valueBytes, add }: { valuesAt: number; valueBytes: number; add: number },
  positions: Int32Array,
  cells: Int32Array,
): void {
  for (let value = 0; value < positions.length; value++) {
    if (positions[value]! < 0) continue;
    const at = valuesAt + valueBytes * value;
    cells[2 * positions[value]!] =
      valueBytes === 1 ? view.getUint8(at) : add + view.getUint16(at, true);
  }
}
