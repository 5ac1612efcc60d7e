/**
 * Receives the objects of a table that is being restored (catalog/tables/decide-staged-table.ts),
 * and adds them to its tiles. An object that is larger than a request arrives in chunks. These are
 * kept in the object store, because in a cluster each may reach a different member.
 *
 * Every step can be retried: a tile's objects arrive in order, and each states its position.
 */
import type { TableId, TileId } from '../../base/brand.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import { RESTORE_DEFINITION_BYTES_MAX } from '../../base/limits/backup.ts';
import {
  type AccountCatalog,
  type Catalog,
  isWithinSchema,
  readSetOf,
  stagedTable,
  type TableEntry,
} from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import { createWhole, type Disk } from '../../host/files/disk.ts';
import { fileChecksum, type MagneticStore } from '../../magnetic/api.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import {
  deletedRowsToJson,
  storedIn,
  type Tile,
  type TileObject,
  type TileObjectJson,
  thinned,
  tileObjectFromJson,
  tileObjectToJson,
} from '../../tiles/api.ts';

export interface TableRestoresOptions {
  readonly catalog: Catalog;
  readonly magnetic: Pick<MagneticStore, 'newStagingPath' | 'discard' | 'put' | 'retire'>;
  readonly objects: Objects;
  readonly disk: Disk;
  readonly clock: Clock;
}

/** A chunk of the file at one position in a tile. */
export interface RestoredChunk {
  readonly table: TableId;
  readonly tile: TileId;
  /** The number of files that the tile has before this one. */
  readonly position: number;
  /** The number of chunks before this one. */
  readonly ordinal: number;
  readonly bytes: Uint8Array;
}

/** The file metadata sent with the last chunk. */
export interface RestoredObject {
  /** A TileObjectJson. For a deletion list, its base must have been sent just before. */
  readonly description: string;
  /** Present if the file has deleted rows, which UNDELETE can restore. */
  readonly deleted: { readonly atMs: number; readonly mutationId?: string } | undefined;
}

/** With up to four bytes for a character, a description of this length fits into a record. */
const DESCRIPTION_CHARS_MAX = RESTORE_DEFINITION_BYTES_MAX / 4;

export class TableRestores {
  readonly #options: TableRestoresOptions;

  constructor(options: TableRestoresOptions) {
    this.#options = options;
  }

  /** Throws ServiceError while a member would not understand the records of a restore. */
  requireSupport(): void {
    this.#options.catalog.compatibility.require('staged-tables');
  }

  /** Throws ServiceError unless the account is restoring this table. */
  async table(account: AccountCatalog, id: TableId): Promise<TableEntry> {
    await this.#options.catalog.catchUp();
    const table = stagedTable(account.state, id);
    if (table instanceof ServiceError) throw table;
    return table;
  }

  async receive(
    account: AccountCatalog,
    chunk: RestoredChunk,
    last: RestoredObject | undefined,
  ): Promise<void> {
    const { catalog, objects } = this.#options;
    const table = await this.table(account, chunk.table);
    const tile = catalog.state.tiles.tile(chunk.tile);
    if (tile?.table !== table.id) throw validation(`The table has no tile ${chunk.tile}.`);
    const count = storedIn(tile).length;
    if (count < chunk.position) throw validation('An earlier object of the tile is missing.');
    if (count === chunk.position) {
      if (last === undefined) {
        await objects.putIfAbsent(chunkKey(chunk, chunk.ordinal), chunk.bytes);
        return;
      }
      await this.#add({ table, tile }, chunk, last);
    }
    if (last === undefined) return;
    for (let at = 0; at < chunk.ordinal; at++) await objects.delete(chunkKey(chunk, at));
  }

  async #add(
    { table, tile }: { readonly table: TableEntry; readonly tile: Tile },
    chunk: RestoredChunk,
    { description, deleted }: RestoredObject,
  ): Promise<void> {
    const { catalog, magnetic, clock } = this.#options;
    const described = parseObject(description, { table, tile });
    const base = described.base && baseIn(tile, described.base);
    if (base && deleted) throw validation('Deleted rows cannot have a deletion list.');
    const read = readSetOf(catalog.state, { table: table.id, tiles: [tile.id] });
    const { key } = await magnetic.put(table.id, await this.#assemble(chunk, described));
    const renamed = { ...described, key };
    const object = base ? thinned(base, renamed, described.rows) : renamed;
    const change = {
      tile: tile.id,
      removed: base ? [base.key] : [],
      added: deleted ? [] : [tileObjectToJson(object)],
      deleted: deleted ? [deletedRowsToJson({ ...deleted, object })] : [],
    };
    const atMs = clock.nowMs();
    const added = { kind: 'objects-added', atMs, read, tiles: [change] } as const;
    let isCommitted = false;
    try {
      isCommitted = await catalog.commit(({ tables }) =>
        tables.get(table.id)?.isStaged ? added : undefined,
      );
    } finally {
      if (!isCommitted) magnetic.retire([key]);
    }
    if (isCommitted) return;
    throw new ServiceError('ThrottlingException', 'The tile has changed. Retry the request.');
  }

  /** Joins the chunks in a local file, and resolves with its path. */
  async #assemble(last: RestoredChunk, expected: TileObject): Promise<string> {
    const { magnetic, objects, disk } = this.#options;
    const path = magnetic.newStagingPath();
    await createWhole(disk, path, async (file) => {
      let size = 0;
      for (let at = 0; at <= last.ordinal; at++) {
        const bytes = at === last.ordinal ? last.bytes : await objects.get(chunkKey(last, at));
        if (bytes === undefined) throw validation(`Chunk ${at} of the object does not exist.`);
        await file.write([bytes], size);
        size += bytes.length;
      }
    });
    const { bytes, crc32 } = await fileChecksum(disk, path);
    if (bytes === expected.bytes && crc32 === expected.crc32) return path;
    await magnetic.discard(path);
    throw validation('The object does not match its checksum.');
  }
}

/** Chunks are stored among the table's objects, so garbage collection removes abandoned ones. */
function chunkKey({ table, tile, position }: RestoredChunk, ordinal: number): string {
  return `tiles/${table}/${tile}-${position}-${ordinal}.chunk`;
}

function baseIn({ objects }: Tile, { bytes, crc32 }: TileObject): TileObject {
  const base = objects.findLast((one) => !one.base && one.bytes === bytes && one.crc32 === crc32);
  if (base === undefined) throw validation('The tile lacks the object that the list belongs to.');
  return base;
}

function parseObject(
  description: string,
  { table: { schema }, tile: { rectangle } }: { readonly table: TableEntry; readonly tile: Tile },
): TileObject {
  const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;
  const areStrings = (list: readonly unknown[]) => list.every((one) => typeof one === 'string');
  try {
    const object = tileObjectFromJson(JSON.parse(description) as TileObjectJson);
    const { rows, dimensions, columns, minTime, maxTime, dimensionValues } = object;
    const isValid =
      [rows, ...dimensions, ...columns, ...dimensionValues.keys()].every(isCount) &&
      [object.measureNames ?? [], ...dimensionValues.values()].every(areStrings) &&
      isWithinSchema(object, [schema.dimensions.length, schema.attributes.length]) &&
      description.length <= DESCRIPTION_CHARS_MAX &&
      rectangle.timeLo <= minTime &&
      minTime <= maxTime &&
      maxTime < rectangle.timeHi;
    if (isValid) return object;
  } catch {
    // The description has some other shape, which is reported below.
  }
  throw validation('The description of the object is malformed, or does not fit the table.');
}
