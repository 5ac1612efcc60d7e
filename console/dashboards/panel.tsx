/**
 * A dashboard panel: runs a statement and shows its result as a line chart, a bar chart or rows.
 */
import { useSignal } from '@preact/signals';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { expandMacros } from '../query/macros.ts';
import { Run } from '../query/run.ts';
import { onlyReads, openTab, runAll, tab, timeRange } from '../query/tabs.ts';
import { boundsOf, intervalMsOf, rangeLabel } from '../query/time-range.ts';
import { barsOf } from '../results/bar-data.ts';
import { Bars } from '../results/bars.tsx';
import { Chart, type ChartProps } from '../results/chart.tsx';
import { linesOf } from '../results/chart-data.ts';
import type { ChartOptions } from '../results/chart-panels.ts';
import { Grid } from '../results/grid.tsx';
import type { ResultRows } from '../results/rows.ts';
import { type Unit, unitOf, valueText } from '../results/units.ts';
import { NoResponse } from '../server/request.ts';
import { zone } from '../times.ts';
import { moved, type Panel, rangeOfPanel } from './board.ts';

export interface PanelViewProps {
  readonly panel: Panel;
  /** Changes to trigger a rerun of the statement. */
  readonly version: number;
  readonly onZoom: (fromMs: number, toMs: number) => void;
  readonly onBack: (() => void) | undefined;
  /** Updates the dashboard's panels. `at` is the index of this panel. */
  readonly onChange: (change: (panels: readonly Panel[], at: number) => readonly Panel[]) => void;
}

export function PanelView({ panel, version, onZoom, onBack, onChange }: PanelViewProps) {
  const { title, text, look } = panel;
  const onMove = (by: number) => onChange((panels, at) => moved(panels, at, by));
  const onRemove = () => onChange((panels, at) => panels.toSpliced(at, 1));
  const onOptionsChange = (next: ChartOptions) =>
    onChange((panels, at) => panels.with(at, { ...panel, look: next }));
  // Another user may have written the statement, and viewing a dashboard must never run an UNLOAD.
  const isSafe = onlyReads(text);
  const run = useLatestRun(panel, isSafe ? version : undefined);
  const range = rangeOfPanel(panel, timeRange.value);
  const open = () => {
    timeRange.value = range;
    openTab(text);
    tab.value.chartOptions.value = look;
    location.hash = 'query';
    if (isSafe) runAll();
  };
  return (
    <section class="panel" aria-label={title}>
      <header>
        <h2 title={title}>{title}</h2>
        {range !== timeRange.value && <span class="hint">{rangeLabel(range)}</span>}
        <button type="button" class="quiet" title="Open in the editor" onClick={open}>
          Edit
        </button>
        <button
          type="button"
          class="quiet"
          aria-label="Move to the front"
          onClick={() => onMove(-1)}
        >
          ←
        </button>
        <button type="button" class="quiet" aria-label="Move to the back" onClick={() => onMove(1)}>
          →
        </button>
        <button type="button" class="quiet" aria-label={`Remove ${title}`} onClick={onRemove}>
          ×
        </button>
      </header>
      {run === undefined && (
        <p class="hint">
          {isSafe
            ? 'Reading …'
            : 'This statement modifies data, so it can only be run in the editor.'}
        </p>
      )}
      {run?.error && (
        <p class="error" role="alert">
          {run.error.message}
        </p>
      )}
      {run && !run.error && (
        <PanelResult
          run={run}
          options={look}
          onOptionsChange={onOptionsChange}
          onZoom={onZoom}
          onBack={onBack}
        />
      )}
    </section>
  );
}

/**
 * Returns the last finished run, so that the panel is not empty during a refresh. The statement
 * does not run if `version` is undefined.
 */
function useLatestRun(panel: Panel, version: number | undefined): Run | undefined {
  const { text, table, aheadMs } = panel;
  const latest = useSignal<Run | undefined>(undefined);
  const running = useRef<Run>(null);
  const range = timeRange.value;
  const start = async () => {
    const bounds = boundsOf(rangeOfPanel(panel, range), Date.now());
    const values = { ...bounds, intervalMs: intervalMsOf(bounds), ...table };
    const run = new Run(text, expandMacros(text, values));
    running.current = run;
    await run.run();
    // Keep the previous result if a refresh cannot reach the server.
    const isMissed = run.error instanceof NoResponse && latest.value !== undefined;
    if (run.state.value !== 'stopped' && !isMissed) latest.value = run;
  };
  useEffect(() => {
    if (version === undefined) return;
    void start();
    return () => running.current?.stop();
  }, [text, range, aheadMs]);
  useEffect(() => {
    // Skip the refresh if the previous run is still in progress.
    if (version && running.current?.state.value !== 'running') void start();
  }, [version]);
  return latest.value;
}

function PanelResult(chart: Omit<ChartProps, 'lines'>) {
  const { rows } = chart.run;
  const lines = useMemo(() => linesOf(rows), [rows, zone.value]);
  const bars = useMemo(() => (lines ? undefined : barsOf(rows)), [rows]);
  if (lines) return <Chart lines={lines} {...chart} />;
  if (bars) return <Bars data={bars} />;
  if (rows.length === 0) return <p class="hint">No rows in this range.</p>;
  if (rows.length === 1 && rows.columns.every(({ isNumber }) => isNumber)) {
    return <Numbers rows={rows} />;
  }
  return <Grid rows={rows} version={rows.length} doublings={0} />;
}

/** Shows a single-row result as large figures that are legible from a distance. */
function Numbers({ rows }: { rows: ResultRows }) {
  return (
    <dl class="figures">
      {rows.columns.map(({ name }, at) => (
        <div key={at}>
          <dt>{name}</dt>
          <dd>{figureText(rows.number(0, at), unitOf(name))}</dd>
        </div>
      ))}
    </dl>
  );
}

function figureText(value: number, unit: Unit): string {
  if (Number.isNaN(value)) return '–';
  return valueText(Number.isInteger(value) ? value : Number(value.toPrecision(4)), unit);
}
