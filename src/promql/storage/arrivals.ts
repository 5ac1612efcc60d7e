/**
 * Orders the samples that a series of an append-only table has within one millisecond: by their
 * exact times, and then by their order of arrival. Each such sample has a rank of two numbers:
 *
 *     major   its nanoseconds within the millisecond × 2³¹ + the high half of its arrival
 *     minor   the low half of its arrival
 */
import { ARRIVAL_COLUMN_ID } from '../../base/hidden-columns.ts';
import type { Samples } from '../samples.ts';
import { nanosWithinMs } from './milliseconds.ts';

export const ARRIVAL = { kind: 'measure', columnId: ARRIVAL_COLUMN_ID, type: 'timestamp' } as const;

/** The halves of some rows' arrivals. `cellOf` returns -1 for a row that has none. */
export interface Arrivals {
  readonly halves: Int32Array;
  cellOf(row: number): number;
}

/** Writes the ranks of a range of rows after the `count` that the samples have, if they need any. */
export function copyRanks(
  times: Int32Array,
  arrivals: Arrivals | undefined,
  [from, until]: readonly [number, number],
  { ranks: [major, minor], count }: Samples,
): void {
  if (major === undefined || minor === undefined) return;
  for (let row = from, at = count; row < until; row++, at++) {
    const cell = arrivals?.cellOf(row) ?? -1;
    const high = cell < 0 ? 0 : arrivals!.halves[2 * cell + 1]!;
    major[at] = nanosWithinMs(times, row) * 2 ** 31 + high;
    minor[at] = cell < 0 ? 0 : arrivals!.halves[2 * cell]! >>> 0;
  }
}
