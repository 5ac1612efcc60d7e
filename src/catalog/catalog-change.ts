/** Translates a record into the change event that stores, caches and background tasks receive. */
import { assertDefined, assertNever } from '../base/assert.ts';
import type { GenerationId, TableId, TileId } from '../base/brand.ts';
import {
  generationsOf,
  type IndexEntries,
  storedIn,
  type Tile,
  tileObjectFromJson,
  withBase,
} from '../tiles/api.ts';
import type { CatalogChange, TileChanges } from './catalog.ts';
import { type CatalogState, tableOf, tablesOfAccount } from './catalog-state.ts';
import type { SingleRecord, TileRecord, TileSealedRecord } from './log/records.ts';
import { tilesOf } from './tiles/tile-commit.ts';

export function changesOf(
  before: CatalogState,
  after: CatalogState,
  record: SingleRecord,
): readonly CatalogChange[] {
  if (record.kind === 'account-placed')
    return tablesOfAccount(after, record.account).map((table) => ({
      kind: 'table-updated',
      table,
    }));
  const change = changeOf(before, after, record);
  return change === undefined ? [] : [change];
}

/** Undefined for a record that concerns only the catalog itself. */
function changeOf(
  before: CatalogState,
  after: CatalogState,
  record: SingleRecord,
): CatalogChange | undefined {
  switch (record.kind) {
    case 'table-created': {
      const table = tableOf(after, record.id);
      return { kind: 'table-created', table, tiles: openedTiles(record.id, [record.tile]) };
    }
    case 'table-deleted': {
      const table = tableOf(before, record.id);
      return { kind: 'table-deleted', table, tiles: removedTiles(before.tiles.entries(record.id)) };
    }
    case 'view-created':
    case 'table-updated':
    case 'table-dropped':
    case 'table-restored':
    case 'table-restore-started':
      return { kind: 'table-updated', table: tableOf(after, record.id) };
    case 'table-altered': {
      const { kind } = record.change;
      const hasNames = kind === 'rename-column' || kind === 'drop-column';
      const table = tableOf(after, record.id);
      return { kind: hasNames ? 'columns-renamed' : 'table-updated', table };
    }
    case 'schema-extended':
      return { kind: 'schema-extended', table: tableOf(after, record.table) };
    case 'generation-opened':
    case 'generation-frozen':
    case 'tile-cut':
    case 'tile-sealed':
    case 'rows-changed':
    case 'tile-divided':
    case 'tiles-merged':
    case 'tiles-offloaded':
    case 'manifest-dropped':
    case 'manifest-inlined':
      return tileChangeOf(before, after, record);
    case 'shards-added':
      return { kind: 'shards-added', shards: record.shards };
    case 'shard-owned':
      return { kind: 'shard-owned', shard: record.shard, owner: record.owner };
    case 'of-account':
      return changeOf(before, after, record.record);
    case 'account-moved':
    case 'account-placed':
    case 'account-received':
    case 'database-given':
    case 'database-created':
    case 'database-updated':
    case 'database-deleted':
    case 'tags-changed':
    case 'account-changed':
    case 'format-marked':
    case 'shards-fixed':
    case 'scheduled-query-created':
    case 'scheduled-query-switched':
    case 'scheduled-query-ran':
    case 'scheduled-query-deleted':
    case 'user-changed':
    case 'user-deleted':
    case 'batch-load-created':
    case 'batch-load-moved':
    case 'batch-load-forgotten':
      return undefined;
    default:
      return assertNever(record, 'catalog record');
  }
}

function tileChangeOf(
  before: CatalogState,
  after: CatalogState,
  record: TileRecord,
): CatalogChange {
  const change = { kind: 'tiles-changed', tiles: tilesChanged(before, after, record) } as const;
  if (record.kind !== 'rows-changed') return change;
  const { droppedMeasure, typeChange, refreshCommitted, reopened, purged, tiles } = record;
  const retyped = (droppedMeasure ?? typeChange)?.table;
  const refreshed = (refreshCommitted ?? reopened)?.view;
  const mutated = purged ?? (tiles[0] && before.tiles.tile(tiles[0].tile)?.table);
  return {
    ...change,
    ...(mutated !== undefined && { mutated }),
    ...(retyped !== undefined && { retyped }),
    ...(refreshed !== undefined && { refreshed }),
  };
}

const NO_CHANGES: TileChanges = { touched: [], opened: [], frozen: [], dropped: [], retired: [] };

/** The changes for new tiles, each of which has a first generation with its own number. */
function openedTiles(table: TableId, tiles: readonly TileId[]): TileChanges {
  const opened = tiles.map((tile) => {
    return { generation: tile as number as GenerationId, tile, table };
  });
  return { ...NO_CHANGES, touched: tiles, opened };
}

function removedTiles({ tiles, manifests }: IndexEntries): TileChanges {
  return {
    ...NO_CHANGES,
    touched: tiles.map(({ id }) => id),
    dropped: tiles.flatMap(generationsOf),
    retired: [...tiles.flatMap(storedIn), ...manifests].map(({ key }) => key),
  };
}

function tilesChanged(before: CatalogState, after: CatalogState, record: TileRecord): TileChanges {
  const tileBefore = (id: TileId): Tile => assertDefined(before.tiles.tile(id), `tile ${id}`);
  switch (record.kind) {
    case 'generation-opened': {
      const { table, active } = tileBefore(record.tile);
      const { tile, generation } = record;
      const opened = [{ generation, tile, table }];
      return { ...NO_CHANGES, touched: [tile], opened, frozen: present(active) };
    }
    case 'generation-frozen': {
      const { active } = tileBefore(record.tile);
      return { ...NO_CHANGES, touched: [record.tile], frozen: present(active) };
    }
    case 'tile-cut': {
      const { table } = tileBefore(record.tile);
      const changes = openedTiles(table, record.above);
      return { ...changes, touched: [record.tile, ...record.above] };
    }
    case 'tile-sealed': {
      const { tile, generations } = record;
      const retired = retiredBy(record, tileBefore(tile));
      return { ...NO_CHANGES, touched: [tile], dropped: generations, retired };
    }
    case 'rows-changed': {
      const touched = record.tiles.map(({ tile }) => tile);
      const retired = record.tiles.flatMap((change) => retiredBy(change, tileBefore(change.tile)));
      return { ...NO_CHANGES, touched, retired };
    }
    case 'tile-divided':
      return { ...NO_CHANGES, touched: [record.tile, ...record.above] };
    case 'tiles-merged': {
      const { active } = tileBefore(record.a);
      return { ...NO_CHANGES, touched: [record.a, record.b], frozen: present(active) };
    }
    case 'tiles-offloaded':
      return { ...NO_CHANGES, touched: tilesOf(record), retired: record.replaced, isMove: true };
    case 'manifest-dropped':
    case 'manifest-inlined': {
      const { key } = record;
      const { table, rectangle } = assertDefined(before.tiles.manifests.get(key), key);
      const touched = after.tiles.resident(table, rectangle).map(({ id }) => id);
      return { ...NO_CHANGES, touched, retired: [key], isMove: true };
    }
    default:
      return assertNever(record, 'tile record');
  }
}

/**
 * Returns the keys of the objects that the tile no longer references. An object stays referenced if
 * all its rows were deleted or restored, or if it is the base of a deletion list.
 */
function retiredBy(
  { removed, added, deleted = [] }: Pick<TileSealedRecord, 'removed' | 'added' | 'deleted'>,
  tile: Tile,
): readonly string[] {
  const now = [...added, ...deleted.map(([, object]) => object)].map(tileObjectFromJson);
  const kept = new Set(now.flatMap(withBase).map(({ key }) => key));
  const bases = tile.objects.flatMap(({ key, base }) =>
    base !== undefined && removed.includes(key) ? base.key : [],
  );
  return [...new Set([...removed, ...bases])].filter((key) => !kept.has(key));
}

function present(generation: GenerationId | undefined): readonly GenerationId[] {
  return generation === undefined ? [] : [generation];
}
