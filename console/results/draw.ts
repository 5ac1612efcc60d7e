/**
 * Draws one panel of a chart, with a tooltip for the values at the pointer. uPlot provides the axes
 * and the selection. The lines are painted by paint.ts, because uPlot would need them all aligned
 * on common timestamps.
 */
import uPlot from 'uplot';
import { countText } from '../texts.ts';
import { dateTimeText, zone } from '../times.ts';
import { HIGHLIGHTED_MAX, type NamedLine, type ShownLines } from './chart-panels.ts';
import { type Pen, paint, type Surface } from './paint.ts';
import { timeLabels } from './time-labels.ts';
import { pointAt, stacked, type Trace } from './trace.ts';
import { type Unit, valueText } from './units.ts';

export interface Drawing {
  readonly parent: HTMLElement;
  readonly tip: HTMLElement;
  readonly shown: ShownLines;
  readonly unit: Unit;
  /** The range of the time axis, in seconds. */
  readonly span: readonly [from: number, to: number];
  readonly isStacked: boolean;
  /** False if a panel below has the labels of the time axis. */
  readonly hasTimeLabels: boolean;
  /** Returns the width of the value axis, given what its labels need. Panels share that width. */
  readonly fitAxis: (width: number) => number;
  /** Called with the time range that the user drags over, and whether Shift was held. */
  readonly onDrag: (fromMs: number, toMs: number, isShifted: boolean) => void;
}

interface Layer {
  readonly trace: Trace;
  /** Absent for the sum of the faint lines in a stacked chart. */
  readonly line: NamedLine | undefined;
  /** The CSS class that has the layer's colour. */
  readonly colourClass: string;
  readonly pen: Pen;
}

/** Maximum number of lines listed in the tooltip. */
const TOOLTIP_LINES_MAX = 11;
/** The distance in pixels within which the pointer highlights a line. */
const NEAR = 12;
/** The distance in pixels within which the pointer snaps to a peak. */
const SNAP = 3;
const PENS = {
  highlighted: { width: 1.5, alpha: 1, fill: 0.14, outline: 0.5 },
  faint: { width: 1, alpha: 0.3, fill: 0, outline: 0.2 },
  stacked: { width: 1.5, alpha: 1, fill: 0.35, outline: 0 },
  lifted: { width: 2.5, alpha: 1, fill: 0.1, outline: 0.8 },
};

export function colourClassOf({ listed }: ShownLines, line: NamedLine): string {
  return `colour-${listed.indexOf(line) % HIGHLIGHTED_MAX}`;
}

/** Returns the chart, which the caller must destroy. */
export function draw(drawing: Drawing): uPlot {
  const layers = layersOf(drawing);
  let [low, high] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
  for (const { trace } of layers) {
    for (const value of trace.lows) low = Math.min(low, value);
    for (const value of trace.highs) high = Math.max(high, value);
  }
  // The only series is invisible. Its two points set the ranges of the axes.
  return new uPlot(optionsOf(drawing, layers), [[...drawing.span], [low, high]], drawing.parent);
}

export function sizeOf({ clientWidth, clientHeight }: HTMLElement) {
  return { width: clientWidth, height: clientHeight };
}

/** Returns the layers in the order in which they are painted. */
function layersOf({ parent, shown, isStacked }: Drawing): readonly Layer[] {
  const grey = { colourClass: 'hint', colour: colourOf(parent, 'dim') };
  const styles = shown.highlighted.map((line) => {
    const colourClass = colourClassOf(shown, line);
    return { colourClass, colour: colourOf(parent, colourClass) };
  });
  const layer = (trace: Trace, line: Layer['line'], pen: keyof typeof PENS, style = grey) => {
    const { colourClass, colour } = style;
    // The bands of several lines overlap, and together they should stay as light as one.
    const fill = PENS[pen].fill / (isStacked ? 1 : shown.highlighted.length);
    return { trace, line, colourClass, pen: { ...PENS[pen], fill, colour } };
  };
  const { highlighted, faint } = shown;
  if (isStacked) {
    const traces = stacked([...highlighted.map((line) => [line]), faint]);
    return traces.map((trace, at) => layer(trace, highlighted[at], 'stacked', styles[at]));
  }
  return [
    ...faint.map((line) => layer(line, line, 'faint')),
    ...highlighted.map((line, at) => layer(line, line, 'highlighted', styles[at])),
  ];
}

function optionsOf(drawing: Drawing, layers: readonly Layer[]): uPlot.Options {
  const { parent, unit, hasTimeLabels } = drawing;
  const rule = { stroke: colourOf(parent, 'line'), width: 1 };
  const axis = {
    stroke: colourOf(parent, 'dim'),
    grid: rule,
    ticks: { ...rule, size: 4 },
    font: '12px system-ui, sans-serif',
  };
  return {
    ...sizeOf(parent),
    padding: [8, 16, 0, 0],
    tzDate: (seconds) => {
      const date = new Date(seconds * 1000);
      return zone.value === 'local'
        ? date
        : uPlot.tzDate(date, zone.value === 'utc' ? 'Etc/UTC' : zone.value);
    },
    legend: { show: false },
    cursor: { y: false, drag: { x: true, y: false, setScale: false }, points: { show: false } },
    axes: [
      {
        ...axis,
        size: hasTimeLabels ? 38 : 8,
        gap: 2,
        space: 80,
        values: (_, times) => (hasTimeLabels ? timeLabels(times) : []),
      },
      {
        ...axis,
        size: (_, labels) => drawing.fitAxis(labelsWidth(labels ?? [], axis.font)),
        space: (_, _axis, _min, _max, height) => Math.min(30, height / 4.5),
        values: (_, marks) => marks.map((mark) => valueText(mark, unit)),
      },
    ],
    series: [{}, { paths: () => null, points: { show: false } }],
    hooks: hooksOf(drawing, layers),
  };
}

/** Includes the tick and the gap beside a label. */
function labelsWidth(labels: readonly string[], font: string): number {
  const context = document.createElement('canvas').getContext('2d') as CanvasRenderingContext2D;
  context.font = font;
  return Math.ceil(Math.max(0, ...labels.map((label) => context.measureText(label).width))) + 12;
}

function hooksOf(drawing: Drawing, layers: readonly Layer[]): uPlot.Hooks.Arrays {
  // The line under the pointer has its own canvas, so that the others need not be painted again.
  const overlay = document.createElement('canvas');
  overlay.className = 'lifted';
  let isShifted = false;
  return {
    ready: [
      ({ over, ctx }) => {
        ctx.canvas.after(overlay);
        over.addEventListener('mousedown', ({ shiftKey }) => {
          isShifted = shiftKey;
        });
      },
    ],
    draw: [
      (chart) => {
        const surface = surfaceOf(chart, chart.ctx.canvas);
        for (const { trace, pen } of layers) paint(surface, trace, pen);
      },
    ],
    setSelect: [
      (chart) => {
        const { left, width } = chart.select;
        if (width < 4) return;
        const [from = 0, to = 0] = [left, left + width].map((x) => chart.posToVal(x, 'x') * 1000);
        drawing.onDrag(Math.floor(from), Math.ceil(to), isShifted);
      },
    ],
    setCursor: [
      (chart) => {
        const hits = hitsOf(chart, layers);
        const lifted = hits[0] && hits[0].distance <= NEAR ? hits[0] : undefined;
        // Setting the size also clears the canvas.
        overlay.width = lifted ? chart.ctx.canvas.width : 0;
        overlay.height = chart.ctx.canvas.height;
        if (lifted && layers.length > 1) {
          paint(surfaceOf(chart, overlay), lifted.trace, { ...lifted.pen, ...PENS.lifted });
        }
        showTip(chart, drawing, hits, lifted);
      },
    ],
  };
}

function surfaceOf(chart: uPlot, canvas: HTMLCanvasElement): Surface {
  return {
    context: canvas.getContext('2d') as CanvasRenderingContext2D,
    x: (time) => chart.valToPos(time, 'x', true),
    y: (value) => chart.valToPos(value, 'y', true),
    ratio: uPlot.pxRatio,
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

interface Hit extends Layer {
  readonly time: number;
  /** The vertical distance from the pointer in pixels. */
  readonly distance: number;
}

/** Returns the layers that have a point at the pointer's time, the nearest first. */
function hitsOf(chart: uPlot, layers: readonly Layer[]): readonly Hit[] {
  const { left = -1, top = -1 } = chart.cursor;
  if (left < 0) return [];
  const time = chart.posToVal(left, 'x');
  const slack = chart.posToVal(left + SNAP, 'x') - time;
  const hits = layers.flatMap((layer) => {
    const { times, values, lows, highs } = layer.trace;
    const nearest = pointAt(layer.trace, time, slack);
    if (nearest === undefined) return [];
    const distanceOf = (at: number) =>
      Math.min(...[values, lows, highs].map((of) => Math.abs(chart.valToPos(of[at]!, 'y') - top)));
    let best = nearest;
    for (const step of [-1, 1]) {
      for (let at = nearest + step; Math.abs(times[at]! - time) <= slack; at += step) {
        if (distanceOf(at) < distanceOf(best)) best = at;
      }
    }
    return [{ ...layer, time: times[best]!, distance: distanceOf(best) }];
  });
  return hits.sort((a, b) => a.distance - b.distance);
}

/**
 * Shows the values at the time of the nearest point. The line under the pointer comes first, then
 * the highlighted ones by descending value.
 */
function showTip(chart: uPlot, { tip, shown }: Drawing, hits: readonly Hit[], lifted?: Hit): void {
  const time = hits[0]?.time;
  tip.hidden = time === undefined;
  if (time === undefined) return;
  const entries = hits
    .flatMap((hit) => {
      const { line, colourClass } = hit;
      if (!line || (hit !== lifted && !shown.highlighted.includes(line))) return [];
      const at = pointAt(line, time, 0) ?? pointAt(line, hit.time, 0);
      return at === undefined ? [] : [{ line, colourClass, at, isFirst: Number(hit === lifted) }];
    })
    .sort((a, b) => b.isFirst - a.isFirst || b.line.values[b.at]! - a.line.values[a.at]!);
  const head = document.createElement('strong');
  head.textContent = dateTimeText(time * 1000).replace(/\.000$/, '');
  const rows = entries.slice(0, TOOLTIP_LINES_MAX).map(({ line, colourClass, at }) => {
    const [value, low, high] = [line.values, line.lows, line.highs].map((of) =>
      valueText(of[at]!, line.unit),
    );
    const row = document.createElement('div');
    row.className = `line-name ${colourClass}`;
    const number = document.createElement('b');
    number.textContent = value ?? '';
    row.append(line.label, ' ', number, low === high ? '' : ` (${low} to ${high})`);
    return row;
  });
  const more = hits.length - rows.length;
  tip.replaceChildren(head, ...rows, more > 0 ? `and ${countText(more)} more` : '');
  // The tooltip is fixed to the window, because it may be taller than its panel.
  const { left, top, width } = chart.over.getBoundingClientRect();
  const x = left + (chart.cursor.left ?? 0);
  const isRight = x > left + width / 2;
  tip.style.left = `${Math.max(0, isRight ? x - 16 - tip.offsetWidth : x + 16)}px`;
  tip.style.top = `${Math.max(0, Math.min(top, innerHeight - tip.offsetHeight - 8))}px`;
}
