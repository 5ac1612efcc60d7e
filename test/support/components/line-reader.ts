/** Runs the readers of write protocols without a server, and converts batches to plain values. */

import type { BodyReader } from '../../../src/api/common/write-body.ts';
import { WriteReport } from '../../../src/api/common/write-report.ts';
import { LINE_RULES, LineMemory, LineReader } from '../../../src/api/influx/line-reader.ts';
import { precisionOf } from '../../../src/api/influx/precision.ts';
import { BODY_BYTES_PER_TURN } from '../../../src/base/limits/requests.ts';
import { TableSchema } from '../../../src/catalog/api.ts';
import { BatchWriter, type RecordBatch, typeName } from '../../../src/ingest/api.ts';

export type ReadRecord = ReturnType<typeof recordsOf>[number];

export function recordsOf(batch: RecordBatch) {
  return Array.from({ length: batch.records }, (_, row) => {
    const [series, { names, types }] = [batch.series[row]!, batch.shapes[row]!];
    const fields = batch
      .valuesOf(row)
      .map((value, at) => [names[at]!, [typeName(types[at]!), value] as const] as const);
    return {
      line: batch.position[row]!,
      table: batch.table,
      measureName: series.form.measureName,
      dimensions: Object.fromEntries(series.dimensions().map(({ name, value }) => [name, value])),
      /** Type and value by name. */
      fields: Object.fromEntries(fields),
      time: batch.time.i64[row]!,
      valueBytes: batch.valueBytes[row]!,
    };
  });
}

/** Never has to wait, so that a whole body can be read synchronously. */
class IdleWriter extends BatchWriter {
  override get isBusy(): boolean {
    return false;
  }
}

/** The batches of an append-only table do not wait for each other either. */
const schemaOf = () => TableSchema.empty.withTraits({ isAppendOnly: true });

/** Returns the records of a body in the order of their positions. */
export function readBody<Reader extends BodyReader>(
  readerOf: (writer: BatchWriter) => Reader,
  {
    table,
    sliceBytes = BODY_BYTES_PER_TURN,
  }: { table?: string | undefined; sliceBytes?: number } = {},
) {
  const records: ReadRecord[] = [];
  const write = async (batch: RecordBatch) => void records.push(...recordsOf(batch));
  const writer = new IdleWriter({ database: 'db', table, version: 1n, schemaOf, write });
  const reader = readerOf(writer);
  let pauses = 0;
  while (reader.read(sliceBytes)) pauses++;
  void writer.flush();
  return { reader, pauses, records: records.toSorted((a, b) => a.line - b.line) };
}

const memory = new LineMemory();

/** Passes lines with times in milliseconds to `write`, as batches for a table of the database iot. */
export async function writeLines(
  table: string,
  lines: string,
  write: (batch: RecordBatch) => Promise<unknown>,
): Promise<void> {
  const writer = new BatchWriter({
    ...LINE_RULES,
    database: 'iot',
    table,
    schemaOf: () => TableSchema.empty,
    write: async (batch) => void (await write(batch)),
  });
  const precision = precisionOf(new URLSearchParams('precision=ms'));
  const request = {
    body: Buffer.from(lines),
    precision,
    table,
    now: { lo: 0, hi: 0 },
    writer,
    report: new WriteReport(),
  };
  const reader = new LineReader(request, memory);
  while (reader.read(BODY_BYTES_PER_TURN)) await writer.waitForCapacity();
  await writer.settled();
}
