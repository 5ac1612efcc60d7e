/**
 * `npm run bench -- loads [FLAGS]`
 *
 * Loads a year of history from twelve files, copies it and updates one site in 40, beside
 * ClickHouse. A step of Tessera ends when its background work has. ClickHouse syncs its inserts.
 * The results of both are compared.
 *
 *   --rows N,N…          20 million; several sizes show the growth
 *   --devices N,N…       2,000
 *   --table NAME         readings, with four numbers; strings, also with a state and a sparse id;
 *                        or wide, with 40 numbers and many NULLs
 *   --order NAME         of the rows in the files: time, device or shuffled
 *   --only PATTERN       runs only these steps after the first
 *   --memory-limit SIZE  2G
 *   --alone              skips ClickHouse
 *   --bare               also times the least that a load has to do, as a loop in DuckDB
 *   --live               also measures writes and queries during an import
 *   --threshold          also compares both paths at the size from which the bulk writer is chosen
 *   --keep DIRECTORY     keeps the peer for later runs
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type Figures, recordFigures } from './lib/figures.ts';
import { listFlag, switchFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import {
  childrenCpuSeconds,
  describeMachine,
  peakMemoryBytes,
  writtenBytes,
} from './lib/machine.ts';
import { type Column, definitionsOf, stringType, timeColumn } from './lib/peers/clickhouse.ts';
import { CHDB, EmbeddedPeer } from './lib/peers/embedded-peer.ts';
import { type BenchServer, objectBytes } from './lib/server.ts';
import {
  type History,
  type Measure,
  ORDERS,
  runBareLoop,
  TABLES,
  writeHistory,
} from './loads/files.ts';
import { measureLiveRequests, measureThreshold } from './loads/side-effects.ts';
import { importFiles, rowsOf, runBatchLoad, settle, startServer } from './loads/tessera.ts';

interface Step {
  readonly name: string;
  readonly table: string;
  readonly run: () => Promise<unknown>;
  readonly peerStatements: readonly string[];
}

const MIB = 2 ** 20;
const CHANGE = "celsius = celsius + 1 WHERE site = 'site-7'";
const ONLY = new RegExp(textFlag('only') ?? '');
const measures = TABLES[textFlag('table') ?? 'readings'];
const order = (textFlag('order') ?? 'time') as History['order'];
assert.ok(measures, `--table takes ${Object.keys(TABLES).join()}`);
assert.ok(order in ORDERS, `--order takes ${Object.keys(ORDERS).join()}`);
/** The copy is told its dimensions, as the peer is told its order. All strings would be dimensions. */
const COPIED = "WITH (retention = 3650d, dimensions = ARRAY['device', 'site'])";
const source = `SELECT time, device, site, ${measures.map(({ name }) => name).join(', ')} FROM bench.parquet`;

console.log(`machine   ${describeMachine()}`);
for (const devices of (listFlag('devices') ?? [2000]).map(Number)) {
  const firstSeconds = new Map<string, number>();
  for (const rows of (listFlag('rows') ?? [20_000_000]).map(Number)) {
    await Harness.run(async (harness) => {
      const history = { rows, devices, measures, order, directory: harness.directory };
      console.log(`data      ${rows} rows of ${devices} devices, ordered by ${order}`);
      const needsCsv = ONLY.test('import CSV') || ONLY.test('batch load CSV');
      await writeHistory(history, needsCsv ? ['parquet', 'csv'] : ['parquet']);
      await compare(harness, history, firstSeconds);
    });
  }
}

async function compare(harness: Harness, history: History, firstSeconds: Map<string, number>) {
  const peer = switchFlag('alone')
    ? undefined
    : await EmbeddedPeer.install(harness.directory, CHDB, textFlag('keep'));
  if (peer !== undefined) await harness.start(peer);
  if (switchFlag('bare'))
    console.log(`  bare loop        ${(await secondsOf(() => runBareLoop(history))).toFixed(1)} s`);
  const fleet = `${history.devices.toLocaleString('en-US')} devices`;
  const recordCosts = (cells: Figures['cells']) =>
    recordFigures({ table: 'load costs', row: fleet, cells });
  const dataDir = join(harness.directory, 'data');
  const server = await startServer(dataDir);
  const use = () => [server.cpuSeconds(), childrenCpuSeconds(), writtenBytes(server.pid) / MIB];
  try {
    for (const step of stepsOf(server, dataDir, history).filter(
      ({ name }, at) => at === 0 || ONLY.test(name),
    )) {
      const before = use();
      const seconds = await secondsOf(() => step.run().then(() => settle(server)));
      const used = use().map((value, at) => value - before[at]!);
      const [own, client, written] = used.map((value) => value.toFixed(0));
      let kept = '';
      if (step.name === 'import Parquet') {
        const keptMib = objectBytes(dataDir) / MIB;
        kept = ` for ${keptMib.toFixed(0)} kept`;
        recordCosts({ 'size, MiB': keptMib, 'write amplification': used[2]! / keptMib });
      }
      const first = firstSeconds.get(step.name);
      firstSeconds.set(step.name, first ?? seconds);
      console.log(
        `  ${step.name.padEnd(16)} ${seconds.toFixed(1)} s` +
          (peer ? await comparedWith(peer, server, { ...step, seconds, history }) : '') +
          `; CPU of server ${own} s, of client ${client} s; ${written} MiB written${kept}` +
          (first ? `; ${(seconds / first).toFixed(1)} times as long as at the first size` : ''),
      );
    }
    const peakMib = peakMemoryBytes(server.pid) / MIB;
    console.log(`  peak memory      ${peakMib.toFixed(0)} MiB`);
    recordCosts({ 'peak memory, MiB': peakMib });
    if (switchFlag('live')) await measureLiveRequests(server, history);
    if (switchFlag('threshold')) await measureThreshold(server, source);
  } finally {
    await server.stop('SIGKILL');
  }
}

function stepsOf(server: BenchServer, dataDir: string, history: History): readonly Step[] {
  const loading = (table: string, select: string) => ({
    table,
    peerStatements: [peerTable(table, history), `INSERT INTO bench.${table} ${select}`],
  });
  const filesOf = (format: string) =>
    `SELECT * FROM file('${join(history.directory, format)}/*.${format}')`;
  const importOf = (format: string) => () =>
    importFiles(server, format, join(history.directory, format));
  return [
    { name: 'import Parquet', run: importOf('parquet'), ...loading('parquet', filesOf('parquet')) },
    { name: 'import CSV', run: importOf('csv'), ...loading('csv', filesOf('csv')) },
    {
      name: 'batch load CSV',
      run: () => runBatchLoad(server, dataDir, 'task', history),
      ...loading('task', filesOf('csv')),
    },
    {
      name: 'CREATE TABLE AS',
      run: () => rowsOf(server, `CREATE TABLE bench.copied ${COPIED} AS ${source}`),
      ...loading('copied', source),
    },
    {
      name: 'UPDATE',
      table: 'parquet',
      run: () => rowsOf(server, `UPDATE bench.parquet SET ${CHANGE}`),
      peerStatements: [`ALTER TABLE bench.parquet UPDATE ${CHANGE} SETTINGS mutations_sync = 2`],
    },
  ];
}

function peerTable(table: string, history: History): string {
  const types = { DOUBLE: 'Float64', BIGINT: 'Int64' };
  const columnOf = ({
    name,
    type,
    hasNulls,
    isCounter = false,
    distinctValues = Infinity,
  }: Measure): Column => {
    const plain = type === 'VARCHAR' ? stringType(distinctValues) : types[type];
    return { name, type: hasNulls ? `Nullable(${plain})` : plain, isSequence: isCounter };
  };
  const columns = [
    timeColumn(3),
    { name: 'device', type: stringType(history.devices) },
    { name: 'site', type: 'LowCardinality(String)' },
    ...history.measures.map(columnOf),
  ];
  return `CREATE TABLE bench.${table} (${definitionsOf(columns)})
    ENGINE = MergeTree PARTITION BY toYYYYMM(time) ORDER BY (device, time) SETTINGS fsync_after_insert = 1`;
}

/** Runs the step in ClickHouse. Throws unless both then have the same totals. */
async function comparedWith(
  peer: EmbeddedPeer,
  server: BenchServer,
  { name, table, peerStatements, seconds, history }: Step & { seconds: number; history: History },
): Promise<string> {
  let theirs = 0;
  for (const sql of peerStatements) theirs += (await peer.executeSql(sql)).ms / 1000;
  const counts = history.measures.map((measure) => `count(${measure.name})`).join(', ');
  const check = `SELECT ${counts}, sum(pulses), sum(CAST(round(celsius * 100) AS bigint)) FROM bench.${table}`;
  const [found, wanted] = [await rowsOf(server, check), (await peer.executeSql(check)).rows];
  assert.deepEqual(found.flat().map(Number), wanted.flat().map(Number), name);
  const cells = { Tessera: seconds, ClickHouse: theirs, ratio: seconds / theirs };
  const row = `${name}, ${history.devices.toLocaleString('en-US')} devices`;
  const chart = { line: 'Loading files, against ClickHouse', ratios: [cells.ratio] };
  recordFigures({ table: 'loads', row, cells, chart });
  return `, ClickHouse ${theirs.toFixed(1)} s, ratio ${cells.ratio.toFixed(1)}`;
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const fromMs = performance.now();
  await work();
  return (performance.now() - fromMs) / 1000;
}
