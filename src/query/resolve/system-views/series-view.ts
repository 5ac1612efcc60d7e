/** `system.metadata.series`, which counts the active series of tables by metric, job and label. */
import { validation } from '../../../base/errors.ts';
import { quotedName, quotedText } from '../../../base/text/sql-quotes.ts';

const TABLES_MAX = 20;

export const SERIES_COLUMNS = {
  schema_name: '"schema"',
  table_name: '"table"',
  kind: '"kind"',
  name: '"name"',
  count: 'CAST("value" AS bigint)',
};

/** Each table is the name of its database and its own. */
export function seriesRelation(tables: readonly (readonly string[])[]): string {
  if (tables.length > TABLES_MAX)
    throw validation(
      `The series of at most ${TABLES_MAX} tables can be counted at once. Select some with = or LIKE.`,
    );
  const selects = tables.map(
    (names) =>
      `SELECT ${names.map(quotedText)}, "kind", "name", "value" FROM series_counts(${names.map(quotedName).join('.')})`,
  );
  return `(${selects.join(' UNION ALL ')}) AS t("schema", "table", "kind", "name", "value")`;
}
