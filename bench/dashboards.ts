/**
 * Measures dashboard queries modelled on the cpu-only use case of the Time Series Benchmark Suite
 * (TSBS). Hosts with ten tags report ten measures every ten seconds, and ten query types run with
 * random hosts and time ranges.
 *
 *   npm run bench -- dashboards [--hosts 100] [--hours 72] [--runs 15] [--magnetic] [--cold N]
 *                               [--late] [--peers] [--only NAME,…] [--keep DIR] [--json FILE]
 *
 * With `--peers`, other databases are downloaded, started, loaded with the same rows and sent the
 * same queries. Only one system runs at a time. See docs/benchmarks.md for the limits of the
 * comparison.
 *
 * Latency includes reading the whole response. On a shared machine, the server's CPU time is more
 * reliable than wall-clock time.
 */
import { join } from 'node:path';
import { measureCold } from './dashboards/cold.ts';
import { recordComparison } from './dashboards/figures.ts';
import {
  type Comparison,
  comparisonJson,
  differences,
  type Measured,
  printComparison,
} from './dashboards/report.ts';
import { numberFlag, switchFlag, textFlag } from './lib/flags.ts';
import { Harness, loadText } from './lib/harness.ts';
import { writeResults } from './lib/json-file.ts';
import { describeMachine } from './lib/machine.ts';
import { PEERS } from './lib/peers/peers.ts';
import { cpuRows, type DataScope, END_MS, MEASURES, rowCount } from './lib/tsbs/cpu-data.ts';
import {
  bytesPerValue,
  measureLoad,
  measureQueries,
  measureThroughput,
} from './lib/tsbs/measure.ts';
import type { Query } from './lib/tsbs/queries.ts';
import type { System } from './lib/tsbs/system.ts';
import { Tessera } from './lib/tsbs/tessera.ts';

const WITH_PEERS = switchFlag('peers');
const SCOPE: DataScope = {
  hosts: numberFlag('hosts', 100),
  hours: numberFlag('hours', WITH_PEERS ? 6 : 72),
};
const RUNS = numberFlag('runs', 15);
/** Number of restarts for each kind of query. */
const COLD_RUNS = numberFlag('cold', 0);
const HAS_LATE_ROWS = switchFlag('late');
const IS_MAGNETIC = switchFlag('magnetic') || HAS_LATE_ROWS;
const LATE_EVERY_MS = 6 * 3_600_000;
const ONLY = textFlag('only')?.split(',');

const machine = describeMachine();
console.log(`machine   ${machine}`);
console.log(
  `data      ${SCOPE.hosts} hosts, ${SCOPE.hours} h, ${rowCount(SCOPE)} rows of 10 values`,
);
await Harness.run(async (harness) => {
  const tessera = await measureTessera(harness);
  const peers: Measured[] = [];
  const skipped: Comparison['skipped'][number][] = [];
  for (const { name, install } of WITH_PEERS ? PEERS : []) {
    if (ONLY !== undefined && !ONLY.includes(name)) continue;
    try {
      peers.push(
        await measurePeer(
          harness,
          await install(harness.directory, textFlag('keep') ?? harness.directory),
        ),
      );
    } catch (error) {
      if (harness.isInterrupted) throw error;
      skipped.push({ name, reason: String(error) });
      await harness.stop();
    }
  }
  const comparison: Comparison = { machine, tessera, peers, skipped };
  printComparison(comparison);
  console.log(`load      ${loadText()} after the run`);
  writeResults(comparisonJson(comparison));
  recordComparison(comparison);
  const lacksPeer = ONLY !== undefined && skipped.length > 0;
  if (lacksPeer || differences(comparison).length > 0) process.exitCode = 1;
});

async function measureTessera(harness: Harness): Promise<[Measured, ...Measured[]]> {
  const dataDir = join(harness.directory, 'tessera');
  const tessera = new Tessera({ dataDir, hours: SCOPE.hours, takes: 'records' });
  const { name, version } = tessera;
  await harness.start(tessera);
  const ingest = await measureLoad(tessera, SCOPE);
  const hot: Measured = { name, version, ingest, ...(await measureWorkload(tessera)) };
  const arrow = await measureArrow(tessera, 'tessera, Arrow');
  if (!IS_MAGNETIC) {
    await harness.stop();
    return WITH_PEERS ? [hot, arrow, await measureLines(harness)] : [hot, arrow];
  }
  await tessera.makeMagnetic();
  const magnetic: Measured = {
    name: 'tessera, magnetic',
    version: '',
    ...(await measureWorkload(tessera)),
    bytesPerValue: tessera.objectBytes() / (rowCount(SCOPE) * MEASURES.length),
  };
  const magneticArrow = await measureArrow(tessera, 'tessera, magnetic, Arrow');
  const late = HAS_LATE_ROWS ? [await measureLate(tessera)] : [];
  await harness.stop();
  const lines = WITH_PEERS ? [await measureLines(harness)] : [];
  return [hot, arrow, magnetic, magneticArrow, ...late, ...lines];
}

/** Fetches the query type with the largest result as Arrow instead of JSON. */
async function measureArrow(tessera: Tessera, name: string): Promise<Measured> {
  const client = {
    execute: (query: Query) => tessera.executeArrow(query),
    cpuSeconds: () => tessera.cpuSeconds(),
  };
  const queries = await measureQueries(client, {
    scope: SCOPE,
    runs: RUNS,
    kinds: ['high-cpu-all'],
  });
  return { name, version: '', queries, cold: new Map(), throughput: [] };
}

/** Upserts one row per host every few hours, so that every tile has late rows. */
async function measureLate(tessera: Tessera): Promise<Measured> {
  const rows = [...cpuRows(SCOPE)].filter(({ timeMs }) => (END_MS - timeMs) % LATE_EVERY_MS === 0);
  await tessera.replace(rows);
  return { name: 'tessera, late rows', version: '', ...(await measureWorkload(tessera)) };
}

/** Loads the same rows as line protocol, the format that the other time-series databases ingest. */
async function measureLines(harness: Harness): Promise<Measured> {
  const dataDir = join(harness.directory, 'tessera-lines');
  const tessera = new Tessera({ dataDir, hours: SCOPE.hours, takes: 'lines' });
  await harness.start(tessera);
  const ingest = await measureLoad(tessera, SCOPE);
  const size = await bytesPerValue(tessera, SCOPE);
  await harness.stop();
  return {
    name: 'tessera, lines',
    version: '',
    ingest,
    bytesPerValue: size,
    queries: new Map(),
    cold: new Map(),
    throughput: [],
  };
}

async function measurePeer(harness: Harness, peer: System): Promise<Measured> {
  await harness.start(peer);
  const ingest = await measureLoad(peer, SCOPE);
  await peer.settle();
  const results = await measureWorkload(peer);
  await harness.stop();
  return { name: peer.name, version: peer.version, ingest, ...results };
}

async function measureWorkload(
  system: System,
): Promise<Pick<Measured, 'queries' | 'cold' | 'throughput' | 'bytesPerValue'>> {
  const queries = await measureQueries(system, { scope: SCOPE, runs: RUNS });
  const throughput = WITH_PEERS ? await measureThroughput(system, SCOPE) : [];
  const size = await bytesPerValue(system, SCOPE);
  const cold =
    COLD_RUNS > 0 ? await measureCold(system, { scope: SCOPE, runs: COLD_RUNS }) : new Map();
  return { queries, cold, throughput, bytesPerValue: size };
}
