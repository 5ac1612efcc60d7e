/**
 * Implements the catalog on the metadata log. Reads use the state folded from all operations. A
 * change is validated against this state (decide-*.ts) and appended, and is durable when its
 * promise resolves.
 *
 * The state before the last operation is kept too, so that listeners can be given the entry of a
 * deleted table.
 */

import type { LogIndex, ShardId, TableId } from '../base/brand.ts';
import { ServiceError } from '../base/errors.ts';
import { METADATA_RECORD_BYTES_MAX } from '../base/limits/substrate.ts';
import type { Clock } from '../host/clock.ts';
import { MetadataContended, OutcomeUnknown, RecordTooLarge } from '../substrate/metadata/api.ts';
import { crossesFence } from './accounts/account-fence.ts';
import { accountIsMoving } from './accounts/placement.ts';
import type { AccountCatalog, Catalog, CatalogChange } from './catalog.ts';
import { changesOf } from './catalog-change.ts';
import type { CatalogState } from './catalog-state.ts';
import type { Decision } from './decision.ts';
import { foldCatalog } from './fold-catalog.ts';
import { FoldedAccount } from './folded-account.ts';
import { type Compatibility, compatibilityWith, type MemberFormats } from './log/compatibility.ts';
import { lacksMark } from './log/format-mark.ts';
import { type CatalogMetadata, OperationLog } from './log/operation-log.ts';
import { fitsRecord } from './log/record-codec.ts';
import {
  batchOf,
  type Commit,
  type Operation,
  operationsIn,
  type TableOperation,
} from './operations.ts';
import { type AccountKey, OWN_ACCOUNT, type TableEntry } from './tables/entries.ts';
import type { ExtendOutcome } from './tables/schema-additions.ts';
import { SchemaExtender } from './tables/schema-extender.ts';
import type { SchemaAdditions } from './tables/table-schema.ts';
import type { ErasureProgress } from './tiles/erasures.ts';
import type { EpochKey } from './tiles/read-set.ts';
import { areEpochsCurrent, CommitConflict, readSetOf, tilesOf } from './tiles/tile-commit.ts';
import { wholeCommit } from './transactions/fold-staged.ts';
import { type CommitsSince, RecentCommits } from './transactions/recent-commits.ts';

export interface CatalogOptions {
  readonly metadata: CatalogMetadata;
  readonly clock: Clock;
  /** The 12-digit ID of the server's default account. */
  readonly accountId: string;
  /** Whether tables are soft-deleted, so that they can be restored for a while. Default: false. */
  readonly keepsTables?: () => boolean;
  /** Returns the members of the cluster. While it returns none, every feature is allowed. */
  readonly members?: () => MemberFormats | undefined;
}

export function createCatalog(options: CatalogOptions): Catalog {
  return new FoldedCatalog(options);
}

class FoldedCatalog implements Catalog {
  readonly own: AccountCatalog;
  readonly compatibility: Compatibility;
  readonly #log: OperationLog;
  readonly #clock: Clock;
  readonly #keepsTables: () => boolean;
  readonly #extender: SchemaExtender;
  readonly #recent: RecentCommits;
  readonly #listeners = new Set<(change: CatalogChange) => void>();
  /**
   * Keyed by account ID; the default account is also under its key. The map stays small, because
   * requests only carry the accounts of known access keys.
   */
  readonly #accounts = new Map<string, AccountCatalog>();
  #before: CatalogState;

  constructor(options: CatalogOptions) {
    this.#log = new OperationLog(options.metadata);
    this.#clock = options.clock;
    this.#keepsTables = options.keepsTables ?? (() => false);
    this.compatibility = compatibilityWith(options.members ?? (() => undefined), () => this.state);
    this.own = this.#account(options.accountId);
    this.#accounts.set(options.accountId, this.own);
    this.#accounts.set(OWN_ACCOUNT, this.own);
    this.#extender = new SchemaExtender({
      state: () => this.state,
      change: (decide) => this.#change(decide),
    });
    this.#before = this.#log.state;
    this.#recent = new RecentCommits(this.position);
    this.#log.onChange((state, operation, index) => {
      const changes = operationsIn(operation).flatMap((each, at, all) => {
        const before = this.#before;
        this.#before = at === all.length - 1 ? state : foldCatalog(before, each);
        const whole = each.kind === 'mutation-committed' ? wholeCommit(before, each) : each;
        this.#recent.add(before, whole, index);
        return changesOf(before, this.#before, whole);
      });
      for (const change of changes) for (const listener of this.#listeners) listener(change);
    });
  }

  get state(): CatalogState {
    return this.#log.state;
  }

  get position(): LogIndex {
    return this.#log.position;
  }

  forAccount(accountId: string): AccountCatalog {
    let account = this.#accounts.get(accountId);
    if (account === undefined) {
      account = this.#account(accountId);
      this.#accounts.set(accountId, account);
    }
    return account;
  }

  accounts(): readonly AccountCatalog[] {
    const { accounts } = this.state;
    const others = accounts.sortedKeys.filter((key) => key !== OWN_ACCOUNT);
    const ids = new Set([this.own.accountId, ...others]);
    return [...ids].map((accountId) => this.forAccount(accountId));
  }

  tableById(id: TableId): TableEntry | undefined {
    return this.state.tables.get(id);
  }

  commitsSince(table: TableId, position: LogIndex): CommitsSince | undefined {
    return this.#recent.since(table, position);
  }

  extendSchema(table: TableId, additions: SchemaAdditions): Promise<ExtendOutcome> {
    return this.#extender.extend(table, additions);
  }

  async commit(
    decide: (state: CatalogState) => Commit | undefined,
    { leavesUnknown = false } = {},
  ): Promise<boolean> {
    for (;;) {
      let isDecided = false;
      try {
        await this.#log.change((state) => {
          const decided = decide(state);
          const parts = (decided ? operationsIn(decided) : []).map((each) =>
            withReadSet(state, each),
          );
          const operation = parts.every((each) => each !== undefined) ? batchOf(parts) : undefined;
          if (operation !== undefined && crossesFence(state, operation))
            throw isRoutine(operation) ? new CommitConflict('fenced') : accountIsMoving();
          isDecided = operation !== undefined;
          return operation;
        });
        return isDecided;
      } catch (error) {
        if (error instanceof CommitConflict) return false;
        if (!(error instanceof OutcomeUnknown) || leavesUnknown) throw clientError(error);
        if (await error.resolve()) return true;
      }
    }
  }

  fitsRecord(commit: Commit): boolean {
    return fitsRecord(commit);
  }

  async fenceCommits(table: TableId): Promise<void> {
    await this.#change((state) => {
      if (!state.tables.has(table)) return undefined;
      const epoch = this.#nextEpoch(state, `table ${table}`);
      return { kind: 'commits-fenced', table, epoch, atMs: this.#clock.nowMs() };
    });
  }

  async recordErasure(progress: ErasureProgress): Promise<void> {
    await this.#change(() => ({ kind: 'erasure-progressed', progress, atMs: this.#clock.nowMs() }));
  }

  /** The position in the log keeps epochs ascending even if an older snapshot has lost them. */
  #nextEpoch({ epochs }: CatalogState, key: EpochKey): number {
    return Math.max((epochs.get(key) ?? 0) + 1, this.#log.position);
  }

  async markFormat(format: number): Promise<boolean> {
    let isNew = false;
    await this.#change((state) => {
      isNew = lacksMark(state, format);
      return isNew ? { kind: 'format-marked', format } : undefined;
    });
    return isNew;
  }

  async fixShards(shards: number): Promise<number> {
    const state = await this.#change(({ next, owners, earlierShards }) => {
      // The first process sets the number. Afterwards only addShards() changes it, because tiles
      // never move to another shard.
      const isFixed = owners.size > 0 || next.table > 1 || earlierShards.length > 0;
      return isFixed ? undefined : { kind: 'shards-fixed', shards };
    });
    return state.shards;
  }

  async addShards(total: number): Promise<number> {
    const state = await this.#change(({ shards }) =>
      total > shards ? { kind: 'shards-added', shards: total } : undefined,
    );
    return state.shards;
  }

  async ownShard(shard: ShardId, owner: string): Promise<void> {
    await this.#change((state) => {
      const epoch = this.#nextEpoch(state, `shard ${shard}`);
      return { kind: 'shard-owned', shard, owner, epoch };
    });
  }

  async migrateSharedDatabases(served: readonly string[]): Promise<void> {
    const [to, ...others] = new Set(served);
    if (to === undefined || others.length > 0 || to === this.own.accountId) return;
    await this.#change(({ areSeparate, accounts }) =>
      areSeparate || !accounts.has(OWN_ACCOUNT) ? undefined : { kind: 'account-moved', to },
    );
  }

  async catchUp(): Promise<void> {
    await this.#log.catchUp();
  }

  onChange(listener: (change: CatalogChange) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #account(accountId: string): AccountCatalog {
    return new FoldedAccount({
      accountId,
      keyOf: (state, id) => this.#keyOf(state, id),
      clock: this.#clock,
      keepsTables: this.#keepsTables,
      compatibility: this.compatibility,
      state: () => this.state,
      position: () => this.position,
      change: (decide) => this.#change(decide),
    });
  }

  /**
   * An account with state under its own ID keeps that state if a change of `--account-id` makes it
   * the default account.
   */
  #keyOf({ accounts }: CatalogState, accountId: string): AccountKey {
    const isOwn = accountId === this.own?.accountId && !accounts.has(accountId);
    return isOwn ? OWN_ACCOUNT : accountId;
  }

  #change(decide: (state: CatalogState) => Decision<Operation>): Promise<CatalogState> {
    return this.changeForMove((state) => {
      const decision = decide(state);
      const isOperation = decision !== undefined && !(decision instanceof Error);
      return isOperation && crossesFence(state, decision) ? accountIsMoving() : decision;
    });
  }

  async changeForMove(decide: (state: CatalogState) => Decision<Operation>): Promise<CatalogState> {
    try {
      return await this.#log.change(decide);
    } catch (error) {
      throw clientError(error);
    }
  }
}

/** Returns undefined if an epoch of the operation's read set has been raised. */
function withReadSet(state: CatalogState, operation: TableOperation): TableOperation | undefined {
  if ('read' in operation && operation.read !== undefined)
    return areEpochsCurrent(state, operation.read) ? operation : undefined;
  const tiles = tilesOf(operation);
  const id = operation.kind === 'mutation-committed' ? operation.staged : undefined;
  const staged = id === undefined ? undefined : state.staged.get(id);
  const { table } =
    staged ?? (tiles[0] === undefined ? undefined : state.tiles.tile(tiles[0])) ?? {};
  const read = table !== undefined && { read: readSetOf(state, { table, tiles }) };
  return { ...operation, ...read };
}

/** Whether the server commits this by itself, so that there is no client to tell of a refusal. */
function isRoutine({ kind }: Commit): boolean {
  return kind === 'generation-opened' || kind === 'tile-cut';
}

/** Clients resolve an unknown outcome by retrying, because requests are idempotent. */
function clientError(error: unknown): unknown {
  if (error instanceof OutcomeUnknown) return error.cause;
  if (error instanceof RecordTooLarge) {
    const message =
      `The change takes ${error.bytes} bytes to describe, and the limit is ` +
      `${METADATA_RECORD_BYTES_MAX}. Nothing was changed.`;
    return new ServiceError('ValidationException', message, { cause: error });
  }
  if (!(error instanceof MetadataContended)) return error;
  const message = 'Too many changes are being made at once. Retry the request.';
  return new ServiceError('ThrottlingException', message, { cause: error });
}
