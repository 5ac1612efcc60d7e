/**
 * Reads the timelines of a repository, and registers new ones.
 *
 *   original  ●────────●─────────────●──────►
 *                      │ restore     └─ ●        a snapshot by `tessera backup create`
 *   fork               └────●──────────────►     diverged once it has changes of its own
 */
import type { Objects, StoredObjects } from '../../substrate/objects/api.ts';
import { ifDamaged } from '../errors.ts';
import { listChains, listKeys, newestMsOf, verifiedMsOf } from './chains.ts';
import { pack, unpack } from './envelope.ts';
import type { TimelinePoint } from './identity.ts';
import { arrayOf, aString, objectWith } from './json-shape.ts';
import {
  type CheckpointName,
  divergedKey,
  originKey,
  startMsOf,
  TIMELINES,
  timelineOf,
} from './layout.ts';

// @format backup-timeline
/** What a timeline records about itself. This is also the stored form. */
export interface TimelineOrigin {
  readonly database: string;
  readonly ancestors: readonly TimelinePoint[];
  /** Whether this is a single restore point of the parent, made by `tessera backup create`. */
  readonly isSnapshot: boolean;
}

const ORIGIN = objectWith({ database: aString, ancestors: arrayOf(objectWith({})) });

export interface Chain {
  readonly name: string;
  readonly checkpoints: readonly CheckpointName[];
  /** Every time from `fromMs` to `untilMs` can be restored. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** Whether the newest segment is unreadable. `untilMs` is then too early. */
  readonly isDamaged: boolean;
  readonly verifiedMs: number | undefined;
}

export interface Timeline {
  readonly id: string;
  /** Undefined for what version 0.3.0 wrote, and for snapshots of its data directories. */
  readonly origin: TimelineOrigin | undefined;
  readonly isSnapshot: boolean;
  /** Whether it has changes that its parent lacks. This is true for an original. */
  readonly isDiverged: boolean;
  /** In the order of their start. There is at least one. */
  readonly chains: readonly Chain[];
  readonly startMs: number;
  /** The time of the newest restore point. */
  readonly untilMs: number;
  /** The last time at which its server is known to have run. */
  readonly lastSeenMs: number;
}

/** Lists the timelines that have a restore point, in the order of their start. */
export async function listTimelines(objects: StoredObjects): Promise<readonly Timeline[]> {
  const chainsOf = new Map<string, Chain[]>();
  for (const [name, checkpoints] of await listChains(objects)) {
    const earlier = chainsOf.get(timelineOf(name)) ?? [];
    chainsOf.set(timelineOf(name), [...earlier, await readChain(objects, name, checkpoints)]);
  }
  const files = new Set(await listKeys(objects, TIMELINES));
  const timelines: Timeline[] = [];
  for (const [id, chains] of chainsOf) {
    const origin = files.has(originKey(id)) ? await readOrigin(objects, id) : undefined;
    // Earlier chains may have later times, from a clock that was ahead.
    const { untilMs, verifiedMs = 0 } = newestChainOf(chains);
    timelines.push({
      id,
      origin,
      // A server of version 0.3.0 verifies each chain as soon as it has a checkpoint.
      isSnapshot: origin?.isSnapshot ?? chains.every((chain) => chain.verifiedMs === undefined),
      isDiverged: !origin?.ancestors.length || files.has(divergedKey(id)),
      chains,
      startMs: Math.min(...chains.map(({ name }) => startMsOf(name))),
      untilMs,
      lastSeenMs: Math.max(untilMs, verifiedMs),
    });
  }
  return timelines;
}

/**
 * Orders the chains of a timeline by how recent their data is. A chain is named with a time after
 * the end of the previous one, so this holds even if the clock was set back in between.
 */
export function recencyOf({ name, untilMs }: Chain): number {
  return Math.max(untilMs, startMsOf(name));
}

export function newestChainOf(chains: readonly Chain[]): Chain {
  return chains.reduce((newest, chain) => (recencyOf(chain) >= recencyOf(newest) ? chain : newest));
}

export async function registerTimeline(
  objects: Objects,
  timeline: string,
  { database, ancestors, isSnapshot }: TimelineOrigin,
): Promise<void> {
  if ((await listKeys(objects, originKey(timeline))).length > 0) return;
  const packed = await pack('timeline', { database, ancestors, isSnapshot }, []);
  await objects.putIfAbsent(originKey(timeline), packed);
}

export async function markDiverged(objects: Objects, timeline: string): Promise<void> {
  await objects.putIfAbsent(divergedKey(timeline), new Uint8Array(0));
}

async function readChain(
  objects: StoredObjects,
  name: string,
  checkpoints: readonly CheckpointName[],
): Promise<Chain> {
  const [oldest, newest] = [checkpoints[0]!, checkpoints.at(-1)!];
  const untilMs = await newestMsOf(objects, newest).catch(ifDamaged);
  return {
    name,
    checkpoints,
    fromMs: oldest.atMs,
    untilMs: untilMs ?? newest.atMs,
    isDamaged: untilMs === undefined,
    verifiedMs: await verifiedMsOf(objects, name),
  };
}

/** A timeline with a damaged origin can still be restored. It counts as unrelated to the others. */
async function readOrigin(objects: StoredObjects, id: string): Promise<TimelineOrigin> {
  const read = async () => {
    const packed = await objects.get(originKey(id));
    if (packed === undefined) return undefined;
    return (await unpack('timeline', originKey(id), packed, ORIGIN)).header as TimelineOrigin;
  };
  return (await read().catch(ifDamaged)) ?? { database: id, ancestors: [], isSnapshot: false };
}
