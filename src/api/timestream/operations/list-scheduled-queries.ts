/** ListScheduledQueries: the scheduled queries, page by page, without their statements. */
import { SCHEDULED_QUERIES_PAGE_MAX } from '../../../base/limits/catalog.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { pageRequest } from '../shapes/names.ts';
import { renderListed } from '../shapes/scheduled-query.ts';
import { integer, readRequest, text } from '../shapes/shape.ts';

const REQUEST = {
  NextToken: text(),
  MaxResults: integer({ min: 1, max: SCHEDULED_QUERIES_PAGE_MAX }),
};

export function listScheduledQueries({ catalog, clock }: Needs<'catalog' | 'clock'>): Handler {
  return async (body, context) => {
    context.caller.require('timestream:ListScheduledQueries', '*');
    const { items, token } = catalog
      .forAccount(context.accountId)
      .listScheduledQueries(pageRequest(readRequest(body, REQUEST)));
    const telling = { ...context, nowMs: clock.nowMs() };
    return stringifyExact({
      ScheduledQueries: items.map((query) => renderListed(query, telling)),
      NextToken: token,
    });
  };
}
