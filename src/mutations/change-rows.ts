/**
 * The interface through which statements mutate rows or alter tables. The maintenance layer
 * implements it, because a mutation replaces the objects of tiles; query workers find the affected
 * rows in each object.
 */

import type { Caller } from '../base/caller.ts';
import type { DownsampledSeries } from '../base/rows/downsampling.ts';
import type { AlterTable, ReadSet, RefreshCommitted, TableEntry } from '../catalog/api.ts';
import type { TileObject } from '../tiles/api.ts';
import type { ResultRow } from '../query/results/encoding/typed-values.ts';
import type { Mutation } from './plan/plan-mutation.ts';

export interface RowsChange extends Mutation {
  readonly caller: Pick<Caller, 'accountId' | 'accessKeyId'>;
  /** Where the statement came from, for the log and to fence its writes. */
  readonly sentBy?: {
    readonly address: string;
    readonly requestId?: string;
    readonly fencingTokens?: string;
  };
  /**
   * Runs SQL over local files and resolves with its rows. `types` are those of its
   * columns. Rejects with RunFailure.
   */
  readonly execute: (
    sql: string,
    types: readonly ('bigint' | 'double' | 'varchar')[],
  ) => Promise<readonly ResultRow[]>;
  /** Identifies this run of the statement. Without `id`, the mutation id is derived from it. */
  readonly queryId: string;
  /** Idempotency key: a statement whose id was already applied is not applied again. */
  readonly id?: string | undefined;
  readonly replacement?: ViewReplacement | undefined;
}

/** The new rows of a materialized view, which are committed with the DELETE of the old ones. */
export interface ViewReplacement {
  readonly refresh: RefreshCommitted;
  /** The mutation retires them if it does not commit them. */
  readonly objects: readonly TileObject[];
  /** The epochs of the view from before the first upload. */
  readonly epochs: ReadSet['epochs'];
}

/** Writes the rows of a materialized view as objects, which no tile references yet. */
export interface ViewObjects {
  /**
   * The rows must be in time order. Objects are reported as they are stored, even if a later one
   * fails.
   */
  write(
    view: TableEntry,
    rows: readonly ResultRow[],
    onWritten: (objects: readonly TileObject[]) => void,
  ): Promise<void>;
  /** The same for a downsampled view, whose schema it extends. */
  writeSeries(
    view: TableEntry,
    series: readonly DownsampledSeries[],
    onWritten: (objects: readonly TileObject[]) => void,
  ): Promise<void>;
  retire(objects: readonly TileObject[]): void;
}

export interface MutationResult {
  readonly mutationId: string;
  readonly rows: number;
  /** The number of rows that UNDO IMPORT has restored; 0 for other statements. */
  readonly restoredRows: number;
}

/**
 * Resolves when the change is durable and visible on all members. A rejection means that nothing
 * changed, unless the outcome of the metadata commit is unknown.
 */
export type ChangeRows = (change: RowsChange, signal: AbortSignal) => Promise<MutationResult>;

/** Resolves when the change is durable and visible on all members. */
export type ChangeTable = (
  request: AlterTable,
  by: Pick<RowsChange, 'caller' | 'sentBy'>,
) => Promise<void>;
