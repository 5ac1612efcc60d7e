/**
 * A lazily filled cache of the server's databases, tables and columns. Completion and validation
 * read it synchronously. A miss starts a fetch, and `schemaVersion` changes when the result
 * arrives.
 */
import { signal } from '@preact/signals';
import { quotedText } from '../../src/base/text/sql-quotes.ts';
import type { SchemaLookup } from '../../src/query/analyse/api.ts';
import { type DescribedColumn, describedColumn, quotedName } from '../../src/query/edit/api.ts';
import { queryTexts, type Texts } from './query.ts';
import { isDenied, isReachable } from './request.ts';

export type TableColumn = DescribedColumn;

export type ViewKind = 'view' | 'materialized view';

/** Thrown by a lookup whose result is still being fetched. */
export class NotYetKnown extends Error {}

/** Changes whenever the cache is updated. */
export const schemaVersion = signal(0);
/** The sorted database names; undefined until they have been fetched. */
export const databases = signal<readonly string[] | undefined>(undefined);

const tables = new Map<string, readonly string[]>();
const columns = new Map<string, readonly TableColumn[]>();
/** The views of each database, by name. */
const views = new Map<string, ReadonlyMap<string, ViewKind>>();
/** The fetches started so far. Each resolves to whether repeating the lookup could find more. */
const requests = new Map<string, Promise<boolean>>();
/** Collects the fetches that the callback of whenKnown() depends on. */
let needed: Promise<boolean>[] | undefined;

/** Minimum interval between updates of `schemaVersion`, which throttles rendering. */
const ANNOUNCED_EVERY_MS = 100;
/** Maximum number of databases whose tables are listed again to detect changes. */
const LOOKED_AT_MAX = 20;
/** Maximum number of concurrent DESCRIBE statements, which limits the load on the server. */
const TABLES_AT_ONCE = 4;

export function tablesOf(database: string): readonly string[] | undefined {
  // Reading the signal makes the calling component rerender when the cache is updated.
  void schemaVersion.value;
  const known = tables.get(database);
  if (known === undefined && databases.value?.includes(database)) {
    void fetchOnce(database, `SHOW TABLES FROM ${quotedName(database)}`, (rows) => {
      tables.set(
        database,
        rows.map(([name]) => name ?? ''),
      );
    });
  }
  return known;
}

/** Returns undefined for a table, and until the database's views have been fetched. */
export function viewKindOf(database: string, table: string): ViewKind | undefined {
  void schemaVersion.value;
  const known = views.get(database);
  if (known === undefined && databases.value?.includes(database)) {
    const name = quotedText(database);
    const sql = `SELECT table_name, 'view' FROM information_schema.views WHERE table_schema = ${name}
UNION ALL SELECT name, 'materialized view' FROM system.metadata.materialized_views
WHERE schema_name = ${name}`;
    void fetchOnce(`\n${database}`, sql, (rows) => {
      views.set(database, new Map(rows.map(([view, kind]) => [view ?? '', kind as ViewKind])));
    });
  }
  return known?.get(table);
}

/** Whether the database's views have been fetched, so that viewKindOf() can be relied on. */
export function areViewsKnown(database: string): boolean {
  return views.has(database);
}

/** Returns the first cached table, if any. */
export function firstTable(): { readonly database: string; readonly table: string } | undefined {
  void schemaVersion.value;
  for (const [database, [table]] of tables) if (table !== undefined) return { database, table };
  return undefined;
}

export function columnsOf(database: string, table: string): readonly TableColumn[] | undefined {
  const known = fetchedColumns(database, table);
  if (known === undefined && tablesOf(database)?.includes(table))
    void fetchColumns(database, table);
  return known;
}

/** Returns the columns of a table if they are cached. */
export function fetchedColumns(
  database: string,
  table: string,
): readonly TableColumn[] | undefined {
  return columns.get(keyOf(database, table));
}

/**
 * Joins with a newline: names may contain dots, and quoting is too slow for thousands of tables.
 */
function keyOf(database: string, table: string): string {
  return `${database}\n${table}`;
}

/** Whether the rows have no time, as in a lookup table. False until the columns are cached. */
export function isTimeless(database: string, table: string): boolean {
  void schemaVersion.value;
  const all = fetchedColumns(database, table) ?? [];
  return all.length > 0 && all.every(({ kind }) => kind !== 'time');
}

/** Resolves with the column that orders a table's rows. A plain view may have none. */
export async function timeColumnOf(database: string, table: string): Promise<string | undefined> {
  const all = await whenKnown(() => columnsOf(database, table));
  if (all === undefined) return 'time';
  const timestamps = all.filter(({ type }) => type.kind === 'timestamp');
  return (timestamps.find(({ kind }) => kind === 'time') ?? timestamps[0])?.name;
}

function fetchColumns(database: string, table: string): Promise<boolean> {
  const key = keyOf(database, table);
  return fetchOnce(key, `DESCRIBE ${quotedName(database)}.${quotedName(table)}`, (rows) => {
    columns.set(key, rows.map(describedColumn));
  });
}

/**
 * Fetches the columns of all uncached tables: with one statement per database, or table by table
 * for users who lack access to some tables.
 */
export async function fetchAllColumns(stop: AbortSignal): Promise<void> {
  const names = databases.peek() ?? [];
  await whenKnown(() => names.map(tablesOf));
  for (const name of names) if (!stop.aborted) await fetchDatabaseColumns(name);
  const missing = names
    .flatMap((database) => (tables.get(database) ?? []).map((table) => ({ database, table })))
    .filter(({ database, table }) => fetchedColumns(database, table) === undefined)
    .reverse();
  const fetchNext = async () => {
    while (!stop.aborted && isReachable.peek()) {
      const next = missing.pop();
      if (next === undefined) return;
      await fetchColumns(next.database, next.table);
    }
  };
  await Promise.all(Array.from({ length: TABLES_AT_ONCE }, fetchNext));
}

async function fetchDatabaseColumns(database: string): Promise<void> {
  const isMissing = (table: string) => fetchedColumns(database, table) === undefined;
  if (!tables.get(database)?.some(isMissing)) return;
  await fetchOnce(`${database}\n`, `SHOW COLUMNS FROM ${quotedName(database)}`, (rows) => {
    const found = new Map<string, TableColumn[]>();
    for (const [table, ...row] of rows) {
      const key = keyOf(database, table ?? '');
      const all = found.get(key) ?? [];
      all.push(describedColumn(row));
      found.set(key, all);
    }
    for (const [key, all] of found) columns.set(key, all);
  });
}

/** Returns the number of tables, and how many of them have cached columns. */
export function knownTables(): { readonly all: number; readonly described: number } {
  void schemaVersion.value;
  const all = [...tables.values()].reduce((sum, names) => sum + names.length, 0);
  return { all, described: columns.size };
}

function fetchOnce(key: string, sql: string, keep: (rows: Texts) => void): Promise<boolean> {
  const request =
    requests.get(key) ??
    queryTexts(sql).then(
      (rows) => {
        // Discard a stale response to a request sent before reloadSchema().
        if (requests.get(key) !== request) return true;
        keep(rows);
        announce();
        return true;
      },
      () => {
        if (requests.get(key) !== request) return true;
        requests.delete(key);
        return false;
      },
    );
  requests.set(key, request);
  needed?.push(request);
  return request;
}

let announcedMs = 0;
let isAnnouncing = false;

function announce(): void {
  if (isAnnouncing) return;
  isAnnouncing = true;
  const notify = () => {
    isAnnouncing = false;
    announcedMs = performance.now();
    schemaVersion.value += 1;
  };
  setTimeout(notify, announcedMs + ANNOUNCED_EVERY_MS - performance.now());
}

/** Resolves with the result of `look` once everything it reads is cached or has failed to load. */
export async function whenKnown<T>(read: () => T): Promise<T> {
  for (;;) {
    needed = [];
    const found = read();
    const pending = needed;
    needed = undefined;
    if (!(await Promise.all(pending)).includes(true)) return found;
  }
}

/**
 * Clears the cache and fetches the databases again. They remain undefined for users who may not
 * list them.
 */
export async function reloadSchema(): Promise<void> {
  const rows = await queryTexts('SHOW DATABASES').catch((error) => {
    if (isDenied(error)) return undefined;
    throw error;
  });
  const names = rows?.map(([name]) => name ?? '');
  for (const map of [tables, columns, views, requests]) map.clear();
  databases.value = names;
  schemaVersion.value += 1;
}

/** Reloads the schema if databases or tables were created or deleted, as by an import elsewhere. */
export async function noticeChanges(): Promise<void> {
  const looked = [...tables].slice(0, LOOKED_AT_MAX);
  const lists = looked.map(([name]) => `SHOW TABLES FROM ${quotedName(name)}`);
  const found = await Promise.all(['SHOW DATABASES', ...lists].map((sql) => queryTexts(sql)));
  const known = [databases.peek(), ...looked.map(([, names]) => names)];
  const names = found.map((rows) => rows.map(([name]) => name));
  if (JSON.stringify(names) !== JSON.stringify(known)) await reloadSchema();
}

/** The cache as a schema for the analyser. Lookups throw NotYetKnown while a fetch is pending. */
export const knownSchema: SchemaLookup = {
  database(name) {
    if (databases.value === undefined) throw new NotYetKnown();
    return databases.value.includes(name) ? { name } : undefined;
  },
  table(database, table) {
    if (knownSchema.database(database) === undefined) return undefined;
    const names = tablesOf(database);
    if (names === undefined) throw new NotYetKnown();
    if (!names.includes(table)) return undefined;
    const found = columnsOf(database, table);
    if (found === undefined) throw new NotYetKnown();
    return { ref: { database, table }, columns: found };
  },
  names: (database) => (database === undefined ? databases.value : tablesOf(database)) ?? [],
};
