/**
 * The steps of a move that a cell takes by itself, so that no account depends on the command: it
 * ends pauses, completes a switch that the old cell has committed, and removes what is left over.
 * old-copy.ts removes the copy of an account that has left.
 */
import type { AccountKey, Placement } from '../../catalog/api.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import { seldom } from '../../host/seldom.ts';
import { AccountFiles } from './account-files.ts';
import { place } from './cell-service.ts';
import { type OldCopyDeps, removeOldCopy } from './old-copy.ts';

interface UpkeepDeps extends OldCopyDeps {
  /** Whether this member runs the tasks that a cell needs only once. */
  readonly isOurs: () => boolean;
}

const INTERVAL_MS = 200;
const RETRY_MS = 2000;

/** Each step has its own task, so that a long removal never prolongs a pause. */
export function startMoveUpkeep(deps: UpkeepDeps): () => Promise<unknown> {
  const { catalog, timers, logger, isOurs } = deps;
  const warn = seldom(deps.clock, (account: string, err: unknown) =>
    logger.warn({ err, account }, 'a step of a move failed; retrying'),
  );
  const tasks = [endPause, completeSwitch, removeLeftovers, removeOldCopy].map((step) => {
    const run = async (): Promise<number> => {
      let pauseMs = INTERVAL_MS;
      for (const [account, placement] of isOurs() ? catalog.state.placements : []) {
        await step(deps, account, placement).catch((err: unknown) => {
          warn(account, err);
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
  // If the switch has been completed before, this cell was restored to the middle of it.
  if (placement.untilMs !== undefined) return;
  await place(deps, { accountId, cell, phase: 'serving', epoch });
  logger.info({ accountId, from: cell }, 'an account has been switched to this cell');
}

/** The old cell has replaced some objects after they had been copied. */
async function removeLeftovers(
  deps: UpkeepDeps,
  account: AccountKey,
  placement: Placement,
): Promise<void> {
  const { catalog, magnetic } = deps;
  const { tables, ...rest } = placement;
  if (placement.phase !== 'serving' || tables === undefined) return;
  await catalog.catchUp();
  if (catalog.state.placements.get(account) !== placement) return;
  await new AccountFiles(deps, catalog.forAccount(account).accountId).dropChunks();
  for (const [, id] of tables) await magnetic.findUnreferenced(id);
  await catalog.changeForMove((state) =>
    state.placements.get(account) === placement
      ? { kind: 'account-placed', account, placement: rest }
      : undefined,
  );
}
