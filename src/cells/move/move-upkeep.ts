/**
 * The steps of a move that a cell takes by itself, so that no account depends on the command: it
 * ends pauses, completes a switch that the old cell has committed, and removes what is left over.
 */
import { type AccountKey, type Placement, tablesOfAccount } from '../../catalog/api.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Logger } from '../../host/logger.ts';
import type { Timers } from '../../host/timers.ts';
import type { CallCell } from '../cell-api.ts';
import type { Cell } from '../cell-directory.ts';
import { AccountFiles } from './account-files.ts';
import { type CellServiceDeps, place } from './cell-service.ts';

interface UpkeepDeps extends CellServiceDeps {
  readonly timers: Timers;
  readonly callCell: ((cell: Cell) => CallCell) | undefined;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** Whether this member runs the tasks that a cell needs only once. */
  readonly isOurs: () => boolean;
}

const INTERVAL_MS = 200;
const RETRY_MS = 2000;

/** Each step has its own task, so that a long removal never prolongs a pause. */
export function startMoveUpkeep(deps: UpkeepDeps): () => Promise<unknown> {
  const { catalog, timers, logger, isOurs } = deps;
  const tasks = [endPause, completeSwitch, removeLeftovers].map((step) => {
    const run = async (): Promise<number> => {
      let pauseMs = INTERVAL_MS;
      for (const [account, placement] of isOurs() ? catalog.state.placements : []) {
        await step(deps, account, placement).catch((err: unknown) => {
          logger.warn({ err, account }, 'a step of a move failed; retrying');
          pauseMs = RETRY_MS;
        });
      }
      return pauseMs;
    };
    return new BackgroundTask({ timers, intervalMs: INTERVAL_MS, run }).start();
  });
  return () => Promise.all(tasks.map((task) => task.stop()));
}

async function endPause(
  deps: UpkeepDeps,
  account: AccountKey,
  { phase, cell, epoch, untilMs = 0 }: Placement,
): Promise<void> {
  if ((phase !== 'paused' && phase !== 'fenced') || deps.clock.nowMs() < untilMs) return;
  const { accountId } = deps.catalog.forAccount(account);
  await place(deps, { accountId, cell, phase: 'leaving', epoch: epoch + 1 });
  deps.logger.warn(
    { accountId },
    'a move was not completed in time; the account is served here again',
  );
}

async function completeSwitch(
  deps: UpkeepDeps,
  account: AccountKey,
  { phase, cell, epoch }: Placement,
): Promise<void> {
  const { cells, callCell, catalog, logger } = deps;
  const old = cells.all.get(cell);
  if (phase !== 'installing' || old === undefined || callCell === undefined) return;
  const { accountId } = catalog.forAccount(account);
  const theirs = await callCell(old)('status', { accountId });
  const { placement } = theirs;
  if (theirs.cell !== cell || placement?.phase !== 'left') return;
  if (placement.epoch !== epoch || placement.cell !== cells.localCell) return;
  await place(deps, { accountId, cell, phase: 'serving', epoch });
  logger.info({ accountId, from: cell }, 'an account has been switched to this cell');
}

async function removeLeftovers(
  deps: UpkeepDeps,
  account: AccountKey,
  placement: Placement,
): Promise<void> {
  const { catalog, magnetic, clock, logger } = deps;
  const { phase, cell, epoch, tables, untilMs = Number.POSITIVE_INFINITY } = placement;
  const hasArrived = phase === 'serving' && tables !== undefined;
  if (!hasArrived && !(phase === 'left' && clock.nowMs() >= untilMs)) return;
  await catalog.catchUp();
  if (catalog.state.placements.get(account) !== placement) return;
  const { accountId } = catalog.forAccount(account);
  const files = new AccountFiles(deps, accountId);
  const reserved = tables?.map(([, ours]) => ours) ?? [];
  const change: typeof catalog.changeForMove = (decide) =>
    catalog.changeForMove((state) =>
      state.placements.get(account) === placement ? decide(state) : undefined,
    );
  await files.dropChunks();
  if (hasArrived) {
    // The old cell has replaced some objects after they had been copied.
    for (const id of reserved) await magnetic.findUnreferenced(id);
    await change(() => ({
      kind: 'account-placed',
      account,
      placement: { phase, cell, epoch },
    }));
    return;
  }
  for (const { id } of tablesOfAccount(catalog.state, account))
    await change(() => ({ kind: 'table-deleted', account, id }));
  if (catalog.state.placements.get(account) !== placement) return;
  magnetic.retire(await files.objectKeys(reserved), 'dropped');
  await files.tidy([], (await files.userFiles()).files);
  await place(deps, { accountId, cell, epoch, phase: 'removed' });
  logger.info({ accountId, cell }, 'removed the copy of an account that another cell serves');
}
