/**
 * Watches the NATS servers: whether they are well, and how full they and their streams are.
 * JetStream refuses messages when a limit is reached (`max_file` of a server, `max_bytes` of a
 * stream), and has to be started again when its disk is full.
 *
 * Servers are known by their monitoring, and the room of streams by any server.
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
import { systemTimers } from '../../host/timers.ts';
import { askMonitor, faultAt } from './monitoring.ts';
import type { ServerTrust } from './server-trust.ts';
import { isOlder } from './version.ts';

export interface ServerState {
  /** The part of its limit that its store takes; undefined while it does not tell. */
  readonly used: number | undefined;
  /** What is wrong with it by its own account, or that it does not answer. */
  readonly fault: string | undefined;
  /** Whether its version is older than NATS_VERSION_SAFE. */
  readonly isOld: boolean;
}

export interface ServersState {
  /**
   * By their names, or by the address of their monitoring as long as it has not answered. Empty if
   * no server answers there.
   */
  readonly servers: ReadonlyMap<string, ServerState>;
  /** The part of its own limit that each stream takes, by its name, if it has one. */
  readonly streams: ReadonlyMap<string, number>;
}

export const STATE_UNKNOWN: ServersState = { servers: new Map(), streams: new Map() };

export interface WatchOptions {
  readonly connection: NatsConnection;
  /** How the names of the streams begin. */
  readonly prefix: string;
  readonly monitors: readonly string[];
  readonly trust: ServerTrust | undefined;
  readonly onState: (room: ServersState) => void;
}

/** Looks at intervals until the connection is closed. */
export async function watchNatsServers(options: WatchOptions): Promise<void> {
  const { connection, onState, monitors, trust } = options;
  const watched = monitors.map((monitor) => new WatchedServer(monitor, trust));
  let { streams } = STATE_UNKNOWN;
  while (!connection.isClosed()) {
    const [told] = await Promise.all([
      // While the servers choose a leader, what was last heard counts.
      roomOfStreams(options).catch(() => undefined),
      ...watched.map((server) => server.look()),
    ]);
    streams = told ?? streams;
    const isOpen = watched.some(({ isKnown }) => isKnown);
    onState({
      servers: new Map(isOpen ? watched.map(({ name, state }) => [name, state]) : []),
      streams,
    });
    const used = watched.map(({ state }) => state.used ?? 0);
    const isNear = Math.max(...used, ...streams.values()) > NATS_NEARLY_FULL_SHARE;
    const pauseMs = isNear ? NATS_NEARLY_FULL_POLL_MS : NATS_CAPACITY_POLL_MS;
    await new Promise<void>((resolve) => systemTimers.after(pauseMs, resolve));
  }
}

class WatchedServer {
  readonly #monitor: string;
  readonly #trust: ServerTrust | undefined;
  name: string;
  /** Whether its monitoring has ever answered. */
  isKnown = false;
  state: ServerState = { used: undefined, fault: undefined, isOld: false };

  constructor(monitor: string, trust: ServerTrust | undefined) {
    this.#monitor = monitor;
    this.#trust = trust;
    this.name = new URL(monitor).host;
  }

  async look(): Promise<void> {
    const [answer, fault] = await Promise.all([
      askMonitor(this.#monitor, this.#trust),
      faultAt(this.#monitor, this.#trust),
    ]);
    const { stats, config } = answer?.jetstream ?? {};
    const used = stats && config?.max_storage ? stats.storage / config.max_storage : undefined;
    const isOld = answer ? isOlder(answer.version, NATS_VERSION_SAFE) : this.state.isOld;
    this.state = { used, fault, isOld };
    if (answer === undefined) return;
    this.name = answer.server_name;
    this.isKnown = true;
  }
}

async function roomOfStreams({
  connection,
  prefix,
}: WatchOptions): Promise<ReadonlyMap<string, number>> {
  const settings = { timeout: NATS_ATTEMPT_MS_MAX, checkAPI: false };
  const manager = await jetstreamManager(connection, settings);
  const room = new Map<string, number>();
  for await (const { config, state } of manager.streams.list()) {
    if (config.max_bytes <= 0 || !config.name.startsWith(prefix)) continue;
    room.set(config.name, state.bytes / config.max_bytes);
  }
  return room;
}
