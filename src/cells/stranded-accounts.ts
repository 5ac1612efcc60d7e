/**
 * Finds out which accounts have their tables in other cells. If the cells file is edited to assign
 * such an account to this cell, it would otherwise find itself empty, and begin a second history.
 */
import { OTHER_CELLS_POLL_MS } from '../base/limits/cells.ts';
import { BackgroundTask } from '../host/background-task.ts';
import type { Timers } from '../host/timers.ts';
import type { CallCell } from './cell-api.ts';
import type { Cell, CellDirectory } from './cell-directory.ts';

interface WatchDeps {
  readonly cells: CellDirectory;
  readonly callCell: (cell: Cell) => CallCell;
  readonly timers: Timers;
}

/** Returns a function that stops watching. A cell that does not answer keeps its last answer. */
export function watchOtherCells({ cells, callCell, timers }: WatchDeps): () => Promise<void> {
  const ask = async (cell: Cell): Promise<void> => {
    const accounts = await callCell(cell)('accounts', {}).catch(() => undefined);
    if (accounts !== undefined) cells.accountsElsewhere.set(cell.name, new Set(accounts));
  };
  const run = async (): Promise<void> => {
    for (const name of cells.accountsElsewhere.keys())
      if (!cells.all.has(name)) cells.accountsElsewhere.delete(name);
    await Promise.all(
      [...cells.all.values()].filter(({ name }) => name !== cells.localCell).map(ask),
    );
  };
  const task = new BackgroundTask({
    timers,
    intervalMs: OTHER_CELLS_POLL_MS,
    runsAtStart: true,
    run,
  });
  task.start();
  return () => task.stop();
}

export function strandedText(accountId: string, holder: string, assigned: string): string {
  return (
    `The cells file assigns account ${accountId} to ${assigned}, but its tables are in ${holder}. ` +
    `Assign it to ${holder} again, and use \`tessera cells move\`. To give those tables up instead, ` +
    `use \`tessera cells remove --from ${holder}\`.`
  );
}
