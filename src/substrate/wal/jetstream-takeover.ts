/**
 * Takes over a log: writes a fence into each lane, then finds the end of the log. jetstream-lane.ts
 * explains why this finds every acknowledged entry.
 *
 * The first lane may have been lost, through disk failure or by mistake, and recreated empty. Its
 * contents are then unknown, so the log resumes far beyond any index it could have held. Members
 * keep the rows they have in memory, and no index is ever reused.
 */
import { NATS_ATTEMPT_MS_MAX } from '../../base/limits/substrate.ts';
import type { Timers } from '../../host/timers.ts';
import {
  type Batch,
  chainAfter,
  encodeMessage,
  endOf,
  LANE_START,
  type Waypoint,
} from './jetstream-format.ts';
import { LAG_MS, type Lane, readMessage } from './jetstream-lane.ts';
import { LaneMerge } from './jetstream-merge.ts';
import { LaneJump, LaneReader } from './jetstream-reader.ts';
import { findWaypoint } from './jetstream-waypoint.ts';
import { LogCorruption, StaleWriter } from './log.ts';

/**
 * Largest number of entries that may have been lost: those of 35 years, at a thousand per second.
 */
const LOST_MAX = 2 ** 40;

/** The end of a log, with the number of bytes that were read to find it. */
export interface LogTail extends Pick<Waypoint, 'kept' | 'number' | 'index' | 'chain'> {
  readonly bytes: number;
}

export interface Takeover {
  readonly epoch: number;
  /** Positions of the fences, by lane. */
  readonly fences: readonly number[];
  readonly tail: LogTail;
}

export interface TakeoverOptions {
  readonly timers: Timers;
  /** Checked one last time before the current owner is fenced. */
  readonly isWanted: () => boolean;
}

/**
 * Throws StaleWriter when another process has taken over the log first, or when it is no longer
 * wanted.
 */
export async function takeOver(
  lanes: readonly Lane[],
  { timers, isWanted }: TakeoverOptions,
): Promise<Takeover> {
  // Both lanes must have a leader, because a fence in only one of them would leave the log without
  // an owner.
  await Promise.all(lanes.map((lane) => lane.leader.newest()));
  if (!isWanted()) throw new StaleWriter(`${lanes[0]!.name} is not to be taken over any more`);
  const fences: number[] = [];
  for (const [at, lane] of lanes.entries()) {
    const newest = await lane.leader.newest();
    const begin = () => (at === 0 ? beginningOf(lane, lanes.slice(1), timers) : LANE_START);
    const waypoint = newest === undefined ? await begin() : readMessage(lane, newest).waypoint;
    // The position of the fence in the first lane is the epoch in both.
    const epoch = fences[0] ?? 0;
    const fence = encodeMessage({ kind: 'fence', epoch, waypoint });
    fences.push(await lane.append(fence, NATS_ATTEMPT_MS_MAX));
  }
  const epoch = fences[0]!;
  const { merge, ...tail } = await readTail(lanes, fences, timers);
  if (merge.opened > epoch) throw new StaleWriter(`${lanes[0]!.name} has a newer owner`);
  if (lanes.some((_, lane) => !merge.wants(lane))) {
    const where = { file: lanes.map(({ name }) => name).join(' and '), offset: tail.number };
    throw new LogCorruption({ ...where, index: tail.index }, 'a durable batch is in no lane');
  }
  return { epoch, fences, tail };
}

/**
 * The first position of a lane that is created again. The positions of its fences become epochs,
 * which must be higher than all earlier ones. It is 1 when the other lanes are new, too.
 */
export async function firstPosition(others: readonly Lane[], timers: Timers): Promise<number> {
  const { opened } = (await findTail(others, timers)).merge;
  return opened === 0 ? 1 : opened + LOST_MAX;
}

/** Finds the beginning of the first lane, which had no message a moment ago. */
async function beginningOf(lane: Lane, others: readonly Lane[], timers: Timers): Promise<Waypoint> {
  const newest = await Promise.all(others.map((other) => other.leader.newest()));
  if (newest.every((message) => message === undefined)) return LANE_START;
  const position = await lane.end();
  // Owners write to this lane first, so a faster owner has left a fence by now.
  const fence = await lane.leader.newest();
  if (fence !== undefined) return readMessage(lane, fence).waypoint;
  const { number, index, chain } = await findTail(others, timers);
  const next = index + LOST_MAX;
  return { kept: next, position, epoch: 0, number: number + LOST_MAX, index: next, chain };
}

/** Finds the end of the log. Everything that is durable when this is called is before it. */
export async function findTail(
  lanes: readonly Lane[],
  timers: Timers,
): Promise<LogTail & { readonly merge: LaneMerge }> {
  const upTo = await Promise.all(lanes.map((lane) => lane.end()));
  return readTail(lanes, upTo, timers);
}

async function readTail(
  lanes: readonly Lane[],
  upTo: readonly number[],
  timers: Timers,
): Promise<LogTail & { readonly merge: LaneMerge }> {
  const waypoints = await Promise.all(lanes.map((lane) => findWaypoint(lane.leader, Infinity)));
  const merge = new LaneMerge(waypoints);
  let { index, chain } = waypoints.find(({ number }) => number === merge.next)!;
  let kept = Math.max(...waypoints.map((waypoint) => waypoint.kept));
  let bytes = 0;
  try {
    for (const [at, lane] of lanes.entries()) {
      const reader = new LaneReader(lane.leader, waypoints[at]!.position);
      while (reader.position < upTo[at]!) {
        const message = await reader.take();
        if (message === undefined) {
          await timers.sleep(LAG_MS);
          continue;
        }
        kept = Math.max(kept, message.waypoint.kept);
        bytes += message.kind === 'fence' ? 0 : bytesOf(message);
        merge.accept(at, message);
      }
    }
  } catch (error) {
    // The log was truncated during the read. The retries are bounded by the number of owners + 1.
    if (error instanceof LaneJump) return readTail(lanes, upTo, timers);
    throw error;
  }
  for (let batch = merge.take(); batch !== undefined; batch = merge.take()) {
    index = endOf(batch);
    chain = chainAfter(batch);
  }
  return { number: merge.next, index, chain, kept, bytes, merge };
}

function bytesOf({ entries }: Batch): number {
  return entries.reduce((sum, { length }) => sum + length, 0);
}
