/**
 * An expandable table column that shows its minimum, maximum, distinct count and value
 * distribution. Clicking a histogram bar shows the rows in that bin.
 */
import { useSignal } from '@preact/signals';
import { drawTable } from '../query/table-chart.ts';
import { openTab, runAll } from '../query/tabs.ts';
import { unitOf, valueText } from '../results/units.ts';
import { useRows } from '../server/use-rows.ts';
import { countText, rowsText } from '../texts.ts';
import {
  BINS,
  equalRowsStatement,
  frequentStatement,
  histogramStatement,
  type Quantity,
  rowsStatement,
  type TableRows,
  valuesStatement,
} from './statements.ts';

interface ColumnProps {
  readonly column: Quantity;
  readonly rows: TableRows;
}

export function Column({ column, rows }: ColumnProps) {
  const isOpen = useSignal(false);
  const { name, type, isDimension, comment } = column;
  return (
    <li>
      <button
        type="button"
        class="quiet"
        aria-expanded={isOpen.value}
        onClick={() => {
          isOpen.value = !isOpen.value;
        }}
      >
        <b>{name}</b> <span class="type">{type}</span>
        {rows.time && <span class="hint">{isDimension ? 'dimension' : 'measure'}</span>}
        {!rows.time && isDimension && <span class="hint">key</span>}
        {comment && <span class="comment">{comment}</span>}
      </button>
      {isOpen.value && <Values column={column} rows={rows} />}
    </li>
  );
}

function Values({ column, rows }: ColumnProps) {
  const found = useRows(valuesStatement(rows, column));
  if (found instanceof Error) return <p class="error">{found.message}</p>;
  const [min, max, distinct, count] = found?.[0] ?? [];
  if (found === undefined) return <p class="hint">Reading …</p>;
  if (!min || !max) return <p class="hint">No values{rows.time && ' in this time range'}.</p>;
  const isNumber = ['double', 'bigint', 'integer'].includes(column.type);
  const bounds = [Number(min), Number(max)] as const;
  const textOf = (text: string) =>
    isNumber ? valueText(Number(text), unitOf(column.name, column.comment)) : text.slice(0, 80);
  return (
    <div class="values">
      <dl>
        <Fact name="Minimum" text={textOf(min)} />
        <Fact name="Maximum" text={textOf(max)} />
        <Fact name="Distinct values" text={`about ${countText(Number(distinct))}`} />
        <Fact name="Rows with a value" text={countText(Number(count))} />
      </dl>
      {isNumber && bounds[0] < bounds[1] ? (
        <Histogram column={column} rows={rows} bounds={bounds} />
      ) : (
        <Frequent column={column} rows={rows} />
      )}
    </div>
  );
}

function Fact({ name, text }: { name: string; text: string }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{text}</dd>
    </div>
  );
}

interface HistogramProps extends ColumnProps {
  readonly bounds: readonly [min: number, max: number];
}

function Histogram({ column, rows, bounds }: HistogramProps) {
  const found = useRows(histogramStatement(rows, column, bounds));
  if (!Array.isArray(found)) return null;
  const [min, max] = bounds;
  const counts = new Map(found.map(([bin, count]) => [Number(bin), Number(count)]));
  const most = Math.max(...counts.values());
  const width = (max - min) / BINS;
  const unit = unitOf(column.name, column.comment);
  return (
    <div class="histogram">
      {Array.from({ length: BINS }, (_, at) => {
        const [from, to] = [min + at * width, min + (at + 1) * width];
        const count = counts.get(at) ?? 0;
        const text = `${valueText(from, unit)} to ${valueText(to, unit)}: ${rowsText(count)}`;
        return (
          <button
            key={at}
            type="button"
            title={text}
            aria-label={text}
            disabled={count === 0}
            onClick={() => showRows(rowsStatement(rows, column, [from, to]))}
          >
            <i style={{ height: `${(count / most) * 100}%` }} />
          </button>
        );
      })}
    </div>
  );
}

function showRows(sql: string): void {
  openTab(sql);
  location.hash = 'query';
  runAll();
}

/**
 * Lists the most frequent values. Clicking a dimension value charts the table filtered by it. In a
 * table without time, clicking any value shows its rows.
 */
function Frequent({ column, rows }: ColumnProps) {
  const found = useRows(frequentStatement(rows, column));
  if (!Array.isArray(found)) return null;
  const most = Number(found[0]?.[1]);
  const draw = (value: string) => {
    if (!rows.time) return showRows(equalRowsStatement(rows, column, value));
    location.hash = 'query';
    void drawTable(
      { database: rows.database, table: rows.table },
      { filters: [{ column: column.name, value }] },
    );
  };
  return (
    <ul class="frequent">
      {found.map(([value, count]) => (
        <li key={value}>
          {column.isDimension || !rows.time ? (
            <button
              type="button"
              class="quiet"
              title={`${rows.time ? 'Chart' : 'Show'} the rows with this value`}
              onClick={() => draw(value ?? '')}
            >
              {value}
            </button>
          ) : (
            <span>{value}</span>
          )}
          <meter min={0} max={most} value={Number(count)} aria-label={`Rows with ${value}`} />
          <span class="number">{countText(Number(count))}</span>
        </li>
      ))}
    </ul>
  );
}
