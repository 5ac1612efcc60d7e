/**
 * The load of an import that replaces earlier ones. Unlike other imports it is one transaction: its
 * rows stay hidden until a single commit shows them, deletes the rows of the earlier files, and
 * records the new files. If it is closed before that, it is rolled back.
 */
import { assert } from '../../base/assert.ts';
import { tableResource } from '../../base/caller.ts';
import { validation } from '../../base/errors.ts';
import { FastPaths } from '../../base/fast-paths.ts';
import { replacedFiles } from '../../base/rows/import-records.ts';
import { BulkLoad, type BulkLoads, type LoadBatch, type LoadOptions } from '../../bulk/api.ts';
import {
  type BegunImport,
  type Catalog,
  type CatalogState,
  decideImports,
  openInsert,
  type TableEntry,
} from '../../catalog/api.ts';
import { type Clock, nowNanos } from '../../host/clock.ts';
import { planReplacedFiles } from '../../mutations/api.ts';
import {
  type AuditedChange,
  type Transaction,
  type Transactions,
  tableGone,
} from '../../transactions/api.ts';

export interface ReplacingDeps {
  readonly bulkLoads: BulkLoads;
  readonly catalog: Catalog;
  readonly clock: Clock;
  readonly transactions: Transactions;
}

export interface Replacing {
  /** The records of the new files. They name the files that they replace. */
  readonly imports: readonly BegunImport[];
  readonly by: AuditedChange['by'];
}

export class ReplacingLoad {
  /** The number of rows that have been added. */
  rows = 0;
  readonly #options: LoadOptions;
  readonly #opened: Promise<BulkLoad>;
  readonly #committed: Promise<unknown>;
  #end = (): void => {};
  #isFlushed = false;

  /** `id` becomes the id of the transaction. Throws ValidationException if it has been used. */
  constructor(
    deps: ReplacingDeps,
    { id, table, imports, by }: Replacing & { readonly id: string; readonly table: TableEntry },
    options: LoadOptions,
  ) {
    const { catalog, clock } = deps;
    catalog.compatibility.require('import-records');
    const isUsed = table.imports?.some(({ load }) => load === id);
    if (id === '' || isUsed || openInsert(catalog.state.inserts, id))
      throw validation('A stream that replaces files needs a LoadId that no other import has.');
    const recordImports = ({ tables }: CatalogState) => {
      const current = tables.get(table.id);
      if (current === undefined) throw tableGone();
      const begun = decideImports(current, imports);
      const atMs = clock.nowMs();
      return { kind: 'imports-recorded', table: table.id, begun, progress: [], atMs } as const;
    };
    const ended = new Promise<void>((resolve) => {
      this.#end = resolve;
    });
    let open = (_: BulkLoad): void => {};
    const opening = new Promise<BulkLoad>((resolve) => {
      open = resolve;
    });
    const work = async (transaction: Transaction): Promise<void> => {
      const rows = await transaction.append(table, { recordImports, countsEqualRows: true });
      const load = new BulkLoad(deps.bulkLoads, { ...options, ...rows.loadOptions, onDone() {} });
      try {
        open(load);
        await ended;
        rows.signal.throwIfAborted();
        assert(this.#isFlushed, 'a load that is closed early has been aborted');
        await load.flush();
      } finally {
        await load.close();
      }
      if (rows.written === 0) throw validation('No row was accepted, so nothing was replaced.');
      const context = { nowNanos: nowNanos(clock), fastPaths: new FastPaths([]) };
      const current = catalog.tableById(table.id) ?? table;
      transaction.changeRows(planReplacedFiles(current, [...replacedFiles(imports)], context));
    };
    const audit = {
      operations: ['DeleteRecords', 'WriteRecords'],
      resource: tableResource(options),
      by,
    };
    this.#options = options;
    this.#committed = deps.transactions.run({ id, audit, signal: options.signal }, work);
    this.#opened = Promise.race([opening, this.#committed.then(() => opening)]);
    // A failure is thrown by the next call.
    this.#opened.catch(() => {});
  }

  async add(batch: LoadBatch): Promise<void> {
    this.rows += batch.reader.rows;
    await (await this.#opened).add(batch);
  }

  /** Commits. Only then do the rows count as done. No further batch may follow. */
  async flush(): Promise<void> {
    this.#isFlushed = true;
    this.#end();
    await this.#committed;
    this.#options.onDone?.(this.rows);
  }

  /** Unless it has been flushed, its signal must have been aborted. */
  async close(): Promise<void> {
    this.#end();
    await this.#committed.catch(() => {});
  }
}
