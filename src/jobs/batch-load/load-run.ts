/**
 * Carries out a batch load task, from where it has come so far:
 *
 *   files ─► head ─► rows ─► records ─► ingest        every two seconds: all of it settled, and the
 *                      └─ faults ─► report            place and the figures recorded in the catalog
 *
 * After a crash the rows behind the recorded place are written again. They are the same records, so
 * the version rule accepts them without storing them twice, and they are counted once.
 */
import { type Action, type CreatorOf, tableResource } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  BATCH_LOAD_BYTES_MAX,
  BATCH_LOAD_FILE_BYTES_MAX,
  BATCH_LOAD_FILES_MAX,
  BATCH_LOAD_RESUMABLE_MS,
  BATCH_LOAD_STEP_MS,
} from '../../base/limits/batch-load.ts';
import {
  type AccountCatalog,
  type BatchLoadEntry,
  type BatchLoadStep,
  joinedErrors,
  type LoadPosition,
  type LoadProgress,
  type TableName,
} from '../../catalog/api.ts';
import { CsvReader } from '../../formats/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';
import { nextTurn } from '../../host/timers.ts';
import type { Ingest } from '../../ingest/api.ts';
import {
  BucketError,
  type BucketFile,
  type Buckets,
  type ByteRange,
} from '../../substrate/buckets/api.ts';
import { Backoff, LoadStopped } from './backoff.ts';
import { CsvRecords } from './csv-records.ts';
import { asUtf8, type FileHead, readHead, UTF_8 } from './file-head.ts';
import { LoadErrors } from './load-errors.ts';
import { type LoadPlan, planOf, sourcesOf } from './load-plan.ts';
import { putLoadReport } from './load-report.ts';
import { RecordWriter } from './record-writer.ts';
import { escapesByBackslash, type UnloadedFile, unloadedFile } from './unloaded-file.ts';
import { isGzip, UnpackFault, unpacked } from './unpacked.ts';

export interface LoadDeps {
  /** The catalog of the account that the task belongs to. */
  readonly catalog: AccountCatalog;
  readonly ingest: Pick<Ingest, 'write'>;
  readonly buckets: Buckets;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly creatorOf: CreatorOf;
  /** Whether the memory store has room that clients do not need. */
  readonly hasCapacity: () => boolean;
}

/** Rows between two pauses in which requests are served, and the clock is looked at: about 1 ms. */
export const ROWS_PER_TURN = 250;
const REPLACED = 'The file was replaced while it was being loaded.';
/** Stands for the lines of a file that is done with. */
const ALL_LINES = Number.MAX_SAFE_INTEGER;

type Counts = { -readonly [Name in keyof LoadProgress]: LoadProgress[Name] };

export class LoadRun {
  readonly #task: BatchLoadEntry;
  readonly #parts: LoadDeps;
  readonly #signal: AbortSignal;
  readonly #backoff: Backoff;
  readonly #writer: RecordWriter;
  readonly #counts: Counts;
  readonly #faults: LoadErrors;
  #place: LoadPosition | undefined;
  #steppedMs: number;

  constructor(task: BatchLoadEntry, parts: LoadDeps, signal: AbortSignal) {
    const { definition, progress, faults, place } = task;
    this.#task = task;
    this.#parts = parts;
    this.#signal = signal;
    this.#backoff = new Backoff({ ...parts, signal });
    this.#counts = { ...progress };
    this.#faults = new LoadErrors(faults);
    this.#place = place;
    this.#steppedMs = parts.clock.elapsedMs();
    this.#writer = new RecordWriter({
      ...parts,
      accountId: parts.catalog.accountId,
      database: definition.targetDatabaseName,
      table: definition.targetTableName,
      backoff: this.#backoff,
      isTask: true,
      load: task.id,
      onStored: (records) => {
        this.#counts.recordsIngested += records;
      },
      onRefused: (reason, file, lines) => {
        this.#counts.recordIngestionFailures++;
        this.#faults.add(reason, file, lines);
      },
    });
  }

  /** Resolves when the task has ended or stopped. Throws when the run has to be repeated. */
  async run(): Promise<BatchLoadStep> {
    try {
      await this.#record();
      for (const file of await this.#filesLeft()) await this.#load(file);
      await this.#record();
      return await this.#end();
    } catch (error) {
      this.#signal.throwIfAborted();
      if (error instanceof LoadStopped || isDenied(error)) return await this.#stop(error.message);
      if (!isFinal(error)) throw error;
      this.#faults.add(error.message);
      return await this.#end(error.message);
    } finally {
      await this.#writer.close();
    }
  }

  /** The files that have not been read to their end. Those without content are left out. */
  async #filesLeft(): Promise<readonly BucketFile[]> {
    const { bucketName, objectKeyPrefix = '' } = this.#source.dataSourceS3Configuration;
    this.#require('s3:ListBucket', bucketName);
    const files = await this.#patiently(async () => {
      const found: BucketFile[] = [];
      for await (const file of this.#parts.buckets.list(bucketName, objectKeyPrefix)) {
        if (file.bytes > 0) found.push(file);
        if (found.length > BATCH_LOAD_FILES_MAX) break;
      }
      return found;
    });
    const fault = filesFault(files, `s3://${bucketName}/${objectKeyPrefix}`);
    if (fault !== undefined) throw new BucketError('refused', fault);
    const { key } = this.#place ?? { key: '' };
    return files.filter((file) => Buffer.compare(Buffer.from(file.key), Buffer.from(key)) >= 0);
  }

  /** Loads a file, or the rest of it. */
  async #load(file: BucketFile): Promise<void> {
    const { key, etag } = file;
    const { bucketName } = this.#source.dataSourceS3Configuration;
    this.#require('s3:GetObject', `${bucketName}/${key}`);
    const before = this.#place?.key === key ? this.#place : undefined;
    if (before?.lines === ALL_LINES) return;
    if (before !== undefined && before.etag !== etag) {
      return this.#giveUp(file, REPLACED);
    }
    const plan = planOf(this.#task.model, this.#parts.catalog.table(this.#target));
    try {
      const unloaded = await this.#patiently(() =>
        unloadedFile(this.#parts.buckets, bucketName, key),
      );
      const head = await this.#within(file, () => this.#head(key, plan, unloaded));
      if (typeof head === 'string') return this.#giveUp(file, head);
      this.#place = before ?? { key, etag, bytes: head.bytes, lines: head.lines };
      if (before === undefined) this.#counts.bytesMetered += head.bytes;
      const records = this.#recordsOf(key, plan, { head, unloaded });
      // If the bucket fails, reading begins again behind the last row.
      const fault = await this.#within(file, () => this.#readFrom(file, head, records));
      if (fault !== undefined) return this.#giveUp(file, fault);
      this.#place = { ...this.#place, lines: ALL_LINES };
    } catch (error) {
      if (error instanceof UnpackFault) return this.#giveUp(file, error.message);
      if (!(error instanceof BucketError) || error.kind !== 'no-file') throw error;
      this.#giveUp(file, 'The file was removed before it was loaded.');
    }
  }

  /** Reads from a file, again if its bucket fails, but nothing of one that has taken its place. */
  async #within<T>({ key, etag }: BucketFile, act: () => Promise<T>): Promise<T | string> {
    const { bucketName } = this.#source.dataSourceS3Configuration;
    return await this.#patiently(async () => {
      const now = await this.#parts.buckets.find(bucketName, key);
      return now === undefined || now.etag === etag ? await act() : REPLACED;
    });
  }

  async #head(
    key: string,
    plan: LoadPlan,
    unloaded: UnloadedFile | undefined,
  ): Promise<FileHead | string> {
    const { dataSourceS3Configuration: source, csvConfiguration: csv = {} } = this.#source;
    const read = (range?: ByteRange) => this.#parts.buckets.read(source.bucketName, key, range);
    const needed = sourcesOf(plan).filter((name) => !unloaded?.fixed.has(name));
    const isOpen = unloaded !== undefined && csv.escapeChar === undefined;
    const isEscaped = isOpen && (await escapesByBackslash(await plainContent(read)));
    const configuration = isEscaped ? { ...csv, escapeChar: '\\' } : csv;
    return await readHead(read, configuration, { needed, known: unloaded?.columns });
  }

  #recordsOf(
    key: string,
    plan: LoadPlan,
    file: { readonly head: FileHead; readonly unloaded: UnloadedFile | undefined },
  ): CsvRecords {
    this.#writer.file = key;
    return new CsvRecords({
      plan,
      header: file.head.columns,
      writer: this.#writer,
      fixed: file.unloaded?.fixed,
      version: BigInt(this.#task.definition.recordVersion),
      onFault: (reason, lines) => {
        this.#counts.parseFailures++;
        this.#faults.add(reason, key, lines);
      },
    });
  }

  async #readFrom(
    { key, bytes: size }: BucketFile,
    head: FileHead,
    records: CsvRecords,
  ): Promise<undefined> {
    const { bucketName } = this.#source.dataSourceS3Configuration;
    const place = this.#place!;
    // A place in another encoding, or in a packed file, can only be found by its line.
    const isPlain = head.encoding === UTF_8 && !head.isPacked;
    const from = isPlain ? place.bytes : 0;
    if (isPlain && from >= size) return undefined;
    const stored = this.#parts.buckets.read(bucketName, key, { from, until: size });
    const content = head.isPacked ? unpacked(stored) : stored;
    const reader = new CsvReader(head.format, isPlain ? place.lines : 0);
    const take = () => this.#takeRows(reader, records, from);
    for await (const chunk of asUtf8(content, head.encoding)) {
      reader.add(chunk);
      await take();
    }
    reader.end();
    await take();
    return undefined;
  }

  async #takeRows(reader: CsvReader, records: CsvRecords, from: number): Promise<void> {
    const linesBefore = this.#place!.lines;
    const writer = this.#writer;
    let rows = 0;
    while (reader.next()) {
      if (reader.lastLine <= linesBefore) continue;
      this.#counts.recordsProcessed += records.read(reader);
      if (writer.isBusy) await writer.room();
      if (++rows % ROWS_PER_TURN > 0) continue;
      await nextTurn();
      this.#goOn(reader, from);
      await this.#recordSometimes();
    }
    this.#goOn(reader, from);
  }

  /** Everything up to the reader's row is with the writer, or has failed. */
  #goOn(reader: CsvReader, from: number): void {
    const { key, etag, bytes, lines } = this.#place!;
    if (reader.lastLine <= lines) return;
    const end = from + reader.position;
    this.#counts.bytesMetered += end - bytes;
    this.#place = { key, etag, bytes: end, lines: reader.lastLine };
  }

  #giveUp({ key, etag, bytes }: BucketFile, reason: string): void {
    this.#counts.fileFailures++;
    this.#faults.add(reason, key, [1, 1]);
    this.#place = { key, etag, bytes, lines: ALL_LINES };
  }

  async #recordSometimes(): Promise<void> {
    this.#signal.throwIfAborted();
    if (this.#parts.clock.elapsedMs() - this.#steppedMs >= BATCH_LOAD_STEP_MS) await this.#record();
  }

  /** Records how far the task is, once everything before that place is settled. */
  async #record(): Promise<void> {
    await this.#writer.settled();
    this.#signal.throwIfAborted();
    this.#require('timestream:WriteRecords', tableResource(this.#target));
    await this.#move({ status: 'IN_PROGRESS', faults: this.#faults.take() });
    this.#steppedMs = this.#parts.clock.elapsedMs();
  }

  async #move(change: Omit<BatchLoadStep, 'progress' | 'place'>): Promise<BatchLoadStep> {
    const place = this.#place && { place: this.#place };
    const step = { progress: { ...this.#counts }, ...place, ...change };
    await this.#parts.catalog.moveBatchLoad(this.#task.id, step);
    return step;
  }

  /** Leaves the task at the place that was recorded last. */
  async #stop(reason: string): Promise<BatchLoadStep> {
    const { catalog, clock } = this.#parts;
    const { progress, place } = catalog.batchLoad(this.#task.id);
    const step: BatchLoadStep = {
      status: 'PROGRESS_STOPPED',
      progress,
      ...(place && { place }),
      faults: [],
      message: `The task has stopped, and can be resumed. ${reason}`,
      resumableUntilMs: clock.nowMs() + BATCH_LOAD_RESUMABLE_MS,
    };
    await catalog.moveBatchLoad(this.#task.id, step);
    return step;
  }

  /** Ends the task. If there is anything to tell, it writes the report first. */
  async #end(cause?: string): Promise<BatchLoadStep> {
    const { catalog, buckets } = this.#parts;
    const task = catalog.batchLoad(this.#task.id);
    const faults = joinedErrors(task.faults, this.#faults.take());
    if (faults.length === 0) return await this.#move({ status: 'SUCCEEDED', faults });
    let message = cause ?? lossOf(this.#counts);
    try {
      const report = await this.#patiently(() => putLoadReport(buckets, task, faults));
      if (report !== undefined) message += ` The error report is ${report}.`;
    } catch (error) {
      if (!(error instanceof BucketError) && !(error instanceof LoadStopped)) throw error;
      message += ` The error report could not be written: ${error.message}`;
    }
    return await this.#move({ status: 'FAILED', message, faults: [] });
  }

  /** Repeats what a bucket cannot do at the moment. */
  async #patiently<T>(act: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        const result = await act();
        this.#backoff.renew();
        return result;
      } catch (error) {
        if (!(error instanceof BucketError) || error.kind !== 'unavailable') throw error;
        await this.#backoff.wait(error.message);
      }
    }
  }

  /** A task may do what its creator may do at this moment. */
  #require(action: Action, resource: string): void {
    const { id, creator } = this.#task;
    const { creatorOf, catalog } = this.#parts;
    creatorOf(catalog.accountId, creator, `batch load ${id}`).require(action, resource);
  }

  get #source(): BatchLoadEntry['definition']['dataSourceConfiguration'] {
    return this.#task.definition.dataSourceConfiguration;
  }

  get #target(): TableName {
    const { targetDatabaseName: database, targetTableName: table } = this.#task.definition;
    return { database, table };
  }
}

/** The content of a file, unpacked if need be. */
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

/** Whether repeating the task would end in the same way: the table or the bucket is gone. */
function isFinal(error: unknown): error is BucketError | ServiceError {
  if (error instanceof BucketError) return true;
  return error instanceof ServiceError && FINAL.has(error.name);
}

const FINAL: ReadonlySet<string> = new Set(['ResourceNotFoundException', 'ValidationException']);

function filesFault(files: readonly BucketFile[], prefix: string): string | undefined {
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
