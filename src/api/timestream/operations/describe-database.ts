/** DescribeDatabase: a database, with the number of its tables. */
import { databaseResource } from '../../../base/caller.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { renderDatabase } from '../shapes/database.ts';
import { NAME } from '../shapes/names.ts';
import { readRequest } from '../shapes/shape.ts';

const REQUEST = { DatabaseName: NAME };

export function describeDatabase({ catalog }: Needs<'catalog'>): Handler {
  return async (body, context) => {
    const { DatabaseName } = readRequest(body, REQUEST);
    context.caller.require('timestream:DescribeDatabase', databaseResource(DatabaseName));
    const database = catalog.forAccount(context.accountId).database(DatabaseName);
    return stringifyExact({ Database: renderDatabase(database, context) });
  };
}
