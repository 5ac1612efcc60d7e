/**
 * Removes the copy of an account that another cell serves:
 *
 *   due ─► is the other copy at least as new? ─► tables and files ─► erasure ─► removed
 *
 * A copy is due when its time is up, or as soon as the other cell erases rows, because it may have
 * them too. Its removal ends with an erasure of its own, so that no later one has to come here: the
 * objects skip their grace period, and the WAL and the metadata log are truncated.
 */
import type { TableId } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  type AccountKey,
  erasureOf,
  isHolding,
  lastSwitchOf,
  type Operation,
  type Placement,
  switchNeededToRemove,
  tablesOfAccount,
} from '../../catalog/api.ts';
import type { Logger } from '../../host/logger.ts';
import type { CallCell } from '../cell-api.ts';
import type { Cell } from '../cell-directory.ts';
import { AccountFiles } from './account-files.ts';
import { type CellServiceDeps, place } from './cell-service.ts';

export interface OldCopyDeps extends CellServiceDeps {
  readonly callCell: ((cell: Cell) => CallCell) | undefined;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

/**
 * Takes the next step, if one is due. Each is recorded in the placement, and resumes after a crash.
 */
export async function removeOldCopy(
  deps: OldCopyDeps,
  account: AccountKey,
  placement: Placement,
): Promise<void> {
  const { catalog, logger } = deps;
  const { phase, cell, epoch, removing } = placement;
  const { accountId } = catalog.forAccount(account);
  if (phase !== 'left' || !(removing || isDue(deps, accountId, placement))) return;
  await catalog.catchUp();
  const isCurrent = (state = catalog.state) => state.placements.get(account) === placement;
  if (!isCurrent()) return;
  const record = (operation: Operation) =>
    catalog.changeForMove((state) => (isCurrent(state) ? operation : undefined));
  const advance = (change: Partial<Placement>) =>
    record({ kind: 'account-placed', account, placement: { ...placement, ...change } });

  if (removing === undefined) {
    await requireNewerCopy(deps, accountId, placement);
    const own = tablesOfAccount(catalog.state, account).map(({ id }) => id);
    const reserved = placement.tables?.map(([, ours]) => ours) ?? [];
    await advance({ removing: [...new Set([...own, ...reserved])] });
  } else if (!placement.awaitsErasure) {
    for (const { id } of tablesOfAccount(catalog.state, account))
      await record({ kind: 'table-deleted', account, id });
    if (!isCurrent() || !(await deleteFiles(deps, accountId, removing))) return;
    // One erasure is enough for the logs, which all tables share.
    const [table] = removing;
    const empty = {
      kind: 'mutation-committed',
      rows: 0,
      atMs: deps.clock.nowMs(),
      tiles: [],
    } as const;
    if (table !== undefined) await record({ ...empty, effect: { kind: 'erasure', table } });
    await advance({ awaitsErasure: true });
  } else if (!removing.some((table) => erasureOf(catalog.state.erasures, table))) {
    await place(deps, { accountId, cell, epoch, phase: 'removed' });
    logger.info({ accountId, cell }, 'removed the copy of an account that another cell serves');
  }
}

function isDue({ cells, clock }: OldCopyDeps, accountId: string, placement: Placement): boolean {
  const { untilMs, hasDiverged } = placement;
  if (untilMs !== undefined && clock.nowMs() >= untilMs) return true;
  return !hasDiverged && cells.others.find(accountId, ({ isErasing }) => !!isErasing) !== undefined;
}

/** Throws unless another cell says now that it has the account, and has had it since it left here. */
async function requireNewerCopy(
  { cells, callCell }: OldCopyDeps,
  accountId: string,
  own: Placement,
): Promise<void> {
  const needed = switchNeededToRemove(own);
  if (needed === 0) return;
  const others = [...cells.all.values()].filter(({ name }) => name !== cells.localCell);
  const answers = await Promise.allSettled(
    others.map((cell) => callCell?.(cell)('status', { accountId })),
  );
  const placements = answers.map((each) => each.status === 'fulfilled' && each.value?.placement);
  if (placements.some((each) => each && isHolding(each.phase) && lastSwitchOf(each) >= needed))
    return;
  const text = 'the old copy is kept, because no cell that answers has a newer one';
  throw new ServiceError('ConflictException', text);
}

/** Resolves with false if some objects cannot be deleted yet, because of a reader or the backup. */
async function deleteFiles(
  deps: OldCopyDeps,
  accountId: string,
  tables: readonly TableId[],
): Promise<boolean> {
  const files = new AccountFiles(deps, accountId);
  await files.dropChunks();
  await files.tidy([], (await files.userFiles()).files);
  for (const table of tables) {
    if (!deps.magnetic.watchReaders(table)()) return false;
    const deleteObjects = await deps.magnetic.beginErasure(table);
    if (!(await deleteObjects())) return false;
  }
  return true;
}
