/**
 * The measure columns that the server adds to rows.
 *
 *     ts_load          the id of the load that has stored the row; NULL once line protocol or an
 *                      UPDATE has changed it
 *     ts_replaced_by   the id of the load that has stored another row in its place; such rows are
 *                      kept like deleted ones
 *     ts:arrival       orders appended rows; NULL for those from before the table's first rows with
 *                      equal keys
 *     ts:source        the fingerprint of the file from which a row was appended
 *
 * They are in no schema, so `SELECT *` does not return them, they do not count against limits, and
 * row comparisons ignore them. DELETE and UNDELETE can reference the first two, which make it
 * possible to undo a load. Queries can read the last two, and the first one as `ts:load`. All these
 * names are reserved.
 */
import type { StoredType } from '../types.ts';

export const LOAD_COLUMN_NAME = 'ts_load';
export const QUERIED_LOAD_COLUMN_NAME = 'ts:load';
export const REPLACED_COLUMN_NAME = 'ts_replaced_by';
export const ARRIVAL_COLUMN_NAME = 'ts:arrival';
export const SOURCE_COLUMN_NAME = 'ts:source';
/** The ids are higher than that of any real measure column. */
export const LOAD_COLUMN_ID = 800_000;
export const REPLACED_COLUMN_ID = 800_001;
export const ARRIVAL_COLUMN_ID = 800_002;
export const SOURCE_COLUMN_ID = 800_003;

export const HIDDEN_COLUMNS: ReadonlyMap<
  number,
  { readonly name: string; readonly type: StoredType }
> = new Map([
  [LOAD_COLUMN_ID, { name: LOAD_COLUMN_NAME, type: 'varchar' }],
  [REPLACED_COLUMN_ID, { name: REPLACED_COLUMN_NAME, type: 'varchar' }],
  [ARRIVAL_COLUMN_ID, { name: ARRIVAL_COLUMN_NAME, type: 'timestamp' }],
  [SOURCE_COLUMN_ID, { name: SOURCE_COLUMN_NAME, type: 'varchar' }],
]);

export function isHiddenColumn(columnId: number): boolean {
  return columnId >= LOAD_COLUMN_ID;
}
