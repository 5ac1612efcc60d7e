/**
 * A real NATS cluster for tests: three JetStream servers, one per zone, on free local ports. Each
 * server is named after its zone, so a stream's leader identifies the zone to fail.
 *
 * A server exits with the process that started it.
 */
import { type ChildProcess, execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { jetstreamManager, type StreamConfig } from '@nats-io/jetstream';
import { assertDefined } from '../../../src/base/assert.ts';
import {
  findNatsServer,
  type NatsPorts,
  natsConfiguration,
  spawnNats,
  waitForNats,
} from '../../../src/cli/cluster/nats-server.ts';
import { freePorts } from '../../../src/cli/processes/free-ports.ts';
import {
  connectNats,
  type NatsConnection,
  retryJetStream,
} from '../../../src/substrate/nats/api.ts';
import type { Network } from '../faults/network.ts';

const run = promisify(execFile);

export const ZONES = ['a', 'b', 'c'] as const;
export type Zone = (typeof ZONES)[number];

export interface NatsServers {
  /** `host:port` of each server, for the members. */
  readonly addresses: readonly string[];
  /** The addresses of their monitoring endpoints. */
  readonly monitors: readonly string[];
  /**
   * Starts a further server with an empty directory, which joins the others. It may have the name
   * of one that has been stopped. Resolves when it has caught up.
   */
  join(name: string, ports: NatsPorts): Promise<void>;
  /** A connection that knows only the servers of these zones, or all; dispose() closes it. */
  connect(...zones: readonly Zone[]): Promise<NatsConnection>;
  /** Restarts the server with its existing files; resolves when it accepts connections. */
  start(zone: Zone): Promise<void>;
  /** Shuts the server down gracefully, so that it hands over leadership. */
  stop(zone: Zone): Promise<void>;
  /** Kills the server, as in a crash. */
  kill(zone: Zone): Promise<void>;
  /** Suspends the server until resume(). */
  pause(zone: Zone): void;
  resume(zone: Zone): void;
  pid(zone: Zone): number;
  /** Resolves when the process has exited or was killed externally; stop() then forgets it. */
  ended(zone: Zone): Promise<unknown>;
  /** What the server of the zone has printed so far. */
  log(zone: Zone): string;
  /** Resolves when all servers run and agree with each other. */
  healthy(): Promise<void>;
  /** Counts the messages that all servers together have taken from their clients so far. */
  messages(): Promise<number>;
  /** Stops all servers and removes their files. */
  dispose(): Promise<void>;
}

export interface NatsServersOptions {
  /** The network between the servers, and between them and their clients. */
  readonly network?: Network;
  /**
   * The servers' directories, which the caller removes. Writes are synced as in production, so an
   * acknowledged message survives a power loss.
   */
  readonly homes?: ReadonlyMap<Zone, string>;
  /** More lines for the configuration of each server. */
  readonly settings?: string;
  /** Returns the size of a server's store, each time that it starts. */
  readonly maxFile?: () => string;
}

export async function startNatsServers(options: NatsServersOptions = {}): Promise<NatsServers> {
  const { network, homes, settings = '', maxFile } = options;
  const directory = await mkdtemp(join(tmpdir(), 'tessera-nats-'));
  const ports = await choosePorts();
  const proxies = network === undefined ? ports : await openProxies(network, ports);
  const servers = new Map<Zone, Server>();
  for (const zone of ZONES) {
    const home = homes?.get(zone) ?? join(directory, zone);
    await mkdir(home, { recursive: true });
    if (homes !== undefined) await run('chattr', ['+S', home]);
    const file = join(directory, `${zone}.conf`);
    const own = ports.get(zone)!;
    const usual = natsConfiguration(zone, home, new Map([...proxies, [zone, own]]));
    const configuration = advertise(usual, proxies.get(zone)!) + settings;
    const configure = async () => {
      const size = maxFile?.();
      const sized = size
        ? configuration.replace(/max_file: \w+/, `max_file: ${size}`)
        : configuration;
      await writeFile(file, sized);
    };
    const started = (pid: number) => network?.join(natsName(zone), pid);
    servers.set(zone, new Server({ zone, configuration: file, configure, ports: own, started }));
  }
  const server = (zone: Zone) => servers.get(zone)!;
  const address = (zone: Zone) => `127.0.0.1:${ports.get(zone)!.client}`;
  const connections: NatsConnection[] = [];
  const connect = async (...zones: readonly Zone[]) => {
    const addresses = (zones.length > 0 ? zones : ZONES).map(address);
    const connection = await connectNats({ servers: addresses, name: 'test' });
    connections.push(connection);
    return connection;
  };
  const joined: Server[] = [];
  const routes = new Map<string, NatsPorts>(ports);
  const joinServer = async (name: string, own: NatsPorts) => {
    const home = join(directory, `joined-${joined.length}`);
    const configuration = `${home}.conf`;
    const text = natsConfiguration(name, home, routes.set(name, own)) + settings;
    const configure = () => writeFile(configuration, text);
    const added = new Server({ zone: name, configuration, configure, ports: own, started() {} });
    joined.push(added);
    await added.start();
    await added.answers('/healthz');
  };
  const dispose = async () => {
    await Promise.all(connections.map((connection) => connection.close()));
    await Promise.all([...servers.values(), ...joined].map((each) => each.end('SIGKILL')));
    await rm(directory, { recursive: true, force: true });
  };
  const healthy = async () => {
    await Promise.all(ZONES.map((zone) => server(zone).answers('/healthz')));
  };
  try {
    await Promise.all(ZONES.map((zone) => server(zone).start()));
    await healthy();
  } catch (error) {
    await dispose();
    throw error;
  }
  return {
    addresses: ZONES.map((zone) => `127.0.0.1:${proxies.get(zone)!.client}`),
    monitors: ZONES.map((zone) => `http://127.0.0.1:${ports.get(zone)!.monitor}`),
    join: joinServer,
    connect,
    start: (zone) => server(zone).start(),
    stop: (zone) => server(zone).end('SIGTERM'),
    kill: (zone) => server(zone).end('SIGKILL'),
    pause: (zone) => server(zone).signal('SIGSTOP'),
    resume: (zone) => server(zone).signal('SIGCONT'),
    pid: (zone) => server(zone).pid,
    ended: (zone) => server(zone).exited,
    log: (zone) => server(zone).log,
    healthy,
    messages: async () => {
      const counts = await Promise.all(ZONES.map((zone) => server(zone).messages()));
      return counts.reduce((sum, count) => sum + count, 0);
    },
    dispose,
  };
}

interface ServerOptions {
  readonly zone: string;
  /** The path of the configuration file. */
  readonly configuration: string;
  /** Writes the configuration file. */
  readonly configure: () => Promise<void>;
  readonly ports: NatsPorts;
  readonly started: (pid: number) => void;
}

/** One nats-server, whose process can be stopped and restarted. */
class Server {
  readonly #options: ServerOptions;
  #child: ChildProcess | undefined;
  exited: Promise<unknown> = Promise.resolve();
  log = '';

  constructor(options: ServerOptions) {
    this.#options = options;
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  async start(): Promise<void> {
    const { zone, configuration, configure, started } = this.#options;
    if (this.#child !== undefined) throw new Error(`the server of zone ${zone} runs`);
    await configure();
    const child = spawnNats(
      assertDefined(findNatsServer(), 'nats-server is installed'),
      configuration,
      'pipe',
    );
    started(child.pid ?? 0);
    child.stderr?.on('data', (text) => (this.log += String(text)));
    this.exited = new Promise((resolve) => child.once('close', resolve).once('error', resolve));
    this.#child = child;
    await this.answers('/varz');
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    this.#child?.kill(signal);
    await this.exited;
    this.#child = undefined;
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#child === undefined) {
      throw new Error(`the server of zone ${this.#options.zone} is down`);
    }
    this.#child.kill(signal);
  }

  async messages(): Promise<number> {
    const answer = await fetch(`http://127.0.0.1:${this.#options.ports.monitor}/varz`);
    return ((await answer.json()) as { readonly in_msgs: number }).in_msgs;
  }

  async answers(path: '/healthz' | '/varz'): Promise<void> {
    const { zone, ports } = this.#options;
    if (this.#child !== undefined && (await waitForNats(this.#child, ports, path))) return;
    throw new Error(`the NATS server of zone ${zone} did not get ready:\n${this.log}`);
  }
}

/** Returns the name that the server of a zone has on a network. */
export function natsName(zone: Zone): string {
  return `nats-${zone}`;
}

/**
 * Changes a stream's settings, as an operator would. NATS can leave the request unanswered, so it
 * is retried like the product's own requests.
 */
export async function updateStream(
  connection: NatsConnection,
  stream: string,
  change: Partial<StreamConfig>,
): Promise<void> {
  await retryJetStream(`update the stream ${stream}`, async () => {
    const manager = await jetstreamManager(connection);
    return await manager.streams.update(stream, change);
  });
}

async function openProxies(
  network: Network,
  servers: ReadonlyMap<Zone, NatsPorts>,
): Promise<ReadonlyMap<Zone, NatsPorts>> {
  const proxies = new Map<Zone, NatsPorts>();
  for (const [zone, ports] of servers) {
    const [client, cluster] = [ports.client, ports.cluster].map((port) =>
      network.open(natsName(zone), port),
    );
    proxies.set(zone, { ...ports, client: await client!, cluster: await cluster! });
  }
  return proxies;
}

/** Servers gossip each other's addresses, so each must advertise its proxy. */
function advertise(configuration: string, { cluster }: NatsPorts): string {
  return configuration.replace('cluster {', `$& advertise: "127.0.0.1:${cluster}"\n`);
}

async function choosePorts(): Promise<ReadonlyMap<Zone, NatsPorts>> {
  const free = await freePorts(3 * ZONES.length);
  return new Map(
    ZONES.map((zone, at) => {
      const [client, cluster, monitor] = free.slice(3 * at);
      return [zone, { client: client!, cluster: cluster!, monitor: monitor! }];
    }),
  );
}
