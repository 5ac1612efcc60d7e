/** Reads the snapshot of a generation as an input of a seal job. */

import { assertNever } from '../../base/assert.ts';
import { lowerBound } from '../../base/numbers/arithmetic.ts';
import { Validity, type VectorView } from '../../engine/api.ts';
import type { ColumnContent, KeyColumn } from '../../magnetic/api.ts';
import {
  type Slabs,
  type SnapshotDescriptor,
  snapshotOfSlices,
  TileCursor,
  TileReader,
} from '../../memory/api.ts';
import type { RangeFilter, RowSource, VisitBlock } from './row-source.ts';

const BLOCK_ROWS = 8192;
/** A column is sparse if at most this share of the series, or of the slices, have it. */
const SPARSE_SHARE = 1 / 16;
/** Size of the direct-mapped cache of decoded strings; a power of two. */
const CACHED_STRINGS = 1024;

export class GenerationSource implements RowSource {
  readonly runStarts: Int32Array;
  isExcluded: Uint8Array | undefined;
  readonly #reader: TileReader;
  /** The series of each run. */
  readonly #series: Int32Array;
  /** The first slice of each run, followed by the number of slices. */
  readonly #firstSlices: Int32Array;
  /** For each dimension that few series have, their runs in ascending order. */
  readonly #sparseRuns: readonly (Int32Array | undefined)[];
  /** The position of each slice's first row, followed by the number of rows. */
  readonly #sliceStarts: Int32Array;
  /** The measures that occur. Sparse ones have the slices that contain them, in ascending order. */
  readonly #measures: ReadonlyMap<number, Int32Array | undefined>;
  readonly #memory = new ArrayBuffer(BLOCK_ROWS * 8);
  readonly #nulls = new NullBits();
  readonly #cachedCodes = new Int32Array(CACHED_STRINGS).fill(-1);
  readonly #cachedTexts = new Array<string>(CACHED_STRINGS).fill('');

  constructor(slabs: Slabs, descriptor: SnapshotDescriptor) {
    const reader = new TileReader(slabs, descriptor);
    const starts = new Int32Array(reader.sliceCount + 1);
    const series = new Int32Array(reader.sliceCount);
    this.#sliceStarts = new Int32Array(reader.sliceCount + 1);
    this.#firstSlices = new Int32Array(reader.sliceCount + 1).fill(reader.sliceCount);
    let runs = 0;
    let rows = 0;
    // The slices of a series are adjacent and in time order.
    for (let slice = 0; slice < reader.sliceCount; slice++) {
      if (runs === 0 || series[runs - 1] !== reader.seriesOf(slice)) {
        series[runs] = reader.seriesOf(slice);
        this.#firstSlices[runs] = slice;
        starts[runs++] = rows;
      }
      rows += reader.rowUntil(slice) - reader.rowFrom(slice);
      this.#sliceStarts[slice + 1] = rows;
    }
    starts[runs] = rows;
    this.#reader = reader;
    this.runStarts = starts.subarray(0, runs + 1);
    this.#series = series.subarray(0, runs);
    this.#sparseRuns = sparseRunsOf(reader, this.#series);
    this.#measures = measuresOf(reader);
  }

  /** Returns a source of these runs, in this order, without exclusions. */
  withRuns(runs: Int32Array): GenerationSource {
    const { slabs, descriptor } = this.#reader;
    const first = this.#firstSlices;
    const slices = new Int32Array(
      runs.reduce((sum, run) => sum + first[run + 1]! - first[run]!, 0),
    );
    let count = 0;
    for (const run of runs)
      for (let slice = first[run]!; slice < first[run + 1]!; slice++) slices[count++] = slice;
    return new GenerationSource(slabs, snapshotOfSlices(descriptor, slices));
  }

  exclude(position: number): void {
    this.isExcluded ??= new Uint8Array(this.runStarts.at(-1)!);
    this.isExcluded[position] = 1;
  }

  async read(column: ColumnContent, visit: VisitBlock, isNeeded?: RangeFilter): Promise<void> {
    if (column.kind === 'measure' && !this.#measures.has(column.columnId)) return;
    const cursor = new TileCursor(this.#reader);
    const starts = this.#sliceStarts;
    const readSlices = (first: number, end: number): void => {
      cursor.seek(first);
      for (let from = starts[first]!; from < starts[end]!; from += cursor.rows) {
        cursor.next(Math.min(BLOCK_ROWS, starts[end]! - from));
        if (isNeeded?.(from, from + cursor.rows) === false) continue;
        const values = this.#blockOf(cursor, column);
        if (this.#nulls.count < cursor.rows) visit(from, values);
      }
    };
    const sparse = column.kind === 'measure' ? this.#measures.get(column.columnId) : undefined;
    if (sparse === undefined) readSlices(0, this.#reader.sliceCount);
    else for (const slice of sparse) readSlices(slice, slice + 1);
  }

  async readKey(
    key: KeyColumn,
    runs: Int32Array,
    visit: (at: number, text: string) => void,
  ): Promise<void> {
    const reader = this.#reader;
    const read = (at: number): void => {
      const series = this.#series[runs[at]!]!;
      const code =
        key.kind === 'dimension'
          ? reader.dimensionCode(series, key.dimensionId)
          : reader.measureCode(series);
      if (code >= 0) visit(at, this.#text(code));
    };
    if (key.kind === 'dimension' && key.dimensionId >= reader.dimensionIds) return;
    const sparse = key.kind === 'dimension' ? this.#sparseRuns[key.dimensionId] : undefined;
    if (sparse === undefined) {
      for (let at = 0; at < runs.length; at++) read(at);
      return;
    }
    for (const run of sparse) {
      const at = lowerBound(runs, run);
      if (runs[at] === run) read(at);
    }
  }

  #blockOf(cursor: TileCursor, column: ColumnContent): VectorView {
    const { rows } = cursor;
    const nulls = this.#nulls.reset();
    const cells32 = new Int32Array(this.#memory, 0, 2 * rows);
    const bigints = new BigInt64Array(this.#memory, 0, rows);
    if (column.kind !== 'measure') {
      if (column.kind === 'time') cursor.readTime(cells32);
      else cursor.readVersion(cells32);
      return Object.assign(nulls.validity(rows), { kind: 'bigint' as const, bigints, cells32 });
    }
    switch (column.type) {
      case 'bigint':
      case 'timestamp':
        cursor.readCells(column.columnId, cells32, nulls);
        return Object.assign(nulls.validity(rows), { kind: 'bigint' as const, bigints, cells32 });
      case 'double': {
        cursor.readCells(column.columnId, cells32, nulls);
        const doubles = new Float64Array(this.#memory, 0, rows);
        return Object.assign(nulls.validity(rows), { kind: 'double' as const, doubles });
      }
      case 'boolean': {
        const bytes = new Uint8Array(this.#memory, 0, rows);
        cursor.readBooleans(column.columnId, bytes, nulls);
        return Object.assign(nulls.validity(rows), { kind: 'boolean' as const, bytes });
      }
      case 'varchar': {
        cursor.readCodes(column.columnId, cells32, nulls);
        const text = (row: number): string => (cells32[row]! < 0 ? '' : this.#text(cells32[row]!));
        const { dictionary } = this.#reader;
        const utf8 = (code: number) => dictionary.utf8(code);
        const encoded = { indexes: cells32, count: dictionary.size, utf8 };
        return Object.assign(nulls.validity(rows), { kind: 'varchar' as const, text, encoded });
      }
      default:
        return assertNever(column.type, 'stored type');
    }
  }

  #text(code: number): string {
    const slot = code & (CACHED_STRINGS - 1);
    if (this.#cachedCodes[slot] !== code) {
      this.#cachedCodes[slot] = code;
      this.#cachedTexts[slot] = this.#reader.dictionary.text(code);
    }
    return this.#cachedTexts[slot]!;
  }
}

/** With these lists, a thousand rare measures do not each cost a lookup in every slice. */
function measuresOf(reader: TileReader): ReadonlyMap<number, Int32Array | undefined> {
  const { layouts, sliceCount } = reader;
  if (reader.descriptor.layouts.size === 1) {
    const columns = layouts.get(0).columns();
    return new Map(columns.map(({ id }) => [id, undefined]));
  }
  const forEachColumn = (visit: (id: number, slice: number) => void): void => {
    for (let slice = 0; slice < sliceCount; slice++) {
      const layout = reader.layoutOf(slice);
      for (let slot = 0; slot < layout.width; slot++) visit(layout.idAt(slot), slice);
    }
  };
  const counts = new Map<number, number>();
  forEachColumn((id) => counts.set(id, (counts.get(id) ?? 0) + 1));
  const lists = new Map<number, Int32Array | undefined>();
  for (const [id, count] of counts) {
    lists.set(id, count <= sliceCount * SPARSE_SHARE ? new Int32Array(count) : undefined);
  }
  forEachColumn((id, slice) => {
    const list = lists.get(id);
    if (list === undefined) return;
    const remaining = counts.get(id)!;
    list[list.length - remaining] = slice;
    counts.set(id, remaining - 1);
  });
  return lists;
}

/** With these lists, thousands of rare labels do not each cost a lookup in every series. */
function sparseRunsOf(reader: TileReader, series: Int32Array): readonly (Int32Array | undefined)[] {
  const counts = new Int32Array(reader.dimensionIds);
  const count = (dimensionId: number): void => {
    counts[dimensionId]!++;
  };
  for (const id of series) reader.forEachDimension(id, count);
  const lists = Array.from(counts, (runs) =>
    runs <= series.length * SPARSE_SHARE ? new Int32Array(runs) : undefined,
  );
  if (lists.every((list) => !list?.length)) return lists;
  counts.fill(0);
  for (const [run, id] of series.entries()) {
    reader.forEachDimension(id, (dimensionId) => {
      const list = lists[dimensionId];
      if (list !== undefined) list[counts[dimensionId]!++] = run;
    });
  }
  return lists;
}

/** Collects the NULLs that a cursor reports for one block. */
class NullBits {
  count = 0;
  /** A bit for each row, which is 1 if the row has a value. */
  readonly #bits = new Uint8Array(BLOCK_ROWS / 8).fill(0xff);

  reset(): this {
    if (this.count > 0) this.#bits.fill(0xff);
    this.count = 0;
    return this;
  }

  setNull(row: number): void {
    this.#bits[row >> 3]! &= ~(1 << (row & 7));
    this.count++;
  }

  setNulls(from: number, until: number): void {
    let row = from;
    for (; row < until && (row & 7) !== 0; row++) this.setNull(row);
    for (; row + 8 <= until; row += 8) {
      this.#bits[row >> 3] = 0;
      this.count += 8;
    }
    for (; row < until; row++) this.setNull(row);
  }

  validity(rows: number): Validity {
    return new Validity(rows, this.count === 0 ? null : this.#bits);
  }
}
