/**
 * `npm run bench -- questions [--seed N] [--rows 1000000] [--questions 40] [--alone] [--json FILE]`
 *
 * Runs random queries on a random table, both generated from the seed. Each query runs on Tessera,
 * on DuckDB over the objects that Tessera wrote, and on ClickHouse (the chdb library; `--alone`
 * skips it). The benchmark fails if their results differ.
 *
 * Tessera is measured in three states:
 *
 *   mixed    older rows are sealed; recent and late rows are in memory
 *   stored   all rows are sealed
 *   subset   like stored, on a table with a quarter of the rows, to show how queries scale
 *
 * The comparison uses CPU time, which is least affected by other load on the machine.
 */
import { dirname, join } from 'node:path';
import { numberFlag, switchFlag } from './lib/flags.ts';
import { Harness, loadText } from './lib/harness.ts';
import { writeResults } from './lib/json-file.ts';
import { cpuMs, describeMachine, median } from './lib/machine.ts';
import { ObjectReader, objectFiles } from './lib/object-reader.ts';
import { CHDB, EmbeddedPeer } from './lib/peers/embedded-peer.ts';
import { Random } from './lib/random.ts';
import type { TimedRows } from './lib/tsbs/system.ts';
import { Tessera } from './lib/tsbs/tessera.ts';
import { CLICKHOUSE, type Dialect, DUCKDB, EXACT, TESSERA } from './questions/dialects.ts';
import { type RandomQuery, randomQuery } from './questions/grammar.ts';
import {
  comparisonsJson,
  differencesOf,
  type Measurement,
  printComparisons,
  type QueryComparison,
} from './questions/report.ts';
import { linesOf, type RandomTable, randomTable, recentSubset } from './questions/table.ts';

const SEED = numberFlag('seed', (Date.now() % 1e6) + 1);
const HOUR_MS = 3_600_000;
const MEASURED_MS = 150;
const RUNS_MIN = 3;
const SUBSET_FRACTION = 0.25;
const CLICKHOUSE_TYPES = {
  double: 'Nullable(Float64)',
  bigint: 'Nullable(Int64)',
  varchar: 'LowCardinality(Nullable(String))',
  boolean: 'Nullable(Bool)',
} as const;

/** A system under test: its dialect, a query function and its cumulative CPU time. */
interface SqlSystem {
  readonly dialect: Dialect;
  readonly execute: (sql: string) => Promise<Pick<TimedRows, 'ms' | 'rows'>>;
  readonly cpuMs: () => number;
}

const random = new Random(SEED);
const untilMs = Math.floor(Date.now() / HOUR_MS) * HOUR_MS;
const table = randomTable(random, numberFlag('rows', 1_000_000), untilMs);
const subset = recentSubset(table, SUBSET_FRACTION);
const queries = Array.from({ length: numberFlag('questions', 40) }, () =>
  randomQuery(random, table),
);
console.log(`machine   ${describeMachine()}`);
console.log(`table     seed ${SEED}: ${JSON.stringify(table)}`);
await Harness.run(async (harness) => {
  const dataDir = join(harness.directory, 'tessera');
  const ours = await measureTessera(harness, dataDir);
  const clickHouse = switchFlag('alone') ? [] : await measureClickHouse(harness, dataDir);
  const results = ours.map((result, at) => ({ ...result, clickHouse: clickHouse[at] }));
  printComparisons(results);
  console.log(`load      ${loadText()} after the run`);
  writeResults({ questions: comparisonsJson(results, { seed: SEED, rows: table.rows }) });
  if (results.some((result) => differencesOf(result).length > 0)) process.exitCode = 1;
});

async function measureTessera(
  harness: Harness,
  dataDir: string,
): Promise<readonly QueryComparison[]> {
  const hours = (untilMs - table.fromMs) / HOUR_MS;
  const tessera = new Tessera({ dataDir, hours, memoryHours: 1, takes: 'lines' });
  await harness.start(tessera);
  const tables = [
    ['whole', table],
    ['subset', subset],
  ] as const;
  for (const [name, rows] of tables) {
    await tessera.createTable(name, Math.ceil(hours * table.hotShare) + 1);
    await tessera.loadLines(name, linesOf(rows, 'old'));
  }
  await tessera.advance(1);
  for (const [name, rows] of tables) {
    await tessera.loadLines(name, linesOf(rows, 'recent'));
    await tessera.loadLines(name, linesOf(rows, 'late'));
  }
  const system: SqlSystem = {
    dialect: TESSERA((of) => (of === table ? 'bench.whole' : 'bench.subset')),
    execute: (sql) => tessera.executeSql(sql),
    cpuMs: () => tessera.cpuSeconds() * 1000,
  };
  const hotRows = await tessera.metric('tessera_memory_rows');
  console.log(`mixed     ${hotRows} rows are in memory, including those of the smaller table`);
  await warm(system, tessera);
  const mixed = [];
  for (const query of queries) mixed.push(await measure(system, query));
  await tessera.makeMagnetic();
  await warm(system, tessera);
  const reader = await ObjectReader.open(dataDir);
  const duckDb: SqlSystem = {
    dialect: DUCKDB(() => reader.tables[0] ?? ''),
    execute: (sql) => reader.executeSql(sql),
    cpuMs,
  };
  const exactly = EXACT(() => reader.tables[0] ?? '');
  const results: QueryComparison[] = [];
  for (const [at, query] of queries.entries()) {
    const sql = query.sql(system.dialect, table);
    results.push({
      query,
      sql,
      mixed: mixed[at] as Measurement,
      stored: await measure(system, query),
      duckDb: await measure(duckDb, query),
      subset: await measure(system, query, subset),
      ...(query.tolerance && { exact: await executeOnce(duckDb, query.sql(exactly, table)) }),
      plan: (await system.execute(`EXPLAIN ${sql}`)).rows.map((row) => String(row[0])),
    });
  }
  await reader.close();
  await harness.stop();
  return results;
}

/** An object enters the object cache after it has been requested twice. */
async function warm(system: SqlSystem, tessera: Tessera): Promise<void> {
  for (const rows of [table, subset, table, subset]) {
    for (const query of queries) await executeOnce(system, query.sql(system.dialect, rows));
  }
  await tessera.settle();
}

async function measureClickHouse(
  harness: Harness,
  dataDir: string,
): Promise<readonly Measurement[]> {
  try {
    const chdb = await EmbeddedPeer.install(harness.directory, CHDB);
    await harness.start(chdb);
    const directory = dirname(objectFiles(dataDir)[0]?.[0] ?? '');
    const columns = [
      "time DateTime64(9, 'UTC')",
      ...table.dimensions.map(({ name }) => `${name} LowCardinality(String)`),
      ...table.measures.map(({ name, type }) => `${name} ${CLICKHOUSE_TYPES[type]}`),
    ].join(', ');
    await chdb.executeSql(
      'CREATE TABLE bench.whole ENGINE = MergeTree ORDER BY (device, time) AS SELECT * FROM ' +
        `file('${directory}/*.parquet', 'Parquet', '${columns.replaceAll("'", "\\'")}')`,
    );
    await chdb.executeSql('OPTIMIZE TABLE bench.whole FINAL');
    const system: SqlSystem = {
      dialect: CLICKHOUSE(() => 'bench.whole'),
      execute: (sql) => chdb.executeSql(sql),
      cpuMs: () => chdb.cpuSeconds() * 1000,
    };
    const measurements = [];
    for (const query of queries) measurements.push(await measure(system, query));
    await harness.stop();
    return measurements;
  } catch (error) {
    if (harness.isInterrupted) throw error;
    console.log(`skipped: chdb: ${error}`);
    await harness.stop();
    return [];
  }
}

/** Runs the query once for its result, then repeats it until the timing is reliable. */
async function measure(
  system: SqlSystem,
  query: RandomQuery,
  of: RandomTable = table,
): Promise<Measurement> {
  const sql = query.sql(system.dialect, of);
  const result = await executeOnce(system, sql);
  if (result.error !== undefined) return result;
  const times: number[] = [];
  const before = system.cpuMs();
  for (let spent = 0; spent < MEASURED_MS || times.length < RUNS_MIN; spent += times.at(-1) ?? 0) {
    times.push((await system.execute(sql)).ms);
  }
  return { ...result, ms: median(times), cpuMs: (system.cpuMs() - before) / times.length };
}

async function executeOnce({ execute }: SqlSystem, sql: string): Promise<Measurement> {
  const unknown = { ms: Number.NaN, cpuMs: Number.NaN };
  try {
    return { rows: (await execute(sql)).rows, ...unknown };
  } catch (error) {
    return { error: String(error), rows: [], ...unknown };
  }
}
