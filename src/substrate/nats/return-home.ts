/**
 * Brings a connection back to the NATS server of its own zone after a failover. A process that uses
 * the server of another zone pauses when either zone fails.
 */
import type { NatsConnection } from '@nats-io/transport-node';
import { BackgroundTask } from '../../host/background-task.ts';
import { systemTimers } from '../../host/timers.ts';
import { reconnectTo } from './secure-transport.ts';

const PROBE_MS = 3000;
/** A server that keeps failing must not attract its clients each time. */
const GOOD_PROBES_MIN = 3;

export interface Home {
  /** The name of the server. */
  readonly near: string;
  readonly servers: readonly string[];
  /** Opens a further connection, to this server only. */
  readonly connect: (server: string) => Promise<NatsConnection>;
}

/** Runs until the connection is closed. */
export function keepReturningHome(
  connection: NatsConnection,
  { near, servers, connect }: Home,
): void {
  /** The number of good probes in a row, for each address that may be the one. */
  const candidates = new Map(servers.map((server) => [server, 0]));
  const isGood = async (server: string): Promise<boolean> => {
    const probe = await connect(server);
    try {
      if (probe.info?.server_name !== near) {
        candidates.delete(server);
        return false;
      }
      // Only a server that has joined the others gets an answer from JetStream.
      return (await probe.request('$JS.API.INFO')).json<{ error?: unknown }>().error === undefined;
    } finally {
      await probe.close();
    }
  };
  const run = async (): Promise<void> => {
    for (const [server, before] of candidates) {
      const isAway = connection.info?.server_name !== near;
      const good = isAway && (await isGood(server).catch(() => false)) ? before + 1 : 0;
      if (candidates.has(server)) candidates.set(server, good % GOOD_PROBES_MIN);
      if (good === GOOD_PROBES_MIN && !connection.isClosed()) await reconnectTo(connection, server);
    }
  };
  const task = new BackgroundTask({
    timers: systemTimers,
    intervalMs: PROBE_MS,
    run,
    onError: () => {},
  }).start();
  void connection.closed().then(() => task.stop());
}
