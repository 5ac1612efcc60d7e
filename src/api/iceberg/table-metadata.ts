/**
 * Describes a table and its snapshots as Iceberg's JSON, format 2.
 *
 * Invariant: the metadata depends only on the snapshots, which are immutable. Clients compare
 * metadata locations to detect changes, and each snapshot has a location of its own.
 */
import { createHash } from 'node:crypto';
import { assertDefined } from '../../base/assert.ts';
import type { TableEntry } from '../../catalog/api.ts';
import type { IcebergSchema } from './iceberg-schema.ts';
import type { Period } from './period.ts';
import { locationOf } from './table-files.ts';

export interface IcebergSnapshot {
  /** The creation time, or slightly later, so that ids increase even across restarts. */
  readonly id: number;
  /** The time reported to engines. Some only see snapshots older than their transaction. */
  readonly datedMs: number;
  /** The snapshot's time by the data clock. */
  readonly atMs: number;
  /** The table's entry at that time. */
  readonly table: Pick<TableEntry, 'id' | 'account' | 'createdMs' | 'comment'> & {
    readonly identity: string;
  };
  readonly period: Period;
  readonly schema: IcebergSchema;
  /** The location of the metadata in which this snapshot is the current one. */
  readonly metadataLocation: string;
  readonly manifestList: string;
  /** Sizes, by Iceberg's names for them. */
  readonly summary: Readonly<Record<string, string>>;
}

/** The last of the snapshots is the current one. */
export function tableMetadata(snapshots: readonly IcebergSnapshot[]) {
  const current = assertDefined(snapshots.at(-1), 'a snapshot');
  const { table, period } = current;
  const schemas = [...new Set(snapshots.map(({ schema }) => schema))];
  const fields = schemas.flatMap((schema) => schema.fields);
  return {
    'format-version': 2,
    'table-uuid': uuidOf(current),
    location: locationOf(table.id, period),
    'last-sequence-number': current.id,
    'last-updated-ms': current.datedMs,
    'last-column-id': fields.reduce((last, { id }) => Math.max(last, id), 0),
    schemas,
    'current-schema-id': current.schema['schema-id'],
    'partition-specs': [{ 'spec-id': 0, fields: [] }],
    'default-spec-id': 0,
    'last-partition-id': 999,
    'sort-orders': [{ 'order-id': 0, fields: [] }],
    'default-sort-order-id': 0,
    properties: {
      // Many versions of Spark's vectorized reader do not support all encodings in these files.
      'read.parquet.vectorization.enabled': 'false',
      'tessera.rows-until': new Date(current.atMs).toISOString(),
      ...(table.comment && { comment: table.comment }),
    },
    'current-snapshot-id': current.id,
    snapshots: snapshots.map(snapshotJson),
    'snapshot-log': snapshots.map(({ id, datedMs }) => {
      return { 'snapshot-id': id, 'timestamp-ms': datedMs };
    }),
    'metadata-log': [],
    refs: { main: { 'snapshot-id': current.id, type: 'branch' } },
  };
}

function snapshotJson({ id, datedMs, manifestList, summary, schema }: IcebergSnapshot) {
  return {
    'snapshot-id': id,
    'sequence-number': id,
    'timestamp-ms': datedMs,
    'manifest-list': manifestList,
    summary: { operation: 'overwrite', ...summary },
    'schema-id': schema['schema-id'],
  };
}

/** Returns an id that is stable for the lifetime of a table. */
function uuidOf({ table, period }: IcebergSnapshot): string {
  const digits = createHash('sha256')
    .update(`${table.identity}/${table.createdMs}${period.suffix}`)
    .digest('hex');
  const parts = [digits.slice(0, 8), digits.slice(8, 12), `8${digits.slice(13, 16)}`];
  return [...parts, `8${digits.slice(17, 20)}`, digits.slice(20, 32)].join('-');
}
