/**
 * `npm run bench -- workers [--rows 50000000] [--object-rows 2000000] [--cgroups]`
 *
 * Measures the CPU time of each process for large queries, with four workers and with none. All
 * share this machine, so wall-clock time would say little. The benchmark fails if results differ.
 * With `--cgroups`, which needs root, it also times four workers against one, each on a quarter core.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { sumOf } from '../src/base/arithmetic.ts';
import { ColdMember, DAY_MS } from '../test/support/cold-member.ts';
import { metricOf } from '../test/support/metric-of.ts';
import { startS3Server } from '../test/support/s3-server.ts';
import type { Tessera } from '../test/support/tessera.ts';
import { limitCpu } from './lib/cpu-quota.ts';
import { recordFigures } from './lib/figures.ts';
import { numberFlag, switchFlag } from './lib/flags.ts';
import { cpuSeconds, describeMachine } from './lib/machine.ts';

const [DEVICES, DAYS, WORKERS] = [2000, 120, 4];
const READINGS = Math.floor(numberFlag('rows', 50_000_000) / DEVICES);
const OBJECT_ROWS = numberFlag('object-rows', 2_000_000);
/** The caches are too small for the table, as for the tables that workers are meant for. */
const MEMORY = ['--memory-limit', '4G', '--object-cache-limit', '8M'];
/** A query is repeated until its runs have taken this long. */
const MEASURED_MS_MIN = 1500;

console.log(`machine   ${describeMachine()}`);
const sizes = ['--tile-rows', `${OBJECT_ROWS}`, '--fragment-values', `${4 * OBJECT_ROWS}`];
const member = await ColdMember.start(await startS3Server(), [
  ...sizes,
  ...MEMORY,
  '--query-workers',
  '1',
]);
const sql = (text: string) => () => member.sql(text.replaceAll('$', 'lab.hosts'));
const QUERIES: Readonly<Record<string, () => Promise<unknown>>> = {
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
  UNLOAD: async () => {
    const query = 'SELECT time, device, volts FROM $ WHERE volts > 234.5';
    return (await sql(`UNLOAD (${query}) TO 's3://exports/' WITH (format = 'PARQUET')`)())[0]![0];
  },
  // One process has no memory for the samples of all days.
  PromQL: () => member.promql('sum by (site) (sum_over_time(hosts_rssi[1d]))', DAYS / 3),
};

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
  const alone = new Map<string, Awaited<ReturnType<typeof measure>>>();
  for (const [name, query] of Object.entries(QUERIES)) alone.set(name, await measure(query, []));
  const workers = await startWorkers('worker');
  for (const [row, query] of Object.entries(QUERIES)) {
    const [one, { result, seconds, bytes }] = [alone.get(row)!, await measure(query, workers)];
    if (one.result !== undefined && result !== one.result) throw new Error(`${row} differs`);
    const total = sumOf(seconds, (own) => own);
    const cells = {
      'CPU, s': result && total,
      'times that of one process': one.result ? total / one.seconds[0]! : 'refused there',
      'member, %': Math.round((100 * seconds[0]!) / total),
      'busiest worker, %': Math.round((100 * Math.max(...seconds.slice(1))) / total),
      'kB received': Math.round(bytes / 1000),
    };
    console.log(row.padEnd(24), JSON.stringify(cells));
    recordFigures({ table: 'workers', row, cells });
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

async function compareLimited(workers: readonly Tessera[]): Promise<void> {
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

async function cpuOf(processes: readonly Tessera[], work: () => Promise<void>) {
  const before = processes.map(({ pid }) => cpuSeconds(pid));
  await work();
  return processes.map(({ pid }, at) => cpuSeconds(pid) - before[at]!);
}

/** The first run fills the disk caches. There is no result if the query is refused for its memory. */
async function measure(query: () => Promise<unknown>, workers: readonly Tessera[]) {
  const processes = [member.server, ...workers];
  const received = () => metricOf([member.server], 'tessera_query_fragments_received_bytes_total');
  const result = await query().then(JSON.stringify, (error: Error) => {
    if (!/memory/.test(error.message)) throw error;
    return undefined;
  });
  const bytesBefore = await received();
  const untilMs = performance.now() + MEASURED_MS_MIN;
  let runs = 0;
  const all = await cpuOf(processes, async () => {
    for (; result !== undefined && performance.now() < untilMs; runs++) await query();
  });
  const seconds = all.map((own) => own / runs);
  return { result, seconds, bytes: ((await received()) - bytesBefore) / runs };
}
