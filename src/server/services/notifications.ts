/**
 * Builds the notification queues of scheduled queries, one per configured receiver. Without a
 * receiver nothing is sent, so the server makes no outbound connections by default.
 */
import { NotificationQueue, notificationCounter, QueryNotifications } from '../../jobs/api.ts';
import type { ServerDeps } from '../deps.ts';

export interface Notifying {
  readonly notifications: QueryNotifications;
  /** Flushes queued notifications, with a short timeout. */
  stop(): Promise<void>;
}

export async function openNotifications(deps: ServerDeps): Promise<Notifying> {
  const { config, logger, registry, platform } = deps;
  const receivers = await platform.openReceivers();
  const counter = notificationCounter(registry);
  const machine = { clock: platform.clock, timers: platform.timers };
  const queues = receivers.map(
    (receiver) => new NotificationQueue({ ...machine, receiver, logger, counter }),
  );
  return {
    notifications: new QueryNotifications({
      queues,
      random: platform.random,
      region: config.region,
    }),
    stop: async () => void (await Promise.all(queues.map((queue) => queue.stop()))),
  };
}
