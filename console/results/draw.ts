/** Draws lines with uPlot, optionally stacked, with a tooltip for the values at the pointer. */
import uPlot from 'uplot';
import { dateTimeText, zone } from '../times.ts';
import { type Unit, unitOf, valueText } from './axes.ts';
import { type Plot, stacked } from './chart-data.ts';
import { timeLabels } from './time-labels.ts';

export interface Drawing {
  readonly parent: HTMLElement;
  readonly tip: HTMLElement;
  readonly plot: Plot;
  readonly isStacked: boolean;
  /** The measures on the right axis. */
  readonly right: ReadonlySet<string>;
  readonly onZoom: (fromMs: number, toMs: number) => void;
  /** Called with the time range that the user selects by Shift-dragging. */
  readonly onMark?: ((fromMs: number, toMs: number) => void) | undefined;
}

export const COLOURS = 10;
/** Maximum number of lines listed in the tooltip. */
const TOOLTIP_LINES_MAX = 12;
/** The distance in pixels within which the pointer highlights a line. */
const NEAR = 12;

/** Returns the chart, which the caller must destroy. */
export function draw(drawing: Drawing): uPlot {
  const { parent, plot, isStacked } = drawing;
  const chart = new uPlot(optionsOf(drawing));
  const values = isStacked ? stacked(plot) : plot.lines.map((line) => line.values);
  chart.setData([[...plot.times], ...values.map((each) => [...each])]);
  parent.append(chart.root);
  return chart;
}

export function sizeOf({ clientWidth, clientHeight }: HTMLElement) {
  return { width: clientWidth, height: clientHeight };
}

function optionsOf(drawing: Drawing): uPlot.Options {
  const { parent, plot, isStacked, right } = drawing;
  const { lines } = plot;
  const colour = (name: string) => colourOf(parent, name);
  const ofLine = (at: number) => colour(`colour-${at % COLOURS}`);
  const faint = (at: number) => ofLine(at).replace('rgb(', 'rgba(').replace(')', ', 0.35)');
  return {
    ...sizeOf(parent),
    tzDate: (seconds) => {
      const date = new Date(seconds * 1000);
      return zone.value === 'utc' ? uPlot.tzDate(date, 'Etc/UTC') : date;
    },
    legend: { show: false },
    focus: { alpha: 0.25 },
    cursor: {
      focus: { prox: lines.length > 1 ? NEAR : -1 },
      drag: { x: true, y: false, setScale: false },
      points: { size: 7, fill: (_, line) => ofLine(line - 1) },
    },
    scales: isStacked
      ? {
          y: {
            range: (_, min, max) => uPlot.rangeNum(Math.min(0, min), Math.max(0, max), 0.1, true),
          },
        }
      : {},
    axes: axesOf(drawing, colour),
    series: [
      {},
      ...lines.map(({ label, measure }, at) => ({
        label,
        scale: right.has(measure) ? 'right' : 'y',
        stroke: ofLine(at),
        width: 1.5,
        points: { fill: colour('page') },
        spanGaps: true,
        // The others are filled down to the line below them.
        ...(isStacked && at === 0 && { fill: faint(0) }),
      })),
    ],
    ...(isStacked && {
      bands: lines.slice(1).map((_, at) => ({
        series: [at + 2, at + 1] as [number, number],
        fill: faint(at + 1),
      })),
    }),
    hooks: hooksOf(lines, drawing),
  };
}

function axesOf(
  { plot: { lines }, right }: Drawing,
  colour: (name: string) => string,
): uPlot.Axis[] {
  const axis = {
    stroke: colour('dim'),
    grid: { stroke: colour('line'), width: 1 },
    ticks: { stroke: colour('line'), width: 1 },
    font: '12px system-ui, sans-serif',
  };
  const unitAt = (isRight: boolean): Unit => {
    const measures = lines.filter(({ measure }) => right.has(measure) === isRight);
    const units = new Set(measures.map(({ measure }) => unitOf(measure)));
    return units.size === 1 ? [...units][0] : undefined;
  };
  const vertical = (isRight: boolean) => ({
    ...axis,
    size: 64,
    values: (_: uPlot, marks: readonly number[]) =>
      marks.map((mark) => valueText(mark, unitAt(isRight))),
  });
  const time = { ...axis, values: (_: uPlot, times: number[]) => timeLabels(times), space: 70 };
  if (right.size === 0) return [time, vertical(false)];
  return [
    time,
    vertical(false),
    { ...vertical(true), side: 1, scale: 'right', grid: { show: false } },
  ];
}

function hooksOf(lines: Plot['lines'], { onZoom, onMark, tip }: Drawing): uPlot.Hooks.Arrays {
  let lifted: number | undefined;
  let isMarking = false;
  return {
    ready: [
      ({ over }) => {
        over.addEventListener('mousedown', ({ shiftKey }) => {
          isMarking = shiftKey;
        });
      },
    ],
    setSelect: [
      (chart) => {
        const { left, width } = chart.select;
        if (width < 4) return;
        const [from, to] = [left, left + width].map((x) => chart.posToVal(x, 'x') * 1000);
        const chosen = (isMarking && onMark) || onZoom;
        chosen(Math.floor(from as number), Math.ceil(to as number));
      },
    ],
    setSeries: [
      (_, series, change) => {
        // `focus` is missing from uPlot's type declarations.
        if ((change as { focus?: boolean }).focus)
          lifted = series === null ? undefined : series - 1;
      },
    ],
    setCursor: [(chart) => showTip(chart, lines, tip, lifted)],
  };
}

/** Resolves a colour variable from base.css under the current theme. */
function colourOf(parent: HTMLElement, name: string): string {
  const sample = document.createElement('i');
  sample.style.color = `var(--${name})`;
  parent.append(sample);
  const { color } = getComputedStyle(sample);
  sample.remove();
  return color;
}

/** Shows the tooltip. The highlighted line comes first, then the others by descending value. */
function showTip(
  chart: uPlot,
  lines: Plot['lines'],
  tip: HTMLElement,
  lifted: number | undefined,
): void {
  const { idx, left = -1 } = chart.cursor;
  tip.hidden = idx === null || idx === undefined || left < 0;
  if (tip.hidden) return;
  const at = idx as number;
  const values = lines
    .map(({ label, measure, values: all }, line) => ({ label, measure, line, value: all[at] }))
    .filter(({ line, value }) => typeof value === 'number' && chart.series[line + 1]?.show)
    .sort((a, b) => {
      const isFirst = Number(b.line === lifted) - Number(a.line === lifted);
      return isFirst || Number(b.value) - Number(a.value);
    });
  const head = document.createElement('strong');
  head.textContent = dateTimeText((chart.data[0][at] as number) * 1000).replace(/\.000$/, '');
  const rows = values.slice(0, TOOLTIP_LINES_MAX).map(({ label, measure, line, value }) => {
    const row = document.createElement('div');
    row.className = `line-name colour-${line % COLOURS}`;
    const number = document.createElement('b');
    number.textContent = valueText(value as number, unitOf(measure));
    row.append(label, ' ', number);
    return row;
  });
  const more = values.length - rows.length;
  tip.replaceChildren(head, ...rows, more > 0 ? `and ${more} more` : '');
  const isRight = left > chart.over.clientWidth / 2;
  const x = chart.over.offsetLeft + left;
  tip.style.left = isRight ? 'auto' : `${x + 16}px`;
  tip.style.right = isRight ? `${chart.root.clientWidth - x + 16}px` : 'auto';
}
