/** The geometry of a chart's lines: where they have gaps, how they are downsampled and stacked. */

/** A half-open range of point indexes. */
export type Segment = readonly [from: number, until: number];

export interface Trace {
  /** Unix times in seconds, in ascending order. */
  readonly times: readonly number[];
  readonly values: readonly number[];
  /** The bounds of the band around each value. Without a band, both are `values` itself. */
  readonly lows: readonly number[];
  readonly highs: readonly number[];
  /** The runs of connected points. There is a gap between each two. */
  readonly segments: readonly Segment[];
}

/** The number of intervals on each side from which the sampling rate at a point is estimated. */
const WINDOW = 24;
const WINDOW_MIN = 4;
/** With regular sampling, one missing sample is bridged and two are a gap. */
const GAP_INTERVALS = 2.5;
/** Irregular sampling raises the threshold by this multiple of the interquartile range. */
const GAP_SPREADS = 5;

/**
 * Splits a line at each interval that is much longer than the intervals both before and after it.
 * Only the line's own timestamps count, so its sampling rate may differ from others and may change.
 */
export function segmentsOf(times: readonly number[]): readonly Segment[] {
  const steps = Float64Array.from(times.slice(1), (time, at) => time - times[at]!);
  const segments: Segment[] = [];
  let from = 0;
  for (let at = 0; at < steps.length; at++) {
    if (!isGap(steps, at)) continue;
    segments.push([from, at + 1]);
    from = at + 1;
  }
  return times.length === 0 ? [] : [...segments, [from, times.length]];
}

function isGap(steps: Float64Array, at: number): boolean {
  const step = steps[at]!;
  const [from, until] = [Math.max(0, at - WINDOW), Math.min(steps.length, at + 1 + WINDOW)];
  const [hasBefore, hasAfter] = [at - from >= WINDOW_MIN, until - at > WINDOW_MIN];
  if (!hasBefore && !hasAfter) {
    const others = steps.filter((_, each) => each !== at);
    return others.length > 1 && exceeds(step, others, 0, others.length);
  }
  return (
    (!hasBefore || exceeds(step, steps, from, at)) &&
    (!hasAfter || exceeds(step, steps, at + 1, until))
  );
}

/** Whether `step` is an outlier among the given range of `steps`. */
function exceeds(step: number, steps: Float64Array, from: number, until: number): boolean {
  const count = until - from;
  const upperAt = Math.round((count - 1) * 0.75);
  // Most intervals are ruled out here, which saves the sort.
  let similar = 0;
  for (let at = from; at < until; at++) {
    if (steps[at]! * GAP_INTERVALS >= step && ++similar >= count - upperAt) return false;
  }
  const sorted = steps.slice(from, until).sort();
  const [lower, upper] = [sorted[count - 1 - upperAt]!, sorted[upperAt]!];
  return step > GAP_INTERVALS * upper + GAP_SPREADS * (upper - lower);
}

/**
 * Returns the indexes of the first, lowest, highest and last point in each bucket of time. With one
 * bucket per pixel, these points draw the same picture as all of them (the M4 algorithm).
 */
export function downsampled(
  times: readonly number[],
  values: readonly number[],
  [from, until]: Segment,
  bucketSeconds: number,
): readonly number[] {
  const kept: number[] = [];
  for (let first = from, next = from; first < until; first = next) {
    const end = times[first]! + bucketSeconds;
    let [low, high] = [first, first];
    for (next = first + 1; next < until && times[next]! < end; next++) {
      if (values[next]! < values[low]!) low = next;
      if (values[next]! > values[high]!) high = next;
    }
    for (const at of [first, Math.min(low, high), Math.max(low, high), next - 1]) {
      if (at !== kept.at(-1)) kept.push(at);
    }
  }
  return kept;
}

/** Returns the index of the first time that is not before `time`, or the length. */
function lowerBound(times: ArrayLike<number>, time: number): number {
  let [low, high] = [0, times.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (times[middle]! < time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Returns the index of the point nearest to `time`. In a gap or beyond the ends of the line, returns
 * undefined unless a point is within `slack` seconds.
 */
export function pointAt({ times, segments }: Trace, time: number, slack: number) {
  const next = lowerBound(times, time);
  const distance = (at: number) => Math.abs((times[at] ?? Number.POSITIVE_INFINITY) - time);
  const nearest = distance(next - 1) < distance(next) ? next - 1 : next;
  const isConnected = segments.some(([from, until]) => from < next && next < until);
  return isConnected || distance(nearest) <= slack ? nearest : undefined;
}

/**
 * Stacks layers, each of which is the sum of some lines. A layer's band reaches down to the layers
 * below it. A line counts with its latest value between its points, and not at all in its gaps.
 */
export function stacked(layers: readonly (readonly Trace[])[]): readonly Trace[] {
  const all = Float64Array.from(new Set(layers.flat().flatMap(({ times }) => times))).sort();
  const below = new Float64Array(all.length);
  return layers.map((lines) => {
    const { changes, starts, ends } = changesOf(lines, all);
    const [times, values, bases]: [number[], number[], number[]] = [[], [], []];
    const segments: Segment[] = [];
    let [sum, open] = [0, 0];
    for (const [at, time] of all.entries()) {
      sum += changes[at]!;
      open += starts[at]!;
      if (open === 0) continue;
      times.push(time);
      bases.push(below[at]!);
      below[at]! += sum;
      values.push(below[at]!);
      open -= ends[at]!;
      if (open === 0) segments.push([segments.at(-1)?.[1] ?? 0, times.length]);
    }
    const bound = (pick: typeof Math.min) => values.map((value, at) => pick(value, bases[at]!));
    return { times, values, lows: bound(Math.min), highs: bound(Math.max), segments };
  });
}

/** For each of `all` times: the change of the lines' sum, and how many segments start and end. */
function changesOf(lines: readonly Trace[], all: Float64Array) {
  const changes = new Float64Array(all.length + 1);
  const [starts, ends] = [new Uint32Array(all.length), new Uint32Array(all.length)];
  for (const { times, values, segments } of lines) {
    for (const [from, until] of segments) {
      let [at, latest] = [lowerBound(all, times[from]!), 0];
      starts[at]! += 1;
      for (let point = from; point < until; point++) {
        at = lowerBound(all, times[point]!);
        changes[at]! += values[point]! - latest;
        latest = values[point]!;
      }
      ends[at]! += 1;
      changes[at + 1]! -= latest;
    }
  }
  return { changes, starts, ends };
}
