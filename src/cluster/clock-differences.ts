/**
 * Finds out whose clock is wrong, by the times that processes tell in their heartbeats.
 *
 * Nobody knows the right time, so it is that of the majority: more than half of the clocks, which
 * differ from each other by less than CLOCK_OFF_MS_MAX. Of two that differ either may be right.
 */
import { CLOCK_OFF_MS_MAX } from '../base/limits/cluster.ts';

/**
 * Returns what each clock is ahead of the majority's time, negative for one that is behind. The map
 * is empty when no majority agrees. `times` are of one moment, from any start.
 */
export function clockDifferences(times: ReadonlyMap<string, number>): ReadonlyMap<string, number> {
  const sorted = [...times.values()].sort((a, b) => a - b);
  // Clocks that agree are neighbours, so a majority of them includes the middle.
  const middle = sorted[(sorted.length - 1) >> 1] ?? 0;
  const agreeing = sorted.filter((time) => !isOff(time - middle));
  if (2 * agreeing.length <= sorted.length) return new Map();
  return new Map([...times].map(([name, time]) => [name, time - middle]));
}

export function isOff(differenceMs: number): boolean {
  return Math.abs(differenceMs) > CLOCK_OFF_MS_MAX;
}
