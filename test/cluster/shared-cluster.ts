/**
 * The cluster shared by a test file with several topics, each in its own module:
 *
 *   members.test.ts ── shareCluster() starts it once
 *     └── imports members/requests.ts, members/users.ts, …, whose tests run in this order
 *
 * Each topic uses its own databases, and leaves three healthy members behind.
 */
import { afterAll, beforeAll } from 'vitest';
import { Network } from '../support/faults/network.ts';
import {
  CLUSTER_ZONES,
  type Cluster,
  type ClusterOptions,
  startCluster,
} from '../support/servers/cluster.ts';
import {
  type NotificationReceiver,
  startNotificationReceiver,
} from '../support/servers/notification-receiver.ts';

export let cluster: Cluster;
/** Gets the notifications of all members. */
export let receiver: NotificationReceiver;
/** Connects the cluster's processes, if the cluster was started on this network. */
export const network = new Network();

export function shareCluster(args: readonly string[], options: ClusterOptions = {}): void {
  beforeAll(async () => {
    receiver = await startNotificationReceiver();
    const notifying = ['--notify-webhook', `${receiver.url}/hook`];
    cluster = await startCluster([...notifying, ...args], options);
  }, 120_000);
  afterAll(async () => {
    await cluster?.dispose();
    await receiver?.stop();
    network.close();
  });
}

/** Moves the manual clocks of all members together, as those of real machines do. */
export async function advance(by: string): Promise<void> {
  const body = JSON.stringify({ by });
  await Promise.all(
    CLUSTER_ZONES.map(async (zone) => {
      const { url } = cluster.member(zone);
      const response = await fetch(`${url}/clock/advance`, { method: 'POST', body });
      if (!response.ok) throw new Error(`${url} answered ${response.status}`);
    }),
  );
}
