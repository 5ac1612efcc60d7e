/**
 * Frees the types of the columns that an undone import has left without values. The undo itself
 * keeps them, so that UNDELETE can restore its rows. The next import gives them its own types.
 */
import type { TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import { quotedName } from '../../base/text/sql-quotes.ts';
import type { Mapping } from '../../import/api.ts';
import type { TableName } from '../demo/write.ts';
import { printable } from '../inspect/text.ts';
import { rowsOf, SINGLE_MEASURE, type TableShape } from './target-table.ts';

/** Moves the measures without values from `columns` to `leftovers`. */
export async function withLeftovers(
  client: TimestreamQueryClient,
  target: TableName,
  shape: TableShape,
): Promise<TableShape> {
  const measures = shape.columns.filter(
    ({ name, isDimension }) => !isDimension && !name.startsWith(SINGLE_MEASURE),
  );
  const emptyIn = async (relation: string, columns: typeof measures) => {
    if (columns.length === 0) return [];
    const items = columns.map(({ name }) => `count(${quotedName(name)})`);
    const [counts = []] = await rowsOf(client, `SELECT ${items.join(', ')} FROM ${relation}`);
    return columns.filter((_, at) => counts[at] === '0');
  };
  // A sample settles most columns, which spares a large table the scan.
  const unsettled = await emptyIn(`(SELECT * FROM ${nameOf(target)} LIMIT 1000)`, measures);
  const leftovers = await emptyIn(nameOf(target), unsettled);
  return {
    ...shape,
    columns: shape.columns.filter((each) => !leftovers.includes(each)),
    leftovers,
  };
}

export async function retypeLeftovers(
  client: TimestreamQueryClient,
  target: TableName,
  { leftovers = [] }: TableShape,
  { measures, dimensions }: Mapping,
): Promise<void> {
  for (const { name, type } of leftovers) {
    const wanted = Object.hasOwn(dimensions, name) ? 'dimension' : measures[name]?.type;
    if (wanted === undefined || wanted === type) continue;
    process.stderr.write(
      `${printable(name)} has no values, and changes from ${type} to ${wanted}.\n`,
    );
    await rowsOf(client, `ALTER TABLE ${nameOf(target)} DROP COLUMN ${quotedName(name)}`);
  }
}

function nameOf({ database, table }: TableName): string {
  return `${quotedName(database)}.${quotedName(table)}`;
}
