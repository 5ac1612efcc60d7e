/**
 * Forwards records to a member of version 0.4.0 or older during a rolling upgrade. It takes the
 * body of a WriteRecords request, with at most 100 records, and responds with their outcomes as
 * JSON.
 */
import { MULTI, type RecordBatch, type RecordOutcome, WIRE_TYPES } from '../ingest/api.ts';

export const MEMBER_WRITE_PATH = '/member/write';

export function batchToJson(batch: RecordBatch, records: readonly number[]): Uint8Array {
  const names = JSON.stringify({ DatabaseName: batch.database, TableName: batch.table });
  const texts = records.map((row) => recordText(batch, row));
  return Buffer.from(`${names.slice(0, -1)},"Records":[${texts.join(',')}]}`);
}

function recordText(batch: RecordBatch, row: number): string {
  const series = batch.series[row]!;
  const { names, types, type } = batch.shapes[row]!;
  const measures = batch.valuesOf(row).map((value, at) => ({
    Name: names[at],
    Type: WIRE_TYPES[types[at]!],
    Value: Object.is(value, -0) ? '-0' : String(value),
  }));
  const record = JSON.stringify({
    Dimensions: series.dimensions().map(({ name, value }) => ({ Name: name, Value: value })),
    MeasureName: series.form.measureName,
    MeasureValueType: WIRE_TYPES[type],
    ...(type === MULTI ? { MeasureValues: measures } : { MeasureValue: measures[0]!.Value }),
    Time: String(batch.time.i64[row]),
    TimeUnit: 'NANOSECONDS',
  });
  // JSON.stringify() cannot write integers beyond 2^53.
  return `${record.slice(0, -1)},"Version":${batch.version.i64[row]}}`;
}

export function outcomesToJson(outcomes: readonly RecordOutcome[]): string {
  return JSON.stringify(outcomes, (_, value) => (typeof value === 'bigint' ? `${value}` : value));
}

export function outcomesFromJson(body: Buffer): readonly RecordOutcome[] {
  return JSON.parse(`${body}`, (key, value) => (key === 'existingVersion' ? BigInt(value) : value));
}
