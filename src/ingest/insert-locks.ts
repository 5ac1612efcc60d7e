/** Keeps writes and unfinished INSERTs apart, so that a rollback removes exactly its own rows. */
import type { TableId } from '../base/brand.ts';
import { lockedByInsert, ServiceError } from '../base/errors.ts';
import { type Inserts, insertsInto, isRunning } from '../catalog/api.ts';
import type { WriteSettings } from './batch/record-batch.ts';

/**
 * Returns the ids of the INSERTs whose rows the write must not meet, if there are any. Throws a
 * retryable error if the write belongs to an INSERT that has been aborted, or if a rollback may
 * still remove the whole table.
 */
export function lockedLoadsOf(
  inserts: Inserts,
  { isInsert, load }: Pick<WriteSettings, 'isInsert' | 'load'>,
  table: TableId,
): readonly string[] | undefined {
  if (isInsert && !isRunning(inserts, load)) {
    const text = 'The statement is being rolled back. Retry the request.';
    throw new ServiceError('ServiceUnavailableException', text);
  }
  if (inserts.open.length === 0) return undefined;
  const others = insertsInto(inserts, table).filter(({ id }) => id !== load);
  if (others.some(({ createsTable }) => createsTable)) throw lockedByInsert();
  return others.length === 0 ? undefined : others.map(({ id }) => id);
}
