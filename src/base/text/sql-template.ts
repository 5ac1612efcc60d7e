/**
 * Represents generated SQL whose scans are not bound to tables yet. A template is plain data, so it
 * can be sent to another thread, which renders it once it has registered the scans with its engine:
 *
 *     ['SELECT c1 FROM ', 7, ' AS t1']  ──►  SELECT c1 FROM tile_scan(3) AS t1
 *
 * Rendering never looks inside the text segments, so their literals and names may contain anything.
 */
import { assert } from '../assert.ts';

/** Text segments, and the ids of the scans that are read between them. */
export type SqlTemplate = readonly (string | number)[];

/** DuckDB ends a statement at a NUL, so no generated literal or name has one (sql-quotes.ts). */
const DELIMITER = '\u0000';

/** Returns the FROM item for a scan, for use in a string that is passed to sqlTemplate(). */
export function scanSlot(scanId: number): string {
  return `${DELIMITER}${scanId}${DELIMITER}`;
}

/** Converts SQL that was built with scanSlot() to a template. */
export function sqlTemplate(text: string): SqlTemplate {
  const pieces = text.split(DELIMITER);
  assert(pieces.length % 2 === 1, 'generated SQL has NUL only in scan slots');
  return pieces.map((piece, at) => {
    if (at % 2 === 0) return piece;
    const scanId = Number.parseInt(piece, 10);
    assert(`${scanId}` === piece, 'a scan slot has the id of a scan');
    return scanId;
  });
}

/** Replaces the scans that have a relation with that relation, which may read other scans. */
export function withRelations(
  template: SqlTemplate,
  relations: ReadonlyMap<number, SqlTemplate>,
): SqlTemplate {
  if (relations.size === 0) return template;
  return template.flatMap((piece) =>
    typeof piece === 'string' ? piece : (relations.get(piece) ?? piece),
  );
}

/** Returns the SQL text. `tableOf` returns the FROM item that reads a scan. */
export function renderSql(sql: SqlTemplate | string, tableOf: (scanId: number) => string): string {
  if (typeof sql === 'string') return sql;
  return sql.map((piece) => (typeof piece === 'string' ? piece : tableOf(piece))).join('');
}
