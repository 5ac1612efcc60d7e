/**
 * The catalog entries of databases and tables. They are immutable, with times in milliseconds since
 * the epoch. api/timestream/shapes converts them to the API's structures.
 */
import type { DatabaseId, TableId } from '../../base/brand.ts';
import type { PersistentMap } from '../../base/collections/persistent-map.ts';
import type { ImportRecord } from '../../base/rows/import-records.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import type { RuleEntry } from '../rules/rule.ts';
import type { Materialization, ViewDefinition } from '../views/view.ts';
import type { TableSchema } from './table-schema.ts';

/**
 * A 12-digit account ID, or '' for the server's default account, whatever its current ID. An
 * operator can therefore change `--account-id` and keep all data.
 */
export type AccountKey = string;

export const OWN_ACCOUNT: AccountKey = '';

export interface Tag {
  readonly key: string;
  readonly value: string;
}

export type Tags = ReadonlyMap<string, string>;

export interface DatabaseEntry {
  readonly id: DatabaseId;
  readonly name: string;
  readonly kmsKeyArn: string;
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly tags: Tags;
  /** The retention of tables that are created without one. */
  readonly retention?: Retention | undefined;
  /** Ids of the tables by name. */
  readonly tables: PersistentMap<string, TableId>;
  /**
   * Its alerts and recording rules by name. The map stays after the last one has been dropped,
   * because their alerts still have to be resolved and delivered.
   */
  readonly rules?: PersistentMap<string, RuleEntry>;
}

export interface Retention {
  readonly memoryHours: number;
  readonly magneticDays: number;
  /** The total that a statement has declared, from which `magneticDays` is derived. */
  readonly totalHours?: number;
  /** Present if a statement has declared `magneticDays` instead. */
  readonly isMagneticDeclared?: true;
}

/** Where reports of rejected late records are written. Every field is optional, as in the API. */
export interface RejectedDataLocation {
  readonly bucketName?: string;
  readonly objectKeyPrefix?: string;
  readonly encryptionOption?: 'SSE_S3' | 'SSE_KMS';
  readonly kmsKeyId?: string;
}

export interface MagneticWrites {
  readonly enabled: boolean;
  /** Absent when no location was given. `s3` is absent when the location was an empty structure. */
  readonly rejectedDataLocation?: { readonly s3?: RejectedDataLocation };
}

export type PartitionKey =
  | { readonly kind: 'measure' }
  | {
      readonly kind: 'dimension';
      readonly name: string;
      readonly enforcement: 'REQUIRED' | 'OPTIONAL';
    };

export interface TableEntry {
  readonly id: TableId;
  /** The owning account's key in CatalogState (catalog/catalog-state.ts). */
  readonly account: AccountKey;
  readonly name: string;
  readonly database: string;
  readonly retention: Retention;
  /**
   * Present if a statement has shortened the retention. Expiry deletes no row of the table before
   * this time, so that a mistake can be corrected by lengthening the retention again.
   */
  readonly expiryResumesMs?: number;
  readonly magneticWrites: MagneticWrites;
  readonly partitionKey: PartitionKey;
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly tags: Tags;
  readonly comment?: string | undefined;
  /** Present if it has moved between cells: identityOf() in the cell where it was created. */
  readonly identity?: string;
  /** When the table was soft-deleted; absent for a live table. It can be restored for a while. */
  readonly droppedMs?: number;
  /** Set until a new table is published (decide-staged-table.ts). It also has `droppedMs` then. */
  readonly isStaged?: true;
  readonly schema: TableSchema;
  /** Present for a view, plain or materialized. */
  readonly view?: ViewDefinition;
  readonly materialization?: Materialization;
  /** The materialized views whose source is this table. */
  readonly dependents?: readonly TableId[];
  /**
   * The times from which expiry has deleted rows. For a materialized view, they include the bins
   * that it never stored. Absent if they are unknown, as after an upgrade or a restore.
   */
  readonly expired?: readonly MsRange[] | undefined;
  /** The latest imports that have replaced rows, each with the time when it first did. */
  readonly replacingLoads?: readonly (readonly [load: string, atMs: number])[];
  /** The files whose rows it has appended (imported-files.ts). */
  readonly imports?: readonly ImportRecord[];
  /** Present if the latest mutation undid an import, which may have left columns without values. */
  readonly hasUndoneImport?: true;
}

/** Returns a text that, with `createdMs`, tells a table from all others, whichever cell has it. */
export function identityOf(table: Pick<TableEntry, 'account' | 'id' | 'identity'>): string {
  return table.identity ?? `${table.account}/${table.id}`;
}
