/**
 * Lists the series that have recent rows in a table, or in the companion table that holds its NaN
 * samples and staleness markers. Limits on series count these as known (ingest/series-limits.ts).
 *
 * A table of metrics can have thousands of dimensions, of which each metric has a few. One query
 * over all of them would mostly produce NULLs, so each query reads only some measure names, and the
 * dimensions that these have.
 */

import type { CreatorOf } from '../base/caller.ts';
import { markersOf } from '../base/rows/metric-names.ts';
import { quotedName, quotedText } from '../base/text/sql-quotes.ts';
import { floorMs } from '../base/time/ms-ranges.ts';
import { type Catalog, shownColumns, type TableEntry } from '../catalog/api.ts';
import type { StoredSeries } from '../ingest/api.ts';
import { inRange, type QueryEngine, qualifiedName } from '../query/execute/api.ts';

interface Deps {
  readonly catalog: Catalog;
  readonly engine: Pick<QueryEngine, 'rows'>;
  readonly creatorOf: CreatorOf;
}

/** The measure names that one query reads, and all dimensions that they have. */
interface Selection {
  readonly measureNames: string[];
  readonly dimensionIds: Set<number>;
}

/** A query takes further measure names until it has this many dimensions. */
const DIMENSIONS_PER_QUERY = 32;
/** This keeps the text of a query short. */
const MEASURE_NAMES_PER_QUERY = 500;

export async function* storedSeries(
  { catalog, engine, creatorOf }: Deps,
  table: TableEntry,
  sinceMs: number,
): AsyncGenerator<readonly StoredSeries[]> {
  // Another member of the cluster may have just added measure names or dimensions.
  await catalog.catchUp();
  const account = catalog.forAccount(table.account);
  // The queries run as the account's owner. The client whose write causes them never sees their
  // results, and so needs no permission to read the table.
  const caller = creatorOf(account.accountId, undefined, 'series limits');
  const { signal } = new AbortController();
  const name = { database: table.database, table: table.name };
  for (const entry of [account.table(name), account.findTable(markersOf(name))]) {
    if (entry === undefined) continue;
    for (const selection of selectionsOf(entry)) {
      const { sql, names } = queryOf(entry, selection, sinceMs);
      for await (const rows of engine.rows({ sql, caller, signal })) {
        yield rows.map(([last, measureName, ...values]) => ({
          measureName: measureName as string,
          dimensions: names.flatMap((name, at) =>
            values[at] === null ? [] : { name, value: values[at] as string },
          ),
          lastMs: floorMs(last as bigint),
        }));
      }
    }
  }
}

function selectionsOf({ schema }: TableEntry): readonly Selection[] {
  const selections: Selection[] = [];
  for (const [name, { dimensionIds }] of schema.measures) {
    if (selections.length === 0 || isFull(selections.at(-1)!))
      selections.push({ measureNames: [], dimensionIds: new Set() });
    const selection = selections.at(-1)!;
    selection.measureNames.push(name);
    for (const id of dimensionIds) selection.dimensionIds.add(id);
  }
  return selections;
}

function isFull({ measureNames, dimensionIds }: Selection): boolean {
  return (
    dimensionIds.size >= DIMENSIONS_PER_QUERY || measureNames.length >= MEASURE_NAMES_PER_QUERY
  );
}

/** The columns are the last time, the measure name, and then the dimensions in `names`. */
function queryOf(table: TableEntry, { measureNames, dimensionIds }: Selection, sinceMs: number) {
  const { schema } = table;
  const names = shownColumns(schema).flatMap(({ name, stored }) =>
    stored.kind === 'dimension' && dimensionIds.has(stored.dimensionId) ? name : [],
  );
  const values = names.map((name) => `, CAST(${quotedName(name)} AS varchar)`).join('');
  const keys = names.map((name) => `, ${quotedName(name)}`).join('');
  const listed = measureNames.map(quotedText);
  const from = `FROM ${qualifiedName(table)}`;
  // A lookup table has one measure name, and SQL shows neither that nor a time. The query selects
  // constants in their place, so all its rows count as recent.
  const { timeColumn } = schema.kind;
  if (timeColumn === undefined)
    return { names, sql: `SELECT DISTINCT now(), ${listed[0]}${values} ${from}` };
  const time = quotedName(timeColumn);
  const where = `WHERE ${inRange(time, [sinceMs, Infinity])} AND measure_name IN (${listed.join(', ')})`;
  return {
    names,
    sql: `SELECT max(${time}), measure_name${values} ${from} ${where} GROUP BY measure_name${keys}`,
  };
}
