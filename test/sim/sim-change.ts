/** Generates and runs the simulation's mutations. The query engine finds the affected rows. */

import type { Random } from '../../src/host/random.ts';
import { planWithCompanions } from '../../src/mutations/api.ts';
import { OWNER } from '../support/components/new-catalog.ts';
import { prepareAtOnce } from '../support/sql/prepare-at-once.ts';
import { isPositive, randomCondition } from './sim-query.ts';
import type { SimRecord } from './sim-record.ts';
import type { RowChange } from './table-model.ts';
import type { Ground, World } from './world.ts';

/** Resolves with the number of rows. */
export async function changeBy(
  { clock }: Ground,
  { catalog, memory, magnetic, transactions }: World,
  sql: string,
): Promise<number> {
  const parts = { catalog: catalog.own, caller: OWNER, memory, magnetic, clock };
  const prepared = prepareAtOnce(sql, parts);
  const statement = prepared.kind === 'other' ? prepared.statement : undefined;
  if (
    prepared.kind !== 'other' ||
    (statement?.kind !== 'change' && statement?.kind !== 'named-change')
  )
    throw new Error(`${sql} changes no rows`);
  const mutation = planWithCompanions(statement.change, prepared.lookup, prepared.context);
  const { signal } = new AbortController();
  return (await transactions.run({ signal }, async (own) => own.changeRows(mutation))).rows;
}

/** A statement that changes rows. */
export interface RowsStatement {
  readonly sql: string;
  /** The same change, for the model. */
  readonly change: RowChange;
}

/** What an UPDATE adds to numbers. */
const ADDED = 1_000_000_000_007n;

function withAdded(record: SimRecord): SimRecord {
  const text = `${BigInt(`${record.value['sent']}`) + ADDED}`;
  return { ...record, value: { type: 'BIGINT', sent: text, read: text } };
}

/** A DELETE, UNDELETE or UPDATE, and what it does to the model. */
export function randomChange(random: Random, table: string, nowNanos: bigint): RowsStatement {
  const { sql, holds } = randomCondition(random, nowNanos);
  const kind = random.integer(4);
  if (kind === 0)
    return { sql: `UNDELETE FROM sim.${table} WHERE ${sql}`, change: { kind: 'undelete', holds } };
  if (kind === 1) {
    const value = 'measure_value::bigint';
    return {
      sql: `UPDATE sim.${table} SET ${value} = ${value} + ${ADDED} WHERE ${value} > 0 AND ${sql}`,
      change: {
        kind: 'update',
        holds: (record) => isPositive(record) && holds(record),
        update: withAdded,
      },
    };
  }
  return { sql: `DELETE FROM sim.${table} WHERE ${sql}`, change: { kind: 'delete', holds } };
}
