/**
 * Backpressure before the memory store is full. Responses to writes are delayed, so that writers
 * slow down to the pace of sealing instead of getting ThrottlingException:
 *
 *   delay │                 ╱   in proportion to the size of the request, and to the square of
 *         │               ╱     the distance from the threshold
 *       0 └───────────────┬───┬─► memory in use
 *                        85 % 100 %
 *
 * The rows are already durable and visible during the delay.
 */
import {
  WRITE_DELAY_MEMORY_SHARE,
  WRITE_DELAY_MS_MAX,
  WRITE_DELAY_MS_PER_KIB,
} from '../base/limits/write.ts';
import type { MemoryUsage } from '../memory/api.ts';

/** The delay in whole milliseconds for a request of this size. */
export function writeDelayMs(
  { usedBytes, limitBytes }: Pick<MemoryUsage, 'usedBytes' | 'limitBytes'>,
  requestBytes: number,
): number {
  const excess = usedBytes / limitBytes - WRITE_DELAY_MEMORY_SHARE;
  if (!(excess > 0)) return 0;
  const pressure = Math.min(1, excess / (1 - WRITE_DELAY_MEMORY_SHARE));
  const fullMs = Math.min(WRITE_DELAY_MS_MAX, (requestBytes / 1024) * WRITE_DELAY_MS_PER_KIB);
  return Math.round(fullMs * pressure * pressure);
}
