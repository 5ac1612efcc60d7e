/**
 * The operations by which `tessera backup restore --table` sends a table of a backup to a running
 * server (backup/restore/table-upload.ts). Timestream does not have them. They bypass the checks of
 * WriteRecords, so only an administrator of the account may call them.
 */
import type { TableId, TileId } from '../../../base/brand.ts';
import { isAdministrator } from '../../../base/caller.ts';
import { ServiceError, validation } from '../../../base/errors.ts';
import { SCALAR_TYPES } from '../../../catalog/api.ts';
import type { Handler, Needs, RequestContext } from '../operation.ts';
import { requireReports } from '../require-reports.ts';
import { NAME } from '../shapes/names.ts';
import { choice, integer, list, readRequest, required, structure, text } from '../shapes/shape.ts';
import { TABLE_PROPERTIES, tablePropertiesFrom } from '../shapes/table.ts';
import { TAGS, tagsFrom } from '../shapes/tag.ts';

type Deps = Needs<'catalog' | 'tableRestores'>;

const COUNT = required(integer({ min: 0 }));
const RESTORE = { RestoreId: COUNT };
const CREATE = {
  DatabaseName: NAME,
  TableName: NAME,
  Tags: TAGS,
  ...TABLE_PROPERTIES,
  /** A TableDefinition as JSON. */
  Definition: required(text()),
};
const MEASURE = structure({
  Name: required(text({ min: 1 })),
  Type: required(choice([...SCALAR_TYPES, 'multi'])),
  Dimensions: required(list(text())),
});
const CHUNK = {
  ...RESTORE,
  Tile: COUNT,
  Position: COUNT,
  Chunk: COUNT,
  /** This and the following members come with the last chunk of a file. */
  Object: text(),
  DeletedMs: integer({ min: 0 }),
  MutationId: text({ max: 256 }),
};

const LINE_FEED = 0x0a;

export function createTableRestore(deps: Deps): Handler {
  return async (body, context) => {
    const account = accountOf(deps, context);
    const { DatabaseName, TableName, Tags, Definition, ...properties } = readRequest(body, CREATE);
    const settings = tablePropertiesFrom(properties);
    requireReports(context.caller, settings.magneticWrites?.rejectedDataLocation?.s3);
    deps.tableRestores.requireSupport();
    const { id } = await account.stageTable({
      database: DatabaseName,
      table: TableName,
      ...settings,
      tags: tagsFrom(Tags ?? []),
      definition: parseDefinition(Definition),
    });
    const [first] = account.state.tiles.resident(id);
    return JSON.stringify({ RestoreId: id, FirstTile: first?.id });
  };
}

/** Adds measure names, which together may be too large for one request. */
export function updateTableRestore(deps: Deps): Handler {
  return async (body, context) => {
    const account = accountOf(deps, context);
    const request = readRequest(body, { ...RESTORE, Measures: required(list(MEASURE)) });
    const { id } = await deps.tableRestores.table(account, request.RestoreId as TableId);
    const measures = request.Measures.map(({ Name, Type, Dimensions }) => {
      return { name: Name, type: Type, dimensions: Dimensions };
    });
    const { kind } = await deps.catalog.extendSchema(id, { measures, attributes: [] });
    if (kind !== 'extended') throw validation('The measures do not fit the table.');
    return '{}';
  };
}

/** The body is a line of JSON, followed by the bytes of the chunk. */
export function uploadRestoredChunk(deps: Deps): Handler {
  return async (body, context) => {
    const account = accountOf(deps, context);
    const end = body.indexOf(LINE_FEED);
    if (end < 0) throw validation('The request lacks the line break after its first line.');
    const request = readRequest(body.subarray(0, end), CHUNK);
    const chunk = {
      table: request.RestoreId as TableId,
      tile: request.Tile as TileId,
      position: request.Position,
      ordinal: request.Chunk,
      // The store may keep the bytes, but the body's memory is reused after the response.
      bytes: Uint8Array.from(body.subarray(end + 1)),
    };
    const { Object: description, DeletedMs: atMs, MutationId: mutationId } = request;
    const deleted = atMs === undefined ? undefined : { atMs, ...(mutationId && { mutationId }) };
    const last = description === undefined ? undefined : { description, deleted };
    await deps.tableRestores.receive(account, chunk, last);
    return '{}';
  };
}

export function completeTableRestore(deps: Deps): Handler {
  return async (body, context) => {
    const account = accountOf(deps, context);
    await account.publishTable(readRequest(body, RESTORE).RestoreId as TableId);
    return '{}';
  };
}

export function deleteTableRestore(deps: Deps): Handler {
  return async (body, context) => {
    const account = accountOf(deps, context);
    const { RestoreId } = readRequest(body, RESTORE);
    await account.removeDroppedTable(
      (await deps.tableRestores.table(account, RestoreId as TableId)).id,
    );
    return '{}';
  };
}

function accountOf({ catalog }: Deps, { caller, accountId }: RequestContext) {
  if (isAdministrator(caller)) return catalog.forAccount(accountId);
  const message = 'Only an administrator of the account can restore a table.';
  throw new ServiceError('AccessDeniedException', message);
}

function parseDefinition(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    throw validation('The definition of the table is not JSON.');
  }
}
