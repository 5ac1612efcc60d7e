/** Tells the operations that would change an account after it has been fenced (placement.ts). */
import type { TableId, TileId } from '../../base/brand.ts';
import type { CatalogState } from '../catalog-state.ts';
import {
  type MutationEffect,
  type Operation,
  operationsIn,
  type SingleOperation,
} from '../operations.ts';
import { type AccountKey, OWN_ACCOUNT } from '../tables/entries.ts';
import { isFenced } from './placement.ts';

export function crossesFence(state: CatalogState, operation: Operation): boolean {
  if (state.placements.size === 0) return false;
  return operationsIn(operation)
    .flatMap((each) => changedAccounts(state, each))
    .some((account) => account !== undefined && isFenced(state, account));
}

/** Operations that keep all rows and let no further ones in change no account. */
function changedAccounts(
  { tables, tiles, staged }: CatalogState,
  operation: SingleOperation,
): readonly (AccountKey | undefined)[] {
  const ofTable = (id: TableId | undefined) => (id === undefined ? id : tables.get(id)?.account);
  const ofTile = ({ tile }: { readonly tile: TileId }) => ofTable(tiles.tile(tile)?.table);
  switch (operation.kind) {
    case 'generation-opened':
    case 'tile-cut':
      return [ofTile(operation)];
    case 'objects-added':
      return operation.tiles.map(ofTile);
    case 'changes-staged':
    case 'imports-recorded':
      return [ofTable(operation.table)];
    case 'mutation-committed': {
      const entry = operation.staged === undefined ? undefined : staged.get(operation.staged);
      const named = [entry?.table, tableChangedBy(operation.effect)];
      return [...named.map(ofTable), ...operation.tiles.map(ofTile)];
    }
    case 'insert-opened':
      return [ofTable(operation.insert.table)];
    case 'table-locked':
      return [ofTable(operation.lock.table)];
    case 'schema-extended':
      return [ofTable(operation.table)];
    case 'account-moved':
      return [OWN_ACCOUNT];
    case 'database-given':
      return [operation.from, operation.to];
    case 'generation-frozen':
    case 'tile-sealed':
    case 'tile-divided':
    case 'stripes-ended':
    case 'tiles-merged':
    case 'tiles-offloaded':
    case 'manifest-inlined':
    case 'manifest-dropped':
    case 'transaction-ended':
    case 'refresh-started':
    case 'refresh-failed':
    case 'bins-reopened':
    case 'commits-fenced':
    case 'erasure-progressed':
    case 'format-marked':
    case 'shards-fixed':
    case 'shards-added':
    case 'shard-owned':
      return [];
    default:
      return [operation.account];
  }
}

function tableChangedBy(effect: MutationEffect | undefined): TableId | undefined {
  if (effect === undefined || effect.kind === 'view-refreshed') return undefined;
  return effect.kind === 'type-changed' ? effect.change.table : effect.table;
}
