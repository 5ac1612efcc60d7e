/** Paints traces on a canvas, downsampled to its pixels and interrupted at their gaps. */
import { downsampled, type Segment, type Trace } from './trace.ts';

/** Maps times and values to the pixels of a canvas. */
export interface Surface {
  readonly context: CanvasRenderingContext2D;
  readonly x: (time: number) => number;
  readonly y: (value: number) => number;
  /** Canvas pixels per CSS pixel. */
  readonly ratio: number;
}

export interface Pen {
  readonly colour: string;
  /** In CSS pixels. */
  readonly width: number;
  readonly alpha: number;
  /** The opacity of the band's area, and of its outline. */
  readonly fill: number;
  readonly outline: number;
}

export function paint(surface: Surface, trace: Trace, pen: Pen): void {
  const { context, ratio, x, y } = surface;
  const { times, values, lows, highs, segments } = trace;
  const pixelSeconds = 1 / (x((times[0] ?? 0) + 1) - x(times[0] ?? 0));
  const [line, band, dots] = [new Path2D(), new Path2D(), new Path2D()];
  const follow = (path: Path2D, of: readonly number[], segment: Segment, isBackwards = false) => {
    const points = downsampled(times, of, segment, pixelSeconds);
    if (!isBackwards) path.moveTo(x(times[segment[0]]!), y(of[segment[0]]!));
    for (const at of isBackwards ? points.toReversed() : points) {
      path.lineTo(x(times[at]!), y(of[at]!));
    }
  };
  for (const segment of segments) {
    follow(line, values, segment);
    if (lows !== highs) {
      follow(band, highs, segment);
      follow(band, lows, segment, true);
    }
    // A segment that is shorter than a pixel would be invisible as a line.
    const [first, last] = [times[segment[0]]!, times[segment[1] - 1]!];
    if (last - first >= pixelSeconds) continue;
    const [left, top] = [x(first), y(values[segment[0]]!)];
    dots.moveTo(left, top);
    dots.arc(left, top, (pen.width + 0.5) * ratio, 0, 2 * Math.PI);
  }
  context.save();
  Object.assign(context, { strokeStyle: pen.colour, fillStyle: pen.colour, lineJoin: 'round' });
  context.globalAlpha = pen.fill;
  if (pen.fill > 0) context.fill(band);
  context.globalAlpha = pen.outline;
  context.lineWidth = ratio;
  context.stroke(band);
  context.globalAlpha = pen.alpha;
  context.lineWidth = pen.width * ratio;
  context.stroke(line);
  context.fill(dots);
  context.restore();
}
