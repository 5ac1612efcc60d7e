/**
 * Lists the runs that a scheduled query has to repeat on the target. The source's results are
 * copied like any rows. But once an application has switched, the source computes them without its
 * rows:
 *
 *     first row that only
 *     the target has                                     now
 *     ─────┬───────●───────●───────●───────●───────●──────┬───────○───────○──►
 *          └────────────── repeated, in order ────────────┘       scheduled
 *
 * Likewise, a query that is enabled on the target has run without the rows that are copied later.
 */
import type { ScheduledQueryDescription } from '@aws-sdk/client-timestream-query';
import { longestGapMs, nextRun, parseSchedule, type Schedule } from '../../base/time/schedule.ts';
import type { QueryPair } from './copy-schedules.ts';

/**
 * What a migration has seen of a table that a query reads. A time is infinite if there is no such
 * row.
 */
export interface InputTimes {
  /** The time of the first row that only the target has. */
  readonly divergedMs: number;
  /** The time of the first row that this migration has written. */
  readonly writtenMs: number;
  readonly retentionMs: number;
}

export interface Moment {
  /** The target's time when the migration began to copy rows. */
  readonly startedMs: number;
  readonly isCutOver: boolean;
}

/**
 * `afterMs` is the time after which runs are repeated, and infinite if none is. `isCutShort` is
 * true if earlier runs would have to be, but their input may have expired in part. Repeating those
 * could replace a whole result with that of a few remaining rows.
 */
export function repeatedRange(
  { source, target }: QueryPair,
  inputs: readonly InputTimes[],
  { startedMs, isCutOver }: Moment,
): { readonly afterMs: number; readonly isCutShort: boolean } {
  const earliest = (name: keyof InputTimes) => Math.min(...inputs.map((each) => each[name]));
  const needs = [Infinity];
  if (target.State === 'ENABLED') needs.push(Math.max(earliest('writtenMs'), createdMs(target)));
  if (isCutOver) needs.push(earliest('divergedMs'));
  const neededMs = Math.max(Math.min(...needs), createdMs(source));
  const safeMs = startedMs - earliest('retentionMs') / 2;
  // The source may not have ended its last run when its results were copied.
  const lastMs = isCutOver ? startedMs - longestGapMs(scheduleOf(source), startedMs) : Infinity;
  const afterMs = Math.min(Math.max(neededMs, safeMs), Math.max(lastMs, createdMs(source))) - 1;
  return { afterMs, isCutShort: neededMs < afterMs };
}

/** Returns the times of the runs after `afterMs` and up to `untilMs`. */
export function runsBetween({ source, target }: QueryPair, afterMs: number, untilMs: number) {
  const schedule = scheduleOf(source);
  const timesOf = (query: ScheduledQueryDescription, fromMs: number): number[] => {
    // A rate counts from the creation of each query. It is continued backwards from a known run.
    let originMs = query.NextInvocationTime?.getTime() ?? createdMs(query);
    if (schedule.kind === 'rate' && fromMs < originMs)
      originMs -= Math.ceil((originMs - fromMs) / schedule.periodMs) * schedule.periodMs;
    const next = (ms: number) =>
      nextRun(schedule, { afterMs: ms, createdMs: originMs }) ?? Infinity;
    const times: number[] = [];
    for (let atMs = next(fromMs); atMs <= untilMs; atMs = next(atMs)) times.push(atMs);
    return times;
  };
  if (afterMs >= untilMs) return [];
  // Results are replaced by runs of the same times. The target's own times continue from there.
  const times = target.State === 'ENABLED' ? [] : timesOf(source, afterMs);
  const all = times.concat(timesOf(target, times.at(-1) ?? afterMs));
  // Without this parameter, all runs would compute the same.
  return /@scheduled_runtime/i.test(source.QueryString ?? '') ? all : all.slice(-1);
}

function scheduleOf({ ScheduleConfiguration }: ScheduledQueryDescription): Schedule {
  return parseSchedule(ScheduleConfiguration!.ScheduleExpression!)!;
}

function createdMs({ CreationTime }: ScheduledQueryDescription): number {
  return CreationTime!.getTime();
}
