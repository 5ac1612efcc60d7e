/** Runs the statements by which the server counts or removes the rows of one INSERT. */
import type { CreatorOf } from '../base/caller.ts';
import { LOAD_COLUMN_NAME } from '../base/rows/hidden-columns.ts';
import type { MsRange } from '../base/time/ms-ranges.ts';
import type { Catalog, TableEntry } from '../catalog/api.ts';
import { inRange, type QueryService, qualifiedName } from '../query/execute/api.ts';
import { pagesOf } from '../jobs/server-step.ts';

export interface StepDeps {
  readonly catalog: Catalog;
  readonly queries: QueryService;
  readonly creatorOf: CreatorOf;
}

interface Step {
  /** The id of the INSERT's run. */
  readonly id: string;
  readonly table: TableEntry;
  readonly signal: AbortSignal;
}

/** Returns the FROM and WHERE clauses that select the rows of the run. */
export function onRowsOf({ id, table }: Step, times: MsRange | undefined): string {
  const range =
    times === undefined || table.schema.traits?.isLookup ? '' : ` AND ${inRange('time', times)}`;
  return `FROM ${qualifiedName(table)} WHERE ${LOAD_COLUMN_NAME} = '${id}'${range}`;
}

/** Resolves with the number in the statement's result. */
export async function runStep(
  sql: string,
  { id, table, signal }: Step,
  { catalog, queries, creatorOf }: StepDeps,
): Promise<number> {
  const { accountId } = catalog.forAccount(table.account);
  const caller = creatorOf(accountId, undefined, `INSERT ${id}`);
  const pages = pagesOf(queries, { sql, caller, serverStep: { table: table.id }, signal });
  let count = 0;
  for await (const rows of pages) count += Number(rows[0]?.[0] ?? 0);
  return count;
}
