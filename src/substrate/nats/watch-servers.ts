/**
 * Polls the health of the NATS servers and the storage usage of servers and streams. JetStream
 * rejects messages at a limit (a server's `max_file`, a stream's `max_bytes`), and must be
 * restarted after its disk fills up.
 *
 * Server state comes from each monitoring port. Stream usage can come from any server.
 */

import { jetstreamManager } from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import {
  NATS_ATTEMPT_MS_MAX,
  NATS_CAPACITY_POLL_MS,
  NATS_NEARLY_FULL_POLL_MS,
  NATS_NEARLY_FULL_SHARE,
  NATS_VERSION_SAFE,
} from '../../base/limits/substrate.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import { systemTimers } from '../../host/timers.ts';
import { checkServerHealth, fetchVarz } from './monitoring.ts';
import type { ServerTrust } from './server-trust.ts';
import { isOlder } from './version.ts';

export interface ServerState {
  /** Storage used as a fraction of the limit; undefined if not reported. */
  readonly used: number | undefined;
  /** The problem that the server reports, or SERVER_UNRESPONSIVE. */
  readonly problem: string | undefined;
  /** Whether its version is older than NATS_VERSION_SAFE. */
  readonly isOld: boolean;
}

export interface ServersState {
  /**
   * Keyed by server name, or by monitoring address until the server first responds. Empty if no
   * monitoring endpoint has responded.
   */
  readonly servers: ReadonlyMap<string, ServerState>;
  /** Storage used as a fraction of the limit, by stream name, for streams that have a limit. */
  readonly streams: ReadonlyMap<string, number>;
}

export const STATE_UNKNOWN: ServersState = { servers: new Map(), streams: new Map() };

export interface WatchOptions {
  readonly connection: NatsConnection;
  /** Name prefix of the streams to report. */
  readonly prefix: string;
  readonly monitors: readonly string[];
  readonly trust: ServerTrust | undefined;
  readonly onState: (usage: ServersState) => void;
}

/** Polls until the connection is closed. */
export function watchNatsServers(options: WatchOptions): void {
  const { connection, onState, monitors, trust } = options;
  const watched = monitors.map((monitor) => new WatchedServer(monitor, trust));
  let { streams } = STATE_UNKNOWN;
  const run = async (): Promise<number> => {
    const [latest] = await Promise.all([
      // During a leader election, the last known usage is kept.
      streamUsage(options).catch(() => undefined),
      ...watched.map((server) => server.poll()),
    ]);
    streams = latest ?? streams;
    const isOpen = watched.some(({ isKnown }) => isKnown);
    onState({
      servers: new Map(isOpen ? watched.map(({ name, state }) => [name, state]) : []),
      streams,
    });
    const used = watched.map(({ state }) => state.used ?? 0);
    const isNearlyFull = Math.max(...used, ...streams.values()) > NATS_NEARLY_FULL_SHARE;
    return isNearlyFull ? NATS_NEARLY_FULL_POLL_MS : NATS_CAPACITY_POLL_MS;
  };
  const intervalMs = NATS_CAPACITY_POLL_MS;
  const task = new BackgroundTask({ timers: systemTimers, intervalMs, runsAtStart: true, run });
  if (!connection.isClosed()) task.start();
  void connection.closed().then(() => task.stop());
}

class WatchedServer {
  readonly #monitor: string;
  readonly #trust: ServerTrust | undefined;
  name: string;
  /** Whether the monitoring endpoint has ever responded. */
  isKnown = false;
  state: ServerState = { used: undefined, problem: undefined, isOld: false };

  constructor(monitor: string, trust: ServerTrust | undefined) {
    this.#monitor = monitor;
    this.#trust = trust;
    this.name = new URL(monitor).host;
  }

  async poll(): Promise<void> {
    const [varz, fault] = await Promise.all([
      fetchVarz(this.#monitor, this.#trust),
      checkServerHealth(this.#monitor, this.#trust),
    ]);
    const { stats, config } = varz?.jetstream ?? {};
    const used = stats && config?.max_storage ? stats.storage / config.max_storage : undefined;
    const isOld = varz ? isOlder(varz.version, NATS_VERSION_SAFE) : this.state.isOld;
    this.state = { used, problem: fault, isOld };
    if (varz === undefined) return;
    this.name = varz.server_name;
    this.isKnown = true;
  }
}

async function streamUsage({
  connection,
  prefix,
}: WatchOptions): Promise<ReadonlyMap<string, number>> {
  const settings = { timeout: NATS_ATTEMPT_MS_MAX, checkAPI: false };
  const manager = await jetstreamManager(connection, settings);
  const usage = new Map<string, number>();
  for await (const { config, state } of manager.streams.list()) {
    if (config.max_bytes <= 0 || !config.name.startsWith(prefix)) continue;
    usage.set(config.name, state.bytes / config.max_bytes);
  }
  return usage;
}
