/**
 * Writes Iceberg's manifest list and manifests, as Avro:
 *
 *     list ──► manifest of data files      where each file is, its rows, bytes and columns
 *         └──► manifest of deleted rows
 *
 * Field ids follow the Iceberg specification, format version 2.
 */
import { buffer } from 'node:stream/consumers';
import avro from 'avsc';
import type { ColumnFacts, JoinedFile } from '../../magnetic/api.ts';
import type { IcebergSchema } from './iceberg-schema.ts';

export interface ListedFile extends JoinedFile {
  readonly location: string;
  readonly rows: number;
}

export interface Manifest {
  readonly content: 'data' | 'deletes';
  readonly files: readonly ListedFile[];
}

export interface StoredManifest extends Manifest {
  readonly location: string;
  readonly bytes: number;
}

const CONTENTS = { data: 0, deletes: 1 } as const;
/** Marks a file as new in the snapshot of its manifest. */
const ADDED = 1;

function field(id: number, name: string, type: unknown) {
  const isOptional = Array.isArray(type);
  return { name, type, 'field-id': id, ...(isOptional && { default: null }) };
}

/** Avro map keys must be strings, so these maps are lists of pairs. */
function byColumn(id: number, name: string, [key, value]: readonly [number, number], type: string) {
  const fields = [field(key, 'key', 'int'), field(value, 'value', type)];
  const items = { type: 'record', name: `k${key}_v${value}`, fields };
  return field(id, name, ['null', { type: 'array', logicalType: 'map', items }]);
}

const DATA_FILE = {
  type: 'record',
  name: 'r2',
  fields: [
    field(134, 'content', 'int'),
    field(100, 'file_path', 'string'),
    field(101, 'file_format', 'string'),
    field(102, 'partition', { type: 'record', name: 'r102', fields: [] }),
    field(103, 'record_count', 'long'),
    field(104, 'file_size_in_bytes', 'long'),
    byColumn(109, 'value_counts', [119, 120], 'long'),
    byColumn(110, 'null_value_counts', [121, 122], 'long'),
    byColumn(125, 'lower_bounds', [126, 127], 'bytes'),
    byColumn(128, 'upper_bounds', [129, 130], 'bytes'),
  ],
};

const ENTRY = {
  type: 'record',
  name: 'manifest_entry',
  fields: [
    field(0, 'status', 'int'),
    field(1, 'snapshot_id', ['null', 'long']),
    field(3, 'sequence_number', ['null', 'long']),
    field(4, 'file_sequence_number', ['null', 'long']),
    field(2, 'data_file', DATA_FILE),
  ],
};

const MANIFEST = {
  type: 'record',
  name: 'manifest_file',
  fields: [
    field(500, 'manifest_path', 'string'),
    field(501, 'manifest_length', 'long'),
    field(502, 'partition_spec_id', 'int'),
    field(517, 'content', 'int'),
    field(515, 'sequence_number', 'long'),
    field(516, 'min_sequence_number', 'long'),
    field(503, 'added_snapshot_id', 'long'),
    field(504, 'added_files_count', 'int'),
    field(505, 'existing_files_count', 'int'),
    field(506, 'deleted_files_count', 'int'),
    field(512, 'added_rows_count', 'long'),
    field(513, 'existing_rows_count', 'long'),
    field(514, 'deleted_rows_count', 'long'),
  ],
};

/** `schema` is that of the table, as its metadata has it. */
export function manifestFile(
  { content, files }: Manifest,
  { snapshot, schema }: { readonly snapshot: number; readonly schema: IcebergSchema },
): Promise<Uint8Array> {
  const metadata = {
    schema: JSON.stringify(schema),
    'schema-id': `${schema['schema-id']}`,
    'partition-spec': '[]',
    'partition-spec-id': '0',
    'format-version': '2',
    content,
  };
  const entries = files.map((file) => ({
    status: ADDED,
    snapshot_id: snapshot,
    sequence_number: snapshot,
    file_sequence_number: snapshot,
    data_file: {
      content: CONTENTS[content],
      file_path: file.location,
      file_format: 'PARQUET',
      partition: {},
      record_count: file.rows,
      file_size_in_bytes: file.bytes,
      value_counts: pairs(file, ({ values }) => values),
      null_value_counts: pairs(file, ({ nulls }) => nulls),
      lower_bounds: pairs(file, ({ bounds }) => bounds && Buffer.from(bounds[0])),
      upper_bounds: pairs(file, ({ bounds }) => bounds && Buffer.from(bounds[1])),
    },
  }));
  return encoded(ENTRY, entries, metadata);
}

export function manifestList(
  manifests: readonly StoredManifest[],
  snapshot: number,
): Promise<Uint8Array> {
  const metadata = {
    'snapshot-id': `${snapshot}`,
    'sequence-number': `${snapshot}`,
    'format-version': '2',
  };
  const entries = manifests.map(({ location, bytes, content, files }) => ({
    manifest_path: location,
    manifest_length: bytes,
    partition_spec_id: 0,
    content: CONTENTS[content],
    sequence_number: snapshot,
    min_sequence_number: snapshot,
    added_snapshot_id: snapshot,
    added_files_count: files.length,
    existing_files_count: 0,
    deleted_files_count: 0,
    added_rows_count: files.reduce((sum, { rows }) => sum + rows, 0),
    existing_rows_count: 0,
    deleted_rows_count: 0,
  }));
  return encoded(MANIFEST, entries, metadata);
}

function pairs<T>({ columns }: ListedFile, take: (column: ColumnFacts) => T | undefined) {
  return [...columns].flatMap(([key, column]) => {
    const value = take(column);
    return value === undefined ? [] : { key, value };
  });
}

async function encoded(
  schema: object,
  records: readonly object[],
  metadata: Readonly<Record<string, string>>,
): Promise<Uint8Array> {
  const texts = Object.entries(metadata).map(([name, text]) => [name, Buffer.from(text)]);
  // By default the header is written with the first record, but an empty table's list has none.
  const options = { codec: 'deflate', metadata: Object.fromEntries(texts), writeHeader: true };
  const encoder = new avro.streams.BlockEncoder(schema as avro.Schema, options);
  for (const record of records) encoder.write(record);
  encoder.end();
  return await buffer(encoder);
}
