/**
 * Keeps the leaders of a log's lanes in different zones, and outside the owner's zone. Losing a
 * zone then affects either the owner or one lane's leader, and the log stays available.
 *
 * NATS servers are named after their zones. A misplaced leader hands over to a suitable replica.
 * Servers before 2.11 choose any replica instead, so they may have to step down repeatedly.
 *
 * This check also detects that both streams were deleted, which a writer cannot distinguish from
 * having no leader.
 */
import { BackgroundTask } from '../../host/background-task.ts';
import type { Timers } from '../../host/timers.ts';
import type { StreamServers } from '../nats/api.ts';
import type { StreamLane } from './jetstream-stream.ts';

const CHECK_MS = 5000;
/** The interval while a leader is misplaced. It allows for an election and for catching up. */
const SETTLE_MS = 1000;

export interface LeaderOptions {
  readonly lanes: readonly Pick<StreamLane, 'servers' | 'check' | 'changeLeader'>[];
  /** Zone of the log's owner; undefined when it is in none. */
  readonly zone: string | undefined;
  readonly timers: Timers;
  readonly isSplit: () => boolean;
  /** Called when no stream of the log exists any more. */
  readonly onGone: () => void;
}

/** Checks the leaders at intervals until the returned function is called. */
export function keepLeadersApart(options: LeaderOptions): () => void {
  const moveLeader = leaderMover(options);
  const task = new BackgroundTask({
    timers: options.timers,
    intervalMs: CHECK_MS,
    runsAtStart: true,
    run: async () => ((await moveLeader()) === 'apart' ? CHECK_MS : SETTLE_MS),
    // If NATS is unavailable, the next check retries.
    onError: () => {},
  }).start();
  return () => void task.stop();
}

/**
 * Returns a check that moves at most one leader, so that the other lane takes the writes meanwhile.
 *
 * A log often gets a new owner because a server has just been lost. Leaders take that server for
 * ready at first, and stepping down for it stalls a lane until an election. A server therefore has
 * to be heard in two checks in a row.
 */
export function leaderMover({ lanes, zone, onGone, isSplit }: Omit<LeaderOptions, 'timers'>) {
  let before: readonly StreamServers[] = [];
  return async (): Promise<'apart' | 'misplaced'> => {
    const earlier = before;
    before = [];
    const all = await Promise.all(lanes.map((lane) => lane.servers()));
    if (all.some(({ leader }) => leader === undefined)) {
      const exists = await Promise.all(lanes.map((lane) => lane.check()));
      if (!exists.includes(true)) onGone();
      return 'misplaced';
    }
    const taken = [zone, ...all.map(({ leader }) => leader)];
    const lane = all.findIndex(({ leader }, at) => taken.indexOf(leader) <= at);
    if (lane < 0) return 'apart';
    before = all;
    const free = all[lane]!.heard?.find(
      (server) => !taken.includes(server) && earlier[lane]?.heard?.includes(server),
    );
    if (free !== undefined && !isSplit()) await lanes[lane]!.changeLeader(free);
    return 'misplaced';
  };
}
