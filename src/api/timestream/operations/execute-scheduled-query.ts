/** ExecuteScheduledQuery: starts a scheduled query now, and returns without waiting for the run. */
import { arnResource, tableResource } from '../../../base/caller.ts';
import type { Handler, Needs } from '../operation.ts';
import { SCHEDULED_QUERY_ARN } from '../shapes/scheduled-query.ts';
import { flag, readRequest, required, timestamp } from '../shapes/shape.ts';

const REQUEST = {
  ScheduledQueryArn: SCHEDULED_QUERY_ARN,
  InvocationTime: required(timestamp),
  /** Timestream lacks this member. With it, old results need no magnetic store writes. */
  IsHistory: flag,
};

export function executeScheduledQuery({
  catalog,
  schedules,
}: Needs<'catalog' | 'schedules'>): Handler {
  return async (body, { accountId, caller }) => {
    const {
      ScheduledQueryArn,
      InvocationTime,
      IsHistory: isHistory = false,
    } = readRequest(body, REQUEST);
    caller.require('timestream:ExecuteScheduledQuery', arnResource(ScheduledQueryArn));
    const query = catalog.forAccount(accountId).scheduledQuery(ScheduledQueryArn);
    const { databaseName: database = '', tableName: table = '' } =
      query.definition.targetConfiguration?.timestreamConfiguration ?? {};
    if (isHistory)
      caller.require('timestream:CreateBatchLoadTask', tableResource({ database, table }));
    schedules.execute(accountId, query, Math.round(InvocationTime * 1000), isHistory);
    return '{}';
  };
}
