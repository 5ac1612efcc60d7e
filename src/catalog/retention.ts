/** Converts a table's retention periods to the times at which its rows move and expire. */
import type { Retention } from './entries.ts';

const HOUR_NANOS = 3_600_000_000_000n;

/** Rows older than the returned time belong in the magnetic store. */
export function memoryHorizon({ memoryHours }: Retention, nowNanos: bigint): bigint {
  return nowNanos - BigInt(memoryHours) * HOUR_NANOS;
}

/** Rows older than the returned time have expired: readers skip them, and they may be deleted. */
export function retentionHorizon(retention: Retention, nowNanos: bigint): bigint {
  return memoryHorizon(retention, nowNanos) - BigInt(retention.magneticDays) * 24n * HOUR_NANOS;
}
