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
import { isArriving, isHolding, lastSwitchOf, switchNeededToRemove } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';
import {
  type AccountStatus,
  type CallCell,
  CellRefusal,
  type PlaceRequest,
  UnknownStep,
} from '../cell-api.ts';
import { outdatedText, outdates, strandedText } from '../other-cells.ts';
import { AccountCopier, type CopierOptions } from './account-copier.ts';
import { isWhole } from './decide-placement.ts';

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

/** A copy that a revival sets aside is kept until an operator removes it. */
const CENTURY_MS = 100 * 365 * 86_400_000;
const REVIVAL_PAUSE_MS = 60_000;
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
    const holder = await this.#findHolder();
    const { cell } = holder;
    if (cell === other) throw new CellRefusal(`${other} serves the account`);
    const { placement } = await this.#status(other);
    if (outdates(placement, holder.placement)) throw this.#disagreement(other, cell);
    const { phase, epoch = 1 } = placement ?? {};
    if (isArriving(phase))
      throw new CellRefusal(`the account is moving to ${other}; use \`cells move --abandon\``);
    if (phase !== 'removed')
      await this.#place(other, { phase: 'left', cell, epoch, forMs: this.#options.keepMs });
  }

  /**
   * Makes the copy in one cell the valid one, after a restore or the loss of a cell. Every other
   * cell that would serve the account hands it over, and keeps its own copy. Resolves with their
   * names.
   */
  async revive(
    cell: string,
    all: readonly string[],
    isForced: boolean,
  ): Promise<readonly string[]> {
    const own = await this.#status(cell);
    if (!isWhole(own.placement)) throw new CellRefusal(`${cell} has no whole copy of the account`);
    const others: AccountStatus[] = [];
    for (const name of all.filter((each) => each !== cell)) {
      const status = await this.#status(name).catch(({ message }: Error) => {
        if (!isForced) throw new CellRefusal(`${message}; if ${name} is lost, add --force`);
      });
      if (status) others.push(status);
    }
    const holders = others.filter(({ cell: name, placement }) =>
      placement ? isHolding(placement.phase) : name === this.#options.assigned,
    );
    const valid = holders.find(
      (holder) =>
        ![own, ...others].some(
          (each) => each !== holder && outdates(each.placement, holder.placement),
        ),
    );
    if (valid !== undefined && !isForced)
      throw new CellRefusal(
        `${valid.cell} serves the account, and has what was written since it moved there; ` +
          `use \`cells move\`, or add --force to go back to the copy in ${cell}`,
      );
    const epoch = 1 + Math.max(...[own, ...others].map(({ placement }) => placement?.epoch ?? 0));
    const setAside = { cell, phase: 'left', forMs: CENTURY_MS, isRevival: true } as const;
    const newer = others.filter(
      ({ placement }) =>
        placement?.phase === 'left' && isWhole(placement) && outdates(placement, own.placement),
    );
    for (const { cell: name, placement } of newer)
      await this.#place(name, { ...setAside, epoch: placement!.epoch });
    for (const { cell: from } of holders) {
      await this.#place(from, { cell, epoch, phase: 'leaving' });
      await this.#pause(from, { cell, epoch }, REVIVAL_PAUSE_MS);
      await this.#place(from, { ...setAside, epoch });
    }
    const from = holders[0]?.cell ?? own.placement?.cell ?? cell;
    await this.#place(cell, { cell: from, epoch, phase: 'serving', isRevival: true });
    return [...holders, ...newer].map((each) => each.cell);
  }

  #disagreement(witness: string, outdated: string): CellRefusal {
    return new CellRefusal(outdatedText(this.#options.accountId, witness, outdated));
  }

  /** Follows the account from cell to cell, and completes a move that has been committed. */
  async #findHolder(): Promise<AccountStatus> {
    let status = await this.#status(this.#options.assigned);
    for (let hops = 0; hops < CELL_HOPS_MAX; hops++) {
      const { cell, placement } = status;
      if (status.outdatedBy !== undefined) throw this.#disagreement(status.outdatedBy, cell);
      if (placement === undefined || isHolding(placement.phase)) return status;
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
      'no cell serves the account; if one was restored from an earlier backup, use `cells revive`',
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
    for (let round = 1; ; round++) {
      const startMs = clock.elapsedMs();
      await this.#seal(from);
      await copier.copy();
      const isShort = clock.elapsedMs() - startMs <= pauseMsMax / 4;
      // What an upload or a statement has added meanwhile is copied before the pause, too.
      const hasWaited = await this.#untilQuiet(from);
      if ((isShort && !hasWaited) || round === MOVE_ROUNDS_MAX) break;
    }
    const pausedMs = await this.#pause(from, step, pauseMsMax);
    const { image, missed } = await copier.copy();
    if (missed.length > 0) throw new Error(`${from} lacks ${missed[0]}`);
    await copier.install(image);
    await this.#place(from, { ...step, phase: 'left' });
    await this.#place(to, { cell: from, epoch, phase: 'serving' });
    say(
      `verified the copy, and switched after a pause of ${((clock.elapsedMs() - pausedMs) / 1000).toFixed(1)} s`,
    );
  }

  /**
   * Waits, without holding the account, for all that would outlast a pause. Says if there was any.
   */
  async #untilQuiet(cell: string): Promise<boolean> {
    const { accountId, cellNamed, pauseMsMax } = this.#options;
    let hasWaited = false;
    await this.#waitAt(cell, async () => {
      const obstacle = await cellNamed(cell)('obstacle', {
        accountId,
        forMs: pauseMsMax / 4,
      }).catch((error: unknown) => (error instanceof UnknownStep ? null : Promise.reject(error)));
      hasWaited ||= obstacle !== null;
      return obstacle;
    });
    return hasWaited;
  }

  /**
   * Holds the account, fences it, and seals its rows. Resolves with the time when the pause began.
   */
  async #pause(cell: string, step: Pick<Step, 'cell' | 'epoch'>, forMs: number): Promise<number> {
    await this.#place(cell, { ...step, phase: 'paused', forMs });
    const pausedMs = this.#options.clock.elapsedMs();
    await this.#place(cell, { ...step, phase: 'fenced' });
    await this.#seal(cell);
    return pausedMs;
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
    const needed = placement.phase === 'left' ? switchNeededToRemove(placement) : 0;
    if (needed > lastSwitchOf(holder.placement) || outdates(placement, holder.placement))
      throw this.#disagreement(to, holder.cell);
    if (placement.hasDiverged)
      throw new CellRefusal(
        `the copy in ${to} may have rows that ${holder.cell} lacks; give it up with \`cells remove\` first`,
      );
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
