/**
 * `npm run bench -- unload [--rows N]`
 *
 * Compares UNLOAD with DuckDB's COPY in CPU time and output size. Both use one thread and export
 * the same in-memory DuckDB table, whose rows have three strings, a timestamp and three numbers.
 */
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openEngine, readRows } from '../src/engine/api.ts';
import { nodeDisk } from '../src/host/node-disk.ts';
import { Slabs } from '../src/memory/api.ts';
import type { SqlType } from '../src/query/analyse/api.ts';
import { ThreadRun } from '../src/query/execute/run/thread-run.ts';
import { TileDictionaries } from '../src/scan/api.ts';
import { numberFlag } from './lib/flags.ts';
import { cpuMs, describeMachine, median } from './lib/machine.ts';

const ROWS = numberFlag('rows', 1_000_000);
const RUNS = 3;
const DISK_BYTES = 4 * 1024 ** 3;
const MEGABYTE = 1e6;

/** Each host has one row per second. */
const SOURCE = `SELECT 'host_' || (i % 100) AS host, 'eu-west-' || (i % 3) AS region,
  'cpu' AS measure_name, 1700000000000000000 + (i // 100) * 1000000000 AS time,
  round(random() * 100, 2) AS usage, random() AS load, i AS number FROM range(${ROWS}) r(i)`;
const TYPES = ['varchar', 'varchar', 'varchar', 'timestamp', 'double', 'double', 'bigint'] as const;
const NAMES = ['host', 'region', 'measure_name', 'time', 'usage', 'load', 'number'];

const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
const engine = await openEngine({
  memoryLimitBytes: 4 * 1024 ** 3,
  threads: 1,
  tempDirectory: join(directory, 'temp'),
  allowedDirectories: [directory],
});
console.log(`machine   ${describeMachine()}`);
console.log(`rows      ${ROWS}, median of ${RUNS} runs`);
try {
  await readRows(engine, `CREATE TABLE source AS ${SOURCE}`);
  for (const format of ['CSV', 'PARQUET'] as const) {
    for (const isCompressed of [true, false]) {
      const name = `${format} ${isCompressed ? 'GZIP' : 'NONE'}`;
      const own: Measured[] = [];
      const copied: Measured[] = [];
      for (let run = 0; run < RUNS; run++) {
        own.push(await measured(() => unload(format, isCompressed)));
        copied.push(await measured(() => copy(format, isCompressed)));
      }
      console.log(`${name.padEnd(14)}UNLOAD ${summary(own)}   COPY ${summary(copied)}`);
    }
  }
} finally {
  await engine.close();
  rmSync(directory, { recursive: true, force: true });
}

interface Measured {
  readonly ms: number;
  readonly bytes: number;
}

async function measured(write: () => Promise<number>): Promise<Measured> {
  const fromMs = cpuMs();
  const bytes = await write();
  return { ms: cpuMs() - fromMs, bytes };
}

function summary(runs: readonly Measured[]): string {
  const ms = median(runs.map((run) => run.ms)).toFixed(0);
  const megabytes = median(runs.map(({ bytes }) => bytes)) / MEGABYTE;
  return `${ms.padStart(6)} ms ${megabytes.toFixed(1).padStart(6)} MB`;
}

async function unload(format: 'CSV' | 'PARQUET', isCompressed: boolean): Promise<number> {
  const bytesMax = () => DISK_BYTES;
  const files = { disk: nodeDisk, directory: join(directory, 'files'), bytesMax, takenBytes: 0 };
  const run = new ThreadRun(
    { engine, slabs: new Slabs(), dictionaries: new TileDictionaries(), files },
    {
      root: { kind: 'sql', text: 'SELECT * FROM source', inputs: [] },
      types: TYPES.map((kind): SqlType => ({ kind })),
      files: {
        names: NAMES,
        unload: {
          bucket: 'bench',
          prefix: '',
          format,
          isCompressed,
          partitionColumns: 0,
          delimiter: ',',
          escapedBy: '\\',
          hasHeader: false,
          fileBytesMax: DISK_BYTES,
        },
      },
    },
  );
  let bytes = 0;
  for (let isLast = false; !isLast; ) {
    const response = await run.page({ rowsMax: 1, bytesMax: 1 });
    if (response.kind !== 'page') throw new Error(JSON.stringify(response));
    for (const file of response.page.files?.finished ?? []) bytes += file.bytes;
    isLast = response.page.last;
  }
  await run.close();
  return bytes;
}

async function copy(format: 'CSV' | 'PARQUET', isCompressed: boolean): Promise<number> {
  const path = join(directory, 'copy');
  const codec = isCompressed ? 'gzip' : format === 'CSV' ? 'none' : 'uncompressed';
  const options =
    format === 'CSV' ? `FORMAT csv, COMPRESSION ${codec}` : `FORMAT parquet, CODEC ${codec}`;
  await readRows(
    engine,
    `COPY (SELECT * REPLACE (make_timestamp_ns(time) AS time) FROM source) TO '${path}' (${options})`,
  );
  const { size } = statSync(path);
  rmSync(path);
  return size;
}
