/**
 * Restricts DELETE and UPDATE of a materialized view to its final bins. The others would be
 * computed again, which would undo the change.
 */

import { validation } from '../../base/errors.ts';
import { overlaps, without, withoutAll } from '../../base/numbers/intervals.ts';
import { EARLIEST_MS, floorMs, type MsRange, msRangeOf } from '../../base/time/ms-ranges.ts';
import type { RowBounds } from '../../base/types.ts';
import {
  type AccountState,
  binsAround,
  finalBins,
  isMaterialized,
  liveBins,
  longestBinMs,
  pendingBins,
  retentionHorizonMs,
  sealedSpans,
  storedRetention,
  type TableEntry,
} from '../../catalog/api.ts';
import { formatTimestamp } from '../../query/functions/api.ts';

/** Throws ValidationException, with the condition that works. */
export function requireFinalBins(
  state: AccountState,
  view: TableEntry,
  { fromTime, untilTime }: RowBounds,
  nowNanos: bigint,
): void {
  const source = view.materialization && state.tables.get(view.materialization.source);
  if (!isMaterialized(view) || source === undefined) return;
  const { materialization } = view;
  const { finalBeforeMs } = materialization;
  // The oldest tile begins long before any time at which it accepts rows.
  const writableMs = retentionHorizonMs(storedRetention(state, source), floorMs(nowNanos));
  const used: readonly MsRange[] = [
    [finalBeforeMs, Infinity],
    ...pendingBins(materialization),
    ...without(liveBins(state, view), [-Infinity, writableMs]),
    ...sealedSpans(state, source.id, [-Infinity, finalBeforeMs]).map(({ range }) => range),
  ];
  const following = withoutAll(
    used.map((range) => binsAround(range, materialization)),
    finalBins(materialization),
  );
  if (!overlaps(following, msRangeOf(fromTime, untilTime - 1n))) return;
  const at = (ms: number) => `'${formatTimestamp(BigInt(ms) * 1_000_000n)}'`;
  const conditions = withoutAll([[-Infinity, Infinity]], following).map(
    ([from, until]) =>
      `${from === -Infinity ? '' : `AND time >= ${at(from)} `}AND time < ${at(until)}`,
  );
  const hasFinalBins = finalBeforeMs > EARLIEST_MS + longestBinMs(materialization);
  const advice = hasFinalBins ? `: add ${conditions.join(', or ')}` : ', and it has none';
  throw validation(
    "A materialized view follows its source, so change the source's rows instead. Only bins whose " +
      `source rows have expired can be changed${advice}.`,
  );
}
