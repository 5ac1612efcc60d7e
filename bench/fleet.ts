/**
 * `npm run bench -- fleet [--series N] [--readings N] [--scrapes] [--no-partition-key]
 *                         [--memory-limit SIZE] [--no-peers] [--data DIRECTORY]`
 *
 * Measures what one device of a large fleet costs after compaction. Rows arrive as line protocol in
 * time order, with churn and late rows. Without `--series`, it runs 1,000, 100,000 and a million
 * series with equal history. `--scrapes` shapes the rows like Prometheus samples, and adds
 * VictoriaMetrics, which is built with Go. `--data` keeps the rows for further runs of one size.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { comparison, measure, medianMs } from './fleet/measure.ts';
import { measureClickHouse, measureVictoriaMetrics } from './fleet/peers.ts';
import { linesOf, meters, scrapes, TABLE, type Workload } from './fleet/workloads.ts';
import { numberFlag, switchFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine } from './lib/machine.ts';
import { DIALECT, Tessera } from './lib/tsbs/tessera.ts';

const SIZES = switchFlag('series') ? [numberFlag('series', 1)] : [1000, 100_000, 1_000_000];
const READINGS = numberFlag('readings', 64);
const HOUR_MS = 3_600_000;
const SQL = { maxBy: 'max_by', timestamp: DIALECT.timestamp };

console.log(describeMachine());
for (const series of SIZES) await Harness.run((harness) => runFleet(harness, series));

async function runFleet(harness: Harness, series: number): Promise<void> {
  const workload = (switchFlag('scrapes') ? scrapes : meters)({ series });
  const hours = Math.ceil((READINGS * workload.intervalMs) / HOUR_MS);
  const dataDir = textFlag('data') ?? join(harness.directory, 'tessera');
  const isNew = !existsSync(dataDir);
  const flags = ['--memory-limit', textFlag('memory-limit') ?? '2G'];
  const tessera = new Tessera({ dataDir, hours, takes: 'lines', flags });
  console.log(`\n${series} series of ${READINGS} rows`);
  await harness.start(tessera);
  if (isNew) await load(tessera, workload, { series, hours });
  await compact(tessera, hours, series * READINGS);

  const { rows } = await tessera.executeSql(
    `SELECT count(*), to_milliseconds(min(time)) FROM ${TABLE}`,
  );
  const [count, fromMs = 0] = rows.flat().map(Number);
  if (count !== series * READINGS) throw new Error(`the table has ${count} rows`);
  const scope = { series, readings: READINGS, fromMs };
  const queries = workload.queries(scope);
  const runs = await measure(queries, ({ sql }, run) => tessera.executeSql(sql(run, SQL)));
  const own = { name: 'Tessera', runs, bytes: tessera.objectBytes() };
  const reads = [];
  for (const { sql } of queries) reads.push(await readsOf(tessera, sql(0, SQL)));
  await harness.stop();

  const peers = [];
  if (!switchFlag('no-peers')) {
    peers.push(await measureClickHouse(harness, dataDir, workload, scope));
    if (switchFlag('scrapes')) peers.push(await measureVictoriaMetrics(harness, workload, scope));
  }
  for (const [at, query] of queries.entries()) {
    const time = `${query.name.padEnd(20)}${medianMs(own, query).toFixed(1).padStart(8)} ms`;
    console.log([time, ...peers.map((peer) => comparison(query, own, peer)), reads[at]].join('  '));
  }
  for (const { name, bytes } of [own, ...peers]) {
    console.log(`size      ${name} ${(bytes / 1e6).toFixed(1)} MB`);
  }
}

async function load(
  tessera: Tessera,
  workload: Workload,
  { series, hours }: { readonly series: number; readonly hours: number },
): Promise<void> {
  const key = switchFlag('no-partition-key') ? undefined : workload.partitionKey;
  await tessera.createTable('fleet', hours + 2, key);
  const fromMs = (Math.floor(Date.now() / HOUR_MS) - hours) * HOUR_MS;
  const lines = linesOf(workload, { series, readings: READINGS, fromMs });
  const seconds = await tessera.loadLines('fleet', lines);
  console.log(`load      ${Math.round((series * READINGS) / seconds)} rows/s`);
}

async function compact(tessera: Tessera, hours: number, rows: number): Promise<void> {
  // The first step seals all rows. By the second, their last window has stopped growing.
  await tessera.advance(hours + 3);
  await tessera.advance(hours + 48);
  const written = await tessera.metric('tessera_seal_rows_written_total');
  const seconds = await tessera.metric('tessera_tile_work_seconds_sum');
  console.log(`compact   ${(written / rows).toFixed(2)} writes per row, ${seconds.toFixed(0)} s`);
}

/** Returns the number and the size of the objects that pruning leaves. */
async function readsOf(tessera: Tessera, sql: string): Promise<string> {
  const plan = (await tessera.executeSql(`EXPLAIN ${sql}`)).rows.join('\n');
  return plan.match(/\d+ of \d+ objects|[\d,]+ bytes/g)?.join(', ') ?? '';
}
