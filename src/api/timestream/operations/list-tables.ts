/** ListTables: the tables of one database, or of the whole account, page by page. */
import { databaseResource } from '../../../base/caller.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { PAGE, pageRequest } from '../shapes/names.ts';
import { readRequest, text } from '../shapes/shape.ts';
import { renderTable } from '../shapes/table.ts';

const REQUEST = { DatabaseName: text({ min: 1 }), ...PAGE };

export function listTables({ catalog }: Needs<'catalog'>): Handler {
  return async (body, context) => {
    const { DatabaseName, ...members } = readRequest(body, REQUEST);
    const resource = DatabaseName === undefined ? '*' : databaseResource(DatabaseName);
    context.caller.require('timestream:ListTables', resource);
    const page = catalog
      .forAccount(context.accountId)
      .listTables(DatabaseName, pageRequest(members));
    return stringifyExact({
      Tables: page.items.map((table) => ({
        ...renderTable(table, context),
        // An extension for the console, which offers only the settings that suit a table's kind.
        ...table.schema.kind.toDescription(),
      })),
      NextToken: page.token,
    });
  };
}
