/** Translates an operation into the events that stores, caches and background tasks receive. */
import { assertDefined, assertNever } from '../base/assert.ts';
import type { GenerationId, TableId, TileId } from '../base/brand.ts';
import { generationsOf, type IndexEntries, storedIn, type Tile, withBase } from '../tiles/api.ts';
import type { CatalogChange, TileChanges } from './catalog.ts';
import { type CatalogState, tableOf, tablesOfAccount } from './catalog-state.ts';
import type { SingleOperation, TileDifference, TileOperation } from './operations.ts';
import { objectsIn, stagedObjects } from './tiles/stored-objects.ts';
import { tilesOf } from './tiles/tile-commit.ts';
import type { StagedChanges } from './transactions/staged-changes.ts';

export function changesOf(
  before: CatalogState,
  after: CatalogState,
  operation: SingleOperation,
): readonly CatalogChange[] {
  if (operation.kind === 'account-placed')
    return tablesOfAccount(after, operation.account).map((table) => ({
      kind: 'table-updated',
      table,
    }));
  const change = changeOf(before, after, operation);
  return change === undefined ? [] : [change];
}

/** Undefined for an operation that concerns only the catalog itself. */
function changeOf(
  before: CatalogState,
  after: CatalogState,
  operation: SingleOperation,
): CatalogChange | undefined {
  switch (operation.kind) {
    case 'table-created': {
      const table = tableOf(after, operation.id);
      return { kind: 'table-created', table, tiles: openedTiles(operation.id, [operation.tile]) };
    }
    case 'table-deleted': {
      const table = tableOf(before, operation.id);
      const tiles = removedTiles(before.tiles.entries(table.id));
      const staged = discardedKeys(before, (each) => each.table === table.id);
      return {
        kind: 'table-deleted',
        table,
        tiles: { ...tiles, retired: [...tiles.retired, ...staged] },
      };
    }
    case 'view-created':
    case 'table-updated':
    case 'table-dropped':
    case 'table-published':
    case 'table-staged':
      return { kind: 'table-updated', table: tableOf(after, operation.id) };
    case 'table-altered': {
      const { kind } = operation.change;
      const hasNames = kind === 'rename-column' || kind === 'drop-column';
      const table = tableOf(after, operation.id);
      return { kind: hasNames ? 'columns-renamed' : 'table-updated', table };
    }
    case 'schema-extended':
      return { kind: 'schema-extended', table: tableOf(after, operation.table) };
    case 'generation-opened':
    case 'generation-frozen':
    case 'tile-cut':
    case 'tile-sealed':
    case 'mutation-committed':
    case 'objects-added':
    case 'tile-divided':
    case 'stripes-ended':
    case 'tiles-merged':
    case 'tiles-offloaded':
    case 'manifest-dropped':
    case 'manifest-inlined':
      return tileChangeOf(before, after, operation);
    case 'transaction-ended':
      return discarding(discardedKeys(before, ({ id }) => id === operation.id));
    case 'commits-fenced':
      return discarding(discardedKeys(before, ({ table }) => table === operation.table));
    case 'insert-opened':
    case 'table-locked':
    case 'changes-staged':
    case 'refresh-started':
    case 'refresh-failed':
    case 'erasure-progressed':
      return { kind: 'tiles-changed', tiles: NO_CHANGES };
    case 'bins-reopened':
      return { kind: 'tiles-changed', tiles: NO_CHANGES, refreshed: operation.reopened.view };
    case 'shards-added':
      return { kind: 'shards-added', shards: operation.shards };
    case 'shard-owned':
      return { kind: 'shard-owned', shard: operation.shard, owner: operation.owner };
    case 'imports-recorded':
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
    case 'rule-defined':
    case 'rule-dropped':
    case 'user-changed':
    case 'user-deleted':
    case 'batch-load-created':
    case 'batch-load-moved':
    case 'batch-load-forgotten':
      return undefined;
    default:
      return assertNever(operation, 'operation');
  }
}

function tileChangeOf(
  before: CatalogState,
  after: CatalogState,
  operation: TileOperation,
): CatalogChange {
  const change = { kind: 'tiles-changed', tiles: tilesChanged(before, after, operation) } as const;
  if (operation.kind !== 'mutation-committed' && operation.kind !== 'objects-added') return change;
  const [first] = operation.tiles;
  const mutated = first && before.tiles.tile(first.tile)?.table;
  const changed = { ...change, ...(mutated !== undefined && { mutated }) };
  const effect = operation.kind === 'mutation-committed' ? operation.effect : undefined;
  switch (effect?.kind) {
    case 'erasure':
      return { ...change, mutated: effect.table };
    case 'measure-dropped':
      return { ...changed, retyped: effect.table };
    case 'type-changed':
      return { ...changed, retyped: effect.change.table };
    case 'view-refreshed':
      return { ...changed, refreshed: effect.refresh.view };
    default:
      return changed;
  }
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

function discarding(retired: readonly string[]): CatalogChange {
  return { kind: 'tiles-changed', tiles: { ...NO_CHANGES, retired, wereStaged: true } };
}

/** Returns the keys of the objects that only these staged changes name. */
function discardedKeys(
  before: CatalogState,
  isDiscarded: (staged: StagedChanges) => boolean,
): readonly string[] {
  const discarded = [...before.staged.values()].filter(isDiscarded);
  return discarded.flatMap((each) => stagedObjects(before, each)).map(({ key }) => key);
}

function tilesChanged(
  before: CatalogState,
  after: CatalogState,
  operation: TileOperation,
): TileChanges {
  const tileBefore = (id: TileId): Tile => assertDefined(before.tiles.tile(id), `tile ${id}`);
  switch (operation.kind) {
    case 'generation-opened': {
      const { table, active } = tileBefore(operation.tile);
      const { tile, generation } = operation;
      const opened = [{ generation, tile, table }];
      return { ...NO_CHANGES, touched: [tile], opened, frozen: present(active) };
    }
    case 'generation-frozen': {
      const { active } = tileBefore(operation.tile);
      return { ...NO_CHANGES, touched: [operation.tile], frozen: present(active) };
    }
    case 'tile-cut': {
      const { table } = tileBefore(operation.tile);
      const changes = openedTiles(table, operation.above);
      return { ...changes, touched: [operation.tile, ...operation.above] };
    }
    case 'tile-sealed': {
      const { tile, generations } = operation;
      const retired = retiredBy(operation, tileBefore(tile));
      return { ...NO_CHANGES, touched: [tile], dropped: generations, retired };
    }
    case 'mutation-committed':
    case 'objects-added': {
      const touched = operation.tiles.map(({ tile }) => tile);
      const retired = operation.tiles.flatMap((change) =>
        retiredBy(change, tileBefore(change.tile)),
      );
      return { ...NO_CHANGES, touched, retired };
    }
    case 'tile-divided':
      return { ...NO_CHANGES, touched: [operation.tile, ...operation.above] };
    case 'stripes-ended':
      return { ...NO_CHANGES, touched: [...operation.tiles, operation.above] };
    case 'tiles-merged': {
      const { active } = tileBefore(operation.a);
      return { ...NO_CHANGES, touched: [operation.a, operation.b], frozen: present(active) };
    }
    case 'tiles-offloaded':
      return {
        ...NO_CHANGES,
        touched: tilesOf(operation),
        retired: operation.replaced,
        isMove: true,
      };
    case 'manifest-dropped':
    case 'manifest-inlined': {
      const { key } = operation;
      const { table, rectangle } = assertDefined(before.tiles.manifests.get(key), key);
      const touched = after.tiles.resident(table, rectangle).map(({ id }) => id);
      return { ...NO_CHANGES, touched, retired: [key], isMove: true };
    }
    default:
      return assertNever(operation, 'tile operation');
  }
}

/**
 * Returns the keys of the objects that the tile no longer references. An object stays referenced if
 * all its rows were deleted or restored, or if it is the base of a deletion list.
 */
function retiredBy(difference: TileDifference, tile: Tile): readonly string[] {
  const { removed } = difference;
  const kept = new Set(
    objectsIn(difference)
      .flatMap(withBase)
      .map(({ key }) => key),
  );
  const keys = new Set(removed);
  const bases = tile.objects.flatMap(({ key, base }) =>
    base !== undefined && keys.has(key) ? base.key : [],
  );
  return [...new Set([...removed, ...bases])].filter((key) => !kept.has(key));
}

function present(generation: GenerationId | undefined): readonly GenerationId[] {
  return generation === undefined ? [] : [generation];
}
