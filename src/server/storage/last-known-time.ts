/**
 * Finds where the trusted time starts (maintenance/expiry/expiry-clock.ts) in a process that has
 * not persisted one: after a restore, or in a new member of a cluster.
 */
import { clusterIdentity, directoryIdentity } from '../../backup/api.ts';
import type { ServerDeps } from '../deps.ts';
import type { Storage } from './storage.ts';
import type { Stores } from './stores.ts';

/**
 * Resolves with the latest time that the clock of a server is known to have shown: that of a change
 * in the catalog, of the restore point, or the trusted time of another member. Resolves with
 * undefined if there is none, in which case there are no rows either.
 */
export async function lastKnownMs(
  { config, platform }: ServerDeps,
  { cluster, objects }: Storage,
  { catalog, rows }: Pick<Stores, 'catalog' | 'rows'>,
): Promise<number | undefined> {
  const store = cluster
    ? clusterIdentity(objects)
    : directoryIdentity(platform.disk, config.dataDir);
  // Without the identity the time is earlier, which only keeps rows for longer.
  const identity = config.inMemory ? undefined : await store.read().catch(() => undefined);
  const { tables, changes } = catalog.state;
  const times = [
    ...[...tables.values()].map(({ updatedMs }) => updatedMs),
    ...changes.map(({ atMs }) => atMs),
    ...(identity?.ancestors ?? []).map(({ atMs }) => atMs),
    ...(rows.trustedTime?.ofMembers() ?? []),
  ];
  return times.length === 0 ? undefined : times.reduce((a, b) => Math.max(a, b));
}
