/**
 * Gives the writes of a job the guarantees of an INSERT: their rows are hidden until all are
 * stored, they are removed after a failure, and only one attempt with a key is committed.
 */
import type { TableId } from '../base/brand.ts';
import type { CommittedInsert, OpenInsert } from '../catalog/api.ts';
import type { WriteSettings } from '../ingest/api.ts';
import { InsertLog } from './insert-log.ts';
import type { InsertRollbacks } from './insert-rollbacks.ts';
import type { PauseDeps } from './write-pause.ts';

export interface AtomicWriteDeps extends PauseDeps {
  readonly rollbacks: Pick<InsertRollbacks, 'rollBack' | 'executing'>;
}

interface Attempt {
  /** It must be that of no other attempt or statement. */
  readonly id: string;
  readonly table: TableId;
  /** What all attempts of the job share. They may be any time apart. */
  readonly key: string | undefined;
}

/** Writes with these settings, and resolves with the number of rows once no write is in flight. */
type Write = (settings: Pick<WriteSettings, 'load' | 'isInsert'>) => Promise<number>;

/** Resolves with the rows of the attempt that was committed, which may be an earlier one. */
export type WriteAtomically = (attempt: Attempt, write: Write) => Promise<number>;

export function atomicWrites(deps: AtomicWriteDeps): WriteAtomically {
  const { member, rollbacks, catalogBarrier } = deps;
  const log = new InsertLog(deps, Number.POSITIVE_INFINITY);
  return async ({ id, table, key }, write) => {
    const earlier = await earlierAttempt(key, log, deps);
    if (earlier !== undefined) return earlier.rows;
    const insert: OpenInsert = { id, table, member, sealed: [], ...(key && { key }) };
    rollbacks.executing.add(id);
    try {
      await log.open(insert);
      await catalogBarrier();
      const rows = await write({ load: id, isInsert: true });
      await log.commit(insert, rows);
      await catalogBarrier();
      return rows;
    } catch (error) {
      // If this fails, the attempt is rolled back like an abandoned INSERT.
      await rollbacks.rollBack(id).catch(() => {});
      throw error;
    } finally {
      rollbacks.executing.delete(id);
    }
  };
}

/** Rolls back the attempts with this key that are open, and returns the one that was committed. */
export async function earlierAttempt(
  key: string | undefined,
  log: InsertLog,
  { catalog, rollbacks, catalogBarrier }: AtomicWriteDeps,
): Promise<CommittedInsert | undefined> {
  if (key === undefined) return undefined;
  await catalog.catchUp();
  for (const { id } of log.attempts(key)) await rollbacks.rollBack(id);
  const committed = log.committed(key);
  if (committed !== undefined) await catalogBarrier();
  return committed;
}
