/**
 * Reads an import's files from a given position, as batches that are sent and acknowledged as a
 * unit.
 */

import { type Interval, unionOf } from '../../base/numbers/intervals.ts';
import { ColumnWriter, type FileOrigin, positionsText } from '../../codecs/columns/api.ts';
import { locationOf, type SourceFile } from '../detect/source-file.ts';
import { takeOrigin } from '../history/named-origins.ts';
import type { Mapping } from '../infer/mapping.ts';
import type { FileStore } from '../read/file-store.ts';
import type { Batch, ImportPosition } from './batch.ts';
import { blockBatches, blockFormat, type FileReading } from './block-batches.ts';
import { type BlockParsers, localParsers } from './block-parsers.ts';
import { mappedRows, pointsOf, RowSource } from './found-rows.ts';
import { OpenBatch } from './open-batch.ts';
import { SeriesCaches } from './series-cache.ts';
import { vectorBatches } from './vector-batches.ts';

export interface BatchSource {
  readonly files: readonly SourceFile[];
  /** Absent if all files are line protocol. */
  readonly mapping: Mapping | undefined;
  /** One for each file. By default, all rows are sent, and files are known by their names. */
  readonly deliveries?: readonly Delivery[] | undefined;
  readonly from?: ImportPosition;
  readonly onBytes?: (bytes: number) => void;
  /** Sees each batch before it is sent, and possibly more than once. */
  readonly onBatch?: (batch: Batch) => void;
  /** By default, blocks of CSV are parsed in the calling thread. */
  readonly parsers?: BlockParsers;
}

/** Which rows of a file are sent, and how the server recognizes them if it appends them. */
export interface Delivery {
  readonly origin: FileOrigin;
  /** Whether the position of a row is its number instead of its line. */
  readonly countsRows: boolean;
  /** The rows that are not sent, counted from 0. */
  readonly skipped: readonly Interval[];
  /** Whether these are all rows, so that the file need not be read. */
  readonly isDone: boolean;
}

const BEGIN: ImportPosition = { file: 0, rows: 0 };

export async function* importBatches(
  store: FileStore,
  {
    files,
    mapping,
    from = BEGIN,
    onBytes,
    onBatch,
    parsers = localParsers(),
    ...source
  }: BatchSource,
): AsyncGenerator<Batch> {
  const shared = { store, mapping, parsers, onBytes, seriesCaches: new SeriesCaches() };
  const deliveries = source.deliveries ?? deliveriesByName(files);
  for (let index = from.file; index < files.length; index++) {
    const [file, delivery] = [files[index]!, deliveries[index]!];
    if (delivery.isDone) {
      onBytes?.(file.bytes);
      yield new OpenBatch().close([], { file: index + 1, rows: 0 });
      continue;
    }
    const skipped = unionOf([[0, index === from.file ? from.rows : 0], ...delivery.skipped]);
    for await (const batch of fileBatches({ ...shared, file, index, done: 0 }, skipped)) {
      onBatch?.(batch);
      yield withOrigin(batch, delivery);
    }
  }
}

/** Returns the first rows of a file, converted one at a time. */
export async function firstBatch(
  store: FileStore,
  file: SourceFile,
  mapping: Mapping | undefined,
): Promise<Batch> {
  const reading = { store, file, mapping, index: 0, onBytes: undefined };
  const batches = file.kind === 'lines' ? pointBatches(reading, []) : rowBatches(reading, []);
  const { value } = await batches.next();
  await batches.return(undefined);
  return value;
}

function deliveriesByName(files: readonly SourceFile[]): readonly Delivery[] {
  const taken = new Set<string>();
  return files.map((file) => {
    return {
      origin: { Origin: takeOrigin(file, taken) },
      countsRows: false,
      skipped: [],
      isDone: false,
    };
  });
}

function withOrigin(batch: Batch, { origin, countsRows }: Delivery): Batch {
  const columns = batch.columns.map((each) => {
    const Positions = positionsText(each.ids, countsRows ? batch.rowOf : batch.positionOf);
    return { ...each, origin: { ...origin, Positions } };
  });
  return { ...batch, columns };
}

/** Blocks and columns can only leave out the first rows of a file. */
function fileBatches(reading: FileReading, skipped: readonly Interval[]): AsyncGenerator<Batch> {
  const [[from, done] = [0, 0], other] = skipped;
  if (reading.file.kind === 'lines') return pointBatches(reading, skipped);
  return from > 0 || other ? rowBatches(reading, skipped) : tableBatches({ ...reading, done });
}

/** Returns a test of whether a row is in the set. It must be given the rows in ascending order. */
function membership(set: readonly Interval[]): (row: number) => boolean {
  let at = 0;
  return (row) => {
    while (at < set.length && set[at]![1] <= row) at++;
    return at < set.length && set[at]![0] <= row;
  };
}

/** Reads columns or blocks for as long as that is possible, and any remaining rows one by one. */
async function* tableBatches(reading: FileReading): AsyncGenerator<Batch> {
  const format = blockFormat(reading.file, reading.mapping);
  if (format === undefined && reading.file.kind !== 'parquet')
    return yield* rowBatches(reading, [[0, reading.done]]);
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
  else yield* rowBatches(own, [[0, done]]);
}

type RowReading = Pick<FileReading, 'store' | 'file' | 'index' | 'mapping' | 'onBytes'>;

async function* rowBatches(
  reading: RowReading,
  skipped: readonly Interval[],
): AsyncGenerator<Batch> {
  const { store, file, index, mapping, onBytes } = reading;
  const isSkipped = membership(skipped);
  const { builder, rows } = await mappedRows(store, file, { mapping, onBytes });
  const path = locationOf(file);
  const open = new OpenBatch();
  let seen = 0;
  for await (const some of rows) {
    for (const row of some) {
      const { line, fault } = row;
      if (isSkipped(seen++)) {
        if (fault === undefined) builder.skip(row.cells);
        continue;
      }
      const values = row.values ?? row.cells;
      open.add(
        new RowSource(path, { line, row: seen - 1 }, values),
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
async function* pointBatches(
  reading: RowReading,
  skipped: readonly Interval[],
): AsyncGenerator<Batch> {
  const { store, file, index, onBytes } = reading;
  const isSkipped = membership(skipped);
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
  for await (const points of pointsOf(store, file, { onBytes })) {
    for (const { line, text, record } of points) {
      if (isSkipped(seen++)) continue;
      const isRecord = record !== null && typeof record !== 'string';
      const result = isRecord
        ? writerOf(record.MeasureName).addRecord(record, open.nextId)
        : record;
      open.add(new RowSource(path, { line, row: seen - 1 }, text), result, seen);
      if (open.isFull) yield close({ file: index, rows: seen });
    }
  }
  yield close({ file: index + 1, rows: 0 });
}
