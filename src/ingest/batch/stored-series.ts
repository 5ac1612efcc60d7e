/**
 * Finds the series under which a record will be stored, which may differ from the one in its batch.
 * For example, a dimension of type bigint stores "07" as "7", and a table without a time column
 * gives all its rows one measure name.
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
  if (fitted === undefined) return series[row]!;
  if (typeof fitted === 'string') return fitted;
  return Series.of(fitted.measureName, fitted.names, fitted.values);
}
