/**
 * Validates the rows of a column batch as vectors. It only confirms what is certain: a row that it
 * does not pass may still be valid, for example because it adds a column. Ingest then decides.
 */
import { MEASURE_VALUE_BYTES_MAX, STRING_BYTES_MAX } from '../base/limits/write.ts';
import { ATTRIBUTE_COLUMN_FIRST, type TableEntry, type TableSchema } from '../catalog/api.ts';
import { type BatchColumn, type ColumnReader, UNNAMED } from '../codecs/columns/api.ts';
import {
  ABSENT,
  MULTI,
  TIMESTAMP,
  TimeWindow,
  typeCode,
  type WriteSettings,
} from '../ingest/api.ts';
import { NO_COLUMN, NO_SERIES } from '../maintenance/api.ts';
import type { WindowSeries } from './window-series.ts';

export interface CheckedVectors {
  /** The series of each row that has passed, and NO_SERIES for the others. */
  readonly seriesIds: Int32Array;
  readonly columnIds: readonly number[];
  /** The size of all strings in the rows, however many of them are equal. */
  readonly textBytes: number;
}

interface Rules {
  readonly table: TableEntry;
  readonly series: WindowSeries;
  readonly settings: Pick<WriteSettings, 'rules' | 'isLoad' | 'isInsert'>;
  readonly nowMs: number;
}

/** The type of a record whose values fit no measure name. */
const UNFIT = 0xff;

export function checkVectors(reader: ColumnReader, rules: Rules): CheckedVectors {
  const { table, series, settings, nowMs } = rules;
  const columnIds = reader.columns.map((column) => columnIdOf(column, table.schema));
  // Two columns of a batch may be the same one of the table, but a block has each only once.
  for (const [at, id] of columnIds.entries())
    if (columnIds.indexOf(id) < at) columnIds[at] = NO_COLUMN;
  const types = recordTypes(reader, columnIds);
  const bytesMax = settings.rules === 'timestream' ? MEASURE_VALUE_BYTES_MAX : STRING_BYTES_MAX;
  const textBytes = limitSizes(reader, bytesMax, types);
  const ids = series.idsOf(reader, table);
  const window = new TimeWindow(table, nowMs, settings);
  // Limits on series count those with recent rows, one row at a time.
  const doubted = table.schema.kind.seriesMaxima === undefined ? 'outside' : 'memory';
  const { view, timesAt, rows } = reader;
  const seriesIds = new Int32Array(rows);
  for (let row = 0, at = timesAt; row < rows; row++, at += 8) {
    const id = ids[reader.seriesIndex(row)]!;
    const placement = window.classify(view.getInt32(at, true), view.getInt32(at + 4, true));
    const isTimely = placement !== 'outside' && placement !== doubted;
    seriesIds[row] =
      isTimely && id !== NO_SERIES && series.types[id] === types[row] ? id : NO_SERIES;
  }
  return { seriesIds, columnIds, textBytes };
}

/** Returns NO_COLUMN unless the table has the column with this type. */
export function columnIdOf(
  column: Pick<BatchColumn, 'name' | 'type'>,
  schema: TableSchema,
): number {
  const { name, type } = column;
  // The columns of single values are in the order of the type codes.
  if (name === UNNAMED) return typeCode(type) === TIMESTAMP ? NO_COLUMN : typeCode(type) - 1;
  const index = schema.attributeIndex(name) ?? -1;
  const isKnown = schema.attributes[index]?.type === type.toLowerCase();
  return isKnown ? ATTRIBUTE_COLUMN_FIRST + index : NO_COLUMN;
}

/** Returns the type code of each row's record. */
function recordTypes(reader: ColumnReader, columnIds: readonly number[]): Uint8Array {
  const { columns, rows, version } = reader;
  const types = new Uint8Array(rows);
  const areAttributes = columnIds.every((id) => id >= ATTRIBUTE_COLUMN_FIRST);
  if (areAttributes && (version > 1 || columns.some(({ bitmapAt }) => bitmapAt < 0)))
    return types.fill(MULTI);
  for (const [at, column] of columns.entries()) {
    const single = columnIds[at] === NO_COLUMN ? UNFIT : typeCode(column.type);
    const type = columnIds[at]! >= ATTRIBUTE_COLUMN_FIRST ? MULTI : single;
    for (let row = 0; row < rows; row++) {
      if (!reader.hasValue(column, row)) continue;
      types[row] = types[row] === ABSENT || (type === MULTI && types[row] === MULTI) ? type : UNFIT;
    }
  }
  return version > 1 ? types.map((type) => (type === ABSENT ? MULTI : type)) : types;
}

/** Makes the rows unfit whose values may take more than `bytesMax`. Returns the size of all strings. */
function limitSizes(reader: ColumnReader, bytesMax: number, types: Uint8Array): number {
  const { view, rows } = reader;
  const texts = reader.columns.filter(({ type }) => type === 'VARCHAR');
  const fixedBytes = 8 * (reader.columns.length - texts.length);
  if (texts.length === 0 && fixedBytes <= bytesMax) return 0;
  const sizes = new Int32Array(rows);
  for (const column of texts) {
    const { textRanges } = column;
    for (let row = 0, at = column.valuesAt; row < rows; row++) {
      if (!reader.hasValue(column, row)) continue;
      const code = view.getUint16(at, true);
      sizes[row]! += textRanges[2 * code + 1]! - textRanges[2 * code]!;
      at += 2;
    }
  }
  let total = 0;
  for (let row = 0; row < rows; row++) {
    if (fixedBytes + sizes[row]! > bytesMax) types[row] = UNFIT;
    total += sizes[row]!;
  }
  return total;
}
