/** UpdateScheduledQuery: turns the schedule on or off, which is all that can change. */
import { arnResource } from '../../../base/caller.ts';
import type { Handler, Needs } from '../operation.ts';
import { SCHEDULED_QUERY_ARN } from '../shapes/scheduled-query.ts';
import { choice, readRequest, required } from '../shapes/shape.ts';

const REQUEST = {
  ScheduledQueryArn: SCHEDULED_QUERY_ARN,
  State: required(choice(['ENABLED', 'DISABLED'])),
};

export function updateScheduledQuery({
  catalog,
  notifications,
}: Needs<'catalog' | 'notifications'>): Handler {
  return async (body, context) => {
    const { ScheduledQueryArn, State } = readRequest(body, REQUEST);
    context.caller.require('timestream:UpdateScheduledQuery', arnResource(ScheduledQueryArn));
    const own = catalog.forAccount(context.accountId);
    const query = own.scheduledQuery(ScheduledQueryArn);
    const isEnabled = State === 'ENABLED';
    await own.switchScheduledQuery(query.id, isEnabled);
    if (query.isEnabled !== isEnabled) {
      notifications.notify(query, { type: 'SCHEDULED_QUERY_UPDATED', state: State }, context);
    }
    return '{}';
  };
}
