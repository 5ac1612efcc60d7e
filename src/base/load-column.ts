/**
 * The hidden columns that make it possible to undo an import or batch load. Both are varchar
 * measures.
 *
 *     ts_load          the id of the load that has stored the row; NULL once line protocol or an
 *                      UPDATE has changed it
 *     ts_replaced_by   the id of the load that has stored another row in its place; such rows are
 *                      kept like deleted ones
 *
 * They are in no schema, so SELECT does not return them, they do not count against limits, and row
 * comparisons ignore them. DELETE and UNDELETE can reference them. Their names are reserved.
 */
export const LOAD_COLUMN_NAME = 'ts_load';
export const REPLACED_COLUMN_NAME = 'ts_replaced_by';
/** The ids are higher than that of any real measure column. */
export const LOAD_COLUMN_ID = 800_000;
export const REPLACED_COLUMN_ID = 800_001;

/** The names of both columns by their ids. */
export const LOAD_COLUMNS: ReadonlyMap<number, string> = new Map([
  [LOAD_COLUMN_ID, LOAD_COLUMN_NAME],
  [REPLACED_COLUMN_ID, REPLACED_COLUMN_NAME],
]);
