/** Validates the steps of a move (catalog/accounts/placement.ts). */
import type { TableId } from '../../base/brand.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import {
  type AccountKey,
  type CatalogState,
  EMPTY_ACCOUNT,
  type Phase,
  type Placement,
  tablesOfAccount,
} from '../../catalog/api.ts';
import { generationsOf, type Tile } from '../../tiles/api.ts';
import type { PlaceRequest } from '../cell-api.ts';

type Before = readonly (Phase | undefined)[];

const HOLDING: Before = ['serving', 'leaving', 'paused', 'fenced'];

/** The phases that each one may follow, in the same epoch or with a higher one. */
const FOLLOWS: Readonly<Record<Phase, { readonly same?: Before; readonly higher?: Before }>> = {
  leaving: { higher: [undefined, ...HOLDING] },
  paused: { same: ['leaving'] },
  fenced: { same: ['paused'] },
  left: { same: ['fenced', 'left'], higher: [undefined, 'receiving', 'installing'] },
  removed: { same: ['left'] },
  receiving: { same: ['receiving'], higher: [undefined, 'removed', 'receiving', 'installing'] },
  installing: { same: ['receiving'] },
  serving: { same: ['installing', 'serving'], higher: HOLDING },
};

/** Returns the next placement, or an obstacle that will pass. Throws ServiceError. */
export function decidePlacement(
  state: CatalogState,
  account: AccountKey,
  request: PlaceRequest,
  nowMs: number,
): Placement | string {
  const before = state.placements.get(account);
  const { phase, cell, epoch, forMs } = request;
  const { same = [], higher = [] } = FOLLOWS[phase];
  const allowed = epoch === before?.epoch ? same : epoch > (before?.epoch ?? 0) ? higher : [];
  if (!allowed.includes(before?.phase)) throw overtaken();
  if (phase === 'receiving' && before === undefined && hasEntries(state, account))
    throw hasDataAlready();
  if (phase === 'left' && before?.phase === 'fenced' && hotTiles(state, account).length > 0)
    throw overtaken();
  const obstacle = obstacleTo(phase, state, account);
  if (obstacle !== undefined) return obstacle;
  const untilMs =
    phase === 'fenced' ? before?.untilMs : forMs === undefined ? forMs : nowMs + forMs;
  const tables = new Map(phase === 'removed' || phase === 'leaving' ? [] : before?.tables);
  let next: number = state.next.table;
  for (const id of request.tables ?? []) if (!tables.has(id)) tables.set(id, next++ as TableId);
  return {
    phase,
    cell,
    epoch,
    ...(untilMs !== undefined && { untilMs }),
    ...(tables.size > 0 && { tables: [...tables] }),
  };
}

function obstacleTo(phase: Phase, state: CatalogState, account: AccountKey): string | undefined {
  if (phase !== 'paused' && phase !== 'fenced') return undefined;
  for (const { id, status } of state.accounts.get(account)?.batchLoads.values() ?? [])
    if (status === 'IN_PROGRESS') return `the batch load task ${id}`;
  if (phase === 'paused') return undefined;
  const table = [...state.inserts.open, ...state.locks, ...state.staged.values()]
    .map((transaction) => state.tables.get(transaction.table))
    .find((each) => each?.account === account);
  return table && `a statement that writes to ${table.database}.${table.name}`;
}

export function hasEntries(state: CatalogState, account: AccountKey): boolean {
  const { databases, users, scheduledQueries, settings } =
    state.accounts.get(account) ?? EMPTY_ACCOUNT;
  const lists = [settings.views ?? [], settings.policies ?? [], tablesOfAccount(state, account)];
  return (
    databases.size + users.size + scheduledQueries.size > 0 ||
    lists.some(({ length }) => length > 0)
  );
}

export function hotTiles(state: CatalogState, account: AccountKey): readonly Tile[] {
  return tablesOfAccount(state, account).flatMap(({ id }) =>
    state.tiles.resident(id).filter((tile) => generationsOf(tile).length > 0),
  );
}

export function overtaken(): ServiceError {
  return new ServiceError(
    'ConflictException',
    'the pause has exceeded --max-pause, or another command is moving the account',
  );
}

export function hasDataAlready(): ServiceError {
  return validation(
    'the cell has other data of this account; if that is an outdated copy, run `tessera cells remove`',
  );
}
