/** Rate-limits a log message that many requests can trigger. */
import type { Clock } from './clock.ts';

const PERIOD_MS = 60_000;

/** Returns a function that calls `report` at most once a minute, and drops other calls. */
export function seldom<T extends readonly unknown[]>(
  clock: Clock,
  report: (...args: T) => void,
): (...args: T) => void {
  let untilMs = Number.NEGATIVE_INFINITY;
  return (...args) => {
    const nowMs = clock.elapsedMs();
    if (nowMs < untilMs) return;
    untilMs = nowMs + PERIOD_MS;
    report(...args);
  };
}
