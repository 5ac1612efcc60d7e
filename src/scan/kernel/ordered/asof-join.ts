/**
 * Computes an ASOF JOIN, which pairs each left row with the right row that has the same join keys
 * and is nearest in time in one direction. scan/execute/by-series/batches.ts calls it.
 *
 * Each side is a batch (batch.ts): some partitions, each of which has all rows with the same join
 * keys in order of time. The nth partition of the left batch corresponds to the nth of the right
 * one. One merging pass over both therefore finds all matches, without hashing or sorting.
 */
import type { AsofJoin } from '../../../operators/api.ts';
import type { Batch } from './batch.ts';
import { findRowsFrom } from './batch-loops.ts';
import { NO_ROW } from './cells.ts';

/**
 * Returns the left rows with the columns of their matches. A row without a match is dropped, unless
 * `keepsUnmatched` (a LEFT JOIN) gives it NULL in the right columns.
 *
 * All four operators use one search, findRowsFrom(), which finds the first right row whose time is
 * at least `t + nanos`, where t is the left time. Times are whole nanoseconds, so "at least t + 1"
 * means "after t". The match is `step` rows before the row that is found:
 *
 *     condition       the match is the right row   nanos   the search finds   step
 *     left >= right   last at or before t          1       first after t      1: the row before it
 *     left >  right   last before t                0       first from t on    1: the row before it
 *     left <= right   first at or after t          0       first from t on    0: that row
 *     left <  right   first after t                1       first after t      0: that row
 *
 * With right times 10, 20, 30 and t = 20, the matches are 20, 10, 20 and 30, in this order.
 */
export function asofJoin(
  { operator, keepsUnmatched }: AsofJoin<unknown>,
  left: Batch,
  right: Batch,
): Batch {
  const nanos = operator === '>=' || operator === '<' ? 1n : 0n;
  const matches = findRowsFrom(left, nanos, right, left.space.arena.ints(left.rows));
  const step = operator === '>=' || operator === '>' ? 1 : 0;
  const kept = left.space.arena.ints(left.rows);
  let count = 0;
  for (let partition = 1, row = 0; partition < left.starts.length; partition++) {
    const [start, end] = [right.starts[partition - 1]!, right.starts[partition]!];
    for (const last = left.starts[partition]!; row < last; row++) {
      const match = matches[row]! - step;
      // A row number outside the right partition means that no right row meets the condition.
      const isMatched = match >= start && match < end;
      // `matches` is compacted in place, in step with `kept`. A dropped row's entry is overwritten.
      matches[count] = isMatched ? match : NO_ROW;
      if (isMatched || keepsUnmatched) kept[count++] = row;
    }
  }
  return left.only(kept.subarray(0, count)).extended(right.sourceAt(matches.subarray(0, count)));
}
