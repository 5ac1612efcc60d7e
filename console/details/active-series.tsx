/** Shows which metrics, jobs and labels of a table have the most active series. */
import { quotedName } from '../../src/query/edit/api.ts';
import { type FactColumn, FactTable } from '../fact-table.tsx';
import { useRows } from '../server/use-rows.ts';
import { countText } from '../texts.ts';
import type { TableName } from './address.ts';

const LISTED_MAX = 10;
const HEADS = {
  metric: ['Metric', 'Series'],
  job: ['Job', 'Series'],
  values: ['Label', 'Values'],
} as const;

export function ActiveSeries({ database, table }: TableName) {
  const rows = useRows(`SELECT kind, name, value FROM (
  SELECT *, row_number() OVER (PARTITION BY kind ORDER BY value DESC, name) AS place
  FROM series_counts(${quotedName(database)}.${quotedName(table)}))
WHERE place <= ${LISTED_MAX} ORDER BY place`);
  if (rows instanceof Error) return <p class="error">{rows.message}</p>;
  if (!rows?.length) return null;
  return (
    <>
      <h2>Most series in the last hour</h2>
      {Object.entries(HEADS).map(([kind, [name, count]]) => {
        const columns: readonly FactColumn<(typeof rows)[number]>[] = [
          { head: name, kind: 'name', cell: (row) => row[1] },
          { head: count, kind: 'number', cell: (row) => countText(Number(row[2])) },
        ];
        const own = rows.filter((row) => row[0] === kind);
        return <FactTable key={kind} rows={own} keyOf={(row) => `${row[1]}`} columns={columns} />;
      })}
    </>
  );
}
