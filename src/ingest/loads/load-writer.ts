/**
 * Creates the writer of a batch load, an import or an INSERT. Its batches are retried, and wait
 * while the memory store is full. Clients have priority: a load leaves part of the memory to them.
 */

import { isTransient, ServiceError } from '../../base/errors.ts';
import type { Backoff } from '../../host/backoff.ts';
import type { BatchWriterOptions } from '../batch/batch-writer.ts';
import { BatchWriter } from '../batch/batch-writer.ts';
import type { RecordBatch } from '../batch/record-batch.ts';
import type { Ingest } from '../ingest.ts';
import { LoadStopped } from './load-stopped.ts';

export interface LoadWriterOptions extends Omit<BatchWriterOptions, 'write'> {
  readonly ingest: Pick<Ingest, 'write'>;
  readonly accountId: string;
  readonly backoff: Pick<Backoff, 'wait' | 'reset'>;
  /** The bytes by which the memory store exceeds the share that loads may fill. */
  readonly excessBytes: () => number;
  /** Called per batch with the number of stored records, and how many of them were duplicates. */
  readonly onStored: (records: number, repeated: number) => void;
  readonly onRefused: (reason: string, lines: readonly [number, number]) => void;
}

export function loadWriter(options: LoadWriterOptions): BatchWriter {
  const settings = { ...options.settings, isReported: true };
  return new BatchWriter({ ...options, settings, write: (batch) => write(batch, options) });
}

async function write(batch: RecordBatch, options: LoadWriterOptions): Promise<void> {
  const { ingest, accountId, backoff, onStored, onRefused } = options;
  for (;;) {
    if (options.excessBytes() > 0) await untilDrained(options);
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

/** Sealing many small tiles takes long, so the time limit starts again whenever it has progressed. */
async function untilDrained({ excessBytes, backoff }: LoadWriterOptions): Promise<void> {
  let least = excessBytes();
  while (least > 0) {
    await backoff.wait(new LoadStopped('The memory store is full.'));
    const excess = excessBytes();
    if (excess >= least) continue;
    least = excess;
    backoff.reset();
  }
}
