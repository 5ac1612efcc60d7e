/**
 * A real cluster for tests: three zones, each with a NATS server and a member of Tessera, and one
 * S3-compatible store. Clients reach each member by its own address.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../../src/cli/processes/free-ports.ts';
import type { Network } from '../faults/network.ts';
import { type NatsServers, startNatsServers, type Zone } from './nats-servers.ts';
import { newS3Account, type S3Account } from './s3-server.ts';
import { type StartOptions, startTessera, type Tessera } from './tessera.ts';

export const CLUSTER_ZONES: readonly Zone[] = ['a', 'b', 'c'];

export const CLUSTER_KEY = { accessKeyId: 'TSRACLUSTER', secretAccessKey: 'secret-of-the-cluster' };

type ProcessOptions = Pick<StartOptions, 'program' | 'environment' | 'key'>;

export interface Cluster extends Pick<CommonParts, 'startProcess'> {
  readonly nats: NatsServers;
  readonly s3: S3Account;
  member(zone: Zone): Tessera;
  /** The second member of a zone; undefined when none was asked for. */
  readonly another: Tessera | undefined;
  /** Processes that only read sealed rows, for the queries of members. */
  readonly workers: readonly Tessera[];
  /** Restarts a stopped worker with its data directory. */
  startWorker(at: number): Promise<void>;
  /** Starts another gateway, in zone a. */
  startGateway(args?: readonly string[]): Promise<Tessera>;
  /** Starts a member in the zone, with the data directory of its predecessor. */
  start(zone: Zone, options?: ProcessOptions): Promise<Tessera>;
  /** Stops all processes and removes their files. */
  dispose(): Promise<void>;
}

export interface ClusterOptions {
  /** Returns flags for one member, in addition to those that all have. */
  readonly argsOf?: (zone: Zone) => readonly string[];
  /** The number of workers; none by default. */
  readonly workers?: number;
  /** The zone that gets a second member. */
  readonly another?: Zone;
  /** Signs the certificates of members that have one, in PEM form. */
  readonly authority?: string;
  /**
   * On this network the processes are named `member-a`, `nats-a` and so on. The object store is
   * never partitioned.
   */
  readonly network?: Network;
  /** The directories of the NATS servers; the caller removes them. */
  readonly natsHomes?: ReadonlyMap<Zone, string>;
  /** Returns the size of a NATS server's store, each time that it starts. */
  readonly natsMaxFile?: () => string;
  /** The object store, for a test that makes it fail. It ends with the cluster. */
  readonly s3?: S3Account;
  /** Variables for every process of Tessera that is not started with its own. */
  readonly environment?: NodeJS.ProcessEnv;
}

export async function startCluster(
  args: readonly string[] = [],
  options: ClusterOptions = {},
): Promise<Cluster> {
  const { argsOf = () => [], workers: count = 0, network } = options;
  const common = await startCommonParts(options);
  const { nats, s3, startProcess, dispose } = common;
  const members = new Map<Zone, Tessera>();
  const workers: Tessera[] = [];
  const addresses = new Map<Zone, readonly string[]>();
  for (const zone of network === undefined ? [] : CLUSTER_ZONES) {
    const [port] = await freePorts(1);
    const door = await network!.open(`member-${zone}`, port!);
    addresses.set(zone, ['--port', String(port), '--member-url', `http://127.0.0.1:${door}`]);
  }
  const argsIn = (zone: Zone) => ['--shards', '3', ...args, ...argsOf(zone)];
  const start = async (zone: Zone, how?: ProcessOptions) => {
    const own = [...(addresses.get(zone) ?? []), ...argsIn(zone)];
    const member = await startProcess(`member-${zone}`, zone, own, how);
    members.set(zone, member);
    return member;
  };
  let another: Tessera | undefined;
  const startAnother = async (zone?: Zone) => {
    if (zone) another = await startProcess(`another-${zone}`, zone, argsIn(zone));
  };
  const startWorker = async (at: number) => {
    const own = ['--role', 'worker', ...args];
    workers[at] = await startProcess(`worker-${at + 1}`, 'a', own);
  };
  const startGateway = (own: readonly string[] = []) =>
    startProcess('gateway', 'a', ['--role', 'gateway', ...own]);
  try {
    await Promise.all([
      ...CLUSTER_ZONES.map((zone) => start(zone)),
      startAnother(options.another),
      ...Array.from({ length: count }, (_, at) => startWorker(at)),
    ]);
  } catch (error) {
    await dispose();
    throw error;
  }
  const member = (zone: Zone) => members.get(zone)!;
  return {
    nats,
    s3,
    member,
    workers,
    startWorker,
    startGateway,
    startProcess,
    start,
    another,
    dispose,
  };
}

/** What the processes of a cluster share. */
export interface CommonParts {
  readonly nats: NatsServers;
  readonly s3: S3Account;
  readonly credentialsFile: string;
  /** The flags that all processes have. */
  argsOf(name: string, zone: string): readonly string[];
  /** Starts the named member, worker or gateway with the data directory of its predecessor. */
  startProcess(
    name: string,
    zone: string,
    args: readonly string[],
    options?: ProcessOptions,
  ): Promise<Tessera>;
  /** Stops everything, including the processes, and removes their files. */
  dispose(): Promise<void>;
}

const BUCKET = 'tessera';
/** Members make their streams first: on a busy machine three that start together take a minute. */
const START_MS_MAX = 90_000;

export interface CommonPartsOptions {
  /** As for a cluster. */
  readonly network?: Network | undefined;
  readonly authority?: string | undefined;
  readonly natsHomes?: ReadonlyMap<Zone, string> | undefined;
  readonly natsMaxFile?: (() => string) | undefined;
  readonly s3?: S3Account | undefined;
  readonly environment?: NodeJS.ProcessEnv | undefined;
  /** More lines for the configuration of each NATS server. */
  readonly natsSettings?: string;
}

export async function startCommonParts(options: CommonPartsOptions = {}): Promise<CommonParts> {
  const { network, authority, natsHomes: homes, natsMaxFile: maxFile } = options;
  const around = { ...(network && { network }), ...(homes && { homes }) };
  const settings = options.natsSettings ?? '';
  const [nats, s3] = await Promise.all([
    startNatsServers({ ...around, settings, ...(maxFile && { maxFile }) }),
    options.s3 ?? newS3Account(),
  ]);
  const directory = await mkdtemp(join(tmpdir(), 'tessera-cluster-'));
  const processes: Tessera[] = [];
  const credentials = join(directory, 'credentials.json');
  const key = CLUSTER_KEY;
  await writeFile(credentials, JSON.stringify({ keys: [key] }), { mode: 0o600 });
  await s3.newBucket(BUCKET);
  const argsOf = (name: string, zone: string) => [
    '--nats',
    nats.addresses.join(','),
    '--zone',
    zone,
    '--bucket',
    BUCKET,
    '--nats-monitors',
    nats.monitors.map((url) => new URL(url).host).join(','),
    '--s3-endpoint',
    s3.endpoint,
    '--s3-access-key',
    s3.credentials.accessKeyId,
    '--s3-secret-key',
    s3.credentials.secretAccessKey,
    '--member',
    name,
    '--credentials-file',
    credentials,
    '--query-workers',
    '1',
  ];
  return {
    nats,
    s3,
    credentialsFile: credentials,
    argsOf,
    async startProcess(name, zone, args, own) {
      const started = await startTessera({
        key,
        environment: options.environment ?? {},
        ...own,
        dataDir: join(directory, name),
        started: (pid) => network?.join(name, pid),
        ...(authority && { authority }),
        startMsMax: START_MS_MAX,
        args: [...argsOf(name, zone), ...args],
      });
      processes.push(started);
      return started;
    },
    async dispose() {
      await Promise.all(processes.map((each) => each.kill()));
      await Promise.all([nats.dispose(), s3.dispose()]);
      await rm(directory, { recursive: true, force: true });
    },
  };
}
