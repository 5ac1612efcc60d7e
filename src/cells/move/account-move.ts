/**
 * Moves an account to another cell (docs/decisions/0060-a-move-copies-sealed-objects.md):
 *
 *     seal and copy, until little is left ─► pause ─► fence ─► copy the rest ─► verify ─► switch
 *
 * It keeps no state of its own. After any failure it asks the cells, and goes on from there.
 */
import type { TileId } from '../../base/brand.ts';
import {
  CELL_HOPS_MAX,
  MOVE_ATTEMPTS_MAX,
  MOVE_ROUNDS_MAX,
  MOVE_WAIT_MS_MAX,
} from '../../base/limits/cells.ts';
import { isArriving, isOpenPhase } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';
import { type AccountStatus, type CallCell, CellRefusal, type PlaceRequest } from '../cell-api.ts';
import { strandedText } from '../stranded-accounts.ts';
import { AccountCopier, type CopierOptions } from './account-copier.ts';

export interface MoveOptions extends Pick<CopierOptions, 'onCopying'> {
  readonly accountId: string;
  /** The cell to which the cells file assigns the account. */
  readonly assigned: string;
  readonly cellNamed: (name: string) => CallCell;
  readonly pauseMsMax: number;
  /** How long the old copy is kept. */
  readonly keepMs: number;
  /** Whether files may stay behind in a store that the new cell does not use. */
  readonly leavesFiles: boolean;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly say: (line: string) => void;
}

type Step = Omit<PlaceRequest, 'accountId'>;

const POLL_MS = 20;
const RETRY_MS = 1000;
const NOTABLE_WAIT_MS = 2000;

export class AccountMove {
  readonly #options: MoveOptions;

  constructor(options: MoveOptions) {
    this.#options = options;
  }

  /** Resolves when the cell serves the account. */
  async moveTo(cell: string): Promise<void> {
    const { accountId, say, timers } = this.#options;
    for (let attempts = 1; ; attempts++) {
      try {
        const holder = await this.#findHolder();
        if (holder.strandedIn !== undefined)
          throw new CellRefusal(strandedText(accountId, holder.strandedIn, holder.cell));
        if (holder.cell === cell) return;
        await this.#attempt(holder, cell);
      } catch (error) {
        if (error instanceof CellRefusal || attempts >= MOVE_ATTEMPTS_MAX) throw error;
        say(`${(error as Error).message}; trying again`);
        await timers.sleep(RETRY_MS * attempts);
      }
    }
  }

  /** Resolves with the cell that keeps the account. */
  async abandon(to: string): Promise<string> {
    const { cell, placement } = await this.#findHolder();
    if (cell === to)
      throw new CellRefusal(`the account has been switched to ${to} already; it can be moved back`);
    // The old cell comes first, so that the move cannot be committed while its copy is removed.
    if (placement?.cell === to)
      await this.#place(cell, { phase: 'serving', cell: to, epoch: placement.epoch + 1 });
    const copy = (await this.#status(to)).placement;
    if (copy && isArriving(copy.phase))
      await this.#place(to, { phase: 'left', cell, epoch: copy.epoch + 1, forMs: 0 });
    return cell;
  }

  /** Has a copy removed that the cell does not serve. */
  async removeFrom(other: string): Promise<void> {
    const { cell } = await this.#findHolder();
    if (cell === other) throw new CellRefusal(`${other} serves the account`);
    const { phase, epoch = 1 } = (await this.#status(other)).placement ?? {};
    if (isArriving(phase))
      throw new CellRefusal(`the account is moving to ${other}; use \`cells move --abandon\``);
    if (phase !== 'removed')
      await this.#place(other, { phase: 'left', cell, epoch, forMs: this.#options.keepMs });
  }

  /** Follows the account from cell to cell, and completes a move that has been committed. */
  async #findHolder(): Promise<AccountStatus> {
    let status = await this.#status(this.#options.assigned);
    for (let hops = 0; hops < CELL_HOPS_MAX; hops++) {
      const { cell, placement } = status;
      if (placement === undefined || isOpenPhase(placement.phase) || placement.phase === 'fenced')
        return status;
      const { epoch, cell: next } = placement;
      if (placement.phase === 'left' && placement.untilMs === undefined) {
        const theirs = (await this.#status(next)).placement?.epoch ?? 0;
        if (theirs < epoch) break;
        if (theirs === epoch) await this.#place(next, { phase: 'serving', cell, epoch });
        await this.#place(cell, { phase: 'left', cell: next, epoch, forMs: this.#options.keepMs });
      }
      status = await this.#status(next);
    }
    throw new CellRefusal(
      'no cell serves the account; one of them may have been restored from an earlier backup',
    );
  }

  async #attempt(holder: AccountStatus, to: string): Promise<void> {
    const { accountId, cellNamed, onCopying, pauseMsMax, clock, say } = this.#options;
    const from = holder.cell;
    const epoch = 1 + Math.max(holder.placement?.epoch ?? 0, await this.#prepare(holder, to));
    const step = { cell: to, epoch };
    await this.#place(from, { ...step, phase: 'leaving' });
    const copier = new AccountCopier({
      source: cellNamed(from),
      target: cellNamed(to),
      from,
      attempt: { accountId, epoch },
      onCopying,
    });
    await copier.begin().catch(async (error: unknown) => {
      await this.#place(from, { cell: to, epoch: epoch + 1, phase: 'serving' });
      throw error;
    });
    for (
      let round = 0, tookMs = pauseMsMax;
      round < MOVE_ROUNDS_MAX && tookMs > pauseMsMax / 4;
      round++
    ) {
      const startMs = clock.elapsedMs();
      await this.#seal(from);
      await copier.copy();
      tookMs = clock.elapsedMs() - startMs;
    }
    await this.#place(from, { ...step, phase: 'paused', forMs: pauseMsMax });
    const pausedMs = clock.elapsedMs();
    await this.#place(from, { ...step, phase: 'fenced' });
    await this.#seal(from);
    const { image, missed } = await copier.copy();
    if (missed.length > 0) throw new Error(`${from} lacks ${missed[0]}`);
    await copier.install(image);
    await this.#place(from, { ...step, phase: 'left' });
    await this.#place(to, { cell: from, epoch, phase: 'serving' });
    say(
      `verified the copy, and switched after a pause of ${((clock.elapsedMs() - pausedMs) / 1000).toFixed(1)} s`,
    );
  }

  /** Clears the new cell of what earlier moves have left there, and resolves with its epoch. */
  async #prepare(holder: AccountStatus, to: string): Promise<number> {
    const { phase = 'serving', cell: other } = holder.placement ?? {};
    if (phase !== 'serving' && other !== to)
      throw new CellRefusal(
        `the account is moving to ${other}; complete that move, or --abandon it`,
      );
    const { store, placement } = await this.#status(to);
    if (holder.store !== undefined && holder.store !== store && !this.#options.leavesFiles)
      throw new CellRefusal(
        `the account's buckets are in ${holder.store}, which ${to} does not use; copy them, and add --leave-files`,
      );
    if (placement === undefined) return 0;
    const isStray = isArriving(placement.phase) && placement.cell !== holder.cell;
    const epoch = placement.epoch + Number(isStray);
    if (isStray || placement.phase === 'left') {
      await this.#place(to, { phase: 'left', cell: holder.cell, epoch, forMs: 0 });
      await this.#waitAt(
        to,
        async () =>
          (await this.#status(to)).placement?.phase === 'left' && 'the removal of its earlier copy',
      );
    }
    return epoch;
  }

  async #status(cell: string): Promise<AccountStatus> {
    const { accountId, cellNamed } = this.#options;
    const status = await cellNamed(cell)('status', { accountId });
    if (status.cell !== cell)
      throw new CellRefusal(`${status.cell} answers at the address of ${cell}`);
    return status;
  }

  #place(cell: string, step: Step): Promise<void> {
    const { accountId, cellNamed } = this.#options;
    return this.#waitAt(cell, () => cellNamed(cell)('place', { ...step, accountId }));
  }

  #seal(cell: string): Promise<void> {
    const { accountId, cellNamed } = this.#options;
    let before: TileId | undefined;
    return this.#waitAt(cell, async () => {
      const sealing = await cellNamed(cell)('seal', { accountId, before });
      before = sealing.before;
      return sealing.left > 0 && 'its recent rows to be sealed';
    });
  }

  /** Repeats a call while it resolves with a text, which says what the cell waits for. */
  async #waitAt(cell: string, call: () => Promise<unknown>): Promise<void> {
    const { clock, timers, say } = this.#options;
    const startMs = clock.elapsedMs();
    let isSaid = false;
    for (let obstacle = await call(); typeof obstacle === 'string'; obstacle = await call()) {
      const waitedMs = clock.elapsedMs() - startMs;
      if (waitedMs > MOVE_WAIT_MS_MAX)
        throw new CellRefusal(`${cell} has waited in vain for ${obstacle}`);
      if (waitedMs > NOTABLE_WAIT_MS && !isSaid) say(`${cell} waits for ${obstacle}`);
      isSaid = waitedMs > NOTABLE_WAIT_MS;
      await timers.sleep(POLL_MS + Math.min(RETRY_MS, waitedMs / 10));
    }
  }
}
