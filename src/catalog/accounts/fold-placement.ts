/** Applies the operations that move an account between cells. */
import { assertDefined } from '../../base/assert.ts';
import type { DatabaseId, TableId, TileId } from '../../base/brand.ts';
import { emptyTree, type TileCuts } from '../../tiles/api.ts';
import { type CatalogState, EMPTY_ACCOUNT, tablesOfAccount, withTable } from '../catalog-state.ts';
import {
  type AccountJson,
  accountFromJson,
  type TableJson,
  tableFromJson,
} from '../log/account-json.ts';
import type { AccountPlaced, AccountReceived } from '../operations.ts';
import type { AccountKey } from '../tables/entries.ts';
import { type CompletedStatements, withCompleted } from '../transactions/completed-statements.ts';
import type { Placement } from './placement.ts';

// @format account-definition
/** All that the catalog has about an account, except the objects in its tiles. */
export interface AccountDefinition extends AccountJson {
  readonly tables: readonly (TableJson & { readonly cuts: TileCuts })[];
  readonly completed?: CompletedStatements;
}

export function foldPlaced(
  before: CatalogState,
  { account, placement }: AccountPlaced,
): CatalogState {
  const { phase, tables = [] } = placement;
  const state = phase === 'receiving' || phase === 'removed' ? emptied(before, account) : before;
  const table = tables.reduce(
    (next, [, ours]) => Math.max(next, ours + 1) as TableId,
    state.next.table,
  );
  return placed({ ...state, next: { ...state.next, table } }, account, placement);
}

export function foldReceived(state: CatalogState, operation: AccountReceived): CatalogState {
  const { account } = operation;
  const { text: start = '', ...placement } = assertDefined(state.placements.get(account), 'a move');
  const text = start + operation.text;
  if (!operation.isLast) return placed(state, account, { ...placement, text });
  return defined(placed(state, account, placement), account, JSON.parse(text));
}

function placed(state: CatalogState, account: AccountKey, placement: Placement): CatalogState {
  return {
    ...state,
    areSeparate: true,
    placements: new Map(state.placements).set(account, placement),
  };
}

/** The objects are not retired, so that the next attempt finds them. */
function emptied(state: CatalogState, account: AccountKey): CatalogState {
  const ids = tablesOfAccount(state, account).map(({ id }) => id);
  return {
    ...state,
    accounts: state.accounts.with(account, EMPTY_ACCOUNT),
    tables: state.tables.withoutAll(ids),
    tiles: ids.reduce((tiles, id) => tiles.withoutTable(id), state.tiles),
  };
}

/** Databases and tiles get their ids here, while those of the tables have been reserved. */
function defined(
  before: CatalogState,
  account: AccountKey,
  definition: AccountDefinition,
): CatalogState {
  let state = definition.completed ? withCompleted(before, definition.completed) : before;
  for (const { cuts, ...table } of definition.tables) {
    const { next } = state;
    const tiles = state.tiles.withTree(
      table.id,
      emptyTree(cuts, { table: table.id, first: next.tile }),
    );
    const tile = (next.tile + tiles.sizeOf(table.id).tiles) as TileId;
    state = withTable(
      { ...state, tiles, next: { ...next, tile } },
      tableFromJson({ ...table, account }),
    );
  }
  const idAt = (at: number) => (before.next.database + at) as DatabaseId;
  const databases = definition.databases.map((database, at) => ({ ...database, id: idAt(at) }));
  const named = tablesOfAccount(state, account).filter(({ droppedMs }) => droppedMs === undefined);
  const entry = accountFromJson({ ...definition, databases }, (name) =>
    named.filter(({ database }) => database === name),
  );
  const next = { ...state.next, database: idAt(databases.length) };
  return { ...state, next, accounts: state.accounts.with(account, entry) };
}
