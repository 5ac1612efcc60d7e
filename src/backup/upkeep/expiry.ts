/**
 * Decides which restore points are retained, and deletes the checkpoints of the others. That makes
 * their remaining files garbage (sweep.ts). Each chain expires by itself, by trusted time:
 *
 *      deleted ◄──┤ newest checkpoint before the horizon ├──► later checkpoints
 *
 * A chain is deleted entirely only if another chain of its timeline covers the horizon. So every
 * timeline keeps its newest restore point, until the operator deletes it (forget.ts).
 */
import { BACKUP_CHECKPOINT_MS, BACKUP_CLOCK_TOLERANCE_MS } from '../../base/limits/backup.ts';
import type { Clock } from '../../host/clock.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import { removeListings } from '../archive/file-copies.ts';
import { ifDamaged } from '../errors.ts';
import { type Chains, deleteAll, listKeys, readCheckpoint } from '../repository/chains.ts';
import {
  type CheckpointName,
  checkpointKey,
  timelineOf,
  verificationsOf,
} from '../repository/layout.ts';
import { type Chain, recencyOf, type Timeline } from '../repository/timelines.ts';

export interface ExpiryOptions {
  readonly timelines: readonly Timeline[];
  /** The chain that this server is writing. */
  readonly chain: string;
  readonly retentionMs: number;
  readonly trustedClock: Clock;
}

export async function retainedCheckpoints(
  objects: Objects,
  options: ExpiryOptions,
): Promise<Chains> {
  const retained = new Map<string, readonly CheckpointName[]>();
  for (const timeline of options.timelines) {
    const horizonMs = await horizonOf(objects, timeline, options);
    for (const chain of timeline.chains) {
      if (isObsolete(chain, timeline, horizonMs, options)) continue;
      const lastOld = chain.checkpoints.findLastIndex(({ atMs }) => atMs <= horizonMs);
      retained.set(chain.name, chain.checkpoints.slice(Math.max(0, lastOld)));
    }
  }
  return retained;
}

/** Deletes all other checkpoints, and the bucket files that only they have. */
export async function removeExpired(
  objects: Objects,
  retained: Chains,
  options: ExpiryOptions,
): Promise<void> {
  for (const { id, chains, isSnapshot } of options.timelines) {
    for (const { name, checkpoints } of chains) {
      const expired = checkpoints.length - (retained.get(name)?.length ?? 0);
      await deleteAll(objects, checkpoints.slice(0, expired).map(checkpointKey));
      if (retained.has(name)) continue;
      await deleteAll(objects, await listKeys(objects, verificationsOf(name)));
    }
    if (isSnapshot) continue;
    // Restore points between the oldest checkpoint and the horizon keep their listings, unless the
    // tables have been idle for so long that these would never expire.
    const oldestMs = Math.min(...chains.flatMap(({ name }) => retained.get(name)?.[0]?.atMs ?? []));
    const expiredMs = await horizonOf(objects, { id, chains, isSnapshot }, options);
    const horizonMs = Math.min(expiredMs, Math.max(oldestMs, expiredMs - 2 * BACKUP_CHECKPOINT_MS));
    await removeListings(objects, id, { horizonMs, latestMs: latestMsOf(options) });
  }
}

/**
 * Another timeline is retained for at least as long as its own server wanted, so that a restored
 * copy with a shorter `--backup-keep` cannot shorten the original's history.
 */
async function horizonOf(
  objects: Objects,
  { id, chains, isSnapshot }: Pick<Timeline, 'id' | 'chains' | 'isSnapshot'>,
  { chain, trustedClock, retentionMs }: ExpiryOptions,
): Promise<number> {
  const nowMs = trustedClock.nowMs();
  if (id === timelineOf(chain)) return nowMs - retentionMs;
  const all = chains.flatMap(({ checkpoints }) => checkpoints);
  const newest = all.at(-1);
  if (isSnapshot || newest === undefined) return Number.NEGATIVE_INFINITY;
  if (all.every(({ atMs }) => atMs > nowMs - retentionMs)) return Number.NEGATIVE_INFINITY;
  const theirs = (await readCheckpoint(objects, newest).catch(ifDamaged))?.retentionMs;
  return nowMs - Math.max(retentionMs, theirs ?? Number.POSITIVE_INFINITY);
}

function isObsolete(
  chain: Chain,
  { chains }: Timeline,
  horizonMs: number,
  options: ExpiryOptions,
): boolean {
  const isCovered = chains.some(
    (other) => other.fromMs <= horizonMs && recencyOf(other) > recencyOf(chain),
  );
  const latestMs = latestMsOf(options);
  const times = [...chain.checkpoints.map(({ atMs }) => atMs), chain.untilMs];
  const isWanted = times.some((atMs) => horizonMs < atMs && atMs <= latestMs);
  return chain.name !== options.chain && isCovered && !isWanted;
}

/**
 * Later times come from a clock that was ahead, and must not keep their files for years. That holds
 * only while this clock is trusted, as it might be the one that is wrong.
 */
function latestMsOf({ trustedClock }: ExpiryOptions): number {
  const isTrusted = trustedClock.isTrusted?.() ?? true;
  return isTrusted ? trustedClock.nowMs() + BACKUP_CLOCK_TOLERANCE_MS : Number.POSITIVE_INFINITY;
}
