/**
 * Measures `tessera import` of a CSV file and of a Parquet file with the same rows, which have two
 * dimensions and ten values. There are two baselines:
 *
 *   batch load   the server reads the CSV file from a bucket, with a given data model
 *   DuckDB       reads all values of the same file on all cores, and stores nothing
 *
 * Everything runs with a tenth of `--rows` and then with all of them. An import includes the start
 * of its process and the pass that infers the schema. CPU time covers the import process and all
 * server threads, including sealing. Each measurement has a new server, warmed up by a small load,
 * so that it does not pay for sealing the rows of another.
 */
import { linkSync, mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type Engine, openEngine, readRows } from '../../src/engine/api.ts';
import { recordFigures } from '../lib/figures.ts';
import {
  type Cost,
  describeCost,
  importFile,
  load,
  measure,
  newTable,
  writeRows,
} from '../lib/file-loads.ts';
import { numberFlag } from '../lib/flags.ts';
import { BenchServer } from '../lib/server.ts';

const RUNS = numberFlag('runs', 1);
const FLEET = { hosts: 1000, stepMs: 1000 };
const WARM_UP_ROWS = 20_000;

export async function measureFiles(rows: number): Promise<void> {
  const dataDir = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  const duckDb = await openEngine({
    memoryLimitBytes: 2 * 2 ** 30,
    threads: availableParallelism(),
    tempDirectory: join(dataDir, 'spill'),
    allowedDirectories: [dataDir],
  });
  try {
    const small = await benchmark(rows / 10, dataDir, duckDb);
    const large = await benchmark(rows, dataDir, duckDb);
    console.log('growth    with ten times as many rows');
    for (const [name, { seconds, cpu }] of large) {
      const before = small.get(name)!;
      const [wall, total] = [seconds / before.seconds, cpu / before.cpu].map((x) => x.toFixed(1));
      console.log(`  ${name.padEnd(16)} ${wall} times as long, ${total} times the CPU time`);
    }
  } finally {
    await duckDb.close();
    rmSync(dataDir, { recursive: true, force: true });
  }
}

async function benchmark(
  rows: number,
  dataDir: string,
  duckDb: Engine,
): Promise<ReadonlyMap<string, Cost>> {
  const costs = new Map<string, Cost>();
  // The engine caches Parquet metadata by path, so each size has its own directory.
  const directory = join(dataDir, `files-${rows}`);
  const files = { CSV: join(directory, 'rows.csv'), Parquet: join(directory, 'rows.parquet') };
  mkdirSync(directory, { recursive: true });
  writeRows(files.CSV, rows, FLEET);
  writeRows(join(directory, 'warm-up.csv'), WARM_UP_ROWS, FLEET);
  const typed = `SELECT * REPLACE (epoch_ms(time) AS time) FROM '${files.CSV}'`;
  await readRows(duckDb, `COPY (${typed}) TO '${files.Parquet}'`);
  const sizes = Object.entries(files).map(
    ([format, file]) => `${format} ${(statSync(file).size / 1e6).toFixed(1)} MB`,
  );
  console.log(`data      ${rows} rows of ${FLEET.hosts} hosts: ${sizes.join(', ')}`);
  const report = (name: string, cost: Cost, remark = '') => {
    costs.set(name, cost);
    recordFigures({
      table: 'files',
      row: name,
      cells: { [`${rows / 1e6} million rows`]: cost.seconds },
    });
    console.log(`  ${name.padEnd(16)} ${describeCost(rows, cost)}${remark}`);
  };
  const loaded = await onNewServer(directory, (server, table) => load(server, table, 'rows.csv'));
  report('batch load CSV', loaded);
  for (const [format, file] of Object.entries(files)) {
    const cost = await onNewServer(directory, async (server, table) => {
      return importFile(server, table, file);
    });
    const ratio = (cost.seconds / loaded.seconds).toFixed(2);
    report(`import ${format}`, cost, `; ${ratio} times as long as the batch load`);
    report(`DuckDB ${format}`, await readWithDuckDb(duckDb, file));
  }
  return costs;
}

/** `files` is the directory that becomes the server's bucket. */
async function onNewServer(
  files: string,
  run: (server: BenchServer, table: string) => Promise<number | undefined>,
): Promise<Cost> {
  const directory = join(dirname(files), 'server');
  const bucket = join(directory, 'buckets', 'bench');
  mkdirSync(bucket, { recursive: true });
  for (const name of ['rows.csv', 'warm-up.csv']) linkSync(join(files, name), join(bucket, name));
  const server = await BenchServer.start(directory);
  try {
    await server.call('CreateDatabase', { DatabaseName: 'bench' });
    await load(server, await newTable(server), 'warm-up.csv');
    return await measure(server, (table) => run(server, table), RUNS);
  } finally {
    await server.stop('SIGKILL');
    rmSync(directory, { recursive: true });
  }
}

/** Hashing the values keeps DuckDB from using the statistics of a Parquet file instead. */
async function readWithDuckDb(duckDb: Engine, file: string): Promise<Cost> {
  const [startMs, cpuBefore] = [performance.now(), process.cpuUsage()];
  await readRows(duckDb, `SELECT max(hash(COLUMNS(*)))::DOUBLE FROM '${file}'`);
  const { user, system } = process.cpuUsage(cpuBefore);
  return { seconds: (performance.now() - startMs) / 1000, cpu: (user + system) / 1e6 };
}
