/**
 * `npm run bench -- markets [--quotes 800000,8000000] [--keep DIRECTORY]`
 *
 * Measures windows and joins on trades and quotes, at each size. There are half as many trades as
 * quotes. Each query runs on the rows as written, and on sealed ones: without the object cache,
 * with it, and in SQL instead of the operators for series. ClickHouse is the chdb library, with
 * tables in the order of symbol and time, and `--keep` keeps its installation. The benchmark fails
 * if results differ.
 */
import { dirname, join } from 'node:path';
import { differenceOf, type Rows } from './lib/compare-results.ts';
import { recordFigures } from './lib/figures.ts';
import { listFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine, median } from './lib/machine.ts';
import { objectFiles } from './lib/object-reader.ts';
import { definitionsOf, selectFromFiles, stringType, timeColumn } from './lib/peers/clickhouse.ts';
import { CHDB, EmbeddedPeer } from './lib/peers/embedded-peer.ts';
import { Tessera } from './lib/tsbs/tessera.ts';
import {
  CLICKHOUSE_COLUMNS,
  HOURS,
  type MarketQuery,
  marketLines,
  QUERIES,
  SECTORS,
  SYMBOLS,
} from './markets/workload.ts';
import { disableResultCaches } from './questions/peers.ts';

type Timed = { readonly ms: number; readonly rows: Rows };
type Timings = readonly (Timed | undefined)[];

/** A query is repeated this often, unless its runs have already taken this long. */
const [RUNS, QUERY_MS_MAX] = [7, 3000];
const UNCACHED = '/*+ NO_FAST_PATHS(object_cache) */ ';
const IN_SQL = '/*+ NO_FAST_PATHS(series_windows, series_joins, lookup_joins) */ ';
const SECTOR_ROWS = Array.from({ length: SYMBOLS }, (_, at) => `('S${at}', 's${at % SECTORS}')`);
const INSERT_SECTORS = `INSERT INTO bench.symbols VALUES ${SECTOR_ROWS.join(', ')}`;

console.log(`machine   ${describeMachine()}`);
const sizes = listFlag('quotes')?.map(Number) ?? [800_000, 8_000_000];
let smaller: Timings | undefined;
for (const quotes of sizes) {
  await Harness.run(async (harness) => {
    const dataDir = join(harness.directory, 'data');
    const { bytes, ...states } = await measureTessera(harness, dataDir, quotes);
    const peer = await measureClickHouse(harness, dataDir);
    const mib = (size: number) => `${(size / 2 ** 20).toFixed(0)} MiB`;
    const table = {
      ...tableOf(states, peer.timings, smaller),
      size: { uncached: mib(bytes), ClickHouse: mib(peer.bytes) },
    };
    console.log(`\n${quotes} quotes`);
    console.table(table);
    smaller = states.cached;
    if (quotes !== sizes.at(-1)) return;
    for (const [row, cells] of Object.entries(table))
      recordFigures({ table: 'markets', row, cells, chart: chartOf(row, states, peer.timings) });
  });
}

/** The state `SQL` is left out, because only a hint leads to it. */
function chartOf(row: string, states: Readonly<Record<string, Timings>>, peer: Timings) {
  const at = QUERIES.findIndex(({ name }) => name === row);
  const theirs = peer[at];
  if (theirs === undefined) return undefined;
  const ratios = ['written', 'uncached', 'cached'].map((name) => states[name]![at]!.ms / theirs.ms);
  return { line: 'Windows and joins, against ClickHouse', ratios };
}

async function measureTessera(harness: Harness, dataDir: string, quotes: number) {
  const tessera = new Tessera({ dataDir, hours: HOURS, takes: 'lines' });
  await harness.start(tessera);
  for (const table of ['trades', 'quotes'] as const) {
    await tessera.createTable(table, HOURS + 24);
    await tessera.loadLines(table, marketLines(table, table === 'trades' ? quotes / 2 : quotes));
  }
  await tessera.executeSql(
    'CREATE TABLE bench.symbols (symbol varchar PRIMARY KEY, sector varchar)',
  );
  await tessera.executeSql(INSERT_SECTORS);
  const written = await timingsOf(tessera, ({ sql }) => sql);
  await tessera.makeMagnetic();
  await tessera.advance(HOURS);
  const uncached = await timingsOf(tessera, ({ sql }) => UNCACHED + sql);
  for (const { sql, clickHouse } of [...QUERIES, ...QUERIES])
    if (clickHouse !== null) await tessera.executeSql(sql);
  await tessera.settle();
  const cached = await timingsOf(tessera, ({ sql }) => sql);
  const sql = await timingsOf(tessera, (one) =>
    one.clickHouse === null ? null : IN_SQL + one.sql,
  );
  await harness.stop();
  return { bytes: tessera.objectBytes(), written, uncached, cached, SQL: sql };
}

async function measureClickHouse(harness: Harness, dataDir: string) {
  const chdb = await EmbeddedPeer.install(harness.directory, CHDB, textFlag('keep'));
  await harness.start(chdb);
  await disableResultCaches(chdb);
  for (const [at, [table, measures]] of Object.entries(CLICKHOUSE_COLUMNS).entries()) {
    const files = `${dirname(objectFiles(dataDir)[at]![0]!)}/*.parquet`;
    const columns = [timeColumn(6), { name: 'symbol', type: stringType(SYMBOLS) }, ...measures];
    await chdb.executeSql(
      `CREATE TABLE bench.${table} (${definitionsOf(columns)}) ENGINE = MergeTree ` +
        `ORDER BY (symbol, time) AS ${selectFromFiles(files, 'Parquet', columns)}`,
    );
    await chdb.executeSql(`OPTIMIZE TABLE bench.${table} FINAL`);
  }
  await chdb.executeSql(
    'CREATE TABLE bench.symbols (symbol String, sector String) ENGINE = Memory',
  );
  await chdb.executeSql(INSERT_SECTORS);
  const { rows } = await chdb.executeSql(
    'SELECT sum(bytes_on_disk) FROM system.parts WHERE active',
  );
  const timings = await timingsOf(chdb, ({ sql, clickHouse = sql }) => clickHouse);
  return { bytes: Number(rows[0]?.[0]), timings };
}

async function timingsOf(
  system: { executeSql(sql: string): Promise<Timed> },
  textOf: (query: MarketQuery) => string | null,
): Promise<Timings> {
  const timings = [];
  for (const sql of QUERIES.map(textOf)) {
    const runs: Timed[] = [];
    for (let ms = 0; sql && runs.length < RUNS && ms < QUERY_MS_MAX; ms += runs.at(-1)!.ms)
      runs.push(await system.executeSql(sql));
    timings.push(runs[0] && { rows: runs[0].rows, ms: median(runs.map(({ ms }) => ms)) });
  }
  return timings;
}

/** A state has milliseconds and their ratio to those of ClickHouse. Throws if results differ. */
function tableOf(states: Readonly<Record<string, Timings>>, peer: Timings, smaller?: Timings) {
  const table: Record<string, Record<string, string>> = {};
  for (const [at, query] of QUERIES.entries()) {
    const [theirs, cached, before] = [peer[at], states['cached']![at]!, smaller?.[at]];
    const cells: Record<string, string> = {};
    for (const [state, { [at]: own }] of Object.entries(states)) {
      if (own === undefined) continue;
      const difference = differenceOf(query, (theirs ?? cached).rows, own.rows);
      if (difference !== undefined) throw new Error(`${query.name}, ${state}: ${difference}`);
      cells[state] = own.ms.toFixed(0) + (theirs ? ` (${(own.ms / theirs.ms).toFixed(2)})` : '');
    }
    if (theirs) cells['ClickHouse'] = theirs.ms.toFixed(0);
    if (before) cells['growth'] = (cached.ms / before.ms).toFixed(1);
    table[query.name] = cells;
  }
  return table;
}
