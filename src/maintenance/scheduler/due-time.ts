/**
 * Converts nanoseconds to the milliseconds by which queues are ordered, so that nothing is early.
 */
import { floorDiv } from '../../base/numbers/arithmetic.ts';

/** Rounds up. What has no deadline is never due. */
export function dueMsOf(nanos: bigint | undefined): number {
  return nanos === undefined ? Number.POSITIVE_INFINITY : nowMsOf(nanos + 999_999n);
}

/** Rounds down. */
export function nowMsOf(nanos: bigint): number {
  return Number(floorDiv(nanos, 1_000_000n));
}
