/**
 * Lets the engine wait for a source whose rows arrive asynchronously.
 *
 * A table function must return at once, because the thread that it runs on also loads the rows, and
 * returning no rows ends the scan. A cursor that is not ready therefore returns one marked row. SQL
 * drops that row and sleeps in one of DuckDB's threads, so the wait can be interrupted.
 */
import { quotedName } from '../base/text/sql-quotes.ts';
import { SCAN_NOT_READY, type ScanSource } from './scan-source.ts';

const MARK = 'tile_scan_waits';
const POLL_MS = 2;

/** Returns the source with a last column that marks the rows which stand for a wait. */
export function withWaitMarks(source: ScanSource): ScanSource {
  const { columns, rowsEstimated = 0 } = source;
  return {
    columns: [...columns, { name: MARK, type: 'boolean' }],
    rowsEstimated,
    mayWait: true,
    open(projected) {
      const markAt = projected.indexOf(columns.length);
      const cursor = source.open(projected.toSpliced(markAt, 1));
      return {
        next(out, rowsMax) {
          const own = out.toSpliced(markAt, 1);
          const rows = cursor.next(own, rowsMax);
          const marks = out[markAt]!.bytes;
          if (rows !== SCAN_NOT_READY) {
            marks.fill(0, 0, rows);
            return rows;
          }
          for (const column of own) column.setNulls(0, 1);
          marks[0] = 1;
          return 1;
        },
      };
    },
  };
}

/**
 * Returns the FROM item that waits at the marked rows of `table`. OFFSET keeps DuckDB from
 * evaluating the statement's own conditions on them.
 */
export function withoutWaitMarks(table: string, { columns }: ScanSource): string {
  const names = columns.slice(0, -1).map(({ name }) => quotedName(name));
  const isRow = `CASE WHEN ${MARK} THEN sleep_ms(${POLL_MS}) IS NOT NULL ELSE true END`;
  return `(SELECT ${names.join(', ')} FROM ${table} WHERE ${isRow} OFFSET 0)`;
}
