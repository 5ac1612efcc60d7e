/**
 * Sends a table of a backup to a running server: its definition, and its objects byte for byte.
 * The server's side is in api/timestream/operations/table-restore.ts. The table must have no rows in a log.
 */
import type { TileId } from '../../base/brand.ts';
import { forEachLimited } from '../../base/concurrency/for-each-limited.ts';
import { BACKUP_COPIES_AT_ONCE_MAX, RESTORE_CHUNK_BYTES } from '../../base/limits/backup.ts';
import type { TableDefinition, TableEntry } from '../../catalog/api.ts';
import { type Disk, removeIfThere } from '../../host/files/disk.ts';
import type { Random } from '../../host/random.ts';
import {
  cutsOf,
  type DeletedRows,
  type Tile,
  type TileIndex,
  type TileObject,
  tileObjectToJson,
  withBase,
} from '../../tiles/api.ts';
import { stagingPath } from '../archive/object-copies.ts';
import type { CopiedObject } from '../repository/checkpoint.ts';

/** Calls an operation of the server, with retries, and resolves with its response. */
export type CallServer = (operation: string, body: Uint8Array) => Promise<unknown>;

export interface TableUploadOptions {
  readonly table: TableEntry;
  readonly tiles: TileIndex;
  /** The members of a CreateTable request for the new table. */
  readonly createRequest: object;
  readonly call: CallServer;
  /** Copies an object to a new local file. */
  readonly fetch: (object: CopiedObject, path: string) => Promise<void>;
  readonly stagingDir: string;
  readonly disk: Disk;
  readonly random: Random;
  readonly onProgress?: (bytes: number) => void;
}

/** A table that the server has received, but does not show yet. */
export interface UploadedTable {
  complete(): Promise<void>;
  /** Never rejects: the server removes the table by itself, if later. */
  abort(): Promise<void>;
}

/** With up to 256 dimensions each, this many measure names fit into a request. */
const MEASURES_PER_REQUEST = 200;

export async function uploadTable(options: TableUploadOptions): Promise<UploadedTable> {
  const { table, tiles, createRequest, call } = options;
  const Definition = JSON.stringify(definitionOf(table, tiles));
  const started = await call('CreateTableRestore', json({ ...createRequest, Definition }));
  const { RestoreId, FirstTile } = started as { RestoreId: number; FirstTile: number };
  const named = json({ ...createRequest, RestoreId });
  const uploaded: UploadedTable = {
    complete: async () => void (await call('CompleteTableRestore', named)),
    abort: async () => void (await call('DeleteTableRestore', named).catch(() => {})),
  };
  try {
    const { dimensions, measures } = table.schema;
    const all = [...measures].map(([Name, { type, dimensionIds }]) => {
      return { Name, Type: type, Dimensions: dimensionIds.map((id) => dimensions[id]) };
    });
    for (let at = 0; at < all.length; at += MEASURES_PER_REQUEST) {
      const Measures = all.slice(at, at + MEASURES_PER_REQUEST);
      await call('UpdateTableRestore', json({ RestoreId, Measures }));
    }
    await forEachLimited(
      tiles.within(table.id).entries(),
      BACKUP_COPIES_AT_ONCE_MAX,
      ([at, tile]) => uploadTile(tile, { RestoreId, Tile: (FirstTile + at) as TileId }, options),
    );
  } catch (error) {
    await uploaded.abort();
    throw error;
  }
  return uploaded;
}

function definitionOf(table: TableEntry, tiles: TileIndex): TableDefinition {
  const { createdMs, updatedMs, comment, schema } = table;
  const columns = { ...schema.toJson(), measures: [], unusedScalarTypes: [...schema.scalarTypes] };
  return { createdMs, updatedMs, comment, schema: columns, cuts: cutsOf(tiles, table.id) };
}

async function uploadTile(
  { objects, deleted = [] }: Tile,
  destination: { readonly RestoreId: number; readonly Tile: TileId },
  options: TableUploadOptions,
): Promise<void> {
  const files: readonly (Partial<DeletedRows> & { readonly object: TileObject })[] = [
    ...objects.flatMap((object) => withBase(object).toReversed()).map((object) => ({ object })),
    ...deleted,
  ];
  for (const [Position, { object, atMs, mutationId }] of files.entries()) {
    const last = {
      Object: JSON.stringify(tileObjectToJson(object)),
      DeletedMs: atMs === undefined ? undefined : Math.floor(atMs),
      MutationId: mutationId,
    };
    await uploadFile(object, { every: { ...destination, Position }, last }, options);
  }
}

/** `members` are those that every chunk's request has, and those that only the last one has. */
async function uploadFile(
  object: TileObject,
  members: { readonly every: object; readonly last: object },
  { fetch, call, stagingDir, disk, random, onProgress }: TableUploadOptions,
): Promise<void> {
  const path = stagingPath(stagingDir, random);
  try {
    await fetch(object, path);
    const file = await disk.open(path, 'read');
    try {
      for (let Chunk = 0, at = 0; at < object.bytes; Chunk++, at += RESTORE_CHUNK_BYTES) {
        const size = Math.min(RESTORE_CHUNK_BYTES, object.bytes - at);
        const isLast = at + size === object.bytes;
        const line = json({ ...members.every, Chunk, ...(isLast && members.last) }, '\n');
        const body = new Uint8Array(line.length + size);
        body.set(line);
        await file.read(body.subarray(line.length), at);
        await call('UploadRestoredChunk', body);
        onProgress?.(size);
      }
    } finally {
      await file.close();
    }
  } finally {
    await removeIfThere(disk, path);
  }
}

function json(request: object, end = ''): Uint8Array {
  return Buffer.from(JSON.stringify(request) + end);
}
