import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CreateBucketCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  S3Client,
} from '@aws-sdk/client-s3';
import {
  type _Record,
  CreateDatabaseCommand,
  CreateTableCommand,
  DeleteDatabaseCommand,
  DeleteTableCommand,
  ListTablesCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { parquetReadObjects } from 'hyparquet';
import { compressors } from 'hyparquet-compressors';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { CommandFolder, type StartedServer } from '../support/clients/command-folder.ts';
import { drawPanel } from '../support/clients/grafana-panels.ts';
import { codeBlocks, codeBlockWith } from '../support/clients/guide-blocks.ts';
import { pythonSdk } from '../support/clients/installed-tools.ts';
import { clientsOf } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const MINUTE = 60_000;
const DAY = 86_400_000;

const recipe = (guide: string, text: string) => codeBlockWith(`docs/guides/${guide}.md`, text);

const SQL = {
  freezers: recipe('alerting', 'CREATE DATABASE plant'),
  alerts: recipe('alerting', 'CREATE ALERT plant.thawing'),
  showAlerts: recipe('alerting', 'SHOW ACTIVE ALERTS'),
  pauseAlert: recipe('alerting', 'ALTER ALERT'),
  promqlAlert: recipe('alerting', 'CREATE ALERT metrics.down'),
  resolutions: recipe('long-term-metrics', 'CREATE MATERIALIZED VIEW metrics.every_5m'),
  seriesCounts: recipe('long-term-metrics', 'SELECT kind, name, count'),
  seriesLimits: recipe('long-term-metrics', 'ALTER TABLE metrics.prometheus SET PROPERTIES series'),
  alter: recipe('alter-tables', 'RENAME COLUMN'),
  uniteColumns: recipe('alter-tables', 'coalesce('),
  convert: recipe('alter-tables', 'SET DATA TYPE'),
  moveRows: recipe('change-rows', 'SET host'),
  dropMeasure: recipe('alter-tables', 'DROP MEASURE'),
  create: recipe('create-and-insert', 'CREATE SCHEMA'),
  upsert: recipe('create-and-insert', 'ON CONFLICT'),
  merge: recipe('create-and-insert', 'MERGE INTO'),
  bySubquery: recipe('change-rows', 'is_faulty'),
  retention: recipe('retention', 'SET PROPERTIES'),
  undoDelete: recipe('change-rows', 'SHOW MUTATIONS'),
  undoImport: recipe('change-rows', 'UNDO IMPORT'),
  changeRows: recipe('change-rows', 'EXPLAIN DELETE'),
  grafana: recipe('grafana', '$__timeFilter'),
  prometheus: recipe('prometheus', 'node_load1'),
  staleViews: recipe('runbooks', 'stale_bins'),
  failingViews: recipe('runbooks', 'refresh_error'),
  incompleteViews: recipe('runbooks', 'warning IS NOT NULL'),
  unload: recipe('unload', 'UNLOAD (SELECT'),
};
/** This block is for DuckDB, which would have to download its Iceberg extension. */
const NOT_RUN = [recipe('iceberg', 'INSTALL iceberg')];

let directory: CommandFolder;
let server: StartedServer;
let clients: ReturnType<typeof clientsOf>;

beforeAll(async () => {
  directory = new CommandFolder();
  server = await directory.start('npm start');
  clients = clientsOf(server);
});
afterAll(() => directory.remove());

// The guides use the same names for different tables.
afterEach(async () => {
  const { Tables = [] } = await clients.write.send(new ListTablesCommand({}));
  for (const { DatabaseName, TableName } of Tables) {
    await clients.write.send(new DeleteTableCommand({ DatabaseName, TableName }));
  }
  for (const DatabaseName of new Set(Tables.map((table) => table.DatabaseName))) {
    await clients.write.send(new DeleteDatabaseCommand({ DatabaseName }));
  }
});

const rows = (sql: string) => rowsOf(clients.query, sql);
const statementsOf = (block: string) => block.split(/;$/m).filter((sql) => sql.trim() !== '');

/** Runs shell commands with the environment of the client guide, and returns their output. */
function shell(script: string, variables: NodeJS.ProcessEnv = {}): string {
  const environment = recipe('clients', 'AWS_ACCESS_KEY_ID=…')
    .replace('…', server.accessKeyId)
    .replace('…', server.secretAccessKey);
  const placed = `${environment}${script}`.replaceAll('http://127.0.0.1:8453', server.url);
  const { status, stdout, stderr } = directory.run(placed, variables);
  expect(status, `${stdout}\n${stderr}`).toBe(0);
  return stdout;
}

async function createTable(name: string, Records: _Record[]): Promise<void> {
  const [DatabaseName, TableName] = name.split('.');
  await clients.write.send(new CreateDatabaseCommand({ DatabaseName }));
  // Rows that are several days old are written to the memory store.
  const RetentionProperties = {
    MemoryStoreRetentionPeriodInHours: 8766,
    MagneticStoreRetentionPeriodInDays: 73_000,
  };
  await clients.write.send(
    new CreateTableCommand({ DatabaseName, TableName, RetentionProperties }),
  );
  await clients.write.send(new WriteRecordsCommand({ DatabaseName, TableName, Records }));
}

/** Imports CSV, which unlike WriteRecords takes rows of any age into the table that it creates. */
function importCsv(lines: readonly string[], flags: string): string {
  writeFileSync(join(directory.path, 'known.csv'), `${lines.join('\n')}\n`);
  return shell(`npx tessera import known.csv --table plant.sensors ${flags} 2>&1`);
}

const dimensionsOf = (dimensions: Record<string, string>) =>
  Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value }));

function single(dimensions: Record<string, string>, name: string, timeMs: number, value: number) {
  const Dimensions = dimensionsOf(dimensions);
  return { Dimensions, MeasureName: name, MeasureValue: `${value}`, Time: `${timeMs}` };
}

function multi(
  dimensions: Record<string, string>,
  timeMs: number,
  measures: Record<string, number>,
): _Record {
  return {
    Dimensions: dimensionsOf(dimensions),
    MeasureName: 'readings',
    MeasureValueType: 'MULTI',
    MeasureValues: Object.entries(measures).map(([Name, value]) => ({
      Name,
      Value: `${value}`,
      Type: 'DOUBLE',
    })),
    Time: `${timeMs}`,
  };
}

test('every SQL block of the README and the guides is run here, or has a reason not to be', () => {
  const guides = readdirSync('docs/guides').map((name) => `docs/guides/${name}`);
  const blocks = ['README.md', ...guides].flatMap((path) => codeBlocks(path));
  const sql = blocks.filter(({ language }) => language === 'sql').map(({ code }) => code);
  // sql-cookbook.slow.test.ts, downsampling-guide.test.ts, otlp.test.ts and promql.slow.test.ts run these.
  const cookbook = ['sql-cookbook', 'downsampling', 'opentelemetry', 'promql']
    .flatMap((name) => codeBlocks(`docs/guides/${name}.md`))
    .map(({ code }) => code);
  const covered = [...Object.values(SQL), ...cookbook, ...NOT_RUN];
  expect(sql.filter((code) => !covered.includes(code))).toEqual([]);
});

test('grafana.md draws a line for each host', async () => {
  const records = ['a', 'b'].map((host) => multi({ host }, Date.now(), { used_percent: 1 }));
  await createTable('telegraf.mem', records);
  const rawQuery = SQL.grafana.trim();
  const target = { rawQuery, database: '', table: '', format: 1, waitForResult: true };
  const panel = { title: 'the guide', type: 'timeseries', targets: [target] } as const;
  expect(await drawPanel(clients.query, panel)).toBe(2);
});

test('alerting.md watches freezers and metrics', async () => {
  const run = async (block: string) => {
    for (const sql of statementsOf(block)) await rows(sql);
  };
  await run(SQL.freezers);
  await rows("INSERT INTO plant.readings (device, time, celsius) VALUES ('fridge', now(), 11)");
  await run(SQL.alerts);
  const active = async () =>
    (await rows('SHOW ACTIVE ALERTS FROM plant')).map(
      ([name, state, , , , message]) => `${name} ${state}: ${message}`,
    );
  await expect
    .poll(active, { timeout: 30_000 })
    .toEqual([
      'silent firing: Kühltruhe has sent nothing for 15 minutes',
      'thawing firing: celsius = 11',
      'too_warm pending: fridge is at 11 °C',
    ]);
  await run(`${SQL.showAlerts}${SQL.pauseAlert}`);
  await run(
    'CREATE DATABASE metrics;\nCREATE TABLE metrics.prometheus (job varchar, time timestamp);',
  );
  await run(SQL.promqlAlert);
  const rules = (await rows('SHOW ALERTS')).map(([database, name]) => `${database}.${name}`);
  expect(rules).toEqual(['metrics.down', 'plant.silent', 'plant.too_warm']);
  for (const name of rules) await rows(`DROP ALERT ${name}`);
});

test('long-term-metrics.md downsamples a table, and finds and removes a job', async () => {
  await rows('CREATE SCHEMA metrics');
  await rows(
    "CREATE TABLE metrics.prometheus AS SELECT ago(1m) AS time, 'faulty' AS job, 1e0 AS up",
  );
  for (const sql of statementsOf(SQL.resolutions)) await rows(sql);
  expect(await rows(SQL.seriesCounts)).toContainEqual(['job', 'faulty', '1']);
  for (const sql of statementsOf(SQL.seriesLimits)) await rows(sql);
  expect(await rows(SQL.seriesCounts)).not.toContainEqual(['job', 'faulty', '1']);
  for (const view of ['every_1h', 'every_5m']) await rows(`DROP MATERIALIZED VIEW metrics.${view}`);
});

test('create-and-insert.md creates, fills and alters a table', async () => {
  for (const sql of statementsOf(SQL.create)) await rows(sql);
  expect(await rows('SELECT host, celsius, humidity FROM plant.sensors ORDER BY 1')).toEqual([
    ['a', '21.5', null],
    ['b', '19.0', null],
  ]);
});

test('create-and-insert.md upserts and merges rows', async () => {
  for (const sql of ['CREATE SCHEMA plant', ...statementsOf(SQL.upsert)]) await rows(sql);
  expect(await rows('SELECT part, amount FROM plant.stock ORDER BY 1')).toEqual([
    ['pump', '2'],
    ['valve', '7'],
  ]);
  for (const sql of statementsOf(SQL.merge)) await rows(sql);
  expect(await rows('SELECT part, amount FROM plant.stock ORDER BY 1')).toEqual([
    ['seal', '5'],
    ['valve', '6'],
  ]);
});

test('alter-tables.md converts columns, and change-rows.md renames a series', async () => {
  await rows('CREATE SCHEMA plant');
  await rows(`CREATE TABLE plant.sensors WITH (dimensions = ARRAY['host']) AS
    SELECT now() AS time, * FROM (VALUES ('a7', 1013, '3'), ('b', 990, 'n/a')) AS t(host, pressure, level)`);
  for (const sql of [...statementsOf(SQL.convert), ...statementsOf(SQL.moveRows)]) await rows(sql);
  expect(await rows('SELECT host, pressure, level FROM plant.sensors ORDER BY 1')).toEqual([
    ['b', '990.0', null],
    ['press-7', '1013.0', '3'],
  ]);
});

test('runbooks.md lists no view that is up to date', async () => {
  await createTable('plant.sensors', [single({ host: 'a' }, 'celsius', Date.now(), 21)]);
  await rows(`CREATE MATERIALIZED VIEW plant.hourly AS
    SELECT bin(time, 1h) AS hour, count(*) AS samples FROM plant.sensors GROUP BY 1`);
  const everyView = SQL.staleViews.replace('> 0', '>= 0');
  expect((await rows(everyView)).map(([, name]) => name)).toEqual(['hourly']);
  await expect.poll(() => rows(SQL.staleViews)).toEqual([]);
  expect(await rows(SQL.failingViews)).toEqual([]);
  expect(await rows(SQL.incompleteViews)).toEqual([]);
  await rows('DROP MATERIALIZED VIEW plant.hourly');
});

test('retention.md sets both periods in SQL', async () => {
  await createTable('weather.stations', [single({ host: 'a' }, 'celsius', Date.now(), 21)]);
  await rows(SQL.retention);
  const [[statement] = []] = await rows('SHOW CREATE TABLE weather.stations');
  expect(statement).toMatch(/memory_retention = '12h',\s+retention = '30d'/);
});

describe('alter-tables.md', () => {
  test('renaming and dropping keep the other values', async () => {
    const measures = { temprature: 21.5, noise: 3, pressure: 1013.25 };
    await createTable('plant.sensors', [multi({ host: 'a' }, Date.now(), measures)]);
    for (const sql of statementsOf(SQL.alter)) expect(await rows(sql)).toEqual([['true']]);
    expect(await rows('SELECT temperature, pressure FROM plant.climate')).toEqual([
      ['21.5', '1013.25'],
    ]);
    await expect(rows('SELECT noise FROM plant.climate')).rejects.toThrow(/noise/);
  });

  test('dropping a measure frees its name', async () => {
    await createTable('plant.sensors', [single({ host: 'a' }, 'celsius', Date.now(), 21)]);
    for (const sql of statementsOf(SQL.dropMeasure)) await rows(sql);
    expect(await rows('SHOW MEASURES FROM plant.sensors')).toEqual([]);
  });

  test('merging two columns keeps one value for each row', async () => {
    await createTable('plant.sensors', [
      multi({ host: 'both' }, Date.now(), { temperature: 1.5, temprature: 9 }),
      multi({ host: 'right' }, Date.now(), { temperature: 2.5 }),
      multi({ host: 'wrong' }, Date.now(), { temprature: 3.5 }),
    ]);
    for (const sql of statementsOf(SQL.uniteColumns)) await rows(sql);
    expect(await rows('SELECT host, temperature FROM plant.sensors ORDER BY host')).toEqual([
      ['both', '1.5'],
      ['right', '2.5'],
      ['wrong', '3.5'],
    ]);
  });

  test('renaming a single measure keeps its times, dimensions and values', async () => {
    const timeMs = Date.now();
    const nanos = { Time: `${timeMs}000123`, TimeUnit: 'NANOSECONDS' } as const;
    await createTable('plant.sensors', [
      { ...single({ host: '007' }, 'temprature', 0, 20), ...nanos },
      single({ host: 'a, "b"' }, 'temprature', timeMs, 1234.567),
      single({ host: 'c' }, 'temprature', timeMs, 1.25e-7),
      single({ host: 'd' }, 'humidity', timeMs, 40.5),
    ]);
    shell(recipe('alter-tables', 'INSERT INTO'));
    const stored =
      await rows(`SELECT host, measure_name, to_nanoseconds(time), measure_value::double
      FROM plant.sensors ORDER BY host`);
    expect(stored.map(([host, name, time, value]) => [host, name, time, Number(value)])).toEqual([
      ['007', 'temperature', `${timeMs}000123`, 20],
      ['a, "b"', 'temperature', `${timeMs}000000`, 1234.567],
      ['c', 'temperature', `${timeMs}000000`, 1.25e-7],
      ['d', 'humidity', `${timeMs}000000`, 40.5],
    ]);
  });

  test('renaming a single measure deletes nothing if the INSERT rejects a row', async () => {
    const timeMs = Date.now();
    await createTable('plant.sensors', [
      single({ host: 'a' }, 'temprature', timeMs, 20.5),
      single({ host: 'a' }, 'temperature', timeMs, 30.5),
    ]);
    // An interactive shell continues after a command that fails.
    directory.run(`set +e\n${recipe('alter-tables', 'INSERT INTO')}`);
    const values = await rows('SELECT measure_value::double FROM plant.sensors ORDER BY 1');
    expect(values).toEqual([['20.5'], ['30.5']]);
  });
});

describe('change-rows.md', () => {
  test('each statement changes the rows that it names', async () => {
    const lines = [
      '2026-03-01 23:59:59,a7,Ann,2001.5,raw',
      '2026-03-02 00:00:00,a7,Ann,2002.5,raw',
      '2026-03-05 12:00:00,a7,Kim,2003.5,raw',
      '2026-03-09 00:00:00,a7,Ann,2004.5,raw',
      '2026-03-09 00:00:01,a7,Ann,2005.5,raw',
      '2026-03-05 12:00:00,b1,Ann,2006.5,raw',
    ];
    importCsv(
      ['time,host,driver,pressure,unit', ...lines],
      '--create --dimensions host,driver --measures pressure,unit:varchar',
    );
    const steps = [];
    for (const sql of statementsOf(SQL.changeRows)) {
      const [[changed] = []] = await rows(sql);
      const [[left] = []] = await rows('SELECT count(*) FROM plant.sensors');
      steps.push(`${changed} changed, ${left} left`);
    }
    expect(steps).toEqual([
      '3 changed, 6 left',
      '3 changed, 3 left',
      '3 changed, 6 left',
      '1 changed, 5 left',
      '4 changed, 5 left',
    ]);
    expect(await rows('SELECT pressure, unit FROM plant.sensors ORDER BY host, time')).toEqual([
      ...['1001.5', '1002.5', '1004.5', '1005.5'].map((pressure) => [pressure, 'hPa']),
      ['2006.5', 'raw'],
    ]);
  });

  test('another table selects the rows, and has their corrections', async () => {
    const lines = ['a', 'b', 'c'].map((host) => `2026-03-01 08:00:00,${host},10.5`);
    importCsv(['time,host,pressure', ...lines], '--create');
    await rows(`CREATE TABLE plant.devices (host, is_faulty, bias) AS
      VALUES ('a', true, 0), ('b', false, 2), ('c', false, 0)`);
    for (const sql of statementsOf(SQL.bySubquery)) expect(await rows(sql)).toEqual([['1']]);
    expect(await rows('SELECT host, pressure FROM plant.sensors ORDER BY host')).toEqual([
      ['b', '8.5'],
      ['c', '10.5'],
    ]);
  });

  test('a DELETE is undone by its id', async () => {
    await createTable('plant.sensors', [single({ host: 'a' }, 'celsius', Date.now(), 21)]);
    const [remove = '', show = '', undo = ''] = statementsOf(SQL.undoDelete);
    const [[, id] = []] = await rows(remove);
    expect(await rows(show)).toEqual([[id, expect.any(String), '1']]);
    expect(await rows(undo.replace("'ID'", `'${id}'`))).toEqual([['1']]);
  });

  test.each([
    ['UNDO IMPORT', SQL.undoImport],
    ['ts_replaced_by', codeBlockWith('docs/reference/statements.md', 'ts_replaced_by')],
  ])('%s undoes an import', async (_, statements) => {
    const header = 'time,host,pressure';
    importCsv([header, '2026-03-01 08:00:00,a,1.5'], '--create');
    const second = [header, '2026-03-01 08:00:00,a,2.5', '2026-03-01 09:00:00,a,3.5'];
    const id = /--undo (\w+)/.exec(importCsv(second, '--replace'))?.[1] ?? '';
    const pressures = () => rows('SELECT pressure FROM plant.sensors ORDER BY time');
    expect(await pressures()).toEqual([['2.5'], ['3.5']]);
    const block = statements.replaceAll("'ID'", `'${id}'`);
    for (const sql of statementsOf(block)) await rows(sql);
    expect(await pressures()).toEqual([['1.5']]);
  });
});

test('prometheus.md: the query averages one metric per minute and instance', async () => {
  const startMs = (Math.floor(Date.now() / MINUTE) - 10) * MINUTE;
  const sample = (instance: string, seconds: number, value: number, name = 'node_load1') =>
    single({ instance }, name, startMs + seconds * 1000, value);
  await createTable('metrics.prometheus', [
    sample('a', 0, 1),
    sample('a', 59, 2),
    sample('a', 60, 4.25),
    sample('b', 130, 8.5),
    sample('a', 30, 100, 'node_load5'),
    sample('a', -7200, 100),
  ]);
  const minute = (count: number) =>
    new Date(startMs + count * MINUTE).toISOString().replace('T', ' ').replace('Z', '000000');
  expect(await rows(SQL.prometheus)).toEqual([
    [minute(0), 'a', '1.5'],
    [minute(1), 'a', '4.25'],
    [minute(2), 'b', '8.5'],
  ]);
});

test('unload.md: the files have the rows of the last week, by room', async () => {
  const nowMs = Date.now();
  await createTable('lab.climate', [
    multi({ room: 'north' }, nowMs - DAY, { celsius: 20.5, humidity: 40 }),
    multi({ room: 'south' }, nowMs - 6 * DAY, { celsius: 23.5, humidity: 55 }),
    multi({ room: 'south' }, nowMs - 8 * DAY, { celsius: 99, humidity: 99 }),
  ]);
  const { url: endpoint, ...credentials } = server;
  const s3 = new S3Client({ endpoint, credentials, region: 'us-east-1', forcePathStyle: true });
  const Bucket = 'exports';
  await s3.send(new CreateBucketCommand({ Bucket }));
  expect((await rows(SQL.unload))[0]?.[0]).toBe('2');
  const listed = await s3.send(new ListObjectsV2Command({ Bucket, Prefix: 'climate/results/' }));
  const files = [];
  for (const { Key = '' } of listed.Contents ?? []) {
    const { Body } = await s3.send(new GetObjectCommand({ Bucket, Key }));
    files.push([Key.split('/')[2], await parquetRows((await Body?.transformToByteArray()) ?? [])]);
  }
  s3.destroy();
  expect(files).toEqual([
    ['room=north', [{ time: new Date(nowMs - DAY), celsius: 20.5, humidity: 40 }]],
    ['room=south', [{ time: new Date(nowMs - 6 * DAY), celsius: 23.5, humidity: 55 }]],
  ]);
});

function parquetRows(bytes: Iterable<number>) {
  return parquetReadObjects({ file: Uint8Array.from(bytes).buffer, compressors });
}

test('import-export.md: German numbers and local times survive import and export', async () => {
  shell(recipe('import-export', '> halle.csv'));
  shell(recipe('import-export', '--to ./means'));
  for (const table of ['sensors', 'sensors_copy']) {
    const sql = `SELECT time, Standort, Linie, Temperatur, Teile FROM plant.${table} ORDER BY time`;
    expect(await rows(sql)).toEqual([
      ['2026-12-18 07:00:00.000000000', 'Köln', '7', '21.5', '1250'],
      ['2026-12-18 07:01:00.000000000', 'Köln', '7', '21.75', '1262'],
    ]);
  }
  const filesIn = (name: string) =>
    readdirSync(join(directory.path, name))
      .filter((file) => file !== 'tessera-export.json')
      .map((file) => readFileSync(join(directory.path, name, file)));
  expect(filesIn('means').map((file) => JSON.parse(`${file}`))).toEqual([
    { Standort: 'Köln', mean: (21.5 + 21.75) / 2 },
  ]);
  const december = await Promise.all(filesIn('december').map((file) => parquetRows(file)));
  expect(december.flat().map((row) => row['Temperatur'])).toEqual([21.5, 21.75]);
});

test('line-protocol.md: the query returns the line that was written', () => {
  const [, row] = shell(recipe('line-protocol', 'curl -X POST')).trim().split('\n');
  const [time, ...values] = row?.split(',') ?? [];
  expect(values).toEqual(['a', '21.5', 'false']);
  expect(Math.abs(Date.parse(`${time}Z`) - Date.now())).toBeLessThan(10 * MINUTE);
});

test('batch-load.md: the task loads both rows', async () => {
  shell(recipe('batch-load', 'create-batch-load-task'));
  const sql = 'SELECT time, machine, temperature, note FROM plant.sensors ORDER BY time';
  await expect
    .poll(() => rows(sql))
    .toEqual([
      ['2024-07-01 00:00:00.000000000', 'press 1', '71.5', 'ok'],
      ['2024-07-01 00:01:00.000000000', 'press 1', '72.25', null],
    ]);
});

describe('clients.md', () => {
  test('the AWS CLI reads the record that it wrote', () => {
    shell(recipe('clients', 'npx tessera create'));
    const output = shell(recipe('clients', 'aws timestream-query query'));
    // Each of the two commands prints a JSON document.
    const { Rows } = JSON.parse(output.slice(output.lastIndexOf('\n{')));
    expect(Rows).toEqual([{ Data: [{ ScalarValue: 'd' }, { ScalarValue: '24.5' }] }]);
  });

  test('boto3 reads the record that it wrote', needs('python'), () => {
    shell(recipe('clients', 'npx tessera create'));
    writeFileSync(join(directory.path, 'client.py'), recipe('clients', 'get_paginator'));
    expect(shell('python3 client.py', pythonSdk())).toMatch(/^\['[^']+', 'a', '21\.5'\]\n$/);
  });
});
