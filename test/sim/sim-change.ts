/** Runs the simulation's row-changing statements. The query engine finds the affected rows. */
import { readRows } from '../../src/engine/api.ts';
import type { ResultRow, RowsChange } from '../../src/query/execute/api.ts';
import { prepareStatement } from '../../src/query/execute/prepare/prepare-statement.ts';
import { OWNER } from '../support/new-catalog.ts';
import type { Ground, World } from './world.ts';

/** Resolves with the number of rows. */
export async function changeBy(
  { queryEngine, clock }: Ground,
  { catalog, memory, magnetic, changeRows }: World,
  sql: string,
): Promise<number> {
  const parts = { catalog: catalog.own, caller: OWNER, memory, magnetic, clock };
  const prepared = prepareStatement(sql, parts);
  if (prepared.kind !== 'change') throw new Error(`${sql} changes no rows`);
  const execute: RowsChange['execute'] = async (text) =>
    (await readRows(queryEngine, text)) as ResultRow[];
  const caller = { accountId: '', accessKeyId: '' };
  const change = { ...prepared.mutation, caller, execute, queryId: sql };
  return (await changeRows(change, new AbortController().signal)).rows;
}
