/** DeleteTable: deletes the table with all its rows. */
import { tableResource } from '../../../base/caller.ts';
import type { Handler, Needs } from '../operation.ts';
import { NAME } from '../shapes/names.ts';
import { readRequest } from '../shapes/shape.ts';

const REQUEST = { DatabaseName: NAME, TableName: NAME };

export function deleteTable({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    const { DatabaseName: database, TableName: table } = readRequest(body, REQUEST);
    caller.require('timestream:DeleteTable', tableResource({ database, table }));
    await catalog.forAccount(accountId).deleteTable({ database, table });
    return '{}';
  };
}
