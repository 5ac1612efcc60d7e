/**
 * A table lock makes all writes to a table wait, on every member, while a statement finishes. It is
 * kept in the catalog, so that another process can end it if that of the statement is lost.
 */
import type { TableId } from '../../base/brand.ts';

export interface TableLock {
  /** The id of the transaction that holds it. */
  readonly id: string;
  readonly table: TableId;
  /** The process that runs the transaction. */
  readonly member: string;
}
