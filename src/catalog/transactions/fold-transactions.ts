/** Applies the operations that begin and end what a transaction holds in the catalog. */
import type { TableId } from '../../base/brand.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { InsertOpened, TableLocked, TransactionEnded } from '../operations.ts';
import { withoutStaged } from './fold-staged.ts';
import { withEndedInsert, withOpenInsert, withoutInsertsInto } from './inserts.ts';

/** Each of them always applies, because a snapshot of 0.4.0 may have lost what it refers to. */
export function foldTransactions(
  state: CatalogState,
  operation: InsertOpened | TableLocked | TransactionEnded,
): CatalogState {
  const { inserts, locks } = state;
  if (operation.kind === 'insert-opened')
    return { ...state, inserts: withOpenInsert(inserts, operation.insert) };
  if (operation.kind === 'table-locked') {
    const { lock } = operation;
    return { ...state, locks: [...locks.filter(({ id }) => id !== lock.id), lock] };
  }
  return {
    ...withoutStaged(state, ({ id }) => id === operation.id),
    inserts: withEndedInsert(inserts, operation.id, operation.committed),
    locks: locks.filter(({ id }) => id !== operation.id),
  };
}

/** Forgets the transactions of a table that has been deleted. */
export function withoutTransactionsOn(state: CatalogState, table: TableId): CatalogState {
  return {
    ...withoutStaged(state, (staged) => staged.table === table),
    inserts: withoutInsertsInto(state.inserts, table),
    locks: state.locks.filter((lock) => lock.table !== table),
  };
}
