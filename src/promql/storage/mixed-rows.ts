/**
 * Merges the rows that a downsampled view has of one series (base/rows/downsampling.ts) with the
 * raw samples and markers of the same bins. A table has such samples if only a part of a bin has
 * expired, or if history has been written again after it had expired.
 *
 * A view has up to two rows for a bin: its first sample, and its last. The last row is a *span* if
 * it also stands for samples in between, whose number is known but whose times are not. A raw
 * sample replaces any other row of the same time. For a span, it depends on the raw samples of its
 * bin:
 *
 *     the table has                                         kept
 *     samples at the times of both rows, and between them
 *       - as many as the view has counted                   the raw samples
 *       - more                                              the raw samples; inexact
 *     only later samples, because the earlier ones have     the span, or the raw samples if none
 *       expired, and the bin was never backfilled             within it is missing
 *     any other samples within the span                     both; inexact
 *
 * A view leaves out NaN and infinities, so a span within which the table has one is inexact too. In
 * an append-only table, a backfilled sample with the time of a row may be a second sample instead
 * of a copy, so that is inexact as well. `Samples.inexactSpans` collects all these times.
 */
import { overlaps } from '../../base/numbers/intervals.ts';
import type { Selection } from '../evaluate/steps.ts';
import { ABSENT, type Samples } from '../samples.ts';

/**
 * The third lane counts the samples that each row stands for. A raw sample or a marker has this
 * count until its bin has been merged.
 */
export const UNMERGED = 0;
const DROPPED = -1;

/**
 * Merges the bins that end before `untilMs`, up to which the series has been read completely.
 * Later rows stay as they are, and must be passed again.
 */
export function mergeRows(samples: Samples, selection: Selection, untilMs: number): void {
  const { times, lanes } = samples;
  const { binMs, backfilled = [] } = selection;
  const counts = lanes[2];
  if (counts === undefined || !binMs) return;
  const end = samples.after(Math.floor((untilMs - 1) / binMs) * binMs);
  if (!counts.subarray(0, end).includes(UNMERGED)) return;
  const isRawAt = (row: number, ms: number) =>
    row < end && times[row] === ms && counts[row] === UNMERGED;
  const isAppendOnly = samples.ranks.length > 0;
  let previousMs = -Infinity;
  for (let row = 0; row < end; row++) {
    if (counts[row]! <= UNMERGED) continue;
    const ms = times[row]!;
    // The reader may have dropped the bin's first row already, once no window needed it any more.
    const afterMs = Math.max(previousMs, Math.floor((ms - 1) / binMs) * binMs);
    const isBackfilled = overlaps(backfilled, [ms, ms + 1]);
    if (counts[row]! > 1) mergeSpan(samples, row, afterMs, isBackfilled);
    else if (isRawAt(row - 1, ms) || isRawAt(row + 1, ms)) counts[row] = DROPPED;
    if (isBackfilled && isAppendOnly && counts[row] === DROPPED)
      samples.inexactSpans.push([afterMs, ms]);
    previousMs = ms;
  }
  for (let row = 0; row < end; row++) if (counts[row] === UNMERGED) counts[row] = 1;
  const first = counts.subarray(0, end).indexOf(DROPPED);
  if (first >= 0) samples.keep(first, (row) => counts[row] !== DROPPED);
}

function mergeSpan(samples: Samples, span: number, afterMs: number, isBackfilled: boolean): void {
  const { times, values, lanes, count } = samples;
  const counts = lanes[2]!;
  const lastMs = times[span]!;
  let [from, until] = [span, span + 1];
  while (from > 0 && times[from - 1]! > afterMs) from--;
  while (until < count && times[until] === lastMs) until++;
  if (until - from === 1) return;
  const isNumber = (row: number) => values[row] !== ABSENT && Number.isFinite(values[row]);
  let [numbers, hasLast, hasNonFinite] = [0, false, false];
  for (let row = from; row < until; row++) {
    if (row === span || values[row] === ABSENT) continue;
    if (isNumber(row)) numbers++;
    else hasNonFinite = true;
    hasLast ||= times[row] === lastMs;
  }
  // Two rows have the time at which the span begins: that of the view, and a raw sample.
  const hasFirst = times[from - 2] === afterMs && times[from - 1] === afterMs;
  if (hasLast && (hasFirst || !isBackfilled) && numbers >= counts[span]!) {
    if (numbers > counts[span]!) samples.inexactSpans.push([afterMs, lastMs]);
    counts[span] = DROPPED;
    return;
  }
  const keepsBoth = numbers > 0 && (isBackfilled || !hasLast);
  if (keepsBoth || hasNonFinite) samples.inexactSpans.push([afterMs, lastMs]);
  for (let row = from; row < until; row++) {
    const isKept = row === span || (keepsBoth && isNumber(row) && times[row] !== lastMs);
    if (!isKept) counts[row] = DROPPED;
  }
}

/**
 * Removes the rows outside the times of the selection, which are read with the bins at its ends.
 * Returns whether the rest lacks samples of those times, because a span stands for them.
 */
export function clipRows(samples: Samples, { fromMs, toMs }: Selection): boolean {
  const { times, lanes, count, inexactSpans } = samples;
  const isWanted = (afterMs: number, lastMs: number) => afterMs < toMs && fromMs < lastMs;
  const lacksSamples =
    inexactSpans.some((span) => isWanted(...span)) ||
    lanes[2]
      ?.subarray(0, count)
      .some((n, row) => n > 1 && isWanted(times[row - 1] ?? -Infinity, times[row]!));
  if (times[0]! < fromMs || times[count - 1]! > toMs)
    samples.keep(0, (row) => fromMs <= times[row]! && times[row]! <= toMs);
  return lacksSamples === true;
}
