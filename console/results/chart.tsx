/**
 * A time-series line chart. Dragging zooms into a time range, or selects it if Shift is held.
 * Hovering shows the values of all lines at that time and highlights the nearest line. Legend
 * entries are toggle buttons: if any are pressed, only those lines are drawn.
 *
 * Hundreds of lines are unreadable, so only the largest are drawn, optionally filtered by name.
 */
import { useSignal } from '@preact/signals';
import type { RefObject } from 'preact';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import type uPlot from 'uplot';
import { countText } from '../texts.ts';
import { isDark } from '../theme.ts';
import { zone } from '../times.ts';
import { type Measure, rightMeasures } from './axes.ts';
import { type Line, largestLines, plotOf } from './chart-data.ts';
import { COLOURS, draw, sizeOf } from './draw.ts';

/** The chart options that the user has set. */
export interface ChartOptions {
  readonly isStacked?: boolean;
  /** The measures on the right axis. If absent, they are chosen by unit and magnitude. */
  readonly right?: readonly string[];
}

export interface ChartProps {
  readonly lines: readonly Line[];
  readonly options: ChartOptions;
  readonly onOptionsChange: (options: ChartOptions) => void;
  readonly onZoom: (fromMs: number, toMs: number) => void;
  /** Called with a time range that the user selects. Absent if selection is not supported. */
  readonly onMark?: (fromMs: number, toMs: number) => void;
  /** Undoes the last zoom. Absent if there is none. */
  readonly onBack?: (() => void) | undefined;
}

export function Chart({ lines, options, onOptionsChange, onZoom, onMark, onBack }: ChartProps) {
  const container = useRef<HTMLDivElement>(null);
  const tip = useRef<HTMLDivElement>(null);
  const search = useSignal('');
  const picked = useSignal<ReadonlySet<string>>(new Set());
  const { visible, more } = useMemo(
    () => largestLines(lines, search.value, COLOURS),
    [lines, search.value],
  );
  const measures = useMemo(() => measuresOf(visible), [visible]);
  const right = useMemo(() => rightOf(measures, options), [measures, options]);
  useDrawing(
    { container, tip, visible, right, isStacked: options.isStacked ?? false, onZoom, onMark },
    picked.value,
  );
  useEffect(() => {
    if (onBack === undefined) return;
    const parent = container.current as HTMLDivElement;
    parent.addEventListener('dblclick', onBack);
    return () => parent.removeEventListener('dblclick', onBack);
  }, [onBack]);
  return (
    <figure class="chart">
      <div ref={container} class="chart-canvas">
        <div ref={tip} class="tooltip" hidden />
      </div>
      <figcaption>
        <Names visible={visible} right={right} picked={picked} more={more} />
        <div class="chart-options">
          {lines.length > COLOURS && (
            <input
              type="search"
              placeholder={`Find one of ${countText(lines.length)} lines`}
              aria-label="Find a line"
              onInput={({ currentTarget }) => {
                search.value = currentTarget.value;
              }}
            />
          )}
          <OptionControls
            measures={measures}
            options={options}
            onOptionsChange={onOptionsChange}
            isAlone={lines.length < 2}
          />
          {onBack && (
            <button type="button" title="Or double-click the chart" onClick={onBack}>
              Zoom out
            </button>
          )}
        </div>
      </figcaption>
    </figure>
  );
}

interface Drawn extends Pick<ChartProps, 'onZoom'> {
  readonly onMark: ChartProps['onMark'];
  readonly container: RefObject<HTMLDivElement | null>;
  readonly tip: RefObject<HTMLDivElement | null>;
  readonly visible: readonly Line[];
  readonly right: ReadonlySet<string>;
  readonly isStacked: boolean;
}

/** Draws the lines. If any are selected in the legend, hides the others. */
function useDrawing(
  { container, tip, visible, right, isStacked, onZoom, onMark }: Drawn,
  picked: ReadonlySet<string>,
): void {
  const drawn = useRef<uPlot>(null);
  const redrawn = [visible, right, isStacked, onZoom, onMark, zone.value, isDark.value];
  useEffect(() => {
    const parent = container.current as HTMLDivElement;
    const shared = { parent, tip: tip.current as HTMLDivElement };
    const chart = draw({ ...shared, plot: plotOf(visible), isStacked, right, onZoom, onMark });
    drawn.current = chart;
    const resizing = new ResizeObserver(() => chart.setSize(sizeOf(parent)));
    resizing.observe(parent);
    return () => {
      resizing.disconnect();
      chart.destroy();
    };
  }, redrawn);
  useEffect(() => {
    const isAny = visible.some(({ label }) => picked.has(label));
    const chart = drawn.current;
    chart?.batch(() => {
      for (const [at, { label }] of visible.entries()) {
        chart.setSeries(at + 1, { show: !isAny || picked.has(label) });
      }
    });
  }, [...redrawn, picked]);
}

interface NamesProps {
  readonly visible: readonly Line[];
  readonly right: ReadonlySet<string>;
  readonly picked: { value: ReadonlySet<string> };
  readonly more: number;
}

function Names({ visible, right, picked, more }: NamesProps) {
  const pick = (label: string) => {
    const next = new Set(picked.value);
    if (!next.delete(label)) next.add(label);
    picked.value = next;
  };
  return (
    <div class="legend-names">
      {visible.map(({ label, measure }, at) => (
        <button
          key={label}
          type="button"
          class={`line-name colour-${at % COLOURS}`}
          aria-pressed={picked.value.has(label)}
          title="Show only the selected lines"
          onClick={() => pick(label)}
        >
          {label}
          {right.has(measure) && <span title="This line uses the right axis"> →</span>}
        </button>
      ))}
      {more > 0 && <span class="hint">and {countText(more)} more</span>}
      {visible.length === 0 && <span class="hint">No matching lines.</span>}
    </div>
  );
}

interface OptionControlsProps extends Pick<ChartProps, 'options' | 'onOptionsChange'> {
  readonly measures: readonly Measure[];
  readonly isAlone: boolean;
}

function OptionControls({ measures, options, onOptionsChange, isAlone }: OptionControlsProps) {
  if (isAlone) return null;
  const { right, ...rest } = options;
  const choices = [
    { label: 'Right axis: automatic', right: undefined },
    { label: 'Right axis: none', right: [] },
    ...measures.map(({ name }) => ({ label: `Right axis: ${name}`, right: [name] })),
  ];
  return (
    <>
      {measures.length > 1 && !options.isStacked && (
        <select
          aria-label="Right axis"
          onChange={({ currentTarget }) => {
            const chosen = choices[currentTarget.selectedIndex]?.right;
            onOptionsChange(chosen ? { ...rest, right: chosen } : rest);
          }}
        >
          {choices.map((each) => (
            <option key={each.label} selected={String(each.right) === String(right)}>
              {each.label}
            </option>
          ))}
        </select>
      )}
      <button
        type="button"
        aria-pressed={options.isStacked ?? false}
        title="Show as a stacked area chart"
        onClick={() => onOptionsChange({ ...options, isStacked: !options.isStacked })}
      >
        Stacked
      </button>
    </>
  );
}

/** Returns the measures on the right axis. A setting made for a different result is ignored. */
function rightOf(measures: readonly Measure[], options: ChartOptions): ReadonlySet<string> {
  if (options.isStacked) return new Set();
  const isKnown = options.right?.every((each) => measures.some(({ name }) => name === each));
  return isKnown ? new Set(options.right) : rightMeasures(measures);
}

function measuresOf(lines: readonly Line[]): readonly Measure[] {
  const sizes = new Map<string, number>();
  for (const { measure, size } of lines) {
    sizes.set(measure, Math.max(size, sizes.get(measure) ?? 0));
  }
  return [...sizes].map(([name, size]) => ({ name, size }));
}
