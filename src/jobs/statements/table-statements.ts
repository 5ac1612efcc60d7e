/**
 * Executes the statements that define tables or insert rows, and decides what a failed one leaves
 * behind:
 *
 *   INSERT               the rows stored so far, which the error counts and says how to undo
 *   CREATE TABLE … AS    nothing, because the table is removed
 */
import { tableResource } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import type { TableEntry } from '../../catalog/api.ts';
import {
  type InsertRequest,
  type StatementSender,
  type TableStatements,
  undoAdvice,
} from '../../query/execute/api.ts';
import { type DefinitionDeps, Definitions, requireUpgraded } from './definitions.ts';
import { type InsertDeps, InsertRun, tableGone } from './insert-run.ts';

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
        logRows(run, request, sender, deps);
        return run.rows;
      } catch (thrown) {
        const error = request.clientError(thrown);
        if (run.rows > 0 || run.isInDoubt) logRows(run, request, sender, deps);
        if (creates === undefined) throw withStoredRows(error, run, request);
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
  { rows }: InsertRun,
  { table, loadId }: InsertRequest,
  sender: StatementSender,
  { audit }: DefinitionDeps,
): void {
  const resource = tableResource(table);
  audit({ operation: 'WriteRecords', resource, rows, mutationId: loadId }, sender);
}

/** Once rows may be stored, SDKs must not retry by themselves: the query may return other rows. */
function withStoredRows(error: unknown, run: InsertRun, { loadId, table }: InsertRequest): unknown {
  const { rows, isInDoubt } = run;
  if (rows === 0 && !isInDoubt) return withSentence(error, 'No rows were stored.');
  const count = `${isInDoubt ? 'At least ' : ''}${rows} ${rows === 1 ? 'row was' : 'rows were'}`;
  const isInvalid = error instanceof ServiceError && error.name === 'ValidationException';
  const name = isInvalid ? error.name : 'QueryExecutionException';
  return withSentence(error, `${count} stored. ${undoAdvice(loadId, table)}`, name);
}

function withSentence(error: unknown, sentence: string, name?: ServiceError['name']): unknown {
  if (!(error instanceof ServiceError)) return error;
  const message = `${error.message.replace(/\.?$/, '.')} ${sentence}`;
  return new ServiceError(name ?? error.name, message, { cause: error });
}
