/** Converts a table's retention periods to the times at which its rows move and expire. */
import type { Retention, TableEntry } from './entries.ts';

const HOUR_NANOS = 3_600_000_000_000n;

/** Rows older than the returned time belong in the magnetic store. */
export function memoryHorizon({ memoryHours }: Retention, nowNanos: bigint): bigint {
  return nowNanos - BigInt(memoryHours) * HOUR_NANOS;
}

/** Rows older than the returned time have expired: readers skip them, and they may be deleted. */
export function retentionHorizon(retention: Retention, nowNanos: bigint): bigint {
  return memoryHorizon(retention, nowNanos) - BigInt(retention.magneticDays) * 24n * HOUR_NANOS;
}

/**
 * How long expired rows may wait for the rest of their tile to expire. After that their objects are
 * rewritten without them, which happens to a row about eight times at most.
 */
export function expiryGraceNanos({ memoryHours, magneticDays }: Retention): bigint {
  return BigInt(Math.max(48, Math.ceil(memoryHours / 8) + 3 * magneticDays)) * HOUR_NANOS;
}

export function retentionHorizonMs(retention: Retention, nowMs: number): number {
  return Math.floor(nowMs) + Number(retentionHorizon(retention, 0n) / 1_000_000n);
}

export function isShorterRetention(retention: Retention, than: Retention): boolean {
  return retentionHorizon(retention, 0n) > retentionHorizon(than, 0n);
}

/** Whether the table's expired rows must stay, because its retention was shortened a short while ago. */
export function isExpiryPaused({ expiryResumesMs }: TableEntry, nowMs: number): boolean {
  return expiryResumesMs !== undefined && nowMs < expiryResumesMs;
}
