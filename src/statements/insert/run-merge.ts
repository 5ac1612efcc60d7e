/**
 * Executes MERGE. Its query computes the rows to be stored, which are written like those of an
 * upsert. If it has a DELETE clause, the rows of the query first go to a file, and from there to
 * both parts of one transaction:
 *
 *     query ─► file ─┬─ rows without the mark ─► appended
 *                    └─ keys with the mark ────► a DELETE with a sub-query
 */

import { tableResource } from '../../base/caller.ts';
import { MERGE_ACTIONS } from '../../query/resolve/api.ts';
import type { Committed, Transaction } from '../../transactions/api.ts';
import type { QueryPages } from '../change-pages.ts';
import type { SpoolFile } from '../mutate/spool-file.ts';
import { type ChangeDeps, inTransaction } from '../sent-statement.ts';
import { copyRows } from './row-copy.ts';
import { appendToTable, type PreparedInsert } from './run-insert.ts';

/** `pages` are the rows of the query, or those of `file.source` if the statement deletes. */
export async function runMerge(
  merge: PreparedInsert & { readonly signal: AbortSignal },
  { file, pages }: { readonly file: SpoolFile | undefined; readonly pages: QueryPages },
  deps: ChangeDeps,
): Promise<Committed> {
  const { insertion, request, signal } = merge;
  const { clauses, deletion } = insertion.merge!;
  const work = async (transaction: Transaction): Promise<void> => {
    if (deletion !== undefined) deps.catalog.compatibility.require('batches');
    const rows = await appendToTable(merge, transaction, deps);
    let stored = pages;
    if (file !== undefined && deletion !== undefined) {
      await file.write(pages);
      const isDeleted = file.lastColumn;
      if (await file.has(isDeleted, signal))
        transaction.changeRows(await file.plan(deletion, signal, isDeleted), request.queueMsMax);
      stored = file.rows(`NOT ${isDeleted}`, signal);
    }
    await copyRows({ insertion, rows, pages: stored, request }, deps);
  };
  const operations = clauses.map((kind) => MERGE_ACTIONS[kind]);
  const resource = tableResource(insertion.table);
  try {
    return await inTransaction(deps, merge, { operations, resource }, work);
  } finally {
    await file?.remove();
  }
}
