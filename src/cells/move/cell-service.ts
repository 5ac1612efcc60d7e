/**
 * A cell's side of the CellApi. All state is in the catalog and the stores, so any member can
 * answer.
 */

import { assertDefined } from '../../base/assert.ts';
import { validation } from '../../base/errors.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import {
  type Catalog,
  type CatalogState,
  completedBy,
  isOpenPhase,
  type Operation,
  type Phase,
  type Placement,
  storedFiles,
  tablesOfAccount,
} from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';
import { generationsOf } from '../../tiles/api.ts';
import type {
  AccountClaim,
  Attempt,
  CellApi,
  CellLoad,
  OfAccount,
  PlaceRequest,
} from '../cell-api.ts';
import type { CellDirectory } from '../cell-directory.ts';
import { AccountFiles, type AccountFilesDeps } from './account-files.ts';
import { imageOf } from './account-image.ts';
import {
  decidePlacement,
  hasDataAlready,
  hotTiles,
  openStatements,
  overtaken,
  runningLoad,
} from './decide-placement.ts';
import type { WritesQuestion } from './open-writes.ts';

export interface CellServiceDeps extends AccountFilesDeps {
  readonly cells: CellDirectory;
  readonly catalog: Catalog;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly store: string | undefined;
  readonly accountOf: (accessKeyId: string) => string;
  readonly usage: () => Omit<CellLoad, 'accounts'>;
  /** Whether any member has a write request of the account that lasts for this long. */
  readonly isWriting: (question: WritesQuestion) => Promise<boolean>;
  /** Resolves when all members have applied what has been recorded. */
  readonly catalogBarrier: () => Promise<void>;
}

const OPEN_WRITES = 'the writes and uploads that are under way';

export function cellService(deps: CellServiceDeps): CellApi {
  const { catalog, cells, store, magnetic } = deps;
  const filesOf = ({ accountId }: OfAccount) => new AccountFiles(deps, accountId);
  const current = async (request: OfAccount) => {
    await catalog.catchUp();
    return keyOf(catalog, request);
  };
  const receiving = async (attempt: Attempt) => {
    await catalog.catchUp();
    return placementIn(catalog, attempt, 'receiving');
  };
  const install = async (attempt: Attempt, decide: (state: CatalogState) => Operation) => {
    await catalog.catchUp();
    await catalog.changeForMove((state) => {
      placementIn(catalog, attempt, 'installing', state);
      return decide(state);
    });
  };
  return {
    keys: async () =>
      catalog
        .accounts()
        .flatMap(({ accountId, state }) =>
          [...state.users.values()].flatMap(({ keys }) =>
            keys.map(({ id }) => [id, accountId] as const),
          ),
        ),
    claims: async () => claimsOf(catalog),
    accounts: async () =>
      claimsOf(catalog).flatMap(({ accountId, hasTables }) => (hasTables ? accountId : [])),
    load: async () => ({
      ...deps.usage(),
      accounts: accountLoads(catalog),
      objections: cells.objections,
    }),
    obstacle: async (request) => (await lastingObstacle(deps, request)) ?? null,
    async status(request) {
      const account = await current(request);
      return {
        cell: cells.localCell ?? '',
        store,
        strandedIn: cells.strandedIn(request.accountId),
        outdatedBy: cells.outdatedBy(request.accountId),
        placement: catalog.state.placements.get(account),
      };
    },
    place: (request) => place(deps, request),
    async seal(request) {
      const account = await current(request);
      const { before = catalog.state.next.tile } = request;
      const isOld = (generation: number | undefined) =>
        generation !== undefined && generation < before;
      const tiles = hotTiles(catalog.state, account).filter((tile) =>
        generationsOf(tile).some(isOld),
      );
      for (const { id: tile } of tiles.filter(({ active }) => isOld(active)))
        await catalog.commit((state) =>
          isOld(state.tiles.tile(tile)?.active) ? { kind: 'generation-frozen', tile } : undefined,
        );
      return { before, left: tiles.length };
    },
    image: (request) =>
      current(request).then((account) => imageOf(catalog.state, account, magnetic)),
    async completed({ accountId }) {
      const { scheduledQueries } = catalog.forAccount(await current({ accountId })).state;
      const isSender = (id: string) => scheduledQueries.has(id) || deps.accountOf(id) === accountId;
      return completedBy(catalog.state, isSender);
    },
    userFiles: (request) => filesOf(request).userFiles(),
    async received(attempt) {
      const { tables = [] } = await receiving(attempt);
      return await filesOf(attempt).objectKeys(tables.map(([, ours]) => ours));
    },
    read: (request) => filesOf(request).read(request.file, request.offset),
    write: (chunk, bytes) => receiving(chunk).then(() => filesOf(chunk).write(chunk, bytes)),
    tidy: (request) =>
      receiving(request).then(() => filesOf(request).tidy(request.buckets, request.deleted)),
    define: ({ text, isLast, ...attempt }) =>
      install(attempt, () => ({
        kind: 'account-received',
        account: keyOf(catalog, attempt),
        text,
        isLast,
      })),
    fill: (request) => install(request, (state) => filledTiles(state, request, deps.clock.nowMs())),
  };
}

function keyOf(catalog: Catalog, { accountId }: OfAccount): string {
  if (!/^\d{12}$/.test(accountId)) throw validation('an account has twelve digits');
  return catalog.forAccount(accountId).state.account;
}

function placementIn(
  catalog: Catalog,
  attempt: Attempt,
  phase: Phase,
  state = catalog.state,
): Placement {
  const placement = state.placements.get(keyOf(catalog, attempt));
  if (placement?.phase !== phase || placement.epoch !== attempt.epoch) throw overtaken();
  return placement;
}

export async function place(
  deps: CellServiceDeps,
  request: PlaceRequest,
): Promise<Placement | string> {
  const { catalog, cells, clock, ownBuckets } = deps;
  catalog.compatibility.require('account-moves');
  await catalog.catchUp();
  const { accountId, phase, cell } = request;
  const account = keyOf(catalog, request);
  if (phase === 'paused' && !cells.all.has(cell)) return `its cells file to list ${cell}`;
  const isFencing = phase === 'fenced' && cells.placementOf(accountId)?.phase === 'paused';
  if (isFencing && (await deps.isWriting({ accountId, forMs: 0 }))) return OPEN_WRITES;
  if (!catalog.state.placements.has(account) && !request.isRevival) {
    if (cells.isHere(accountId) !== (phase === 'leaving'))
      throw validation(`its cells file assigns the account to ${cells.cellOf(accountId).name}`);
    if (phase === 'receiving' && (await ownBuckets?.(accountId).buckets())?.length)
      throw hasDataAlready();
  }
  let placement: Placement | string = '';
  await catalog.changeForMove((state) => {
    placement = decidePlacement(state, account, request, clock.nowMs());
    return typeof placement === 'string'
      ? undefined
      : { kind: 'account-placed', account, placement };
  });
  await deps.catalogBarrier();
  return placement;
}

/** Short writes and statements end within a pause, so only those that last count. */
async function lastingObstacle(
  { catalog, timers, isWriting }: CellServiceDeps,
  question: WritesQuestion,
): Promise<string | undefined> {
  await catalog.catchUp();
  const account = keyOf(catalog, question);
  const earlier = openStatements(catalog.state, account);
  const [hasWrites] = await Promise.all([
    isWriting(question),
    earlier.size > 0 && timers.sleep(question.forMs),
  ]);
  const lasting = [...openStatements(catalog.state, account)].find(([id]) => earlier.has(id));
  return (
    runningLoad(catalog.state, account) ?? lasting?.[1] ?? (hasWrites ? OPEN_WRITES : undefined)
  );
}

function claimsOf(catalog: Catalog): readonly AccountClaim[] {
  const { state } = catalog;
  return [...new Set([...state.accounts.keys(), ...state.placements.keys()])].map((account) => {
    const placement = state.placements.get(account);
    const tables = isOpenPhase(placement?.phase) ? tablesOfAccount(state, account) : [];
    // An arriving account repeats its recent erasures, whose rows the old copy lacks already.
    const isErasing = state.erasures.some(
      ({ table, requested }) =>
        tables.some(({ id }) => id === table) && requested > (placement?.arrivedMs ?? 0),
    );
    return {
      accountId: catalog.forAccount(account).accountId,
      hasTables: tables.some(({ droppedMs }) => droppedMs === undefined),
      placement,
      isErasing,
    };
  });
}

function filledTiles(
  state: CatalogState,
  request: Parameters<CellApi['fill']>[0],
  atMs: number,
): Operation {
  const ids = new Set(request.tiles.map(({ table }) => table));
  const byTable = new Map([...ids].map((id) => [id, state.tiles.resident(id)]));
  const tiles = request.tiles.map(({ table, position, added, deleted }) => {
    const { id } = assertDefined(byTable.get(table)?.[position], 'a tile of the account');
    return { tile: id, removed: [], added, deleted };
  });
  const { purged } = request;
  if (purged === undefined) return { kind: 'objects-added', atMs, tiles };
  const effect = { kind: 'erasure', table: purged } as const;
  return { kind: 'mutation-committed', rows: 0, atMs, tiles, effect };
}

function accountLoads(catalog: Catalog): CellLoad['accounts'] {
  const { state } = catalog;
  return catalog.accounts().map(({ accountId, state: { account } }) => {
    const tables = tablesOfAccount(state, account);
    const { objects, manifests } = storedFiles(
      state,
      tables.map(({ id }) => id),
    );
    return {
      accountId,
      tables: tables.filter(({ droppedMs }) => droppedMs === undefined).length,
      bytes: sumOf(objects, ({ bytes }) => bytes) + sumOf(manifests, ({ totals }) => totals.bytes),
      placement: state.placements.get(account),
    };
  });
}
