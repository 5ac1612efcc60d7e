/**
 * The List operations return names in ascending order, page by page. A token contains the last name
 * of its page, so a page costs one binary search and its own items.
 */

import { assertDefined } from '../base/assert.ts';
import { hash32 } from '../base/bytes/hash.ts';
import { validation } from '../base/errors.ts';
import { BATCH_LOADS_PAGE_MAX } from '../base/limits/batch-load.ts';
import {
  LIST_PAGE_MAX,
  SCHEDULED_QUERIES_PAGE_MAX,
  TAGS_PAGE_MAX,
} from '../base/limits/catalog.ts';
import type { BatchLoadEntry, BatchLoadStatus } from './accounts/batch-load.ts';
import { scheduledQueryOf } from './accounts/fold-scheduled-queries.ts';
import type { ScheduledQueryEntry } from './accounts/scheduled-query.ts';
import type { Page, PageRequest } from './catalog.ts';
import { type AccountState, tableOf } from './catalog-state.ts';
import { listedTables } from './kinds/marker-tables.ts';
import { missingDatabase } from './missing.ts';
import type { DatabaseEntry, TableEntry, Tag, Tags } from './tables/entries.ts';

export function listDatabases(state: AccountState, page: PageRequest): Page<DatabaseEntry> {
  const { max = LIST_PAGE_MAX } = page;
  const scope = 'databases';
  const [after] = start(page, scope);
  const names = state.databases.sortedKeys;
  const from = after === undefined ? 0 : firstAfter(names, after);
  const chosen = names.slice(from, from + max);
  const items = chosen.map((name) => assertDefined(state.databases.get(name), `database ${name}`));
  return pageOf(items, from + max < names.length, (last) => encodePageToken(scope, [last.name]));
}

export function listTables(
  state: AccountState,
  database: string | undefined,
  page: PageRequest,
): Page<TableEntry> {
  const { max = LIST_PAGE_MAX } = page;
  const only = database === undefined ? undefined : state.databases.get(database);
  if (database !== undefined && only === undefined) throw missingDatabase(database);
  const scope = only === undefined ? 'tables' : `tables ${only.id}`;
  const [afterDatabase, afterTable] = start(page, scope);
  const names = only === undefined ? state.databases.sortedKeys : [only.name];

  const items: TableEntry[] = [];
  let at = afterDatabase === undefined ? 0 : firstNotBefore(names, afterDatabase);
  for (; at < names.length && items.length <= max; at++) {
    const { name, tables } = assertDefined(
      state.databases.get(names[at]!),
      `database ${names[at]}`,
    );
    const continued = name === afterDatabase && afterTable !== undefined;
    const listed = listedTables(state.databases.get(name));
    const from = continued ? firstAfter(listed, afterTable) : 0;
    for (const table of listed.slice(from, from + max + 1 - items.length)) {
      items.push(tableOf(state, assertDefined(tables.get(table), `table ${table}`)));
    }
  }
  return pageOf(items.slice(0, max), items.length > max, (last) =>
    encodePageToken(scope, [last.database, last.name]),
  );
}

export function listScheduledQueries(
  state: AccountState,
  page: PageRequest,
): Page<ScheduledQueryEntry> {
  const { max = SCHEDULED_QUERIES_PAGE_MAX } = page;
  const scope = 'scheduled queries';
  const [after] = start(page, scope);
  const ids = state.scheduledQueries.sortedKeys;
  const from = after === undefined ? 0 : firstAfter(ids, after);
  const items = ids
    .slice(from, from + max)
    .map((id) => scheduledQueryOf(state.scheduledQueries, id));
  return pageOf(items, from + max < ids.length, (last) => encodePageToken(scope, [last.id]));
}

export function listBatchLoads(
  state: AccountState,
  status: BatchLoadStatus | undefined,
  page: PageRequest,
): Page<BatchLoadEntry> {
  const { max = BATCH_LOADS_PAGE_MAX } = page;
  const scope = `batch loads ${status ?? ''}`;
  const [after] = start(page, scope);
  const keyOf = ({ createdMs, id }: BatchLoadEntry): string =>
    `${String(Math.floor(createdMs)).padStart(16, '0')} ${id}`;
  const tasks = [...state.batchLoads.values()]
    .filter((task) => status === undefined || task.status === status)
    .filter((task) => after === undefined || keyOf(task) < after)
    .sort((a, b) => (keyOf(a) < keyOf(b) ? 1 : -1));
  return pageOf(tasks.slice(0, max), tasks.length > max, (last) =>
    encodePageToken(scope, [keyOf(last)]),
  );
}

export function listTags(tags: Tags, page: PageRequest, arn: string): Page<Tag> {
  const { max = TAGS_PAGE_MAX } = page;
  const scope = `tags ${arn}`;
  const [after] = start(page, scope);
  const keys = [...tags.keys()].sort((a, b) => (a < b ? -1 : 1));
  const from = after === undefined ? 0 : firstAfter(keys, after);
  const items = keys
    .slice(from, from + max)
    .map((key) => ({ key, value: assertDefined(tags.get(key), `tag ${key}`) }));
  return pageOf(items, from + max < keys.length, (last) => encodePageToken(scope, [last.key]));
}

function start(page: PageRequest, scope: string): readonly string[] {
  return page.token ? decodePageToken(page.token, scope) : [];
}

function pageOf<Item>(
  items: readonly Item[],
  more: boolean,
  token: (last: Item) => string,
): Page<Item> {
  const last = items.at(-1);
  return more && last !== undefined ? { items, token: token(last) } : { items };
}

function firstAfter(sorted: readonly string[], text: string): number {
  const at = firstNotBefore(sorted, text);
  return sorted[at] === text ? at + 1 : at;
}

function firstNotBefore(sorted: readonly string[], text: string): number {
  let lo = 0;
  let hi = sorted.length;
  while (lo < hi) {
    const middle = (lo + hi) >>> 1;
    if (sorted[middle]! < text) lo = middle + 1;
    else hi = middle;
  }
  return lo;
}

/**
 * Encodes and decodes the opaque NextToken of the List operations:
 *
 *     base64url( JSON [scope, after…] )  "."  hash32 of it, in base 36
 *
 * `scope` identifies the list by the database's ID, so a token is not valid for a new database with
 * the name of a deleted one. `after` is the last item of the page, so listing resumes correctly
 * despite concurrent creates and deletes. The hash only detects corruption.
 */
export function encodePageToken(scope: string, after: readonly string[]): string {
  const text = Buffer.from(JSON.stringify([scope, ...after])).toString('base64url');
  return `${text}.${hash32(text).toString(36)}`;
}

/**
 * Returns the `after` that encodePageToken() was given for the same scope. Throws
 * ValidationException for any other token.
 */
export function decodePageToken(token: string, scope: string): readonly string[] {
  const [text = '', check, ...more] = token.split('.');
  if (check !== hash32(text).toString(36) || more.length > 0) throw invalidToken();
  const [of, ...after] = parseStrings(Buffer.from(text, 'base64url').toString());
  if (of !== scope) throw invalidToken();
  return after;
}

/** Clients can compute the hash, so a token with a valid hash is still untrusted input. */
function parseStrings(json: string): readonly string[] {
  try {
    const value: unknown = JSON.parse(json);
    return Array.isArray(value) && value.every((text) => typeof text === 'string') ? value : [];
  } catch (error) {
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}

function invalidToken() {
  return validation('Invalid NextToken.');
}
