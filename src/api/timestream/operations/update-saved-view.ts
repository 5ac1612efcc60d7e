/**
 * UpdateSavedView (not in Timestream): saves a console query or dashboard for the account,
 * replacing any with the same name.
 */
import type { Handler, Needs } from '../operation.ts';
import { SAVED_VIEW } from '../shapes/saved-view.ts';
import { readRequest, required, text } from '../shapes/shape.ts';

const REQUEST = { ...SAVED_VIEW, Content: required(text()) };

export function updateSavedView({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    caller.require('timestream:UpdateAccountSettings', '*');
    const { Kind: kind, Name: name, Content: content } = readRequest(body, REQUEST);
    await catalog.forAccount(accountId).saveView({ kind, name, content });
    return '{}';
  };
}
