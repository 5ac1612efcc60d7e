/**
 * Interpolation of time series, computed over columns in time that is linear in the number of
 * points and times.
 *
 *   linear, spline   between the first and the last point; outside: a point with a NULL value
 *   spline           natural: no curvature at either end
 *
 * The last value before a time, and the value exactly at it, are picked by SQL from the positions
 * that fn_locf_positions and fn_match_positions find.
 */
import { assertDefined } from '../../base/assert.ts';
import {
  type ResultVector,
  type ScalarFunction,
  type VectorType,
  viewOf,
} from '../../engine/api.ts';
import { formatTimestamp } from './format-time.ts';
import {
  forEachRequested,
  isAt,
  nanosBetween,
  numbersOf,
  type Points,
  PointsReader,
  requestedTimes,
  type Times,
} from './series-points.ts';

export const NUMERIC_VALUES = ['double', 'bigint', 'integer'] as const;

export function seriesOf(value: VectorType): VectorType {
  return {
    list: {
      struct: [
        ['time', 'bigint'],
        ['value', value],
      ],
    },
  };
}

const TIMES: VectorType = { list: 'bigint' };

/**
 * Writes the value for the requested time `index` into `row` of `out`. `point` is the last point at
 * or before that time.
 */
type WriteValue = (index: number, point: number, out: ResultVector, row: number) => void;

/** A kind of interpolation: given the points and times of a row, it returns how to write a value. */
type Interpolation = (reader: PointsReader) => (points: Points, requested: Times) => WriteValue;

function interpolating(name: string, interpolation: Interpolation): readonly ScalarFunction[] {
  return NUMERIC_VALUES.map((value) => ({
    name,
    parameters: [seriesOf(value), TIMES],
    result: seriesOf('double'),
    nulls: 'propagate',
    run(args, rows, out) {
      const reader = new PointsReader(args[0]);
      const times = viewOf(args[1], 'list');
      const writerFor = interpolation(reader);
      for (let row = 0; row < rows; row++) {
        const points = reader.at(row);
        const requested = requestedTimes(times, row);
        const write = writerFor(points, requested);
        const offset = out.startList(row, requested.count);
        const timeColumn = assertDefined(out.child.fields[0], 'times');
        const valueColumn = assertDefined(out.child.fields[1], 'values');
        const { cells32 } = timeColumn;
        forEachRequested(points, requested, (index, point) => {
          cells32[2 * (offset + index)] = requested.low[index]!;
          cells32[2 * (offset + index) + 1] = requested.high[index]!;
          write(index, point, valueColumn, offset + index);
        });
      }
    },
  }));
}

const linear: Interpolation = (reader) => {
  const numbers = numbersOf(reader.values);
  return (points, requested) => (index, point, out, row) => {
    if (isAt(points, point, requested, index)) {
      out.doubles[row] = numbers[points.rows[point]!]!;
    } else if (point < 0 || point + 1 >= points.count) {
      out.setNull(row);
    } else {
      const value = numbers[points.rows[point]!]!;
      const rise = numbers[points.rows[point + 1]!]! - value;
      const run = nanosBetween(points, point, points, point + 1);
      out.doubles[row] = value + (rise * nanosBetween(points, point, requested, index)) / run;
    }
  };
};

const spline: Interpolation = (reader) => {
  const numbers = numbersOf(reader.values);
  let splined: Points | undefined;
  let curve = splineThrough(new Float64Array(0), new Float64Array(0));
  return (points, requested) => {
    if (points !== splined) {
      const x = new Float64Array(points.count);
      const y = new Float64Array(points.count);
      for (let at = 0; at < points.count; at++) {
        x[at] = nanosBetween(points, 0, points, at) / 1e9;
        y[at] = numbers[points.rows[at]!]!;
      }
      curve = splineThrough(x, y);
      splined = points;
    }
    return (index, point, out, row) => {
      if (isAt(points, point, requested, index)) {
        out.doubles[row] = curve.y[point]!;
      } else if (point < 0 || point + 1 >= points.count) {
        out.setNull(row);
      } else {
        out.doubles[row] = splineAt(curve, point, nanosBetween(points, 0, requested, index) / 1e9);
      }
    };
  };
};

/**
 * Finds positions in the list of points, counted from 1. Where there is no value, the position is
 * one past the end.
 */
function positions(name: string, isFound: (at: boolean) => boolean): ScalarFunction {
  return {
    name,
    parameters: ['any', TIMES],
    result: TIMES,
    nulls: 'propagate',
    run(args, rows, out) {
      const reader = new PointsReader(args[0]);
      const series = viewOf(args[0], 'list');
      const times = viewOf(args[1], 'list');
      for (let row = 0; row < rows; row++) {
        const points = reader.at(row);
        const requested = requestedTimes(times, row);
        const offset = out.startList(row, requested.count);
        const { bigints } = out.child;
        const nowhere = series.length(row) + 1;
        forEachRequested(points, requested, (index, point) => {
          const found = point >= 0 && isFound(isAt(points, point, requested, index));
          const position = found ? points.rows[point]! - series.offset(row) + 1 : nowhere;
          bigints[offset + index] = BigInt(position);
        });
      }
    },
  };
}

const timesDiffer: ScalarFunction = {
  name: 'fn_times_differ',
  parameters: ['any'],
  result: 'boolean',
  nulls: 'propagate',
  /** Fails if two points of a series, which is in ascending order, have the same time. */
  run(args, rows, out) {
    const series = viewOf(args[0], 'list');
    const { cells32, bigints } = viewOf(viewOf(series.child, 'struct').fields[0], 'bigint');
    for (let row = 0; row < rows; row++) {
      const start = series.offset(row);
      const end = start + series.length(row);
      for (let at = start + 1; at < end; at++) {
        if (cells32[2 * at] !== cells32[2 * at - 2]) continue;
        if (cells32[2 * at + 1] !== cells32[2 * at - 1]) continue;
        throw new Error(`create_time_series() has two values for ${formatTimestamp(bigints[at]!)}`);
      }
      out.bytes[row] = 1;
    }
  },
};

const sortedTimes: ScalarFunction = {
  name: 'fn_sorted_times',
  parameters: [TIMES],
  result: TIMES,
  nulls: 'propagate',
  /** Returns the times as fn_locf_positions takes them: ascending and without NULLs. */
  run(args, rows, out) {
    const times = viewOf(args[0], 'list');
    for (let row = 0; row < rows; row++) {
      const requested = requestedTimes(times, row);
      const offset = out.startList(row, requested.count);
      const { cells32 } = out.child;
      for (let index = 0; index < requested.count; index++) {
        cells32[2 * (offset + index)] = requested.low[index]!;
        cells32[2 * (offset + index) + 1] = requested.high[index]!;
      }
    }
  },
};

export const seriesFunctions: readonly ScalarFunction[] = [
  ...interpolating('fn_interpolate_linear', linear),
  ...interpolating('fn_interpolate_spline_cubic', spline),
  positions('fn_locf_positions', () => true),
  positions('fn_match_positions', (exact) => exact),
  sortedTimes,
  timesDiffer,
];

/**
 * A natural cubic spline through points of ascending x: the second derivatives at the points solve
 * a tridiagonal system and are zero at both ends. One point gives a constant, two points a line.
 */
export interface Spline {
  readonly x: Float64Array;
  readonly y: Float64Array;
  readonly curvature: Float64Array;
}

export function splineThrough(x: Float64Array, y: Float64Array): Spline {
  return { x, y, curvature: curvatures(x, y) };
}

/** The value at `at`, which lies between the points `low` and `low + 1`. */
export function splineAt({ x, y, curvature }: Spline, low: number, at: number): number {
  const [x0, y0] = [x[low]!, y[low]!];
  if (at === x0 || low + 1 >= x.length) return y0;
  const [x1, y1] = [x[low + 1]!, y[low + 1]!];
  if (at === x1) return y1;
  const width = x1 - x0;
  const a = (x1 - at) / width;
  const b = (at - x0) / width;
  const bend = (a ** 3 - a) * curvature[low]! + (b ** 3 - b) * curvature[low + 1]!;
  return a * y0 + b * y1 + (bend * width ** 2) / 6;
}

function curvatures(x: Float64Array, y: Float64Array): Float64Array {
  const n = x.length;
  const result = new Float64Array(n);
  const upper = new Float64Array(n);
  for (let i = 1; i < n - 1; i++) {
    const [before, here, after] = [x[i - 1]!, x[i]!, x[i + 1]!];
    const share = (here - before) / (after - before);
    const pivot = share * upper[i - 1]! + 2;
    upper[i] = (share - 1) / pivot;
    const slopeAfter = (y[i + 1]! - y[i]!) / (after - here);
    const slopeBefore = (y[i]! - y[i - 1]!) / (here - before);
    const bend = (6 * (slopeAfter - slopeBefore)) / (after - before);
    result[i] = (bend - share * result[i - 1]!) / pivot;
  }
  for (let i = n - 2; i >= 1; i--) result[i] = upper[i]! * result[i + 1]! + result[i]!;
  return result;
}
