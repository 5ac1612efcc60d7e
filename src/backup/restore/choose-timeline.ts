/**
 * Decides which timeline a restore means. It is chosen automatically only if it contains everything
 * that the others contain at the requested time. Otherwise the operator has to name one.
 *
 *   after a lost disk        the fork continues where its parent ended       the fork
 *   after a restore drill    the fork has no changes of its own              the parent
 *   both have changed        each has writes that the other lacks            ambiguous
 */

import { BACKUP_CLOCK_TOLERANCE_MS } from '../../base/limits/backup.ts';
import type { Random } from '../../host/random.ts';
import type { Identity, TimelinePoint } from '../repository/identity.ts';
import { newId, startMsOf, timelineOf } from '../repository/layout.ts';
import { type Chain, recencyOf, type Timeline } from '../repository/timelines.ts';

/** What a timeline has at the requested time. */
export interface Candidate {
  readonly timeline: Timeline;
  readonly chain: Chain;
  /** The requested time, or the end of the chain if that is earlier. */
  readonly untilMs: number;
  /** The requested time, or that of a fork if the timeline stands in for a descendant. */
  readonly requestedMs: number;
  /** Whether the operator has chosen the chain. */
  readonly isNamed?: boolean;
}

/**
 * Returns the timelines that could be meant: none if the backup starts after the requested time,
 * and several if it is ambiguous.
 */
export function candidatesAt(timelines: readonly Timeline[], atMs: number): readonly Candidate[] {
  const all = timelines.flatMap((timeline) => candidateOf(timeline, atMs) ?? []);
  const complete = all.filter((one) => all.every((other) => contains(one, other)));
  if (complete.length > 0) return [preferred(complete)];
  const isRedundant = (one: Candidate, at: number): boolean =>
    all.some(
      (other, otherAt) =>
        otherAt !== at && contains(other, one) && (otherAt < at || !contains(one, other)),
    );
  return all.filter((one, at) => !isRedundant(one, at));
}

/** Returns what a given timeline has. Before its start, that is what its ancestors have. */
export function candidateIn(
  timelines: readonly Timeline[],
  timeline: Timeline,
  atMs: number,
): Candidate | undefined {
  let found = candidateOf(timeline, atMs);
  for (const fork of timeline.origin?.ancestors.toReversed() ?? []) {
    const ancestor = timelines.find(({ id }) => id === fork.timeline);
    found ??= ancestor && candidateOf(ancestor, Math.min(atMs, fork.atMs));
  }
  return found;
}

/** Returns what a given chain has, whichever other chains have the same time. */
export function candidateInChain(
  timelines: readonly Timeline[],
  name: string,
  atMs: number,
): Candidate | undefined {
  const timeline = timelines.find(({ id }) => id === timelineOf(name));
  const chains = timeline?.chains.filter((chain) => chain.name === name) ?? [];
  const found = timeline && candidateOf({ ...timeline, chains }, atMs);
  return timeline && found && { ...found, timeline, isNamed: true };
}

/** Returns the identity of a new copy of this restore point. */
export function forkedIdentity(
  { timeline, untilMs }: Candidate,
  { atMs, cutShort }: { readonly atMs: number; readonly cutShort: string | undefined },
  random: Random,
): Identity {
  const ancestors = historyOf(timeline, cutShort ? atMs : Math.max(untilMs, atMs));
  return { database: timeline.origin?.database ?? timeline.id, timeline: newId(random), ancestors };
}

/** Returns the ancestors of a copy that is restored from this timeline at this time. */
function historyOf(timeline: Timeline, atMs: number): readonly TimelinePoint[] {
  const ancestors = timeline.origin?.ancestors ?? [];
  return timeline.isDiverged ? [...ancestors, { timeline: timeline.id, atMs }] : ancestors;
}

function candidateOf(timeline: Timeline, requestedMs: number): Candidate | undefined {
  const started = timeline.chains.filter(({ fromMs }) => fromMs <= requestedMs);
  // A damaged chain must make the restore fail, and not make it fall back to older data.
  const isOpenEnded = (chain: Chain): boolean => chain.isDamaged && chain === started.at(-1);
  const rank = (chain: Chain): number =>
    isOpenEnded(chain) ? requestedMs : Math.min(requestedMs, recencyOf(chain));
  const chain = started.findLast((one) => started.every((other) => rank(one) >= rank(other)));
  if (chain === undefined) return undefined;
  const untilMs = isOpenEnded(chain) ? requestedMs : Math.min(requestedMs, chain.untilMs);
  return { timeline, chain, untilMs, requestedMs };
}

/** Whether restoring `one` loses nothing that `other` has. */
function contains(one: Candidate, other: Candidate): boolean {
  if (one === other) return true;
  // Nothing is known about the source of such a snapshot, except for the time.
  if (isAnonymousSnapshot(one) || isAnonymousSnapshot(other)) return one.untilMs >= other.untilMs;
  const history = historyOf(one.timeline, one.untilMs);
  const end = historyOf(other.timeline, other.untilMs).at(-1);
  // After the clock was set back, a later time on that timeline may belong to an earlier state.
  const isSetBack = other.chain.untilMs + BACKUP_CLOCK_TOLERANCE_MS < startMsOf(other.chain.name);
  const isWithin = history.some(
    ({ timeline, atMs }) =>
      timeline === end?.timeline && (isSetBack ? atMs === end.atMs : atMs >= end.atMs),
  );
  // A parent that kept running beside its fork may be the one in production, even if it was idle.
  const ranConcurrently =
    one.timeline.isDiverged && other.timeline.isDiverged && outlived(other, one);
  return isWithin && !ranConcurrently;
}

function isAnonymousSnapshot({ timeline }: Candidate): boolean {
  return timeline.isSnapshot && timeline.origin === undefined;
}

function outlived(parent: Candidate, fork: Candidate): boolean {
  return parent.timeline.lastSeenMs > fork.timeline.startMs;
}

/** Of candidates with the same rows, returns the one whose bucket files are most likely current. */
function preferred(equals: readonly Candidate[]): Candidate {
  const isStillRunning = (one: Candidate): boolean =>
    one.timeline.isDiverged && equals.every((other) => other === one || outlived(one, other));
  return equals.find(isStillRunning) ?? equals.at(-1)!;
}
