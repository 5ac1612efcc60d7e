/**
 * A table whose objects have large entries in the catalog, because of long dimension values. A few
 * dozen of them exceed a metadata record, as a few thousand ordinary ones do.
 */
const LABELS = Array.from({ length: 8 }, (_, at) => `label${at}`);

export const LARGE_ENTRY_COLUMNS = `(time timestamp, ${LABELS.map((name) => `${name} varchar`)}, v bigint)`;
/** With the changes of so many objects, a commit has to be staged. */
export const OBJECTS_TO_STAGE = 70;

/** Returns a query of rows from `startMs` on, one a second. `v` may use their number `n`. */
export function largeEntryRows(startMs: number, first: number, last: number, v = 'n'): string {
  return `SELECT from_milliseconds(${startMs}) + n * 1s, ${LABELS.map(() => "rpad('x', 950, 'x')")}, ${v}
    FROM UNNEST(sequence(${first}, ${last})) AS x (n)`;
}
