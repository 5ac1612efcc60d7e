/** The stored form of open INSERTs and table locks, in records and in snapshots. */
import type { CatalogState } from '../catalog-state.ts';
import { type Inserts, NO_INSERTS, type OpenInsert } from '../transactions/inserts.ts';
import type { TableLock } from '../transactions/table-locks.ts';

export interface InsertJson extends OpenInsert {
  /** Present if the entry is a table lock, which is stored as an INSERT without rows. */
  readonly isPause?: true;
}

export interface InsertsJson extends Inserts {
  readonly open: readonly InsertJson[];
}

export function lockToJson({ id, table, member }: TableLock): InsertJson {
  return { id, table, member, sealed: [], isPause: true };
}

/** Earlier releases abort an abandoned lock before they end it. It holds until its end. */
export function lockFromJson({ id, table, member }: InsertJson): TableLock {
  return { id, table, member };
}

type Transactions = Pick<CatalogState, 'inserts' | 'locks'>;

/** Returns undefined if there is nothing to store. */
export function insertsToJson({ inserts, locks }: Transactions): InsertsJson | undefined {
  const { committed, upserts = [] } = inserts;
  const open = [...inserts.open, ...locks.map(lockToJson)];
  return open.length + committed.length + upserts.length > 0 ? { ...inserts, open } : undefined;
}

export function insertsFromJson(json: InsertsJson = NO_INSERTS): Transactions {
  return {
    inserts: { ...json, open: json.open.filter(({ isPause }) => !isPause) },
    locks: json.open.filter(({ isPause }) => isPause).map(lockFromJson),
  };
}
