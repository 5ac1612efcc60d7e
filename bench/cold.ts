/**
 * Measures queries with empty caches, on objects in a store that is 30 ms and 80 MB/s away.
 *
 *   npm run bench -- cold [--objects 12] [--object-rows 1000000] [--alone] [--duckdb PATH]
 *                         [--keep DIRECTORY]
 *
 * Each query runs on a new member. Its figures are those of a proxy before the store: requests,
 * bytes, and the longest sequence of requests that depend on each other. Unless `--alone` is given,
 * DuckDB's shell scans the same column of the same files through that proxy. It is installed from
 * conda-forge, and `--keep` keeps it. `--duckdb` names another one, which must have httpfs.
 */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sumOf } from '../src/base/numbers/arithmetic.ts';
import { readTail } from '../src/codecs/parquet/api.ts';
import { nodeDisk } from '../src/host/files/node-disk.ts';
import { ObjectReader, objectColumn } from '../src/magnetic/api.ts';
import { locateSummary } from '../src/magnetic/summary/read-summary.ts';
import { bytesOf, roundTripsOf } from '../test/support/faults/distant-store.ts';
import { ColdMember, DAY_MS, SILENT_DEVICE } from '../test/support/servers/cold-member.ts';
import { startS3Server } from '../test/support/servers/s3-server.ts';
import { type Figures, recordFigures, recordVersion } from './lib/figures.ts';
import { numberFlag, switchFlag, textFlag } from './lib/flags.ts';
import { describeMachine, median, quantile } from './lib/machine.ts';
import { DuckDbShell } from './lib/peers/duckdb-shell.ts';

const OBJECTS = numberFlag('objects', 12);
const OBJECT_ROWS = numberFlag('object-rows', 1_000_000);
/** A full tile is sealed as two objects. */
const TILE_ROWS = 2 * OBJECT_ROWS;
const DEVICES = 200;
const DAYS = 150;
const READINGS = Math.floor((OBJECTS * OBJECT_ROWS) / DEVICES);
/** `volts` is the first attribute of the table. */
const VOLTS = { kind: 'measure', columnId: 4, type: 'double' } as const;
const ONE_COLUMN = 'SELECT count(*) FROM lab.hosts WHERE volts > 234';
const LOOKUPS = 300;
const STALL = { oneIn: 100, extraMs: 5000 };

console.log(`machine   ${describeMachine()}`);
const copies = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
const duckdb = switchFlag('alone')
  ? undefined
  : await DuckDbShell.install(textFlag('keep') ?? copies);
if (duckdb) recordVersion('DuckDB with `httpfs`', duckdb.version);
/** The files as the member that wrote them had them, from which the needs of scans are computed. */
const wholeFiles: string[] = [];
const member = await ColdMember.start(await startS3Server(), [
  ...['--tile-rows', String(TILE_ROWS), '--memory-limit', '3G', '--query-workers', '2'],
]);
try {
  await member.load({
    devices: DEVICES,
    readings: READINGS,
    stepMs: Math.floor((DAYS * DAY_MS) / READINGS),
  });
  const objects = await member.sql('SHOW OBJECTS FROM lab.hosts');
  const tableBytes = sumOf(objects, (row) => Number(row[5]));
  console.log(
    `table     ${READINGS * DEVICES} rows in ${objects.length} objects, ${megabytes(tableBytes)}`,
  );
  const files = join(member.server.dataDir, 'magnetic', 'files');
  cpSync(files, copies, { recursive: true });
  for (const [, key] of objects) wholeFiles.push(join(copies, key!.replaceAll('/', '-')));
  await measureLookups();
  await measureScans();
  await measureLargeScan(
    objects.map((row) => row[1]!),
    tableBytes,
  );
  await measureStalls();
} finally {
  await member.parts.dispose();
  rmSync(copies, { recursive: true });
}

function oneDay(device: string, daysAgo: number): string {
  const [from, until] = [daysAgo, daysAgo - 1].map((days) => member.endMs - days * DAY_MS);
  const times = `time >= from_milliseconds(${from}) AND time < from_milliseconds(${until})`;
  return `SELECT time, volts FROM lab.hosts WHERE device = '${device}' AND ${times}`;
}

async function measureLookups(): Promise<void> {
  const newest = 'SELECT max_by(volts, time) FROM lab.hosts WHERE device =';
  await measure('one device, one day', oneDay('d0077', 60));
  await measure('its newest value', `${newest} 'd0077'`);
  await measure('that of a silent device', `${newest} '${SILENT_DEVICE}'`);
  await measure(
    'devices of one site',
    "SELECT DISTINCT device FROM lab.hosts WHERE site = 'site7'",
  );
  await measure(
    'newest value of all',
    'SELECT device, max_by(volts, time) FROM lab.hosts GROUP BY 1',
  );
  await measure('any ten rows', 'SELECT * FROM lab.hosts LIMIT 10');
}

async function measureScans(): Promise<void> {
  await measure(
    'averages by device',
    'SELECT device, avg(volts) FROM lab.hosts GROUP BY 1',
    summaryBytes,
  );
  await measure('one column', ONE_COLUMN, columnBytes);
  await measure(
    'one column, for SQL',
    'SELECT count(*) FROM lab.hosts WHERE sin(volts) > 0',
    columnBytes,
  );
}

async function timed(sql: string): Promise<number> {
  const startMs = performance.now();
  await member.sql(sql);
  return performance.now() - startMs;
}

/** `needed` returns the bytes of one file that the query cannot do without. */
async function measure(name: string, sql: string, needed?: (path: string) => Promise<number>) {
  await member.restart();
  const coldMs = await timed(sql);
  const reads = member.store.take();
  const sizes = needed && (await Promise.all(wholeFiles.map(needed)));
  const ofNeed = sizes && bytesOf(reads) / sumOf(sizes, Number);
  const share = ofNeed ? `, ${ofNeed.toFixed(2)} times the need` : '';
  const size = `${wholeFiles.length} objects`;
  const cells = {
    [`round trips, ${size}`]: roundTripsOf(reads),
    [`MB, ${size}`]: (bytesOf(reads) / 1e6).toFixed(2) + (ofNeed ? ` (${ofNeed.toFixed(2)})` : ''),
    [`ms, ${size}`]: coldMs,
  };
  recordFigures({ table: 'cold', row: name, cells });
  console.log(
    `cold      ${name.padEnd(25)}${roundTripsOf(reads)} round trips, ${reads.length} requests, ` +
      `${megabytes(bytesOf(reads))}${share}; ${coldMs.toFixed(0)} ms, and again ${(await timed(sql)).toFixed(0)} ms`,
  );
}

function columnBytes(path: string): Promise<number> {
  const { fieldId } = objectColumn(VOLTS);
  return ObjectReader.with(path, async ({ groups }) =>
    sumOf(groups, ({ columns }) => columns.get(fieldId)?.bytes ?? 0),
  );
}

async function summaryBytes(path: string): Promise<number> {
  const file = await nodeDisk.open(path, 'read');
  const located = await locateSummary(await readTail(file), [VOLTS.columnId]).finally(() =>
    file.close(),
  );
  return located
    ? sumOf([...located.ranges.values()], ([from, until]) => until - from)
    : await columnBytes(path);
}

async function measureLargeScan(keys: readonly string[], tableBytes: number): Promise<void> {
  const times: [own: number, peer: number][] = [];
  for (let run = 0; run < 3; run++) {
    await member.restart({ flags: ['--disk-cache-limit', String(Math.floor(tableBytes / 3))] });
    const startMs = performance.now();
    const [[count] = []] = await member.sql(ONE_COLUMN);
    const ownMs = performance.now() - startMs;
    const [prefix] = member.store.take()[0]!.path.split('/tiles/');
    const files = keys.map((key) => `'s3:/${prefix}/${key}'`);
    times.push([ownMs, duckdb ? await timeDuckDb(duckdb, files, count!) : Number.NaN]);
  }
  const [own, peer] = [median(times.map(([ms]) => ms)), median(times.map(([, ms]) => ms))];
  const shown = own.toFixed(0) + (duckdb ? ` (DuckDB ${peer.toFixed(0)})` : '');
  const chart = { line: 'A scan of a store 30 ms away, against DuckDB', ratios: [own / peer] };
  recordTime('one column, with a small disk cache', shown, duckdb ? chart : undefined);
  const ratio = duckdb ? `, ${(own / peer).toFixed(2)} times DuckDB's ${peer.toFixed(0)} ms` : '';
  console.log(
    `scan      one column of a table of three times the disk cache: ${own.toFixed(0)} ms${ratio}`,
  );
}

/** Resolves with the time of the query alone, as the shell reports it. */
async function timeDuckDb(
  shell: DuckDbShell,
  files: readonly string[],
  expected: string,
): Promise<number> {
  const { endpoint, credentials, region } = member.store.account;
  const secret =
    `CREATE SECRET (TYPE s3, ENDPOINT '${new URL(endpoint).host}', USE_SSL false, URL_STYLE 'path', ` +
    `REGION '${region}', KEY_ID '${credentials.accessKeyId}', SECRET '${credentials.secretAccessKey}')`;
  const query = ONE_COLUMN.replace('lab.hosts', `read_parquet([${files.join()}])`);
  const stdout = await shell.execute([secret, '.timer on', query]);
  if (!stdout.split(/\r?\n/).includes(expected)) throw new Error(`DuckDB answers ${stdout}`);
  return Number(/real ([\d.]+)/.exec(stdout)?.[1]) * 1000;
}

/** Nothing stays in a cache of one byte, so each lookup reads from the store. */
async function measureStalls(): Promise<void> {
  await member.restart({ flags: ['--disk-cache-limit', '1', '--object-cache-limit', '1'] });
  let reads = 0;
  member.store.disturb = () => (++reads % STALL.oneIn === 0 ? STALL : undefined);
  const times: number[] = [];
  for (let run = 0; run < LOOKUPS; run++)
    times.push(
      await timed(oneDay(`d${String(2 + (run % 190)).padStart(4, '0')}`, 1 + (run % 149))),
    );
  const [p50, p99, max] = [0.5, 0.99, 1].map((share) => quantile(times, share).toFixed(0));
  recordTime('p99 of lookups, with stalls', p99);
  console.log(
    `stalls    ${Math.floor(reads / STALL.oneIn)} of ${reads} reads take 5 s longer: ` +
      `${LOOKUPS} lookups take ${p50} ms, at the 99th percentile ${p99} ms, and at most ${max} ms`,
  );
}

function recordTime(row: string, ms: string | undefined, chart?: Figures['chart']): void {
  recordFigures({ table: 'cold', row, cells: { [`ms, ${wholeFiles.length} objects`]: ms }, chart });
}

function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(2)} MB`;
}
