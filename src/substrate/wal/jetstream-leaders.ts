/**
 * Keeps the leaders of a log's lanes on servers in different zones, and outside the owner's zone.
 * The loss of a zone then affects either the owner or the leader of one lane, and the log
 * continues.
 *
 * NATS servers are named after their zones. With old servers one cannot choose the next leader, so
 * a leader in the wrong zone steps down repeatedly until it is in a right one, if there is any.
 *
 * Nothing else would tell the owner that both streams are gone: its messages just find no leader.
 */
import type { Timers } from '../../host/timers.ts';
import type { StreamLane } from './jetstream-stream.ts';

const CHECK_MS = 5000;
/** Time in which a new leader is chosen and its replicas follow it. */
const SETTLE_MS = 1000;

export interface LeaderOptions {
  readonly lanes: readonly StreamLane[];
  /** Zone of the log's owner; undefined when it is in none. */
  readonly zone: string | undefined;
  readonly timers: Timers;
  /** Called when no stream of the log exists any more. */
  readonly onGone: () => void;
}

/** Checks the leaders at intervals until the returned function is called. */
export function keepLeadersApart(options: LeaderOptions): () => void {
  let stopped = false;
  let cancel = (): void => {};
  const check = async (): Promise<void> => {
    // If the cluster does not answer, the next check tries again.
    const moved = await moveLeaders(options).catch(() => false);
    if (!stopped) cancel = options.timers.after(moved ? SETTLE_MS : CHECK_MS, () => void check());
  };
  cancel = options.timers.after(0, () => void check());
  return () => {
    stopped = true;
    cancel();
  };
}

/** Returns whether a leader had to step down. */
async function moveLeaders({ lanes, zone, onGone }: LeaderOptions): Promise<boolean> {
  const taken = new Set([zone]);
  for (const lane of lanes) {
    const { leader, ready } = await lane.servers();
    if (leader === undefined) {
      const isThere = await Promise.all(lanes.map((one) => one.check()));
      if (!isThere.includes(true)) onGone();
      return false;
    }
    if (taken.has(leader) && ready.some((server) => !taken.has(server))) {
      await lane.changeLeader();
      return true;
    }
    taken.add(leader);
  }
  return false;
}
