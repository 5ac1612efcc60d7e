/**
 * Tests large loads as users run them: imports of files, buckets and metrics, and batch load tasks.
 * Each must write objects directly, and report what a small load would.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import {
  CreateBucketCommand,
  GetObjectCommand,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import {
  CreateBatchLoadTaskCommand,
  DescribeBatchLoadTaskCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { someOf } from '../../harness/scale.ts';
import { expectNoErrorsIn } from '../../support/servers/logged-errors.ts';
import { metricOf } from '../../support/servers/metric-of.ts';
import {
  makeDataDir,
  PROGRAM,
  runCommand,
  startTessera,
  type Tessera,
} from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const ROWS = 120_000;
const DEVICES = 40;
const START_MS = Math.floor(Date.now() / 1000) * 1000 - 60 * 86_400_000;
const HEADER = 'time,device,note,n';
const Bucket = 'uploads';

let server: Tessera;
let s3: S3Client;
let directory: string;

beforeAll(async () => {
  server = await startTessera({ args: ['--tile-rows', '40000'] });
  directory = await makeDataDir();
  s3 = s3Of(server);
  await s3.send(new CreateBucketCommand({ Bucket }));
  await sql('CREATE SCHEMA old');
});
afterAll(async () => {
  s3.destroy();
  expectNoErrorsIn(server.log());
  await server.dispose();
  rmSync(directory, { recursive: true, force: true });
});

const sql = (text: string) => rowsOf(server.query, text);
const written = () => metricOf([server], 'tessera_bulk_load_rows_total{outcome="written"');
const timeOf = (row: number) => START_MS + Math.floor(row / DEVICES) * 60_000;
const lineOf = (row: number) =>
  `${timeOf(row)},d${row % DEVICES},${row % 7 ? `s${row % 5}` : ''},${row}`;
const linesOf = (from: number, until: number) =>
  Array.from({ length: until - from }, (_, at) => lineOf(from + at));
const csvOf = (lines: readonly string[]) => `${HEADER}\n${lines.join('\n')}\n`;
const totalsOf = async (table: string) =>
  (await sql(`SELECT count(*), count(DISTINCT n), sum(n) FROM old.${table}`)).flat().map(Number);
const totalsFor = (rows: number) => [rows, rows, (rows * (rows - 1)) / 2];
const put = (Key: string, Body: string | Buffer) =>
  s3.send(new PutObjectCommand({ Bucket, Key, Body }));

function s3Of({ url, accessKeyId, secretAccessKey }: Tessera): S3Client {
  const credentials = { accessKeyId, secretAccessKey };
  return new S3Client({ endpoint: url, region: 'us-east-1', credentials, forcePathStyle: true });
}

function fileWith(name: string, content: string): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

function commandOf(table: string, args: readonly string[]) {
  const files = ['progress', 'rejected'].flatMap((kind) => [
    `--${kind}`,
    join(directory, `${table}.${kind}`),
  ]);
  return ['import', ...args, '--table', `old.${table}`, '--endpoint', server.url, ...files];
}

/** The generic endpoint keeps a command that looks for Amazon S3 on this machine. */
const environment = () => ({
  AWS_ACCESS_KEY_ID: server.accessKeyId,
  AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_ENDPOINT_URL: server.url,
});

const importInto = (table: string, args: readonly string[], more: NodeJS.ProcessEnv = {}) =>
  runCommand(commandOf(table, [...args, '--create', '--dimensions', 'device']), {
    ...environment(),
    ...more,
  });

test('an import names its rejected lines, can be repeated, and can be undone', async () => {
  const lines = linesOf(0, ROWS);
  const conflict = `${timeOf(3)},d3,other,3`;
  const future = `${Date.now() + 86_400_000},d1,,0`;
  lines.splice(70_000, 0, conflict, lineOf(5), future);
  const file = fileWith('rejected.csv', csvOf(lines));
  const before = await written();
  const first = await importInto('rejected', [file]);
  expect(first.code, first.stderr).toBe(1);
  expect(first.stderr).toContain('120,000 new rows in old.rejected, 1 already stored');
  expect((await written()) - before).toBeGreaterThan(ROWS * 0.9);
  const rejected = () => readFileSync(join(directory, 'rejected.rejected'), 'utf8');
  const reasons = /^file.*\n.*70002.*already exists.*\n.*70004.*outside the time range.*\n$/;
  expect(rejected()).toMatch(reasons);
  expect(await totalsOf('rejected')).toEqual(totalsFor(ROWS));

  const second = await importInto('rejected', [file]);
  expect(second.stderr).toContain('0 new rows in old.rejected, 120,001 already stored');
  expect(rejected()).toMatch(reasons);

  const [, load = ''] = /--undo (\w+)/.exec(first.stderr) ?? [];
  const undo = ['import', '--undo', load, '--table', 'old.rejected', '--endpoint', server.url];
  expect(await runCommand(undo, environment())).toMatchObject({ code: 0 });
  expect(await sql('SELECT count(*) FROM old.rejected')).toEqual([['0']]);
});

test.each(someOf(['SIGKILL', 'SIGINT'] as const, 1))(
  'an import resumes after %s',
  async (signal) => {
    const [rows, table] = [8 * ROWS, signal.toLowerCase()];
    const file = fileWith(`${table}.csv`, csvOf(linesOf(0, rows)));
    const before = await written();
    const args = commandOf(table, [file, '--create', '--dimensions', 'device']);
    const env = { ...process.env, ...environment() };
    const child = spawn(process.execPath, [PROGRAM, ...args], { env, stdio: 'ignore' });
    const ended = once(child, 'exit');
    await expect.poll(written, { timeout: 120_000, interval: 10 }).toBeGreaterThan(before);
    child.kill(signal);
    await ended;
    const resumed = await importInto(table, [file]);
    expect(resumed.code, resumed.stderr).toBe(0);
    expect(await totalsOf(table)).toEqual(totalsFor(rows));
  },
);

test('a prefix in a bucket of the server is imported like a directory', async () => {
  await put('year/site=north/a.csv', csvOf(linesOf(0, ROWS)));
  await put('year/site=south/b.csv.gz', gzipSync(csvOf(linesOf(ROWS, 2 * ROWS))));
  await put('year/_SUCCESS', Buffer.alloc(0));
  await put('yearly.csv', csvOf(linesOf(2 * ROWS, 2 * ROWS + 5)));
  const whole = await importInto('year', [`s3://${Bucket}/year`]);
  expect(whole.code, whole.stderr).toBe(0);
  expect(whole.stderr).toContain('Reading from the buckets of the server');
  expect(whole.stderr).toContain(`s3://${Bucket}/year/_SUCCESS`);
  expect(await totalsOf('year')).toEqual(totalsFor(2 * ROWS));
  expect(await sql('SELECT site, count(*) FROM old.year GROUP BY 1 ORDER BY 1')).toEqual([
    ['north', `${ROWS}`],
    ['south', `${ROWS}`],
  ]);
  for (const [table, prefix] of Object.entries({ one: 'yearly.csv', begun: 'yearl' })) {
    expect(await importInto(table, [`s3://${Bucket}/${prefix}`])).toMatchObject({ code: 0 });
    expect(await sql(`SELECT count(*) FROM old.${table}`)).toEqual([['5']]);
  }
  await put('yearly', Buffer.alloc(0));
  const empty = await importInto('none', [`s3://${Bucket}/yearly`]);
  expect(empty.code).not.toBe(0);
  expect(empty.stderr).toContain('yearly has no rows');
  const nothing = await importInto('none', [`s3://${Bucket}/month/`]);
  expect(nothing).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('There is no file at'),
  });
  const unknown = await importInto('none', ['s3://others/month/']);
  expect(unknown).toMatchObject({ code: 1, stderr: expect.stringContaining('--s3-endpoint') });
});

test('Parquet from UNLOAD and an export are imported from another store', async () => {
  const other = await startTessera();
  const otherS3 = s3Of(other);
  onTestFinished(() => other.dispose().finally(() => otherS3.destroy()));
  await otherS3.send(new CreateBucketCommand({ Bucket: 'archive' }));
  expect(
    await importInto('source', [fileWith('source.csv', csvOf(linesOf(0, ROWS)))]),
  ).toMatchObject({ code: 0 });
  const exported = join(directory, 'exported');
  mkdirSync(exported);
  const output = ['--format', 'parquet', '--to', exported, '--endpoint', server.url];
  const exporting = await runCommand(['export', '--table', 'old.source', ...output], environment());
  expect(exporting.code, exporting.stderr).toBe(0);
  const { files } = JSON.parse(readFileSync(join(exported, 'tessera-export.json'), 'utf8'));
  const names = files.flatMap(({ name, rows }: { name: string; rows: number }) =>
    rows ? name : [],
  );
  for (const name of ['tessera-export.json', ...names]) {
    const Body = readFileSync(join(exported, name));
    await otherS3.send(new PutObjectCommand({ Bucket: 'archive', Key: `all/${name}`, Body }));
  }
  const keys = {
    TESSERA_S3_ACCESS_KEY: other.accessKeyId,
    TESSERA_S3_SECRET_KEY: other.secretAccessKey,
  };
  const args = commandOf('restored', ['s3://archive/all/', '--s3-endpoint', other.url]);
  const imported = await runCommand(args, { ...environment(), ...keys });
  expect(imported.code, imported.stderr).toBe(0);
  const difference = 'SELECT * FROM old.source EXCEPT SELECT * FROM old.restored';
  expect(await sql(difference)).toEqual([]);
  expect(await totalsOf('restored')).toEqual(totalsFor(ROWS));
  const denied = await runCommand(args, environment());
  expect(denied).toMatchObject({ code: 1, stderr: expect.stringContaining('InvalidAccessKeyId') });

  await sql(`UNLOAD (SELECT time, device, n FROM old.source) TO 's3://${Bucket}/unloaded/'`);
  expect(await importInto('unloaded', [`s3://${Bucket}/unloaded/`])).toMatchObject({ code: 0 });
  expect(await totalsOf('unloaded')).toEqual(totalsFor(ROWS));
});

test('a batch load task reports the lines of rows that it rejects long after reading them', async () => {
  const lines = linesOf(0, ROWS);
  lines.splice(90_000, 0, `${timeOf(3)},d3,"two\nlines",3`, 'never,d3,,3', lineOf(5));
  await put('task/rows.csv', csvOf(lines));
  await sql(
    'CREATE TABLE old.task (time timestamp, device varchar, PRIMARY KEY (device, time)) WITH (retention = 365d)',
  );
  const before = await written();
  const { TaskId } = await server.write.send(
    new CreateBatchLoadTaskCommand({
      TargetDatabaseName: 'old',
      TargetTableName: 'task',
      DataModelConfiguration: {
        DataModel: {
          TimeColumn: 'time',
          DimensionMappings: [{ SourceColumn: 'device' }],
          MultiMeasureMappings: {
            TargetMultiMeasureName: 'readings',
            MultiMeasureAttributeMappings: [
              { SourceColumn: 'note', MeasureValueType: 'VARCHAR' },
              { SourceColumn: 'n', MeasureValueType: 'BIGINT' },
            ],
          },
        },
      },
      DataSourceConfiguration: {
        DataSourceS3Configuration: { BucketName: Bucket, ObjectKeyPrefix: 'task/' },
        DataFormat: 'CSV',
      },
      ReportConfiguration: { ReportS3Configuration: { BucketName: 'reports' } },
    }),
  );
  const task = async () =>
    (await server.write.send(new DescribeBatchLoadTaskCommand({ TaskId })))
      .BatchLoadTaskDescription;
  await expect.poll(task, { timeout: 120_000 }).toMatchObject({ TaskStatus: 'FAILED' });
  expect((await task())?.ProgressReport).toMatchObject({
    RecordsProcessed: ROWS + 3,
    RecordsIngested: ROWS + 1,
    ParseFailures: 1,
    RecordIngestionFailures: 1,
  });
  expect((await written()) - before).toBeGreaterThan(ROWS * 0.9);
  const report = { Bucket: 'reports', Key: `${TaskId}/error-report.json` };
  const { Body } = await s3.send(new GetObjectCommand(report));
  expect(JSON.parse(await Body!.transformToString()).fileErrors[0].errors).toEqual([
    { reason: expect.stringContaining('already exists'), lineRanges: [[90_002, 90_003]] },
    { reason: expect.stringContaining('Invalid time'), lineRanges: [[90_004, 90_004]] },
  ]);
  expect(await totalsOf('task')).toEqual(totalsFor(ROWS));
});

test('an import of metrics leaves markers and conflicts to remote write', async () => {
  const timestamps = Array.from({ length: 3000 }, (_, at) => START_MS + at * 15_000);
  const seriesOf = (
    unit: number,
    values: readonly (number | null)[] = timestamps.map((_, at) => at),
  ) => JSON.stringify({ metric: { __name__: 'up', unit: `u${unit}` }, values, timestamps });
  const importLines = (name: string, lines: readonly string[]) => {
    const source = ['--source', fileWith(name, lines.join('\n')), '--endpoint', server.url];
    const own = [
      '--database',
      'old',
      '--table',
      'metrics',
      '--progress',
      join(directory, 'metrics.json'),
    ];
    return runCommand(['import', 'victoriametrics', ...source, ...own], environment());
  };
  expect(await importLines('first.jsonl', [seriesOf(0)])).toMatchObject({ code: 0 });
  const changed = seriesOf(
    0,
    timestamps.map((_, at) => (at === 9 ? -1 : at)),
  );
  const stale = seriesOf(
    1,
    timestamps.map((_, at) => (at === 9 ? null : at)),
  );
  const others = Array.from({ length: DEVICES - 2 }, (_, at) => seriesOf(at + 2));
  const before = await written();
  const { code, stderr } = await importLines('all.jsonl', [changed, stale, ...others]);
  expect(code).toBe(1);
  expect(stderr).toMatch(/Imported 117,000 samples.*\n2,999 were stored already.\n1 were rejected/);
  expect((await written()) - before).toBeGreaterThan(ROWS * 0.9);
  const totals =
    'SELECT count(*), min(measure_value::double), count(DISTINCT unit) FROM old.metrics';
  expect(await sql(totals)).toEqual([['119999', '0.0', `${DEVICES}`]]);
});
