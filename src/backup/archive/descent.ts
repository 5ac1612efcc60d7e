/**
 * Decides whether a data directory may continue its timeline. It must descend from the newest
 * restore point, because a new chain displaces the older ones. An old image of the directory does
 * not, although it has the same identity.
 *
 * The proof is the directory's own record of how far it has written each chain: its progress for
 * the current one, and `backup/chains.json` for those that it has given up.
 */
import { type Disk, ifMissing, readWhole, replaceWhole } from '../../host/files/disk.ts';
import type { Objects, StoredObjects } from '../../substrate/objects/api.ts';
import { ifDamaged } from '../errors.ts';
import { readCheckpoint, readSegments, segmentCountOf } from '../repository/chains.ts';
import { aNumber, arrayOf, aString, objectWith } from '../repository/json-shape.ts';
import {
  type Chain,
  listTimelines,
  markDiverged,
  newestChainOf,
  type Timeline,
} from '../repository/timelines.ts';
import type { IndexPosition } from './restore-point-index.ts';

// @format backup-written-chain
export interface WrittenChain {
  readonly chain: string;
  /** The directory has written the segments below this number. */
  readonly segment: number;
  readonly untilMs: number;
  /** Identifies the next segment, if its upload has an unknown outcome. */
  readonly attempted?: IndexPosition | undefined;
}

const WRITTEN = arrayOf(objectWith({ chain: aString, segment: aNumber, untilMs: aNumber }));
/** Chains that are given up before their first checkpoint must not crowd out the last real one. */
const CHAINS_REMEMBERED = 1000;

/**
 * Returns undefined if the directory has everything that the timeline has. Otherwise it returns the
 * time up to which they are known to agree.
 */
export async function forkTimeOf(
  objects: StoredObjects,
  timeline: Timeline | undefined,
  written: readonly WrittenChain[],
): Promise<number | undefined> {
  if (timeline === undefined) return undefined;
  for (const chain of new Set([timeline.chains.at(-1)!, newestChainOf(timeline.chains)])) {
    const own = written.findLast((each) => each.chain === chain.name);
    if (own !== undefined && (await hasAllOf(objects, chain, own))) continue;
    // Whatever the clocks have said, the fork lacks the timeline's newest restore point.
    return Math.min(written.at(-1)?.untilMs ?? 0, timeline.untilMs - 1);
  }
  return undefined;
}

async function hasAllOf(
  objects: StoredObjects,
  { name, checkpoints }: Chain,
  { segment, attempted }: WrittenChain,
): Promise<boolean> {
  const count = await segmentCountOf(objects, checkpoints.at(-1)!);
  if (count !== segment + 1 || attempted === undefined) return count <= segment;
  const last = (await readSegments(objects, name, segment).next().catch(ifDamaged))?.value;
  return last?.after.file === attempted.file && last.after.offset === attempted.offset;
}

/**
 * A restore prefers a timeline to its snapshots and unchanged forks, as it has all that they have.
 * An old image makes that untrue if the timeline itself lacks the newer entries, for example after
 * it was forgotten. Such copies are marked as diverged, and their ids are returned.
 */
export async function markCopiesAhead(
  objects: Objects,
  timeline: string,
  {
    metadataLog,
    endOf,
  }: { readonly metadataLog: string; readonly endOf: (log: string) => Promise<number> },
): Promise<readonly string[]> {
  const marked: string[] = [];
  for (const { id, origin, isDiverged, isSnapshot, chains } of await listTimelines(objects)) {
    if (isDiverged || origin?.ancestors.at(-1)?.timeline !== timeline) continue;
    const oldest = await readCheckpoint(objects, chains[0]!.checkpoints[0]!).catch(ifDamaged);
    let isAhead = false;
    for (const [log, { durable }] of Object.entries(oldest?.ranges ?? {})) {
      // A fork's metadata log also grows through its own maintenance.
      if (isSnapshot || log !== metadataLog) isAhead ||= durable > (await endOf(log));
    }
    if (!isAhead) continue;
    await markDiverged(objects, id);
    marked.push(id);
  }
  return marked;
}

/** A damaged file proves nothing, so the directory then forks. */
export async function readWrittenChains(
  disk: Disk,
  directory: string,
): Promise<readonly WrittenChain[]> {
  const bytes = await readWhole(disk, `${directory}/chains.json`).catch(ifMissing);
  try {
    const json: unknown = JSON.parse(Buffer.from(bytes ?? []).toString());
    return WRITTEN(json) ? (json as WrittenChain[]) : [];
  } catch {
    return [];
  }
}

export async function addWrittenChain(disk: Disk, directory: string, written: WrittenChain) {
  const all = [...(await readWrittenChains(disk, directory)), written].slice(-CHAINS_REMEMBERED);
  await replaceWhole(disk, `${directory}/chains.json`, Buffer.from(`${JSON.stringify(all)}\n`));
}
