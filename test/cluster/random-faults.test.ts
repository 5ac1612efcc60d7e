/**
 * Random faults, one after another, while clients write and read on all members: processes crash,
 * shut down or pause, the network is partitioned, the object store is unavailable, and the disk of
 * a NATS server fills up. Acknowledged rows are stored exactly once, and no query misses them.
 *
 *   fault ──► lasts for seconds ──► ends ──► all processes healthy ──► a sample is printed ──► …
 *
 * TESSERA_CLUSTER_SECONDS sets the duration, and TESSERA_TEST_SEED selects the faults. Only soak
 * tests do this, as it takes minutes. Other runs inject only a full disk, after which the shipped
 * health check restarts the NATS server. Both need a NATS version that does not hang on a full
 * disk.
 */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { appendFile, rm, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, onTestFailed, test, vi } from 'vitest';
import { NATS_VERSION_SAFE } from '../../src/base/limits/substrate.ts';
import { CLUSTER_ZONES, type Cluster, startCluster } from '../support/cluster.ts';
import { natsCheck } from '../support/nats-check.ts';
import type { Zone } from '../support/nats-servers.ts';
import { Network } from '../support/network.ts';
import { hasNewNats } from '../support/new-nats.ts';
import { PowerDisk } from '../support/power-disk.ts';
import { seededRandom } from '../support/seeded-random.ts';
import type { Tessera } from '../support/tessera.ts';
import { testSeed } from '../support/test-seed.ts';
import { CUTS } from './cuts.ts';
import { rowsOf, Traffic } from './traffic.ts';

const run = promisify(execFile);
const SECONDS = Number(process.env['TESSERA_CLUSTER_SECONDS'] ?? 0);
const LASTS_MS = { least: 500, most: 15_000 };
const CALM_MS = 3000;
/** A server that hangs fails the test instead of holding it up. */
const ANSWER_MS_MAX = 20_000;
/** All processes must be healthy again within this time, even on a busy machine. */
const WELL = { timeout: 120_000, interval: 200 };
const DatabaseName = 'random';
/** Rows of the one table stay in memory; those of the other are older, and become objects. */
const TABLES = [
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

const hasNats = hasNewNats();
const random = seededRandom(testSeed);
const network = new Network();
const disks = new Map<Zone, PowerDisk>();
let cluster: Cluster;

beforeAll(async () => {
  if (!hasNats) return;
  for (const zone of CLUSTER_ZONES) {
    const disk = await PowerDisk.make().catch((error: unknown) => error);
    if (disk instanceof PowerDisk) disks.set(zone, disk);
    else console.warn(`no disk is filled, as none can be mounted: ${disk}`);
  }
  const homes = new Map([...disks].map(([zone, { directory }]) => [zone, directory]));
  const natsHomes = disks.size === CLUSTER_ZONES.length ? { natsHomes: homes } : {};
  cluster = await startCluster(SMALL, { network, ...natsHomes });
  await cluster.member('a').write.send(new CreateDatabaseCommand({ DatabaseName }));
  for (const TableName of [...TABLES.map(({ name }) => name), 'texts', 'beside_full_disk']) {
    const table = { DatabaseName, TableName, ...TABLE_SETTINGS };
    await cluster.member('a').write.send(new CreateTableCommand(table));
  }
}, 180_000);

afterAll(async () => {
  await cluster?.dispose();
  network.close();
  for (const disk of disks.values()) await disk.dispose();
});

/** Restarts a member that fails to start, as a process supervisor would. */
async function startMember(zone: Zone): Promise<void> {
  await cluster.start(zone).catch(async (error: Error) => {
    console.log(`the member of zone ${zone} did not start: ${error.message.slice(-2000)}`);
    await describeAll();
    await cluster.start(zone);
  });
}

/** Prints the status that the members and NATS servers report. */
async function describeAll(): Promise<void> {
  for (const [at, zone] of CLUSTER_ZONES.entries()) {
    const member = cluster.member(zone);
    const signal = AbortSignal.timeout(ANSWER_MS_MAX);
    const ready = await fetch(`${member.url}/ready`, { signal }).then(
      (page) => page.text(),
      String,
    );
    console.log(`member of zone ${zone}: ${ready}\n${member.log().slice(-5000)}`);
    const ask = async (path: string) => {
      const answer = await fetch(`${cluster.nats.monitors[at]}${path}`).catch(String);
      return typeof answer === 'string' ? answer : await answer.text();
    };
    const streams = (await ask('/jsz?streams=1')).match(/"(name|leader)": ".*"/g);
    const log = cluster.nats.log(zone).slice(-3000);
    console.log(`NATS ${zone}: ${await ask('/healthz')}\n${streams}\n${log}`);
  }
}

type Fault = (zone: Zone, lasts: () => Promise<void>) => Promise<void>;

const FAULTS: Readonly<Record<string, Fault>> = {
  'the member dies': async (zone, lasts) => {
    await cluster.member(zone).kill();
    await lasts();
    await startMember(zone);
  },
  'the member is stopped': async (zone, lasts) => {
    expect(await cluster.member(zone).stop()).toBe(0);
    await lasts();
    await startMember(zone);
  },
  'the member stands still': async (zone, lasts) => {
    const { pid } = cluster.member(zone);
    process.kill(pid, 'SIGSTOP');
    await lasts();
    process.kill(pid, 'SIGCONT');
  },
  'the NATS server dies': async (zone, lasts) => {
    await cluster.nats.kill(zone);
    await lasts();
    await cluster.nats.start(zone);
  },
  'the NATS server stands still': async (zone, lasts) => {
    cluster.nats.pause(zone);
    await lasts();
    cluster.nats.resume(zone);
  },
  'all of the zone dies': async (zone, lasts) => {
    await Promise.all([cluster.member(zone).kill(), cluster.nats.kill(zone)]);
    await lasts();
    await Promise.all([startMember(zone), cluster.nats.start(zone)]);
  },
  'the network is cut': async (_zone, lasts) => {
    const [, { isCut, givenUp }] = CUTS[random.integer(CUTS.length)]!;
    network.cut(isCut);
    await lasts();
    network.heal({ givenUp });
  },
  'the object store is away': async (_zone, lasts) => {
    await cluster.s3.kill();
    await lasts();
    await cluster.s3.start();
  },
  'the disk of the NATS server is full': async (zone, lasts) => {
    if (disks.has(zone)) await fillDisk(zone, lasts());
  },
};

/** Fills the disk of a NATS server for a while, and does what the shipped deployment does then. */
async function fillDisk(zone: Zone, over: Promise<void>): Promise<void> {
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
async function checkHealth(zone: Zone): Promise<void> {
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
async function writeUntil(zone: Zone, fault: RegExp): Promise<void> {
  const url = `${cluster.nats.monitors[CLUSTER_ZONES.indexOf(zone)]}/healthz`;
  const told = async () =>
    (await fetch(url, { signal: AbortSignal.timeout(ANSWER_MS_MAX) })).text();
  while (!fault.test(await told())) await writeTexts();
}

async function allWell(): Promise<void> {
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

/** The memory, open files and disk usage of a process and its data directory. */
async function useOf({ pid, dataDir }: Tessera): Promise<string> {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const resident = Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1024;
  const files = readdirSync(`/proc/${pid}/fd`).length;
  return `${resident.toFixed(0)} MB, ${files} files, ${await megabytesIn(dataDir)} MB on disk`;
}

async function megabytesIn(directory: string): Promise<string> {
  // If a file is removed meanwhile, `du` fails, but has counted the others.
  const counted = await run('du', ['-sk', directory]).catch((error: { stdout: string }) => error);
  return (Number.parseInt(counted.stdout, 10) / 1024).toFixed(1);
}

function quantile(sorted: readonly number[], part: number): string {
  return (sorted[Math.floor(sorted.length * part)] ?? 0).toFixed(0);
}

async function sample(all: readonly Traffic[]): Promise<void> {
  const parts = CLUSTER_ZONES.map(async (zone) => {
    const disk = disks.get(zone);
    const streams = disk === undefined ? '' : `, NATS ${await megabytesIn(disk.directory)} MB`;
    return `${zone} ${await useOf(cluster.member(zone))}${streams}`;
  });
  const latencies = all.flatMap((traffic) => traffic.takeLatencies()).toSorted((a, b) => a - b);
  const [half, most] = [quantile(latencies, 0.5), quantile(latencies, 0.99)];
  console.log(`  ${(await Promise.all(parts)).join('; ')}; p50 ${half} ms, p99 ${most} ms; ${all}`);
}

test('the health check recovers a NATS server that could not write', async ({ skip }) => {
  if (!hasNats) skip(`this needs nats-server ${NATS_VERSION_SAFE.join('.')} or newer`);
  if (disks.size < CLUSTER_ZONES.length) skip('no disk can be mounted');
  const load = { writers: 2, database: DatabaseName, table: 'beside_full_disk' };
  const traffic = new Traffic({ members: () => [cluster.member('a')], ...load });
  await fillDisk('b', writeUntil('b', /not enabled|write error/i));
  await allWell();
  // JetStream stays on after an error of another kind, such as a file that may not grow.
  await run('prlimit', ['--pid', `${cluster.nats.pid('c')}`, '--fsize=1']);
  await writeUntil('c', /write error|not enabled/i);
  await checkHealth('c');
  await allWell();
  await traffic.stop();
  expect(await traffic.faultsAt(cluster.member('b'))).toEqual([]);
});

test.skipIf(SECONDS === 0 || !hasNats)(
  `acknowledged rows are stored exactly once after ${SECONDS} s of random faults`,
  async () => {
    let now = 'nothing was wrong yet';
    onTestFailed(async () => {
      console.log(`when it failed: ${now}`);
      await describeAll();
    });
    const members = () => CLUSTER_ZONES.map((zone) => cluster.member(zone));
    const all = TABLES.map(({ name: table, ageMs }) => {
      const load = { writers: 2, pauseMs: 200, ageMs };
      return new Traffic({ members, database: DatabaseName, table, ...load });
    });
    const names = Object.keys(FAULTS);
    const startMs = performance.now();
    while (performance.now() - startMs < SECONDS * 1000) {
      await sleep(CALM_MS);
      for (const traffic of all) traffic.takeStall();
      const name = names[random.integer(names.length)]!;
      const zone = CLUSTER_ZONES[random.integer(CLUSTER_ZONES.length)]!;
      const lastsMs = LASTS_MS.least + random.integer(LASTS_MS.most - LASTS_MS.least);
      now = `zone ${zone}: ${name} for ${lastsMs} ms`;
      await FAULTS[name]!(zone, () => sleep(lastsMs));
      await allWell();
      const stalls = all.map((traffic) => Math.round(traffic.takeStall()));
      const elapsed = ((performance.now() - startMs) / 1000).toFixed(0);
      console.log(`${elapsed} s, ${now}; stalls ${stalls} ms`);
      await sample(all);
      for (const { stale } of all) expect(stale).toEqual([]);
    }
    await Promise.all(all.map((traffic) => traffic.stop()));
    for (const traffic of all) {
      expect(traffic.acknowledged.size).toBeGreaterThan(0);
      for (const member of members()) {
        expect(await vi.waitFor(() => traffic.faultsAt(member), WELL)).toEqual([]);
      }
    }
  },
  SECONDS * 1000 + 600_000,
);
