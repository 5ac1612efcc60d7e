/** Lets writes and mutations wait for the transactions whose rows or table locks they have met. */
import { LOCK_WAIT_MS_MAX } from '../../base/limits/write.ts';
import { type Timers, within } from '../../host/timers.ts';
import type { Catalog } from '../catalog.ts';
import { openInsert } from './inserts.ts';

/**
 * Resolves with whether all these statements have ended within LOCK_WAIT_MS_MAX. Those who wait for
 * one statement resume in the order in which they began, and before its client gets a response.
 */
export async function untilInsertsEnd(
  { catalog, timers }: { readonly catalog: Catalog; readonly timers: Pick<Timers, 'after'> },
  ids: readonly string[],
): Promise<boolean> {
  const haveEnded = () => {
    const { inserts, locks } = catalog.state;
    return ids.every((id) => !openInsert(inserts, id) && !locks.some((lock) => lock.id === id));
  };
  if (haveEnded()) return true;
  let unsubscribe = (): void => {};
  const ended = new Promise<boolean>((resolve) => {
    unsubscribe = catalog.onChange(() => haveEnded() && resolve(true));
  });
  const limit = { limitMs: LOCK_WAIT_MS_MAX, late: () => false };
  return await within(timers, limit, ended).finally(unsubscribe);
}
