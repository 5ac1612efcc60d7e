/** Describes a table and its snapshots as Iceberg's JSON, format 2. */
import { createHash } from 'node:crypto';
import type { TableEntry } from '../../catalog/api.ts';
import { icebergSchema } from './iceberg-schema.ts';
import type { Period } from './period.ts';
import { locationOf } from './table-files.ts';
import type { IcebergSnapshot } from './table-snapshots.ts';

export function tableMetadata(
  table: TableEntry,
  period: Period,
  snapshots: readonly IcebergSnapshot[],
) {
  const newest = snapshots.at(-1);
  const fieldIds = new Set(snapshots.flatMap((snapshot) => [...snapshot.fieldIds]));
  const schema = icebergSchema(table, fieldIds);
  return {
    'format-version': 2,
    'table-uuid': uuidOf(table, period),
    location: locationOf(table.id, period),
    'last-sequence-number': newest?.id ?? 0,
    'last-updated-ms': newest?.datedMs ?? 0,
    'last-column-id': schema.fields.reduce((last, { id }) => Math.max(last, id), 0),
    schemas: [schema],
    'current-schema-id': 0,
    'partition-specs': [{ 'spec-id': 0, fields: [] }],
    'default-spec-id': 0,
    'last-partition-id': 999,
    'sort-orders': [{ 'order-id': 0, fields: [] }],
    'default-sort-order-id': 0,
    properties: {
      // Many versions of Spark's vectorized reader do not support all encodings in these files.
      'read.parquet.vectorization.enabled': 'false',
      ...(newest && { 'tessera.rows-until': new Date(newest.atMs).toISOString() }),
    },
    'current-snapshot-id': newest?.id ?? -1,
    snapshots: snapshots.map(snapshotJson),
    'snapshot-log': snapshots.map(({ id, datedMs }) => {
      return { 'snapshot-id': id, 'timestamp-ms': datedMs };
    }),
    'metadata-log': [],
    refs: newest ? { main: { 'snapshot-id': newest.id, type: 'branch' } } : {},
  };
}

function snapshotJson({ id, datedMs, manifestList, summary }: IcebergSnapshot) {
  return {
    'snapshot-id': id,
    'sequence-number': id,
    'timestamp-ms': datedMs,
    'manifest-list': manifestList,
    summary: { operation: 'overwrite', ...summary },
    'schema-id': 0,
  };
}

/** Returns an id that is stable for the lifetime of a table. */
function uuidOf({ id, account, createdMs }: TableEntry, { suffix }: Period): string {
  const digits = createHash('sha256')
    .update(`${account}/${id}/${createdMs}${suffix}`)
    .digest('hex');
  const parts = [digits.slice(0, 8), digits.slice(8, 12), `8${digits.slice(13, 16)}`];
  return [...parts, `8${digits.slice(17, 20)}`, digits.slice(20, 32)].join('-');
}
