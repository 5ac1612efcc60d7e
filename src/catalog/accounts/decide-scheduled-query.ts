/** Validates requests on scheduled queries and builds their operations (decide-database.ts). */

import { ServiceError, validation } from '../../base/errors.ts';
import { SCHEDULED_QUERIES_MAX } from '../../base/limits/catalog.ts';
import { RECORDED_MESSAGE_CHARS_MAX } from '../../base/limits/substrate.ts';
import { nextRun, parseSchedule } from '../../base/time/schedule.ts';
import type { CreateScheduledQuery, FinishedRun } from '../catalog.ts';
import type { AccountState } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import { checkTags } from '../tables/tags.ts';
import type { ScheduledQueryEntry } from './scheduled-query.ts';

export function findScheduledQuery(
  state: AccountState,
  name: string,
): ScheduledQueryEntry | undefined {
  for (const query of state.scheduledQueries.values()) {
    if (query.definition.name === name) return query;
  }
  return undefined;
}

/** `digits` are sixteen hexadecimal digits for the query's id. */
export function decideCreateScheduledQuery(
  state: AccountState,
  { definition, tags = [], clientToken, creator }: CreateScheduledQuery,
  generated: { readonly digits: string; readonly atMs: number },
): Decision {
  const { name, scheduleConfiguration } = definition;
  const { scheduleExpression } = scheduleConfiguration;
  const schedule = parseSchedule(scheduleExpression);
  if (schedule === undefined) {
    return validation(
      `The schedule ${JSON.stringify(scheduleExpression)} is not valid. Write rate(5 minutes) or ` +
        'cron(minutes hours day-of-month month day-of-week year).',
    );
  }
  if (nextRun(schedule, { afterMs: generated.atMs, createdMs: generated.atMs }) === undefined) {
    return validation(`The schedule ${JSON.stringify(scheduleExpression)} has no run to come.`);
  }
  const error = checkTags(new Map(), tags);
  if (error !== undefined) return error;
  const earlier = findScheduledQuery(state, name);
  if (earlier !== undefined) {
    // A client that got no response retries with the same token.
    if (clientToken !== undefined && earlier.clientToken === clientToken) return undefined;
    const message = `A scheduled query with the name ${name} already exists.`;
    return new ServiceError('ConflictException', message);
  }
  if (state.scheduledQueries.size >= SCHEDULED_QUERIES_MAX) {
    return new ServiceError(
      'ServiceQuotaExceededException',
      `The account has ${state.scheduledQueries.size} scheduled queries, the most it can have.`,
    );
  }
  return {
    kind: 'scheduled-query-created',
    id: `${name}-${generated.digits}`,
    definition,
    tags,
    ...(clientToken !== undefined && { clientToken }),
    ...(creator !== undefined && { creator }),
    atMs: generated.atMs,
  };
}

/** This function and the ones below do nothing if the query was deleted in the meantime. */
export function decideSwitchScheduledQuery(
  state: AccountState,
  id: string,
  change: { readonly isEnabled: boolean; readonly atMs: number },
): Decision {
  const query = state.scheduledQueries.get(id);
  if (query === undefined || query.isEnabled === change.isEnabled) return undefined;
  return { kind: 'scheduled-query-switched', id, ...change };
}

export function decideDeleteScheduledQuery(state: AccountState, id: string): Decision {
  if (!state.scheduledQueries.has(id)) return undefined;
  return { kind: 'scheduled-query-deleted', id };
}

/**
 * `scheduledMs` is the query's value when the run began. A scheduled run that another process has
 * recorded since then is not recorded again.
 */
export function decideScheduledRun(
  state: AccountState,
  id: string,
  { scheduledMs, ...run }: FinishedRun,
): Decision {
  const query = state.scheduledQueries.get(id);
  if (query === undefined) return undefined;
  const isRecorded = query.scheduledMs !== scheduledMs && query.scheduledMs >= run.run.invocationMs;
  if (isRecorded && run.run.runStatus.startsWith('AUTO')) return undefined;
  const failureReason = run.run.failureReason?.slice(0, RECORDED_MESSAGE_CHARS_MAX);
  const recorded = { ...run.run, ...(failureReason !== undefined && { failureReason }) };
  return { kind: 'scheduled-query-ran', id, ...run, run: recorded };
}
