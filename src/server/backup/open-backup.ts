/** Opens a backup for a restore, and selects the restore point. Commands and the server use this. */
import {
  type Candidate,
  candidateIn,
  candidateInChain,
  candidatesAt,
  forkedIdentity,
  type Identity,
  type IncompleteSpan,
  listTimelines,
  Reachability,
  type RepositoryReader,
  type RestoreSource,
  readRepository,
  readTarget,
  restorePointOf,
  type Timeline,
} from '../../backup/api.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { systemClock } from '../../host/clock.ts';
import type { BackupLocation } from '../../host/config/backup-config.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { OWN_COMMAND } from '../../host/process/own-command.ts';
import { systemRandom } from '../../host/random.ts';
import { systemTimers } from '../../host/timers.ts';
import { METADATA_LOG } from '../storage/data-directory.ts';

export interface OpenBackup {
  readonly repository: RepositoryReader;
  readonly timelines: readonly Timeline[];
}

export interface SelectedPoint extends RestoreSource {
  readonly candidate: Candidate;
  /** The identity that a copy of this restore point gets. */
  readonly identity: Identity;
}

export interface RestoreRequest {
  /** By default, the newest restore point. */
  readonly atMs?: number | undefined;
  readonly timeline?: string | undefined;
  readonly chain?: string | undefined;
  readonly acceptsLoss?: boolean | undefined;
}

export const MACHINE = { disk: nodeDisk, random: systemRandom, timers: systemTimers };

export async function withBackup<T>(
  location: BackupLocation,
  use: (backup: OpenBackup) => Promise<T>,
): Promise<T> {
  const target = await readTarget(location, MACHINE);
  try {
    const repository = await readRepository(target.objects, { ...MACHINE, ...location });
    return await use({ repository, timelines: await listTimelines(repository.objects) });
  } finally {
    target.close();
  }
}

/** Returns the timelines that could be meant. Throws UnusableDependency if there is none. */
export function candidatesFor(
  { timelines }: OpenBackup,
  request: RestoreRequest,
): readonly Candidate[] {
  const { atMs = Number.POSITIVE_INFINITY, timeline: id, chain } = request;
  const hint = `see ${OWN_COMMAND} backup list`;
  if (chain !== undefined) {
    const found = candidateInChain(timelines, chain, atMs);
    if (found !== undefined && (id ?? found.timeline.id) === found.timeline.id) return [found];
    throw new UnusableDependency(`the chain ${chain} has no such restore point; ${hint} --json`);
  }
  const named = timelines.find((timeline) => timeline.id === id);
  if (id !== undefined && named === undefined) {
    throw new UnusableDependency(`the backup has no timeline ${id}; ${hint}`);
  }
  const candidates = named
    ? [candidateIn(timelines, named, atMs) ?? []].flat()
    : candidatesAt(timelines, atMs);
  if (candidates.length > 0) return candidates;
  throw new UnusableDependency(
    `the backup has no restore point as early as ${isoTime(atMs)}; ${hint}`,
  );
}

/** Throws UnusableDependency unless exactly one timeline can be meant. */
export async function selectPoint(
  backup: OpenBackup,
  request: RestoreRequest,
): Promise<SelectedPoint> {
  const candidates = candidatesFor(backup, request);
  if (candidates.length === 1) return await pointOf(backup, candidates[0]!, request);
  const lines = candidates.map(
    ({ timeline, untilMs }) =>
      `  ${timeline.id}   up to ${isoTime(untilMs)}   ${describeTimeline(timeline)}`,
  );
  throw new UnusableDependency(
    `the backup has ${lines.length} timelines, and none has all changes of the others; choose ` +
      `one with ${OWN_COMMAND} backup restore --timeline ID\n${lines.join('\n')}`,
  );
}

export async function pointOf(
  { repository }: OpenBackup,
  candidate: Candidate,
  { acceptsLoss }: RestoreRequest = {},
): Promise<SelectedPoint> {
  const files = repository.objects;
  const options = { metadataLog: METADATA_LOG, acceptsLoss };
  const point = await restorePointOf(files, candidate, { ...options, nowMs: systemClock.nowMs() });
  const identity = forkedIdentity(candidate, point, systemRandom);
  return { ...options, files, point, candidate, identity };
}

/** Finds the restore points that lack a file. It reads all checkpoints and manifests, but no object. */
export async function incompleteSpans({
  repository,
  timelines,
}: OpenBackup): Promise<readonly IncompleteSpan[]> {
  const chains = timelines.flatMap((timeline) => timeline.chains);
  const roots = new Map(chains.map(({ name, checkpoints }) => [name, checkpoints]));
  return (await new Reachability(METADATA_LOG).survey(repository.objects, roots)).incomplete;
}

export function describeTimeline({ origin, isSnapshot, isDiverged }: Timeline): string {
  const parent = origin?.ancestors.at(-1);
  if (parent === undefined) return isSnapshot ? 'snapshot' : 'original';
  if (isSnapshot) return `snapshot of ${parent.timeline}${isDiverged ? ', diverged from it' : ''}`;
  if (parent.atMs === 0) return `forked from an outdated copy of ${parent.timeline}`;
  const fork = `forked from ${parent.timeline} at ${isoTime(parent.atMs)}`;
  return isDiverged ? fork : `${fork}, unchanged since`;
}

export function isoTime(ms: number): string {
  return new Date(ms).toISOString();
}
