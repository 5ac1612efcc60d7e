/**
 * Finds the series under which a record will be stored. It may differ from the given one if the
 * table has a primary key or typed dimensions, or is a lookup table (catalog/kinds/).
 */
import { fitToKey, type TableSchema } from '../../catalog/api.ts';
import { MULTI } from '../value-type.ts';
import type { RecordBatch } from './record-batch.ts';
import { Series } from './series.ts';

/** Returns a string with the reason if the record does not fit the table. */
export function storedSeries(
  { series, shapes, settings }: RecordBatch,
  row: number,
  schema: TableSchema,
): Series | string {
  const record = { isMulti: shapes[row]!.type === MULTI, mayRename: !settings.isInsert };
  const fitted = fitToKey(series[row]!, schema, record);
  if (typeof fitted !== 'object') return fitted ?? series[row]!;
  return Series.of(fitted.measureName, fitted.names, fitted.values);
}
