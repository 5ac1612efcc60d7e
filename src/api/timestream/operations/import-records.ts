/**
 * ListImports and RecordImports, which Timestream does not have. With them, an import finds out
 * which rows of its files a table has appended before (base/rows/import-records.ts).
 */
import { tableResource } from '../../../base/caller.ts';
import { validation } from '../../../base/errors.ts';
import { decideImports } from '../../../catalog/api.ts';
import type { Handler, Needs, RequestContext } from '../operation.ts';
import { BEGUN_IMPORTS, IMPORT_PROGRESS } from '../shapes/import-record.ts';
import { NAME } from '../shapes/names.ts';
import { readRequest } from '../shapes/shape.ts';
import { writableTable } from '../writable-table.ts';

const TABLE = { DatabaseName: NAME, TableName: NAME };
const RECORD = { ...TABLE, Begun: BEGUN_IMPORTS, Progress: IMPORT_PROGRESS };

export function listImports(deps: Needs<'catalog'>): Handler {
  return async (body, context) => {
    const { imports = [], schema } = await tableOf(deps, readRequest(body, TABLE), context);
    return JSON.stringify({
      IsAppendOnly: schema.kind.keepsEqualRows,
      ...(deps.catalog.compatibility.allows('import-records') && { Imports: imports }),
    });
  };
}

export function recordImports(deps: Needs<'catalog' | 'clock'>): Handler {
  const { catalog, clock } = deps;
  return async (body, context) => {
    const { Begun = [], Progress: progress = [], ...name } = readRequest(body, RECORD);
    const { id } = await tableOf(deps, name, context);
    catalog.compatibility.require('import-records');
    if (Begun.some(({ replaces }) => replaces))
      throw validation('Files are replaced by a LoadColumns stream, which records them itself.');
    await catalog.commit(({ tables }) => {
      const table = tables.get(id);
      const begun = table && decideImports(table, Begun);
      return begun && { kind: 'imports-recorded', table: id, begun, progress, atMs: clock.nowMs() };
    });
    return '{}';
  };
}

async function tableOf(
  { catalog }: Needs<'catalog'>,
  request: { readonly DatabaseName: string; readonly TableName: string },
  { caller, accountId }: RequestContext,
) {
  const name = { database: request.DatabaseName, table: request.TableName };
  caller.require('timestream:WriteRecords', tableResource(name));
  // The last import may have gone to another member.
  await catalog.catchUp();
  return writableTable(catalog.forAccount(accountId), name);
}
