/**
 * The tables that a request writes to, as given by its URL:
 *
 *   database           every measurement is a table of its own (Telegraf's multi-table mapping)
 *   database/table     all measurements go into one table (its single-table mapping)
 *
 * The `create` parameter controls what is created if missing. As in InfluxDB, the default is to
 * create tables (measurements) but not the database.
 */
import { validation } from '../../base/errors.ts';

export type Creates = 'none' | 'tables' | 'all';

export interface Destination {
  readonly database: string;
  /** The table; undefined when each measurement has a table of its own. */
  readonly table: string | undefined;
  readonly creates: Creates;
}

const CREATES: readonly string[] = ['none', 'tables', 'all'] satisfies readonly Creates[];

/** Throws ValidationException. */
export function destinationOf(
  path: string,
  query: URLSearchParams,
  createsByDefault: Creates = 'tables',
): Destination {
  const [database = '', ...rest] = path.split('/');
  if (database === '' || rest.length > 1) {
    throw validation(`'${path}' is not a database, nor a database/table.`);
  }
  const [table = ''] = rest;
  return {
    database,
    table: table === '' ? undefined : table,
    creates: createsOf(query, createsByDefault),
  };
}

function createsOf(query: URLSearchParams, byDefault: Creates): Creates {
  const creates = query.get('create') ?? byDefault;
  if (CREATES.includes(creates)) return creates as Creates;
  throw validation(`create must be one of ${CREATES.join(', ')}, not '${creates}'.`);
}
