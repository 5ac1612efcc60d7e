/**
 * Collects a stream of records into batches, and keeps several in flight so that one sync of the
 * WAL covers them. Protocols, imports, batch loads, INSERT and scheduled queries all write this
 * way.
 *
 *   an open batch for each table ──► full ──► in flight (batch-order.ts) ──► written
 *
 * A producer fills `batch` and calls add(). It has to wait for capacity when the writer is busy.
 */

import {
  BATCHES_IN_FLIGHT_MAX,
  BATCHES_OPEN_MAX,
  BYTES_IN_FLIGHT_MAX,
} from '../../base/limits/write.ts';
import { fromBigInt } from '../../base/numbers/int64.ts';
import { BatchOrder, type BatchOrderOptions } from './batch-order.ts';
import type { MeasureShape } from './measure-shape.ts';
import { RecordBatch, type WriteSettings } from './record-batch.ts';
import type { Series } from './series.ts';

export interface BatchWriterOptions extends BatchOrderOptions {
  readonly database: string;
  /** Undefined if the producer selects a table for its records. */
  readonly table: string | undefined;
  /** The version of all records. With 0 they amend stored rows (memory/tile/version-rule.ts). */
  readonly version: bigint;
  readonly settings?: Partial<WriteSettings>;
  /** Stores the batch, and reports its rejected records. If it rejects, the writer has failed. */
  readonly write: (batch: RecordBatch) => Promise<void>;
}

export class BatchWriter {
  /** A change applies to the batches that have not been sent. */
  readonly settings: Partial<WriteSettings>;
  /** The number of batches that have been sent. */
  sent = 0;
  readonly #options: BatchWriterOptions;
  readonly #version: { readonly lo: number; readonly hi: number };
  readonly #order: BatchOrder;
  readonly #open = new Map<string, RecordBatch>();
  readonly #inFlight = new Set<Promise<void>>();
  #bytesInFlight = 0;
  #table: string;
  #batch: RecordBatch | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(options: BatchWriterOptions) {
    this.settings = { ...options.settings };
    this.#options = options;
    this.#version = fromBigInt(options.version);
    this.#order = new BatchOrder(options);
    this.#table = options.table ?? '';
  }

  /** The open batch of the current table, which has room for another record. */
  get batch(): RecordBatch {
    this.#batch ??= this.#open.get(this.#table) ?? this.#openBatch();
    return this.#batch;
  }

  /** Whether the producer has to call waitForCapacity(), which is also how it learns of a failure. */
  get isBusy(): boolean {
    return (
      this.#bytesInFlight >= BYTES_IN_FLIGHT_MAX ||
      this.#inFlight.size >= BATCHES_IN_FLIGHT_MAX ||
      this.#failure !== undefined
    );
  }

  /** Sets the table of the following records. */
  select(table: string): void {
    if (table !== this.#table) this.#batch = undefined;
    this.#table = table;
  }

  /** Completes the record whose time and values have been written to `batch`. */
  add(series: Series, shape: MeasureShape, position: number, lastPosition = position): void {
    const { batch } = this;
    batch.version.set(batch.records, this.#version.lo, this.#version.hi);
    batch.add(series, shape, position, lastPosition);
    if (batch.isFull) this.#send(batch);
  }

  /** This and the next two methods reject with the first failure of a write. */
  async waitForCapacity(): Promise<void> {
    while (this.isBusy && this.#failure === undefined) await Promise.race(this.#inFlight);
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** Resolves when the open batches have been sent. */
  async flush(): Promise<void> {
    for (const batch of this.#open.values()) {
      if (this.isBusy) await this.waitForCapacity();
      this.#send(batch);
    }
  }

  /** Resolves when all records are stored or rejected. */
  async settled(): Promise<void> {
    await this.flush();
    await this.close();
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** Waits for the writes in flight, whatever their outcome. */
  async close(): Promise<void> {
    await Promise.all(this.#inFlight);
  }

  #openBatch(): RecordBatch {
    if (this.#open.size === BATCHES_OPEN_MAX) this.#send(this.#open.values().next().value!);
    const batch = RecordBatch.take(this.#options.database, this.#table);
    this.#open.set(this.#table, batch);
    return batch;
  }

  #send(batch: RecordBatch): void {
    this.#open.delete(batch.table);
    this.#batch = undefined;
    if (batch.records === 0) {
      batch.release();
      return;
    }
    Object.assign(batch.settings, this.settings);
    this.sent++;
    this.#bytesInFlight += batch.bytes;
    const writing = this.#order
      .run(batch, () => this.#write(batch))
      .then(() => {
        this.#inFlight.delete(writing);
        this.#bytesInFlight -= batch.bytes;
        batch.release();
      });
    this.#inFlight.add(writing);
  }

  async #write(batch: RecordBatch): Promise<void> {
    // Its rows could take the keys of the failed batch, which would then lose when it is repeated.
    if (this.#failure !== undefined) return;
    try {
      await this.#options.write(batch);
    } catch (error) {
      this.#failure ??= { error };
    }
  }
}
