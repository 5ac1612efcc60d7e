/**
 * A time-series line chart, with one panel per unit (chart-panels.ts). Dragging zooms into a time
 * range, or selects it if Shift is held. Hovering shows the values at that time and highlights the
 * nearest line. Legend entries are toggle buttons: if any are pressed, only those lines are drawn.
 */
import { type Signal, useSignal } from '@preact/signals';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { tablesIn } from '../../src/query/edit/api.ts';
import { ROWS_MAX, type Run } from '../query/run.ts';
import { columnsOf } from '../server/schema.ts';
import { countText } from '../texts.ts';
import { isDark } from '../theme.ts';
import { zone } from '../times.ts';
import { type Line, zoneTextOf } from './chart-data.ts';
import {
  type ChartOptions,
  type ChartPanel,
  HIGHLIGHTED_MAX,
  panelsOf,
  type ShownLines,
  shownLines,
} from './chart-panels.ts';
import { colourClassOf, type Drawing, draw, sizeOf } from './draw.ts';

/** The number of panels that are drawn at first, and that each request for more adds. */
const PANELS_STEP = 24;

/** Up to this many panels are above each other and share a time axis. More form a grid. */
const COLUMN_PANELS_MAX = 3;

/** A time range in one panel, and the lines that the panel draws. */
export interface Stretch {
  readonly fromMs: number;
  readonly toMs: number;
  readonly lines: readonly Line[];
}

export interface ChartProps {
  readonly run: Run;
  readonly lines: readonly Line[];
  readonly options: ChartOptions;
  readonly onOptionsChange: (options: ChartOptions) => void;
  readonly onZoom: (fromMs: number, toMs: number) => void;
  /** Called with what the user selects. Absent if selection is not supported. */
  readonly onMark?: (stretch: Stretch) => void;
  /** Receives the lines to which the search or the legend narrows the chart, if they do. */
  readonly narrowed?: Signal<readonly Line[] | undefined>;
  /** Undoes the last zoom. Absent if there is none. */
  readonly onBack?: (() => void) | undefined;
}

export function Chart(props: ChartProps) {
  const { run, lines, options, narrowed, onBack } = props;
  const search = useSignal('');
  const picked = useSignal<ReadonlySet<string>>(new Set());
  const panelsMax = useSignal(PANELS_STEP);
  const comments = commentsOf(run);
  const axisWidth = useSignal(AXIS_WIDTH_MIN);
  const panels = useMemo(
    () => panelsOf(lines, options, new Map(comments)),
    [lines, options.isStacked, options.isCombined, JSON.stringify(comments)],
  );
  const found = useMemo(
    () =>
      panels
        .map((panel) => ({ panel, shown: shownLines(panel.lines, search.value, picked.value) }))
        .filter(({ shown }) => shown.listed.length > 0),
    [panels, search.value, picked.value],
  );
  const span = useMemo(() => spanOf(lines, run), [lines]);
  useEffect(() => {
    if (narrowed === undefined) return;
    const drawn = found.map(({ shown }) => drawnLines(shown));
    const fewer = drawn.filter((some, at) => some.length < (found[at]?.panel.lines.length ?? 0));
    if (fewer.length > 0) narrowed.value = fewer.flat();
    else if (found.length < panels.length) narrowed.value = drawn.flat();
    return () => {
      narrowed.value = undefined;
    };
  }, [found]);
  const morePanels = found.length - panelsMax.value;
  const isGrid = found.length > COLUMN_PANELS_MAX;
  return (
    <div class="chart">
      <div
        class={isGrid ? 'plots tiled' : 'plots'}
        onDblClickCapture={(event) => isOnPlot(event) && onBack?.()}
      >
        {found.slice(0, panelsMax.value).map(({ panel, shown }, at) => (
          <Plot
            key={panel.title}
            {...{ panel, shown, span, picked }}
            axisWidth={axisWidth}
            hasTimeLabels={isGrid || at === found.length - 1}
            chart={props}
          />
        ))}
      </div>
      <div class="chart-footer">
        <span class="hint">{zoneTextOf(run.rows)}.</span>
        <p class="hint">{found.length === 0 ? 'No matching lines.' : noteOf(props)}</p>
        {morePanels > 0 && (
          <button
            type="button"
            onClick={() => {
              panelsMax.value += PANELS_STEP;
            }}
          >
            Show more panels ({countText(morePanels)} not shown)
          </button>
        )}
        <Controls chart={props} panels={panels.length} search={search} />
      </div>
    </div>
  );
}

function isOnPlot({ target }: MouseEvent): boolean {
  return (target as Element).closest('.chart-canvas') !== null;
}

function drawnLines({ highlighted, faint }: ShownLines): readonly Line[] {
  return [...highlighted, ...faint];
}

function noteOf({ run, lines, options }: ChartProps): string {
  if (run.state.value === 'full') return `Only the first ${countText(ROWS_MAX)} rows are drawn.`;
  const hasBands = !options.isStacked && lines.some(({ lows, highs }) => lows !== highs);
  return hasBands ? 'Bands reach from the minimum to the maximum.' : '';
}

/** Returns the names and comments of the columns in the tables that the statement reads. */
function commentsOf({ expanded }: Run): readonly (readonly [string, string])[] {
  return tablesIn(expanded.sql)
    .flatMap(({ database, table }) => columnsOf(database, table) ?? [])
    .flatMap(({ name, comment }) => (comment ? [[name, comment] as const] : []));
}

/** The time axis includes the page's range, so that an outage at either end of it is visible. */
function spanOf(lines: readonly Line[], { text, expanded: { values } }: Run): Drawing['span'] {
  let [from, to] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
  if (text.includes('$__time')) [from, to] = [values.fromMs / 1000, values.toMs / 1000];
  for (const { times } of lines) {
    from = Math.min(from, times[0] ?? from);
    to = Math.max(to, times.at(-1) ?? to);
  }
  return [from, to];
}

const AXIS_WIDTH_MIN = 76;

interface PlotProps {
  readonly chart: ChartProps;
  readonly panel: ChartPanel;
  readonly shown: ShownLines;
  readonly span: Drawing['span'];
  readonly hasTimeLabels: boolean;
  readonly axisWidth: Signal<number>;
  readonly picked: Signal<ReadonlySet<string>>;
}

function Plot({ chart, panel, shown, span, hasTimeLabels, axisWidth, picked }: PlotProps) {
  const { title, unit, lines } = panel;
  const container = useRef<HTMLDivElement>(null);
  const tip = useRef<HTMLDivElement>(null);
  const { onZoom, onMark, options } = chart;
  const isStacked = options.isStacked ?? false;
  useEffect(() => {
    const parent = container.current as HTMLDivElement;
    const onDrag: Drawing['onDrag'] = (fromMs, toMs, isShifted) => {
      if (isShifted && onMark) onMark({ fromMs, toMs, lines: drawnLines(shown) });
      else onZoom(fromMs, toMs);
    };
    const fitAxis = (width: number): number => {
      axisWidth.value = Math.max(axisWidth.peek(), width);
      return axisWidth.peek();
    };
    const elements = { parent, tip: tip.current as HTMLDivElement };
    const drawn = draw({
      ...elements,
      shown,
      unit,
      span,
      isStacked,
      hasTimeLabels,
      fitAxis,
      onDrag,
    });
    const resizing = new ResizeObserver(() => drawn.setSize(sizeOf(parent)));
    resizing.observe(parent);
    return () => {
      resizing.disconnect();
      drawn.destroy();
    };
  }, [
    shown,
    span,
    isStacked,
    hasTimeLabels,
    onZoom,
    onMark,
    axisWidth.value,
    zone.value,
    isDark.value,
  ]);
  const pick = (label: string) => {
    const next = new Set(picked.value);
    if (!next.delete(label)) next.add(label);
    picked.value = next;
  };
  const isTitleInLabels = lines.every(({ label, measure }) => label.endsWith(measure));
  return (
    <figure class="plot" aria-label={title}>
      <figcaption class="legend-names">
        {!isTitleInLabels && <strong>{title}</strong>}
        {shown.listed.map((line) => (
          <button
            key={line.label}
            type="button"
            class={`line-name ${colourClassOf(shown, line)}`}
            aria-pressed={picked.value.has(line.label)}
            title="Show only the selected lines"
            onClick={() => pick(line.label)}
          >
            {line.label}
          </button>
        ))}
        {shown.faint.length > 0 && (
          <span class="hint">and {countText(shown.faint.length)} more in grey</span>
        )}
      </figcaption>
      <div ref={container} class="chart-canvas">
        <div ref={tip} class="tooltip" hidden />
      </div>
    </figure>
  );
}

interface ControlsProps {
  readonly chart: ChartProps;
  readonly panels: number;
  readonly search: Signal<string>;
}

function Controls({ chart, panels, search }: ControlsProps) {
  const { lines, options, onOptionsChange, onBack } = chart;
  const toggle = (name: keyof ChartOptions, label: string, title: string) => (
    <button
      type="button"
      aria-pressed={options[name] ?? false}
      title={title}
      onClick={() => onOptionsChange({ ...options, [name]: !options[name] })}
    >
      {label}
    </button>
  );
  return (
    <div class="chart-options">
      {(lines.length > HIGHLIGHTED_MAX || search.value !== '') && (
        <input
          type="search"
          placeholder={`Find one of ${countText(lines.length)} lines`}
          aria-label="Find a line"
          onInput={({ currentTarget }) => {
            search.value = currentTarget.value;
          }}
        />
      )}
      {(panels > 1 || options.isCombined) &&
        toggle('isCombined', 'One axis', 'Draw all measures in one panel')}
      {lines.length > 1 && toggle('isStacked', 'Stacked', 'Show as a stacked area chart')}
      {onBack && (
        <button type="button" title="Or double-click the chart" onClick={onBack}>
          Zoom out
        </button>
      )}
    </div>
  );
}
