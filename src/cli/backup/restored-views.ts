/**
 * What `tessera backup restore --table` and `--database` do with views. A materialized view becomes
 * an ordinary table of its stored bins, because its source on the server may have other rows. A
 * plain view has no rows, and is left out.
 */
import {
  asOrdinaryTable,
  type CatalogState,
  isMaterialized,
  kindOfTable,
  liveBins,
  type TableEntry,
} from '../../catalog/api.ts';
import { isoTime } from '../../server/backup/open-backup.ts';
import { CommandError, EXIT } from '../exit.ts';
import { printable } from '../inspect/text.ts';

export interface RestorableTables {
  readonly tables: readonly TableEntry[];
  /** One line for each view, which tells the user what has become of it. */
  readonly notes: readonly string[];
}

/** Throws CommandError if there is nothing but plain views. */
export function withViewsAsTables(
  state: CatalogState,
  selected: readonly TableEntry[],
): RestorableTables {
  const notes = selected
    .filter(({ view }) => view !== undefined)
    .map((view) => noteOn(state, view));
  const tables = selected.filter((table) => kindOfTable(table) !== 'view').map(asOrdinaryTable);
  if (tables.length === 0) throw new CommandError(EXIT.failed, notes.join('\n'));
  return { tables, notes };
}

function noteOn(state: CatalogState, table: TableEntry): string {
  const name = `${table.database}.${table.name}`;
  const query = `Its query was: ${printable(table.view?.sql ?? '')}`;
  if (!isMaterialized(table)) return `${name} was a view, which has no rows to restore. ${query}`;
  const [[fromMs] = []] = liveBins(state, table);
  const gap =
    fromMs === undefined ? '' : `; those from ${isoTime(fromMs)} on may be missing or outdated`;
  return `${name} was a materialized view, and is restored as a table of its stored bins${gap}. ${query}`;
}
