/**
 * The last step of a migration: hands the scheduled queries over to the target. Their results up to
 * now have been copied like any rows. But the source has computed the latest ones without the rows
 * of applications that had switched already, so those runs are repeated here:
 *
 *     first row that only                the source's
 *     the target has                     last run         now
 *     ─────┬───────●───────●───────●───────●───────●──────┬───────○───────○──►
 *          └──────── run by this step, in order ──────────┘       enabled
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  ExecuteScheduledQueryCommand,
  type ScheduledQueryDescription,
  UpdateScheduledQueryCommand,
} from '@aws-sdk/client-timestream-query';
import { MIGRATION_RUN_WAIT_MS_MAX } from '../../base/limits/migration.ts';
import { nextRun, parseSchedule } from '../../base/time/schedule.ts';
import { numberText, Progress } from '../transfer/progress.ts';
import type { Remarks } from '../transfer/verdict.ts';
import { describeQuery, type QueryPair } from './copy-schedules.ts';
import { retrying, type Side } from './sides.ts';

interface Handover {
  readonly query: ScheduledQueryDescription;
  /** Its runs up to this time are done. */
  doneMs: number;
}

const POLL_MS = { first: 10, max: 1000 };

/**
 * `divergedMs` is the time of the first row that only the target has. Nothing is enabled if a run
 * fails. Repeating this step repeats the runs, which replace their earlier results.
 */
export async function cutOver(
  target: Side,
  pairs: readonly QueryPair[],
  { divergedMs, remarks }: { readonly divergedMs: number; readonly remarks: Remarks },
): Promise<void> {
  for (const { source } of pairs.filter(
    (pair) => pair.source.State === 'DISABLED' && pair.target.State === 'DISABLED',
  ))
    remarks.notes.push(`Scheduled query ${source.Name} stays disabled, as it is in the source.`);
  const waiting = pairs
    .filter((pair) => pair.source.State === 'ENABLED' && pair.target.State === 'DISABLED')
    .map(({ source, target: query }): Handover => {
      // The source may not have ended its last run when the results were copied.
      const lastMs = (source.PreviousInvocationTime ?? source.CreationTime)!.getTime() - 1;
      // A row with an older time has been written late, and the runs of that time did not have it.
      const sinceMs = Math.max(divergedMs, query.CreationTime!.getTime());
      return { query, doneMs: Math.min(lastMs, sinceMs) };
    });
  let runs = 0;
  /** Resolves with the number of runs that were due, or with undefined if one has failed. */
  const catchUp = async (untilMs: number): Promise<number | undefined> => {
    const due = dueRuns(waiting, untilMs);
    const progress = new Progress('running scheduled queries', due.length);
    try {
      for (const { handover, atMs } of due) {
        const failure = await run(target, handover.query, atMs);
        if (failure !== undefined) {
          const time = new Date(atMs).toISOString();
          remarks.problems.push(
            `Scheduled query ${handover.query.Name} has failed for ${time}: ${failure}`,
          );
          return undefined;
        }
        handover.doneMs = atMs;
        progress.add({ bytes: 1 });
      }
    } finally {
      progress.end();
    }
    runs += due.length;
    return due.length;
  };
  if (waiting.length === 0) return;
  if ((await catchUp(await nowMs(target))) === undefined) return;
  // The first round may have taken long. After a second, few runs can fall before the enabling.
  if ((await catchUp(await nowMs(target))) === undefined) return;
  for (const { query } of waiting)
    await target.query.send(
      new UpdateScheduledQueryCommand({ ScheduledQueryArn: query.Arn, State: 'ENABLED' }),
    );
  await catchUp(await nowMs(target));
  remarks.notes.push(
    `${waiting.length} scheduled queries are enabled, after ${numberText(runs)} missed runs.`,
  );
}

/**
 * Returns the runs of all queries in the order of their times, as one may read another's results.
 */
function dueRuns(waiting: readonly Handover[], untilMs: number) {
  const due = waiting.flatMap((handover) => {
    const { QueryString = '', ScheduleConfiguration, CreationTime } = handover.query;
    const schedule = parseSchedule(ScheduleConfiguration!.ScheduleExpression!)!;
    let createdMs = CreationTime!.getTime();
    // A rate counts from the creation of the copy, and is continued backwards from there.
    if (schedule.kind === 'rate' && handover.doneMs < createdMs)
      createdMs -= Math.ceil((createdMs - handover.doneMs) / schedule.periodMs) * schedule.periodMs;
    const next = (afterMs: number) => nextRun(schedule, { afterMs, createdMs }) ?? Infinity;
    const times: number[] = [];
    for (let atMs = next(handover.doneMs); atMs <= untilMs; atMs = next(atMs)) times.push(atMs);
    // Without this parameter, all runs would compute the same.
    const needed = /@scheduled_runtime/i.test(QueryString) ? times : times.slice(-1);
    return needed.map((atMs) => ({ handover, atMs }));
  });
  return due.sort((a, b) => a.atMs - b.atMs);
}

/** Waits for the end of a run. Resolves with the reason if it has failed. */
async function run(target: Side, { Arn }: ScheduledQueryDescription, atMs: number) {
  const lastRun = async () => (await retrying(() => describeQuery(target, Arn))).LastRunSummary;
  const before = (await lastRun())?.TriggerTime?.getTime();
  const command = { ScheduledQueryArn: Arn, InvocationTime: new Date(atMs) };
  await retrying(() => target.query.send(new ExecuteScheduledQueryCommand(command)));
  const untilMs = performance.now() + MIGRATION_RUN_WAIT_MS_MAX;
  for (
    let waitMs = POLL_MS.first;
    performance.now() < untilMs;
    waitMs = Math.min(POLL_MS.max, 2 * waitMs)
  ) {
    await sleep(waitMs);
    const last = await lastRun();
    const isOwn = Math.abs((last?.InvocationTime?.getTime() ?? 0) - atMs) < 1000;
    if (last === undefined || !isOwn || last.TriggerTime?.getTime() === before) continue;
    return last.RunStatus?.endsWith('SUCCESS') ? undefined : (last.FailureReason ?? last.RunStatus);
  }
  return 'The run has not ended.';
}

async function nowMs(target: Side): Promise<number> {
  return Number((await target.rows('SELECT to_milliseconds(now())'))[0]![0]);
}
