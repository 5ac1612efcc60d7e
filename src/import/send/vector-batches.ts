/**
 * Converts a Parquet file by column. Times and numbers are copied from its vectors into the
 * batches, and a series is found by the bytes of its cells. Other cells are converted by the
 * RecordBuilder, and so is every row of a slice in which a cell is invalid, because that needs a
 * message.
 */
import { COLUMN_BATCH_ROWS_MAX } from '../../base/limits/batch-load.ts';
import { ATTRIBUTES_PER_TABLE_MAX, LABEL_BYTES_MAX } from '../../base/limits/write.ts';
import {
  type ColumnBatch,
  type DenseColumn,
  type EncodedSeries,
  encodeBatch,
  encodeColumn,
  SeriesList,
} from '../../codecs/columns/api.ts';
import { locationOf } from '../detect/source-file.ts';
import { mappedColumns } from '../infer/mapping.ts';
import { type SourceVector, valuesAt } from '../read/column-groups.ts';
import { respelled } from '../read/column-spellings.ts';
import { readGroups } from '../read/read-file.ts';
import { cellOf } from '../read/rows.ts';
import type { Batch } from './batch.ts';
import type { FileReading } from './block-batches.ts';
import { RowSource } from './found-rows.ts';
import { OpenBatch } from './open-batch.ts';
import { type MeasureField, RecordBuilder } from './record-builder.ts';
import type { SeriesCache } from './series-cache.ts';

/** A half-open range of the rows of a group. */
interface Slice {
  readonly columns: readonly SourceVector[];
  readonly from: number;
  readonly until: number;
}

/** A batch of more bytes is converted again in halves. */
const BATCH_BYTES_MAX = 1_500_000;
/** Rows are so long or so irregular that fewer than this are converted one at a time. */
const SLICE_ROWS_MIN = 32;
/** A string of this length needs at most 64 KB, which every version of the format can hold. */
const SHORT_TEXT_MAX = 21_845;
const NULL_MARK = 0xff;
const RECENT_ROWS_BITS = 14;
const REPEATED_TEXTS_BITS = 10;

/** Returns the number of rows that are done if the others have to be read one at a time. */
export async function* vectorBatches(
  reading: FileReading,
): AsyncGenerator<Batch, number | undefined> {
  const { store, file, index, mapping, onBytes, seriesCaches } = reading;
  let { done } = reading;
  if (mapping?.time?.format !== 'iso') return done;
  const read = await readGroups(store, file, onBytes);
  const own = respelled(read.columns, mappedColumns(mapping));
  const fixed = Object.entries(file.fixed ?? {});
  const builder = new RecordBuilder(mapping, [...own, ...fixed.map(([name]) => name)]);
  const timeAt = own.indexOf(mapping.time.column);
  const width = builder.measures.length + builder.singles.length;
  if (timeAt < 0 || !builder.readPlainTime || width > ATTRIBUTES_PER_TABLE_MAX) return done;
  if (fixed.some(([name]) => own.includes(name))) return done;
  const constants = fixed.map(([, value]) => ({
    vector: undefined,
    isInstant: false,
    cellAt: () => value,
  }));
  const path = locationOf(file);
  let sliceRows = COLUMN_BATCH_ROWS_MAX;
  for (const { rows, before, read: readColumns } of read.groups) {
    if (before + rows <= done) continue;
    const columns = [...(await readColumns()), ...constants];
    const { vector: times, isInstant } = columns[timeAt]!;
    if (times?.kind !== 'timestamp' || !(isInstant || builder.isInUtc)) return done;
    const keyAt = builder.seriesColumns.filter((at) => at < own.length);
    const kinds = keyAt.map((at) => [columns[at]!.vector?.kind, columns[at]!.isInstant]);
    const converter = new SliceConverter(
      builder,
      timeAt,
      keyAt,
      seriesCaches.for([own, kinds, fixed, mapping]),
    );
    const sourceOf = (row: number) =>
      new RowSource(path, { line: before + row + 1, row: before + row }, valuesAt(columns, row));
    while (done < before + rows) {
      const from = done - before;
      const slice = { columns, from, until: Math.min(rows, from + sliceRows) };
      const batch = converter.convert(slice);
      const isLarge = batch !== undefined && batch.bytes.length > BATCH_BYTES_MAX;
      if (isLarge && sliceRows > SLICE_ROWS_MIN) {
        sliceRows /= 2;
        continue;
      }
      done = before + slice.until;
      const place = { file: index, rows: done };
      if (batch === undefined || isLarge)
        yield rowBatch(slice, builder, sourceOf).close(builder.writer.take(), place);
      else {
        const records = batch.ids.length;
        const rowOf = (row: number) => before + row;
        const found = { sourceOf, rowOf, positionOf: (row: number) => rowOf(row) + 1, faults: [] };
        yield {
          ...found,
          columns: records > 0 ? [batch] : [],
          records,
          empty: slice.until - from - records,
          place,
        };
      }
    }
  }
  return undefined;
}

function rowBatch(
  { columns, from, until }: Slice,
  builder: RecordBuilder,
  sourceOf: (row: number) => RowSource,
) {
  const open = new OpenBatch();
  for (let row = from; row < until; row++) {
    const source = sourceOf(row);
    open.add(source, builder.appendValues(valuesAt(columns, row), open.nextId), source.line);
  }
  return open;
}

class SliceConverter {
  readonly #builder: RecordBuilder;
  readonly #timeAt: number;
  readonly #keyAt: readonly number[];
  readonly #series: SeriesCache;
  readonly #key = new Uint8Array(2 * LABEL_BYTES_MAX);
  readonly #keyView = new DataView(this.#key.buffer);
  readonly #list = new SeriesList();
  #recent: RecentRows | undefined;
  /** The oldest version of the format that can hold the slice. */
  #version = 1;

  constructor(
    builder: RecordBuilder,
    timeAt: number,
    keyAt: readonly number[],
    series: SeriesCache,
  ) {
    this.#builder = builder;
    this.#timeAt = timeAt;
    this.#keyAt = keyAt;
    this.#series = series;
  }

  /** The ids of the batch are the rows of the group. Returns undefined if a row may be invalid. */
  convert(slice: Slice): ColumnBatch | undefined {
    const { singles, measures, writer } = this.#builder;
    const { columns, from, until } = slice;
    const times = columns[this.#timeAt]!.vector!;
    if (times.hasValue?.subarray(from, until).includes(0)) return undefined;
    this.#version = writer.keepsEmpty ? 2 : 1;
    const all = [...singles, ...measures].map((field) => this.#valuesOf(field, slice));
    if (!all.every((column) => column !== undefined)) return undefined;
    const isFilled = keepFirstSingles(all, singles.length, until - from);
    const series = this.#list;
    series.clear();
    const seriesIndexes = this.#seriesIndexes(
      slice,
      series,
      writer.keepsEmpty ? undefined : isFilled,
    );
    if (seriesIndexes === undefined) return undefined;
    const isKept = seriesIndexes.length < until - from ? isFilled : undefined;
    const version = this.#version;
    const encoded = all.map(({ cells, hasValue, ...column }) =>
      encodeColumn(
        { ...column, cells: kept(cells, isKept), hasValue: hasValue && kept(hasValue, isKept) },
        version,
      ),
    );
    const own = kept(times.cells.subarray(2 * from, 2 * until), isKept);
    return {
      bytes: encodeBatch({ series, seriesIndexes, times: own, columns: encoded }, version),
      ids: kept(rowsOf(slice), isKept),
    };
  }

  #valuesOf(field: MeasureField, slice: Slice): DenseColumn | undefined {
    const { name, type } = field.values;
    const { from, until } = slice;
    const source = slice.columns[field.at];
    const { vector } = source ?? {};
    const isCopied =
      field.hasPlainNumbers && vector?.kind === (type === 'DOUBLE' ? 'double' : 'integer');
    if (!isCopied) return this.#converted(field, source, slice);
    const cells = vector.cells.subarray(2 * from, 2 * until);
    const doubles = new Float64Array(cells.buffer, cells.byteOffset, until - from);
    if (type === 'DOUBLE' && !dropSignsOfZeros(doubles))
      return this.#converted(field, source, slice);
    return { name, type, cells, hasValue: vector.hasValue?.slice(from, until) };
  }

  /** Converts the cells as those of any row are. Strings are converted once for all their rows. */
  #converted(
    field: MeasureField,
    source: SourceVector | undefined,
    { from, until }: Slice,
  ): DenseColumn | undefined {
    const { values } = field;
    const { name, type } = values;
    const cells = new Int32Array(2 * (until - from));
    const doubles = new Float64Array(cells.buffer);
    const hasValue = new Uint8Array(until - from);
    const texts: string[] = [];
    const firstRows = new Map<string, number>();
    const repeats = source?.vector?.kind === 'text' ? new RepeatedTexts(source.vector) : undefined;
    const repeat = (at: number, earlier: number): void => {
      cells[2 * at] = cells[2 * earlier]!;
      cells[2 * at + 1] = cells[2 * earlier + 1]!;
      hasValue[at] = hasValue[earlier]!;
    };
    for (let at = 0; source !== undefined && at < hasValue.length; at++) {
      const earlier = repeats?.earlierThan(from + at) ?? -1;
      if (earlier >= 0) {
        repeat(at, earlier - from);
        continue;
      }
      const cell = source.cellAt(from + at);
      if (cell === null) continue;
      if (typeof cell === 'number' && field.hasPlainNumbers && type === 'DOUBLE') {
        doubles[at] = cell + 0;
        hasValue[at] = 1;
        continue;
      }
      const text = cellOf(cell)!;
      const first = firstRows.get(text);
      if (first !== undefined) {
        repeat(at, first);
        continue;
      }
      firstRows.set(text, at);
      const value = field.read(text);
      if (value === null) continue;
      if (typeof value !== 'string' || values.set(value) !== undefined) return undefined;
      cells[2 * at] = type === 'VARCHAR' ? texts.push(value) - 1 : values.i32[0]!;
      cells[2 * at + 1] = values.i32[1]!;
      hasValue[at] = 1;
      if (value.length > SHORT_TEXT_MAX || (type === 'DOUBLE' && !Number.isFinite(doubles[at])))
        this.#version = 2;
    }
    return { name, type, cells, hasValue, textOf: (code) => texts[code]! };
  }

  /** Lists the series of the rows that are filled. Returns undefined if that of any row is invalid. */
  #seriesIndexes(
    slice: Slice,
    list: SeriesList,
    isFilled: Uint8Array | undefined,
  ): Uint16Array | undefined {
    const { columns, from, until } = slice;
    const keys = this.#keyAt.map((at) => columns[at]!);
    this.#recent ??= RecentRows.of(keys);
    const recent = this.#recent?.isUseful ? this.#recent : undefined;
    const indexes = new Uint16Array(until - from);
    let count = 0;
    for (let row = from; row < until; row++) {
      let series = recent?.find(row);
      if (series === undefined) {
        series = this.#seriesAt(columns, keys, row);
        if (series === undefined || series.isTooLarge) return undefined;
        recent?.remember(row, series);
      }
      if (isFilled?.[row - from] !== 0) indexes[count++] = list.indexOf(series);
    }
    return indexes.subarray(0, count);
  }

  #seriesAt(columns: readonly SourceVector[], keys: readonly SourceVector[], row: number) {
    const end = this.#writeKey(keys, row);
    if (end < 0) return undefined;
    return this.#series.lookUp(this.#keyView, 0, end) ?? this.#newSeries(columns, row, end);
  }

  #newSeries(
    columns: readonly SourceVector[],
    row: number,
    keyEnd: number,
  ): EncodedSeries | undefined {
    const cells: (string | null)[] = [];
    for (const at of this.#builder.seriesColumns) cells[at] = cellOf(columns[at]!.cellAt(row));
    const series = this.#builder.seriesOf(cells);
    return series && this.#series.remember(series, this.#keyView, 0, keyEnd);
  }

  /** Writes the bytes of the row's key cells. Returns their number, or -1 if they are too many. */
  #writeKey(keys: readonly SourceVector[], row: number): number {
    const [key, view] = [this.#key, this.#keyView];
    let end = 0;
    for (let column = 0; column < keys.length; column++) {
      const { vector } = keys[column]!;
      const text = vector ? undefined : cellOf(keys[column]!.cellAt(row));
      const start = vector?.cells[2 * row] ?? 0;
      const length =
        vector?.kind === 'text' ? vector.cells[2 * row + 1]! - start : 2 * (text?.length ?? 4);
      if (end + 2 + length > key.length) return -1;
      const isNull = text === null || vector?.hasValue?.[row] === 0;
      key[end++] = isNull ? NULL_MARK : length >>> 8;
      if (isNull) continue;
      key[end++] = length;
      if (vector?.kind === 'text') {
        const { bytes } = vector;
        for (let at = 0; at < length; at++) key[end + at] = bytes[start + at]!;
      } else if (vector)
        for (let at = 0; at < 2; at++) view.setInt32(end + 4 * at, vector.cells[2 * row + at]!);
      else
        for (let at = 0; at < text!.length; at++)
          view.setUint16(end + 2 * at, text!.charCodeAt(at));
      end += length;
    }
    return end;
  }
}

/**
 * Finds the series of an earlier row with the same key cells. The strings of a dictionary have
 * equal cells, so their bytes need not be read. A row displaces the one with the same hash.
 */
class RecentRows {
  readonly #keys: readonly Int32Array[];
  readonly #rows = new Int32Array(2 ** RECENT_ROWS_BITS);
  readonly #series = new Array<EncodedSeries | undefined>(2 ** RECENT_ROWS_BITS).fill(undefined);
  #misses = 0;

  private constructor(keys: readonly Int32Array[]) {
    this.#keys = keys;
  }

  /** Returns undefined unless equal cells mean equal values. A NULL has the cells of a zero. */
  static of(keys: readonly SourceVector[]): RecentRows | undefined {
    const areCells = keys.every(
      ({ vector }) => vector?.kind === 'text' || (vector && !vector.hasValue),
    );
    return areCells ? new RecentRows(keys.map(({ vector }) => vector!.cells)) : undefined;
  }

  /** False once it has seen more series than it has room for. */
  get isUseful(): boolean {
    return this.#misses < this.#rows.length;
  }

  find(row: number): EncodedSeries | undefined {
    const slot = this.#slotOf(row);
    const earlier = this.#rows[slot]!;
    for (let key = 0; key < this.#keys.length; key++) {
      const cells = this.#keys[key]!;
      if (cells[2 * row] !== cells[2 * earlier] || cells[2 * row + 1] !== cells[2 * earlier + 1])
        return undefined;
    }
    return this.#series[slot];
  }

  remember(row: number, series: EncodedSeries): void {
    const slot = this.#slotOf(row);
    this.#misses++;
    this.#rows[slot] = row;
    this.#series[slot] = series;
  }

  #slotOf(row: number): number {
    let hash = 0;
    for (let key = 0; key < this.#keys.length; key++)
      hash = Math.imul(hash + this.#keys[key]![2 * row]!, 0x9e3779b1);
    return hash >>> (32 - RECENT_ROWS_BITS);
  }
}

/** Finds rows with the same entry of a dictionary, or with a NULL, without decoding their strings. */
class RepeatedTexts {
  readonly #cells: Int32Array;
  /** The last row whose string began at an offset with these lowest bits, or -1. */
  readonly #rows = new Int32Array(2 ** REPEATED_TEXTS_BITS).fill(-1);

  constructor({ cells }: NonNullable<SourceVector['vector']>) {
    this.#cells = cells;
  }

  /** Returns an earlier argument whose row has the same cell, or -1. Only a NULL begins at 0. */
  earlierThan(row: number): number {
    const start = this.#cells[2 * row]!;
    const slot = start & (this.#rows.length - 1);
    const earlier = this.#rows[slot]!;
    this.#rows[slot] = row;
    return earlier >= 0 && this.#cells[2 * earlier] === start ? earlier : -1;
  }
}

function rowsOf({ from, until }: Slice): Int32Array<ArrayBuffer> {
  const rows = new Int32Array(until - from);
  for (let at = 0; at < rows.length; at++) rows[at] = from + at;
  return rows;
}

/** Leaves out the cells of the rows for which `isKept` is 0. A row may have several cells. */
function kept<Cells extends Int32Array | Uint8Array>(cells: Cells, isKept: Uint8Array | undefined) {
  if (isKept === undefined) return cells;
  const width = cells.length / isKept.length;
  return cells.filter((_, at) => isKept[Math.floor(at / width)]) as Cells;
}

/** The text of a negative zero has no sign either. Returns false if a value is not finite. */
function dropSignsOfZeros(doubles: Float64Array): boolean {
  for (let at = 0; at < doubles.length; at++) {
    if (!Number.isFinite(doubles[at])) return false;
    doubles[at]! += 0;
  }
  return true;
}

/**
 * A row with a single measure has no other value, so those are removed. The first `singles` columns
 * are such measures. Returns 1 for each row that has any value, or undefined if all have one.
 */
function keepFirstSingles(
  columns: DenseColumn[],
  singles: number,
  rows: number,
): Uint8Array | undefined {
  if (singles === 0 && columns.some(({ hasValue }) => hasValue === undefined)) return undefined;
  const [isTaken, isFilled] = [new Uint8Array(rows), new Uint8Array(rows)];
  for (const [at, column] of columns.entries()) {
    const hasValue = column.hasValue ?? new Uint8Array(rows).fill(1);
    columns[at] = { ...column, hasValue };
    for (let row = 0; row < rows; row++) {
      hasValue[row]! &= 1 - isTaken[row]!;
      isFilled[row]! |= hasValue[row]!;
      if (at < singles) isTaken[row]! |= hasValue[row]!;
    }
  }
  return isFilled;
}
