/** Applies the declared key of a table (catalog/kinds/) to the series of a record. */
import { fitToKey, type TableSchema } from '../../catalog/api.ts';
import { MULTI } from '../value-type.ts';
import type { RecordBatch } from './record-batch.ts';
import { Series } from './series.ts';

/** Returns the series under which a record is stored, or the reason why it cannot be. */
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
