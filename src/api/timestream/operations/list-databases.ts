/** ListDatabases: the databases in the order of their names, page by page. */
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { renderDatabase } from '../shapes/database.ts';
import { PAGE, pageRequest } from '../shapes/names.ts';
import { readRequest } from '../shapes/shape.ts';

export function listDatabases({ catalog }: Needs<'catalog'>): Handler {
  return async (body, context) => {
    context.caller.require('timestream:ListDatabases', '*');
    const page = catalog
      .forAccount(context.accountId)
      .listDatabases(pageRequest(readRequest(body, PAGE)));
    return stringifyExact({
      Databases: page.items.map((database) => renderDatabase(database, context)),
      NextToken: page.token,
    });
  };
}
