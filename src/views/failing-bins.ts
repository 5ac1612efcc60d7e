/**
 * Finds the bins of a materialized view whose query fails, by bisection, so that one bad value does
 * not keep the other bins from being stored.
 */

import { FAILING_BINS_MAX } from '../base/limits/views.ts';
import { overlaps, withoutAll } from '../base/numbers/intervals.ts';
import type { MsRange } from '../base/time/ms-ranges.ts';
import { binAt, binsAround, type ViewBins } from '../catalog/api.ts';

export class FailingBins {
  #bins: MsRange[] = [];
  /** Several bins that have failed together. */
  #suspects: MsRange | undefined;

  /** Returns the pending bins to try next, or undefined if all that are left have failed. */
  next(pending: readonly MsRange[], bins: ViewBins): MsRange | undefined {
    const [first] = withoutAll(pending, this.#bins);
    if (first === undefined || this.#bins.length >= FAILING_BINS_MAX) return undefined;
    if (this.#suspects === undefined || !overlaps([this.#suspects], first)) return first;
    const [from, until] = [first[0], Math.min(first[1], this.#suspects[1])];
    const middle = binAt((from + until) / 2, bins);
    return binsAround([from, Math.max(from + 1, middle)], bins);
  }

  /** Returns whether the range is a single bin. */
  add(failed: MsRange, bins: ViewBins): boolean {
    const isSingle = binAt(failed[1] - 1, bins) <= failed[0];
    if (isSingle) this.#bins.push(failed);
    this.#suspects = isSingle ? undefined : failed;
    return isSingle;
  }
}
