/**
 * Validates the rows that an UPDATE would store in one object, by the same rules as a write
 * (ingest/stored-rows.ts). SQL aggregates the rows into a few groups, so there is no per-row work
 * in JavaScript.
 */

import { assertDefined } from '../base/assert.ts';
import { validation } from '../base/errors.ts';
import { isHiddenColumn } from '../base/rows/hidden-columns.ts';
import type { StoredType } from '../base/types.ts';
import { ATTRIBUTE_COLUMN_FIRST, SCALAR_TYPES, type TableSchema } from '../catalog/api.ts';
import { type RowGroup, storedRowsError, typeCode, valueBytes } from '../ingest/api.ts';
import { objectLayout, objectsRelation, type ReadableObject } from '../magnetic/api.ts';
import type { ResultRow } from '../query/execute/api.ts';
import type { RowsChange } from './change-rows.ts';
import type { SelectedRows } from './plan/selected-rows.ts';

export interface UpdatedObject {
  /** A schema that is at least as new as the object. */
  readonly schema: TableSchema;
  readonly file: ReadableObject;
  /** Ids of the measure columns that the object has. */
  readonly columns: readonly number[];
  /** The file with the positions and the new values of the updated rows. */
  readonly path: string;
}

interface Column {
  readonly id: number;
  readonly name: string;
  readonly type: StoredType;
}

/** Throws ValidationException if an INSERT would reject one of the updated rows. */
export async function validateUpdate(
  { changed, request }: SelectedRows,
  { schema, file, columns: stored, path }: UpdatedObject,
  execute: RowsChange['execute'],
): Promise<void> {
  const ids = [...stored, ...changed].filter((id) => !isHiddenColumn(id) && !schema.isDropped(id));
  const layout = objectLayout(schema, { dimensions: [], columns: ids });
  const columns = layout.flatMap(({ holds, name }) =>
    holds.kind === 'measure' ? { id: holds.columnId, name, type: holds.type } : [],
  );
  const relation = objectsRelation({
    objects: [file],
    columns: layout.map(({ holds }) => holds),
    where: request,
    named: { path, selection: 'updated', changed },
  });
  const assigned = columns.filter(({ id, type }) => changed.includes(id) && type === 'varchar');
  const sql = groupsQuery(assertDefined(relation, 'a relation'), columns, assigned);
  for (const row of await execute(sql, ['varchar', 'bigint', 'bigint', 'bigint', 'bigint'])) {
    const group = groupOf(row);
    const error = storedRowsError(schema, group);
    if (error === undefined) continue;
    throw validation(
      `UPDATE would store an invalid row for measure '${group.measureName}'. ${error} ` +
        'Nothing was changed.',
    );
  }
}

function groupsQuery(relation: string, columns: readonly Column[], assigned: readonly Column[]) {
  const scalars = columns.filter(({ id }) => id < ATTRIBUTE_COLUMN_FIRST);
  const attributes = columns.filter(({ id }) => id >= ATTRIBUTE_COLUMN_FIRST);
  const size = ({ name, type }: Column) =>
    type === 'varchar' ? `strlen(${name})` : valueBytes(typeCode(type.toUpperCase()));
  const items = [
    'measure_name',
    sumOverPresent(scalars, ({ id }) => 1 << id),
    sumOverPresent(attributes, () => 1),
    `max(${sumOverPresent(attributes, size)})`,
    `CAST(max(greatest(${[0, ...assigned.map(size)].join(', ')})) AS BIGINT)`,
  ];
  return `SELECT ${items.join(', ')} FROM (${relation}) GROUP BY 1, 2, 3 ORDER BY 1, 2, 3`;
}

/** Adds up a term for each column that is not NULL. */
function sumOverPresent(columns: readonly Column[], term: (column: Column) => string | number) {
  const terms = columns.map(
    (column) => `CASE WHEN ${column.name} IS NULL THEN 0 ELSE ${term(column)} END`,
  );
  return `CAST(${balancedSum(terms)} AS BIGINT)`;
}

/**
 * Builds a balanced tree, because a table may have more columns than DuckDB's expression depth
 * limit.
 */
function balancedSum(terms: readonly string[]): string {
  if (terms.length <= 1) return terms[0] ?? '0';
  const half = terms.length >> 1;
  return `(${balancedSum(terms.slice(0, half))} + ${balancedSum(terms.slice(half))})`;
}

function groupOf(row: ResultRow): RowGroup {
  const [measureName, scalarBits, attributes, bytesMax, longest] = row;
  return {
    measureName: String(measureName ?? ''),
    scalarTypes: SCALAR_TYPES.filter((_, id) => (Number(scalarBits) & (1 << id)) !== 0),
    attributes: Number(attributes),
    attributeBytesMax: Number(bytesMax),
    stringBytesMax: Number(longest),
  };
}
