/**
 * The interface through which statements define tables and insert rows. The jobs layer implements
 * it, because rows take the same path as those of a batch load.
 */
import type { TableId } from '../../../base/brand.ts';
import type { Definition, Insertion } from '../../analyse/api.ts';
import type { ResultRow } from '../run/encoding/typed-values.ts';
import type { RowsChange } from './change-rows.ts';

export interface StatementSender {
  readonly caller: RowsChange['caller'];
  readonly sentBy?: RowsChange['sentBy'];
}

export interface InsertRequest extends Insertion {
  /** The table that the statement was analysed against. It is ignored if a table is created. */
  readonly tableId: TableId | undefined;
  /** The id by which UNDO IMPORT finds the rows. */
  readonly loadId: string;
  /** The query's rows. The next page is computed only when it is requested. */
  readonly pages: AsyncIterable<readonly ResultRow[]>;
  /** Converts a failure of the query or of a write to the error that a client would get. */
  readonly clientError: (error: unknown) => unknown;
}

export interface TableStatements {
  /** Resolves when the change is durable and visible on all members. */
  define(definition: Definition, sender: StatementSender): Promise<void>;
  /**
   * Resolves with the number of rows when all of them are durable. The message of a rejection says
   * what remains of the statement.
   */
  insert(request: InsertRequest, sender: StatementSender, signal: AbortSignal): Promise<number>;
}
