/**
 * ListSavedViews, which Timestream does not have: the queries and dashboards that the console keeps
 * for the account.
 */
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { epochSeconds } from '../shapes/epoch-seconds.ts';
import { readRequest } from '../shapes/shape.ts';

export function listSavedViews({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    caller.require('timestream:DescribeAccountSettings', '*');
    readRequest(body, {});
    const { views = [] } = catalog.forAccount(accountId).state.settings;
    return stringifyExact({
      Views: views.map(({ kind, name, content, changedMs }) => ({
        Kind: kind,
        Name: name,
        Content: content,
        ChangedTime: epochSeconds(changedMs),
      })),
    });
  };
}
