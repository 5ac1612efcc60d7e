/**
 * DeleteSavedView (not in Timestream): deletes a saved console query or dashboard, if it exists.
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
