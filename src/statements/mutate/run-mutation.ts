/**
 * Executes the statements that change stored rows: DELETE, UPDATE, UNDELETE, UNDO IMPORT, DROP
 * MEASURE and SET DATA TYPE.
 */
import { tableResource } from '../../base/caller.ts';
import type { Mutation } from '../../mutations/api.ts';
import { CHANGE_ACTIONS } from '../../query/execute/api.ts';
import type { Committed } from '../../transactions/api.ts';
import type { ChangeDeps, StatementRun } from '../sent-statement.ts';
import { inTransaction } from '../sent-statement.ts';

/** Resolves when the change is durable and visible on all members. */
export function runMutation(
  mutation: Mutation,
  run: StatementRun & { readonly signal: AbortSignal },
  deps: ChangeDeps,
): Promise<Committed> {
  const operations = [CHANGE_ACTIONS[mutation.kind]];
  const resource = tableResource(mutation.name);
  return inTransaction(deps, run, { operations, resource }, async (transaction) =>
    transaction.changeRows(mutation, run.request.queueMsMax),
  );
}
