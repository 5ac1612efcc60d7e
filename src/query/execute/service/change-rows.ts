/**
 * What carries out statements that change rows or tables. `tasks` does it, as rows change by which
 * objects a tile has; the query workers find the rows in each object.
 */
import type { Caller } from '../../../base/caller.ts';
import type { AlterTable } from '../../../catalog/api.ts';
import type { Mutation } from '../prepare/plan-mutation.ts';

export interface RowsChange extends Mutation {
  /** Who has sent the statement. */
  readonly caller: Pick<Caller, 'accountId' | 'accessKeyId'>;
  /** Where the statement came from, for the log. */
  readonly sentBy?: { readonly address: string; readonly requestId?: string };
  /**
   * Runs SQL over local files and resolves with its rows as strings. `types` are those of its
   * columns. Rejects with RunFailure.
   */
  readonly execute: (
    sql: string,
    types: readonly ('bigint' | 'double' | 'varchar')[],
  ) => Promise<readonly (readonly (string | null)[])[]>;
  /** Identifies this run of the statement. Without `id`, the mutation id is derived from it. */
  readonly queryId: string;
  /** A statement with an id that was carried out before is not carried out again. */
  readonly id?: string | undefined;
}

export interface MutationResult {
  readonly mutationId: string;
  readonly rows: number;
  /** The number of rows that UNDO IMPORT has restored; 0 for other statements. */
  readonly restoredRows: number;
}

/**
 * Resolves when all members show the change and no crash can undo it. After
 * a rejection nothing has changed, unless the metadata could not say whether it is recorded.
 */
export type ChangeRows = (change: RowsChange, signal: AbortSignal) => Promise<MutationResult>;

/** Resolves when all members know of the change, and no crash can undo it. */
export type ChangeTable = (
  request: AlterTable,
  by: Pick<RowsChange, 'caller' | 'sentBy'>,
) => Promise<void>;
