/**
 * Keeps the leaders of a log's lanes in different zones, and outside the owner's zone. Losing a
 * zone then affects either the owner or one lane's leader, and the log stays available.
 *
 * NATS servers are named after their zones. Old servers cannot transfer leadership to a chosen
 * replica, so a misplaced leader is made to step down repeatedly while a suitable replica exists.
 *
 * This check also detects that both streams were deleted, which a writer cannot distinguish from
 * having no leader.
 */
import { BackgroundTask } from '../../host/background-task.ts';
import type { Timers } from '../../host/timers.ts';
import type { StreamLane } from './jetstream-stream.ts';

const CHECK_MS = 5000;
/** Time allowed for a leader election and for the replicas to catch up. */
const SETTLE_MS = 1000;

export interface LeaderOptions {
  readonly lanes: readonly StreamLane[];
  /** Zone of the log's owner; undefined when it is in none. */
  readonly zone: string | undefined;
  readonly timers: Timers;
  /** A leader takes a lost server for ready at first, and stepping down for it stalls the lane. */
  readonly isZoneOut: () => boolean;
  /** Called when no stream of the log exists any more. */
  readonly onGone: () => void;
}

/** Checks the leaders at intervals until the returned function is called. */
export function keepLeadersApart(options: LeaderOptions): () => void {
  const task = new BackgroundTask({
    timers: options.timers,
    intervalMs: CHECK_MS,
    runsAtStart: true,
    run: async () => ((await moveLeaders(options)) ? SETTLE_MS : CHECK_MS),
    // If NATS is unavailable, the next check retries.
    onError: () => {},
  }).start();
  return () => void task.stop();
}

/** Returns whether a leader had to step down. */
async function moveLeaders({ lanes, zone, onGone, isZoneOut }: LeaderOptions): Promise<boolean> {
  const taken = new Set([zone]);
  for (const lane of lanes) {
    const { leader, ready } = await lane.servers();
    if (leader === undefined) {
      const exists = await Promise.all(lanes.map((one) => one.check()));
      if (!exists.includes(true)) onGone();
      return false;
    }
    if (taken.has(leader) && !isZoneOut() && ready.some((server) => !taken.has(server))) {
      await lane.changeLeader();
      return true;
    }
    taken.add(leader);
  }
  return false;
}
