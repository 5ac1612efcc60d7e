/**
 * Copies the rows of a column batch into the records of a writer, without parsing any text.
 *
 * Ingest fails a whole write for some errors of a single record, such as an invalid name. Those are
 * checked here, once per series and per set of present values, and reject only their rows.
 */

import type { BytesCache } from '../../base/bytes/bytes-cache.ts';
import type { BatchColumn, ColumnReader } from '../../codecs/columns/api.ts';
import { nextTurn } from '../../host/timers.ts';
import {
  type BatchWriter,
  MeasureShapes,
  type RecordBatch,
  Series,
  type ShapeNode,
  typeCode,
} from '../../ingest/api.ts';
import { NOTHING_MEASURED } from './csv-records.ts';

/** Bytes of series that are decoded before yielding to the event loop. */
const SERIES_BYTES_PER_TURN = 32 * 1024;

/** Decodes the series dictionary of a batch. Throws ValidationException if it is malformed. */
export async function seriesOf(
  reader: ColumnReader,
  cache: BytesCache<Series>,
): Promise<readonly Series[]> {
  const { view, seriesOffsets } = reader;
  const all: Series[] = [];
  let decodedBytes = 0;
  for (let index = 0; index + 1 < seriesOffsets.length; index++) {
    const start = seriesOffsets[index]!;
    const end = seriesOffsets[index + 1]!;
    let series = cache.lookUp(view, start, end);
    if (series === undefined) {
      const { MeasureName: measureName, Dimensions } = reader.series(index);
      const names = Dimensions.map(({ Name }) => Name);
      const values = Dimensions.map(({ Value }) => Value);
      series = cache.remember(Series.of(measureName, names, values), view, start, end);
      decodedBytes += end - start;
    }
    all.push(series);
    if (decodedBytes < SERIES_BYTES_PER_TURN) continue;
    decodedBytes = 0;
    await nextTurn();
  }
  return all;
}

export interface ColumnRecordsOptions {
  readonly series: readonly Series[];
  readonly writer: BatchWriter;
  readonly onError: (reason: string, row: number) => void;
}

export class ColumnRecords {
  readonly #reader: ColumnReader;
  readonly #options: ColumnRecordsOptions;
  readonly #shapes: MeasureShapes;
  /** The offset of each column's next value. */
  readonly #offsets: Int32Array;

  constructor(reader: ColumnReader, options: ColumnRecordsOptions) {
    const { columns } = reader;
    this.#reader = reader;
    this.#options = options;
    this.#shapes = new MeasureShapes(
      columns.map(({ name, type }) => ({ name, type: typeCode(type) })),
    );
    this.#offsets = Int32Array.from(columns, ({ valuesAt }) => valuesAt);
  }

  /** Adds a row to the writer, or rejects it. It must be called for every row, in order. */
  read(row: number): void {
    const { view, timesAt } = this.#reader;
    const { writer } = this.#options;
    const { batch } = writer;
    const { shape } = this.#readValues(row, batch);
    const series = this.#options.series[this.#reader.seriesIndex(row)]!;
    const shapeError =
      shape.length === 0 && this.#reader.version === 1 ? NOTHING_MEASURED : shape.error;
    const error = shapeError ?? series.form.error;
    if (error !== undefined) {
      batch.discard();
      this.#options.onError(error, row);
      return;
    }
    const at = timesAt + 8 * row;
    batch.time.set(batch.records, view.getInt32(at, true), view.getInt32(at + 4, true));
    writer.add(series, shape, row);
  }

  /** Appends the row's values to the cells, and returns the node of their shape. */
  #readValues(row: number, batch: RecordBatch): ShapeNode {
    const reader = this.#reader;
    const { view, columns } = reader;
    const shapes = this.#shapes;
    const offsets = this.#offsets;
    let node = shapes.root();
    for (let index = 0; index < columns.length; index++) {
      const column = columns[index]!;
      if (!reader.hasValue(column, row)) {
        node = node.without ?? shapes.extend(node, false);
        continue;
      }
      node = node.with ?? shapes.extend(node, true);
      const at = offsets[index]!;
      offsets[index] = at + column.valueBytes;
      const cell = batch.addCell();
      const { i32 } = batch.cells;
      const isWide = column.valueBytes === 8;
      i32[cell * 2] = isWide ? view.getInt32(at, true) : this.#narrowValue(column, at, batch);
      i32[cell * 2 + 1] = isWide ? view.getInt32(at + 4, true) : 0;
    }
    return node;
  }

  /** Returns the cell content of a boolean or a varchar. */
  #narrowValue(column: BatchColumn, at: number, { texts }: RecordBatch): number {
    const { view } = this.#reader;
    if (column.type === 'BOOLEAN') return view.getUint8(at);
    const code = view.getUint16(at, true);
    return texts.add(column.dictionary[code]!);
  }
}
