/**
 * Detects clock skew from the timestamps in heartbeats.
 *
 * There is no reference clock, so the majority defines the time: more than half of the clocks must
 * agree within CLOCK_OFF_MS_MAX. If only two clocks exist and they disagree, either may be right.
 */
import { CLOCK_OFF_MS_MAX } from '../base/limits/cluster.ts';

/**
 * Returns each clock's offset from the majority time (negative if behind), or an empty map if no
 * majority agrees. `times` must refer to the same instant; their epoch is arbitrary.
 */
export function clockDifferences(times: ReadonlyMap<string, number>): ReadonlyMap<string, number> {
  const sorted = [...times.values()].sort((a, b) => a - b);
  // Agreeing clocks are adjacent when sorted, so any majority includes the median.
  const middle = sorted[(sorted.length - 1) >> 1] ?? 0;
  const agreeing = sorted.filter((time) => !isSkewed(time - middle));
  if (2 * agreeing.length <= sorted.length) return new Map();
  return new Map([...times].map(([name, time]) => [name, time - middle]));
}

export function isSkewed(differenceMs: number): boolean {
  return Math.abs(differenceMs) > CLOCK_OFF_MS_MAX;
}
