/**
 * Copies the rows of a column batch into the records of a writer, without parsing any text.
 *
 * Ingest fails a whole write for some errors of a single record, such as an invalid name. Those are
 * checked here, once per series and per set of present values, and reject only their rows.
 */

import { BytesCache } from '../../base/bytes/bytes-cache.ts';
import type { BatchColumn, ColumnReader } from '../../codecs/columns/api.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import { nextTurn } from '../../host/timers.ts';
import type { BatchWriter } from '../batch/batch-writer.ts';
import type { RecordBatch } from '../batch/record-batch.ts';
import { chargeSeries, Series } from '../batch/series.ts';
import { typeCode } from '../value-type.ts';
import { MeasureShapes, type ShapeNode } from './measure-shapes.ts';

export const NOTHING_MEASURED = 'All measures of the row are missing.';

/** Bytes of series that are decoded before yielding to the event loop. */
const SERIES_BYTES_PER_TURN = 32 * 1024;
/** Cells to copy before yielding to the event loop, and the fixed cost of a row in cells. */
const CELLS_PER_TURN = 10_000;
const ROW_CELLS = 10;

/** Decodes the series dictionaries of batches, and remembers the series by their bytes. */
export class BatchSeries {
  readonly #cache = new BytesCache<Series>(seriesCaches, chargeSeries);

  /** Returns the series of each row. Throws ValidationException if one is malformed. */
  async of(reader: ColumnReader): Promise<(row: number) => Series> {
    const { view, seriesOffsets } = reader;
    const all: Series[] = [];
    let decodedBytes = 0;
    for (let index = 0; index + 1 < seriesOffsets.length; index++) {
      const start = seriesOffsets[index]!;
      const end = seriesOffsets[index + 1]!;
      let series = this.#cache.lookUp(view, start, end);
      if (series === undefined) {
        series = this.#cache.remember(seriesIn(reader, index), view, start, end);
        decodedBytes += end - start;
      }
      all.push(series);
      if (decodedBytes < SERIES_BYTES_PER_TURN) continue;
      decodedBytes = 0;
      await nextTurn();
    }
    return (row) => all[reader.seriesIndex(row)]!;
  }
}

/** Decodes one entry of the series dictionary. Throws ValidationException if it is malformed. */
export function seriesIn(reader: ColumnReader, index: number): Series {
  const { MeasureName: measureName, Dimensions } = reader.series(index);
  const names = Dimensions.map(({ Name }) => Name);
  const values = Dimensions.map(({ Value }) => Value);
  return Series.of(measureName, names, values);
}

/** The rows of a batch that are to be copied. */
export interface ColumnRows {
  readonly reader: ColumnReader;
  /** Returns undefined for a row that is left out. */
  readonly seriesOf: (row: number) => Series | undefined;
  /** These give a record its `position` and its `lastPosition`. By default, both are its row. */
  readonly positionOf?: (row: number) => number;
  readonly lastPositionOf?: (row: number) => number;
  /** Gets the last position of a row that cannot become a record. It may throw to stop the copy. */
  readonly onError: (reason: string, lastPosition: number) => void;
  /** Called after each row. It may throw to stop the copy. */
  readonly checkpoint?: () => void;
}

/** Resolves when the writer has all rows. Rejects with the first failure of a write. */
export async function copyColumns(rows: ColumnRows, writer: BatchWriter): Promise<void> {
  const { reader, checkpoint } = rows;
  const records = new ColumnRecords(rows, writer);
  const rowsPerTurn = Math.ceil(CELLS_PER_TURN / (ROW_CELLS + reader.columns.length));
  for (let row = 0, copied = 0; row < reader.rows; row++) {
    if (!records.read(row)) continue;
    if (writer.isBusy) await writer.waitForCapacity();
    checkpoint?.();
    if (++copied % rowsPerTurn === 0) await nextTurn();
  }
}

class ColumnRecords {
  readonly #reader: ColumnReader;
  readonly #rows: ColumnRows;
  readonly #writer: BatchWriter;
  readonly #shapes: MeasureShapes;
  /** The offset of each column's next value. */
  readonly #offsets: Int32Array;

  constructor(rows: ColumnRows, writer: BatchWriter) {
    const { columns } = rows.reader;
    this.#reader = rows.reader;
    this.#rows = rows;
    this.#writer = writer;
    this.#shapes = new MeasureShapes(
      columns.map(({ name, type }) => ({ name, type: typeCode(type) })),
    );
    this.#offsets = Int32Array.from(columns, ({ valuesAt }) => valuesAt);
  }

  /** It must be called for every row, in order. Returns false if the row is left out. */
  read(row: number): boolean {
    const { view, timesAt, columns } = this.#reader;
    const { seriesOf, positionOf, lastPositionOf, onError } = this.#rows;
    const series = seriesOf(row);
    if (series === undefined) {
      for (let index = 0; index < columns.length; index++)
        if (this.#reader.hasValue(columns[index]!, row))
          this.#offsets[index]! += columns[index]!.valueBytes;
      return false;
    }
    const { batch } = this.#writer;
    const { shape } = this.#readValues(row, batch);
    const shapeError =
      shape.length === 0 && this.#reader.version === 1 ? NOTHING_MEASURED : shape.error;
    const error = shapeError ?? series.form.error;
    const lastPosition = lastPositionOf?.(row) ?? row;
    if (error === undefined) {
      const at = timesAt + 8 * row;
      batch.time.set(batch.records, view.getInt32(at, true), view.getInt32(at + 4, true));
      this.#writer.add(series, shape, positionOf?.(row) ?? row, lastPosition);
    } else {
      batch.discard();
      onError(error, lastPosition);
    }
    return true;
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
