/**
 * `npm run bench -- workers [--rows 50000000] [--object-rows 2000000] [--devices 2000]
 * [--queries A,B…] [--cgroups]`
 *
 * Measures the CPU time of each process for large queries, with four workers and with none, in
 * turns. All share this machine, so wall-clock time would say little. They are confined to one
 * core, because a thread does less in a second while its neighbour is busy, and their CPU time at
 * rest is subtracted. The benchmark fails if results differ.
 *
 * With more than 5,000 devices, the workers re-tile the table while it is loaded. With `--cgroups`,
 * which needs root, it also times four workers against one, each on a quarter of a core.
 */

import { execFileSync } from 'node:child_process';
import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { sumOf } from '../src/base/numbers/arithmetic.ts';
import { ColdMember, DAY_MS } from '../test/support/servers/cold-member.ts';
import { startS3Server } from '../test/support/servers/s3-server.ts';
import type { Tessera } from '../test/support/servers/tessera.ts';
import { limitCpu } from './lib/cpu-quota.ts';
import { recordFigures } from './lib/figures.ts';
import { listFlag, numberFlag, switchFlag } from './lib/flags.ts';
import { describeMachine } from './lib/machine.ts';
import { compare, cpuOf, meterOf, type Run } from './workers/compare.ts';

const [DAYS, WORKERS] = [120, 4];
const DEVICES = numberFlag('devices', 2000);
const READINGS = Math.floor(numberFlag('rows', 50_000_000) / DEVICES);
const OBJECT_ROWS = numberFlag('object-rows', 2_000_000);
/** The caches are too small for the table, as for the tables that workers are meant for. */
const MEMORY = ['--memory-limit', '4G', '--object-cache-limit', '8M'];
/** With this hint the member runs a statement alone. */
const ALONE = '/*+ NO_FAST_PATHS(remote_aggregation) */';
const ALL_CORES = `0-${cpus().length - 1}`;

console.log(`machine   ${describeMachine()}`);
const sizes = ['--tile-rows', `${OBJECT_ROWS}`, '--fragment-values', `${4 * OBJECT_ROWS}`];
const member = await ColdMember.start(await startS3Server(), [
  ...sizes,
  ...MEMORY,
  '--query-workers',
  '1',
]);
const sql =
  (text: string) =>
  (hint = '') =>
    member.sql(hint + text.replaceAll('$', 'lab.hosts'));
const QUERIES: Readonly<Record<string, (hint?: string) => Promise<unknown>>> = {
  'few groups': sql('SELECT site, count(*) FROM $ WHERE volts > 234 GROUP BY 1 ORDER BY 1'),
  'a filter on a dimension': sql(
    "SELECT bin(time, 1d), max(volts) FROM $ WHERE dc = 'dc3' AND amps > 1 GROUP BY 1 ORDER BY 1",
  ),
  '240,000 groups': sql(
    'SELECT count(*), sum(r) FROM (SELECT device, bin(time, 1d), sum(rssi) AS r FROM $ WHERE amps > 1 GROUP BY 1, 2)',
  ),
  'distinct values': sql('SELECT count(DISTINCT step * 100 + rssi) FROM $'),
  interpolation:
    sql(`SELECT count(*), max(p.value) FROM (SELECT device, interpolate_linear(create_time_series(time, volts),
    sequence(min(time), max(time), 1d)) AS s FROM $ GROUP BY 1) CROSS JOIN UNNEST(s) AS p (time, value)`),
  summaries: sql('SELECT site, max(volts) FROM $ GROUP BY 1 ORDER BY 1'),
  'top ten': sql('SELECT device, time FROM $ ORDER BY amps DESC, 1, 2 LIMIT 10'),
  'join with 40 rows': sql('SELECT count(*) FROM $ JOIN lab.sites USING (site) WHERE amps > fuse'),
  window: sql(
    'SELECT max(d) FROM (SELECT volts - lag(volts) OVER (PARTITION BY device ORDER BY time) AS d FROM $)',
  ),
  UNLOAD: async (hint) => {
    const query = 'SELECT time, device, volts FROM $ WHERE volts > 234.5';
    return (
      await sql(`UNLOAD (${query}) TO 's3://exports/' WITH (format = 'PARQUET')`)(hint)
    )[0]![0];
  },
  'refresh of a view': refreshView,
  PromQL: () => member.promql('sum by (site) (sum_over_time(hosts_rssi[1d]))', DAYS / 3),
};
/** These take no hint, so they are measured alone before the workers start. */
const UNHINTED = ['refresh of a view', 'PromQL'];

try {
  member.store.latencyMs = 0;
  await member.parts.s3.newBucket('exports');
  const compactors = await startWorkers('compactor');
  const stepMs = Math.floor((DAYS * DAY_MS) / READINGS);
  await member.load({ devices: DEVICES, readings: READINGS, stepMs }, async (step, work) => {
    const [own = 0, ...others] = await cpuOf([member.server, ...compactors], work);
    const total = sumOf(others, (each) => each);
    console.log(`${step}: ${own.toFixed(1)} s in the member, ${total.toFixed(1)} s in workers`);
  });
  for (const worker of compactors) await worker.stop();
  const sites = Array.from({ length: 40 }, (_, at) => `('site${at}', ${at % 16})`);
  await member.sql('CREATE TABLE lab.sites (site varchar PRIMARY KEY, fuse double)');
  await member.sql(`INSERT INTO lab.sites VALUES ${sites}`);
  const rows = Object.keys(QUERIES).filter((row) => listFlag('queries')?.includes(row) ?? true);
  await onOneCore(() => member.restart({ keepsDisk: true }));
  const ofMember = await meterOf([member.server]);
  const earlier = new Map<string, Run>();
  for (const row of rows.filter((each) => UNHINTED.includes(each))) {
    await ofMember(QUERIES[row]!);
    earlier.set(row, await ofMember(QUERIES[row]!));
  }
  const workers = await onOneCore(() => startWorkers('worker'));
  const processes = [member.server, ...workers];
  const ofAll = await meterOf(processes);
  for (const row of rows) {
    const query = QUERIES[row]!;
    const alone = async () => earlier.get(row) ?? (await ofMember(() => query(ALONE)));
    await compare(row, processes, { alone, shared: () => ofAll(query) });
  }
  if (switchFlag('cgroups')) await compareLimited(workers);
} finally {
  await member.parts.dispose();
}

async function startWorkers(kind: string): Promise<readonly Tessera[]> {
  const names = Array.from({ length: WORKERS }, (_, at) => `${kind}-${at}`);
  const workers = await Promise.all(names.map((name) => member.startWorker(name, MEMORY)));
  return await sleep(2000, workers);
}

/** Processes inherit the cores of this one, and start as many threads as they then have cores. */
async function onOneCore<T>(start: () => Promise<T>): Promise<T> {
  confine(process.pid, '0');
  return await start().finally(() => confine(process.pid, ALL_CORES));
}

function confine(pid: number, cores: string): void {
  execFileSync('taskset', ['--all-tasks', '--pid', '--cpu-list', cores, `${pid}`]);
}

async function refreshView(): Promise<unknown> {
  const daily =
    'SELECT bin(time, 1d) AS day, site, sum(rssi) AS r FROM $ WHERE amps > 1 GROUP BY 1, 2';
  await sql(`CREATE MATERIALIZED VIEW lab.daily AS ${daily}`)();
  const progress = sql('SELECT progress FROM system.metadata.materialized_views');
  while (Number((await progress())[0]![0]) < 1) await member.advance(60_000);
  const result = await sql('SELECT count(*), sum(r) FROM lab.daily')();
  await sql('DROP MATERIALIZED VIEW lab.daily')();
  return result;
}

async function compareLimited(workers: readonly Tessera[]): Promise<void> {
  for (const { pid } of [member.server, ...workers]) confine(pid, ALL_CORES);
  const rows = ['few groups', '240,000 groups', 'join with 40 rows'];
  const timesWith = async (some: readonly Tessera[]) => {
    const times: number[] = [];
    for (const row of rows) {
      await QUERIES[row]!();
      const lifts = some.map(({ pid }) => limitCpu(pid, 1 / WORKERS));
      const startMs = performance.now();
      await QUERIES[row]!().finally(() => lifts.map((lift) => lift()));
      times.push((performance.now() - startMs) / 1000);
    }
    return times;
  };
  const four = await timesWith(workers);
  for (const worker of workers.slice(1)) await worker.stop();
  for (const [at, one] of (await timesWith(workers.slice(0, 1))).entries()) {
    const cells = { 'one worker, s': one, 'four, s': four[at]!, 'times as fast': one / four[at]! };
    console.log(rows[at]!.padEnd(24), JSON.stringify(cells));
    recordFigures({ table: 'limited workers', row: rows[at]!, cells });
  }
}
