/**
 * Reads an import's files from a given position, as batches that are sent and acknowledged as a
 * unit.
 */
import { ColumnWriter, type FileOrigin, positionsText } from '../../codecs/columns/api.ts';
import { locationOf, type SourceFile } from '../detect/source-file.ts';
import type { Mapping } from '../infer/mapping.ts';
import type { FileStore } from '../read/file-store.ts';
import type { Batch, ImportPosition } from './batch.ts';
import { blockBatches, blockFormat, type FileReading } from './block-batches.ts';
import { type BlockParsers, localParsers } from './block-parsers.ts';
import { originsOf, type StoredFiles } from './file-origins.ts';
import { mappedRows, pointsOf, RowSource } from './found-rows.ts';
import { OpenBatch } from './open-batch.ts';
import { SeriesCaches } from './series-cache.ts';
import { vectorBatches } from './vector-batches.ts';

export interface BatchSource {
  readonly files: readonly SourceFile[];
  /** Absent if all files are line protocol. */
  readonly mapping: Mapping | undefined;
  /** Absent if the rows are not sent, or if the service knows no appended rows. */
  readonly table?: StoredFiles | undefined;
  readonly from?: ImportPosition;
  readonly onBytes?: (bytes: number) => void;
  /** Sees each batch before it is sent, and possibly more than once. */
  readonly onBatch?: (batch: Batch) => void;
  /** By default, blocks of CSV are parsed in the calling thread. */
  readonly parsers?: BlockParsers;
}

const BEGIN: ImportPosition = { file: 0, rows: 0 };

export async function* importBatches(
  store: FileStore,
  { files, mapping, table, from = BEGIN, onBytes, onBatch, parsers = localParsers() }: BatchSource,
): AsyncGenerator<Batch> {
  const shared = { store, mapping, parsers, seriesCaches: new SeriesCaches() };
  const readingOf = (index: number): FileReading => {
    return { ...shared, file: files[index]!, index, done: 0, onBytes: undefined };
  };
  const origins = await originsOf({ files, mapping }, table, (at) => firstBatch(readingOf(at)));
  for (let index = from.file; index < files.length; index++) {
    const reading = { ...readingOf(index), done: index === from.file ? from.rows : 0, onBytes };
    const batches = reading.file.kind === 'lines' ? pointBatches(reading) : tableBatches(reading);
    for await (const batch of batches) {
      onBatch?.(batch);
      yield withOrigin(batch, origins[index]!);
    }
  }
}

async function firstBatch(reading: FileReading): Promise<Batch> {
  const batches = reading.file.kind === 'lines' ? pointBatches(reading) : rowBatches(reading);
  const { value } = await batches.next();
  await batches.return(undefined);
  return value;
}

function withOrigin(batch: Batch, origin: FileOrigin): Batch {
  const columns = batch.columns.map((each) => {
    const Positions = positionsText(each.ids, batch.positionOf);
    return { ...each, origin: { ...origin, Positions } };
  });
  return { ...batch, columns };
}

/** Reads columns or blocks for as long as that is possible, and any remaining rows one by one. */
async function* tableBatches(reading: FileReading): AsyncGenerator<Batch> {
  const format = blockFormat(reading.file, reading.mapping);
  if (format === undefined && reading.file.kind !== 'parquet') return yield* rowBatches(reading);
  // The sequential reader starts over, but progress must count each byte once.
  let reported = 0;
  let read = 0;
  const onBytes = (bytes: number): void => {
    read += bytes;
    if (read > reported) reading.onBytes?.(read - reported);
    reported = Math.max(reported, read);
  };
  const own = { ...reading, onBytes };
  const done = yield* format ? blockBatches(own, format) : vectorBatches(own);
  read = 0;
  if (done === undefined) yield new OpenBatch().close([], { file: reading.index + 1, rows: 0 });
  else yield* rowBatches({ ...reading, done, onBytes });
}

async function* rowBatches(reading: FileReading): AsyncGenerator<Batch> {
  const { store, file, index, mapping, done, onBytes } = reading;
  const { builder, rows } = await mappedRows(store, file, { mapping, onBytes });
  const path = locationOf(file);
  const open = new OpenBatch();
  let seen = 0;
  for await (const some of rows) {
    for (const row of some) {
      const { line, fault } = row;
      if (seen++ < done) {
        if (fault === undefined) builder.skip(row.cells);
        continue;
      }
      const values = row.values ?? row.cells;
      open.add(
        new RowSource(path, line, values),
        fault ?? builder.appendValues(values, open.nextId),
        file.layout ? line : seen,
      );
      if (open.isFull || builder.writer.isLarge)
        yield open.close(builder.writer.take(), { file: index, rows: seen });
    }
  }
  yield open.close(builder.writer.take(), { file: index + 1, rows: 0 });
}

/** Each measurement has its own column batches, because their fields differ. */
async function* pointBatches(reading: FileReading): AsyncGenerator<Batch> {
  const { store, file, index, done, onBytes } = reading;
  const path = locationOf(file);
  const open = new OpenBatch();
  const writers = new Map<string, ColumnWriter>();
  const close = (position: ImportPosition): Batch => {
    const columns = [...writers.values()].flatMap((writer) => writer.take());
    writers.clear();
    return open.close(columns, position);
  };
  const writerOf = (measureName: string): ColumnWriter => {
    const writer = writers.get(measureName) ?? new ColumnWriter();
    writers.set(measureName, writer);
    return writer;
  };
  let seen = 0;
  for await (const points of pointsOf(store, file, onBytes)) {
    for (const { line, text, record } of points) {
      if (seen++ < done) continue;
      const isRecord = record !== null && typeof record !== 'string';
      const result = isRecord
        ? writerOf(record.MeasureName).addRecord(record, open.nextId)
        : record;
      open.add(new RowSource(path, line, text), result, seen);
      if (open.isFull) yield close({ file: index, rows: seen });
    }
  }
  yield close({ file: index + 1, rows: 0 });
}
