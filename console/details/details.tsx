/**
 * The details page: a table's size, series cardinality and column statistics, or a view's query.
 * It leaves out what does not apply to the kind of table, such as a time range for a lookup table.
 */

import { useSignal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { quotedText } from '../../src/base/text/sql-quotes.ts';
import type { TableKind } from '../../src/catalog/kinds/table-kind.ts';
import { columnText, quotedName } from '../../src/query/edit/api.ts';
import { type FactColumn, FactTable } from '../fact-table.tsx';
import { shapeOf } from '../query/built.ts';
import { RangePicker } from '../query/range-picker.tsx';
import { drawTable, growthOf, rangeWithRows } from '../query/table-chart.ts';
import { chosenTable, showNewest, timeRange } from '../query/tabs.ts';
import { boundsOf, type TimeRange } from '../query/time-range.ts';
import { ageText, newestText, type TableGrowth } from '../schema/growth.ts';
import { useGrowth } from '../schema/use-growth.ts';
import { columnsOf, isTimeless, viewKindOf } from '../server/schema.ts';
import { useRows } from '../server/use-rows.ts';
import { bytesText, countText } from '../texts.ts';
import { ActiveSeries } from './active-series.tsx';
import type { TableName } from './address.ts';
import { Column } from './column.tsx';
import { kindText, useKind } from './kind.ts';
import { quantitiesOf, seriesStatement, type TableRows } from './statements.ts';
import { useRejections } from './use-rejections.ts';
import { ViewDetails } from './view-details.tsx';

/** Maximum number of columns listed. The others can be found by searching the schema tree. */
const COLUMNS_MAX = 100;

export function Details({ name }: { name: TableName }) {
  const { database, table } = name;
  const kind = viewKindOf(database, table);
  const columns = columnsOf(database, table);
  const hasTime = columns !== undefined && !isTimeless(database, table);
  const { measures, valueColumns } = shapeOf(columns ?? [], []);
  const hasNumbers = measures.length + valueColumns.length > 0;
  useEffect(() => {
    chosenTable.value = name;
  }, [database, table]);
  const show = (open: () => unknown) => () => {
    location.hash = 'query';
    void open();
  };
  return (
    <main class="page">
      <header class="heading">
        <h1>
          <a href="#tables">Tables</a> / {database}.{table}
        </h1>
        {kind !== 'view' && hasTime && hasNumbers && (
          <button type="button" class="primary" onClick={show(() => drawTable(name))}>
            Chart
          </button>
        )}
        <button type="button" onClick={show(() => showNewest(name))}>
          {hasTime ? 'Newest rows' : 'Rows'}
        </button>
        {kind !== 'view' && hasTime && (
          <a class="button" href="#tiles">
            Tiles
          </a>
        )}
      </header>
      <Comment name={name} />
      {kind === undefined ? (
        <TableDetails key={`${database}/${table}`} name={name} />
      ) : (
        <ViewDetails name={name} kind={kind} />
      )}
    </main>
  );
}

function TableDetails({ name }: { name: TableName }) {
  const kind = useKind(name);
  if (kind === undefined) return null;
  const text = kindText(kind);
  const hasTime = kind.hasTime && !isTimeless(name.database, name.table);
  return (
    <>
      {text && <p class="comment hint">{text}</p>}
      {hasTime ? <TimedContents name={name} kind={kind} /> : <Contents name={name} kind={kind} />}
    </>
  );
}

/** Chooses a time range that has rows, and lets the user change it. */
function TimedContents({ name, kind }: ContentsProps) {
  const { database, table } = name;
  const isChosen = useSignal(false);
  useEffect(() => {
    void growthOf(name)
      .then((found) => {
        timeRange.value = rangeWithRows(found);
      })
      .catch(() => {})
      .then(() => {
        isChosen.value = true;
      });
  }, [database, table]);
  const choose = (range: TimeRange) => {
    timeRange.value = range;
  };
  return (
    <>
      <div class="toolbar">
        <RangePicker choose={choose} />
        <span class="hint">Series and column statistics cover this time range.</span>
      </div>
      {isChosen.value && <Contents name={name} kind={kind} range={timeRange.value} />}
    </>
  );
}

/** Shows the description set with COMMENT ON TABLE, if any. */
function Comment({ name: { database, table } }: { name: TableName }) {
  const found = useRows(`SELECT comment FROM system.metadata.table_comments
WHERE schema_name = ${quotedText(database)} AND table_name = ${quotedText(table)}`);
  const comment = Array.isArray(found) ? found[0]?.[0] : undefined;
  return comment ? <p class="comment">{comment}</p> : null;
}

interface ContentsProps {
  readonly name: TableName;
  readonly kind: TableKind;
  /** Absent for a table without time, whose statistics cover all rows. */
  readonly range?: TimeRange;
}

function Contents({ name: { database, table }, kind, range }: ContentsProps) {
  const growth = useGrowth(database, table);
  const columns = columnsOf(database, table) ?? [];
  const column = columns.find((each) => each.kind === 'time')?.name ?? kind.timeColumn ?? 'time';
  const rows = useMemo((): TableRows => {
    if (range === undefined) return { database, table };
    const { fromMs, toMs } = boundsOf(range, Date.now());
    const condition = `${columnText(column)} BETWEEN from_milliseconds(${fromMs}) AND from_milliseconds(${toMs})`;
    return { database, table, time: { column, range: condition } };
  }, [database, table, column, range]);
  const measures = useRows(`SHOW MEASURES FROM ${quotedName(database)}.${quotedName(table)}`);
  // All rows of a table with a primary key have the same measure name.
  const dimensions = columns
    .filter(
      (each) => each.kind === 'dimension' || (each.kind === 'measure_name' && !kind.hasPrimaryKey),
    )
    .map((each) => each.name);
  const hasSeries = range !== undefined && columns.some((each) => each.kind === 'dimension');
  const counts = useRows(hasSeries ? seriesStatement(rows, dimensions) : undefined);
  const series = Array.isArray(counts) ? (counts[0] ?? []).map(Number) : undefined;
  const all = quantitiesOf(columns, Array.isArray(measures) ? measures : []);
  return (
    <>
      <Cards growth={growth} series={series?.[0]} hasTime={range !== undefined} />
      <Rejections database={database} table={table} />
      {hasSeries && dimensions.some((each) => each === 'job' || each === 'service.name') && (
        <ActiveSeries database={database} table={table} />
      )}
      {counts instanceof Error && <p class="error">{counts.message}</p>}
      {series && <Series dimensions={dimensions} counts={series} />}
      <h2>Columns</h2>
      <ul class="columns">
        {all.slice(0, COLUMNS_MAX).map((column) => (
          <Column key={`${column.name} ${column.type}`} column={column} rows={rows} />
        ))}
      </ul>
      {all.length > COLUMNS_MAX && (
        <p class="hint">and {countText(all.length - COLUMNS_MAX)} more</p>
      )}
    </>
  );
}

interface CardsProps {
  readonly growth: TableGrowth | undefined;
  readonly series: number | undefined;
  readonly hasTime: boolean;
}

type Figure = readonly [label: string, text: string | undefined];

function Cards({ growth, series, hasTime }: CardsProps) {
  const { atMs = 0, rows, bytes, newestMs, perSecond } = growth ?? {};
  const sizes: readonly Figure[] = [
    ['Rows', rows === undefined ? undefined : countText(rows)],
    ['Size', bytes === undefined ? undefined : bytesText(bytes)],
  ];
  const overTime: readonly Figure[] = [
    ['Series', series === undefined ? undefined : countText(series)],
    ['Newest row', newestMs === undefined ? undefined : newestText(atMs, newestMs)],
    ['Rows per second', perSecond === undefined ? undefined : countText(perSecond)],
  ];
  return (
    <div class="cards">
      {[...sizes, ...(hasTime ? overTime : [])].map(([label, text]) => (
        <section key={label} class="card">
          <h2>{label}</h2>
          <strong>{text ?? '–'}</strong>
        </section>
      ))}
    </div>
  );
}

/** Summarises the table's rejected records. Renders nothing if there are none. */
function Rejections(name: TableName) {
  const rejections = useRejections(name);
  const records = rejections.reduce((sum, { Records }) => sum + Records, 0);
  const [latest] = rejections.toSorted((a, b) => (b.Time ?? 0) - (a.Time ?? 0));
  if (records === 0) return null;
  return (
    <p class="advice">
      {countText(records)} {records === 1 ? 'record was' : 'records were'} rejected since the server
      started, most recently {ageText(Date.now() - (latest?.Time ?? 0) * 1000)} ago:{' '}
      {latest?.Reason}
    </p>
  );
}

interface DimensionFacts {
  readonly name: string;
  readonly values: number;
  /** The number of series there would be without this dimension. */
  readonly without: number;
}

interface SeriesProps {
  readonly dimensions: readonly string[];
  /** The result row of seriesStatement(). */
  readonly counts: readonly number[];
}

/** Shows how much each dimension contributes to the series cardinality. */
function Series({ dimensions, counts: [all = 0, ...counts] }: SeriesProps) {
  const found = dimensions
    .map((name, at): DimensionFacts => {
      return { name, values: counts[at] ?? 0, without: counts[dimensions.length + at] ?? 0 };
    })
    .sort((a, b) => a.without - b.without);
  const columns: readonly FactColumn<DimensionFacts>[] = [
    { head: 'Dimension', kind: 'name', cell: ({ name }) => name },
    { head: 'Values', kind: 'number', cell: ({ values }) => countText(values) },
    { head: 'Series without it', kind: 'number', cell: ({ without }) => countText(without) },
    {
      head: 'Share of cardinality',
      cell: ({ name, without }) => (
        <meter min={0} max={all} value={all - without} aria-label={`Series that ${name} adds`} />
      ),
    },
  ];
  return (
    <>
      <h2>Cardinality: {countText(all)} series</h2>
      <FactTable rows={found} keyOf={({ name }) => name} columns={columns} />
    </>
  );
}
