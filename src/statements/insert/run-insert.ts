/**
 * Executes INSERT and CREATE TABLE … AS. A failed INSERT leaves no rows, and a failed CREATE TABLE
 * … AS no table.
 */

import type { LogIndex } from '../../base/brand.ts';
import { tableResource } from '../../base/caller.ts';
import { type ServiceError, validation } from '../../base/errors.ts';
import { lastUpsertOf } from '../../catalog/api.ts';
import type { Insertion, NewTable } from '../../query/analyse/api.ts';
import type { CatalogLookup } from '../../query/resolve/api.ts';
import type { Committed } from '../../transactions/api.ts';
import { type AppendedRows, type Transaction, tableGone } from '../../transactions/api.ts';
import type { QueryPages } from '../change-pages.ts';
import { Definitions } from '../ddl/definitions.ts';
import type { ChangeDeps, StatementRun } from '../sent-statement.ts';
import { inTransaction } from '../sent-statement.ts';
import { copyRows } from './row-copy.ts';

/** A statement whose query has been prepared. */
export interface PreparedInsert extends StatementRun {
  readonly insertion: Insertion;
  /** The catalog that it was analysed against. */
  readonly lookup: CatalogLookup;
  /** The position in the metadata log of the snapshot that the query reads. */
  readonly readAt: LogIndex;
}

export interface InsertResult extends Committed {
  /**
   * The rows of the query that were left out, as they equal others or stored ones. 0 in a retry.
   */
  readonly equalRows: number;
}

/** Resolves when all rows are durable and visible. The next of `pages` is computed on demand. */
export async function runInsert(
  insert: PreparedInsert & { readonly signal: AbortSignal },
  pages: QueryPages,
  deps: ChangeDeps,
): Promise<InsertResult> {
  const { insertion, request } = insert;
  const { creates, table } = insertion;
  const operations = creates ? ['CreateTable', 'WriteRecords'] : ['WriteRecords'];
  let equalRows = 0;
  const work = async (transaction: Transaction): Promise<void> => {
    const rows = creates
      ? await appendToNewTable(creates, transaction, new Definitions(deps, request.caller))
      : await appendToTable(insert, transaction, deps);
    if (rows === undefined) return;
    await copyRows({ insertion, rows, pages, request }, deps);
    equalRows = rows.written - (await rows.count());
    if (creates && equalRows > 0) throw equalRowsError(equalRows);
  };
  const resource = tableResource(table);
  return { ...(await inTransaction(deps, insert, { operations, resource }, work)), equalRows };
}

export function appendToTable(
  { insertion, lookup, readAt }: PreparedInsert,
  transaction: Transaction,
  { catalog, keepDeletedMs }: ChangeDeps,
): Promise<AppendedRows> {
  const { onConflict, readsStored, merge } = insertion;
  const isUpsert = onConflict === 'replace';
  if (onConflict !== undefined) catalog.compatibility.require('upserts');
  if (isUpsert && keepDeletedMs === 0) {
    const what = merge ? 'WHEN MATCHED' : 'ON CONFLICT DO UPDATE';
    throw validation(`${what} needs --keep-deleted above 0, for a rollback.`);
  }
  const planned = lookup.entry(insertion.table);
  const table = planned && catalog.tableById(planned.id);
  if (table === undefined) throw tableGone();
  const read = { position: readAt, lastUpsert: lastUpsertOf(lookup.state.inserts, table.id) };
  return transaction.append(table, {
    isUpsert,
    countsEqualRows: merge !== undefined,
    ...(readsStored && { read }),
  });
}

/** Resolves with undefined if the table exists and the statement has IF NOT EXISTS. */
async function appendToNewTable(
  definition: NewTable,
  transaction: Transaction,
  definitions: Definitions,
): Promise<AppendedRows | undefined> {
  let rows: AppendedRows | undefined;
  const create = async () => {
    const table = await definitions.stageTable(definition);
    rows = await transaction.append(table, { publish: () => definitions.publishTable(table) });
  };
  await transaction.alter(() => definitions.conditionally(definition, create));
  // Another statement may have taken the name after the table was staged.
  if (rows === undefined) await transaction.abort();
  return rows;
}

/** Returns what a successful INSERT has done that its sender may not expect. */
export function warningOn(insertion: Insertion, equalRows: number): string | undefined {
  const names = insertion.columns.map(({ name }) => name).join(', ');
  const guess =
    insertion.isGuessed &&
    `The values do not fit the order of the table's columns, and were taken for (${names}). Name the columns after the table.`;
  return [guess, equalRowsWarning(insertion, equalRows)].filter(Boolean).join(' ') || undefined;
}

/** Returns undefined unless a statement that says nothing about conflicts has left out rows. */
function equalRowsWarning({ onConflict }: Insertion, count: number): string | undefined {
  if (count === 0 || onConflict !== undefined) return undefined;
  const what =
    count === 1
      ? '1 row was left out, because it equals'
      : `${count} rows were left out, because each equals`;
  return (
    `${what} a stored row or another row of the statement. To keep all rows, set the table ` +
    'property append_only, or declare a PRIMARY KEY that tells them apart.'
  );
}

function equalRowsError(count: number): ServiceError {
  return validation(
    `${count} of the query's rows equal others, and a table has only one row for each series and ` +
      'time. Select a dimension that tells them apart, or use SELECT DISTINCT. To keep all rows, ' +
      'add WITH (append_only = true).',
  );
}
