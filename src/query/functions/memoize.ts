/**
 * Evaluates a function of a string once per distinct value of a vector. Dimensions and many string
 * measures repeat a few values, and parsing one costs far more than looking it up.
 */
import {
  perRow,
  type RowFunction,
  type ScalarFunction,
  type VectorValue,
} from '../../engine/api.ts';

/** The cache is abandoned for a vector once its misses exceed its hits by this number. */
const EXCESS_MISSES_MAX = 256;

/** Like `perRow`. The function must be deterministic and must not modify a result later. */
export function perDistinctRow(fn: RowFunction<readonly VectorValue[]>): ScalarFunction {
  const isScalar = fn.parameters.every((type) => type === 'varchar' || type === 'bigint');
  if (fn.parameters[0] !== 'varchar' || !isScalar) return perRow(fn);
  /** The results by first argument, for the other arguments in `cachedArgs`. */
  const results = new Map<VectorValue | undefined, VectorValue>();
  let cachedArgs: readonly VectorValue[] = [];
  let excessMisses = 0;
  const apply = (...args: readonly VectorValue[]): VectorValue => {
    if (excessMisses > EXCESS_MISSES_MAX) return fn.apply(...args);
    for (let k = 1; k < args.length; k++) {
      if (args[k] === cachedArgs[k]) continue;
      if (results.size > 0) results.clear();
      cachedArgs = args;
    }
    let result = results.get(args[0]);
    excessMisses += result === undefined ? 1 : -1;
    if (result === undefined) {
      result = fn.apply(...args);
      results.set(args[0], result);
    }
    return result;
  };
  const vectorized = perRow({ ...fn, apply });
  return {
    ...vectorized,
    run(views, rows, out) {
      try {
        vectorized.run(views, rows, out);
      } finally {
        results.clear();
        cachedArgs = [];
        excessMisses = 0;
      }
    },
  };
}
