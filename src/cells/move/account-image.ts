/** Describes an account apart from its cell, so that another cell can take it over. */

import type { DatabaseId, TableId } from '../../base/brand.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import { MOVED_FILES_MAX } from '../../base/limits/cells.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import {
  type AccountKey,
  accountToJson,
  type CatalogState,
  EMPTY_ACCOUNT,
  identityOf,
  movedViewLinks,
  tablesOfAccount,
  tableToJson,
} from '../../catalog/api.ts';
import { nextTurn } from '../../host/timers.ts';
import { type MagneticStore, tableOfKey } from '../../magnetic/api.ts';
import {
  cutsOf,
  type DeletedRowsJson,
  deletedRowsToJson,
  manifestTreeOf,
  type NamedFile,
  type TileIndex,
  type TileObjectJson,
  tileObjectFromJson,
  tileObjectToJson,
  withBase,
} from '../../tiles/api.ts';
import type { AccountImage, TileContents } from '../cell-api.ts';

/** The ids of tables in the new cell, by those in the old one. */
export type TableIds = ReadonlyMap<TableId, TableId>;

/** A deleted view may outlive its source. */
const NO_TABLE = 0 as TableId;

export async function imageOf(
  state: CatalogState,
  account: AccountKey,
  magnetic: MagneticStore,
): Promise<AccountImage> {
  const entries = tablesOfAccount(state, account).filter(({ isStaged }) => !isStaged);
  checkFileCount(sumOf(entries, ({ id }) => state.tiles.sizeOf(id).objects));
  const tables = [];
  const tiles: TileContents[] = [];
  for (const entry of entries.sort((a, b) => a.id - b.id)) {
    const index = await withoutManifests(state.tiles, entry.id, magnetic);
    const { account: _, ...table } = tableToJson(entry);
    tables.push({ ...table, cuts: cutsOf(index, entry.id) });
    for (const [position, { objects, deleted = [] }] of index.within(entry.id).entries()) {
      const at = { table: entry.id, position, added: [], deleted: [] };
      for (const object of objects) tiles.push({ ...at, added: [tileObjectToJson(object)] });
      for (const rows of deleted) tiles.push({ ...at, deleted: [deletedRowsToJson(rows)] });
    }
    await nextTurn();
  }
  const json = accountToJson(state.accounts.get(account) ?? EMPTY_ACCOUNT);
  const definition = {
    account: json.account,
    databases: sorted(json.databases, 'name').map((database) => ({
      ...database,
      id: 0 as DatabaseId,
    })),
    scheduledQueries: sorted(json.scheduledQueries.elements, 'id'),
    batchLoads: sorted(json.batchLoads.elements, 'id'),
    users: sorted(json.users, 'id'),
    tables,
  };
  const purged = new Set([
    ...state.changes.map((change) => change.purged),
    ...state.erasures.map(({ table }) => table),
  ]);
  const erased = entries.map(({ id }) => id).filter((id) => purged.has(id));
  return { definition, tiles, erased, accountKey: account };
}

export function checkFileCount(count: number): void {
  if (count > MOVED_FILES_MAX)
    throw validation(
      `the account has more than ${MOVED_FILES_MAX} files, which is the limit of a move`,
    );
}

function sorted<T>(items: Iterable<T>, key: keyof T): readonly T[] {
  return [...items].sort((a, b) => (a[key] < b[key] ? -1 : 1));
}

async function withoutManifests(
  tiles: TileIndex,
  table: TableId,
  magnetic: MagneticStore,
): Promise<TileIndex> {
  let index = tiles;
  for (const manifest of tiles.entries(table).manifests) {
    const contents = await magnetic.readManifest(manifest, async () => false);
    if (contents === undefined)
      throw new ServiceError('ConflictException', `${manifest.key} is missing or damaged`);
    index = index.withInlined(manifest.key, manifestTreeOf(contents, manifest));
  }
  return index;
}

export function objectsOf({ tiles }: AccountImage): readonly NamedFile[] {
  return tiles
    .flatMap(({ added, deleted }) => [...added, ...deleted.map(([, object]) => object)])
    .flatMap((json) => withBase(tileObjectFromJson(json)))
    .map(({ key, bytes, crc32 }) => ({ key, bytes, crc32 }));
}

export function movedKey(key: string, ids: TableIds): string {
  const table = tableOfKey(key);
  return key.replace(`/${table}/`, `/${ids.get(table)}/`);
}

/** Returns the image that the new cell must have. */
export function renumbered(
  { definition, tiles, erased, accountKey }: AccountImage,
  { ids, accountId }: { readonly ids: TableIds; readonly accountId: string },
): AccountImage {
  const present = new Set(definition.tables.map(({ id }) => id));
  const idOf = (id: TableId) => (present.has(id) ? ids.get(id)! : NO_TABLE);
  const tables = definition.tables.map((table) => ({
    ...table,
    id: idOf(table.id),
    identity: identityOf({ ...table, account: accountKey ?? accountId }),
    ...movedViewLinks(table, present, idOf),
  }));
  const moved = (json: TileObjectJson): TileObjectJson => {
    const key = movedKey(json[1], ids);
    if (json[0] === 2) return [2, key, json[2], json[3], json[4], moved(json[5])];
    const [version, , ...rest] = json;
    return [version, key, ...rest];
  };
  const contents = tiles.map(({ table, position, added, deleted }) => ({
    table: idOf(table),
    position,
    added: added.map(moved),
    deleted: deleted.map(
      ([atMs, object, ...rest]): DeletedRowsJson => [atMs, moved(object), ...rest],
    ),
  }));
  return {
    definition: { ...definition, tables: tables.sort((a, b) => a.id - b.id) },
    tiles: contents.sort((a, b) => a.table - b.table),
    erased: erased.map(idOf),
  };
}
