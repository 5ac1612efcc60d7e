/** The result of a statement: state, chart, rows, plan and downloads. */
import { useSignal } from '@preact/signals';
import { useCallback, useEffect, useMemo } from 'preact/hooks';
import { tablesIn } from '../../src/query/edit/api.ts';
import { DeleteButton, type Marks } from '../delete/delete-button.tsx';
import { later, loadPart } from '../later.tsx';
import type { Action } from '../manage/action-form.tsx';
import { popup, togglePopup } from '../popup.ts';
import { chooseRange } from '../query/range-picker.tsx';
import { ROWS_MAX, type Run } from '../query/run.ts';
import { runTexts, stopRuns, tab, timeRange, titleOf, type View, view } from '../query/tabs.ts';
import { rangeLabel } from '../query/time-range.ts';
import { wayBack, zoomTo } from '../query/way-back.ts';
import { withTimeBetween } from '../query/zoom.ts';
import { isQuery } from '../server/query.ts';
import { timeColumnOf, viewKindOf } from '../server/schema.ts';
import { countText, msText, rowsText } from '../texts.ts';
import { zone } from '../times.ts';
import { barsOf } from './bar-data.ts';
import type { Stretch } from './chart.tsx';
import { linesOf } from './chart-data.ts';
import { Downloads } from './downloads.tsx';
import { Failure } from './failure.tsx';
import { Grid } from './grid.tsx';

const ActionForm = later(async () => (await import('../manage/action-form.tsx')).ActionForm);
const Bars = later(async () => (await import('./bars.tsx')).Bars);
const Chart = later(async () => (await import('./chart.tsx')).Chart);
const Pin = later(async () => (await import('../dashboards/pin.tsx')).Pin);
const Plan = later(async () => (await import('./plan.tsx')).Plan);

const VIEWS: readonly { readonly view: View; readonly label: string }[] = [
  { view: 'both', label: 'Chart and table' },
  { view: 'table', label: 'Table' },
  { view: 'chart', label: 'Chart' },
  { view: 'plan', label: 'Explain' },
];

export function ResultPanel() {
  const { runs, activeRun } = tab.value;
  const run = runs.value[activeRun.value];
  if (run === undefined) return null;
  return (
    <section class="result" aria-label="Result">
      {runs.value.length > 1 && (
        <div class="run-tabs" role="tablist">
          {runs.value.map((one, at) => (
            <button
              key={at}
              type="button"
              role="tab"
              aria-selected={at === activeRun.value}
              onClick={() => {
                activeRun.value = at;
              }}
            >
              {at + 1}. {titleOf(one.text)} <Glyph run={one} />
            </button>
          ))}
        </div>
      )}
      <Result key={run.id} run={run} />
    </section>
  );
}

function Glyph({ run }: { run: Run }) {
  const glyphs = { running: '…', done: '✓', full: '✓', stopped: '◼', failed: '✕' };
  return <span class={`glyph ${run.state.value}`}>{glyphs[run.state.value]}</span>;
}

function Result({ run }: { run: Run }) {
  const version = run.version.value;
  const state = run.state.value;
  const isRunning = state === 'running';
  // While rows arrive, work that scans all of them is redone only when the row count doubles.
  const doublings = isRunning ? Math.floor(Math.log2(run.rows.length + 1)) : -1;
  const lines = useMemo(() => linesOf(run.rows), [run, doublings, zone.value]);
  const bars = useMemo(
    () => (lines === undefined && isQuery(run.text) ? barsOf(run.rows) : undefined),
    [run, doublings],
  );
  const marks = useMarks(run);
  const zoom = useCallback((from: number, to: number) => void zoomInto(run, from, to), [run]);
  const now = view.value;
  const { chartOptions } = tab.value;
  const hasRows = run.rows.columns.length > 0;
  return (
    <>
      <div class="result-bar">
        <Views hasChart={lines !== undefined || bars !== undefined} />
        <Status run={run} />
        {isRunning ? (
          <button type="button" class="stop" onClick={stopRuns}>
            Stop
          </button>
        ) : (
          hasRows && (
            <>
              <Uses run={run} />
              <Downloads rows={run.rows} sql={run.expanded.sql} name={titleOf(run.text)} />
            </>
          )
        )}
      </div>
      {state === 'failed' && <Failure run={run} />}
      {run.warning !== undefined && (
        <p class="error" role="alert">
          {run.warning}
        </p>
      )}
      {now === 'plan' && !isRunning && <Plan run={run} />}
      {lines !== undefined && (now === 'both' || now === 'chart') && (
        <Chart
          run={run}
          lines={lines}
          narrowed={marks.narrowed}
          options={chartOptions.value}
          onOptionsChange={(next) => {
            chartOptions.value = next;
          }}
          onZoom={zoom}
          {...(isDeletable(run) && { onMark: marks.markStretch })}
          onBack={wayBack(tab.value)}
        />
      )}
      {bars !== undefined && (now === 'both' || now === 'chart') && <Bars data={bars} />}
      {hasRows && (now === 'both' || now === 'table') && (
        <Grid rows={run.rows} version={version} doublings={doublings} marked={marks.marked} />
      )}
      {state === 'done' && hasRows && run.rows.length === 0 && now !== 'plan' && (
        <NoRows text={run.text} />
      )}
      {!isRunning && hasRows && isDeletable(run) && <DeleteButton run={run} marks={marks} />}
    </>
  );
}

/** Zooms into a time range, by changing the page's range or the statement's time condition. */
async function zoomInto({ text: statement }: Run, fromMs: number, toMs: number): Promise<void> {
  if (statement.includes('$__time')) {
    zoomTo(() => chooseRange({ kind: 'between', fromMs, toMs }));
    return;
  }
  const [source] = tablesIn(statement);
  const isView = source !== undefined && viewKindOf(source.database, source.table) !== undefined;
  const time = isView ? await timeColumnOf(source.database, source.table) : 'time';
  const changed = time && withTimeBetween(statement, fromMs, toMs, time);
  if (changed === undefined) return;
  zoomTo(() => {
    const { text } = tab.value;
    text.value = text.value.replace(statement, () => changed);
    runTexts([changed]);
  });
}

function Views({ hasChart }: { hasChart: boolean }) {
  return (
    <fieldset class="views" aria-label="View">
      {VIEWS.map(({ view: one, label }) => (
        <button
          key={one}
          type="button"
          aria-pressed={view.value === one}
          disabled={one === 'chart' && !hasChart}
          onClick={() => {
            view.value = one;
          }}
        >
          {label}
        </button>
      ))}
    </fieldset>
  );
}

function NoRows({ text }: { text: string }) {
  return (
    <p class="no-rows hint">
      The statement returned no rows
      {text.includes('$__time') && ` in the selected time range, ${rangeLabel(timeRange.value)}`}.
    </p>
  );
}

/** How often the elapsed time is updated while a statement has returned no rows. */
const COUNTED_EVERY_MS = 500;

function Status({ run }: { run: Run }) {
  // Subscribe to the signal, so that the component rerenders as rows arrive.
  void run.version.value;
  const ticks = useSignal(0);
  const isWaiting = run.state.value === 'running' && run.rows.length === 0;
  useEffect(() => {
    if (!isWaiting) return;
    const timer = setInterval(() => {
      ticks.value += 1;
    }, COUNTED_EVERY_MS);
    return () => clearInterval(timer);
  }, [isWaiting]);
  const rows = rowsText(run.rows.length);
  const texts = {
    running: isWaiting && ticks.value > 0 ? `running for ${msText(run.tookMs)}` : `${rows} so far`,
    done: `${rows} in ${msText(run.tookMs)}`,
    full: `the first ${countText(ROWS_MAX)} rows in ${msText(run.tookMs)}; export the rest`,
    stopped: `stopped after ${msText(run.tookMs)}, ${rows}`,
    failed: `failed after ${msText(run.tookMs)}`,
  };
  return (
    <p class="status" role="status">
      {texts[run.state.value]}
    </p>
  );
}

function useMarks(run: Run): Marks & { readonly markStretch: (stretch: Stretch) => void } {
  const marked = useSignal<ReadonlySet<number>>(new Set());
  const stretch: Marks['stretch'] = useSignal(undefined);
  const narrowed: Marks['narrowed'] = useSignal(undefined);
  // Clear the selection, because a rerun may return different rows at the same indexes.
  useEffect(() => {
    marked.value = new Set();
  }, [run]);
  const markStretch = useCallback((selected: Stretch) => {
    stretch.value = selected;
  }, []);
  return { marked, stretch, narrowed, markStretch };
}

/** The rows of a view follow its source, so they are deleted there. */
function isDeletable({ text, expanded }: Run): boolean {
  if (!isQuery(text) || /\bpromql\s*\(/i.test(text)) return false;
  return !tablesIn(expanded.sql).some(({ database, table }) => viewKindOf(database, table));
}

/** Actions on a result: pin it to a dashboard, schedule its query, or create an alert from it. */
function Uses({ run }: { run: Run }) {
  /** The open form, and the page that lists what it creates. */
  const form = useSignal<{ readonly action: Action; readonly page: string } | undefined>(undefined);
  if (!isQuery(run.text)) return null;
  const isOpen = popup.value === 'pin';
  const schedule = async () => {
    const actions = await loadPart(() => import('../manage/view-actions.tsx'));
    const action = await actions?.scheduleOf(run.text, run.expanded.values, run.rows.columns);
    form.value = action && { action, page: 'tables' };
  };
  const alert = async () => {
    const actions = await loadPart(() => import('../alerts/alert-action.tsx'));
    const action = await actions?.alertOf(run);
    form.value = action && { action, page: 'alerts' };
  };
  return (
    <div class="uses">
      <button
        type="button"
        class="quiet"
        title="Add to a dashboard"
        aria-expanded={isOpen}
        onClick={() => togglePopup('pin')}
      >
        Pin
      </button>
      <button
        type="button"
        class="quiet"
        title="Store this query's results in a materialized view, or in a table on a schedule"
        onClick={schedule}
      >
        Schedule
      </button>
      <button
        type="button"
        class="quiet"
        title="Get a message when a value passes a limit, or data stops arriving"
        onClick={alert}
      >
        Alert
      </button>
      {isOpen && <Pin run={run} />}
      {form.value && (
        <ActionForm
          action={form.value.action}
          close={(isDone) => {
            if (isDone && form.value) location.hash = form.value.page;
            form.value = undefined;
          }}
        />
      )}
    </div>
  );
}
