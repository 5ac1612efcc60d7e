/** Validates the steps of a move (catalog/accounts/placement.ts). */
import type { TableId } from '../../base/brand.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import {
  type AccountKey,
  type CatalogState,
  EMPTY_ACCOUNT,
  lastSwitchOf,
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

const REVIVES = {
  same: [],
  higher: [undefined, 'left', ...HOLDING],
} satisfies (typeof FOLLOWS)[Phase];

/** Returns the next placement, or an obstacle that will pass. Throws ServiceError. */
export function decidePlacement(
  state: CatalogState,
  account: AccountKey,
  request: PlaceRequest,
  nowMs: number,
): Placement | string {
  const before = state.placements.get(account);
  const { phase, cell, epoch, forMs, isRevival } = request;
  const revives = phase === 'serving' && isRevival === true;
  if (revives && !isWhole(before)) throw validation('the cell has no whole copy of the account');
  const { same = [], higher = [] } = revives ? REVIVES : FOLLOWS[phase];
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
  const arrives = revives || (phase === 'serving' && before?.phase === 'installing');
  const isSwitch = arrives || (phase === 'left' && before?.phase === 'fenced');
  const arrivedMs = arrives ? nowMs : before?.arrivedMs;
  const removing = phase === 'left' && before?.removing;
  return {
    phase,
    cell,
    epoch,
    switched: isSwitch ? epoch : lastSwitchOf(before),
    ...(arrivedMs !== undefined && { arrivedMs }),
    ...(phase === 'left' && isRevival && { hasDiverged: true }),
    ...(removing && { removing }),
    ...(untilMs !== undefined && { untilMs }),
    ...(tables.size > 0 && { tables: [...tables] }),
  };
}

/** Whether the cell's copy is neither a part of an arriving one, nor being removed. */
export function isWhole(placement: Placement | undefined): boolean {
  if (placement?.phase !== 'left') return HOLDING.includes(placement?.phase ?? 'serving');
  return placement.tables === undefined && placement.removing === undefined;
}

function obstacleTo(phase: Phase, state: CatalogState, account: AccountKey): string | undefined {
  if (phase !== 'paused' && phase !== 'fenced') return undefined;
  const [statement] = phase === 'fenced' ? openStatements(state, account).values() : [];
  return runningLoad(state, account) ?? statement;
}

export function runningLoad(state: CatalogState, account: AccountKey): string | undefined {
  for (const { id, status } of state.accounts.get(account)?.batchLoads.values() ?? [])
    if (status === 'IN_PROGRESS') return `the batch load task ${id}`;
  return undefined;
}

/** Describes the account's open transactions, by their ids. */
export function openStatements(
  state: CatalogState,
  account: AccountKey,
): ReadonlyMap<string, string> {
  const all = [...state.inserts.open, ...state.locks, ...state.staged.values()];
  return new Map(
    all.flatMap(({ id, table: tableId }) => {
      const table = state.tables.get(tableId);
      if (table?.account !== account) return [];
      return [[id, `a statement that writes to ${table.database}.${table.name}`] as const];
    }),
  );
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
