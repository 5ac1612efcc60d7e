/**
 * What the other cells have last said about their accounts, and what that means for this one.
 *
 * A cell cannot tell by itself that its copy of an account is the wrong one. The cells file may
 * have been edited without a move, or the cell may have been restored to a time before a move.
 * Either way it would begin a second history, so it answers the account with a 503 instead.
 */
import { OTHER_CELLS_POLL_MS } from '../base/limits/cells.ts';
import { isHolding, lastSwitchOf, type Placement } from '../catalog/api.ts';
import { BackgroundTask } from '../host/background-task.ts';
import type { Timers } from '../host/timers.ts';
import { type AccountClaim, type CallCell, SecretRefused, UnknownStep } from './cell-api.ts';

export class OtherCells {
  /** The cells that have refused this one's secrets in their last answer. */
  readonly refusing = new Set<string>();
  /** By cell and account. A cell that does not answer keeps its last claims. */
  readonly #claims = new Map<string, ReadonlyMap<string, AccountClaim>>();

  /** Resolves when the cells have been asked once, with a function that stops asking them. */
  async watch(
    clients: () => ReadonlyMap<string, CallCell>,
    timers: Timers,
  ): Promise<() => Promise<void>> {
    const run = async (): Promise<void> => {
      const all = clients();
      for (const known of [this.#claims, this.refusing])
        for (const name of known.keys()) if (!all.has(name)) known.delete(name);
      await Promise.all([...all].map(([name, call]) => this.#ask(name, call)));
    };
    await run();
    const task = new BackgroundTask({ timers, intervalMs: OTHER_CELLS_POLL_MS, run }).start();
    return () => task.stop();
  }

  get accountIds(): ReadonlySet<string> {
    return new Set([...this.#claims.values()].flatMap((claims) => [...claims.keys()]));
  }

  hasAnswered(cell: string): boolean {
    return this.#claims.has(cell);
  }

  /** Returns the name of the first cell whose claim on the account passes the test. */
  find(accountId: string, passes: (claim: AccountClaim) => boolean): string | undefined {
    for (const [name, claims] of this.#claims) {
      const claim = claims.get(accountId);
      if (claim !== undefined && passes(claim)) return name;
    }
    return undefined;
  }

  async #ask(name: string, call: CallCell): Promise<void> {
    try {
      const claims = await call('claims', {}).catch(async (error: unknown) => {
        if (!(error instanceof UnknownStep)) throw error;
        return (await call('accounts', {})).map((accountId) => ({ accountId, hasTables: true }));
      });
      this.#claims.set(name, new Map(claims.map((claim) => [claim.accountId, claim])));
      this.refusing.delete(name);
    } catch (error) {
      if (error instanceof SecretRefused) this.refusing.add(name);
    }
  }
}

/** Whether the other placement shows that a cell with this one must not serve the account. */
export function outdates(other: Placement | undefined, own: Placement | undefined): boolean {
  const [theirs, ours] = [lastSwitchOf(other), lastSwitchOf(own)];
  // Two revivals can draw the same epoch, if each was made while the other cell was down.
  return theirs > ours || (theirs === ours && theirs > 0 && isHolding(other?.phase));
}

export function strandedText(accountId: string, holder: string, assigned: string): string {
  return (
    `The cells file assigns account ${accountId} to ${assigned}, but its tables are in ${holder}. ` +
    `Assign it to ${holder} again, and use \`tessera cells move\`. To give those tables up instead, ` +
    `use \`tessera cells remove --from ${holder}\`.`
  );
}

export function outdatedText(accountId: string, witness: string, outdated: string): string {
  return (
    `The cells disagree about account ${accountId}: ${witness} knows of a move that ${outdated} has ` +
    `forgotten, probably in a restore. Restore ${outdated} to a later time, or choose the valid ` +
    'copy with `tessera cells revive`.'
  );
}
