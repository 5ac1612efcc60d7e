/** Reads the flags that select a restore point, and describes the selected one to the operator. */

import type { Loss } from '../../backup/api.ts';
import { BACKUP_CLOCK_TOLERANCE_MS } from '../../base/limits/backup.ts';
import { readTime, UTC } from '../../import/api.ts';
import {
  describeTimeline,
  isoTime,
  type OpenBackup,
  type RestoreRequest,
  type SelectedPoint,
} from '../../server/backup/open-backup.ts';
import type { RestoreFlags } from '../flags.ts';
import { usageError } from './open.ts';

/** Throws CommandError. */
export function requestOf({ at, timeline, chain, acceptLoss }: RestoreFlags): RestoreRequest {
  const request = { timeline, chain, acceptsLoss: acceptLoss };
  if (at === undefined) return request;
  const read = readTime(at, { zone: UTC });
  if ('nanos' in read) return { ...request, atMs: Number(BigInt(read.nanos) / 1_000_000n) };
  throw usageError(`--at is '${at}', which ${read.fault}; expected one like 2026-12-18T08:00:00Z`);
}

/** Returns indented lines for the timeline and the time, and for anything that may be a surprise. */
export function describePoint(
  { timelines }: OpenBackup,
  selected: SelectedPoint,
  losses: readonly Loss[] = [],
): string {
  const { timeline, chain, requestedMs } = selected.candidate;
  const lines = [
    `timeline  ${timeline.id} (${describeTimeline(timeline)})`,
    `time      ${isoTime(selected.point.atMs)}`,
    ...losses.map(({ what, reason }) => `missing   ${what} (${reason})`),
  ];
  const { fallback } = selected.point;
  if (fallback) lines.push(`note      an earlier checkpoint was used, because ${fallback}`);
  const next = timeline.chains.find(({ fromMs }) => fromMs > requestedMs);
  if (next !== undefined && chain.untilMs < requestedMs) {
    const span = `${isoTime(chain.untilMs)} and ${isoTime(next.fromMs)}`;
    lines.push(`note      the backup has a gap between ${span}`);
  }
  for (const { name, fromMs, untilMs } of timeline.chains) {
    if (name === chain.name || requestedMs < fromMs || untilMs <= requestedMs) continue;
    lines.push(`note      the clock was set back, so --chain ${name} has this time too`);
  }
  if (Number.isFinite(requestedMs) && timeline.untilMs > Date.now() + BACKUP_CLOCK_TOLERANCE_MS) {
    lines.push(`note      a clock is wrong: the backup ends at ${isoTime(timeline.untilMs)}`);
  }
  if (timelines.length > 1) {
    lines.push(`note      the backup has ${timelines.length} timelines; see tessera backup list`);
  }
  return lines.map((line) => `  ${line}\n`).join('');
}
