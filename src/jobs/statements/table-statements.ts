/**
 * Executes the statements that define tables or insert rows, and decides what a failed one leaves
 * behind:
 *
 *   INSERT               nothing if its input was invalid; after an outage or a cancellation, the
 *                        rows stored so far, which the error counts and says how to undo
 *   CREATE TABLE … AS    nothing, because the table is removed
 */
import { tableResource } from '../../base/caller.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import type { TableEntry } from '../../catalog/api.ts';
import {
  type InsertRequest,
  type StatementSender,
  type TableStatements,
  undoAdvice,
} from '../../query/execute/api.ts';
import { type DefinitionDeps, Definitions, requireUpgraded } from './definitions.ts';
import { type InsertDeps, InsertRun, tableGone } from './insert-run.ts';

const NOTHING_STORED = 'No rows were stored.';

export function tableStatements(deps: DefinitionDeps & InsertDeps): TableStatements {
  return {
    define: (definition, sender) => new Definitions(deps, sender).run(definition),
    async insert(request, sender, signal) {
      signal.throwIfAborted();
      // Older members would store the rows without the id that undoes them.
      requireUpgraded(deps.olderMembers());
      const { creates } = request;
      const definitions = new Definitions(deps, sender);
      const table = creates ? await definitions.createTable(creates) : targetOf(request, deps);
      if (table === undefined) return 0;
      const run = new InsertRun(deps, table, request, signal);
      try {
        await run.run(sender.sentBy?.fencingTokens);
        const rows = await run.addedRows();
        if (creates && rows < run.rows) throw equalRowsError(run.rows - rows);
        logRows({ rows }, request, sender, deps);
        return rows;
      } catch (thrown) {
        const error = request.clientError(thrown);
        if (run.rows > 0 || run.isInDoubt) logRows(run, request, sender, deps);
        if (creates === undefined) throw await afterFailure(error, run, request);
        await definitions.discard(table);
        throw withSentence(error, 'The table was not created.');
      }
    },
  };
}

function targetOf({ tableId }: InsertRequest, { catalog }: InsertDeps): TableEntry {
  const table = tableId === undefined ? undefined : catalog.tableById(tableId);
  if (table === undefined) throw tableGone();
  return table;
}

function logRows(
  { rows }: Pick<InsertRun, 'rows'>,
  { table, loadId }: InsertRequest,
  sender: StatementSender,
  { audit }: DefinitionDeps,
): void {
  const resource = tableResource(table);
  audit({ operation: 'WriteRecords', resource, rows, mutationId: loadId }, sender);
}

function equalRowsError(count: number): ServiceError {
  return validation(
    `${count} of the query's rows equal others, and a table has only one row for each series and ` +
      'time. Select a dimension that tells them apart, or use SELECT DISTINCT.',
  );
}

/**
 * Rolls back only after an error that every attempt meets. After any other, a retry with the same
 * id may have succeeded on another member.
 */
async function afterFailure(
  error: unknown,
  run: InsertRun,
  request: InsertRequest,
): Promise<unknown> {
  if (!isInvalid(error) || run.isInDoubt) return withStoredRows(error, run, request);
  return await run.rollBack().then(
    () => withSentence(error, NOTHING_STORED),
    () => withStoredRows(error, run, request),
  );
}

function isInvalid(error: unknown): boolean {
  return error instanceof ServiceError && error.name === 'ValidationException';
}

/** Once rows may be stored, SDKs must not retry by themselves: the query may return other rows. */
function withStoredRows(error: unknown, run: InsertRun, { loadId, table }: InsertRequest): unknown {
  const { rows, isInDoubt } = run;
  if (rows === 0 && !isInDoubt) return withSentence(error, NOTHING_STORED);
  const count = `${isInDoubt ? 'At least ' : ''}${rows} ${rows === 1 ? 'row was' : 'rows were'}`;
  const name = isInvalid(error) ? 'ValidationException' : 'QueryExecutionException';
  return withSentence(error, `${count} stored. ${undoAdvice(loadId, table)}`, name);
}

function withSentence(error: unknown, sentence: string, name?: ServiceError['name']): unknown {
  if (!(error instanceof ServiceError)) return error;
  const message = `${error.message.replace(/\.?$/, '.')} ${sentence}`;
  return new ServiceError(name ?? error.name, message, { cause: error });
}
