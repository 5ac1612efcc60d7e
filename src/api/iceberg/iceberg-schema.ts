/** The columns of a table as Iceberg describes them. */
import type { TableEntry } from '../../catalog/api.ts';
import { type NamedColumn, objectLayout, restOfTime } from '../../magnetic/api.ts';

/** Maps the column types of objects to Iceberg types. */
const TYPES: Readonly<Record<string, string>> = {
  BIGINT: 'long',
  BOOLEAN: 'boolean',
  DOUBLE: 'double',
  TIMESTAMP_NS: 'timestamp',
  VARCHAR: 'string',
};

/**
 * The columns of `SELECT *`, with their names and field ids in the files. `fieldIds` are the ids
 * present in files: the sub-microsecond part of times is a column only if it exists.
 */
export function icebergSchema(table: TableEntry, fieldIds: ReadonlySet<number>) {
  const { schema } = table;
  const columns = schema.columns.flatMap((column) =>
    'columnId' in column ? [column.columnId] : [],
  );
  const layout = objectLayout(schema, { dimensions: schema.dimensions.keys(), columns });
  const rests = timesIn(table)
    .map(restOfTime)
    .filter(({ fieldId }) => fieldIds.has(fieldId));
  const fieldOf = (
    { fieldId, nameInFile }: Pick<NamedColumn, 'fieldId' | 'nameInFile'>,
    type = '',
  ) => ({
    id: fieldId,
    name: nameInFile,
    required: false,
    type,
  });
  const fields = [
    ...layout
      .filter(({ holds }) => holds.kind !== 'version')
      .map((column) => fieldOf(column, TYPES[column.type])),
    ...rests.map((column) => fieldOf(column, 'int')),
  ];
  return { type: 'struct', 'schema-id': 0, fields };
}

/** All timestamp columns of the table. */
export function timesIn({ schema }: TableEntry): readonly NamedColumn[] {
  const columns = schema.columns.flatMap((column) =>
    column.kind === 'multi' && column.type === 'timestamp' ? [column.columnId] : [],
  );
  const layout = objectLayout(schema, { dimensions: [], columns });
  return layout.filter(({ type }) => type === 'TIMESTAMP_NS');
}
