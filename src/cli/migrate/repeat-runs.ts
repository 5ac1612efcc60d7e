/**
 * Repeats the runs of scheduled queries that have missed rows (missed-runs.ts), and in a cut-over
 * enables the queries afterwards. A repeated run replaces its earlier results.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  ExecuteScheduledQueryCommand,
  type ScheduledQueryDescription,
  UpdateScheduledQueryCommand,
} from '@aws-sdk/client-timestream-query';
import { MIGRATION_RUN_WAIT_MS_MAX } from '../../base/limits/migration.ts';
import { replaceBody } from '../replace-body.ts';
import { numberText, Progress } from '../transfer/progress.ts';
import type { Remarks } from '../transfer/verdict.ts';
import { describeQuery, type QueryPair } from './copy-schedules.ts';
import { type InputTimes, type Moment, repeatedRange, runsBetween } from './missed-runs.ts';
import { retrying, type Side } from './sides.ts';

interface Repetition {
  readonly pair: QueryPair;
  /** Its runs up to this time are done. */
  doneMs: number;
}

export interface RepeatOptions extends Moment {
  readonly inputsOf: (query: ScheduledQueryDescription) => readonly InputTimes[];
  /** Whether the query writes to an append-only table, where a repeated run would add duplicates. */
  readonly appends: (query: ScheduledQueryDescription) => boolean;
  readonly remarks: Remarks;
}

const POLL_MS = { first: 10, max: 1000 };

/** Resolves with the queries that it has enabled. */
export async function repeatRuns(
  target: Side,
  pairs: readonly QueryPair[],
  options: RepeatOptions,
): Promise<readonly QueryPair[]> {
  const { isCutOver, inputsOf, appends, remarks } = options;
  const repetitions: Repetition[] = [];
  for (const pair of pairs) {
    const { Name, State } = pair.source;
    if (State === 'DISABLED' && pair.target.State === 'DISABLED') continue;
    if (appends(pair.source)) {
      const text = `Runs of ${Name} are not repeated, because its table is append-only.`;
      if (pair.target.State === 'ENABLED') remarks.notes.push(text);
      else if (isCutOver) remarks.problems.push(`${text} Enable it with UpdateScheduledQuery.`);
      continue;
    }
    const { afterMs, isCutShort } = repeatedRange(pair, inputsOf(pair.source), options);
    repetitions.push({ pair, doneMs: afterMs });
    if (!isCutShort) continue;
    const [time, cause] = [new Date(afterMs).toISOString(), 'too many of their rows have expired'];
    remarks.notes.push(
      `Results of ${Name} before ${time} may lack rows. They are not computed again: ${cause}.`,
    );
  }
  const disabled = repetitions.filter(({ pair }) => isCutOver && pair.target.State === 'DISABLED');
  let runs = 0;
  /** Resolves with whether all runs have succeeded. */
  const catchUp = async (which: readonly Repetition[]): Promise<boolean> => {
    const untilMs = await target.nowMs();
    // One query may read the results of another.
    const due = which
      .flatMap((each) =>
        runsBetween(each.pair, each.doneMs, untilMs).map((atMs) => ({ each, atMs })),
      )
      .sort((a, b) => a.atMs - b.atMs);
    const progress = new Progress('repeating scheduled queries', due.length);
    try {
      for (const { each, atMs } of due) {
        const failure = await run(target, each.pair.target.Arn, atMs);
        if (failure !== undefined) {
          const [name, time] = [each.pair.target.Name, new Date(atMs).toISOString()];
          remarks.problems.push(`Scheduled query ${name} has failed for ${time}: ${failure}`);
          return false;
        }
        each.doneMs = atMs;
        runs++;
        progress.add({ bytes: 1 });
      }
    } finally {
      progress.end();
    }
    return true;
  };
  // Further runs become due while a round lasts, up to the moment at which a query is enabled.
  const isCaughtUp = (await catchUp(repetitions)) && (await catchUp(disabled));
  if (isCaughtUp) {
    for (const { pair } of disabled) {
      const enabling = { ScheduledQueryArn: pair.target.Arn, State: 'ENABLED' } as const;
      await target.query.send(new UpdateScheduledQueryCommand(enabling));
    }
    if (disabled.length > 0)
      remarks.notes.push(`${disabled.length} scheduled queries are enabled.`);
    await catchUp(disabled);
  }
  if (runs > 0) remarks.notes.push(`${numberText(runs)} runs of scheduled queries are repeated.`);
  return isCaughtUp ? disabled.map(({ pair }) => pair) : [];
}

/** Waits for the end of a run. Resolves with the reason if it has failed. */
async function run(
  target: Side,
  Arn: string | undefined,
  atMs: number,
): Promise<string | undefined> {
  const lastRun = async () => (await retrying(() => describeQuery(target, Arn))).LastRunSummary;
  const before = (await lastRun())?.TriggerTime?.getTime();
  // The SDK does not know the member IsHistory.
  const body = JSON.stringify({
    ScheduledQueryArn: Arn,
    InvocationTime: atMs / 1000,
    IsHistory: true,
  });
  await retrying(() => {
    const command = new ExecuteScheduledQueryCommand({
      ScheduledQueryArn: Arn,
      InvocationTime: new Date(atMs),
    });
    replaceBody(command, Buffer.from(body));
    return target.query.send(command);
  });
  const untilMs = performance.now() + MIGRATION_RUN_WAIT_MS_MAX;
  for (let waitMs = POLL_MS.first; performance.now() < untilMs;) {
    await sleep(waitMs);
    waitMs = Math.min(POLL_MS.max, 2 * waitMs);
    const last = await lastRun();
    if (last === undefined || last.TriggerTime?.getTime() === before) continue;
    // A scheduled run that has ended since hides the outcome, so the run is made once more.
    if (last.RunStatus?.startsWith('AUTO')) return await run(target, Arn, atMs);
    if (Math.abs(last.InvocationTime!.getTime() - atMs) >= 1000) continue;
    return last.RunStatus?.endsWith('SUCCESS') ? undefined : (last.FailureReason ?? last.RunStatus);
  }
  return 'The run has not ended.';
}
