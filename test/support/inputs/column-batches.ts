/** Encodes records for LoadColumns. */
import type { BuiltRecord, ColumnBatch } from '../../../src/codecs/columns/api.ts';
import { ColumnWriter } from '../../../src/codecs/columns/column-writer.ts';

/** The id of a row is the index of its record. */
export function columnBatches(records: readonly BuiltRecord[]): readonly ColumnBatch[] {
  const writer = new ColumnWriter();
  for (const [id, record] of records.entries()) {
    const error = writer.addRecord(record, id);
    if (error !== undefined) throw new Error(error);
  }
  return writer.take();
}
