/** Reads the flags that select a restore point, and describes the selected one to the operator. */
import { readTime, UTC } from '../../formats/api.ts';
import {
  describeTimeline,
  isoTime,
  type OpenBackup,
  type RestoreRequest,
  type SelectedPoint,
} from '../../server/open-backup.ts';
import type { RestoreFlags } from '../flags.ts';
import { usageError } from './open.ts';

/** Throws CommandError. */
export function requestOf({ at, timeline }: RestoreFlags): RestoreRequest {
  if (at === undefined) return { timeline };
  const read = readTime(at, { zone: UTC });
  if ('nanos' in read) return { timeline, atMs: Number(BigInt(read.nanos) / 1_000_000n) };
  throw usageError(`--at is '${at}', which ${read.fault}; expected one like 2026-12-18T08:00:00Z`);
}

/** Returns indented lines for the timeline and the time, and for anything that may be a surprise. */
export function describePoint({ timelines }: OpenBackup, selected: SelectedPoint): string {
  const { timeline, chain, requestedMs } = selected.candidate;
  const lines = [
    `timeline  ${timeline.id} (${describeTimeline(timeline)})`,
    `time      ${isoTime(selected.point.atMs)}`,
  ];
  const next = timeline.chains.find(({ fromMs }) => fromMs > requestedMs);
  if (next !== undefined && chain.untilMs < requestedMs) {
    const span = `${isoTime(chain.untilMs)} and ${isoTime(next.fromMs)}`;
    lines.push(`note      the backup has a gap between ${span}`);
  }
  if (timelines.length > 1) {
    lines.push(`note      the backup has ${timelines.length} timelines; see tessera backup list`);
  }
  return lines.map((line) => `  ${line}\n`).join('');
}
