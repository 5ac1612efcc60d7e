/**
 * Executes the statements that change stored rows: DELETE, UPDATE, UNDELETE, UNDO IMPORT, DROP
 * MEASURE and SET DATA TYPE.
 */
import { tableResource } from '../../base/caller.ts';
import type { Mutation } from '../../mutations/api.ts';
import type { AnalysedChange } from '../../query/analyse/api.ts';
import { CHANGE_ACTIONS } from '../../query/execute/api.ts';
import type { Committed } from '../../transactions/api.ts';
import type { QueryPages } from '../change-pages.ts';
import type { ChangeDeps, StatementRun } from '../sent-statement.ts';
import { inTransaction } from '../sent-statement.ts';
import type { SpoolFile } from './spool-file.ts';

/** Resolves when the change is durable and visible on all members. */
export function runMutation(
  mutation: Mutation,
  run: StatementRun & { readonly signal: AbortSignal },
  deps: ChangeDeps,
): Promise<Committed> {
  const operations = [CHANGE_ACTIONS[mutation.kind]];
  const resource = tableResource(mutation.name);
  const commitsInParts = hasCommitPerTable(deps) && Boolean(mutation.companions?.length);
  return inTransaction(
    deps,
    { ...run, commitsInParts },
    { operations, resource },
    async (transaction) => transaction.changeRows(mutation, run.request.queueMsMax),
  );
}

/** Runs the sub-queries of a statement into a file, and then the statement, which reads that. */
export async function runWithSubqueries(
  change: AnalysedChange,
  { file, pages }: { readonly file: SpoolFile; readonly pages: QueryPages },
  run: StatementRun & { readonly signal: AbortSignal },
  deps: ChangeDeps,
): Promise<Committed> {
  const operations = [CHANGE_ACTIONS[change.kind]];
  const resource = tableResource(change.table);
  // Its companions are not known until the sub-queries have run.
  const commitsInParts = hasCommitPerTable(deps);
  try {
    return await inTransaction(
      deps,
      { ...run, commitsInParts },
      { operations, resource },
      async (transaction) => {
        await file.write(pages);
        transaction.changeRows(await file.plan(change, run.signal), run.request.queueMsMax);
      },
    );
  } finally {
    await file.remove();
  }
}

function hasCommitPerTable({ catalog }: ChangeDeps): boolean {
  return !catalog.compatibility.allows('batches');
}
