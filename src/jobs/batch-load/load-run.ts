/**
 * Runs a batch load task from its last checkpoint:
 *
 *   files ─► head ─► rows ─► column batches ─► bulk writer      every two seconds: record the
 *                      └─ errors ─► ledger ◄─ outcomes ─┘       ledger's position in the catalog
 *
 * After a crash, the rows after the recorded position are written again. The records are identical,
 * so the version rule accepts them without duplicates, and they are counted once.
 *
 * That holds only if the files stay the same. The task therefore records their keys and ETags
 * before it writes a row, and reads only those versions.
 */

import {
  type Action,
  type ConditionContext,
  type CreatorOf,
  tableResource,
} from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  BATCH_LOAD_BYTES_MAX,
  BATCH_LOAD_FILE_BYTES_MAX,
  BATCH_LOAD_FILES_MAX,
  BATCH_LOAD_RESUMABLE_MS,
  BATCH_LOAD_STEP_MS,
  BATCH_LOAD_WAIT_MS_MAX,
  COLUMN_BATCH_ROWS_MAX,
} from '../../base/limits/batch-load.ts';
import { BulkLoad, type BulkLoads } from '../../bulk/api.ts';
import {
  type AccountCatalog,
  type BatchLoadEntry,
  type BatchLoadStep,
  type LoadFile,
  type LoadPosition,
  type LoadProgress,
  mergeLoadErrors,
  type TableName,
} from '../../catalog/api.ts';
import { ColumnReader } from '../../codecs/columns/api.ts';
import { CsvReader } from '../../codecs/csv/api.ts';
import { Backoff, type RetryPolicy } from '../../host/backoff.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';
import { nextTurn } from '../../host/timers.ts';
import type { Ingest } from '../../ingest/api.ts';
import { LoadStopped } from '../../ingest/api.ts';
import {
  BucketError,
  type Buckets,
  type ByteRange,
  FileChangedError,
} from '../../substrate/buckets/api.ts';
import { asUtf8, type FileHead, readHead, UTF_8 } from './file-head.ts';
import { LoadLedger } from './load-ledger.ts';
import { type LoadPlan, planOf, sourcesOf } from './load-plan.ts';
import { putLoadReport } from './load-report.ts';
import { ModelRows } from './model-rows.ts';
import { escapesByBackslash, type UnloadedFile, unloadedFile } from './unloaded-file.ts';
import { DecompressionError, isGzip, unpacked } from './unpacked.ts';

/** The delay does not grow, so that a load continues as soon as the memory store has capacity. */
const RETRY_POLICY: RetryPolicy = {
  minDelayMs: 100,
  maxDelayMs: 100,
  timeLimitMs: BATCH_LOAD_WAIT_MS_MAX,
};

export interface LoadDeps {
  /** The catalog of the account that the task belongs to. */
  readonly catalog: AccountCatalog;
  readonly ingest: Pick<Ingest, 'write'>;
  readonly bulkLoads: BulkLoads;
  readonly buckets: Buckets;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly creatorOf: CreatorOf;
  /** The bytes by which the memory store exceeds the share that loads may fill. */
  readonly excessBytes: () => number;
}

const REPLACED = 'The file was replaced while it was being loaded.';
const REMOVED = 'The file was removed before it was loaded.';
/** The line position of a finished file. */
const ALL_LINES = Number.MAX_SAFE_INTEGER;
const NO_RECORDS = new Int32Array();

export class LoadRun {
  readonly #task: BatchLoadEntry;
  readonly #deps: LoadDeps;
  readonly #signal: AbortSignal;
  readonly #backoff: Backoff;
  readonly #load: BulkLoad;
  readonly #ledger: LoadLedger;
  /** The end of the rows that have been read. */
  #position: LoadPosition | undefined;
  #steppedMs: number;
  /** Files with the same columns share it, because it remembers their series. */
  #converter: { readonly columns: string; readonly rows: ModelRows } | undefined;

  constructor(task: BatchLoadEntry, deps: LoadDeps, signal: AbortSignal) {
    this.#task = task;
    this.#deps = deps;
    this.#signal = signal;
    this.#backoff = new Backoff(RETRY_POLICY, { ...deps, signal });
    this.#ledger = new LoadLedger(task);
    this.#position = task.place;
    this.#steppedMs = deps.clock.elapsedMs();
    this.#load = new BulkLoad(deps.bulkLoads, {
      ...deps,
      ...this.#target,
      accountId: deps.catalog.accountId,
      backoff: new Backoff(RETRY_POLICY, { ...deps, signal }),
      signal,
      version: BigInt(task.definition.recordVersion),
      settings: { rules: 'timestream', isLoad: true, load: task.id },
      onRepeated: () => {},
      onRejected: (reason, record) => this.#ledger.reject(reason, record),
      onDone: (records) => this.#ledger.settle(records),
    });
  }

  /** Resolves when the task has finished or stopped. Throws if the run must be retried. */
  async run(): Promise<BatchLoadStep> {
    try {
      await this.#loadAll();
      return await this.#end();
    } catch (error) {
      this.#signal.throwIfAborted();
      if (error instanceof LoadStopped || isDenied(error)) return await this.#stop(error.message);
      if (!isFinal(error)) throw error;
      this.#ledger.errors.add(error.message);
      return await this.#end(error.message);
    }
  }

  async #loadAll(): Promise<void> {
    try {
      await this.#checkpoint();
      const files = this.#task.files ?? (await this.#recordFiles());
      const { key: from } = this.#position ?? { key: '' };
      for (const file of files) if (compareKeys(file.key, from) >= 0) await this.#loadFile(file);
      await this.#load.flush();
      await this.#checkpoint();
    } catch (error) {
      // The rows that were read before the bucket failed are stored and counted.
      if (error instanceof BucketError) await this.#load.flush();
      throw error;
    } finally {
      this.#converter?.rows.forgetSeries();
      await this.#load.close();
    }
  }

  /** Lists the files that have content now, up to one more than a task may have. */
  async #listFiles(): Promise<LoadFile[]> {
    const { bucketName, objectKeyPrefix = '' } = this.#source.dataSourceS3Configuration;
    this.#require('s3:ListBucket', bucketName, { prefix: objectKeyPrefix });
    return await this.#withRetries(async () => {
      const found: LoadFile[] = [];
      for await (const { key, etag, bytes } of this.#deps.buckets.list(
        bucketName,
        objectKeyPrefix,
      )) {
        if (bytes > 0) found.push({ key, etag, bytes });
        if (found.length > BATCH_LOAD_FILES_MAX) break;
      }
      return found;
    });
  }

  /** Decides which files the task loads, and saves them for the runs that resume it. */
  async #recordFiles(): Promise<readonly LoadFile[]> {
    const { bucketName, objectKeyPrefix = '' } = this.#source.dataSourceS3Configuration;
    const listed = await this.#listFiles();
    const error = filesError(listed, `s3://${bucketName}/${objectKeyPrefix}`);
    if (error !== undefined) throw new BucketError('refused', error);
    // A task of release 0.6.0 has a position but no list. If the file at that position has been
    // removed or replaced, the list gets the version that the task has read, so that this is
    // noticed.
    const { place } = this.#task;
    const isChanged =
      place !== undefined &&
      !listed.some(({ key, etag }) => key === place.key && etag === place.etag);
    const files = isChanged
      ? listed
          .filter(({ key }) => key !== place.key)
          .concat({ key: place.key, etag: place.etag, bytes: place.bytes })
          .sort((a, b) => compareKeys(a.key, b.key))
      : listed;
    this.#signal.throwIfAborted();
    await this.#move({ status: 'IN_PROGRESS', files, faults: [] });
    return files;
  }

  /** Loads a file, or the rest of it. */
  async #loadFile(file: LoadFile): Promise<void> {
    const { key, etag } = file;
    const { bucketName } = this.#source.dataSourceS3Configuration;
    this.#require('s3:GetObject', `${bucketName}/${key}`);
    const before = this.#position?.key === key ? this.#position : undefined;
    if (before?.lines === ALL_LINES) return;
    if (before !== undefined && before.etag !== etag) {
      return this.#giveUp(file, REPLACED);
    }
    const plan = planOf(this.#task.model, this.#deps.catalog.table(this.#target));
    try {
      const unloaded = await this.#withRetries(() =>
        unloadedFile(this.#deps.buckets, bucketName, key),
      );
      const head = await this.#readUnchanged(file, () => this.#head(file, plan, unloaded));
      if (typeof head === 'string') return this.#giveUp(file, head);
      this.#position = before ?? { key, etag, bytes: head.bytes, lines: head.lines };
      if (before === undefined) this.#ledger.open.counts.bytesMetered += head.bytes;
      const rows = this.#rowsOf(plan, head, unloaded);
      rows.forgetErrors();
      // After a bucket failure, reading resumes after the last row.
      const problem = await this.#readUnchanged(file, () => this.#readFrom(file, head, rows));
      if (problem !== undefined) return this.#giveUp(file, problem);
      this.#position = { ...this.#position, lines: ALL_LINES };
      this.#ledger.hold(this.#position, NO_RECORDS);
    } catch (error) {
      if (error instanceof DecompressionError) return this.#giveUp(file, error.message);
      if (error instanceof FileChangedError) return this.#giveUp(file, REPLACED);
      if (!(error instanceof BucketError) || error.kind !== 'no-file') throw error;
      this.#giveUp(file, REMOVED);
    }
  }

  /**
   * Runs a read of the file with retries. Returns an error message if the file has been replaced.
   */
  async #readUnchanged<T>({ key, etag }: LoadFile, act: () => Promise<T>): Promise<T | string> {
    const { bucketName } = this.#source.dataSourceS3Configuration;
    return await this.#withRetries(async () => {
      const now = await this.#deps.buckets.find(bucketName, key);
      return now === undefined || now.etag === etag ? await act() : REPLACED;
    });
  }

  async #head(
    { key, etag }: LoadFile,
    plan: LoadPlan,
    unloaded: UnloadedFile | undefined,
  ): Promise<FileHead | string> {
    const { dataSourceS3Configuration: source, csvConfiguration: csv = {} } = this.#source;
    const read = (range?: ByteRange) =>
      this.#deps.buckets.read(source.bucketName, key, range, etag);
    const needed = sourcesOf(plan).filter((name) => !unloaded?.fixed.has(name));
    const isOpen = unloaded !== undefined && csv.escapeChar === undefined;
    const isEscaped = isOpen && (await escapesByBackslash(await plainContent(read)));
    const configuration = isEscaped ? { ...csv, escapeChar: '\\' } : csv;
    return await readHead(read, configuration, { needed, known: unloaded?.columns });
  }

  #rowsOf(plan: LoadPlan, head: FileHead, unloaded: UnloadedFile | undefined): ModelRows {
    const columns = JSON.stringify([plan, head.columns, head.format, [...(unloaded?.fixed ?? [])]]);
    if (this.#converter?.columns === columns) return this.#converter.rows;
    this.#converter?.rows.forgetSeries();
    const rows = new ModelRows({
      plan,
      header: head.columns,
      fixed: unloaded?.fixed,
      onError: (reason, lines) => {
        const { counts, errors } = this.#ledger.open;
        counts.parseFailures++;
        errors.push({ reason, lines });
      },
    });
    this.#converter = { columns, rows };
    return rows;
  }

  async #readFrom(
    { key, etag, bytes: size }: LoadFile,
    head: FileHead,
    rows: ModelRows,
  ): Promise<undefined> {
    const { bucketName } = this.#source.dataSourceS3Configuration;
    const place = this.#position!;
    // Byte offsets are only valid in uncompressed UTF-8. Other files resume by line number.
    const isPlain = head.encoding === UTF_8 && !head.isPacked;
    const from = isPlain ? place.bytes : 0;
    if (isPlain && from >= size) return undefined;
    const stored = this.#deps.buckets.read(bucketName, key, { from, until: size }, etag);
    const content = head.isPacked ? unpacked(stored) : stored;
    const reader = new CsvReader(head.format, isPlain ? place.lines : 0);
    for await (const chunk of this.#untilFailure(asUtf8(content, head.encoding), rows)) {
      reader.add(chunk);
      await this.#takeRows(reader, rows, from);
    }
    reader.end();
    await this.#takeRows(reader, rows, from);
    await this.#write(rows);
    return undefined;
  }

  /** Passes the chunks on. If the next one cannot be read, the rows so far are written first. */
  async *#untilFailure(chunks: AsyncIterable<Uint8Array>, rows: ModelRows) {
    try {
      yield* chunks;
    } catch (error) {
      await this.#write(rows);
      throw error;
    }
  }

  async #takeRows(reader: CsvReader, rows: ModelRows, from: number): Promise<void> {
    const linesBefore = this.#position!.lines;
    rows.forgetRows();
    for (let count = 1; reader.next(); count++) {
      const { line, lastLine } = reader;
      if (lastLine <= linesBefore) continue;
      const { counts, lastLines } = this.#ledger.open;
      const records = rows.read(reader);
      counts.recordsProcessed += records;
      if (lastLine > line) lastLines.set(line, lastLine);
      const isFull =
        counts.recordsProcessed + records > COLUMN_BATCH_ROWS_MAX || rows.writer.isLarge;
      if (!isFull && count % rows.rowsPerTurn > 0) continue;
      await nextTurn();
      this.#signal.throwIfAborted();
      this.#advance(reader, from);
      const isDue = this.#deps.clock.elapsedMs() - this.#steppedMs >= BATCH_LOAD_STEP_MS;
      if (isFull || isDue) await this.#write(rows);
      if (isDue) await this.#checkpoint();
    }
    this.#advance(reader, from);
  }

  /** Hands the records of the rows up to the position to the bulk writer. */
  async #write({ writer }: ModelRows): Promise<void> {
    const batches = writer.take();
    const lines = batches.map(({ ids }) => Array.from(ids));
    const position = this.#position!;
    const origin = `${this.#task.id} ${position.key}`;
    this.#ledger.hold(position, new Int32Array(lines.flat()));
    for (const [at, { bytes }] of batches.entries()) {
      const reader = await ColumnReader.open(bytes, nextTurn);
      await this.#load.add({ reader, origin, positions: lines[at] });
    }
    if (this.#ledger.isFull) await this.#load.flush();
  }

  /** Advances the position to the end of the reader's row. */
  #advance(reader: CsvReader, from: number): void {
    const { key, etag, bytes, lines } = this.#position!;
    if (reader.lastLine <= lines) return;
    const end = from + reader.position;
    this.#ledger.open.counts.bytesMetered += end - bytes;
    this.#position = { key, etag, bytes: end, lines: reader.lastLine };
  }

  #giveUp({ key, etag, bytes }: LoadFile, reason: string): void {
    const { counts, errors } = this.#ledger.open;
    counts.fileFailures++;
    errors.push({ reason, lines: [1, 1] });
    this.#position = { key, etag, bytes, lines: ALL_LINES };
    this.#ledger.hold(this.#position, NO_RECORDS);
  }

  /** Records what is settled. A large load settles by itself, and is not interrupted for that. */
  async #checkpoint(): Promise<void> {
    if (!this.#load.isLarge) await this.#load.flush();
    this.#signal.throwIfAborted();
    this.#require('timestream:WriteRecords', tableResource(this.#target));
    await this.#move({ status: 'IN_PROGRESS', faults: this.#ledger.errors.take() });
    this.#steppedMs = this.#deps.clock.elapsedMs();
  }

  async #move(change: Omit<BatchLoadStep, 'progress' | 'place'>): Promise<BatchLoadStep> {
    const { position: place, totals } = this.#ledger;
    const step = { progress: { ...totals }, ...(place && { place }), ...change };
    await this.#deps.catalog.updateBatchLoad(this.#task.id, step);
    return step;
  }

  /** Stops the task at its last checkpoint. */
  async #stop(reason: string): Promise<BatchLoadStep> {
    const { catalog, clock } = this.#deps;
    const { progress, place } = catalog.batchLoad(this.#task.id);
    const step: BatchLoadStep = {
      status: 'PROGRESS_STOPPED',
      progress,
      ...(place && { place }),
      faults: [],
      message: `The task has stopped, and can be resumed. ${reason}`,
      resumableUntilMs: clock.nowMs() + BATCH_LOAD_RESUMABLE_MS,
    };
    await catalog.updateBatchLoad(this.#task.id, step);
    return step;
  }

  /** Finishes the task, first writing the error report if there are errors. */
  async #end(cause?: string): Promise<BatchLoadStep> {
    const { catalog, buckets } = this.#deps;
    const task = catalog.batchLoad(this.#task.id);
    const errors = mergeLoadErrors(task.faults, this.#ledger.errors.take());
    if (errors.length === 0) return await this.#move({ status: 'SUCCEEDED', faults: errors });
    let message = cause ?? lossOf(this.#ledger.totals);
    try {
      const report = await this.#withRetries(() => putLoadReport(buckets, task, errors));
      if (report !== undefined) message += ` The error report is ${report}.`;
    } catch (error) {
      if (!(error instanceof BucketError) && !(error instanceof LoadStopped)) throw error;
      message += ` The error report could not be written: ${error.message}`;
    }
    return await this.#move({ status: 'FAILED', message, faults: [] });
  }

  /** Retries with backoff while the bucket is unavailable. */
  async #withRetries<T>(act: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        const result = await act();
        this.#backoff.reset();
        return result;
      } catch (error) {
        if (!(error instanceof BucketError) || error.kind !== 'unavailable') throw error;
        await this.#backoff.wait(new LoadStopped(error.message));
      }
    }
  }

  /** A task has its creator's current permissions. */
  #require(action: Action, resource: string, context?: ConditionContext): void {
    const { id, creator } = this.#task;
    const { creatorOf, catalog } = this.#deps;
    creatorOf(catalog.accountId, creator, `batch load ${id}`).require(action, resource, context);
  }

  get #source(): BatchLoadEntry['definition']['dataSourceConfiguration'] {
    return this.#task.definition.dataSourceConfiguration;
  }

  get #target(): TableName {
    const { targetDatabaseName: database, targetTableName: table } = this.#task.definition;
    return { database, table };
  }
}

/** The content of a file, decompressed if necessary. */
async function plainContent(
  read: (range?: ByteRange) => AsyncIterable<Uint8Array>,
): Promise<AsyncIterable<Uint8Array>> {
  for await (const begin of read({ from: 0, until: 2 }))
    return isGzip(begin) ? unpacked(read()) : read();
  return read();
}

function lossOf({ parseFailures, recordIngestionFailures, fileFailures }: LoadProgress): string {
  const records = parseFailures + recordIngestionFailures;
  const lost = [
    ...(fileFailures > 0 ? [`${fileFailures} ${fileFailures === 1 ? 'file' : 'files'}`] : []),
    ...(records > 0 ? [`${records} ${records === 1 ? 'record' : 'records'}`] : []),
  ];
  return `Not loaded: ${lost.join(' and ')}.`;
}

function isDenied(error: unknown): error is ServiceError {
  return error instanceof ServiceError && error.name === 'AccessDeniedException';
}

/** Whether the error is permanent, such as a deleted table or bucket. */
function isFinal(error: unknown): error is BucketError | ServiceError {
  if (error instanceof BucketError) return true;
  return error instanceof ServiceError && FINAL.has(error.name);
}

const FINAL: ReadonlySet<string> = new Set(['ResourceNotFoundException', 'ValidationException']);

/** Compares keys in the order in which buckets list them. */
function compareKeys(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

function filesError(files: readonly LoadFile[], prefix: string): string | undefined {
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  const large = files.find((file) => file.bytes > BATCH_LOAD_FILE_BYTES_MAX);
  if (files.length === 0) return `There is no file with content at ${prefix}.`;
  if (files.length > BATCH_LOAD_FILES_MAX) {
    return `There are more than ${BATCH_LOAD_FILES_MAX} files at ${prefix}, the most for one task.`;
  }
  if (large !== undefined) return `The file ${large.key} is larger than 5 GB, the most for a file.`;
  return bytes > BATCH_LOAD_BYTES_MAX
    ? `The files at ${prefix} are larger than 100 GB together, the most for one task.`
    : undefined;
}
