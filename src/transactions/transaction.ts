/**
 * One attempt to change a table. It can do these things, and transactions.ts commits or aborts it:
 *
 *     method         until the commit                          after an abort
 *     append()       the rows are stored, but hidden           they are removed (rollback.ts)
 *     changeRows()   nothing has happened (commit-changes.ts)  staged changes are dropped
 *     alter()        the change is one record, and so commits itself
 *
 * Appended and changed rows become visible together.
 */

import { assert } from '../base/assert.ts';
import type { LogIndex } from '../base/brand.ts';
import {
  batchOf,
  type CatalogState,
  type ImportsRecorded,
  type OpenInsert,
  openInsert,
  type TableEntry,
} from '../catalog/api.ts';
import type { Mutation } from '../mutations/api.ts';
import type { AppendDeps } from './appended-rows.ts';
import { AppendedRows } from './appended-rows.ts';
import type { CommitContext } from './commit-changes.ts';
import { commitMutation } from './commit-changes.ts';
import type { Rollback, RollbackDeps } from './rollback.ts';
import type { Committed } from './transaction-log.ts';
import { interrupted } from './transaction-log.ts';

export interface TransactionDeps extends AppendDeps, RollbackDeps {
  readonly engine: AppendDeps['engine'] & RollbackDeps['engine'];
}

export interface AppendOptions {
  /** Whether rows may replace stored ones, which an abort then restores. */
  readonly isUpsert?: boolean;
  /** Whether the result also counts the rows that equal stored ones, and so change nothing. */
  readonly countsEqualRows?: boolean;
  /**
   * Present if the rows are computed from stored rows of the table. The transaction then fails if
   * these have changed since `position` in the metadata log, or by an upsert after `lastUpsert`.
   */
  readonly read?: { readonly position: LogIndex; readonly lastUpsert: string | undefined };
  /**
   * Present for a new table that is still hidden (catalog/tables/decide-staged-table.ts). This
   * gives it its name, and an abort discards it.
   */
  readonly publish?: () => Promise<void>;
  /** Returns the records of the files that the rows come from, which are committed with them. */
  readonly recordImports?: (state: CatalogState) => ImportsRecorded;
}

export class Transaction {
  /** Users see it as the mutation id. */
  readonly id: string;
  readonly #context: CommitContext;
  readonly #deps: TransactionDeps;
  readonly #rollback: Rollback;
  /** Present from the moment at which the metadata log may have the insert. */
  #insert: OpenInsert | undefined;
  #appended: AppendedRows | undefined;
  #change: { readonly mutation: Mutation; readonly queueMsMax: number | undefined } | undefined;
  #recordImports: AppendOptions['recordImports'];
  #hasAltered = false;
  #hasOpened = false;
  #countsEqualRows = false;

  constructor(context: CommitContext, deps: TransactionDeps, rollback: Rollback) {
    this.id = context.id;
    this.#context = context;
    this.#deps = deps;
    this.#rollback = rollback;
  }

  /** False if it was a statement such as DROP … IF EXISTS that found nothing to do. */
  get hasWork(): boolean {
    return this.#hasAltered || this.isAboutRows;
  }

  /** Whether it appends or changes rows, even if there turn out to be none. */
  get isAboutRows(): boolean {
    return (this.#appended ?? this.#change) !== undefined;
  }

  /**
   * Whether this transaction creates a table, and recovery or another attempt has rolled that back.
   * Writes then fail as if a user had dropped the table, although a retry would succeed.
   */
  get hasLostItsTable(): boolean {
    if (!this.#insert?.createsTable || !this.#hasOpened) return false;
    const open = openInsert(this.#deps.catalog.state.inserts, this.id);
    return open === undefined || open.isAborted === true;
  }

  /** Makes a change of the catalog, on its latest state. `change` may resolve with 'unchanged'. */
  async alter(change: () => Promise<unknown>): Promise<void> {
    await this.#deps.catalog.catchUp();
    this.#context.signal.throwIfAborted();
    if ((await change()) !== 'unchanged') this.#hasAltered = true;
  }

  /** Resolves with the means to write rows to the table. A transaction appends to one table. */
  async append(table: TableEntry, options: AppendOptions = {}): Promise<AppendedRows> {
    assert(this.#insert === undefined, 'a transaction appends to one table');
    const { isUpsert, read, publish, countsEqualRows = false } = options;
    this.#countsEqualRows = countsEqualRows;
    this.#recordImports = options.recordImports;
    const { id, log, retry } = this.#context;
    const { catalog, member, catalogBarrier } = this.#deps;
    // Older members would store the rows without the id that undoes them.
    catalog.compatibility.require('statements');
    this.#insert = {
      id,
      table: table.id,
      member,
      sealed: [],
      ...(retry && { key: retry.key }),
      ...(publish && { createsTable: true }),
      ...(isUpsert && { isUpsert }),
      ...(read && { readAt: read.position }),
    };
    await log.openInsert(this.#insert, retry, read);
    this.#hasOpened = true;
    await publish?.();
    // No member may get a row before it knows that it has to hide it.
    await catalogBarrier();
    this.#appended = new AppendedRows(table, this.#context, this.#deps);
    return this.#appended;
  }

  /**
   * Makes a mutation part of the commit. It does not see the rows that this transaction appends,
   * and must not select those that they replace.
   */
  changeRows(mutation: Mutation, queueMsMax?: number): void {
    assert(this.#change === undefined, 'a transaction has one mutation');
    this.#change = { mutation, queueMsMax };
  }

  /** Resolves when the changes are durable. Other members may not know them yet. */
  async commit(): Promise<Committed> {
    const { id, log, signal } = this.#context;
    const { catalog } = this.#deps;
    const appended = this.#countsEqualRows
      ? this.#appended?.written
      : await this.#appended?.count();
    if (this.isAboutRows) signal.throwIfAborted();
    const ending =
      appended === undefined
        ? undefined
        : (state: CatalogState, changed: number) => [
            log.commitOfInsert(state, id, appended + changed),
            ...(this.#recordImports ? [this.#recordImports(state)] : []),
          ];
    let committed: Committed = { id, rows: 0, restoredRows: 0 };
    if (this.#change !== undefined) {
      if (ending) catalog.compatibility.require('batches');
      const { mutation, queueMsMax } = this.#change;
      const context = { ...this.#context, queueMsMax, alongside: ending };
      committed = await commitMutation(mutation, context, this.#deps);
    } else if (ending !== undefined) {
      if (!(await catalog.commit((state) => batchOf(ending(state, 0))))) throw interrupted();
    } else await this.#rememberKey();
    this.#insert = undefined;
    return committed.id === id
      ? { ...committed, rows: committed.rows + (appended ?? 0) }
      : committed;
  }

  /**
   * Resolves with what has become of the appended rows: 'none' if none can have been written, and
   * 'pending' if recovery has to remove them.
   */
  async abort(): Promise<'none' | 'removed' | 'table-removed' | 'pending'> {
    const [insert, appended] = [this.#insert, this.#appended];
    [this.#insert, this.#appended, this.#change] = [undefined, undefined, undefined];
    if (insert === undefined) return 'none';
    const isDone = await this.#rollback.run(this.id, appended?.times ?? null).then(
      () => true,
      // Recovery continues, and logs its failures.
      () => false,
    );
    if (appended === undefined) return 'none';
    if (!isDone) return 'pending';
    const isKept = this.#deps.catalog.tableById(insert.table) !== undefined;
    return insert.createsTable && !isKept ? 'table-removed' : 'removed';
  }

  /** Keeps a retry of DROP TABLE, for example, from reaching a later table of the same name. */
  async #rememberKey(): Promise<void> {
    const { id: mutationId, retry } = this.#context;
    const { catalog, clock } = this.#deps;
    if (retry === undefined || !catalog.compatibility.allows('mutations')) return;
    const empty = { kind: 'mutation-committed', tiles: [], rows: 0, mutationId } as const;
    const decide = () => ({ ...empty, key: retry.key, atMs: clock.nowMs() });
    // The change has been made, so the statement succeeds even if this fails.
    await catalog.commit(decide, { leavesUnknown: true }).catch(() => {});
  }
}
