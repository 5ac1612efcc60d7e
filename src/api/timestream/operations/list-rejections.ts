/**
 * ListRejections, which Timestream does not have: how many records of a table were rejected since
 * the start of the server, and why the last one was. Each member of a cluster has a row of its own.
 */
import { tableResource } from '../../../base/caller.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { epochSeconds } from '../shapes/epoch-seconds.ts';
import { NAME } from '../shapes/names.ts';
import { readRequest } from '../shapes/shape.ts';

const REQUEST = { DatabaseName: NAME, TableName: NAME };

export function listRejections({ catalog, ingest }: Needs<'catalog' | 'ingest'>): Handler {
  return async (body, { accountId, caller }) => {
    const { DatabaseName: database, TableName: table } = readRequest(body, REQUEST);
    caller.require('timestream:DescribeTable', tableResource({ database, table }));
    const { id } = catalog.forAccount(accountId).table({ database, table });
    const { records, latest } = ingest.rejectionsOf(id);
    const last = latest && { Reason: latest.reason, Time: epochSeconds(latest.atMs) };
    return stringifyExact({ Rows: [{ Records: records, ...last }] });
  };
}
