/** ExecuteScheduledQuery: starts a scheduled query now, and returns without waiting for the run. */
import { arnResource } from '../../../base/caller.ts';
import type { Handler, Needs } from '../operation.ts';
import { SCHEDULED_QUERY_ARN } from '../shapes/scheduled-query.ts';
import { readRequest, required, timestamp } from '../shapes/shape.ts';

const REQUEST = { ScheduledQueryArn: SCHEDULED_QUERY_ARN, InvocationTime: required(timestamp) };

export function executeScheduledQuery({
  catalog,
  schedules,
}: Needs<'catalog' | 'schedules'>): Handler {
  return async (body, { accountId, caller }) => {
    const { ScheduledQueryArn, InvocationTime } = readRequest(body, REQUEST);
    caller.require('timestream:ExecuteScheduledQuery', arnResource(ScheduledQueryArn));
    const query = catalog.forAccount(accountId).scheduledQuery(ScheduledQueryArn);
    schedules.execute(accountId, query, Math.round(InvocationTime * 1000));
    return '{}';
  };
}
