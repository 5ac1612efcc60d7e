/**
 * Writes an import's batches over several connections and tracks the contiguous completed prefix.
 *
 *   batches    1 ✓   2 ✓   3 …   4 ✓   5 …
 *                      ↑ the reported position: everything before it is stored or rejected
 */
import type { Batch, ImportPosition, RejectedRow } from './batch.ts';
import type { RowSender } from './row-sender.ts';

export interface DoneRows {
  readonly place: ImportPosition;
  /** The number of newly stored rows. */
  readonly stored: number;
  /** The number of duplicates of stored rows. */
  readonly repeated: number;
  readonly rejected: readonly RejectedRow[];
  /** The number of rows without any measure value. */
  readonly empty: number;
}

interface Pending {
  readonly batch: Batch;
  rejected: readonly RejectedRow[] | undefined;
  repeated: number;
}

export interface WriteOptions {
  readonly connections: number;
  readonly sender: Pick<RowSender, 'send'>;
  readonly signal: AbortSignal;
  /** Called once per batch, in batch order. */
  readonly onDone: (rows: DoneRows) => void;
}

export async function writeBatches(
  batches: AsyncGenerator<Batch>,
  { connections, sender, signal, onDone }: WriteOptions,
): Promise<void> {
  const pending: Pending[] = [];
  const settle = () => {
    while (pending[0]?.rejected !== undefined) {
      const { batch, rejected = [], repeated } = pending.shift()!;
      const rows = batch.records + batch.faults.length;
      const stored = rows - rejected.length - repeated;
      onDone({ place: batch.place, stored, repeated, rejected, empty: batch.empty });
    }
  };
  let hasFailed = false;
  let previous: Promise<unknown> = Promise.resolve();
  const send = ({ columns }: Batch) => {
    if (columns[0]?.origin?.Source === undefined) return sender.send(columns);
    // Appended rows keep their order of arrival, so no batch may overtake another.
    const sending = previous.then(() => sender.send(columns));
    previous = sending;
    return sending;
  };
  const connection = async () => {
    while (!signal.aborted && !hasFailed) {
      const { value: batch, done } = await batches.next();
      if (done) return;
      const entry: Pending = { batch, rejected: undefined, repeated: 0 };
      pending.push(entry);
      const sent = await send(batch);
      entry.repeated = sent.repeated;
      const refused = sent.refused.map(({ id, reason }) => ({
        source: batch.sourceOf(id),
        reason,
      }));
      entry.rejected = [...batch.faults, ...refused].sort((a, b) => a.source.line - b.source.line);
      settle();
    }
  };
  const running = Array.from({ length: connections }, async () => {
    try {
      await connection();
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  });
  const results = await Promise.allSettled(running);
  const failed = results.find((result) => result.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}
