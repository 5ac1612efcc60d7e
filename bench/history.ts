/**
 * Runs nine analytical queries over historical data on Tessera and on ClickHouse (the chdb
 * library). The benchmark fails if their results differ.
 *
 *   npm run bench -- history [--hosts 100] [--days 1] [--interval 10] [--runs 5] [--objects]
 *                            [--by-host] [--ahead] [--memory-limit SIZE] [--data DIR] [--alone]
 *                            [--delete] [--json FILE]
 *
 * Hosts report ten values every `--interval` seconds for `--days` days. The data ends before the
 * table's six hours of memory store retention. Tessera is queried twice: once the last row is
 * acknowledged, and again after background work has finished.
 *
 *   --objects        also runs DuckDB directly on the objects that Tessera wrote
 *   --by-host        loads one host after another, and also queries Tessera during the load
 *   --ahead          prepares requests in a thread: faster for very large loads, but takes a
 *                    CPU from the server
 *   --memory-limit   sets the server's memory limit
 *   --data           keeps Tessera's data in DIR; the next run skips the load and also reports
 *                    the latency of the first queries after startup
 *   --alone          skips ClickHouse
 *   --delete         finally deletes one row in a hundred across all hosts, even with --data
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CLICKHOUSE,
  duckDbDialect,
  type HistoryDialect,
  type HistoryQuery,
  historyQueries,
  TESSERA,
} from './history/queries.ts';
import {
  differencesOf,
  type HistoryResult,
  historyJson,
  type MeasuredQuery,
  printHistory,
  type SystemResults,
} from './history/report.ts';
import type { Rows } from './lib/compare-results.ts';
import { numberFlag, switchFlag, textFlag } from './lib/flags.ts';
import { Harness, loadText } from './lib/harness.ts';
import { writeResults } from './lib/json-file.ts';
import { describeMachine, median } from './lib/machine.ts';
import { ObjectReader } from './lib/object-reader.ts';
import { CHDB, EmbeddedPeer } from './lib/peers/embedded-peer.ts';
import { cpuRows, cpuRowsByHost, type DataScope, END_MS, rowCount } from './lib/tsbs/cpu-data.ts';
import { Tessera } from './lib/tsbs/tessera.ts';

const HOUR_MS = 3_600_000;
const SCOPE: DataScope = {
  hosts: numberFlag('hosts', 100),
  hours: numberFlag('days', 1) * 24,
  intervalMs: numberFlag('interval', 10) * 1000,
};
const RUNS = numberFlag('runs', 5);
const WARM_MS = 1000;
const MEASURED_MS = 1000;
const MEMORY_HOURS = 6;
/** Start of the data. It ends one hour before the memory store's retention window begins. */
const FROM_MS = END_MS - (MEMORY_HOURS + 1 + SCOPE.hours) * HOUR_MS;
/** Late rows are buffered for at most ten minutes before they are written to objects. */
const SETTLE_HOURS = 1;

const IS_BY_HOST = switchFlag('by-host');
const rowsFrom = (fromMs: number) => (IS_BY_HOST ? cpuRowsByHost : cpuRows)(SCOPE, fromMs);

const machine = describeMachine();
console.log(`machine   ${machine}`);
console.log(
  `data      ${SCOPE.hosts} hosts, ${SCOPE.hours} h, ${rowCount(SCOPE)} rows of 10 values`,
);
await Harness.run(async (harness) => {
  const { fromMs, queries, ...ours } = await measureTessera(harness);
  const theirs = switchFlag('alone')
    ? '--alone'
    : await measureClickHouse(harness, { fromMs, queries }).catch(async (error: unknown) => {
        if (harness.isInterrupted) throw error;
        await harness.stop();
        return String(error);
      });
  const clickHouse = typeof theirs === 'string' ? undefined : theirs;
  const data = { machine, rows: rowCount(SCOPE), queries };
  const result: HistoryResult = { ...data, ...ours, clickHouse };
  printHistory(result);
  if (typeof theirs === 'string') console.log(`skipped: chdb: ${theirs}`);
  console.log(`load      ${loadText()} after the run`);
  writeResults({ history: historyJson(result) });
  if (differencesOf(result).length > 0) process.exitCode = 1;
});

/** The start time of the data set, and the queries to run on it. */
interface History {
  readonly fromMs: number;
  readonly queries: readonly HistoryQuery[];
}

function historyFrom(fromMs: number): History {
  return { fromMs, queries: historyQueries(fromMs + Math.floor(SCOPE.hours / 2) * HOUR_MS) };
}

async function measureTessera(
  harness: Harness,
): Promise<History & Pick<HistoryResult, 'tessera' | 'others'>> {
  const dataDir = textFlag('data') ?? join(harness.directory, 'tessera');
  const isLoaded = existsSync(dataDir);
  const memoryLimit = textFlag('memory-limit');
  const tessera = new Tessera({
    dataDir,
    hours: SCOPE.hours,
    memoryHours: MEMORY_HOURS,
    takes: 'lines',
    flags: memoryLimit === undefined ? [] : ['--memory-limit', memoryLimit],
  });
  await harness.start(tessera);
  const history = historyFrom(isLoaded ? await firstMsIn(tessera) : FROM_MS);
  const { queries } = history;
  const unloaded: { readonly others: SystemResults[] } = { others: [] };
  const { others, ...loaded } = isLoaded ? unloaded : await load(tessera, queries);
  const first = await executeAll(tessera, TESSERA, { queries, runs: 0 });
  // An object enters the object cache after it has been requested twice.
  await executeAll(tessera, TESSERA, { queries, runs: 0 });
  await tessera.settle();
  const hotRows = await tessera.metric('tessera_memory_rows');
  if (hotRows > 0) throw new Error(`${hotRows} rows are not sealed`);
  const results = await executeAll(tessera, TESSERA, { queries, runs: RUNS });
  if (switchFlag('delete')) others.push(...(await deleteSome(tessera, queries)));
  await harness.stop();
  if (isLoaded) others.push({ name: 'tessera, first query', results: first });
  if (switchFlag('objects')) others.push(await measureObjects(dataDir, queries));
  return { ...history, tessera: { name: 'tessera', ...loaded, results }, others };
}

/** Runs the queries right after a DELETE, and again after background work has finished. */
async function deleteSome(tessera: Tessera, queries: History['queries']): Promise<SystemResults[]> {
  const megabytes = (bytes: number) => `${(bytes / 1e6).toFixed(1)} MB`;
  const written = () => tessera.metric('tessera_magnetic_written_bytes_total');
  const measure = async (work: () => Promise<string>): Promise<void> => {
    const [bytes, cpu, startMs] = [await written(), tessera.cpuSeconds(), performance.now()];
    const what = await work();
    console.log(
      `delete    ${what} in ${((performance.now() - startMs) / 1000).toFixed(1)} s and ` +
        `${(tessera.cpuSeconds() - cpu).toFixed(1)} CPU-seconds; ` +
        `${megabytes((await written()) - bytes)} written`,
    );
  };
  const size = megabytes(tessera.objectBytes());
  const condition = `to_milliseconds(time) / ${SCOPE.intervalMs} % 100 = 7`;
  await measure(async () => {
    const { rows } = await tessera.executeSql(`DELETE FROM bench.cpu WHERE ${condition}`);
    return `${rows[0]?.[0]} rows of a table of ${size}`;
  });
  const first = await executeAll(tessera, TESSERA, { queries, runs: 0 });
  await measure(async () => {
    await tessera.advance(SETTLE_HOURS);
    return 'remaining background work';
  });
  await executeAll(tessera, TESSERA, { queries, runs: 0 });
  await tessera.settle();
  const results = await executeAll(tessera, TESSERA, { queries, runs: RUNS });
  return [
    { name: 'first after DELETE', isPartial: true, results: first },
    { name: 'after DELETE', isPartial: true, results },
  ];
}

async function firstMsIn(tessera: Tessera): Promise<number> {
  const { rows } = await tessera.executeSql('SELECT to_milliseconds(min(time)) FROM bench.cpu');
  return Number(rows[0]?.[0]);
}

/** Loads the rows and lets background work seal them into objects. */
async function load(
  tessera: Tessera,
  queries: History['queries'],
): Promise<Required<Pick<SystemResults, 'load'>> & { readonly others: SystemResults[] }> {
  const loading = switchFlag('ahead')
    ? tessera.loadAhead(SCOPE, FROM_MS)
    : tessera.load(rowsFrom(FROM_MS), IS_BY_HOST ? 1 : undefined);
  const others: SystemResults[] = IS_BY_HOST
    ? [await queryDuringLoad(loading, tessera, queries)]
    : [];
  const rowsPerSecond = rowCount(SCOPE) / (await loading);
  const results = await executeAll(tessera, TESSERA, { queries, runs: RUNS });
  others.push({ name: 'tessera, just loaded', results });
  await tessera.advance(SETTLE_HOURS);
  const diskBytes = tessera.objectBytes();
  const objects = await tessera.metric('tessera_magnetic_objects');
  const written = await tessera.metric('tessera_magnetic_written_bytes_total');
  console.log(`objects   ${objects}; ${(written / diskBytes).toFixed(1)} times their size written`);
  return { load: { rowsPerSecond, diskBytes }, others };
}

/** Runs all queries in a loop until the load completes, and returns their median latencies. */
async function queryDuringLoad(
  loading: Promise<unknown>,
  tessera: Tessera,
  queries: History['queries'],
): Promise<SystemResults> {
  let isLoading = true;
  const end = (): void => {
    isLoading = false;
  };
  loading.then(end, end);
  // The columns do not exist until the first row is written.
  while (isLoading && (await tessera.metric('tessera_memory_rows_written_total')) === 0) {
    await sleep(100);
  }
  const times = new Map<string, number[]>(queries.map(({ name }) => [name, []]));
  while (isLoading) {
    for (const { name, sql } of queries) {
      if (isLoading) times.get(name)?.push((await tessera.executeSql(sql(TESSERA))).ms);
    }
  }
  const results = [...times].map(
    ([name, all]) => [name, { rows: [], medianMs: median(all) }] as const,
  );
  return { name: 'tessera, while loading', isPartial: true, results: new Map(results) };
}

async function measureObjects(
  dataDir: string,
  queries: History['queries'],
): Promise<SystemResults> {
  const reader = await ObjectReader.open(dataDir);
  const results = await executeAll(reader, duckDbDialect(reader.tables[0] ?? ''), {
    queries,
    runs: RUNS,
  });
  reader.close();
  return { name: 'duckdb on objects', results };
}

async function measureClickHouse(
  harness: Harness,
  { fromMs, queries }: History,
): Promise<SystemResults> {
  const chdb = await EmbeddedPeer.install(harness.directory, CHDB);
  await harness.start(chdb);
  const rowsPerSecond = rowCount(SCOPE) / (await chdb.load(rowsFrom(fromMs)));
  await chdb.settle();
  const results = await executeAll(chdb, CLICKHOUSE, { queries, runs: RUNS });
  const diskBytes = await chdb.diskBytes();
  await harness.stop();
  return { name: `chdb ${CHDB.package.version}`, load: { rowsPerSecond, diskBytes }, results };
}

interface SqlSystem {
  executeSql(sql: string): Promise<{ readonly ms: number; readonly rows: Rows }>;
}

/**
 * Runs each query once for its result, warms it up for WARM_MS, and then times it at least `runs`
 * times and for at least MEASURED_MS. If `runs` is 0, the first execution is reported.
 */
async function executeAll(
  system: SqlSystem,
  dialect: HistoryDialect,
  { queries, runs }: Pick<History, 'queries'> & { readonly runs: number },
): Promise<ReadonlyMap<string, MeasuredQuery>> {
  const results = new Map<string, MeasuredQuery>();
  for (const { name, sql } of queries) {
    const text = sql(dialect);
    const { rows, ms } = await system.executeSql(text);
    const execute = async (): Promise<number> => (await system.executeSql(text)).ms;
    const times: number[] = [];
    if (runs > 0) {
      for (let warm = 0; warm < WARM_MS;) warm += await execute();
      for (let spent = 0; spent < MEASURED_MS || times.length < runs; spent += times.at(-1) ?? 0) {
        times.push(await execute());
      }
    }
    results.set(name, { rows, medianMs: runs === 0 ? ms : median(times) });
  }
  return results;
}
