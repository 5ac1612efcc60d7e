/**
 * What carries out statements that change rows or tables. `tasks` does it, as rows change by which
 * objects a tile has; the query workers find the rows in each object.
 */
import type { Caller } from '../../../base/caller.ts';
import type { AlterTable } from '../../../catalog/api.ts';
import type { FileOfRows, SelectedRows } from '../prepare/selected-rows.ts';

export interface RowsChange extends Omit<SelectedRows, 'sqlFor'> {
  /** Who has sent the statement. */
  readonly caller: Pick<Caller, 'accountId' | 'accessKeyId'>;
  /** Where the statement came from, for the log. */
  readonly sentBy?: { readonly address: string; readonly requestId?: string };
  /** Runs the SQL of sqlFor(), until when all objects have to be at hand. Rejects with RunFailure. */
  readonly find: (
    object: FileOfRows,
    file: string,
    others?: readonly FileOfRows[],
  ) => Promise<number>;
  /** A statement with an id that was carried out before is not carried out again. */
  readonly id?: string | undefined;
}

/**
 * Resolves with the number of rows when all members show the change and no crash can undo it. After
 * a rejection nothing has changed, unless the metadata could not say whether it is recorded.
 */
export type ChangeRows = (change: RowsChange, signal: AbortSignal) => Promise<number>;

/** Resolves when all members know of the change, and no crash can undo it. */
export type ChangeTable = (
  request: AlterTable,
  by: Pick<RowsChange, 'caller' | 'sentBy'>,
) => Promise<void>;
