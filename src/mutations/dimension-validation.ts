/**
 * Validates the dimensions that an UPDATE would give rows of one object, by the rules of a write.
 */

import { assertDefined } from '../base/assert.ts';
import { type ServiceError, validation } from '../base/errors.ts';
import { LABEL_BYTES_MAX } from '../base/limits/write.ts';
import { SLOT_DIMENSION } from '../base/rows/names.ts';
import { type SchemaAdditions, type TableEntry, utf8Length } from '../catalog/api.ts';
import { objectColumn, objectsRelation } from '../magnetic/api.ts';
import type { RowsChange } from './change-rows.ts';
import type { FileOfRows, SelectedRows } from './plan/selected-rows.ts';

interface MovedRows {
  readonly table: TableEntry;
  readonly file: FileOfRows;
  /** The file with the positions and the new dimensions of the rows. */
  readonly path: string;
}

/**
 * Throws ValidationException if WriteRecords would reject one of the rows. Resolves with the
 * dimensions that their measure names have afterwards.
 */
export async function validateDimensions(
  { changedDimensions: changed }: SelectedRows,
  { table: { schema, partitionKey: key }, file, path }: MovedRows,
  execute: RowsChange['execute'],
): Promise<SchemaAdditions> {
  const ids = [...new Set([...file.dimensions, ...changed])];
  const columnOf = (dimensionId: number) => ({ kind: 'dimension', dimensionId }) as const;
  const sizeOf = (id: number) => `strlen(${objectColumn(columnOf(id)).name})`;
  const relation = objectsRelation({
    objects: [file],
    columns: [{ kind: 'measure-name' }, ...ids.map(columnOf)],
    named: { path, selection: 'updated', dimensions: changed },
  });
  const nameOf = (id: number) => assertDefined(schema.dimensions[id], 'a dimension');
  const shown = ids.filter((id) => nameOf(id) !== SLOT_DIMENSION);
  const bytes = `list_sum([0, ${shown.map((id) => `${sizeOf(id)} + ${utf8Length(nameOf(id))}`).join(', ')}])`;
  // The smallest size of a new value is -1 for NULL.
  const sizes = changed.flatMap((id) => [`min(coalesce(${sizeOf(id)}, -1))`, `min(${sizeOf(id)})`]);
  const numbers = [`min(${bytes})`, `max(${bytes})`, ...sizes].map(
    (sql) => `CAST(${sql} AS BIGINT)`,
  );
  const sql = `SELECT measure_name, ${numbers.join(', ')} FROM (${relation}) GROUP BY 1 ORDER BY 1`;
  const groups = await execute(sql, ['varchar', ...numbers.map(() => 'bigint' as const)]);
  const required =
    key.kind === 'dimension' && key.enforcement === 'REQUIRED' ? key.name : undefined;
  const measures = groups.map(([measureName, least, most, ...own]) => {
    if (Number(least) === 0 && !schema.kind.keepsEqualRows)
      throw invalid('At least one dimension is required for a row.');
    if (Number(most) > LABEL_BYTES_MAX)
      throw invalid(`The dimensions of a row can have at most ${LABEL_BYTES_MAX} bytes.`);
    const dimensions = changed.map(nameOf).filter((name, at) => {
      const [withNull, shortest] = [own[2 * at], own[2 * at + 1]];
      if (name === required && Number(withNull) < 0)
        throw invalid(`The partition key '${name}' is required.`);
      if (shortest === 0n) throw invalid(`Dimension '${name}' cannot be empty. NULL removes it.`);
      return shortest !== null;
    });
    const name = String(measureName);
    return { name, type: assertDefined(schema.measures.get(name), 'a measure').type, dimensions };
  });
  return { measures, attributes: [] };
}

function invalid(reason: string): ServiceError {
  return validation(`UPDATE would store an invalid row. ${reason} Nothing was changed.`);
}
