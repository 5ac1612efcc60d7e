/**
 * The reads that the server needs for its own work. They identify a table by its id, so a rename
 * cannot redirect them, and they see rows that no client's query does.
 */

import type { TableId } from '../../base/brand.ts';
import { validation } from '../../base/errors.ts';
import { LOAD_COLUMN_NAME } from '../../base/rows/hidden-columns.ts';
import { quotedName, quotedText } from '../../base/text/sql-quotes.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import type { AccountState, TableEntry } from '../../catalog/api.ts';
import type { AnalysedStatement } from '../analyse/api.ts';
import { analyse } from '../analyse/api.ts';
import { parseStatement } from '../parse/api.ts';
import type { Reader } from './catalog-lookup.ts';
import { CatalogLookup } from './catalog-lookup.ts';
import { inRange, qualifiedName, timeColumnOf } from './views/view-queries.ts';

export type StoredRead =
  /** The rows of a materialized view in these bins, in time order, including expired ones. */
  | { readonly kind: 'view-bins'; readonly table: TableId; readonly bins: MsRange }
  /** The number of rows that an open transaction has appended, all of which have these times. */
  | {
      readonly kind: 'appended-count';
      readonly table: TableId;
      readonly transaction: string;
      readonly times: MsRange;
    };

const UNCHECKED: Reader = { require: () => {} };

/** Returns the query that performs the read. Throws ValidationException if the table is gone. */
export function analysedRead(
  read: StoredRead,
  state: AccountState,
): { readonly statement: AnalysedStatement; readonly lookup: CatalogLookup } {
  const table = state.tables.get(read.table);
  if (table === undefined || table.droppedMs !== undefined)
    throw validation('The table or view has been dropped.');
  const lookup = new CatalogLookup(
    state,
    UNCHECKED,
    read.kind === 'view-bins'
      ? { showsExpiredBins: true }
      : { hasLoads: true, showsUncommitted: true },
  );
  return { statement: analyse(parseStatement(queryFor(read, table)), lookup), lookup };
}

function queryFor(read: StoredRead, table: TableEntry): string {
  const from = `FROM ${qualifiedName(table)}`;
  if (read.kind === 'view-bins') {
    const time = quotedName(timeColumnOf(table));
    return `SELECT * ${from} WHERE ${inRange(time, read.bins)} ORDER BY ${time}`;
  }
  const times = table.schema.kind.hasTime ? ` AND ${inRange('time', read.times)}` : '';
  return `SELECT count(*) ${from} WHERE ${LOAD_COLUMN_NAME} = ${quotedText(read.transaction)}${times}`;
}
