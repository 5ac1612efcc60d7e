/**
 * Deduplicates tiles that have rows with the same series and time: each row remains only in the
 * tile that has its newest version.
 *
 *     an object      ├─ t1 ── t2 ── t3 ── t4 ─┤            ├─ t1 ─┤    ├─ t3 ── t4 ─┤
 *     late rows              ├─ t2 ─┤             ──►              ├─ t2 ─┤
 *                            (newer)
 *
 * The row with the highest version wins as a whole; on equal versions the earliest tile wins. Rows
 * that amend others (version-rule.ts) are combined with them into one row. Unless the newest of
 * them has all measures of the others, the combined row goes into an extra tile (united-tile.ts).
 * Compaction follows the same rules (magnetic/read/merge-sources.ts).
 *
 * Slices are split where a row is removed, so readers may rely on a slice's length and ends. Only
 * the list of slices is copied, and only for tiles that lose a row. A series that occurs in only
 * one tile costs one key lookup.
 */

import { LOAD_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { isNull } from '../chunks/block.ts';
import { hiOf, isLess, loOf } from '../chunks/halves.ts';
import { ChunkTimes } from '../chunks/row-keys.ts';
import { type SeriesSlices, sharedSeries } from '../series/shared-series.ts';
import { amends, type VersionHalves, versionToBeat } from '../tile/version-rule.ts';
import { SLICE, SLICE_INTS } from './snapshot.ts';
import { TileReader } from './tile-reader.ts';
import { type TileRow, UnitedTile } from './united-tile.ts';

/**
 * `tiles` are in the order in which their rows were written, and so are the returned tiles. If rows
 * of several tiles are combined, one more tile with these follows.
 */
export function newestVersions(tiles: readonly TileReader[]): readonly TileReader[] {
  const replaced = tiles.map((reader) => new ReplacedRows(reader));
  let united: UnitedTile | undefined;
  const unitedTile = (): UnitedTile => {
    united ??= new UnitedTile(tiles[0]!.descriptor.table);
    return united;
  };
  for (const occurrences of sharedSeries(tiles)) {
    const all = occurrences.map((slices) => new SeriesRows(replaced[slices.tile]!, slices));
    const amended: bigint[] = [];
    for (const [at, earlier] of all.entries()) {
      for (const later of all.slice(at + 1)) compare(earlier, later, amended);
    }
    if (amended.length > 0) unite(all, all.length > 2 ? inOrder(amended) : amended, unitedTile);
  }
  const readers = replaced.map((rows) => rows.leftOut());
  return united === undefined ? readers : [...readers, united.reader()];
}

/**
 * Splits a tile into the rows that may have another version in `others` (`shared`, undefined if
 * there are none) and the rest. Both refer to the tile's memory.
 */
export function rowsApart(
  tile: TileReader,
  others: readonly TileReader[],
): { readonly own: TileReader; readonly shared: TileReader | undefined } {
  const [marked, ...otherMarks] = [tile, ...others].map((reader) => new ReplacedRows(reader));
  for (const [first, ...later] of sharedSeries([tile, ...others])) {
    if (first?.tile !== 0) continue;
    const rows = new SeriesRows(marked!, first);
    for (const slices of later) {
      const otherRows = new SeriesRows(otherMarks[slices.tile - 1]!, slices);
      rows.begin();
      otherRows.begin();
      while (otherRows.seek(rows) && rows.seek(otherRows)) {
        if (!rows.isAtTimeOf(otherRows)) continue;
        rows.setReplaced(true);
        if (!rows.next()) break;
      }
    }
  }
  return { own: marked!.leftOut(), shared: marked!.leftIn() };
}

/**
 * Finds pairs of rows with equal times and marks the loser of each. If the later row amends the
 * earlier one, its time is added to `amended`.
 */
function compare(earlier: SeriesRows, later: SeriesRows, amended: bigint[]): void {
  earlier.begin();
  later.begin();
  while (later.seek(earlier) && earlier.seek(later)) {
    if (!earlier.isAtTimeOf(later)) continue;
    if (amends(later.version)) amended.push(later.time);
    else (earlier.isReplacedBy(later) ? earlier : later).setReplaced(true);
    if (!earlier.next()) return;
  }
}

function inOrder(times: readonly bigint[]): readonly bigint[] {
  return [...new Set(times)].sort((a, b) => (a < b ? -1 : 1));
}

/**
 * Assigns the row of each time to one tile: the newest tile that has it, if that row has all
 * measures, or else the extra tile for combined rows.
 */
function unite(
  all: readonly SeriesRows[],
  times: readonly bigint[],
  unitedTile: () => UnitedTile,
): void {
  let series = -1;
  for (const rows of all) rows.begin();
  for (const time of times) {
    const present = all.filter((rows) => rows.seekTime(time));
    const contributing = contributingRows(present);
    const newest = contributing[0]!;
    const isWhole = contributing.every((rows) => newest.hasMeasuresOf(rows));
    for (const rows of present) rows.setReplaced(!isWhole || rows !== newest);
    if (isWhole) continue;
    if (series < 0) series = newest.seriesIn(unitedTile());
    const rows = contributing.map(({ row }) => row);
    unitedTile().add(series, time, rows);
  }
}

/** The rows that contribute measures to one timestamp, newest first. */
function contributingRows(present: readonly SeriesRows[]): readonly SeriesRows[] {
  let contributing: SeriesRows[] = [];
  for (const rows of present) {
    const first = contributing.at(-1);
    if (first === undefined || amends(rows.version)) contributing.unshift(rows);
    else if (first.isReplacedBy(rows)) contributing = [rows];
  }
  return contributing;
}

/** A cursor over the rows of one series in one tile, in order of time. */
class SeriesRows {
  readonly #replaced: ReplacedRows;
  readonly #reader: TileReader;
  readonly #slices: SeriesSlices;
  #slice = 0;
  #row = 0;
  #until = 0;
  readonly #times = new ChunkTimes();

  constructor(replaced: ReplacedRows, slices: SeriesSlices) {
    this.#replaced = replaced;
    this.#reader = replaced.reader;
    this.#slices = slices;
  }

  get time(): bigint {
    return this.#times.nanosAt(this.#row);
  }

  get version(): VersionHalves {
    const { ints, at } = this.#reader.versionOf(this.#slice, this.#row);
    return { lo: ints[at]!, hi: ints[at + 1]! };
  }

  get row(): TileRow {
    return { reader: this.#reader, block: this.#reader.blockOf(this.#slice), row: this.#row };
  }

  begin(): void {
    this.#startSlice(this.#slices.from);
  }

  /** Moves to the next row; returns false at the end. */
  next(): boolean {
    this.#row += 1;
    return this.#row < this.#until || this.#nextSlice();
  }

  /**
   * Moves to the first row that is not before the other cursor's; returns false when there is none.
   */
  seek(other: SeriesRows): boolean {
    const { lo, hi } = other.#times.seek(other.#row);
    return this.#seek(lo, hi);
  }

  /** Moves to the first row that is not before the time; returns whether it has this time. */
  seekTime(time: bigint): boolean {
    return this.#seek(loOf(time), hiOf(time)) && this.time === time;
  }

  #seek(low: number, high: number): boolean {
    while (this.#times.isBefore(this.#until - 1, low, high)) if (!this.#nextSlice()) return false;
    if (!this.#times.isBefore(this.#row, low, high)) return true;
    // Galloping search, because the target row is usually either the next one or far away.
    let before = this.#row;
    let step = 1;
    while (before + step < this.#until && this.#times.isBefore(before + step, low, high)) {
      before += step;
      step *= 2;
    }
    const end = Math.min(before + step, this.#until - 1);
    this.#row = this.#times.lowerBound(before + 1, end, low, high);
    return true;
  }

  isAtTimeOf(other: SeriesRows): boolean {
    const { lo, hi } = other.#times.seek(other.#row);
    return this.#times.seek(this.#row).lo === lo && this.#times.hi === hi;
  }

  /** Whether a row that was written later replaces this one instead of amending it. */
  isReplacedBy(later: SeriesRows): boolean {
    const own = versionToBeat(this.version);
    const { lo, hi } = later.version;
    return isLess(own.lo, own.hi, lo, hi);
  }

  hasMeasuresOf(other: SeriesRows): boolean {
    const { slabs } = this.#reader;
    const [own, theirs] = [this.row, other.row];
    const { layout } = theirs.block;
    for (let slot = 0; slot < layout.width; slot++) {
      if (layout.idAt(slot) === LOAD_COLUMN_ID) continue;
      const ownSlot = own.block.layout.slotOf(layout.idAt(slot));
      if (ownSlot >= 0 && !isNull(slabs, own.block, ownSlot, own.row)) continue;
      if (!isNull(other.#reader.slabs, theirs.block, slot, theirs.row)) return false;
    }
    return true;
  }

  seriesIn(united: UnitedTile): number {
    return united.series(this.#reader, this.#reader.seriesOf(this.#slice));
  }

  setReplaced(isReplaced: boolean): void {
    this.#replaced.set(this.#slice, this.#row, isReplaced);
  }

  #nextSlice(): boolean {
    if (this.#slice + 1 === this.#slices.until) return false;
    this.#startSlice(this.#slice + 1);
    return true;
  }

  #startSlice(slice: number): void {
    const reader = this.#reader;
    this.#slice = slice;
    this.#row = reader.rowFrom(slice);
    this.#until = reader.rowUntil(slice);
    reader.timesOf(slice, this.#times);
  }
}

/** The rows of one tile that have a newer version in another tile. */
class ReplacedRows {
  readonly reader: TileReader;
  /** Marks by slice: 1 for each replaced row, counted from the slice's first row. */
  readonly #marks = new Map<number, Uint8Array>();

  constructor(reader: TileReader) {
    this.reader = reader;
  }

  set(slice: number, row: number, isReplaced: boolean): void {
    const from = this.reader.rowFrom(slice);
    let marks = this.#marks.get(slice);
    if (marks === undefined) {
      marks = new Uint8Array(this.reader.rowUntil(slice) - from);
      this.#marks.set(slice, marks);
    }
    marks[row - from] = isReplaced ? 1 : 0;
  }

  /** The tile without the replaced rows. */
  leftOut(): TileReader {
    if (this.#marks.size === 0) return this.reader;
    const { descriptor } = this.reader;
    const pieces: Int32Array[] = [];
    let rows = descriptor.statistics.rows;
    let next = 0;
    for (const [slice, marks] of [...this.#marks].sort(([a], [b]) => a - b)) {
      const own = descriptor.slices.subarray(slice * SLICE_INTS, (slice + 1) * SLICE_INTS);
      const kept = slicesMarked(own, marks, 0);
      pieces.push(descriptor.slices.subarray(next * SLICE_INTS, slice * SLICE_INTS), kept);
      rows -= marks.length - rowsOf(kept);
      next = slice + 1;
    }
    pieces.push(descriptor.slices.subarray(next * SLICE_INTS));
    return readerOf(this.reader, joined(pieces), rows);
  }

  /** The replaced rows alone; undefined if there are none. */
  leftIn(): TileReader | undefined {
    const { slices } = this.reader.descriptor;
    const marked = [...this.#marks].sort(([a], [b]) => a - b);
    const pieces = marked.map(([slice, marks]) => {
      const own = slices.subarray(slice * SLICE_INTS, (slice + 1) * SLICE_INTS);
      return slicesMarked(own, marks, 1);
    });
    const all = joined(pieces);
    return all.length === 0 ? undefined : readerOf(this.reader, all, rowsOf(all));
  }
}

/** Returns a reader of the same tile with other slices. */
function readerOf({ slabs, descriptor }: TileReader, slices: Int32Array, rows: number): TileReader {
  // The time range stays as it was: readers treat it as an outer bound only.
  const statistics = { ...descriptor.statistics, rows, slices: slices.length / SLICE_INTS };
  return new TileReader(slabs, { ...descriptor, slices, statistics });
}

/** Returns a slice for each run of rows with this mark. */
function slicesMarked(slice: Int32Array, marks: Uint8Array, mark: 0 | 1): Int32Array {
  const parts: number[] = [];
  const first = slice[SLICE.rowFrom]!;
  for (let from = marks.indexOf(mark); from >= 0;) {
    const end = marks.indexOf(1 - mark, from);
    const until = end < 0 ? marks.length : end;
    const at = parts.length;
    for (let i = 0; i < SLICE_INTS; i++) parts.push(slice[i]!);
    parts[at + SLICE.rowFrom] = first + from;
    parts[at + SLICE.rowUntil] = first + until;
    from = marks.indexOf(mark, until);
  }
  return Int32Array.from(parts);
}

function rowsOf(slices: Int32Array): number {
  let rows = 0;
  for (let at = 0; at < slices.length; at += SLICE_INTS) {
    rows += slices[at + SLICE.rowUntil]! - slices[at + SLICE.rowFrom]!;
  }
  return rows;
}

function joined(pieces: readonly Int32Array[]): Int32Array {
  const all = new Int32Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    all.set(piece, at);
    at += piece.length;
  }
  return all;
}
