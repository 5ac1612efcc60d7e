/**
 * SQL for the local file in which a statement keeps rows for its mutation
 * (analyse/statements/spooled-rows.ts). The file has the values in their physical form.
 */
import { SPOOLED_ROWS_MAX } from '../../base/limits/query.ts';
import { textLiteral } from '../../base/text/sql-quotes.ts';
import type { SqlTemplate } from '../../base/text/sql-template.ts';
import { physicalType, type SqlType } from '../analyse/types.ts';

/** Row groups are small, because each is built in memory and the rows may be wide. */
const OPTIONS = 'FORMAT parquet, ROW_GROUP_SIZE 16384, USE_TMP_FILE false';

/**
 * Returns SQL that writes the rows of a query to the file, and returns their count. It stops when
 * they exceed SPOOLED_ROWS_MAX. `names` are those of the columns in the file.
 */
export function writeSpooled(
  query: SqlTemplate | string,
  names: readonly string[],
  path: string,
): SqlTemplate {
  const end = `) AS t(${names.join(', ')}) LIMIT ${SPOOLED_ROWS_MAX + 1}`;
  return ['COPY (SELECT * FROM (', query, `${end}) TO ${textLiteral(path)} (${OPTIONS})`].flat();
}

/** Returns the file as an operand of FROM. */
export function spoolFile(path: string): string {
  return `read_parquet(${textLiteral(path)}, hive_partitioning = false)`;
}

/** Returns SQL for a column of the file, with the type that it had in the query. */
export function spooledValue({ name, type }: { readonly name: string; readonly type: SqlType }) {
  return `CAST(${name} AS ${physicalType(type)})`;
}
