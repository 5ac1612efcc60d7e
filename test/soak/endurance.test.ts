/**
 * Runs a fleet for months of the servers' clocks, with everything switched on. Processes are killed
 * in the first third of the time. They then run undisturbed, because a restart would hide a leak.
 *
 * TESSERA_ENDURANCE_OF is `server` or `cluster`, and TESSERA_ENDURANCE_SECONDS sets the duration.
 * A full run lasts at least until retention has set in. One that is scaled down ends before that,
 * so it checks the rows, the crashes and the backup, but not the growth of resources.
 */

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';
import { testSetting } from '../harness/environment.ts';
import { scaled, testScale } from '../harness/scale.ts';
import { metric } from '../support/servers/metric.ts';
import { startNotificationReceiver } from '../support/servers/notification-receiver.ts';
import { makeDataDir, runCommand, startTessera } from '../support/servers/tessera.ts';
import { clockFlags, type Deployment, oneServer, threeZones } from './endurance/deployment.ts';
import { DAY_MS, Fleet, ROUND_MS } from './endurance/fleet.ts';
import { auditAlerts, createLargeWork, loadAndChange } from './endurance/large-work.ts';
import { growthOf, type LiveMemory, liveMemoryOf } from './endurance/live-memory.ts';
import { Visitor } from './endurance/visitor.ts';
import { grown, mediansOf, takeVitals, type Vitals } from './endurance/vitals.ts';

const DURATION_MS = Number(testSetting('TESSERA_ENDURANCE_SECONDS') ?? scaled(60)) * 1000;
/** By then the first rows have expired, and their files have left the store. */
const STEADY_DAY = 56;
/** Two days include a crash and a move. */
const DAYS_MIN = testScale < 1 ? 2 : 68;
const DAY_MS_MAX = 300_000;
const isSteadyInTheEnd = DAYS_MIN > STEADY_DAY;
const [CRASH_EVERY_DAYS, MOVE_EVERY_DAYS] = [3, 4];

const isCluster = testSetting('TESSERA_ENDURANCE_OF') === 'cluster';
const [name, start] = isCluster ? ['a cluster', threeZones] : ['a server', oneServer];

test(`${name} endures at least ${DAYS_MIN} days`, {
  timeout: DURATION_MS + (DAYS_MIN + 2) * DAY_MS_MAX,
}, async () => {
  const directory = await makeDataDir();
  onTestFinished(() => rm(directory, { recursive: true }));
  const fleet = new Fleet(directory);
  const visitor = await Visitor.start(directory, fleet.nowMs);
  onTestFinished(() => visitor.away.kill());
  fleet.neighbours = [visitor.away];
  const webhook = await startNotificationReceiver();
  onTestFinished(() => webhook.stop());
  const flags = [...visitor.home.flags, '--alert-destinations', `ops=${webhook.url}/hook`];
  const deployment = await start(directory, () => fleet.nowMs, { ...visitor.home, flags });
  onTestFinished(deployment.dispose);
  onTestFailed(() => {
    for (const server of deployment.servers()) console.log(server.log().slice(-10_000));
  });
  fleet.servers = deployment.servers;
  await fleet.create();
  await createLargeWork(fleet);

  const startMs = performance.now();
  const steady: Vitals[] = [];
  const processes = () => [...deployment.servers(), ...deployment.workers()];
  const live = processes().map((): LiveMemory[] => []);
  let crashes = 0;
  const crash = async () => {
    // The delays spread the crashes over all parts of a round.
    await sleep((crashes * 377) % 2000);
    await deployment.crash(crashes++);
  };
  for (let day = 1, progress = 0; progress < 1; day++) {
    await Promise.all([
      runDay(fleet),
      progress < 1 / 3 && day % CRASH_EVERY_DAYS === 1 && crash(),
      day % MOVE_EVERY_DAYS === 2 && visitor.move(),
    ]);
    await auditAlerts(fleet, webhook);
    const vitals = await takeVitals(deployment, fleet);
    console.log(`${name}: ${JSON.stringify(vitals)}`);
    progress = Math.min((performance.now() - startMs) / DURATION_MS, day / DAYS_MIN);
    if (progress >= 0.5 && day >= STEADY_DAY) steady.push(vitals);
    if (progress < 0.5) continue;
    for (const [at, each] of processes().entries())
      live[at]!.push(await liveMemoryOf(each, directory));
  }
  await Promise.all([runDay(fleet), crash()]);
  await auditBackup(deployment, fleet, join(directory, 'restored'));

  expect(crashes).toBeGreaterThan(1);
  expect(visitor.moves).toBeGreaterThan(0);
  const growth = live.flatMap((days, process) =>
    growthOf(days, isCluster).map((row) => ({ process, ...row })),
  );
  console.table(growth);
  if (!isSteadyInTheEnd) return;
  expect(growth.filter(({ end, endMax }) => !(end <= endMax))).toEqual([]);
  const quarter = Math.ceil(steady.length / 4);
  const [first, last] = [mediansOf(steady.slice(0, quarter)), mediansOf(steady.slice(-quarter))];
  console.log(`${name}: ${fleet.acknowledged} rows, ${crashes} crashes, retries:`, fleet.errors);
  const starts = new Map(Object.entries(first));
  const rows = Object.entries(last).map(([key, end]) => [key, { start: starts.get(key), end }]);
  console.table(Object.fromEntries(rows));
  expect(Math.min(last.residentMb, last.heapMb, last.descriptors, last.objects)).toBeGreaterThan(0);
  expect(last.diskMb).toBeGreaterThan(0);
  expect(last.retilings).toBeGreaterThan(first.retilings);
  expect(last.fragmentBytes > first.fragmentBytes).toBe(isCluster);
  expect(grown(first, last, processes().length)).toEqual([]);
});

async function runDay(fleet: Fleet): Promise<void> {
  for (let round = 0; round < DAY_MS / ROUND_MS; round++)
    await Promise.all([round === 0 && loadAndChange(fleet), fleet.round()]);
  await fleet.audit();
}

/** Kills all servers once the backup has caught up, and audits a server that is restored from it. */
async function auditBackup({ servers, backup }: Deployment, fleet: Fleet, dataDir: string) {
  for (const { url } of servers())
    await expect
      .poll(() => metric(url, 'tessera_backup_lag_seconds'), { timeout: 120_000 })
      .toBe(0);
  await Promise.all(servers().map((server) => server.kill()));
  for (const args of [['verify'], ['restore', '--into', dataDir]]) {
    const { code, stderr } = await runCommand(
      ['backup', ...args, backup.target],
      backup.environment,
    );
    expect(code, stderr).toBe(0);
  }
  const restored = await startTessera({ dataDir, args: clockFlags(fleet.nowMs) });
  onTestFinished(() => restored.kill());
  fleet.servers = () => [restored];
  await fleet.audit();
}
