/**
 * Reports clock skew between this member and the others, in the log and on /ready. Gateways detect
 * it independently (cluster/member-choice.ts).
 */
import { CLOCK_POLL_MS } from '../../base/limits/cluster.ts';
import { isSkewed } from '../../cluster/api.ts';
import type { ServerDeps } from '../deps.ts';
import type { Rows } from '../storage/rows.ts';

/** Polls until the returned function is called. */
export function watchClock(
  { logger, readiness, platform }: Pick<ServerDeps, 'logger' | 'readiness' | 'platform'>,
  { clockAheadMs }: Pick<Rows, 'clockAheadMs'>,
): () => void {
  if (clockAheadMs === undefined) return () => {};
  let wasOff = false;
  let reported: string | undefined;
  readiness.require(() => reported);
  return platform.timers.every(CLOCK_POLL_MS, () => {
    const aheadMs = clockAheadMs();
    const problem = isSkewed(aheadMs) ? skewMessage(aheadMs) : undefined;
    // Require two consecutive polls: after a pause, a member may receive heartbeats late once.
    const isFound = problem !== undefined && wasOff;
    wasOff = problem !== undefined;
    if (isFound && reported === undefined) logger.warn({ aheadMs }, problem);
    if (!wasOff && reported !== undefined) logger.info('the clock is in sync again');
    reported = isFound ? problem : undefined;
  });
}

function skewMessage(aheadMs: number): string {
  const seconds = Math.round(Math.abs(aheadMs) / 1000);
  const where = aheadMs > 0 ? 'ahead of' : 'behind';
  return (
    `the clock of this machine is ${seconds} s ${where} those of most members; ` +
    'gateways send no requests here until it is corrected'
  );
}
