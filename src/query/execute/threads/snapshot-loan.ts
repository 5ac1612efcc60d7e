/**
 * The messages by which a request thread, which serves client connections, borrows a snapshot from
 * the main thread in order to run a small query itself. They are plain data, and pass between
 * small-queries.ts and snapshot-lender.ts.
 */
import type { FastPath } from '../../../base/fast-paths.ts';
import type { RowBounds } from '../../../base/types.ts';
import type { SchemaJson, TableEntry } from '../../../catalog/api.ts';
import type { SnapshotDescriptor } from '../../../memory/api.ts';
import type { CachedObject } from '../../../operators/api.ts';
import type { Use } from '../../resolve/catalog-lookup.ts';

/** A table's catalog entry, with which a request thread plans its statements. */
export interface TableCopy {
  /** Identifies this state of the entry within the process. */
  readonly version: number;
  readonly entry: Omit<TableEntry, 'schema'>;
  readonly schema: SchemaJson;
}

/** A request for the rows that a planned statement reads. */
export interface SnapshotLoan {
  readonly database: string;
  readonly table: string;
  /** The version of the table's entry with which the statement was planned. */
  readonly version: number;
  /** The permissions that the statement needs. */
  readonly uses: readonly Use[];
  readonly rows: RowBounds;
  readonly measures: CachedObject['columns'];
  /** Whether the statement needs only the last requested row of each series. */
  readonly needsLastRowsOnly: boolean;
  /** Present if the client may repeat the call. */
  readonly token: TokenUse | undefined;
}

export interface TokenUse {
  readonly clientToken: string;
  readonly sql: string;
  readonly maxRows: number | undefined;
}

/** Rows in shared memory, which need no deduplication. They stay readable until their release. */
export interface LentSnapshot {
  readonly queryId: string;
  readonly tiles: readonly SnapshotDescriptor[];
  readonly bytesScanned: number;
  /** The fast paths by which the rows were found. */
  readonly fastPaths: readonly FastPath[];
}

/** The only page of a query, for a client that repeats its call. */
export interface KeptResult {
  /** The JSON of `ColumnInfo`. */
  readonly columnInfo: string;
  /** In the encoding of the Timestream API. */
  readonly rows: Uint8Array;
  readonly warning?: string | undefined;
}
