/**
 * Runs a zone's NATS server, with JetStream, as a child process.
 *
 * For development clusters and tests. Production servers are configured by deploy/nats-server.conf.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { systemTimers } from '../../host/timers.ts';

/** Ports of one server, all on 127.0.0.1. */
export interface NatsPorts {
  readonly client: number;
  /** The port for the other servers. */
  readonly cluster: number;
  /** The port for health checks over HTTP. */
  readonly monitor: number;
}

/** Three servers find each other within a second, but a busy machine may take much longer. */
const STARTUP_MS_MAX = 45_000;
const REQUEST_MS_MAX = 1000;
const POLL_MS = 20;

/**
 * Generates the configuration file. `home` is the JetStream directory; `servers` has the ports of
 * all zones.
 */
export function natsConfiguration(
  zone: string,
  home: string,
  servers: ReadonlyMap<string, NatsPorts>,
): string {
  const ports = servers.get(zone);
  if (ports === undefined) throw new Error(`there is no NATS server in zone ${zone}`);
  const routes = [...servers.values()].map(({ cluster }) => `"nats://127.0.0.1:${cluster}"`);
  return `
    server_name: ${zone}
    listen: "127.0.0.1:${ports.client}"
    http: "127.0.0.1:${ports.monitor}"
    server_tags: ["zone:${zone}"]
    max_payload: 8MB
    max_pending: 64MB
    jetstream { store_dir: ${JSON.stringify(home)}, max_mem: 256MB, max_file: 8GB, unique_tag: "zone:" }
    cluster {
      name: tessera, listen: "127.0.0.1:${ports.cluster}", no_advertise: true
      routes: [${routes.join(', ')}]
    }
  `;
}

/** The path of the program; undefined when it is not installed. */
export function findNatsServer(): string | undefined {
  return findProgram('nats-server');
}

/** Starts the server in a process group of its own. */
export function spawnNats(
  program: string,
  configuration: string,
  stderr: 'inherit' | 'pipe' | number,
): ChildProcess {
  // On Linux, setpriv makes the kernel kill the server when this process exits for any reason.
  const guard = findProgram('setpriv');
  const ending = guard === undefined ? [] : [guard, '--pdeathsig', 'KILL', '--'];
  const [first, ...rest] = [...ending, program, '-c', configuration];
  return spawn(first!, rest, { detached: true, stdio: ['ignore', 'ignore', stderr] });
}

/**
 * Polls `path` until the server responds, exits or times out. `/healthz` succeeds once streams are
 * available, `/varz` once it accepts connections.
 */
export async function waitForNats(
  server: ChildProcess,
  { monitor }: NatsPorts,
  path: '/healthz' | '/varz',
): Promise<boolean> {
  const untilMs = performance.now() + STARTUP_MS_MAX;
  while (server.exitCode === null && server.signalCode === null && performance.now() < untilMs) {
    const signal = AbortSignal.timeout(REQUEST_MS_MAX);
    const url = `http://127.0.0.1:${monitor}${path}`;
    // The connection is refused until the server has started.
    const response = await fetch(url, { signal }).catch(() => undefined);
    await response?.arrayBuffer();
    if (response?.ok) return true;
    await systemTimers.sleep(POLL_MS);
  }
  return false;
}

function findProgram(name: string): string | undefined {
  // Debian installs servers in /usr/sbin, which is only in root's PATH.
  const directories = [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin'];
  return directories.map((directory) => join(directory, name)).find(isExecutable);
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false; // It is not there.
  }
}
