/**
 * A run: about as many rows of a load as one object holds, in shared memory and in the order of
 * their arrival (maintenance/seal/loaded/load-protocol.ts).
 */
import { larger, smaller } from '../base/numbers/arithmetic.ts';
import { compareInt64 } from '../base/numbers/int64.ts';
import type { ColumnReader } from '../codecs/columns/api.ts';
import { alignedBytes, blockContents, NO_SERIES, type RowBlock } from '../maintenance/api.ts';
import type { CheckedVectors } from './check-vectors.ts';

/** Rows of a validated batch. */
export interface BatchRows extends CheckedVectors {
  readonly reader: ColumnReader;
  /** The ordinal of the batch's first row. */
  readonly firstOrdinal: number;
  readonly appended: RowBlock['appended'];
}

export interface RowTimes {
  readonly minTime: bigint;
  readonly maxTime: bigint;
}

/** The format's version, and the numbers of rows, of series and of columns. */
const HEADER_BYTES = 7;
const SERIES_COUNT_AT = 3;
/** A dictionary with one empty series, which takes the place of the batch's own. */
const DICTIONARY_BYTES = 2;
/** A run may grow by this factor, so that it ends between two times. */
const SLACK = 1.2;

export class RowRun {
  readonly memory: SharedArrayBuffer;
  readonly blocks: RowBlock[] = [];
  rows = 0;
  /** The size of the rows if each had its own strings. */
  bytes = 0;
  #end = 0;
  #lastTime: bigint | undefined;

  constructor(memory: SharedArrayBuffer) {
    this.memory = memory;
  }

  /** It must have rows. */
  get times(): RowTimes {
    return timesOf(this.blocks);
  }

  hasRoomFor({ reader, textBytes }: Pick<BatchRows, 'reader' | 'textBytes'>): boolean {
    const bytes = alignedBytes(blockBytesOf(reader));
    return (
      Math.max(this.#end, this.bytes + (this.rows > 0 ? textBytes : 0)) + bytes <=
      this.memory.byteLength
    );
  }

  /**
   * Returns the row of the batch before which this run ends, if it gets the rows from `from` on.
   * The objects of rows in time order then do not overlap.
   */
  endIn({ view, timesAt, rows }: ColumnReader, from: number, rowsMax: number): number {
    const timeOf = (row: number) => view.getBigInt64(timesAt + 8 * row, true);
    const latest = Math.min(rows, from + Math.max(0, Math.floor(rowsMax * SLACK) - this.rows));
    let end = Math.min(latest, from + Math.max(0, rowsMax - this.rows));
    const last = end > from ? timeOf(end - 1) : this.#lastTime;
    while (end < latest && timeOf(end) === last) end++;
    return end;
  }

  /**
   * Copies the batch. Only its valid rows from `from` to before `until` count. The run must have
   * room for it, unless that range is empty.
   */
  add(batch: BatchRows, from: number, until: number): void {
    if (from === until) return;
    const { reader, columnIds, appended, textBytes } = batch;
    const { rows } = reader;
    const bytes = blockBytesOf(reader);
    const contents = blockContents(new Uint8Array(this.memory, this.#end, bytes), rows);
    const { seriesIds, ordinals } = contents;
    for (let row = 0; row < rows; row++)
      seriesIds[row] = row >= from && row < until ? batch.seriesIds[row]! : NO_SERIES;
    const found = extentOf(reader, seriesIds);
    if (found === undefined) return;
    for (let row = from; row < until; row++) ordinals[row] = batch.firstOrdinal + row;
    contents.batch.set(reader.bytes.subarray(0, HEADER_BYTES));
    contents.batch.set([1, 0], SERIES_COUNT_AT);
    const timesAt = HEADER_BYTES + DICTIONARY_BYTES + 2 * rows;
    // Unlike the methods of typed arrays, these do not write shared memory byte by byte.
    Buffer.from(this.memory, contents.batch.byteOffset, contents.batch.length)
      .fill(0, HEADER_BYTES, timesAt)
      .fill(reader.bytes.subarray(reader.timesAt), timesAt);
    const { count, ...times } = found;
    const place = { holder: this.memory, offset: this.#end, bytes };
    this.blocks.push({ ...place, ...times, rows, columnIds, appended });
    this.#end += alignedBytes(bytes);
    this.rows += count;
    this.bytes += ((bytes + textBytes) * count) / rows;
    this.#lastTime = reader.view.getBigInt64(reader.timesAt + 8 * (until - 1), true);
  }
}

export function timesOf(all: readonly RowTimes[]): RowTimes {
  return {
    minTime: all.map(({ minTime }) => minTime).reduce(smaller),
    maxTime: all.map(({ maxTime }) => maxTime).reduce(larger),
  };
}

function blockBytesOf({ bytes, rows, seriesIndexesAt }: ColumnReader): number {
  return 8 * rows + HEADER_BYTES + DICTIONARY_BYTES + bytes.length - seriesIndexesAt;
}

/** Returns the number and the times of the rows that have a series, if there are any. */
function extentOf({ view, timesAt }: ColumnReader, seriesIds: Int32Array) {
  let [count, minAt, maxAt, minLo, minHi, maxLo, maxHi] = [0, 0, 0, 0, 0, 0, 0];
  for (let row = 0, at = timesAt; row < seriesIds.length; row++, at += 8) {
    if (seriesIds[row] === NO_SERIES) continue;
    const lo = view.getInt32(at, true);
    const hi = view.getInt32(at + 4, true);
    if (count === 0 || compareInt64(lo, hi, minLo, minHi) < 0) {
      minAt = at;
      minLo = lo;
      minHi = hi;
    }
    if (count++ === 0 || compareInt64(lo, hi, maxLo, maxHi) > 0) {
      maxAt = at;
      maxLo = lo;
      maxHi = hi;
    }
  }
  if (count === 0) return undefined;
  return { count, minTime: view.getBigInt64(minAt, true), maxTime: view.getBigInt64(maxAt, true) };
}
