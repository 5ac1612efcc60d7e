/**
 * ListRejections, which Timestream does not have: how many records were rejected since the start of
 * the server, and why the last one was. Without a table, it lists all destinations that the caller
 * may describe. Each member of a cluster has rows of its own.
 */
import { type Caller, isAdministrator, tableResource } from '../../../base/caller.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Rejections } from '../../../ingest/api.ts';
import type { Handler, Needs } from '../operation.ts';
import { epochSeconds } from '../shapes/epoch-seconds.ts';
import { NAME } from '../shapes/names.ts';
import { readRequest, text } from '../shapes/shape.ts';

const REQUEST = { DatabaseName: NAME, TableName: NAME };
const SCOPE = { DatabaseName: text({}), TableName: text({}) };

export function listRejections({ catalog, ingest }: Needs<'catalog' | 'ingest'>): Handler {
  return async (body, { accountId, caller }) => {
    const scope = readRequest(body, SCOPE);
    if ((scope.DatabaseName ?? scope.TableName) === undefined) {
      const all = ingest.rejections.ofAccount(accountId).filter((each) => maySee(caller, each));
      const Rows = all.map((each) => ({
        DatabaseName: each.database,
        TableName: each.table,
        ...rowOf(each),
      }));
      return stringifyExact({ Rows });
    }
    const { DatabaseName: database, TableName: table } = readRequest(body, REQUEST);
    caller.require('timestream:DescribeTable', tableResource({ database, table }));
    catalog.forAccount(accountId).table({ database, table });
    const found = ingest.rejections.of({ accountId, database, table });
    return stringifyExact({ Rows: [found ? rowOf(found) : { Records: 0 }] });
  };
}

function rowOf({ records, reason, atMs }: Rejections) {
  return { Records: records, Reason: reason, Time: epochSeconds(atMs) };
}

/** A line that could not be parsed may have been meant for any table. */
function maySee(caller: Caller, { database, table }: Rejections): boolean {
  if (table === undefined) return isAdministrator(caller);
  try {
    caller.require('timestream:DescribeTable', tableResource({ database, table }));
    return true;
  } catch {
    return false;
  }
}
