/** Joins each row with the nearest one in the same partition of another batch, by merging. */
import type { AsofJoin } from '../../../operators/api.ts';
import type { Batch } from './batch.ts';
import { findRowsFrom } from './batch-loops.ts';
import { NO_ROW } from './cells.ts';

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
      const isMatched = match >= start && match < end;
      matches[count] = isMatched ? match : NO_ROW;
      if (isMatched || keepsUnmatched) kept[count++] = row;
    }
  }
  return left.only(kept.subarray(0, count)).extended(right.sourceAt(matches.subarray(0, count)));
}
