/**
 * `node scripts/released.mjs NAME`: writes a compatibility fixture to test/released/NAME, a data
 * directory with an example of everything that this version stores. Tests open it with every later
 * version. Run it after a format change; an existing directory is never replaced.
 *
 * Older rows are sealed into objects by advancing the manual clock two days, and their tiles are
 * offloaded to a manifest. Later rows stay in the WAL, in a table with comments, renamed columns
 * and a dropped column. The fixture also has tags, a disabled scheduled query, two batch loads, an
 * UNLOAD, objects with series indexes, a user, a database of another account, a plain view, a
 * downsampled view, and a materialized view with stored and stale bins. One mutation has been staged
 * and committed, and a crash has interrupted the staging of another. An append-only table has the
 * records of its imports: of a file that has grown, and of one that has replaced another. There is
 * a firing alert with its history, a paused and a dropped one, and a recording rule. Two tables keep rows that a
 * shortened retention has hidden.
 */
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';

const require = createRequire(import.meta.url);
const { prepare, root } = require('./prepare.cjs');

const COMMANDS = [
  '',
  'serve',
  'query',
  'sql',
  'demo',
  'clock',
  'import',
  'import prometheus-rules',
  'export',
  'inspect',
  'cluster',
  'compare',
  'user',
  'user create',
  'give',
];
const DATABASE = 'released';
const SALES = { DatabaseName: DATABASE, TableName: 'sales' };
const LATE = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
const ALTERATIONS = [
  `COMMENT ON TABLE ${DATABASE}.recent IS 'What came last'`,
  `COMMENT ON COLUMN ${DATABASE}.recent.load IS '%'`,
  `ALTER TABLE ${DATABASE}.recent RENAME COLUMN host TO machine`,
  `ALTER TABLE ${DATABASE}.recent RENAME COLUMN note TO remark`,
  `ALTER TABLE ${DATABASE}.recent DROP COLUMN at`,
];
const VIEWS = [
  `CREATE MATERIALIZED VIEW ${DATABASE}.hourly COMMENT 'By the hour' AS
   SELECT bin(time, 1h) AS hour, host, count(*) AS n, sum(load) AS load, min(load) / 0e0 AS ratio
   FROM ${DATABASE}.hosts GROUP BY 1, 2`,
  `CREATE VIEW ${DATABASE}.totals AS SELECT host, sum(n) AS n FROM ${DATABASE}.hourly GROUP BY 1`,
  `CREATE MATERIALIZED VIEW ${DATABASE}.coarse AS DOWNSAMPLE ${DATABASE}.loaded EVERY 5m`,
];
/** The first is in a snapshot, and the others are records of the metadata log. */
const RULES = [
  `CREATE ALERT ${DATABASE}."zu_hoch" EVERY 1h WITH (severity = 'warning', message = '{{ .host }} ü')
   AS SELECT host, max(load) AS load FROM ${DATABASE}.hosts WHERE host = 'h1' GROUP BY 1`,
  `CREATE ALERT ${DATABASE}."a/b" EVERY 1m FOR 5m KEEP FIRING FOR 1m
   WITH (rule_file = 'f', rule_group = 'a', rule_position = 1, rule_name = 'b', row_limit = 9)
   AS SELECT * FROM promql(${DATABASE}.fleet, 'missing > 0')`,
  `ALTER ALERT ${DATABASE}."a/b" PAUSE`,
  `CREATE ALERT ${DATABASE}.dropped EVERY 1d WITH (notify = ARRAY[])
   AS SELECT host FROM ${DATABASE}.hosts WHERE false`,
  `DROP ALERT ${DATABASE}.dropped`,
  `CREATE RECORDING RULE ${DATABASE}."x:y" EVERY 1d WITH (labels = '{"a": "b"}', query_offset = 1m)
   AS SELECT * FROM promql(${DATABASE}.fleet, 'sum(missing)')`,
];
/** The retention of the first is shortened before the last snapshot, and that of the other after it. */
const SHORTENED = [`${DATABASE}.shortened`, `${DATABASE}.shortened_later`];
const shortening = (table) => `ALTER TABLE ${table} SET PROPERTIES retention = 30d`;
/** The server is killed before it has saved these in a snapshot, compacted, or refreshed the view. */
const LAST_CHANGES = [
  ...['up', '"up$markers"'].map(
    (table) =>
      `CREATE TABLE ${DATABASE}.${table} AS SELECT time, host, load FROM ${DATABASE}.fleet`,
  ),
  `DELETE FROM ${DATABASE}.up WHERE host <> 'h1'`,
  `ALTER TABLE ${DATABASE}.up RENAME COLUMN host TO node`,
  `DELETE FROM ${DATABASE}.hosts WHERE note = 'ü6'`,
  shortening(SHORTENED[1]),
];
/** The table's objects take so much to describe that neither of these fits one record. */
const STAGED_CHANGES = {
  committed: `DELETE FROM ${DATABASE}.wide WHERE n % 7 = 0`,
  pending: `UPDATE ${DATABASE}.wide SET n = -1 WHERE n % 7 = 1`,
};
const QUERIES = [
  'SHOW ALERTS',
  `SHOW ACTIVE ALERTS FROM ${DATABASE}`,
  `SELECT count(*), sum(n), min(n) FROM ${DATABASE}.wide`,
  `SELECT node, count(*) FROM ${DATABASE}."up$markers" GROUP BY 1`,
  `SELECT * FROM ${DATABASE}.sales ORDER BY time`,
  'SHOW DATABASES',
  `SHOW TABLES FROM ${DATABASE}`,
  `DESCRIBE ${DATABASE}.hosts`,
  `SELECT count(*), min(time), max(time) FROM ${DATABASE}.hosts`,
  `SELECT host, count(*) AS n, sum(load) AS load, max(note) AS note FROM ${DATABASE}.hosts
   GROUP BY host ORDER BY host`,
  `SELECT * FROM ${DATABASE}.hosts WHERE host = 'h1' ORDER BY time LIMIT 20`,
  `SELECT bin(time, 1d) AS day, avg(load) AS load FROM ${DATABASE}.hosts GROUP BY 1 ORDER BY 1`,
  `SELECT bin(time, 1d) AS day, count(*), sum(load) FROM ${DATABASE}.archive GROUP BY 1 ORDER BY 1`,
  `SELECT * FROM ${DATABASE}.loaded ORDER BY time`,
  `SELECT * FROM ${DATABASE}.recent ORDER BY time LIMIT 20`,
  `SHOW CREATE TABLE ${DATABASE}.recent`,
  `SELECT * FROM ${DATABASE}.hourly WHERE host = 'h1' ORDER BY hour`,
  `SELECT * FROM ${DATABASE}.totals ORDER BY host`,
  `SHOW CREATE MATERIALIZED VIEW ${DATABASE}.hourly`,
  `SHOW CREATE VIEW ${DATABASE}.totals`,
  `SHOW CREATE MATERIALIZED VIEW ${DATABASE}.coarse`,
  `SELECT * FROM ${DATABASE}.coarse ORDER BY time`,
  `SELECT host, max(time), max_by(load, time) FROM ${DATABASE}.fleet GROUP BY 1 ORDER BY 1`,
];

const [name] = process.argv.slice(2);
if (!/^[\w.-]+$/.test(name ?? '')) throw new Error('usage: node scripts/released.mjs NAME');
const target = join(root, 'test', 'released', name);
mkdirSync(target);
prepare();
const program = join(root, 'bin', 'tessera.cjs');
const folder = mkdtempSync(join(tmpdir(), 'tessera-released-'));
try {
  const flags = ['--clock', 'manual', '--tile-rows', '100', '--resident-tiles', '0'];
  const server = await start(flags);
  await fill(server.url);
  for (const QueryString of [RULES[0], shortening(SHORTENED[0])])
    await call(server.url, 'Query', { QueryString });
  await fetch(`${server.url}/clock/advance`, { method: 'POST', body: '{"by": "0s"}' });
  await server.stop();
  const staging = await start(flags);
  await call(staging.url, 'Query', { QueryString: STAGED_CHANGES.committed });
  await staging.stop('SIGKILL');
  const last = await start([...flags, '--crash-at', 'change: staged']);
  await fillLogs(last.url);
  const failure = await call(last.url, 'Query', { QueryString: STAGED_CHANGES.pending }).catch(
    (error) => error,
  );
  await last.stop('SIGKILL');
  if (!(failure instanceof TypeError)) throw new Error('the server has not crashed while staging');
  for (const file of readdirSync(folder).filter((each) => /^(lock-|running)/.test(each)))
    rmSync(join(folder, file));
  // The clock of the machine is two days behind, which must not matter for what is stored.
  rmSync(join(folder, 'clock.json'), { force: true });
  run('tar', ['-czf', join(target, 'data.tar.gz'), '-C', folder, '.']);
  // What is told is what the folder says when it is opened again.
  const again = await start([]);
  const answers = await ask(again.url);
  await again.stop();
  writeFileSync(join(target, 'answers.json'), `${JSON.stringify(answers, null, 1)}\n`);
  writeFileSync(join(target, 'flags.txt'), `${COMMANDS.flatMap(flagsOf).join('\n')}\n`);
} finally {
  rmSync(folder, { recursive: true, force: true });
}

async function start(args) {
  const all = [program, 'serve', '--data', folder, '--auth', 'none', '--port', '0', ...args];
  const child = spawn(process.execPath, all, { stdio: ['ignore', 'pipe', 'inherit'] });
  const url = await new Promise((resolve) => {
    let banner = '';
    child.stdout.on('data', (text) => {
      banner += text;
      const found = /API\s+(http\S+)[\s\S]*Then/.exec(banner);
      if (found) resolve(found[1]);
    });
  });
  const ended = new Promise((resolve) => child.on('exit', resolve));
  return {
    url,
    async stop(signal = 'SIGTERM') {
      child.kill(signal);
      await ended;
    },
  };
}

async function call(url, operation, body) {
  const response = await fetch(url, {
    method: 'POST',
    headers: {
      'content-type': 'application/x-amz-json-1.0',
      'x-amz-target': `Timestream_20181101.${operation}`,
    },
    body: JSON.stringify(body),
  });
  const answer = await response.json();
  if (!response.ok) throw new Error(`${operation}: ${JSON.stringify(answer)}`);
  return answer;
}

async function fill(url) {
  await call(url, 'CreateDatabase', {
    DatabaseName: DATABASE,
    Tags: [{ Key: 'team', Value: 'a' }],
  });
  for (const TableName of ['archive', 'fleet', 'hosts', 'loaded', 'recent', 'results', 'wide']) {
    await call(url, 'CreateTable', { DatabaseName: DATABASE, TableName, ...LATE });
  }
  const nowMs = Date.now();
  for (let day = 0; day < 4; day++) {
    for (const table of ['archive', 'hosts'])
      await writeHosts(url, nowMs - day * 86_400_000, table);
    await writeHosts(url, nowMs - day * 86_400_000, 'fleet', 100);
  }
  await writeWide(url, nowMs);
  importSales(url, 'till.csv', [1, 2, 2]);
  importSales(url, 'other.csv', [7, 8]);
  await loadFile(url, nowMs - 3_600_000, 1);
  // What this one replaces is kept, so that it can be taken back.
  await loadFile(url, nowMs - 3_600_000, 2);
  await call(url, 'Query', {
    QueryString: `UNLOAD (SELECT * FROM ${DATABASE}.loaded) TO 's3://files/out' WITH (format = 'CSV')`,
  });
  await call(url, 'CreateScheduledQuery', schedule());
  const there = ['--endpoint', url];
  await call(url, 'CreateDatabase', { DatabaseName: 'given' });
  run(process.execPath, [program, 'give', 'given', '123456789012', ...there]);
  const policy = ['--policy', 'AmazonTimestreamReadOnlyAccess'];
  run(process.execPath, [program, 'user', 'create', 'reader', ...policy, ...there]);
  for (const table of SHORTENED) {
    const QueryString = `CREATE TABLE ${table} AS SELECT ago(100d) AS time, 'a' AS host, 1 AS n`;
    await call(url, 'Query', { QueryString });
  }
  for (const QueryString of VIEWS) await call(url, 'Query', { QueryString });
  await fetch(`${url}/clock/advance`, { method: 'POST', body: '{"by": "50h"}' });
  await wait(5000);
}

async function fillLogs(url) {
  importSales(url, 'till.csv', [1, 2, 2, 3]);
  const { Imports } = await call(url, 'ListImports', SALES);
  const replaced = Imports.find((record) => record.name === 'other.csv').file;
  importSales(url, 'other.csv', [7, 9], '--replace-import', replaced);
  for (const QueryString of [...LAST_CHANGES, ...RULES.slice(1)])
    await call(url, 'Query', { QueryString });
  await writeHosts(url, Date.now() - 1000, 'recent');
  for (const change of ALTERATIONS) await call(url, 'Query', { QueryString: change });
  // A client that does not know the new names.
  await writeHosts(url, Date.now() - 500, 'recent');
}

function importSales(url, file, amounts, ...flags) {
  const cwd = mkdtempSync(join(tmpdir(), 'tessera-released-'));
  const rows = amounts.map((amount) => `2026-12-18T08:00:0${amount}Z,north,${amount}\n`);
  writeFileSync(join(cwd, file), `time,site,amount\n${rows.join('')}`);
  const table = ['--table', `${DATABASE}.sales`, '--create', '--append-only'];
  const args = [program, 'import', file, ...table, '--endpoint', url, ...flags];
  const { status, stderr } = spawnSync(process.execPath, args, { cwd });
  rmSync(cwd, { recursive: true });
  if (status !== 0) throw new Error(`the import of ${file} has failed: ${stderr}`);
}

async function writeHosts(url, endMs, TableName = 'hosts', hosts = 5) {
  const Records = Array.from({ length: 100 }, (_, row) => ({
    Dimensions: [{ Name: 'host', Value: `h${row % hosts}` }],
    MeasureName: 'metrics',
    MeasureValueType: 'MULTI',
    MeasureValues: [
      { Name: 'load', Value: String(row / 4), Type: 'DOUBLE' },
      { Name: 'note', Value: `ü${row}`, Type: 'VARCHAR' },
      { Name: 'at', Value: String(endMs), Type: 'TIMESTAMP' },
    ],
    Time: String(endMs - row * 60_000),
  }));
  await call(url, 'WriteRecords', { DatabaseName: DATABASE, TableName, Records });
}

/** These rows are sealed into some hundred objects, whose entries list the long values. */
async function writeWide(url, endMs) {
  for (let first = 0; first < 12_000; first += 100) {
    const Records = Array.from({ length: 100 }, (_, row) => ({
      Dimensions: [...'abcdefg'].map((Name) => ({ Name, Value: `${row % 4}`.padEnd(240, Name) })),
      MeasureName: 'metrics',
      MeasureValueType: 'MULTI',
      MeasureValues: [{ Name: 'n', Value: String(first + row), Type: 'BIGINT' }],
      Time: String(endMs - (12_000 - first - row) * 1000),
    }));
    await call(url, 'WriteRecords', { DatabaseName: DATABASE, TableName: 'wide', Records });
  }
}

async function loadFile(url, timeMs, RecordVersion) {
  await fetch(`${url}/files`, { method: 'PUT' });
  const body = `time,site,value\n${timeMs},north,${RecordVersion}.5\n${timeMs + 1},south,2.5\n`;
  await fetch(`${url}/files/in/rows.csv`, { method: 'PUT', body });
  const { TaskId } = await call(url, 'CreateBatchLoadTask', {
    TargetDatabaseName: DATABASE,
    TargetTableName: 'loaded',
    RecordVersion,
    DataSourceConfiguration: {
      DataFormat: 'CSV',
      DataSourceS3Configuration: { BucketName: 'files', ObjectKeyPrefix: 'in/' },
    },
    ReportConfiguration: { ReportS3Configuration: { BucketName: 'files' } },
    DataModelConfiguration: {
      DataModel: {
        TimeColumn: 'time',
        TimeUnit: 'MILLISECONDS',
        DimensionMappings: [{ SourceColumn: 'site' }],
        MultiMeasureMappings: {
          TargetMultiMeasureName: 'rows',
          MultiMeasureAttributeMappings: [{ SourceColumn: 'value', MeasureValueType: 'DOUBLE' }],
        },
      },
    },
  });
  for (;;) {
    const { BatchLoadTaskDescription: task } = await call(url, 'DescribeBatchLoadTask', { TaskId });
    if (task.TaskStatus === 'SUCCEEDED') return;
    if (task.TaskStatus === 'FAILED') throw new Error(JSON.stringify(task));
    await wait(200);
  }
}

function schedule() {
  return {
    Name: 'hourly',
    QueryString: `SELECT host, bin(time, 1h) AS hour, avg(load) AS load FROM ${DATABASE}.hosts
      WHERE time < @scheduled_runtime GROUP BY 1, 2`,
    ScheduleConfiguration: { ScheduleExpression: 'cron(0 0 1 1 ? 2099)' },
    NotificationConfiguration: { SnsConfiguration: { TopicArn: 'none' } },
    TargetConfiguration: {
      TimestreamConfiguration: {
        DatabaseName: DATABASE,
        TableName: 'results',
        TimeColumn: 'hour',
        DimensionMappings: [{ Name: 'host', DimensionValueType: 'VARCHAR' }],
        MixedMeasureMappings: [{ SourceColumn: 'load', MeasureValueType: 'DOUBLE' }],
      },
    },
    ScheduledQueryExecutionRoleArn: 'none',
    ErrorReportConfiguration: { S3Configuration: { BucketName: 'files' } },
  };
}

async function ask(url) {
  const queries = [];
  for (const sql of QUERIES) {
    const { ColumnInfo: info, Rows: rows } = await call(url, 'Query', { QueryString: sql });
    queries.push({ sql, info, rows });
  }
  const { ScheduledQueries } = await call(url, 'ListScheduledQueries', {});
  const { BatchLoadTasks } = await call(url, 'ListBatchLoadTasks', {});
  const TaskId = BatchLoadTasks[0].TaskId;
  const bodies = [
    ['ListTables', { DatabaseName: DATABASE }],
    ['DescribeScheduledQuery', { ScheduledQueryArn: ScheduledQueries[0].Arn }],
    ['DescribeBatchLoadTask', { TaskId }],
    ['ListImports', SALES],
  ];
  const calls = [];
  for (const [operation, body] of bodies) {
    calls.push({ target: operation, body, answer: await call(url, operation, body) });
  }
  return { queries, calls };
}

/** Lines as released.slow.test.ts reads them. */
function flagsOf(command) {
  const help = run(process.execPath, [program, ...command.split(' ').filter(Boolean), '--help']);
  const flags = [...help.matchAll(/^\s+(?:-\w, )?(--[\w-]+)/gm)].map(([, flag]) => flag);
  const commands = [
    ...help
      .split(/^Commands:$/m)
      .slice(1)
      .join('')
      .matchAll(/^ {2}(\w+)/gm),
  ];
  return [...commands.map(([, each]) => each), ...flags].map((each) => `${command}: ${each}`);
}

function run(command, args) {
  const { status, stdout, stderr } = spawnSync(command, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${command} ${args.join(' ')}: ${stderr}`);
  return stdout;
}
