/**
 * DeleteSavedView, which Timestream does not have: forgets a query or dashboard of the console.
 * Does nothing if there is none.
 */
import type { Handler, Needs } from '../operation.ts';
import { SAVED_VIEW } from '../shapes/saved-view.ts';
import { readRequest } from '../shapes/shape.ts';

export function deleteSavedView({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    caller.require('timestream:UpdateAccountSettings', '*');
    const { Kind: kind, Name: name } = readRequest(body, SAVED_VIEW);
    await catalog.forAccount(accountId).deleteView({ kind, name });
    return '{}';
  };
}
