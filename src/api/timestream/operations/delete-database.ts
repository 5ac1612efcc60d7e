/** DeleteDatabase: fails while the database has tables. */
import { databaseResource } from '../../../base/caller.ts';
import type { Handler, Needs } from '../operation.ts';
import { NAME } from '../shapes/names.ts';
import { readRequest } from '../shapes/shape.ts';

const REQUEST = { DatabaseName: NAME };

export function deleteDatabase({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    const { DatabaseName } = readRequest(body, REQUEST);
    caller.require('timestream:DeleteDatabase', databaseResource(DatabaseName));
    await catalog.forAccount(accountId).deleteDatabase(DatabaseName);
    return '{}';
  };
}
