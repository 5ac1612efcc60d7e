/**
 * The result grid. It renders only the visible cells (grid-view.ts), so that a million rows scroll
 * as smoothly as ten.
 */
import { type Signal, useSignal } from '@preact/signals';
import { useMemo, useRef } from 'preact/hooks';
import { pastedValue } from '../../src/codecs/text/api.ts';
import { copyText } from '../copy.tsx';
import { doubleText } from '../texts.ts';
import { fractionDigits, serverTimeText, withoutZeros, zone } from '../times.ts';
import { type GridView, visibleColumns } from './grid-view.ts';
import { RowDialog } from './row-dialog.tsx';
import type { ResultRows } from './rows.ts';
import { useScrolledRows } from './scrolled-rows.ts';

/** The number of rows sampled to size the columns. */
const SAMPLE = 200;
const CHARACTERS_MAX = 48;
const CELL_CHARACTERS_MAX = 300;
/** With up to this many columns, all of them are rendered. */
const FEW_COLUMNS = 20;

interface Sorting {
  readonly column: number;
  readonly isDescending: boolean;
}

interface CellPosition {
  readonly row: number;
  readonly column: number;
}

export interface GridProps {
  readonly rows: ResultRows;
  /** Changes as rows arrive. */
  readonly version: number;
  /** Changes each time the row count doubles, which triggers a new sort. */
  readonly doublings: number;
  /** Indexes of the selected rows. Absent if selection is not supported. */
  readonly marked?: Signal<ReadonlySet<number>>;
}

export function Grid({ rows, version, doublings, marked }: GridProps) {
  const element = useRef<HTMLDivElement>(null);
  const { view, left, width, page, onScroll, show } = useScrolledRows(element, rows.length);
  const sorting = useSignal<Sorting | undefined>(undefined);
  const active = useSignal<CellPosition>({ row: 0, column: 0 });
  const opened = useSignal<number | undefined>(undefined);
  const layouts = useMemo(() => layoutsOf(rows), [rows, Math.min(version, 3)]);
  const widths = layouts.map((layout) => layout.width);
  const drawn = drawnColumns(rows, widths, { left, width, whole: element.current?.scrollWidth });
  const by = sorting.value;
  const order = useMemo(() => by && rows.order(by.column, by.isDescending), [rows, by, doublings]);
  const rowAt = (index: number) => order?.[index] ?? index;
  const onKeyDown = (event: KeyboardEvent) => {
    if (isCopy(event)) {
      const { row, column } = active.value;
      event.preventDefault();
      copyText(pastedValue(rows.text(rowAt(row), column) ?? '', rows.columns[column]?.type));
    }
    const isOnRows = event.target === element.current;
    if (event.key === ' ' && isOnRows) toggleByKey(event, marked, rowAt(active.value.row));
    if (event.key === 'Enter' && isOnRows) opened.value = active.value.row;
    const position = positionAfter(event.key, active.value, rows, page);
    if (position === undefined) return;
    event.preventDefault();
    active.value = position;
    show(position.row);
    // Scroll to the header cell: it always exists, whereas the row may not be rendered yet.
    const head = element.current?.firstElementChild?.children[position.column];
    head?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  };
  return (
    <>
      <div
        class="grid"
        ref={element}
        role="grid"
        aria-rowcount={rows.length}
        aria-colcount={rows.columns.length}
        aria-label="Rows"
        tabIndex={0}
        onKeyDown={onKeyDown}
        onScroll={onScroll}
        style={{ '--columns': widths.map((each) => `${each}ch`).join(' ') }}
      >
        <Head columns={rows.columns} sorting={sorting} />
        <Body
          rows={rows}
          rowAt={rowAt}
          layouts={layouts}
          drawn={drawn}
          view={view}
          active={active}
          opened={opened}
          marked={marked}
        />
      </div>
      {opened.value !== undefined && rows.length > 0 && (
        <RowDialog
          rows={rows}
          row={rowAt(opened.value)}
          number={opened.value + 1}
          close={() => {
            opened.value = undefined;
          }}
        />
      )}
    </>
  );
}

interface ColumnLayout {
  /** In characters. */
  readonly width: number;
  /** The number of fractional-second digits shown for every timestamp in the column. */
  readonly digits: number;
}

interface BodyProps {
  readonly rows: ResultRows;
  readonly rowAt: (index: number) => number;
  readonly layouts: readonly ColumnLayout[];
  readonly drawn: readonly number[];
  readonly view: GridView;
  readonly active: Signal<CellPosition>;
  readonly opened: Signal<number | undefined>;
  readonly marked: GridProps['marked'];
}

function Body({ rows, rowAt, layouts, drawn, view, active, opened, marked }: BodyProps) {
  const onMark = (event: MouseEvent, index: number) => {
    if (!marked || !(event.ctrlKey || event.metaKey || event.shiftKey)) return;
    event.preventDefault();
    const first = event.shiftKey ? active.value.row : index;
    const count = Math.abs(index - first) + 1;
    const from = Math.min(first, index);
    const rowsBetween = Array.from({ length: count }, (_, at) => rowAt(from + at));
    if (event.shiftKey) marked.value = new Set([...marked.value, ...rowsBetween]);
    else toggle(marked, rowsBetween);
  };
  return (
    <div
      class="grid-body"
      role="rowgroup"
      style={{ height: `${view.height}px` }}
      onDblClick={() => {
        opened.value = active.value.row;
      }}
    >
      <div style={{ transform: `translateY(${view.offset}px)` }}>
        {Array.from({ length: Math.max(0, view.end - view.first) }, (_, at) => (
          <Row
            key={view.first + at}
            index={view.first + at}
            rows={rows}
            row={rowAt(view.first + at)}
            isMarked={marked?.value.has(rowAt(view.first + at)) ?? false}
            layouts={layouts}
            drawn={drawn}
            active={active}
            onMark={onMark}
          />
        ))}
      </div>
    </div>
  );
}

/** Toggles the selection of the rows. */
function toggle(marked: Signal<ReadonlySet<number>>, rows: readonly number[]): void {
  const next = new Set(marked.value);
  for (const row of rows) if (!next.delete(row)) next.add(row);
  marked.value = next;
}

function toggleByKey(event: KeyboardEvent, marked: GridProps['marked'], row: number): void {
  if (marked === undefined) return;
  // Without this, the space bar would scroll the page.
  event.preventDefault();
  toggle(marked, [row]);
}

function isCopy({ ctrlKey, metaKey, key }: KeyboardEvent): boolean {
  // The key is upper case when Caps Lock is on.
  return (ctrlKey || metaKey) && key.toLowerCase() === 'c' && getSelection()?.toString() === '';
}

/** Returns the cell that a navigation key moves to. */
function positionAfter(
  key: string,
  { row, column }: CellPosition,
  { length, columns }: ResultRows,
  page: number,
): CellPosition | undefined {
  const steps: Readonly<Record<string, readonly [number, number]>> = {
    ArrowDown: [1, 0],
    ArrowUp: [-1, 0],
    ArrowLeft: [0, -1],
    ArrowRight: [0, 1],
    PageDown: [page, 0],
    PageUp: [-page, 0],
    Home: [-length, 0],
    End: [length, 0],
  };
  const step = steps[key];
  if (step === undefined) return undefined;
  const within = (value: number, count: number) => Math.max(0, Math.min(count - 1, value));
  return { row: within(row + step[0], length), column: within(column + step[1], columns.length) };
}

interface HeadProps {
  readonly columns: ResultRows['columns'];
  readonly sorting: Signal<Sorting | undefined>;
}

function Head({ columns, sorting }: HeadProps) {
  const sortBy = (column: number) => {
    const now = sorting.value;
    if (now?.column !== column) sorting.value = { column, isDescending: false };
    else sorting.value = now.isDescending ? undefined : { column, isDescending: true };
  };
  const time = timeColumn(columns);
  return (
    <div class="grid-head" role="row">
      {columns.map(({ name, type, isNumber, isZoned }, column) => {
        const by = sorting.value?.column === column ? sorting.value : undefined;
        const direction = by && (by.isDescending ? 'descending' : 'ascending');
        return (
          <div
            role="columnheader"
            aria-sort={direction ?? 'none'}
            class={classesOf(isNumber && 'number', column === time && 'time')}
          >
            <button type="button" onClick={() => sortBy(column)} title="Sort by this column">
              <span class="name">{name}</span>
              <span class="type">{isZoned ? 'zoned time' : typeText(type)}</span>
              {by && <span aria-hidden="true">{by.isDescending ? ' ▼' : ' ▲'}</span>}
            </button>
          </div>
        );
      })}
    </div>
  );
}

/** Returns the index of the time column, which stays visible during horizontal scrolling. */
function timeColumn(columns: ResultRows['columns']): number {
  return columns.findIndex(({ type }) => type === 'timestamp');
}

function classesOf(...classes: readonly (string | false)[]): string {
  return classes.filter(Boolean).join(' ');
}

function typeText(type: string): string {
  return type === 'timestamp' && zone.value !== 'utc' ? 'local time' : type;
}

interface RowProps {
  /** `index` is the row's position in the sorted grid; `row` is its index in the result. */
  readonly index: number;
  readonly row: number;
  readonly rows: ResultRows;
  readonly layouts: readonly ColumnLayout[];
  readonly drawn: readonly number[];
  readonly active: Signal<CellPosition>;
  readonly isMarked: boolean;
  /** Called on each mousedown on the row, before the cell becomes active. */
  readonly onMark: (event: MouseEvent, index: number) => void;
}

function Row({ index, row, rows, layouts, drawn, active, isMarked, onMark }: RowProps) {
  const time = timeColumn(rows.columns);
  return (
    <div
      role="row"
      aria-rowindex={index + 1}
      aria-selected={isMarked}
      class="grid-row"
      onMouseDown={(event) => onMark(event, index)}
    >
      {drawn.map((column) => {
        const { type = '', isNumber = false, isZoned } = rows.columns[column] ?? {};
        const text = rows.text(row, column, CELL_CHARACTERS_MAX);
        const whole =
          text !== null && type === 'timestamp' && !isZoned ? serverTimeText(text) : text;
        const displayed = displayText(whole, type, layouts[column]?.digits ?? 0);
        const isActive = index === active.value.row && column === active.value.column;
        return (
          <div
            key={column}
            role="gridcell"
            aria-colindex={column + 1}
            class={classesOf(
              isNumber && 'number',
              column === time && 'time',
              text === null && 'null',
              isActive && 'active',
            )}
            style={{ gridColumn: column + 1 }}
            onMouseDown={() => {
              active.value = { row: index, column };
            }}
            title={(whole ?? 'NULL').slice(0, CELL_CHARACTERS_MAX)}
          >
            {displayed}
          </div>
        );
      })}
    </div>
  );
}

/** Formats a value for a cell, omitting digits that would only make it harder to read. */
function displayText(whole: string | null, type: string, digits: number): string {
  if (whole === null) return 'NULL';
  if (type === 'timestamp') return withoutZeros(whole, digits);
  return type === 'double' ? doubleText(whole) : whole.slice(0, CELL_CHARACTERS_MAX);
}

interface Sight {
  readonly left: number;
  readonly width: number;
  /** The total width of all columns, in the same unit; undefined until it has been measured. */
  readonly whole: number | undefined;
}

/** Returns the columns to render. The time column is always included. */
function drawnColumns(
  { columns }: ResultRows,
  widths: readonly number[],
  { left, width, whole }: Sight,
): readonly number[] {
  const all = columns.map((_, column) => column);
  if (columns.length <= FEW_COLUMNS) return all;
  const characters = widths.reduce((sum, each) => sum + each, 0);
  // Before the first render, assume narrow characters.
  const unit = whole === undefined ? 6 : whole / characters;
  const [first, end] = visibleColumns(widths, left / unit, width / unit);
  const time = timeColumn(columns);
  return all.filter((column) => column === time || (column >= first && column < end));
}

function layoutsOf(rows: ResultRows): readonly ColumnLayout[] {
  const count = Math.min(rows.length, SAMPLE);
  return rows.columns.map(({ name, type }, column) => {
    const texts = Array.from(
      { length: count },
      (_, row) => rows.text(row, column, CHARACTERS_MAX) ?? '',
    );
    const digits = type === 'timestamp' ? Math.max(0, ...texts.map(fractionDigits)) : 0;
    const longest = texts.reduce(
      (max, text) => Math.max(max, displayText(text, type, digits).length),
      name.length + type.length + 3,
    );
    return { width: Math.min(longest, CHARACTERS_MAX) + 3, digits };
  });
}
