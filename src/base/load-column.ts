/**
 * The columns by which an import or batch load is taken back. Both are measures of type varchar.
 *
 *     ts_load          the id of the load that has stored the row; NULL once line protocol or an
 *                      UPDATE has changed it
 *     ts_replaced_by   the id of the load that has stored another row in its place; such rows are
 *                      kept like deleted ones
 *
 * No schema has them, so SELECT does not show them, and they count neither against limits nor when
 * two rows are compared. DELETE and UNDELETE can name them. Clients cannot give these names to
 * columns of their own.
 */
export const LOAD_COLUMN_NAME = 'ts_load';
export const REPLACED_COLUMN_NAME = 'ts_replaced_by';
/** No table has as many measure columns. */
export const LOAD_COLUMN_ID = 800_000;
export const REPLACED_COLUMN_ID = 800_001;

/** The names of both columns by their ids. */
export const LOAD_COLUMNS: ReadonlyMap<number, string> = new Map([
  [LOAD_COLUMN_ID, LOAD_COLUMN_NAME],
  [REPLACED_COLUMN_ID, REPLACED_COLUMN_NAME],
]);
