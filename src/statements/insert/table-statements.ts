/**
 * Executes the statements that define tables or insert rows. A failed INSERT leaves no rows, and a
 * failed CREATE TABLE … AS no table (insert-rollbacks.ts).
 */
import { tableResource } from '../../base/caller.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import type { OpenInsert, TableEntry } from '../../catalog/api.ts';
import type {
  InsertRequest,
  InsertResult,
  StatementSender,
  TableStatements,
} from '../../query/execute/api.ts';
import { type AtomicWriteDeps, earlierAttempt } from '../../transactions/atomic-write.ts';
import { InsertLog } from '../../transactions/insert-log.ts';
import { type DefinitionDeps, Definitions } from '../ddl/definitions.ts';
import { type InsertDeps, InsertRun, tableGone } from './insert-run.ts';

export interface StatementDeps extends DefinitionDeps, InsertDeps, AtomicWriteDeps {
  /** Whether replaced rows are kept for a while. */
  readonly keepsDeleted: boolean;
}

export function tableStatements(deps: StatementDeps): TableStatements {
  return {
    define: (definition, sender) => new Definitions(deps, sender).run(definition),
    async insert(request, sender, signal) {
      signal.throwIfAborted();
      // Older members would store the rows without the id that undoes them.
      deps.catalog.compatibility.require(request.onConflict ? 'upserts' : 'statements');
      if (request.onConflict === 'replace' && !deps.keepsDeleted)
        throw validation('ON CONFLICT DO UPDATE needs --keep-deleted above 0, for a rollback.');
      deps.rollbacks.executing.add(request.loadId);
      try {
        return await new InsertStatement(deps, request, sender).run(signal);
      } finally {
        deps.rollbacks.executing.delete(request.loadId);
      }
    },
  };
}

class InsertStatement {
  readonly #deps: StatementDeps;
  readonly #request: InsertRequest;
  readonly #sender: StatementSender;
  readonly #log: InsertLog;
  /** Present from the moment at which the metadata log may have the run. */
  #insert: OpenInsert | undefined;
  #run: InsertRun | undefined;

  constructor(deps: StatementDeps, request: InsertRequest, sender: StatementSender) {
    this.#deps = deps;
    this.#request = request;
    this.#sender = sender;
    this.#log = new InsertLog(deps);
  }

  async run(signal: AbortSignal): Promise<InsertResult> {
    const { creates, loadId: id, key, clientError } = this.#request;
    const earlier = await earlierAttempt(key, this.#log, this.#deps);
    if (earlier !== undefined) return earlier;
    try {
      const table = await this.#open();
      if (table === undefined) {
        if (this.#insert !== undefined) await this.#deps.rollbacks.rollBack(id, null);
        return { id, rows: 0 };
      }
      // No member may get a row of the statement before it knows that it has to hide it.
      await this.#deps.catalogBarrier();
      const run = new InsertRun(this.#deps, table, this.#request, signal);
      this.#run = run;
      await run.run(this.#sender.sentBy?.fencingTokens);
      const rows = await run.addedRows();
      if (creates && rows < run.rows) throw equalRowsError(run.rows - rows);
      signal.throwIfAborted();
      await this.#log.commit(this.#insert!, rows);
      await this.#deps.catalogBarrier();
      this.#audit({ operation: 'WriteRecords', rows, mutationId: id });
      return { id, rows };
    } catch (error) {
      throw await this.#afterFailure(clientError(error));
    }
  }

  /** Resolves with undefined if the table exists and the statement has IF NOT EXISTS. */
  async #open(): Promise<TableEntry | undefined> {
    const {
      creates,
      loadId: id,
      key,
      tableId,
      onConflict,
      readsStored,
      lastUpsert,
      readAt,
    } = this.#request;
    const { catalog, member } = this.#deps;
    const open = ({ id: table }: TableEntry): Promise<void> => {
      const optional = {
        ...(key && { key }),
        ...(creates && { createsTable: true as const }),
        ...(onConflict === 'replace' && { isUpsert: true as const }),
        ...(readsStored && { readAt }),
      };
      this.#insert = { id, table, member, sealed: [], ...optional };
      return this.#log.open(this.#insert, readsStored ? { lastUpsert } : undefined);
    };
    if (creates) return await new Definitions(this.#deps, this.#sender).createTable(creates, open);
    const table = tableId === undefined ? undefined : catalog.tableById(tableId);
    if (table === undefined) throw tableGone();
    await open(table);
    return table;
  }

  /** Rolls back, and adds to the error what remains of the statement. */
  async #afterFailure(error: unknown): Promise<unknown> {
    if (this.#insert === undefined) return error;
    const { creates, loadId } = this.#request;
    const isDone = await this.#deps.rollbacks
      .rollBack(loadId, this.#run?.times ?? null)
      .then(() => true)
      // The background task continues, and logs its failures.
      .catch(() => false);
    if (this.#run === undefined) return error;
    if (creates) this.#audit({ operation: 'DeleteTable' });
    // After such an error, this attempt or another may have been committed.
    if (error instanceof ServiceError && error.name === 'ServiceUnavailableException') return error;
    if (!isDone) return withSentence(error, 'What it has stored is being removed.');
    return withSentence(error, creates ? 'The table was not created.' : 'No rows were stored.');
  }

  #audit(change: Omit<Parameters<DefinitionDeps['audit']>[0], 'resource'>): void {
    this.#deps.audit({ ...change, resource: tableResource(this.#request.table) }, this.#sender);
  }
}

function equalRowsError(count: number): ServiceError {
  return validation(
    `${count} of the query's rows equal others, and a table has only one row for each series and ` +
      'time. Select a dimension that tells them apart, or use SELECT DISTINCT. To keep all rows, ' +
      'add WITH (append_only = true).',
  );
}

function withSentence(error: unknown, sentence: string): unknown {
  if (!(error instanceof ServiceError)) return error;
  const message = `${error.message.replace(/\.?$/, '.')} ${sentence}`;
  return new ServiceError(error.name, message, { cause: error });
}
