/**
 * Percentiles of weighted values, which arrive in ascending order. The percentile p is the first
 * value whose cumulative weight exceeds p times the total. The result is exact, so a requested
 * accuracy is only validated.
 */
import { assertDefined } from '../../base/assert.ts';
import {
  type ResultVector,
  type ScalarFunction,
  type VectorType,
  type VectorView,
  viewOf,
} from '../../engine/api.ts';
import { numbersOf } from './series-points.ts';

type Value = 'double' | 'bigint';

function weightedValues(value: Value): VectorType {
  return {
    list: {
      struct: [
        ['v', value],
        ['w', 'bigint'],
      ],
    },
  };
}

/** The running totals of the weights of a row. */
function cumulated(weights: { readonly [row: number]: number }, from: number, count: number) {
  const totals = new Float64Array(count);
  let total = 0;
  for (let at = 0; at < count; at++) {
    const weight = weights[from + at] ?? 0;
    if (weight <= 0) throw new Error('percentile weight must be > 0');
    total += weight;
    totals[at] = total;
  }
  return totals;
}

/** The index of the value that is the percentile p. */
function rankOf(p: number, totals: Float64Array): number {
  if (!(p >= 0 && p <= 1)) throw new Error('Percentile must be between 0 and 1');
  const requested = p * assertDefined(totals.at(-1), 'the total');
  let [low, high] = [0, totals.length - 1];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (totals[middle]! > requested) high = middle;
    else low = middle + 1;
  }
  return low;
}

function copy(values: VectorView, from: number, out: ResultVector, to: number): void {
  if (values.kind === 'double') out.doubles[to] = values.doubles[from]!;
  else out.bigints[to] = viewOf(values, 'bigint').bigints[from]!;
}

export const percentileFunctions = (['double', 'bigint'] as const).map(
  (value): ScalarFunction => ({
    name: 'fn_weighted_percentile',
    parameters: [weightedValues(value), { list: 'double' }, 'double'],
    result: { list: value },
    nulls: 'propagate',
    run(args, rows, out) {
      const [list, requested] = [viewOf(args[0], 'list'), viewOf(args[1], 'list')];
      const { fields } = viewOf(list.child, 'struct');
      const values = assertDefined(fields[0], 'values');
      const weights = numbersOf(assertDefined(fields[1], 'weights'));
      const { doubles: percentiles } = viewOf(requested.child, 'double');
      const { doubles: accuracies } = viewOf(args[2], 'double');
      for (let row = 0; row < rows; row++) {
        if (list.length(row) === 0 || args.some((view) => view.isNull(row))) {
          out.setNull(row);
          continue;
        }
        if (!(accuracies[row]! > 0 && accuracies[row]! < 1)) {
          throw new Error('Percentile accuracy must be strictly between 0 and 1');
        }
        const from = list.offset(row);
        const totals = cumulated(weights, from, list.length(row));
        const offset = out.startList(row, requested.length(row));
        for (let at = 0; at < requested.length(row); at++) {
          const rank = rankOf(percentiles[requested.offset(row) + at]!, totals);
          copy(values, from + rank, out.child, offset + at);
        }
      }
    },
  }),
);
