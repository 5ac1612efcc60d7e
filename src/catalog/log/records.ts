/**
 * The records of the metadata log, as all releases have stored them. record-codec.ts converts them
 * to and from operations (catalog/operations.ts). Most kinds have the fields of their operation and
 * a version, so only the others are declared here.
 *
 * A released record kind never changes its meaning. A changed kind gets a new version, and the old
 * version remains readable. Earlier releases ignore unknown fields, but refuse unknown kinds and
 * versions.
 */
import type { TableId } from '../../base/brand.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import type {
  AccountOperation,
  FormatMarked,
  MutationCommitted,
  ObjectsAdded,
  OfAccount,
  ProgressOperation,
  SingleOperation,
  TablePublished,
  TableStaged,
  TileSealed,
  TilesMerged,
  ViewRefreshFailed,
} from '../operations.ts';
import type { AccountKey } from '../tables/entries.ts';
import type { TypeChange } from '../tables/type-change.ts';
import type { ErasureProgress } from '../tiles/erasures.ts';
import type { CommittedInsert } from '../transactions/inserts.ts';
import type { BinsReopened, RefreshCommitted, RefreshStarted } from '../views/view.ts';
import type { InsertJson } from './transactions-json.ts';

interface Versioned {
  readonly v: number;
}

interface RecordOf<Kind extends string> extends Versioned {
  readonly kind: Kind;
}

/** It applies to the default account, unless it is wrapped in an `of-account` record. */
export type AccountRecord =
  | (Exclude<AccountOperation, TableStaged | TablePublished> & Versioned)
  | (Omit<TableStaged, 'kind'> & RecordOf<'table-restore-started'>)
  | (Omit<TablePublished, 'kind'> & RecordOf<'table-restored'>);

/** It has the version of the record that it wraps. */
interface OfAccountRecord extends RecordOf<'of-account'> {
  readonly account: AccountKey;
  readonly record: AccountRecord;
}

/** Version 2 stands for `finalizesBins`, because 0.4.0 would apply such an expiry differently. */
interface TileSealedRecord extends Omit<TileSealed, 'expired' | 'finalizesBins'>, Versioned {
  readonly expired?: readonly MsRange[];
  /** What 0.4.0 wrote instead. It stands for all times up to the end of the tile. */
  readonly isExpiry?: true;
}

/** Version 2 stands for `freezes`, which 0.4.0 cannot apply. */
interface TilesMergedRecord extends Omit<TilesMerged, 'freezes'>, Versioned {}

/**
 * A mutation, or one of the operations that were given no kind of their own, so that a rollback to
 * the release before stayed possible. Version 2 has `reopened`, which 0.4.0 must not ignore,
 * and version 3 has `staged`.
 */
export interface RowsChangedRecord
  extends Omit<MutationCommitted, 'kind' | 'key' | 'effect'>,
    RecordOf<'rows-changed'> {
  /** The mutation's `key`. */
  readonly id?: string;
  /** A mutation has at most one of these five fields, which is its effect. */
  readonly purged?: TableId;
  readonly droppedMeasure?: { readonly table: TableId; readonly name: string };
  readonly typeChange?: TypeChange;
  readonly undoneImport?: { readonly table: TableId; readonly load: string };
  readonly refreshCommitted?: RefreshCommitted;
  /** Each of the following fields makes the record another operation, which changes no tile. */
  readonly insertStep?:
    | { readonly kind: 'open'; readonly insert: InsertJson }
    | { readonly kind: 'end'; readonly id: string; readonly committed?: CommittedInsert };
  readonly refreshStarted?: RefreshStarted;
  readonly refreshFailed?: ViewRefreshFailed['failure'];
  readonly reopened?: BinsReopened;
  readonly fence?: { readonly table: TableId; readonly epoch: number };
  readonly erasure?: ErasureProgress;
}

/** The operations that are stored as a `rows-changed` record. */
export type RowsOperation = MutationCommitted | ObjectsAdded | ProgressOperation;

/** Its version is the format, which the releases with a lower one do not know. */
type FormatMarkedRecord = RecordOf<'format-marked'>;

/** A batch. Without records, it is the mark of 0.6.0 (format-mark.ts). */
interface TransactionRecord extends RecordOf<'transaction'> {
  readonly records: readonly SingleRecord[];
}

type Converted = OfAccount | RowsOperation | TileSealed | TilesMerged | FormatMarked;

export type SingleRecord =
  | (Exclude<SingleOperation, Converted> & Versioned)
  | AccountRecord
  | OfAccountRecord
  | TileSealedRecord
  | TilesMergedRecord
  | RowsChangedRecord
  | FormatMarkedRecord;

// @format metadata-record
export type CatalogRecord = SingleRecord | TransactionRecord;
