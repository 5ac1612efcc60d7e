/**
 * A mutation evaluates its condition for one object at a time. If the condition needs other rows,
 * those of a sub-query or of a MERGE, a query first writes them to a local file. In the tree of the
 * mutation, a *spooled scan* stands for that file.
 */
import type { TableRef } from '../schema-lookup.ts';
import type { Column, Scan, ScanId } from '../typed.ts';

/** No table has this name. */
const SPOOLED: TableRef = { database: '', table: '' };

/** Reads columns of the query that has written the file. They keep their ids. */
export function spooledScan(scan: ScanId, columns: readonly Column[]): Scan {
  const read = columns.map((column) => {
    return {
      column,
      source: { name: spooledName(column), kind: 'multi', type: column.type } as const,
    };
  });
  return { kind: 'scan', scan, table: SPOOLED, columns: read };
}

/** The name of a column in the file. */
export function spooledName({ id }: Column): string {
  return `s${id}`;
}

export function isSpooled({ table }: Pick<Scan, 'table'>): boolean {
  return table === SPOOLED;
}
