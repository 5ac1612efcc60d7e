/**
 * Narrows the rows of objects to those that `ORDER BY <number> LIMIT n` can return. A bound that at
 * least n rows reach is found first. DuckDB pushes it down to the scan, which then skips most row
 * groups by their statistics, and so does not read their wide columns.
 *
 *     WITH bound AS (the last of n values that rows are known to have, and their count)
 *     SELECT … WHERE key >= bound            if there are n values
 *     UNION ALL
 *     SELECT …                               otherwise, as rows with NULL may be needed
 *
 * DuckDB's own dynamic filter for top-N does not support doubles, and its late materialisation
 * stops at a UNION and still reads nearly all row groups of the files that have a result row.
 */
import type { ObjectColumn } from './object-layout.ts';
import type { ReadableObject } from './read-objects.ts';
import { plainLiteral } from './sql-text.ts';

export interface TopRows {
  /** The first sort key, which is a DOUBLE or BIGINT column. NULLs are sorted last. */
  readonly column: ObjectColumn;
  readonly descending: boolean;
  /** The limit plus the offset; at least 1. */
  readonly count: number;
}

/**
 * Returns a superset of the relation's first rows. `values` is a SELECT that has the key column,
 * each row of which stands for a different row of the relation.
 */
export function topRowsRelation(relation: string, values: string, top: TopRows): string {
  const { column, descending, count } = top;
  const key = column.name;
  const [direction, last, sign] = descending ? ['DESC', 'min', '>='] : ['ASC', 'max', '<='];
  const first = `SELECT ${key} FROM (${values}) ORDER BY ${key} ${direction} NULLS LAST LIMIT ${count}`;
  const bound = `SELECT ${last}(${key}) AS edge, count(${key}) = ${count} AS is_valid FROM (${first})`;
  return (
    `WITH bound AS MATERIALIZED (${bound}) ` +
    `SELECT r.* FROM (${relation}) AS r ` +
    `JOIN (SELECT edge FROM bound WHERE is_valid) AS b ON r.${key} ${sign} b.edge ` +
    `UNION ALL SELECT r.* FROM (${relation}) AS r ` +
    'CROSS JOIN (SELECT edge FROM bound WHERE NOT is_valid) AS b'
  );
}

/**
 * Returns a SELECT of the first key of each row group, which reads only footers. The objects must
 * not have deletion lists. A chunk without statistics gives NULL.
 */
export function rowGroupExtremes(objects: readonly ReadableObject[], top: TopRows): string {
  const { name, type, fieldId } = top.column;
  const paths = `[${objects.map(({ path }) => plainLiteral(path)).join(', ')}]`;
  const extreme = top.descending ? 'stats_max_value' : 'stats_min_value';
  return (
    `SELECT TRY_CAST(m.${extreme} AS ${type}) AS ${name} FROM parquet_metadata(${paths}) AS m ` +
    `JOIN parquet_schema(${paths}) AS s ON s.file_name = m.file_name ` +
    `AND s.name = m.path_in_schema WHERE s.field_id = ${fieldId}`
  );
}
