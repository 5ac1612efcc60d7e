/**
 * Flattens the tree of databases, tables and columns into rows of equal height, so that thousands
 * of tables cost no more to render than ten.
 *
 * A search keeps only the tables whose name, or one of whose column names, contains the search
 * string. It stops after FOUND_MAX rows, so that a letter that matches most names does not delay
 * the next keystroke.
 */
import type { TableColumn } from '../server/schema.ts';

export type TreeRow = {
  /** The row's unique key. `open` holds the keys of the expanded databases and tables. */
  readonly key: string;
  readonly database: string;
} & (
  | { readonly kind: 'database'; readonly isOpen: boolean }
  | { readonly kind: 'table'; readonly table: string; readonly isOpen: boolean }
  /** Shows the table's row count. */
  | { readonly kind: 'growth'; readonly table: string }
  | { readonly kind: 'column'; readonly table: string; readonly column: TableColumn }
  | { readonly kind: 'no-tables' }
  /** A placeholder for the matches beyond FOUND_MAX. */
  | { readonly kind: 'more' }
);

export const FOUND_MAX = 1000;

export interface KnownNames {
  readonly databases: readonly string[];
  /** Returns undefined while the names are being fetched. */
  tables(database: string): readonly string[] | undefined;
  columns(database: string, table: string): readonly TableColumn[] | undefined;
  /** Returns only cached columns, and never starts a fetch. */
  fetchedColumns(database: string, table: string): readonly TableColumn[] | undefined;
}

export function treeRows(
  known: KnownNames,
  open: ReadonlySet<string>,
  text: string,
): readonly TreeRow[] {
  const search = text.trim().toLowerCase();
  const isAlone = known.databases.length === 1;
  const rows: TreeRow[] = [];
  for (const database of known.databases) {
    // If there is only one database, it is expanded by default.
    const isOpen = search !== '' || open.has(database) !== isAlone;
    const tables = isOpen ? known.tables(database) : undefined;
    const at = rows.length;
    rows.push({ kind: 'database', key: database, database, isOpen });
    for (const table of tables ?? []) {
      if (search !== '' && rows.length >= FOUND_MAX) {
        return [...rows, { kind: 'more', key: '', database }];
      }
      addTable(rows, known, { database, table, open, search });
    }
    if (rows.length > at + 1 || tables === undefined) continue;
    if (search === '') rows.push({ kind: 'no-tables', key: `${database}\n`, database });
    else if (!database.toLowerCase().includes(search)) rows.pop();
  }
  return rows;
}

interface TableToAdd {
  readonly database: string;
  readonly table: string;
  readonly open: ReadonlySet<string>;
  readonly search: string;
}

function addTable(
  rows: TreeRow[],
  known: KnownNames,
  { database, table, open, search }: TableToAdd,
): void {
  const found = search === '' ? [] : columnsWith(search, known.fetchedColumns(database, table));
  const isNameMatch = `${database}.${table}`.toLowerCase().includes(search);
  if (!isNameMatch && found.length === 0) return;
  const key = `${database}\n${table}`;
  const isOpen = open.has(key);
  rows.push({ kind: 'table', key, database, table, isOpen: isOpen || found.length > 0 });
  if (isOpen) rows.push({ kind: 'growth', key: `${key}\n`, database, table });
  const columns = found.length > 0 || !isOpen ? found : known.columns(database, table);
  for (const column of columns ?? []) {
    rows.push({ kind: 'column', key: `${key}\n${column.name}`, database, table, column });
  }
}

/** Each table's lower-case column names as one string, so that one search rules out most tables. */
const lowerNames = new WeakMap<readonly TableColumn[], string>();

function columnsWith(
  search: string,
  columns: readonly TableColumn[] | undefined,
): readonly TableColumn[] {
  if (columns === undefined) return [];
  let names = lowerNames.get(columns);
  if (names === undefined) {
    names = columns.map(({ name }) => name.toLowerCase()).join('\n');
    lowerNames.set(columns, names);
  }
  if (!names.includes(search)) return [];
  return columns.filter(({ name }) => name.toLowerCase().includes(search));
}
