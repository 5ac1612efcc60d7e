/**
 * Half-open time ranges in milliseconds. base/numbers/intervals.ts has the operations on their
 * sets.
 */
import type { Interval } from '../numbers/intervals.ts';

export type MsRange = Interval;

/** A time in 1681: before every row, and still a valid timestamp when it is rounded to a bin. */
export const EARLIEST_MS = -9.1e12;

/** Returns the smallest range that contains these times, which are in nanoseconds. */
export function msRangeOf(first: bigint, last: bigint): MsRange {
  return [floorMs(first), floorMs(last) + 1];
}

export function floorMs(nanos: bigint): number {
  const rest = ((nanos % 1_000_000n) + 1_000_000n) % 1_000_000n;
  return Number((nanos - rest) / 1_000_000n);
}

/** Widens a range to whole bins, which are aligned to the epoch. */
export function wholeBins([from, until]: MsRange, binMs: number): MsRange {
  return [Math.floor(from / binMs) * binMs, Math.ceil(until / binMs) * binMs];
}
