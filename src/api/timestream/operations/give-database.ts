/**
 * GiveDatabase (not in Timestream): transfers a database and its tables to another account in the
 * same cell. No rows are moved.
 */
import { isAdministrator } from '../../../base/caller.ts';
import { ServiceError } from '../../../base/errors.ts';
import type { Handler, Needs } from '../operation.ts';
import { NAME } from '../shapes/names.ts';
import { readRequest, required, text } from '../shapes/shape.ts';

const REQUEST = { DatabaseName: NAME, AccountId: required(text({ pattern: '[0-9]{12}' })) };

export function giveDatabase({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    const { DatabaseName, AccountId } = readRequest(body, REQUEST);
    if (!isAdministrator(caller)) {
      const message = 'Only who may do everything in the account can give a database away.';
      throw new ServiceError('AccessDeniedException', message);
    }
    await catalog.forAccount(accountId).giveDatabase(DatabaseName, AccountId);
    return '{}';
  };
}
