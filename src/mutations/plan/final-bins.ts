/**
 * Restricts DELETE and UPDATE of a materialized view to its final bins. The others would be
 * computed again, which would undo the change.
 */

import { validation } from '../../base/errors.ts';
import { overlaps, withoutAll } from '../../base/numbers/intervals.ts';
import { floorMs, msRangeOf } from '../../base/time/ms-ranges.ts';
import type { RowBounds } from '../../base/types.ts';
import { type AccountState, followingBins, type TableEntry } from '../../catalog/api.ts';
import { formatTimestamp } from '../../query/functions/api.ts';

/** Throws ValidationException, with the condition that works. */
export function requireFinalBins(
  state: AccountState,
  view: TableEntry,
  { fromTime, untilTime }: RowBounds,
  nowNanos: bigint,
): void {
  const { following, hasFinalBins } = followingBins(state, view, floorMs(nowNanos));
  if (!overlaps(following, msRangeOf(fromTime, untilTime - 1n))) return;
  const at = (ms: number) => `'${formatTimestamp(BigInt(ms) * 1_000_000n)}'`;
  const conditions = withoutAll([[-Infinity, Infinity]], following).map(
    ([from, until]) =>
      `${from === -Infinity ? '' : `AND time >= ${at(from)} `}AND time < ${at(until)}`,
  );
  const advice = hasFinalBins ? `: add ${conditions.join(', or ')}` : ', and it has none';
  throw validation(
    "A materialized view follows its source, so change the source's rows instead. Only bins whose " +
      `source rows have expired can be changed${advice}.`,
  );
}
