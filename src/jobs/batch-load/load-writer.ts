/**
 * Creates the writer of a batch load, an import or an INSERT. Its batches are retried, and wait
 * while the memory store is full. Clients have priority: a load leaves part of the memory to them.
 */
import { isTransient, ServiceError } from '../../base/errors.ts';
import { hash32 } from '../../base/hash.ts';
import type { Backoff } from '../../host/backoff.ts';
import {
  BatchWriter,
  type BatchWriterOptions,
  type Ingest,
  type RecordBatch,
} from '../../ingest/api.ts';
import { LoadStopped } from './load-stopped.ts';

interface LoadWriterOptions extends Omit<BatchWriterOptions, 'write'> {
  readonly ingest: Pick<Ingest, 'write'>;
  readonly accountId: string;
  readonly backoff: Pick<Backoff, 'wait' | 'reset'>;
  /** Whether the memory store has capacity beyond the share reserved for clients. */
  readonly hasCapacity: () => boolean;
  /** May be set if the table is not append-only. That spares a comparison of the batches' keys. */
  readonly mayReorder?: boolean;
  /** Called per batch with the number of stored records, and how many of them were duplicates. */
  readonly onStored: (records: number, repeated: number) => void;
  readonly onRefused: (reason: string, lines: readonly [number, number]) => void;
}

export function loadWriter(options: LoadWriterOptions): BatchWriter {
  const settings = { ...options.settings, isReported: true };
  const writes = new OrderedWrites((batch) => write(batch, options));
  return new BatchWriter({
    ...options,
    settings,
    write: (batch) =>
      options.mayReorder && !batch.hasKeyless ? write(batch, options) : writes.write(batch),
  });
}

/**
 * Holds a batch back while an earlier one with a row of the same series and time is in flight.
 * It could otherwise overtake one that waits or is retried, and change the rows' order of arrival.
 */
class OrderedWrites {
  readonly #write: BatchWriterOptions['write'];
  /** The latest write in flight that has a key, by the key's hash. */
  readonly #latest = new Map<number, Promise<void>>();

  constructor(write: BatchWriterOptions['write']) {
    this.#write = write;
  }

  async write(batch: RecordBatch): Promise<void> {
    const keys = keyHashes(batch);
    const earlier = new Set(keys.map((key) => this.#latest.get(key)));
    earlier.delete(undefined);
    const writing =
      earlier.size === 0 ? this.#write(batch) : Promise.all(earlier).then(() => this.#write(batch));
    for (const key of keys) this.#latest.set(key, writing);
    try {
      await writing;
    } finally {
      for (const key of keys) if (this.#latest.get(key) === writing) this.#latest.delete(key);
    }
  }
}

function keyHashes({ series, time: { i32 }, records }: RecordBatch): readonly number[] {
  return Array.from({ length: records }, (_, row) => {
    const time = i32[2 * row]! ^ Math.imul(i32[2 * row + 1]!, 0x9e3779b1);
    return hash32(series[row]!.packedValues, time) | 0;
  });
}

async function write(batch: RecordBatch, options: LoadWriterOptions): Promise<void> {
  const { ingest, accountId, hasCapacity, backoff, onStored, onRefused } = options;
  for (;;) {
    while (!hasCapacity()) await backoff.wait(new LoadStopped('The memory store is full.'));
    try {
      const outcome = await ingest.write(batch, accountId);
      const rejected = outcome.kind === 'rejected' ? outcome.rejected : [];
      for (const { recordIndex: row, reason } of rejected)
        onRefused(reason, [batch.position[row]!, batch.lastPosition[row]!]);
      onStored(batch.records - rejected.length, outcome.repeated);
      backoff.reset();
      return;
    } catch (error) {
      if (!(error instanceof ServiceError) || !isTransient(error)) throw error;
      batch.settings.isKnownOrigin = true;
      await backoff.wait(new LoadStopped(error.message));
    }
  }
}
