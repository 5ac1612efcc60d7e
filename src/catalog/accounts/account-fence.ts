/** Tells the records that would change an account after it has been fenced (placement.ts). */
import type { TableId, TileId } from '../../base/brand.ts';
import type { CatalogState } from '../catalog-state.ts';
import { type CatalogRecord, recordsIn, type SingleRecord } from '../log/records.ts';
import { type AccountKey, OWN_ACCOUNT } from '../tables/entries.ts';
import { isFenced } from './placement.ts';

export function crossesFence(state: CatalogState, record: CatalogRecord): boolean {
  if (state.placements.size === 0) return false;
  return recordsIn(record)
    .flatMap((each) => changedAccounts(state, each))
    .some((account) => account !== undefined && isFenced(state, account));
}

/** Records that keep all rows and let no further ones in change no account. */
function changedAccounts(
  { tables, tiles }: CatalogState,
  record: SingleRecord,
): readonly (AccountKey | undefined)[] {
  const ofTable = (id: TableId | undefined) => (id === undefined ? id : tables.get(id)?.account);
  const ofTile = ({ tile }: { readonly tile: TileId }) => ofTable(tiles.tile(tile)?.table);
  switch (record.kind) {
    case 'generation-opened':
    case 'tile-cut':
      return [ofTile(record)];
    case 'rows-changed': {
      const { insertStep: step, purged, droppedMeasure, typeChange } = record;
      const inserted = step?.kind === 'open' ? step.insert.table : undefined;
      const named = [inserted, purged, droppedMeasure?.table, typeChange?.table];
      return [...named.map(ofTable), ...record.tiles.map(ofTile)];
    }
    case 'schema-extended':
      return [ofTable(record.table)];
    case 'of-account':
      return [record.account];
    case 'database-given':
      return [record.from, record.to];
    case 'generation-frozen':
    case 'tile-sealed':
    case 'tile-divided':
    case 'tiles-merged':
    case 'tiles-offloaded':
    case 'manifest-inlined':
    case 'manifest-dropped':
    case 'format-marked':
    case 'shards-fixed':
    case 'shards-added':
    case 'shard-owned':
      return [];
    default:
      return [OWN_ACCOUNT];
  }
}
