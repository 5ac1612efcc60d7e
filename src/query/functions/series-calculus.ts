/**
 * Derivatives, integrals and correlations of time series, computed over columns. The time is linear
 * in the number of points, except for sorting the ranks of Spearman's correlation.
 */
import { assertDefined } from '../../base/assert.ts';
import {
  type ResultVector,
  type ScalarFunction,
  type VectorView,
  viewOf,
} from '../../engine/api.ts';
import { NUMERIC_VALUES, seriesOf } from './series-functions.ts';
import { nanosBetween, numbersOf, type Points, PointsReader } from './series-points.ts';

type Numbers = ReturnType<typeof numbersOf>;

function intervalOf(interval: bigint | undefined): number {
  if (interval === undefined || interval <= 0n) throw new Error('interval must be positive');
  return Number(interval);
}

/** Whether no argument is NULL in the row. The cells of a NULL hold no meaningful values. */
function isWhole(args: readonly VectorView[], row: number): boolean {
  return args.every((view) => view.allValid || !view.isNull(row));
}

function derivative(args: readonly VectorView[], rows: number, out: ResultVector, least?: number) {
  const reader = new PointsReader(args[0]);
  const numbers = numbersOf(reader.values);
  const intervals = viewOf(args[1], 'bigint');
  for (let row = 0; row < rows; row++) {
    if (!isWhole(args, row)) continue;
    const interval = intervalOf(intervals.bigints[row]);
    const points = reader.at(row);
    const slopes = new Float64Array(Math.max(points.count - 1, 0));
    const kept = new Int32Array(slopes.length);
    let count = 0;
    for (let at = 1; at < points.count; at++) {
      const change = numbers[points.rows[at]!]! - numbers[points.rows[at - 1]!]!;
      const slope = change / (nanosBetween(points, at - 1, points, at) / interval);
      if (least !== undefined && !(slope >= least)) continue;
      slopes[count] = slope;
      kept[count++] = at;
    }
    const offset = out.startList(row, count);
    const { cells32 } = assertDefined(out.child.fields[0], 'times');
    const { doubles } = assertDefined(out.child.fields[1], 'values');
    for (let index = 0; index < count; index++) {
      cells32[2 * (offset + index)] = points.low[kept[index]!]!;
      cells32[2 * (offset + index) + 1] = points.high[kept[index]!]!;
      doubles[offset + index] = slopes[index]!;
    }
  }
}

function integral(args: readonly VectorView[], rows: number, out: ResultVector): void {
  const reader = new PointsReader(args[0]);
  const numbers = numbersOf(reader.values);
  const intervals = viewOf(args[1], 'bigint');
  for (let row = 0; row < rows; row++) {
    if (!isWhole(args, row)) continue;
    const interval = intervalOf(intervals.bigints[row]);
    const points = reader.at(row);
    let total = 0;
    for (let at = 1; at < points.count; at++) {
      const sum = numbers[points.rows[at]!]! + numbers[points.rows[at - 1]!]!;
      total += (sum / 2) * (nanosBetween(points, at - 1, points, at) / interval);
    }
    out.doubles[row] = total;
  }
}

function haveSameTimes(a: Points, b: Points): boolean {
  if (a.count !== b.count) return false;
  for (let at = 0; at < a.count; at++) {
    if (a.low[at] !== b.low[at] || a.high[at] !== b.high[at]) return false;
  }
  return true;
}

function valuesOf(points: Points, numbers: Numbers): Float64Array {
  const values = new Float64Array(points.count);
  for (let at = 0; at < points.count; at++) values[at] = numbers[points.rows[at]!]!;
  return values;
}

/** Pearson's correlation of paired values, which is NaN if one side does not vary. */
function pearson(x: Float64Array, y: Float64Array): number {
  let [meanX, meanY, varianceX, varianceY, covariance] = [0, 0, 0, 0, 0];
  for (let at = 0; at < x.length; at++) {
    const [a, b] = [x[at]!, y[at]!];
    const n = at + 1;
    const [deltaX, deltaY] = [a - meanX, b - meanY];
    meanX += deltaX / n;
    meanY += deltaY / n;
    varianceX += deltaX * (a - meanX);
    varianceY += deltaY * (b - meanY);
    covariance += deltaX * (b - meanY);
  }
  return covariance / Math.sqrt(varianceX * varianceY);
}

function spearman(x: Float64Array, y: Float64Array): number {
  return pearson(averageRanks(x), averageRanks(y));
}

/** The ranks of the values, from 1. Equal values share the mean of their ranks. */
function averageRanks(values: Float64Array): Float64Array {
  const order = new Int32Array(values.length).map((_, at) => at);
  order.sort((a, b) => values[a]! - values[b]!);
  const ranks = new Float64Array(values.length);
  for (let from = 0; from < order.length;) {
    let until = from + 1;
    const value = values[order[from]!];
    while (until < order.length && values[order[until]!] === value) until++;
    for (let at = from; at < until; at++) ranks[order[at]!] = (from + 1 + until) / 2;
    from = until;
  }
  return ranks;
}

function correlation(
  name: string,
  correlate: (x: Float64Array, y: Float64Array) => number,
): ScalarFunction {
  return {
    name,
    parameters: [seriesOf('double'), seriesOf('double')],
    result: 'double',
    nulls: 'propagate',
    run(args, rows, out) {
      const [left, right] = [new PointsReader(args[0]), new PointsReader(args[1])];
      const [x, y] = [numbersOf(left.values), numbersOf(right.values)];
      for (let row = 0; row < rows; row++) {
        if (!isWhole(args, row)) continue;
        const [a, b] = [left.at(row), right.at(row)];
        if (!haveSameTimes(a, b)) throw new Error('Time series must have the same timestamps');
        out.doubles[row] = correlate(valuesOf(a, x), valuesOf(b, y));
      }
    },
  };
}

export const seriesCalculusFunctions: readonly ScalarFunction[] = [
  ...NUMERIC_VALUES.flatMap((value): readonly ScalarFunction[] => {
    const shared = { parameters: [seriesOf(value), 'bigint'], nulls: 'propagate' } as const;
    return [
      {
        ...shared,
        name: 'fn_derivative_linear',
        result: seriesOf('double'),
        run: (args, rows, out) => derivative(args, rows, out),
      },
      {
        ...shared,
        name: 'fn_non_negative_derivative_linear',
        result: seriesOf('double'),
        run: (args, rows, out) => derivative(args, rows, out, 0),
      },
      { ...shared, name: 'fn_integral_trapezoidal', result: 'double', run: integral },
    ];
  }),
  correlation('fn_correlate_pearson', pearson),
  correlation('fn_correlate_spearman', spearman),
];
