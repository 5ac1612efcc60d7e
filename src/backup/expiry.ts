/**
 * Deletes what no retained restore point needs. Each chain expires by itself, by time alone:
 *
 *      deleted ◄──┤ newest checkpoint before the horizon ├──► later checkpoints and segments
 *
 * A chain is deleted entirely only if another chain of its timeline covers the horizon. So every
 * timeline keeps its newest restore point, until the operator deletes it with forgetTimeline().
 *
 * Checkpoints are deleted last. After an interruption the next run therefore finds the rest.
 */
import { forEachLimited } from '../base/for-each-limited.ts';
import { BACKUP_VERIFICATION_MS } from '../base/limits/backup.ts';
import { OBJECT_DELETIONS_AT_ONCE_MAX } from '../base/limits/store.ts';
import { isManifestKey } from '../magnetic/api.ts';
import type { Objects } from '../substrate/objects/api.ts';
import { type Chains, listChains, listKeys, readCheckpoint } from './chains.ts';
import { ifDamaged } from './errors.ts';
import { removeListings } from './file-copies.ts';
import {
  BUNDLES,
  checkpointKey,
  objectKey,
  parseSegmentRange,
  progressOf,
  SEGMENTS,
  startMsOf,
  TIMELINES,
  timelineOf,
  verificationsOf,
} from './layout.ts';
import { type Chain, recencyOf, type Timeline } from './timelines.ts';
import { type ChainPlan, unneededObjects } from './unneeded-objects.ts';

export interface ExpiryOptions {
  readonly timelines: readonly Timeline[];
  /** The chain that this server is writing. */
  readonly chain: string;
  readonly retentionMs: number;
  readonly nowMs: number;
  readonly metadataLog: string;
}

/** Resolves with the time of the oldest restore point that the server's own chain still has. */
export async function removeExpired(
  objects: Objects,
  options: ExpiryOptions,
): Promise<number | undefined> {
  const { chain: current, nowMs, retentionMs } = options;
  const plans: ChainPlan[] = [];
  for (const timeline of options.timelines) {
    const horizonMs = await horizonOf(objects, timeline, options);
    plans.push(...timeline.chains.map((chain) => planOf(chain, { timeline, horizonMs, current })));
    if (!timeline.isSnapshot) await removeListings(objects, timeline.id, horizonMs);
  }
  const isAbandoned = (chain: string): boolean =>
    chain !== current && startMsOf(chain) < nowMs - Math.max(retentionMs, BACKUP_VERIFICATION_MS);
  await execute(objects, plans, { ...options, isAbandoned });
  return plans.find(({ chain }) => chain === current)?.kept[0]?.atMs;
}

/** Deletes a timeline, and the objects that no other one needs. */
export async function forgetTimeline(
  objects: Objects,
  timeline: string,
  metadataLog: string,
): Promise<void> {
  const isOfTimeline = (chain: string): boolean => timelineOf(chain) === timeline;
  const plans = [...(await listChains(objects))].map(([chain, checkpoints]) =>
    isOfTimeline(chain)
      ? { chain, expired: checkpoints, kept: [] }
      : { chain, expired: [], kept: checkpoints },
  );
  await removeListings(objects, timeline);
  await execute(objects, plans, { metadataLog, isAbandoned: isOfTimeline });
  for (const prefix of [progressOf(timeline), `${TIMELINES}${timeline}/`]) {
    await deleteAll(objects, await listKeys(objects, prefix));
  }
}

/**
 * Another timeline is retained for at least as long as its own server wanted, so that a restored
 * copy with a shorter `--backup-keep` cannot shorten the original's history.
 */
async function horizonOf(
  objects: Objects,
  { id, chains, isSnapshot }: Timeline,
  { chain, nowMs, retentionMs }: ExpiryOptions,
): Promise<number> {
  if (id === timelineOf(chain)) return nowMs - retentionMs;
  const all = chains.flatMap(({ checkpoints }) => checkpoints);
  const newest = all.at(-1);
  if (isSnapshot || newest === undefined) return Number.NEGATIVE_INFINITY;
  if (all.every(({ atMs }) => atMs > nowMs - retentionMs)) return Number.NEGATIVE_INFINITY;
  const theirs = (await readCheckpoint(objects, newest).catch(ifDamaged))?.retentionMs;
  return nowMs - Math.max(retentionMs, theirs ?? Number.POSITIVE_INFINITY);
}

function planOf(
  chain: Chain,
  context: { readonly timeline: Timeline; readonly horizonMs: number; readonly current: string },
): ChainPlan {
  const { timeline, horizonMs, current } = context;
  const { name, checkpoints, untilMs } = chain;
  const isCovered = timeline.chains.some(
    (other) => other.fromMs <= horizonMs && recencyOf(other) > recencyOf(chain),
  );
  const isObsolete = name !== current && untilMs <= horizonMs && isCovered;
  const lastOld = checkpoints.findLastIndex(({ atMs }) => atMs <= horizonMs);
  const count = isObsolete ? checkpoints.length : Math.max(0, lastOld);
  return { chain: name, expired: checkpoints.slice(0, count), kept: checkpoints.slice(count) };
}

/** `isAbandoned` decides about the segments of chains that have never got a checkpoint. */
async function execute(
  objects: Objects,
  plans: readonly ChainPlan[],
  options: { readonly metadataLog: string; readonly isAbandoned: (chain: string) => boolean },
): Promise<void> {
  const shrinking = plans.filter(({ expired }) => expired.length > 0);
  if (shrinking.length === 0) return;
  const unneeded = await unneededObjects(objects, plans, options.metadataLog);
  // A restored copy that has just started relies on the objects that it has found here.
  const known = new Set(plans.map(({ chain }) => chain));
  if (hasOtherChains(await listChains(objects), known)) return;
  // After an interruption, the manifests still name the objects that are left.
  await deleteAll(objects, unneeded.filter((key) => !isManifestKey(key)).map(objectKey));
  await deleteAll(objects, unneeded.filter(isManifestKey).map(objectKey));
  const firstNeeded = new Map<string, number>();
  for (const { chain, kept } of shrinking) {
    const oldest = kept[0] && (await readCheckpoint(objects, kept[0]).catch(ifDamaged));
    firstNeeded.set(chain, kept[0] ? (oldest?.firstNeeded ?? 0) : Number.POSITIVE_INFINITY);
  }
  const isExpired = (key: string): boolean => {
    const range = parseSegmentRange(key);
    if (range === undefined) return false;
    if (!known.has(range.chain)) return options.isAbandoned(range.chain);
    return range.last < (firstNeeded.get(range.chain) ?? 0);
  };
  for (const prefix of [SEGMENTS, BUNDLES]) {
    await deleteAll(objects, (await listKeys(objects, prefix)).filter(isExpired));
  }
  for (const { chain, expired, kept } of shrinking) {
    await deleteAll(objects, expired.map(checkpointKey));
    if (kept.length === 0)
      await deleteAll(objects, await listKeys(objects, verificationsOf(chain)));
  }
}

function hasOtherChains(chains: Chains, known: ReadonlySet<string>): boolean {
  return [...chains.keys()].some((chain) => !known.has(chain));
}

function deleteAll(objects: Objects, keys: readonly string[]): Promise<void> {
  return forEachLimited(keys, OBJECT_DELETIONS_AT_ONCE_MAX, (key) => objects.delete(key));
}
