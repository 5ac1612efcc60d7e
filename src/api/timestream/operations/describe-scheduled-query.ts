/** DescribeScheduledQuery: the definition of a scheduled query, and how its last runs ended. */
import { arnResource } from '../../../base/caller.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { renderDescribed, SCHEDULED_QUERY_ARN } from '../shapes/scheduled-query.ts';
import { readRequest } from '../shapes/shape.ts';

const REQUEST = { ScheduledQueryArn: SCHEDULED_QUERY_ARN };

export function describeScheduledQuery({ catalog, clock }: Needs<'catalog' | 'clock'>): Handler {
  return async (body, context) => {
    const { ScheduledQueryArn } = readRequest(body, REQUEST);
    context.caller.require('timestream:DescribeScheduledQuery', arnResource(ScheduledQueryArn));
    const query = catalog.forAccount(context.accountId).scheduledQuery(ScheduledQueryArn);
    const telling = { ...context, nowMs: clock.nowMs() };
    return stringifyExact({ ScheduledQuery: renderDescribed(query, telling) });
  };
}
