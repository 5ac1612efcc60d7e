/** DeleteScheduledQuery: the query does not run again; the rows that it has written stay. */
import { arnResource } from '../../../base/caller.ts';
import type { Handler, Needs } from '../operation.ts';
import { SCHEDULED_QUERY_ARN } from '../shapes/scheduled-query.ts';
import { readRequest } from '../shapes/shape.ts';

const REQUEST = { ScheduledQueryArn: SCHEDULED_QUERY_ARN };

export function deleteScheduledQuery({
  catalog,
  notifications,
}: Needs<'catalog' | 'notifications'>): Handler {
  return async (body, context) => {
    const { ScheduledQueryArn } = readRequest(body, REQUEST);
    context.caller.require('timestream:DeleteScheduledQuery', arnResource(ScheduledQueryArn));
    const own = catalog.forAccount(context.accountId);
    const query = own.scheduledQuery(ScheduledQueryArn);
    await own.deleteScheduledQuery(query.id);
    notifications.notify(query, { type: 'SCHEDULED_QUERY_DELETED' }, context);
    return '{}';
  };
}
