/**
 * `tessera cluster dev`: runs a three-zone cluster on this machine, for experimenting with
 * failover. Production clusters are started process by process (docs/guides/cluster.md).
 *
 *   <data>/credentials.json      one access key for all members
 *   <data>/store/                the object store, which runs in this process
 *   <data>/a/  b/  c/            data, logs and PID files of the zone's NATS server and member;
 *                                two zones also have a worker, and two a gateway
 *
 * With `--roles`, each zone has an ingest member and a query member, and there are no workers.
 *
 * A process that exits or is killed is restarted after a delay, so that the failover can be
 * observed.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { assertDefined } from '../../base/assert.ts';
import { type AccessKey, credentialsFileOf, openCredentials } from '../../host/credentials.ts';
import { createLogger, type Logger } from '../../host/logger.ts';
import { VERSION } from '../../host/process/version.ts';
import { explainStart, StartFailure } from '../../server/processes/start-failure.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import { bannerKeyText, endpointLines, regionText } from '../export-lines.ts';
import type { ClusterDevFlags } from '../flags.ts';
import { NEXT_STEPS } from '../next-steps.ts';
import { freePorts } from '../processes/free-ports.ts';
import { holdDirectory } from '../processes/held-directory.ts';
import { serverProcess } from '../processes/server-process.ts';
import { type ProcessKind, SupervisedProcess } from '../processes/supervised-process.ts';
import { runUntilSignal } from '../run-until-signal.ts';
import type { Started } from '../started.ts';
import {
  findNatsServer,
  type NatsPorts,
  natsConfiguration,
  spawnNats,
  waitForNats,
} from './nats-server.ts';
import { openObjectStore } from './object-store.ts';

const ZONES = ['a', 'b', 'c'] as const;
type Zone = (typeof ZONES)[number];
/** A process's value of `--role`, after which its files are named. */
type Role = 'member' | 'ingest' | 'query' | 'worker' | 'gateway';
const WORKER_ZONES: readonly Zone[] = ['b', 'c'];
const GATEWAY_ZONES: readonly Zone[] = ['a', 'b'];
/** Gateways have the first ports, and members the ones after them. */
const PORT_MAX = 65_536 - GATEWAY_ZONES.length - ZONES.length;

const HOST = '127.0.0.1';
const REGION = 'us-east-1';
/** The bucket of the cluster's own objects. */
const BUCKET = 'tessera';
/** Long enough to observe how the cluster copes without the process. */
const RESTART_PAUSE_MS = 20_000;
/** Memory of each member: a third of what a single server would take of this machine. */
const MEMORY = {
  'memory-store-limit': '16%',
  'query-memory-limit': '8%',
  'object-cache-limit': '3%',
} as const;

/** Indentation of the banner's continued lines. */
const MARGIN = ' '.repeat(13);

export async function clusterDev(flags: ClusterDevFlags): Promise<void> {
  const port = Number(flags.port);
  if (!/^\d+$/.test(flags.port) || port > PORT_MAX) {
    exitWith(new CommandError(EXIT.usage, `port is '${flags.port}'; expected 0 to ${PORT_MAX}`));
  }
  const format = process.stderr.isTTY ? 'pretty' : 'json';
  const logger = createLogger({ level: 'info', format });
  const [directory, hasRoles] = [resolve(flags.data), flags.roles === true];
  await runUntilSignal(() => startZones({ directory, port, hasRoles, logger }), logger);
}

/** The settings shared by all processes. */
interface Plan {
  readonly directory: string;
  readonly hasRoles: boolean;
  readonly nats: ReadonlyMap<Zone, NatsPorts>;
  readonly gateways: ReadonlyMap<Zone, number>;
  readonly members: ReadonlyMap<Zone, number>;
  readonly logger: Logger;
}

async function startZones(
  options: Pick<Plan, 'directory' | 'hasRoles' | 'logger'> & { readonly port: number },
): Promise<Started> {
  const { directory, port, hasRoles, logger } = options;
  const startedMs = performance.now();
  const program = findNatsServer();
  if (program === undefined) {
    throw new StartFailure('nats-server is missing; on Debian: apt-get install nats-server');
  }
  // No graceful shutdown is needed until all processes are running.
  const giveUp = (): never => process.exit(EXIT.interrupted);
  process.on('SIGINT', giveUp).on('SIGTERM', giveUp);
  try {
    const held = await holdDirectory(directory, logger);
    const { keys } = openCredentials(directory);
    const plan = { directory, hasRoles, logger, ...(await choosePorts(port)) };
    const store = await openObjectStore({
      directory: join(directory, 'store'),
      region: REGION,
      bucket: BUCKET,
      logger,
    });
    const servers = await Promise.all(ZONES.map((zone) => startNats(plan, zone, program)));
    const { endpoint } = store;
    const startIn = (zones: readonly Zone[], role: Role) =>
      zones.map((zone) => startRole(plan, zone, role, endpoint));
    const [gateways, members] = await Promise.all([
      Promise.all(startIn(GATEWAY_ZONES, 'gateway')),
      Promise.all(
        hasRoles
          ? [...startIn(ZONES, 'ingest'), ...startIn(ZONES, 'query')]
          : [...startIn(ZONES, 'member'), ...startIn(WORKER_ZONES, 'worker')],
      ),
    ]);
    const readyMs = performance.now() - startedMs;
    return {
      banner: clusterBanner(plan, keys[0]!, { endpoint, readyMs }),
      async stop() {
        await Promise.all(gateways.map((gateway) => gateway.stop()));
        // Members stop before NATS and the store, which they need to hand over shards and drain
        // requests.
        await Promise.all(members.map((member) => member.stop()));
        await Promise.all(servers.map((server) => server.stop()));
        await store.stop();
        await held.release();
      },
    };
  } catch (error) {
    throw explainStart(error, { host: HOST, port, dataDir: directory, inMemory: false });
  } finally {
    process.off('SIGINT', giveUp).off('SIGTERM', giveUp);
  }
}

async function choosePorts(port: number): Promise<Pick<Plan, 'nats' | 'gateways' | 'members'>> {
  const listeners = GATEWAY_ZONES.length + ZONES.length;
  const free = [...(await freePorts(listeners + 3 * ZONES.length))];
  const listenerPorts = free
    .splice(0, listeners)
    .map((chosen, at) => (port === 0 ? chosen : port + at));
  const take = (ports: number[]): number => assertDefined(ports.shift(), 'a port');
  return {
    gateways: new Map(GATEWAY_ZONES.map((zone) => [zone, take(listenerPorts)])),
    members: new Map(ZONES.map((zone) => [zone, take(listenerPorts)])),
    nats: new Map(
      ZONES.map((zone) => [zone, { client: take(free), cluster: take(free), monitor: take(free) }]),
    ),
  };
}

async function startNats(plan: Plan, zone: Zone, program: string): Promise<SupervisedProcess> {
  const home = join(plan.directory, zone);
  const streams = join(home, 'nats');
  const configuration = join(home, 'nats.conf');
  mkdirSync(streams, { recursive: true });
  writeFileSync(configuration, natsConfiguration(zone, streams, plan.nats));
  return await keep(plan, zone, 'nats', {
    begin: (stderr) => spawnNats(program, configuration, stderr),
    ready: (child) => waitForNats(child, plan.nats.get(zone)!, '/healthz'),
  });
}

/** Starts a worker, gateway or member. `store` is the address of the object store. */
async function startRole(
  plan: Plan,
  zone: Zone,
  role: Role,
  store: string,
): Promise<SupervisedProcess> {
  const { gateways: gateway, members: member } = plan;
  const ports = { gateway, member, ingest: member, query: undefined, worker: undefined }[role];
  const kind = serverProcess({
    ...MEMORY,
    // Twice as many members hold rows.
    ...(plan.hasRoles && { 'memory-store-limit': '8%' }),
    role,
    host: HOST,
    port: String(ports?.get(zone) ?? 0),
    data: join(plan.directory, zone, role),
    'credentials-file': credentialsFileOf(plan.directory),
    // These are emptied, because the environment may have them for another server.
    'access-key': '',
    'secret-key': '',
    'ready-file': '',
    'tls-cert': '',
    'tls-key': '',
    nats: [...plan.nats.values()].map(({ client }) => `${HOST}:${client}`).join(','),
    'nats-monitors': [...plan.nats.values()].map(({ monitor }) => `${HOST}:${monitor}`).join(','),
    zone,
    member: `${role}-${zone}`,
    bucket: BUCKET,
    's3-endpoint': store,
    's3-access-key': 'any',
    's3-secret-key': 'any',
    region: REGION,
    'query-workers': '1',
    'log-format': 'json',
  });
  return await keep(plan, zone, role, kind);
}

function keep(plan: Plan, zone: Zone, part: string, kind: ProcessKind): Promise<SupervisedProcess> {
  return SupervisedProcess.start({
    name: `${part} of zone ${zone}`,
    kind,
    restartPauseMs: RESTART_PAUSE_MS,
    record: join(plan.directory, zone, part),
    logger: plan.logger,
  });
}

function clusterBanner(
  plan: Plan,
  key: AccessKey,
  { endpoint, readyMs }: { readonly endpoint: string; readonly readyMs: number },
): readonly string[] {
  const listed = (listeners: ReadonlyMap<Zone, number>) =>
    [...listeners]
      .map(([zone, port]) => `http://${HOST}:${port}   in zone ${zone}`)
      .join(`\n${MARGIN}`);
  const url = `http://${HOST}:${plan.gateways.get('a')}`;
  const directory = relative('', plan.directory) || '.';
  const pids = (zone: Zone, part = '*') => `$(cat ${join(directory, zone, `${part}.pid`)})`;
  return [
    `tessera ${VERSION}   3 zones ready in ${(readyMs / 1000).toFixed(1)} s`,
    `  API        ${listed(plan.gateways)}; gateways, which route to healthy members`,
    `  Members    ${listed(plan.members)}${plan.hasRoles ? '; ingest members, each beside a query member' : ''}`,
    `  Console    ${url}/console`,
    `  Buckets    ${endpoint}   an S3 store, for files that are exchanged with the cluster`,
    `  Data       ${plan.directory}   with the logs of all processes`,
    '  Durability acknowledged writes survive the loss of any process, but no power cut',
    '  Point an AWS SDK here:',
    ...endpointLines(url),
    `    export ${regionText(REGION)} ${bannerKeyText(key, credentialsFileOf(plan.directory))}`,
    NEXT_STEPS,
    `  Inject a failure; killed processes restart after ${RESTART_PAUSE_MS / 1000} s:`,
    `    kill a zone          kill -9 ${pids('c')}`,
    ...(plan.hasRoles ? ['ingest', 'query'] : ['member', 'worker']).map(
      (role) => `    ${`kill its ${role}`.padEnd(20)} kill -9 ${pids('c', role)}`,
    ),
    `    freeze a zone        kill -STOP ${pids('b')}   until: kill -CONT …`,
  ];
}
