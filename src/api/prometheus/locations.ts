/** The paths below which a table has Prometheus's API, and the table that a request names. */
import { validation } from '../../base/errors.ts';
import type { AccountCatalog, TableName } from '../../catalog/api.ts';
import type { RequestHead } from '../../http/buffered-route.ts';
import { type Destination, destinationOf } from '../common/destination.ts';
import { checkUnscoped } from '../common/tenants.ts';
import { TABLE_DEFAULT as OTLP_TABLE } from '../otlp/endpoints.ts';

/** The table of samples when a URL names only a database. */
const TABLE_DEFAULT = 'prometheus';

export const LOCATIONS = ['/prometheus/{database}/api/v1', '/prometheus/{database}/{table}/api/v1'];

type Segments = ReadonlyMap<string, string>;

/** Returns the segments of a request's path by those of its route. */
export function segmentsOf(pattern: string, { url = pattern }: RequestHead): Segments {
  const segments = url.split('?')[0]!.split('/');
  try {
    return new Map(pattern.split('/').map((name, at) => [name, decodeURIComponent(segments[at]!)]));
  } catch {
    throw validation('The path has an invalid percent-encoding.');
  }
}

export function tableAt(segments: Segments, catalog: AccountCatalog): TableName {
  const database = segments.get('{database}')!;
  const usual = [TABLE_DEFAULT, OTLP_TABLE].find((table) => catalog.findTable({ database, table }));
  return { database, table: segments.get('{table}') ?? usual ?? TABLE_DEFAULT };
}

/** Returns the table of a remote write or read, which its path or the parameter `db` names. */
export function remoteTable(
  pattern: string,
  head: RequestHead,
  catalog: AccountCatalog,
): Destination & TableName {
  const named = LOCATIONS.includes(pattern) && tableAt(segmentsOf(pattern, head), catalog);
  const location = named ? `${named.database}/${named.table}` : head.query.get('db');
  if (location === null) throw validation('The database is missing: db=database[/table].');
  const destination = destinationOf(location, head.query);
  checkUnscoped(head, destination.database);
  return { ...destination, table: destination.table ?? TABLE_DEFAULT };
}
