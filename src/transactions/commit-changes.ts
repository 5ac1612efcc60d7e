/**
 * Commits a mutation of any size, together with those of the table's markers and downsampled views.
 *
 *     seal hot rows ─► write the new objects ─► do they fit one record? ── yes ─► commit
 *                               ▲                         │ no
 *                               └──── stage them in several records
 *
 * Maintenance continues meanwhile, so each round is decided on the latest state. It writes only
 * what has been replaced since the previous round, and its record has only what differs from the
 * staged changes. Nothing is visible before that record. A crash leaves staged changes, which
 * recovery ends, and objects that no tile references.
 *
 * Rows written while a mutation runs may be ordered before or after it. A transaction that had
 * appended rows but not committed when the mutation began is ordered after it, as a whole. If that
 * is impossible, the mutation waits for that transaction and begins again.
 */

import type { TableId } from '../base/brand.ts';
import { RowsLocked, type ServiceError, validation } from '../base/errors.ts';
import { CHANGE_TRIES_MAX } from '../base/limits/write.ts';
import { quotedName } from '../base/text/sql-quotes.ts';
import type {
  CatalogState,
  ChangesStaged,
  Commit,
  MutationCommitted,
  TableOperation,
} from '../catalog/api.ts';
import { batchOf, stagingOperations, untilInsertsEnd, withStaged } from '../catalog/api.ts';
import type { ReachCrashPoint } from '../maintenance/api.ts';
import { inlineManifest } from '../maintenance/api.ts';
import type { Decision, Mutation, TableMutationOptions } from '../mutations/api.ts';
import { busyError, keptWritingError, TableMutation } from '../mutations/api.ts';
import { RunFailure } from '../operators/api.ts';
import type { QueryEngine } from '../query/execute/api.ts';
import type { Committed, RetryKey, TransactionLogDeps } from './transaction-log.ts';
import { committedWith, entryIdOf, interrupted, type TransactionLog } from './transaction-log.ts';

export interface CommitDeps extends TableMutationOptions, TransactionLogDeps {
  readonly engine: Pick<QueryEngine, 'sqlOverFiles'>;
  readonly reached: ReachCrashPoint;
}

/** The transaction to which a mutation belongs. */
export interface CommitContext {
  readonly id: string;
  readonly log: TransactionLog;
  readonly signal: AbortSignal;
  readonly retry?: RetryKey | undefined;
  /** How long the first piece of SQL may wait for a query worker. */
  readonly queueMsMax?: number | undefined;
  /**
   * Returns the operations that commit appended rows in the same record, given the number of
   * changed rows.
   */
  readonly alongside?:
    | ((state: CatalogState, rows: number) => readonly TableOperation[])
    | undefined;
}

/**
 * Rounds of a change of type before it locks the table. The second converts what was written during
 * the first, so writes then have to wait only for a few more rows.
 */
const UNLOCKED_TRIES = 2;

/** A rejection means that nothing has changed, unless the server stops during the commit. */
export async function commitMutation(
  mutation: Mutation,
  context: CommitContext,
  deps: CommitDeps,
): Promise<Committed> {
  const { compatibility } = deps.catalog;
  compatibility.require(mutation.kind === 'set-data-type' ? 'type-changes' : 'mutations');
  const { companions = [] } = mutation;
  if (companions.length === 0 || compatibility.allows('batches'))
    return await waitingForLocks([mutation, ...companions], context, deps);
  // Older members need a commit for each table.
  const committed = await waitingForLocks([mutation], context, deps);
  const { retry } = context;
  for (const companion of companions) {
    const suffix = companion.table.view ? companion.table.id : 'markers';
    const own = { id: committed.id, retry: retry && { ...retry, key: `${retry.key} ${suffix}` } };
    await waitingForLocks([companion], { ...context, ...own, isFollowUp: true }, deps).catch(
      (error: Error) => {
        throw companionUnchanged(companion, error);
      },
    );
  }
  return committed;
}

/** The first gives the transaction its result. */
type Mutations = readonly [Mutation, ...Mutation[]];

interface Context extends CommitContext {
  /** Present if the mutation completes a committed one. It may then find nothing. */
  readonly isFollowUp?: true;
}

async function waitingForLocks(mutations: Mutations, context: Context, deps: CommitDeps) {
  for (let tries = 1; ; tries++) {
    try {
      return await new ChangeCommit(mutations, context, deps).run();
    } catch (error) {
      const isLocked = error instanceof RowsLocked && tries < CHANGE_TRIES_MAX;
      if (!(isLocked && (await untilInsertsEnd(deps, error.inserts)))) throw error;
    }
  }
}

/** What one round has found. Without `batch` there is nothing to commit, or not yet. */
interface Round {
  readonly result: Committed;
  /** One for each table, unless another attempt of the transaction has committed. */
  readonly decisions: readonly Decision[];
  readonly batch?: Commit | undefined;
  /** What has to happen before the next round. */
  readonly prepare?: () => Promise<void>;
}

class ChangeCommit {
  readonly #mutation: Mutation;
  readonly #context: Context;
  readonly #deps: CommitDeps;
  readonly #tables: readonly TableMutation[];
  /** The time of deletion. It is fixed by the first staging, because staged rows have it. */
  #stagedAtMs: number | undefined;
  /** The ids of the entries in which it has staged changes. */
  readonly #entries = new Set<string>();
  /** Whether a commit has been sent and has not returned. If it fails, its objects are kept. */
  #isCommitting = false;

  constructor(mutations: Mutations, context: Context, deps: CommitDeps) {
    [this.#mutation] = mutations;
    this.#context = context;
    this.#deps = deps;
    const { id, signal, retry, queueMsMax } = context;
    const { accountId } = deps.catalog.forAccount(this.#mutation.table.account);
    const sender = { accountId, ...(queueMsMax !== undefined && { queueMsMax }) };
    const execute = deps.engine.sqlOverFiles(sender, signal);
    const isDone = (state: CatalogState) => committedWith(state, retry) !== undefined;
    this.#tables = mutations.map(
      (each) => new TableMutation(deps, { ...each, execute, transaction: id }, { signal, isDone }),
    );
  }

  async run(): Promise<Committed> {
    const { catalog, reached } = this.#deps;
    let done: Round | undefined;
    try {
      for (const table of this.#tables) table.checkTargets(catalog.state);
      this.#requireUndoable(catalog.state);
      done = await this.#committed();
      reached('change: recorded');
      return done.result;
    } finally {
      if (!this.#isCommitting) {
        await this.#endStaging();
        for (const [at, table] of this.#tables.entries()) table.end(done?.decisions[at]);
      }
    }
  }

  /** A change of type first converts what is stored, and makes writes wait only for the rest. */
  async #committed(): Promise<Round> {
    const { typeChange, table } = this.#mutation;
    const { log, id } = this.#context;
    const rounds = () => this.#rounds(CHANGE_TRIES_MAX);
    const done =
      typeChange === undefined
        ? await rounds()
        : ((await this.#rounds(UNLOCKED_TRIES)) ?? (await log.whileLocked(id, table.id, rounds)));
    if (done === undefined) throw typeChange ? keptWritingError() : busyError();
    return done;
  }

  /** Resolves with undefined if none of them has committed. */
  async #rounds(count: number): Promise<Round | undefined> {
    for (let tries = 0; tries < count; tries++) {
      if (tries === 0 || this.#mutation.typeChange)
        for (const table of this.#tables) await table.sealHotRows();
      const done = await this.#deps.magnetic.manifests.reading(async () => {
        for (const table of this.#tables) await table.computeOutcomes();
        return await this.#commit();
      });
      if (done !== undefined) return done;
    }
    return undefined;
  }

  async #commit(): Promise<Round | undefined> {
    let round: Round | undefined;
    const isCommitted = await this.#deps.catalog.commit((state) => {
      // Being called again means that the previous record was not committed.
      this.#isCommitting = false;
      round = this.#decide(state);
      this.#isCommitting = round?.batch !== undefined;
      return round?.batch;
    });
    this.#isCommitting = false;
    if (round?.prepare === undefined) return isCommitted || !round?.batch ? round : undefined;
    await round.prepare();
    return undefined;
  }

  /** Returns undefined if there are objects whose outcome is not known. */
  #decide(state: CatalogState): Round | undefined {
    const { id, retry, alongside, isFollowUp } = this.#context;
    const earlier = committedWith(state, retry);
    if (earlier !== undefined) return { result: earlier, decisions: [] };
    this.#checkEntries(state);
    this.#requireUndoable(state);
    const stamp = { mutationId: id, atMs: this.#stagedAtMs ?? this.#deps.clock.nowMs() };
    const decisions = this.#tables.map((table) => table.decide(state, stamp));
    if (!decisions.every((each) => each !== undefined)) return undefined;
    if (!isFollowUp && decisions.every(({ isEmpty }) => isEmpty)) this.#tables[0]!.checkErased();
    const { rows, restoredRows } = decisions[0]!;
    const found = { result: { id, rows, restoredRows }, decisions };
    if (decisions.some(({ offloaded }) => offloaded))
      return { ...found, prepare: () => this.#inline(decisions) };
    // The first table has the key, even if it has no changes: a retry must not change rows
    // that have been written since.
    const key = alongside === undefined ? retry?.key : undefined;
    const commits = decisions.flatMap(({ commit, isEmpty }, at) => {
      if (at === 0 && key !== undefined) return this.#withoutStagedTiles({ ...commit, key }, state);
      return isEmpty ? [] : this.#withoutStagedTiles(commit, state);
    });
    const batch = batchOf([...(alongside?.(state, rows) ?? []), ...commits]);
    if (batch === undefined || this.#deps.catalog.fitsRecord(batch)) return { ...found, batch };
    return { ...found, prepare: () => this.#stage(decisions, stamp.atMs) };
  }

  #withoutStagedTiles(commit: MutationCommitted, { staged }: CatalogState): MutationCommitted {
    const entry = commit.read && staged.get(entryIdOf(this.#context.id, commit.read.table));
    return entry === undefined ? commit : withStaged(commit, entry);
  }

  async #stage(decisions: readonly Decision[], atMs: number): Promise<void> {
    const { catalog, reached } = this.#deps;
    if (!catalog.compatibility.allows('staged-changes')) throw tooLargeForOlderMembers();
    this.#stagedAtMs = atMs;
    for (const { commit } of decisions) {
      if (commit.read === undefined) continue;
      const header = this.#headerOf(commit.read.table);
      for (const operation of stagingOperations(
        commit,
        header,
        catalog.state.staged.get(header.id),
      )) {
        if (this.#context.signal.aborted) throw new RunFailure('cancelled', 'cancelled');
        await this.#record(operation);
        reached('change: staged');
      }
    }
  }

  /** Makes offloaded tiles resident. They stay so while their table has staged changes. */
  async #inline(decisions: readonly Decision[]): Promise<void> {
    const { catalog } = this.#deps;
    for (const { commit, offloaded = [] } of decisions) {
      if (offloaded.length > 1 && commit.read && catalog.compatibility.allows('staged-changes')) {
        const header = this.#headerOf(commit.read.table);
        await this.#record({ kind: 'changes-staged', ...header, tiles: [] });
      }
      for (const manifest of offloaded) await inlineManifest(this.#deps, manifest);
    }
  }

  async #record(operation: ChangesStaged): Promise<void> {
    const isRecorded = await this.#deps.catalog.commit((state) => {
      this.#checkEntries(state);
      return operation;
    });
    if (isRecorded) this.#entries.add(operation.id);
  }

  /**
   * Another member that has lost contact with this one may end its entries. That retires the staged
   * objects, which therefore must never be committed.
   */
  #checkEntries({ staged }: CatalogState): void {
    for (const id of this.#entries) if (!staged.has(id)) throw interrupted();
  }

  #headerOf(table: TableId) {
    const { member, clock } = this.#deps;
    return { id: entryIdOf(this.#context.id, table), table, member, atMs: clock.nowMs() };
  }

  /** Ends the staged changes that no commit has applied. If that fails, recovery does it. */
  async #endStaging(): Promise<void> {
    const { id, log } = this.#context;
    for (const entry of [...this.#deps.catalog.state.staged.values()])
      if (entry.id === entryIdOf(id, entry.table)) await log.end(entry.id).catch(() => {});
  }

  /** Throws ValidationException if no table has the rows of the mutation that is to be undone. */
  #requireUndoable({ tiles }: CatalogState): void {
    const { clock, keepDeletedMs = Number.POSITIVE_INFINITY } = this.#deps;
    const { reverts, companions = [] } = this.#mutation;
    if (reverts === undefined || this.#context.isFollowUp) return;
    // Expired rows are removed tile by tile, so those that are left may be only a part.
    const isKept = [this.#mutation, ...companions]
      .flatMap(({ table }) => tiles.resident(table.id))
      .flatMap(({ deleted = [] }) => deleted)
      .some(
        ({ mutationId, atMs }) => mutationId === reverts && atMs > clock.nowMs() - keepDeletedMs,
      );
    if (isKept) return;
    throw validation(
      `Mutation '${reverts}' has no deleted rows in this table: the id is unknown, or its rows have ` +
        'expired or been restored already. SHOW MUTATIONS lists what can be undone.',
    );
  }
}

function tooLargeForOlderMembers(): ServiceError {
  return validation(
    'A statement can change so many objects when all members run this version without ' +
      '--compatible-with. Until then, divide it into several statements, each for a part of the time.',
  );
}

function companionUnchanged({ name, table }: Mutation, cause: Error): ServiceError {
  return validation(
    `The rows were changed, but not their ${table.view ? 'view' : 'markers'}. Repeat the statement for ` +
      `${quotedName(name.database)}.${quotedName(name.table)}, where it failed: ${cause.message}`,
  );
}
