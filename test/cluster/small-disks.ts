/** A cluster whose NATS servers have disks that are small enough to be filled. */
import { execFile } from 'node:child_process';
import { appendFile, rm, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { expect, onTestFinished, vi } from 'vitest';
import { isMet } from '../harness/needs.ts';
import { Network } from '../support/faults/network.ts';
import { PowerDisk } from '../support/faults/power-disk.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { CLUSTER_ZONES, type Cluster, startCluster } from '../support/servers/cluster.ts';
import { natsCheck } from '../support/servers/nats-check.ts';
import type { Zone } from '../support/servers/nats-servers.ts';
import type { S3Account } from '../support/servers/s3-server.ts';
import { testSeed } from '../support/test-seed.ts';
import { rowsOf } from './traffic.ts';

const run = promisify(execFile);
/** A server that hangs fails the test instead of holding it up. */
export const ANSWER_MS_MAX = 20_000;
/** All processes must be healthy again within this time, even on a busy machine. */
export const WELL = { timeout: 120_000, interval: 200 };
export const DatabaseName = 'random';
/** Rows of the one table stay in memory; those of the other are older, and become objects. */
export const TABLES = [
  { name: 'recent', ageMs: 3_600_000 },
  { name: 'late', ageMs: 7 * 3_600_000 },
] as const;
const TABLE_SETTINGS = {
  RetentionProperties: {
    MemoryStoreRetentionPeriodInHours: 3,
    MagneticStoreRetentionPeriodInDays: 30,
  },
  MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
};
/** Several servers share this machine. */
const SMALL = ['--memory-limit', '700M', '--tile-rows', '20000'];

const random = seededRandom(testSeed);
export const network = new Network();
export const disks = new Map<Zone, PowerDisk>();
export let cluster: Cluster;

/** Starts the cluster for the current test. Its NATS servers get disks if any can be mounted. */
export async function startOnSmallDisks(store: { readonly s3?: S3Account } = {}): Promise<void> {
  onTestFinished(async () => {
    await cluster?.dispose();
    network.close();
    for (const disk of disks.values()) await disk.dispose();
  });
  for (const zone of isMet('mounts') ? CLUSTER_ZONES : []) disks.set(zone, await PowerDisk.make());
  const homes = new Map([...disks].map(([zone, { directory }]) => [zone, directory]));
  const natsHomes = disks.size === CLUSTER_ZONES.length ? { natsHomes: homes } : {};
  cluster = await startCluster(SMALL, { network, ...natsHomes, ...store });
  await cluster.member('a').write.send(new CreateDatabaseCommand({ DatabaseName }));
  for (const TableName of [...TABLES.map(({ name }) => name), 'texts', 'beside_full_disk']) {
    const table = { DatabaseName, TableName, ...TABLE_SETTINGS };
    await cluster.member('a').write.send(new CreateTableCommand(table));
  }
}

/** Fills the disk of a NATS server for a while, and does what the shipped deployment does then. */
export async function fillDisk(zone: Zone, over: Promise<void>): Promise<void> {
  const ballast = join(dirname(disks.get(zone)!.directory), 'ballast');
  const chunk = Buffer.alloc(64 * 1024);
  const add = () =>
    appendFile(ballast, chunk).then(
      () => true,
      () => false,
    );
  const { bfree, bsize } = await statfs(dirname(ballast));
  await run('fallocate', ['-l', String(Math.floor(bfree * bsize * 0.9)), ballast]);
  const isOver = over.then(() => true);
  try {
    // Space that other processes free in the meantime is filled too.
    for (let end = false; !end; end = await Promise.race([isOver, sleep(200, false)])) {
      while (await add());
    }
  } finally {
    await rm(ballast);
  }
  await checkHealth(zone);
}

/**
 * Runs the health check of deploy/compose.yaml on a server that has recovered, and acts as Docker.
 */
export async function checkHealth(zone: Zone): Promise<void> {
  const monitor = cluster.nats.monitors[CLUSTER_ZONES.indexOf(zone)]!;
  const check = { monitor, pid: cluster.nats.pid(zone), tools: 'busybox' } as const;
  if ((await (await natsCheck(check)).run({ recoverySeconds: 0 })) !== 'restarted') return;
  process.kill(check.pid);
  await cluster.nats.ended(zone);
  await cluster.nats.stop(zone);
  await cluster.nats.start(zone);
}

/** Tries to write 200 KB, so that the servers need more disk space. */
async function writeTexts(): Promise<void> {
  const Records = Array.from({ length: 100 }, (_, at) => ({
    Dimensions: [{ Name: 'host', Value: `h${at}` }],
    MeasureName: 'text',
    MeasureValue: `${random.integer(2 ** 31)}`.padEnd(2000, String(at)),
    MeasureValueType: 'VARCHAR' as const,
    Time: String(Date.now()),
  }));
  const command = new WriteRecordsCommand({ DatabaseName, TableName: 'texts', Records });
  await cluster
    .member('a')
    .write.send(command)
    .catch(() => {});
}

/** Writes until the NATS server reports this error. */
export async function writeUntil(zone: Zone, fault: RegExp): Promise<void> {
  const url = `${cluster.nats.monitors[CLUSTER_ZONES.indexOf(zone)]}/healthz`;
  const told = async () =>
    (await fetch(url, { signal: AbortSignal.timeout(ANSWER_MS_MAX) })).text();
  while (!fault.test(await told())) await writeTexts();
}

export async function allWell(): Promise<void> {
  await vi.waitFor(() => cluster.nats.healthy(), WELL);
  for (const zone of CLUSTER_ZONES) {
    const { url, query } = cluster.member(zone);
    const statusOf = async () => {
      const signal = AbortSignal.timeout(ANSWER_MS_MAX);
      return (await fetch(`${url}/ready`, { signal })).status;
    };
    await vi.waitFor(async () => expect(await statusOf()).toBe(200), WELL);
    for (const { name } of TABLES) {
      const sql = `SELECT count(*) FROM ${DatabaseName}.${name}`;
      await vi.waitFor(() => rowsOf(query, sql), WELL);
    }
  }
}
