/**
 * The interface through which statements define tables and insert rows. The jobs layer implements
 * it, because rows take the same path as those of a batch load.
 */
import type { LogIndex, TableId } from '../base/brand.ts';
import type { Definition, Insertion } from '../query/analyse/api.ts';
import type { ResultRow } from '../query/results/encoding/typed-values.ts';
import type { RowsChange } from '../mutations/change-rows.ts';

export interface StatementSender {
  readonly caller: RowsChange['caller'];
  readonly sentBy?: RowsChange['sentBy'];
}

export interface InsertRequest extends Insertion {
  /** The table that the statement was analysed against. It is ignored if a table is created. */
  readonly tableId: TableId | undefined;
  /** The id of the upsert into that table that had ended last when the statement was planned. */
  readonly lastUpsert?: string | undefined;
  /** The position in the metadata log of the snapshot that the query reads. */
  readonly readAt: LogIndex;
  /** The id of this attempt, by which a rollback and UNDO IMPORT find the rows. */
  readonly loadId: string;
  /** The idempotency key, which all attempts share. Undefined if the client gave no token. */
  readonly key: string | undefined;
  /** The query's rows. The next page is computed only when it is requested. */
  readonly pages: AsyncIterable<readonly ResultRow[]>;
  /** Converts a failure of the query or of a write to the error that a client would get. */
  readonly clientError: (error: unknown) => unknown;
}

export interface InsertResult {
  /** The `loadId` of the attempt that has stored the rows. */
  readonly id: string;
  readonly rows: number;
}

export interface TableStatements {
  /** Resolves when the change is durable and visible on all members. */
  define(definition: Definition, sender: StatementSender): Promise<void>;
  /** Resolves when all rows are durable and visible. After a rejection, none of them stays. */
  insert(
    request: InsertRequest,
    sender: StatementSender,
    signal: AbortSignal,
  ): Promise<InsertResult>;
}
