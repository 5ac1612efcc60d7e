/**
 * Writes a task's records to ingest in batches of 100, with several in flight so that one fsync
 * covers them:
 *
 *   batch (being filled) ──► in flight, at most BATCH_LOAD_BATCHES_MAX ──► stored | rejected
 *
 * Batches wait while the memory store is full. Clients have priority: a load leaves part of the
 * memory to them.
 */
import { ServiceError } from '../../base/errors.ts';
import { BATCH_LOAD_BATCHES_MAX } from '../../base/limits/batch-load.ts';
import { RECORDS_PER_WRITE_MAX } from '../../base/limits/write.ts';
import type { Backoff } from '../../host/backoff.ts';
import { DecodedWrite, type Ingest } from '../../ingest/api.ts';
import { LoadStopped } from './load-stopped.ts';

export class RecordBatch {
  readonly decoded = new DecodedWrite();
  /** The first and the last line of each record's row. */
  readonly lines = new Int32Array(2 * RECORDS_PER_WRITE_MAX);
  file = '';
}

export interface RecordWriterOptions {
  readonly ingest: Pick<Ingest, 'write'>;
  readonly accountId: string;
  readonly database: string;
  readonly table: string;
  readonly backoff: Pick<Backoff, 'wait' | 'reset'>;
  /** The id of the import or the task, by which its rows can be found again; empty if there is none. */
  readonly load: string;
  /**
   * Whether times outside the memory store are accepted even if magnetic store writes are disabled.
   */
  readonly isTask: boolean;
  /** Whether the memory store has capacity beyond the share reserved for clients. */
  readonly hasCapacity: () => boolean;
  /** Called per batch with the number of stored records, and how many of them were duplicates. */
  readonly onStored: (records: number, repeated: number) => void;
  readonly onRefused: (reason: string, file: string, lines: readonly [number, number]) => void;
}

const NO_SOURCE = new Uint8Array(0);
const TRANSIENT: ReadonlySet<string> = new Set([
  'ThrottlingException',
  'ServiceUnavailableException',
  'InternalServerException',
]);

export class RecordWriter {
  /** The current batch. It always has space for one more record. */
  batch: RecordBatch;
  /** The file that records come from. */
  file = '';
  /** The tokens of the request that records come from (cluster/write-fence.ts). */
  fencingTokens = '';
  readonly #options: RecordWriterOptions;
  readonly #inFlight = new Set<Promise<void>>();
  readonly #spare: RecordBatch[] = [];
  #failure: { readonly error: unknown } | undefined;

  constructor(options: RecordWriterOptions) {
    this.#options = options;
    this.batch = this.#newBatch();
  }

  /** Commits the record that the caller has just decoded at the end of the batch. */
  add(line: number, lastLine: number): void {
    const { decoded, lines } = this.batch;
    const row = decoded.records++;
    lines[2 * row] = line;
    lines[2 * row + 1] = lastLine;
    if (decoded.records === RECORDS_PER_WRITE_MAX) this.#send();
  }

  get isBusy(): boolean {
    return this.#inFlight.size >= BATCH_LOAD_BATCHES_MAX;
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Resolves when another batch can be sent. Rethrows a write failure. */
  async waitForCapacity(): Promise<void> {
    while (this.isBusy && this.#failure === undefined) await Promise.race(this.#inFlight);
    this.#check();
  }

  /** Resolves when all records are stored or rejected. */
  async settled(): Promise<void> {
    if (this.batch.decoded.records > 0) this.#send();
    await Promise.all(this.#inFlight);
    this.#check();
  }

  /** Waits for in-flight writes, ignoring their outcome. */
  async close(): Promise<void> {
    await Promise.all(this.#inFlight);
  }

  #check(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #send(): void {
    const { batch } = this;
    batch.file = this.file;
    batch.decoded.fencingTokens = this.fencingTokens;
    const writing = this.#write(batch).then(
      () => {
        this.#inFlight.delete(writing);
        this.#spare.push(batch);
      },
      (error: unknown) => {
        this.#inFlight.delete(writing);
        this.#failure ??= { error };
      },
    );
    this.#inFlight.add(writing);
    this.batch = this.#newBatch();
  }

  async #write(batch: RecordBatch): Promise<void> {
    const { ingest, accountId, hasCapacity, backoff, onStored, onRefused } = this.#options;
    const { decoded, lines, file } = batch;
    for (;;) {
      while (!hasCapacity()) await backoff.wait(new LoadStopped('The memory store is full.'));
      try {
        const outcome = await ingest.write(decoded, accountId);
        const rejected = outcome.kind === 'rejected' ? outcome.rejected : [];
        for (const { recordIndex: row, reason } of rejected) {
          onRefused(reason, file, [lines[2 * row]!, lines[2 * row + 1]!]);
        }
        onStored(decoded.records - rejected.length, outcome.repeated);
        backoff.reset();
        return;
      } catch (error) {
        if (!(error instanceof ServiceError) || !TRANSIENT.has(error.name)) throw error;
        await backoff.wait(new LoadStopped(error.message));
      }
    }
  }

  #newBatch(): RecordBatch {
    const batch = this.#spare.pop() ?? new RecordBatch();
    batch.decoded.begin(NO_SOURCE);
    batch.decoded.databaseName = this.#options.database;
    batch.decoded.tableName = this.#options.table;
    batch.decoded.isLoad = this.#options.isTask;
    batch.decoded.isReported = true;
    batch.decoded.load = this.#options.load;
    return batch;
  }
}
