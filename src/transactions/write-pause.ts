/**
 * Makes all writes to a table wait, on every member, while a statement finishes. The pause is
 * recorded like an INSERT that has locked the whole table, so it ends even if its process is lost.
 */
import type { TableId } from '../base/brand.ts';
import type { Catalog } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import { InsertLog } from './insert-log.ts';
import type { InsertRollbacks } from './insert-rollbacks.ts';

export interface PauseDeps {
  readonly catalog: Catalog;
  readonly clock: Clock;
  readonly rollbacks: Pick<InsertRollbacks, 'executing'>;
  /** The name of this process. */
  readonly member: string;
  /** Resolves when all other members have caught up with the metadata log. */
  readonly catalogBarrier: () => Promise<void>;
}

/** `id` must be that of no other statement. */
export async function whileWritesWait<T>(
  deps: PauseDeps,
  { id, table }: { readonly id: string; readonly table: TableId },
  work: () => Promise<T>,
): Promise<T> {
  const { member, rollbacks, catalogBarrier } = deps;
  const log = new InsertLog(deps);
  const lock = { id, table, member };
  rollbacks.executing.add(id);
  try {
    await deps.catalog.commit(() => ({ kind: 'table-locked', lock, atMs: deps.clock.nowMs() }));
    await catalogBarrier();
    return await work();
  } finally {
    // If this fails, the pause is ended like an abandoned INSERT.
    await log.close(id).catch(() => {});
    rollbacks.executing.delete(id);
  }
}
