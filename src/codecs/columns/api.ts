/** The column batches in which imports send their rows. */
export type { BuiltRecord } from './built-record.ts';
export {
  type ColumnBatch,
  type FileOrigin,
  positionsText,
  readPositions,
  UNNAMED,
  type ValueType,
} from './column-format.ts';
export { type BatchColumn, ColumnReader, recordsOf } from './column-reader.ts';
export { ColumnWriter } from './column-writer.ts';
export { CsvColumns, type ValueField } from './csv-columns.ts';
export {
  batchPieces,
  bitmapOf,
  type DenseColumn,
  encodeBatch,
  encodeColumn,
} from './encode-vectors.ts';
export { EncodedSeries, SeriesList } from './series-list.ts';
export type { ValueColumn } from './value-column.ts';
