/**
 * The schema tree of databases, tables and columns. Clicking a table expands it and charts its last
 * hour; its button shows the newest rows. The tree is a single tab stop, navigated with the arrow
 * keys.
 */
import { computed, signal, useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { columnKind, columnText } from '../../src/query/edit/api.ts';
import { detailsAddress } from '../details/address.ts';
import { insertText } from '../query/open-editor.ts';
import { drawTable } from '../query/table-chart.ts';
import { showNewest } from '../query/tabs.ts';
import { useScrolledRows } from '../results/scrolled-rows.ts';
import {
  columnsOf,
  databases,
  fetchAllColumns,
  fetchedColumns,
  isTimeless,
  knownTables,
  noticeChanges,
  reloadSchema,
  schemaVersion,
  tablesOf,
  viewKindOf,
} from '../server/schema.ts';
import { countText } from '../texts.ts';
import { growthText } from './growth.ts';
import { type TreeRow, treeRows } from './tree-rows.ts';
import { useGrowth } from './use-growth.ts';

/** How often the page polls for databases while there are none. */
const FIRST_EVERY_MS = 3000;
/** Debounce delay before columns are fetched for a search. */
const SEARCH_AFTER_MS = 300;
/** A single letter would match a column in nearly every table. */
const SEARCHED_LENGTH_MIN = 2;

const open = signal<ReadonlySet<string>>(new Set());
const filter = signal('');
const rows = computed(() => {
  void schemaVersion.value;
  const known = { tables: tablesOf, columns: columnsOf, fetchedColumns };
  return treeRows({ ...known, databases: databases.value ?? [] }, open.value, filter.value);
});

function toggle(key: string): void {
  const next = new Set(open.value);
  if (!next.delete(key)) next.add(key);
  open.value = next;
}

export function SchemaTree() {
  const tree = useRef<HTMLDivElement>(null);
  const text = filter.value;
  useEffect(() => {
    if (text.trim().length < SEARCHED_LENGTH_MIN) return;
    const stopping = new AbortController();
    const timer = setTimeout(() => void fetchAllColumns(stopping.signal), SEARCH_AFTER_MS);
    return () => {
      clearTimeout(timer);
      stopping.abort();
    };
  }, [text, databases.value]);
  const isEmpty = databases.value?.length === 0;
  useEffect(() => {
    const poll = () => void noticeChanges().catch(() => {});
    // Tables may have been created in another window in the meantime.
    addEventListener('focus', poll);
    const timer = isEmpty ? setInterval(poll, FIRST_EVERY_MS) : undefined;
    return () => {
      removeEventListener('focus', poll);
      clearInterval(timer);
    };
  }, [isEmpty]);
  return (
    <nav class="schema" aria-label="Databases">
      <div class="schema-head">
        <input
          type="search"
          placeholder="Find a table or column"
          aria-label="Find a table or column"
          value={text}
          onInput={({ currentTarget }) => {
            filter.value = currentTarget.value;
          }}
          onKeyDown={(event) => {
            if (event.key !== 'ArrowDown') return;
            event.preventDefault();
            tree.current?.focus();
          }}
        />
        <button type="button" class="quiet" title="Reload the schema" onClick={reloadSchema}>
          ↻
        </button>
      </div>
      {isEmpty && <p class="hint">No databases yet.</p>}
      {text.trim().length >= SEARCHED_LENGTH_MIN && <Searched />}
      <Tree element={tree} />
    </nav>
  );
}

/** Shows the progress of the column search, or that nothing matches. */
function Searched() {
  const { all, described } = knownTables();
  if (described < all) {
    return (
      <p class="hint">
        Searched the columns of {countText(described)} of {countText(all)} tables
      </p>
    );
  }
  return rows.value.length === 0 ? <p class="hint">No matches.</p> : null;
}

function Tree({ element }: { element: { current: HTMLDivElement | null } }) {
  const all = rows.value;
  const { view, page, onScroll, show } = useScrolledRows(element, all.length);
  const chosen = useSignal(0);
  const active = Math.min(chosen.value, all.length - 1);
  const onKeyDown = (event: KeyboardEvent) => {
    const to = event.key === 'Enter' ? active : rowAfter(event.key, all, active, page);
    if (to === undefined) return;
    event.preventDefault();
    if (event.key === 'Enter') enter(all[active]);
    chosen.value = Math.max(0, Math.min(all.length - 1, to));
    show(chosen.value);
  };
  return (
    <div
      class="tree"
      ref={element}
      role="tree"
      aria-label="Tables"
      aria-activedescendant={`tree-${active}`}
      tabIndex={0}
      onKeyDown={onKeyDown}
      onScroll={onScroll}
    >
      <div style={{ height: `${view.height}px` }}>
        <div style={{ transform: `translateY(${view.offset}px)` }}>
          {all.slice(view.first, view.end).map((row, at) => (
            <div
              key={row.key}
              id={`tree-${view.first + at}`}
              role="treeitem"
              tabIndex={-1}
              aria-level={levelOf(row)}
              aria-expanded={'isOpen' in row ? row.isOpen : undefined}
              class={`tree-row ${row.kind} ${view.first + at === active ? 'active' : ''}`}
              onMouseDown={(event) => {
                // Keep the focus on the tree: the row may be scrolled away and unmounted before the
                // next key.
                event.preventDefault();
                element.current?.focus({ preventScroll: true });
                chosen.value = view.first + at;
              }}
            >
              <Row row={row} />
            </div>
          ))}
        </div>
      </div>
    </div>
  );
}

function levelOf({ kind }: TreeRow): number {
  if (kind === 'database') return 1;
  return kind === 'table' || kind === 'no-tables' || kind === 'more' ? 2 : 3;
}

/**
 * Returns the row index that a key moves to, unclamped. Left and Right also collapse and expand.
 */
function rowAfter(
  key: string,
  all: readonly TreeRow[],
  at: number,
  page: number,
): number | undefined {
  const row = all[at];
  const steps: Readonly<Record<string, number>> = {
    ArrowDown: 1,
    ArrowUp: -1,
    PageDown: page,
    PageUp: -page,
    Home: -all.length,
    End: all.length,
  };
  if (key in steps) return at + (steps[key] ?? 0);
  if (row === undefined || (key !== 'ArrowRight' && key !== 'ArrowLeft')) return undefined;
  const isOpen = 'isOpen' in row && row.isOpen;
  // Search matches cannot be collapsed.
  const canClose = isOpen && filter.value === '';
  if (key === 'ArrowRight' ? 'isOpen' in row && !isOpen : canClose) {
    toggle(row.key);
    return at;
  }
  if (key === 'ArrowRight') return isOpen ? at + 1 : at;
  const level = levelOf(row);
  const parent = all.findLastIndex((each, index) => index < at && levelOf(each) < level);
  return parent < 0 ? at : parent;
}

/** Handles the Enter key on a row. */
function enter(row: TreeRow | undefined): void {
  if (row?.kind === 'database') toggle(row.key);
  else if (row?.kind === 'table') void drawTable(row);
  else if (row?.kind === 'growth') location.hash = detailsAddress(row);
  else if (row?.kind === 'column') insertText(columnText(row.column.name));
}

function Row({ row }: { row: TreeRow }) {
  switch (row.kind) {
    case 'database':
      return (
        <button type="button" tabIndex={-1} title={row.database} onClick={() => toggle(row.key)}>
          {row.database}
        </button>
      );
    case 'table':
      return <Table row={row} />;
    case 'growth':
      return viewKindOf(row.database, row.table) === undefined ? (
        <Growth database={row.database} table={row.table} />
      ) : (
        <a class="hint" href={detailsAddress(row)} tabIndex={-1}>
          definition
        </a>
      );
    case 'column': {
      const { name, kind, type } = row.column;
      return (
        <>
          <button
            type="button"
            tabIndex={-1}
            class={kind === 'dimension' ? 'dimension' : 'measure'}
            title={`${name}: ${columnKind(kind)}`}
            onClick={() => insertText(columnText(name))}
          >
            {name}
          </button>
          <span class="type">{type.kind}</span>
        </>
      );
    }
    case 'no-tables':
      return <span class="hint">no tables</span>;
    case 'more':
      return <span class="hint">More matches exist. Keep typing to narrow them down.</span>;
  }
}

function Table({ row }: { row: TreeRow & { kind: 'table' } }) {
  const { key, database, table, isOpen } = row;
  const kind = viewKindOf(database, table);
  const hasTime = !isTimeless(database, table);
  const choose = () => {
    toggle(key);
    if (!isOpen) void drawTable({ database, table });
  };
  return (
    <>
      <button
        type="button"
        tabIndex={-1}
        title={hasTime ? `Chart the measures of ${table}` : `Show the rows of ${table}`}
        onClick={choose}
      >
        {table}
      </button>
      {kind && (
        <span class="type" title={kind}>
          view
        </span>
      )}
      <button
        type="button"
        tabIndex={-1}
        class="quiet preview"
        title={`Show the ${hasTime ? 'newest ' : ''}rows of ${table}`}
        onClick={() => void showNewest(row)}
      >
        rows
      </button>
    </>
  );
}

/** Shows the row count, the age of the newest row and the ingest rate. */
function Growth({ database, table }: { database: string; table: string }) {
  const growth = useGrowth(database, table);
  const text = growth ? growthText(growth, !isTimeless(database, table)) : '';
  return (
    <a
      class="hint"
      href={detailsAddress({ database, table })}
      tabIndex={-1}
      title={`Details: ${text}`}
    >
      {text}
    </a>
  );
}
