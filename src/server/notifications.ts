/**
 * Makes what tells others about scheduled queries: a queue for each receiver that the operator has
 * named. Without one nothing is sent, so that a server contacts nobody by itself.
 */
import { NotificationQueue, notificationCounter, QueryNotifications } from '../jobs/api.ts';
import type { ServerDeps } from './deps.ts';

export interface Notifying {
  readonly notifications: QueryNotifications;
  /** Sends what is waiting, if that takes no longer than a moment. */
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
