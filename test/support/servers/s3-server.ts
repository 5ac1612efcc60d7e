/**
 * A real S3-compatible store for tests: Ceph's object gateway from Debian's packages, backed by one
 * monitor and one OSD, on free local ports. It starts in about three seconds.
 *
 *   SDK ──HTTP──► radosgw ──► ceph-osd ──► memory
 *
 * Objects are kept in memory, so they survive only a crash of the gateway. All daemons exit with
 * the process that started them.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { freePorts } from '../../../src/cli/processes/free-ports.ts';

const run = promisify(execFile);
const START_MS_MAX = 60_000;
const COMMAND_MS_MAX = 30_000;
/** The maximum number of keys per list response. Other stores return a thousand. */
export const LISTED_MAX = 50;

/** The variable through which test/harness/object-store.ts announces the store of a run. */
export const SHARED_STORE = 'TEST_OBJECT_STORE';

/** An account has its own namespace for buckets. */
export interface S3Account {
  readonly endpoint: string;
  readonly region: string;
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string };
  newBucket(name: string): Promise<void>;
  /** Makes its objects unavailable for good. */
  dispose(): Promise<void>;
}

export interface S3Server extends S3Account {
  /** The path of Ceph's configuration file. */
  readonly configuration: string;
  /** Kills the gateway, as in a crash; the objects survive. */
  kill(): Promise<void>;
  /** Restarts the gateway; resolves when it responds. */
  start(): Promise<void>;
  /** Stops all daemons and removes their files. */
  dispose(): Promise<void>;
}

export async function startS3Server(): Promise<S3Server> {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-s3-'));
  const [monitor = 0, port = 0] = await freePorts(2);
  const endpoint = `http://127.0.0.1:${port}`;
  const store = new Ceph(directory, monitor);
  let gateway: ChildProcess | undefined;
  const start = async () => {
    const listen = `--rgw-frontends=beast endpoint=127.0.0.1:${port} tcp_nodelay=1`;
    gateway = store.spawn('radosgw', '-n', 'client.rgw', listen);
    await store.answers(gateway, endpoint);
  };
  const kill = async () => {
    if (gateway !== undefined) await end(gateway);
  };
  const dispose = async () => {
    await store.end();
    await rm(directory, { recursive: true, force: true });
  };
  try {
    await store.start();
    await start();
    const { configuration } = store;
    const account = await newAccount({ endpoint, configuration }, '');
    return { ...account, configuration, kill, start, dispose };
  } catch (error) {
    await dispose();
    throw error;
  }
}

/** Returns a new account in the store of this run, or starts a store if the run has none. */
export function newS3Account(): Promise<S3Account> {
  const shared = process.env[SHARED_STORE];
  if (shared === undefined) return startS3Server();
  return newAccount(JSON.parse(shared), randomUUID().slice(0, 8));
}

async function newAccount(
  { endpoint, configuration }: Pick<S3Server, 'endpoint' | 'configuration'>,
  tenant: string,
): Promise<S3Account> {
  const credentials = { accessKeyId: `tessera${tenant}`, secretAccessKey: 'tessera-test' };
  const user = async (...args: readonly string[]) => {
    const all = ['-c', configuration, 'user', ...args, `--uid=${tenant && `${tenant}$`}test`];
    await run('radosgw-admin', all, { timeout: COMMAND_MS_MAX, killSignal: 'SIGKILL' });
  };
  const keys = [
    `--access-key=${credentials.accessKeyId}`,
    `--secret=${credentials.secretAccessKey}`,
  ];
  await user('create', '--display-name=test', ...keys);
  const access = { endpoint, region: 'us-east-1', credentials };
  const newBucket = async (name: string) => {
    const client = new S3Client({ ...access, forcePathStyle: true });
    await client.send(new CreateBucketCommand({ Bucket: name }));
    client.destroy();
  };
  return { ...access, newBucket, dispose: () => user('suspend') };
}

/** The storage backend of the gateway. */
class Ceph {
  readonly #directory: string;
  readonly configuration: string;
  readonly #monitor: string;
  readonly #children: ChildProcess[] = [];

  constructor(directory: string, monitorPort: number) {
    this.#directory = directory;
    this.configuration = join(directory, 'ceph.conf');
    this.#monitor = `[v2:127.0.0.1:${monitorPort}]`;
  }

  async start(): Promise<void> {
    const [cluster, disk] = [randomUUID(), randomUUID()];
    const map = join(this.#directory, 'monmap');
    await mkdir(join(this.#directory, 'osd'));
    await writeFile(this.configuration, configuration(this.#directory, cluster, this.#monitor));
    await run('monmaptool', ['--create', '--fsid', cluster, '--addv', 'a', this.#monitor, map]);
    await this.run('ceph-mon', '--mkfs', '-i', 'a', '--monmap', map);
    this.spawn('ceph-mon', '-i', 'a');
    await this.run('ceph', 'osd', 'new', disk, '0');
    await this.run('ceph-osd', '--mkfs', '-i', '0', '--osd-uuid', disk);
    this.spawn('ceph-osd', '-i', '0');
  }

  async run(program: string, ...options: readonly string[]): Promise<void> {
    const all = ['-c', this.configuration, ...options];
    await run(program, all, { timeout: COMMAND_MS_MAX, killSignal: 'SIGKILL' });
  }

  spawn(program: string, ...options: readonly string[]): ChildProcess {
    // The system kills it when this process ends, however that happens.
    const command = ['--pdeathsig', 'KILL', '--', program, '-f', '-c', this.configuration];
    const child = spawn('setpriv', [...command, ...options], { stdio: 'ignore' });
    this.#children.push(child);
    return child;
  }

  async answers(gateway: ChildProcess, endpoint: string): Promise<void> {
    const until = performance.now() + START_MS_MAX;
    while (performance.now() < until && gateway.exitCode === null) {
      // Nobody listens there until the gateway is up.
      const response = await fetch(endpoint, { signal: AbortSignal.timeout(1000) }).catch(() => {});
      await response?.arrayBuffer();
      if (response?.ok) return;
      await setTimeout(20);
    }
    const log = await readFile(join(this.#directory, 'client.rgw.log'), 'utf8').catch(String);
    throw new Error(`the S3 server did not get ready:\n${log}`);
  }

  async end(): Promise<void> {
    await Promise.all(this.#children.map(end));
  }
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = once(child, 'exit');
  child.kill('SIGKILL');
  await exited;
}

/** One replica, no authentication between daemons, and no delay to batch changes. */
function configuration(directory: string, cluster: string, monitor: string): string {
  const text = `
    [global]
    fsid = ${cluster}
    mon host = ${monitor}
    mon initial members = a
    mon data = ${directory}/mon
    osd data = ${directory}/osd
    run dir = ${directory}
    log file = ${directory}/$name.log
    admin socket = ${directory}/$name.asok
    public addr = 127.0.0.1
    ms bind msgr1 = false
    auth cluster required = none
    auth service required = none
    auth client required = none
    ms mon client mode = crc
    ms mon cluster mode = crc
    ms mon service mode = crc
    paxos propose interval = 0.02
    paxos min wait = 0.01
    mon allow pool size one = true
    osd pool default size = 1
    osd pool default min size = 1
    osd pool default pg num = 1
    osd pool default pgp num = 1
    osd pool default pg autoscale mode = off
    rgw rados pool pg num min = 1
    rgw max listing results = ${LISTED_MAX}
    osd crush chooseleaf type = 0
    osd objectstore = memstore
    memstore device bytes = 8G
  `;
  return text.trimStart().replaceAll(/^ +/gm, '');
}
