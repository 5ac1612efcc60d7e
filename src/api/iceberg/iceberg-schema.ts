/** The columns of a table as Iceberg describes them. */

import { SLOT_DIMENSION } from '../../base/rows/names.ts';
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

interface IcebergField {
  readonly id: number;
  readonly name: string;
  readonly required: false;
  readonly type: string;
  readonly doc?: string | undefined;
}

export interface IcebergSchema {
  readonly type: 'struct';
  readonly 'schema-id': number;
  readonly fields: readonly IcebergField[];
}

/** Returns `previous` if the columns are unchanged, because an id stands for one set of columns. */
export function nextSchema(
  table: TableEntry,
  fieldIds: readonly number[],
  previous: IcebergSchema | undefined,
): IcebergSchema {
  // A column of nanoseconds stays, even if the rows that needed it are gone.
  const earlier = previous?.fields.map(({ id }) => id) ?? [];
  const fields = fieldsOf(table, new Set([...fieldIds, ...earlier]));
  if (previous === undefined) return { type: 'struct', 'schema-id': 0, fields };
  if (JSON.stringify(fields) === JSON.stringify(previous.fields)) return previous;
  return { type: 'struct', 'schema-id': previous['schema-id'] + 1, fields };
}

/**
 * The columns of `SELECT *`, with their names and field ids in the files. `fieldIds` are the ids
 * present in files: the sub-microsecond part of times is a column only if it exists.
 */
export function fieldsOf(
  table: TableEntry,
  fieldIds: ReadonlySet<number>,
): readonly IcebergField[] {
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
  ): IcebergField => ({
    id: fieldId,
    name: nameInFile,
    required: false,
    type,
    doc: schema.commentOn(nameInFile),
  });
  return [
    ...layout.flatMap((column) => {
      const name = nameOf(column, schema);
      return name === undefined ? [] : { ...fieldOf(column, TYPES[column.type]), name };
    }),
    ...rests.map((column) => fieldOf(column, 'int')),
  ];
}

/** Returns undefined for a column that queries do not see either. */
function nameOf(
  { holds, nameInFile }: NamedColumn,
  schema: TableEntry['schema'],
): string | undefined {
  const { hasTime, timeColumn } = schema.kind;
  if (holds.kind === 'version' || nameInFile === SLOT_DIMENSION) return undefined;
  if (holds.kind === 'time') return timeColumn;
  return !hasTime && holds.kind === 'measure-name' ? undefined : nameInFile;
}

/** All timestamp columns of the table. */
export function timesIn({ schema }: TableEntry): readonly NamedColumn[] {
  const columns = schema.columns.flatMap((column) =>
    column.kind === 'multi' && column.type === 'timestamp' ? [column.columnId] : [],
  );
  const layout = objectLayout(schema, { dimensions: [], columns });
  return layout.filter(({ type }) => type === 'TIMESTAMP_NS');
}
