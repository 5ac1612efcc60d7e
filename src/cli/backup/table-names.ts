/**
 * Resolves the names that `tessera backup restore` is given. Names of databases and tables may
 * contain dots, so `a.b.c` is matched against what exists, and `"a.b".c` removes any doubt.
 */

import { isMarkerTable, markersOf, ownerOf } from '../../base/rows/metric-names.ts';
import type { CatalogState, TableEntry, TableName } from '../../catalog/api.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { RestoreFlags } from '../flags.ts';
import { usageError } from './open.ts';

const QUOTED = /^(?:"([^"]+)"|([^".]+))\.(?:"([^"]+)"|([^"]+))$/;

/** Returns the tables that `--table` or `--database` names. `when` is for the error message. */
export function selectTables(
  state: CatalogState,
  { table, database, account }: RestoreFlags,
  when: string,
): readonly TableEntry[] {
  const quoted = table?.includes('"') ? parseName('--table', table) : undefined;
  const isMatch = ({ database: of, name: own }: TableEntry): boolean => {
    const name = ownerOf(own);
    if (quoted !== undefined) return quoted.database === of && quoted.table === name;
    return table === undefined ? of === database : `${of}.${name}` === table;
  };
  const matches = [...state.tables.values()].filter((one) => !one.droppedMs && isMatch(one));
  const accounts = [...new Set(matches.map((one) => one.account))];
  // The server's own account is stored without its digits.
  const isListed = account !== undefined && state.accounts.has(account);
  const chosen = isListed
    ? account
    : account === undefined && accounts.length === 1
      ? accounts[0]
      : '';
  const tables = matches.filter((one) => one.account === chosen);
  const what = table === undefined ? `table in the database ${database}` : `table ${table}`;
  if (tables.length === 0 && account === undefined && accounts.length > 1) {
    throw usageError(`the accounts ${accounts.join(', ')} each have a ${what}; give --account`);
  }
  if (tables.length === 0) throw new CommandError(EXIT.failed, `there was no ${what} at ${when}`);
  const owners = tables.filter(({ name }) => !isMarkerTable(name));
  if (table !== undefined && owners.length > 1) {
    const names = owners.map((one) => `'"${one.database}"."${one.name}"'`).join(' or ');
    throw usageError(`--table ${table} is ambiguous; write ${names}`);
  }
  return [...owners, ...tables.filter(({ name }) => isMarkerTable(name))];
}

/** Returns the name that the table gets on the server. */
export function newNameOf(source: TableEntry, flags: RestoreFlags): TableName {
  const { as: written } = flags;
  if (isMarkerTable(source.name))
    return markersOf(newNameOf({ ...source, name: ownerOf(source.name) }, flags));
  if (written === undefined) return { database: source.database, table: source.name };
  if (flags.table === undefined) return { database: written, table: source.name };
  const prefix = `${source.database}.`;
  if (!written.startsWith(prefix) || written.includes('"')) return parseName('--as', written);
  return { database: source.database, table: written.slice(prefix.length) };
}

function parseName(flag: string, written: string): TableName {
  const [, quotedDatabase, plainDatabase, quotedTable, plainTable] = QUOTED.exec(written) ?? [];
  const [database, table] = [quotedDatabase ?? plainDatabase, quotedTable ?? plainTable];
  if (database !== undefined && table !== undefined) return { database, table };
  throw usageError(`${flag} is '${written}'; expected DATABASE.TABLE`);
}
