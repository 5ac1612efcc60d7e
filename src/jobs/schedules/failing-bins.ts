/**
 * Finds the bins of a materialized view whose query fails, by bisection, so that one bad value does
 * not keep the other bins from being stored.
 */
import { FAILING_BINS_MAX } from '../../base/limits/views.ts';
import { type MsRange, overlaps, withoutAll } from '../../base/ms-ranges.ts';

export class FailingBins {
  #bins: MsRange[] = [];
  /** Several bins that have failed together. */
  #suspects: MsRange | undefined;

  /** Returns the pending bins to try next, or undefined if all that are left have failed. */
  next(pending: readonly MsRange[], binMs: number): MsRange | undefined {
    const [first] = withoutAll(pending, this.#bins);
    if (first === undefined || this.#bins.length >= FAILING_BINS_MAX) return undefined;
    if (this.#suspects === undefined || !overlaps([this.#suspects], first)) return first;
    const count = (Math.min(first[1], this.#suspects[1]) - first[0]) / binMs;
    return [first[0], first[0] + Math.ceil(count / 2) * binMs];
  }

  /** Returns whether the range is a single bin. */
  add(failed: MsRange, binMs: number): boolean {
    const isSingle = failed[1] - failed[0] === binMs;
    if (isSingle) this.#bins.push(failed);
    this.#suspects = isSingle ? undefined : failed;
    return isSingle;
  }
}
