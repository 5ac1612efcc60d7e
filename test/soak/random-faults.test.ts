/**
 * Random faults, one after another, while clients write and read on all members: processes crash,
 * shut down or pause, the network is partitioned, the object store is unavailable, and the disk of
 * a NATS server fills up. Acknowledged rows are stored exactly once, and no query misses them.
 *
 *   fault ──► lasts for seconds ──► ends ──► all processes healthy ──► a sample is printed ──► …
 *
 * TESSERA_CLUSTER_SECONDS sets the duration, and TESSERA_TEST_SEED selects the faults.
 */

import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CUTS } from '../cluster/cuts.ts';
import {
  ANSWER_MS_MAX,
  allWell,
  cluster,
  DatabaseName,
  disks,
  fillDisk,
  network,
  startOnSmallDisks,
  TABLES,
  WELL,
} from '../cluster/small-disks.ts';
import { Traffic } from '../cluster/traffic.ts';
import { testSetting } from '../harness/environment.ts';
import { needs } from '../harness/needs.ts';
import { scaled } from '../harness/scale.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { CLUSTER_ZONES } from '../support/servers/cluster.ts';
import type { Zone } from '../support/servers/nats-servers.ts';
import type { S3Server } from '../support/servers/s3-server.ts';
import { startS3Server } from '../support/servers/s3-server.ts';
import type { Tessera } from '../support/servers/tessera.ts';
import { testSeed } from '../support/test-seed.ts';

const run = promisify(execFile);
const SECONDS = Number(testSetting('TESSERA_CLUSTER_SECONDS') ?? scaled(60));
const LASTS_MS = { least: 500, most: 15_000 };
const CALM_MS = 3000;

const random = seededRandom(testSeed);
let s3: S3Server;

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
    await s3.kill();
    await lasts();
    await s3.start();
  },
  'the disk of the NATS server is full': async (zone, lasts) => {
    if (disks.has(zone)) await fillDisk(zone, lasts());
  },
};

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

test(`acknowledged rows are stored exactly once after ${SECONDS} s of random faults`, {
  ...needs('recommended-nats'),
  timeout: SECONDS * 1000 + 600_000,
}, async () => {
  s3 = await startS3Server();
  await startOnSmallDisks({ s3 });
  let now = 'nothing was wrong yet';
  onTestFinished(async ({ task }) => {
    if (task.result?.state !== 'fail') return;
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
});
