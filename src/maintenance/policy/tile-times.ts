/** The spans of time by which the maintenance policy cuts and merges tiles. */
import { larger } from '../../base/numbers/arithmetic.ts';
import { floorMs } from '../../base/time/ms-ranges.ts';
import type { Retention } from '../../catalog/api.ts';
import type { TileObject } from '../../tiles/api.ts';

const HOUR = 3_600_000_000_000n;
export const DAY = 24n * HOUR;

export function nanosOf(ms: number): bigint {
  return BigInt(Math.ceil(ms)) * 1_000_000n;
}

/** Rounds a deadline up to the milliseconds by which queues are ordered. Undefined is never due. */
export function dueMsOf(nanos: bigint | undefined): number {
  return nanos === undefined ? Number.POSITIVE_INFINITY : floorMs(nanos + 999_999n);
}

/** Returns the newest time in the objects, or `other` if that is newer. */
export function newestOf(objects: readonly TileObject[], other: bigint): bigint {
  return objects.reduce((newest, { maxTime }) => larger(maxTime, newest), other);
}

/**
 * The maximum time span of a hot tile. It is an eighth of the memory retention, so that the store
 * holds little more than the retention, and at least an hour, because each tile has overhead.
 */
export function sliceOf(memoryHours: number): bigint {
  return larger((BigInt(memoryHours) * HOUR) / 8n, HOUR);
}

/** The maximum time span of a merged tile, so that newer rows do not delay the expiry of older ones. */
export function spanMax({ magneticDays }: Retention): bigint {
  return larger((BigInt(magneticDays) * DAY) / 16n, DAY);
}
