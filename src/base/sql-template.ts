/**
 * Represents generated SQL whose scans are not bound to tables yet. A template is plain data, so it
 * can be sent to another thread, which renders it once it has registered the scans with its engine:
 *
 *     ['SELECT c1 FROM ', 7, ' AS t1']  ──►  SELECT c1 FROM tile_scan(3) AS t1
 *
 * Rendering never looks inside the text segments, so their literals and names may contain anything.
 */
import { assert } from './assert.ts';

/** Text segments, and the ids of the scans that are read between them. */
export type SqlTemplate = readonly (string | number)[];

/** DuckDB ends a statement at a NUL, so no generated literal or name has one (sql-quotes.ts). */
const DELIMITER = '\u0000';

/** Returns the FROM item for a scan, for use in a string that is passed to sqlTemplate(). */
export function scanSlot(scanId: number): string {
  return `${DELIMITER}${scanId}${DELIMITER}`;
}

const SPARE_KEY = -1;

/**
 * Follows the only sort key of a row_number(), and is normally rendered as nothing. DuckDB turns
 * such a window with a limit into a much faster aggregate, but fails with an internal error if it
 * has left a range condition below it. A second key prevents the attempt.
 */
export const SPARE_KEY_SLOT = scanSlot(SPARE_KEY);

/** Fills these slots with a constant key. Returns undefined if there are none. */
export function withSpareKeys(sql: SqlTemplate | string): SqlTemplate | undefined {
  if (typeof sql === 'string' || !sql.includes(SPARE_KEY)) return undefined;
  return sql.map((piece) => (piece === SPARE_KEY ? ', 0' : piece));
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
  return sql
    .filter((piece) => piece !== SPARE_KEY)
    .map((piece) => (typeof piece === 'string' ? piece : tableOf(piece)))
    .join('');
}
