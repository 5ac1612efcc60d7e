/**
 * Tells operators when the clock of this member's machine is wrong, by the clocks of the others: in
 * the log and on /ready. Gateways find out by themselves (cluster/member-choice.ts).
 */
import { CLOCK_LOOK_MS } from '../base/limits/cluster.ts';
import { isOff } from '../cluster/api.ts';
import type { ServerDeps } from './deps.ts';
import type { Rows } from './rows.ts';

/** Looks until the returned function is called. */
export function watchClock(
  { logger, readiness, platform }: Pick<ServerDeps, 'logger' | 'readiness' | 'platform'>,
  { clockAheadMs }: Pick<Rows, 'clockAheadMs'>,
): () => void {
  if (clockAheadMs === undefined) return () => {};
  let wasOff = false;
  return platform.timers.every(CLOCK_LOOK_MS, () => {
    const aheadMs = clockAheadMs();
    const fault = isOff(aheadMs) ? faultOf(aheadMs) : undefined;
    // A member that has paused may hear the others late once.
    const isFound = fault !== undefined && wasOff;
    wasOff = fault !== undefined;
    if (isFound && readiness.fault === undefined) logger.warn({ aheadMs }, fault);
    if (!wasOff && readiness.fault !== undefined) logger.info('the clock is right again');
    readiness.fault = isFound ? fault : undefined;
  });
}

function faultOf(aheadMs: number): string {
  const seconds = Math.round(Math.abs(aheadMs) / 1000);
  const where = aheadMs > 0 ? 'ahead of' : 'behind';
  return (
    `the clock of this machine is ${seconds} s ${where} those of most members; ` +
    'gateways send no requests here until it is set right'
  );
}
