/** DescribeAccountSettings: the account's query settings. */
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { renderAccountSettings } from '../shapes/account-settings.ts';
import { readRequest } from '../shapes/shape.ts';

export function describeAccountSettings({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    caller.require('timestream:DescribeAccountSettings', '*');
    readRequest(body, {});
    return stringifyExact(renderAccountSettings(catalog.forAccount(accountId).state.settings));
  };
}
