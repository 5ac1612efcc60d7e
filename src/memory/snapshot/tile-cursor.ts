/**
 * Gathers the rows of a snapshot into vectors, column by column.
 *
 *   next(2048) ──►  runs:  slice 4 rows 10…500 → 0…490 · slice 5 rows 0…7 → 490…497 · …
 *   readTime(out), readCells(id, out, nulls), …   copy each run to its offset in `out`
 *
 * Measure name and dimensions belong to the series and are constant within a run. Callers get them
 * per run: `runSeries(i)`, `runFrom(i)`, `runUntil(i)`, then reader.dimensionCode(). Outputs are
 * ordinary or shared arrays of the caller; 8-byte columns of all types are copied as halves of 32
 * bits.
 */
import { copyVersions } from '../chunks/row-keys.ts';
import { SLICE, SLICE_INTS } from './snapshot.ts';
import type { TileReader } from './tile-reader.ts';

/** For fewer rows than this a loop is faster than creating views and copying between them. */
const LOOP_ROWS_MAX = 24;

/** A selection vector: the ascending row numbers in `order` at the positions [from, until). */
interface SelectedRows {
  readonly order: Int32Array;
  readonly from: number;
  readonly until: number;
}

/** Selects rows of a slice. It is called once per slice. */
export interface SliceFilter {
  /** Returns undefined if no row is selected. The result is valid until the next call. */
  rowsOf(slice: number): SelectedRows | undefined;
}

export interface NullSink {
  setNull(row: number): void;
  setNulls(from: number, until: number): void;
}

export class TileCursor {
  runs = 0;
  rows = 0;
  readonly #reader: TileReader;
  readonly #filter: SliceFilter | undefined;
  #slice = 0;
  #selected: SelectedRows | undefined;
  /**
   * The next row within the slice, or its position in the selection; -1 before the slice is
   * started.
   */
  #row = -1;
  #runSlice = new Int32Array(64);
  #runRow = new Int32Array(64);
  /** The output index at which each run starts, with one more entry for the end. */
  #runAt = new Int32Array(65);
  /** The slot that was looked up last, with its layout and column. */
  #slot = -1;
  #slotLayout = -1;
  #slotColumn = -1;

  constructor(reader: TileReader, filter?: SliceFilter) {
    this.#filter = filter;
    this.#reader = reader;
  }

  /** Makes the next rows begin with this slice. */
  seek(slice: number): void {
    this.#slice = slice;
    this.#row = -1;
  }

  /**
   * Moves to the next rows, at most `rowsMax`, which make up at most `runsMax` runs. Returns their
   * number, which is 0 at the end.
   */
  next(rowsMax: number, runsMax = rowsMax): number {
    this.runs = 0;
    this.rows = 0;
    if (this.#filter !== undefined) return this.#nextFiltered(this.#filter, rowsMax, runsMax);
    while (this.rows < rowsMax && this.runs < runsMax && this.#slice < this.#reader.sliceCount) {
      const until = this.#reader.rowUntil(this.#slice);
      const row = this.#row < 0 ? this.#reader.rowFrom(this.#slice) : this.#row;
      const taken = Math.min(until - row, rowsMax - this.rows);
      this.#addRun(this.#slice, row, taken);
      if (row + taken === until) {
        this.#slice += 1;
        this.#row = -1;
      } else {
        this.#row = row + taken;
      }
    }
    return this.rows;
  }

  #nextFiltered(filter: SliceFilter, rowsMax: number, runsMax: number): number {
    while (this.rows < rowsMax && this.runs < runsMax && this.#slice < this.#reader.sliceCount) {
      if (this.#row < 0) {
        this.#selected = filter.rowsOf(this.#slice);
        this.#row = this.#selected?.from ?? 0;
      }
      if (this.#selected === undefined || this.#row === this.#selected.until) {
        this.#slice += 1;
        this.#row = -1;
        continue;
      }
      const { order, until } = this.#selected;
      const first = order[this.#row]!;
      const most = Math.min(until - this.#row, rowsMax - this.rows);
      let taken = order[this.#row + most - 1] === first + most - 1 ? most : 1;
      while (taken < most && order[this.#row + taken] === first + taken) taken++;
      this.#addRun(this.#slice, first, taken);
      this.#row += taken;
    }
    return this.rows;
  }

  runSeries(run: number): number {
    return this.#reader.seriesOf(this.#runSlice[run]!);
  }

  runFrom(run: number): number {
    return this.#runAt[run]!;
  }

  runUntil(run: number): number {
    return this.#runAt[run + 1]!;
  }

  /** Copies the times as halves of nanoseconds: [2r] is the low half, [2r + 1] the high one. */
  readTime(out: Int32Array): void {
    for (let run = 0; run < this.runs; run++) {
      const slice = this.#runSlice[run]!;
      const from = this.#runRow[run]!;
      const until = from + this.runUntil(run) - this.runFrom(run);
      this.#reader.timesOf(slice).copy(from, until, out, 2 * this.runFrom(run));
    }
  }

  readVersion(out: Int32Array): void {
    for (let run = 0; run < this.runs; run++) {
      const slice = this.#runSlice[run]!;
      const first = this.#reader.versionOf(slice, this.#runRow[run]!);
      copyVersions(first, out, 2 * this.runFrom(run), 2 * this.runUntil(run));
    }
  }

  /**
   * Copies a double, bigint or timestamp column as halves. Cells of NULL rows have arbitrary
   * values.
   */
  readCells(columnId: number, out: Int32Array, nulls: NullSink): void {
    for (let run = 0; run < this.runs; run++) {
      const slice = this.#runSlice[run]!;
      const slot = this.#slotOf(slice, columnId);
      if (slot >= 0) this.#copyHalves(run, this.#reader.columnByte(slice, slot), out);
      this.#putNulls(run, slot, nulls);
    }
  }

  /** Copies a varchar column as codes of reader.dictionary, with -1 for NULL. */
  readCodes(columnId: number, out: Int32Array, nulls: NullSink): void {
    const nullCodes: NullSink = {
      setNull(row) {
        out[row] = -1;
        nulls.setNull(row);
      },
      setNulls(from, until) {
        out.fill(-1, from, until);
        nulls.setNulls(from, until);
      },
    };
    for (let run = 0; run < this.runs; run++) {
      const slice = this.#runSlice[run]!;
      const slot = this.#slotOf(slice, columnId);
      if (slot >= 0) {
        const ints = this.#reader.slabs.i32[this.#reader.slabOf(slice)]!;
        const from = (this.#reader.columnByte(slice, slot) >>> 2) + this.#runRow[run]!;
        const at = this.#runAt[run]!;
        const rows = this.#runAt[run + 1]! - at;
        if (rows > LOOP_ROWS_MAX) out.set(ints.subarray(from, from + rows), at);
        else for (let i = 0; i < rows; i++) out[at + i] = ints[from + i]!;
      }
      this.#putNulls(run, slot, nullCodes);
    }
  }

  /** Copies a boolean column as 0 or 1. */
  readBooleans(columnId: number, out: Uint8Array, nulls: NullSink): void {
    for (let run = 0; run < this.runs; run++) {
      const slice = this.#runSlice[run]!;
      const slot = this.#slotOf(slice, columnId);
      if (slot >= 0) {
        const bytes = this.#reader.slabs.u8[this.#reader.slabOf(slice)]!;
        const from = this.#reader.columnByte(slice, slot) + this.#runRow[run]!;
        const at = this.#runAt[run]!;
        const rows = this.#runAt[run + 1]! - at;
        if (rows > LOOP_ROWS_MAX) out.set(bytes.subarray(from, from + rows), at);
        else for (let i = 0; i < rows; i++) out[at + i] = bytes[from + i]!;
      }
      this.#putNulls(run, slot, nulls);
    }
  }

  #addRun(slice: number, row: number, rows: number): void {
    if (this.runs === this.#runSlice.length) this.#growRuns();
    this.#runSlice[this.runs] = slice;
    this.#runRow[this.runs] = row;
    this.#runAt[this.runs] = this.rows;
    this.runs += 1;
    this.rows += rows;
    this.#runAt[this.runs] = this.rows;
  }

  #growRuns(): void {
    const grown = (old: Int32Array, length: number): Int32Array<ArrayBuffer> => {
      const next = new Int32Array(length);
      next.set(old);
      return next;
    };
    const length = this.#runSlice.length * 2;
    this.#runSlice = grown(this.#runSlice, length);
    this.#runRow = grown(this.#runRow, length);
    this.#runAt = grown(this.#runAt, length + 1);
  }

  /** The column's slot in the slice. Neighbouring slices nearly always have the same layout. */
  #slotOf(slice: number, columnId: number): number {
    const layout = this.#reader.descriptor.slices[slice * SLICE_INTS + SLICE.layout]!;
    if (layout !== this.#slotLayout || columnId !== this.#slotColumn) {
      this.#slotLayout = layout;
      this.#slotColumn = columnId;
      this.#slot = this.#reader.layouts.get(layout).slotOf(columnId);
    }
    return this.#slot;
  }

  #copyHalves(run: number, byte: number, out: Int32Array): void {
    const ints = this.#reader.slabs.i32[this.#reader.slabOf(this.#runSlice[run]!)]!;
    const from = (byte >>> 2) + this.#runRow[run]! * 2;
    const at = this.#runAt[run]! * 2;
    const halves = this.#runAt[run + 1]! * 2 - at;
    if (halves > 2 * LOOP_ROWS_MAX) out.set(ints.subarray(from, from + halves), at);
    else for (let i = 0; i < halves; i++) out[at + i] = ints[from + i]!;
  }

  #putNulls(run: number, slot: number, nulls: NullSink): void {
    const slice = this.#runSlice[run]!;
    const at = this.#runAt[run]!;
    const until = this.#runAt[run + 1]!;
    if (slot < 0) {
      nulls.setNulls(at, until);
      return;
    }
    if (!this.#reader.mayHaveNulls(slice, slot)) return;
    const bytes = this.#reader.slabs.u8[this.#reader.slabOf(slice)]!;
    const bits = this.#reader.nullsByte(slice, slot);
    let row = this.#runRow[run]!;
    for (let i = at; i < until; i++, row++) {
      if ((bytes[bits + (row >>> 3)]! & (1 << (row & 7))) !== 0) nulls.setNull(i);
    }
  }
}
