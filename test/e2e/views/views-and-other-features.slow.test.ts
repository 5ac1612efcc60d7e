/** Views where they meet the other features that read or write tables, on one server. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as iam from '@aws-sdk/client-iam';
import * as query from '@aws-sdk/client-timestream-query';
import * as write from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { callOperation } from '../../../src/cli/call-operation.ts';
import { ShellSchema } from '../../../src/cli/shell/schema.ts';
import { mistakeIn, proposalsAt } from '../../../src/query/edit/api.ts';
import { compressed, readRequestOf } from '../../support/clients/messages.ts';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';
import { makeDataDir, runCommand, startTessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const HOUR_MS = 3_600_000;
const VALUE = 'measure_value::bigint';
const HOURLY = `SELECT bin(time, 1h) AS hour, host, sum(${VALUE}) AS total, avg(${VALUE}) AS mean
  FROM labs.raw WHERE host <> 'secret' GROUP BY 1, 2`;
const VIEWS = ['hourly', 'plain'];

let clocked: ClockedServer;
let folder: string;
let firstMs: number;

const tessera = (...args: string[]) => runCommand([...args, '--data', clocked.server.dataDir]);
const all = (table: string) => clocked.rows(`SELECT * FROM ${table} ORDER BY 1, 2`);
const expected = () => all(`(${HOURLY})`);

async function send(path: string, init: RequestInit = {}) {
  const { url, accessKeyId, secretAccessKey } = clocked.server;
  const headers = { ...init.headers, authorization: `Bearer ${accessKeyId}:${secretAccessKey}` };
  const response = await fetch(url + path, { ...init, headers });
  return { status: response.status, text: await response.text() };
}

function settings(credentials: { accessKeyId: string; secretAccessKey: string } = clocked.server) {
  const { accessKeyId, secretAccessKey } = credentials;
  const key = { accessKeyId, secretAccessKey };
  return { endpoint: clocked.server.url, region: 'us-east-1', credentials: key, maxAttempts: 1 };
}

/** Four stored hours of two hosts, and one current row. */
beforeAll(async () => {
  folder = await makeDataDir();
  clocked = await startClockedServer({
    args: ['--backup', join(folder, 'backup'), '--query-workers', '1'],
  });
  const late = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
  await clocked.createTable('raw', { ...retention(1, 30), ...late });
  firstMs = (Math.floor((await clocked.now()) / HOUR_MS) - 8) * HOUR_MS;
  const records = Array.from({ length: 8 }, (_, step) =>
    ['1', '2', 'secret'].map((host) => point(host, firstMs + (step * HOUR_MS) / 2, step)),
  );
  await clocked.write('raw', records.flat());
  await clocked.rows(`CREATE MATERIALIZED VIEW labs.hourly AS ${HOURLY}`);
  await clocked.rows(`CREATE MATERIALIZED VIEW labs.ratios AS
    SELECT bin(time, 1h), min(${VALUE}) / 0e0 AS ratio FROM labs.raw GROUP BY 1`);
  await clocked.rows(`CREATE VIEW labs.plain AS ${HOURLY}`);
  await clocked.advance('11m');
  await clocked.write('raw', [point('1', await clocked.now(), 100)]);
  await mkdir(join(clocked.server.dataDir, 'buckets', 'files'), { recursive: true });
});

afterAll(async () => {
  await clocked?.server.dispose();
  await rm(folder, { recursive: true, force: true });
});

describe('policies', () => {
  let client: query.TimestreamQueryClient;
  const asUser = (sql: string) => rowsOf(client, sql);
  const refusalOf = (sql: string) => asUser(sql).then(JSON.stringify, String);

  /** Each permission is an action and a table. */
  async function allow(...permissions: string[]): Promise<void> {
    const Statement = permissions.map((permission) => {
      const [action, table] = permission.split(' ');
      const Resource = table ? `arn:aws:timestream:*:*:database/labs/table/${table}` : '*';
      return { Effect: 'Allow', Action: `timestream:${action}`, Resource };
    });
    const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
    const policy = { UserName: 'ann', PolicyName: 'test', PolicyDocument };
    await new iam.IAMClient(settings()).send(new iam.PutUserPolicyCommand(policy));
  }

  beforeAll(async () => {
    const admin = new iam.IAMClient(settings());
    await admin.send(new iam.CreateUserCommand({ UserName: 'ann' }));
    const { AccessKey } = await admin.send(new iam.CreateAccessKeyCommand({ UserName: 'ann' }));
    const { AccessKeyId: accessKeyId = '', SecretAccessKey: secretAccessKey = '' } =
      AccessKey ?? {};
    client = new query.TimestreamQueryClient(settings({ accessKeyId, secretAccessKey }));
  });

  test('a materialized view needs Select on itself, and a plain view also on its tables', async () => {
    await allow('Select hourly', 'Select plain');
    expect(await asUser('SELECT * FROM labs.hourly ORDER BY 1, 2')).toEqual(await expected());
    // The owner's queries put the plans into the cache.
    for (const name of ['plain', 'raw', 'plain']) {
      await all(`labs.${name}`);
      const refusal = await refusalOf(`SELECT * FROM labs.${name} ORDER BY 1, 2`);
      expect(refusal).toMatch(/^AccessDenied.*table\/raw/);
    }
    const explained = await refusalOf('EXPLAIN SELECT * FROM labs.hourly');
    expect(explained).toMatch(/^AccessDenied/);
    const joined = 'SELECT count(*) FROM labs.hourly, labs.raw';
    expect(await refusalOf(joined)).toMatch(/^AccessDenied/);
    await allow('Select raw', 'Select plain');
    expect(await asUser('SELECT * FROM labs.plain ORDER BY 1, 2')).toEqual(await expected());
  });

  test('a user without permission cannot tell a view from a missing table', async () => {
    await allow('Select raw', 'SelectValues');
    for (const sql of [
      'SELECT * FROM $',
      'EXPLAIN SELECT * FROM $',
      'DESCRIBE $',
      'SHOW CREATE VIEW $',
      'REFRESH MATERIALIZED VIEW $',
      'DROP VIEW $',
      'DELETE FROM $ WHERE true',
      'INSERT INTO $ VALUES (1)',
      'CREATE VIEW $ AS SELECT 1 AS x',
      'CREATE MATERIALIZED VIEW labs.mine AS SELECT bin(hour, 1d) FROM $ GROUP BY 1',
    ]) {
      const refusal = async (name: string) =>
        (await refusalOf(sql.replace('$', `labs.${name}`))).replaceAll(name, 'NAME');
      const missing = await refusal('missing');
      expect.soft(missing, sql).toMatch(/^AccessDenied/);
      for (const view of VIEWS) expect.soft(await refusal(view), sql).toBe(missing);
    }
    expect(await asUser('SELECT table_name FROM information_schema.tables')).toEqual([['raw']]);
    expect(await asUser('SELECT * FROM information_schema.views')).toEqual([]);
    expect(await asUser('SELECT * FROM system.metadata.materialized_views')).toEqual([]);
  });

  test('a condition on a materialized view never sees the rows that it leaves out', async () => {
    await clocked.write('raw', [point('secret', await clocked.now(), 1)]);
    await clocked.rows(`CREATE MATERIALIZED VIEW labs.large AS
      SELECT bin(time, 1h) AS hour, host FROM labs.raw GROUP BY 1, 2 HAVING max(${VALUE}) > 50`);
    await allow('Select hourly', 'Select large');
    for (const view of ['hourly', 'large']) {
      const sql = `SELECT DISTINCT host FROM labs.${view} WHERE CAST(host AS bigint) = 1`;
      expect.soft(await refusalOf(sql), view).toBe('[["1"]]');
    }
    await clocked.rows('DROP MATERIALIZED VIEW labs.large');
  });

  test('deleted tables and views are listed only for those who may see them', async () => {
    await clocked.rows(`CREATE MATERIALIZED VIEW labs.gone AS ${HOURLY}`);
    await clocked.rows('DROP MATERIALIZED VIEW labs.gone');
    const sql = 'SELECT table_name, kind FROM system.metadata.deleted_tables';
    expect(await clocked.rows(sql)).toContainEqual(['gone', 'materialized view']);
    await allow('SelectValues', 'Select raw');
    expect(await asUser(sql)).toEqual([]);
    await allow('SelectValues', 'DescribeTable gone');
    expect(await asUser(sql)).toEqual([['gone', 'materialized view']]);
  });

  test('creating a view needs Select on its source, and dropping it DeleteTable', async () => {
    for (const kind of ['VIEW', 'MATERIALIZED VIEW']) {
      const create = `CREATE ${kind} labs.mine AS ${HOURLY}`;
      await allow('CreateTable mine', 'Select mine');
      expect(await refusalOf(create)).toMatch(/^AccessDenied.*Select.*table\/raw/);
      await allow('CreateTable mine', 'Select raw');
      await asUser(create);
      expect(await refusalOf(`DROP ${kind} labs.mine`)).toMatch(/^AccessDenied.*DeleteTable/);
      await allow('DeleteTable mine');
      await asUser(`DROP ${kind} labs.mine`);
    }
  });
});

describe('backups', () => {
  async function restore(...flags: string[]) {
    await expect.poll(() => clocked.metric('tessera_backup_lag_seconds')).toBe(0);
    const args = ['backup', 'restore', join(folder, 'backup'), ...flags];
    return await (flags.includes('--into') ? runCommand(args) : tessera(...args));
  }

  test('a restored directory has the views, which follow their source', async () => {
    const dataDir = join(folder, 'restored');
    expect(await restore('--into', dataDir)).toMatchObject({ code: 0 });
    const { stdout } = await runCommand(['inspect', 'catalog', dataDir]);
    expect(stdout).toMatch(/materialized view labs\.hourly\n.*\n.*\n +query +SELECT bin/);
    expect(stdout).toContain('  view labs.plain\n');
    for (const part of ['log', 'objects']) {
      expect(await runCommand(['inspect', part, dataDir]), part).toMatchObject({ code: 0 });
    }
    const server = await startTessera({ dataDir, key: clocked.server });
    try {
      await rowsOf(server.query, "DELETE FROM labs.raw WHERE host = '2'");
      const left = (await expected()).filter(([, host]) => host !== '2');
      for (const view of VIEWS) {
        expect(await rowsOf(server.query, `SELECT * FROM labs.${view} ORDER BY 1, 2`)).toEqual(
          left,
        );
      }
    } finally {
      await server.dispose();
    }
  });

  test('in a restored database, materialized views are tables of their stored bins', async () => {
    const { code, stdout, stderr } = await restore('--database', 'labs', '--as', 'before');
    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(/labs.hourly was a materialized view.* those from 20.* may be missing/);
    expect(stdout).toContain('labs.plain was a view, which has no rows to restore');
    expect((await clocked.rows('SHOW TABLES FROM before')).flat()).toEqual([
      'hourly',
      'ratios',
      'raw',
    ]);
    const bins = await all('(SELECT time, host, total, mean FROM before.hourly)');
    expect(bins).toEqual((await expected()).slice(0, 8));
    const marks = await clocked.rows('SELECT non_finite FROM before.ratios ORDER BY time');
    expect(marks.flat()).toEqual(['.n', '.+', '.+', '.+']);
    for (const table of ['hourly', 'ratios']) {
      const [[create] = []] = await clocked.rows(`SHOW CREATE TABLE before.${table}`);
      await clocked.rows(String(create).replace(table, `${table}_copy`));
    }
    await clocked.rows("INSERT INTO before.hourly (time, host, total) VALUES (now(), '3', 1)");
    expect(await clocked.rows("DELETE FROM before.hourly WHERE host <> '2'")).toEqual([['5']]);
  });

  test('a plain view alone is refused', async () => {
    const { code, stderr } = await restore('--table', 'labs.plain', '--as', 'labs.again');
    expect([code, stderr]).toEqual([1, expect.stringContaining('labs.plain was a view')]);
  });
});

describe('reading', () => {
  test('tessera export writes the current rows of a view', async () => {
    const exported = async (view: string, ...flags: string[]) => {
      const to = join(folder, `export-${view}`);
      const names = ['--database', 'labs', '--table', view];
      const { code, stderr } = await tessera('export', ...names, '--to', to, ...flags);
      return code === 0 ? (await readFile(join(to, '0001.csv'), 'utf8')).trim() : stderr;
    };
    const from = ['--from', new Date(firstMs + HOUR_MS).toISOString()];
    const [header, ...lines] = (await exported('hourly', ...from)).split(/\r?\n/);
    expect([header, lines.length]).toEqual(['hour,host,total,mean', 7]);
    expect(await exported('plain', ...from)).toContain('labs.plain is a view');
    expect((await exported('plain')).split('\n')).toHaveLength(10);
  });

  test.each(VIEWS)('UNLOAD writes the current rows of labs.%s', async (view) => {
    const sql = `UNLOAD (SELECT * FROM labs.${view}) TO 's3://files/${view}' WITH (format = 'CSV')`;
    expect((await clocked.rows(sql))[0]?.[0]).toBe('9');
  });

  test("the shell completes and checks a view's columns", async () => {
    await clocked.rows(
      "CREATE VIEW labs.lists AS SELECT ARRAY[1] AS list, 1h AS span, 'a' AS text",
    );
    const schema = new ShellSchema((sql) => clocked.rows(sql) as Promise<string[][]>);
    const sql = 'SELECT * FROM labs.hourly WHERE to';
    const found = await schema.known(() => proposalsAt(sql, sql.length, schema));
    expect(JSON.stringify(found)).toContain('"total"');
    const valid = "SELECT list[1] + 1, now() - span, text || 'b' FROM labs.lists";
    expect(await schema.known(() => mistakeIn(valid, schema.lookup))).toBeUndefined();
    await clocked.rows('DROP VIEW labs.lists');
  });

  test('Prometheus remote read refuses a view', async () => {
    const body = Uint8Array.from(compressed(readRequestOf(0n, 1n, [])));
    const headers = { 'content-encoding': 'snappy', 'content-type': 'application/x-protobuf' };
    const response = await send('/api/v1/read?db=labs/hourly', { method: 'POST', headers, body });
    expect(response).toEqual({ status: 400, text: expect.stringContaining('is a view') });
  });

  test('the Iceberg catalog has materialized views, and no plain view', async () => {
    const { text } = await send('/v1/namespaces/labs/tables');
    expect([text.includes('hourly'), text.includes('plain')]).toEqual([true, false]);
    expect(await send('/v1/namespaces/labs/tables/plain')).toMatchObject({ status: 404 });
  });

  test('a repeated small query, which request threads may run, sees every write', async () => {
    for (let total = 1; total <= 12; total++) {
      await clocked.write('raw', [point('9', firstMs + total, 1)]);
      if (total === 6) await clocked.advance('11m');
      for (const view of VIEWS) {
        const sql = `SELECT total FROM labs.${view} WHERE host = '9' AND hour = from_milliseconds(${firstMs})`;
        const results = await Promise.all([clocked.rows(sql), clocked.rows(sql)]);
        expect(results.flat(2)).toEqual([`${total}`, `${total}`]);
      }
    }
  });
});

describe('writing', () => {
  function schedule(source: string, TableName: string) {
    return new query.CreateScheduledQueryCommand({
      Name: `${source}-${TableName}`,
      QueryString: `SELECT * FROM labs.${source} WHERE hour < @scheduled_runtime`,
      ScheduleConfiguration: { ScheduleExpression: 'cron(0 0 1 1 ? 2099)' },
      NotificationConfiguration: { SnsConfiguration: { TopicArn: 'none' } },
      TargetConfiguration: {
        TimestreamConfiguration: {
          DatabaseName: 'labs',
          TableName,
          TimeColumn: 'hour',
          DimensionMappings: [{ Name: 'host', DimensionValueType: 'VARCHAR' }],
          MixedMeasureMappings: [{ SourceColumn: 'total', MeasureValueType: 'BIGINT' }],
        },
      },
      ScheduledQueryExecutionRoleArn: 'none',
      ErrorReportConfiguration: { S3Configuration: { BucketName: 'files' } },
    });
  }

  test.each(VIEWS)('a scheduled query can read labs.%s', async (view) => {
    const target = `from_${view}`;
    await clocked.createTable(target, retention(24, 30));
    const { Arn } = await clocked.server.query.send(schedule(view, target));
    const run = { ScheduledQueryArn: Arn, InvocationTime: new Date((await clocked.now()) + 1000) };
    await clocked.server.query.send(new query.ExecuteScheduledQueryCommand(run));
    await clocked.advance('1s');
    const totals = (await expected()).map((row) => row.slice(0, 3));
    await expect
      .poll(() => clocked.rows(`SELECT count(*) FROM labs.${target}`))
      .toEqual([[`${totals.length}`]]);
    expect(await all(`(SELECT time, host, ${VALUE} FROM labs.${target})`)).toEqual(totals);
  });

  test.each(VIEWS)('nothing can write to labs.%s', async (view) => {
    const refusal = `labs.${view} is a view`;
    await expect(clocked.server.query.send(schedule('hourly', view))).rejects.toThrow(refusal);
    const load = new write.CreateBatchLoadTaskCommand({
      TargetDatabaseName: 'labs',
      TargetTableName: view,
      DataSourceConfiguration: {
        DataFormat: 'CSV',
        DataSourceS3Configuration: { BucketName: 'files' },
      },
      ReportConfiguration: { ReportS3Configuration: { BucketName: 'files' } },
    });
    await expect(clocked.server.write.send(load)).rejects.toThrow(refusal);
    const line = await send(`/write?db=labs/${view}`, {
      method: 'POST',
      body: 'm,host=1 total=1i',
    });
    expect(line).toEqual({ status: 400, text: expect.stringContaining(refusal) });
    const file = join(folder, 'rows.csv');
    await writeFile(file, `time,host,total\n${new Date(firstMs).toISOString()},a,1\n`);
    const { code, stderr } = await tessera('import', file, '--database', 'labs', '--table', view);
    expect([code, stderr]).toEqual([2, expect.stringContaining(refusal)]);
  });
});

test('tessera import timestream copies the tables, and names the views', async () => {
  const target = await startTessera({ key: clocked.server, args: ['--auth', 'none'] });
  try {
    const { accessKeyId, secretAccessKey, url } = clocked.server;
    const sides = ['--source', url, '--endpoint', target.url, '--work', join(folder, 'work')];
    const { code, stderr } = await runCommand(
      ['import', 'timestream', ...sides, '--only', 'labs.raw,labs.hourly'],
      { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey },
    );
    expect([code, stderr]).toEqual([
      0,
      expect.stringContaining('labs.hourly is a view, and is not'),
    ]);
    expect(await rowsOf(target.query, 'SHOW TABLES FROM labs')).toEqual([['raw']]);
  } finally {
    await target.dispose();
  }
});

test('a database is given away with its views, unless one connects it with another', async () => {
  const give = (DatabaseName: string) => {
    const body = JSON.stringify({ DatabaseName, AccountId: '123456789012' });
    return callOperation(clocked.server.write, 'GiveDatabase', Buffer.from(body));
  };
  await clocked.rows('CREATE SCHEMA other');
  await clocked.rows(`CREATE MATERIALIZED VIEW other.hourly AS ${HOURLY}`);
  for (const database of ['labs', 'other']) {
    await expect(give(database)).rejects.toThrow('with another database: other.hourly');
  }
  await clocked.rows('DROP MATERIALIZED VIEW other.hourly');
  await clocked.rows("DELETE FROM labs.raw WHERE host = '2'");
  await give('labs');
  await expect(clocked.rows('UNDELETE TABLE other.hourly')).rejects.toThrow('another account');
  await expect(all('labs.hourly')).rejects.toThrow("database 'labs' not found");
  // A refresh that was running when the owner changed fails, and is retried a second later.
  await expect.poll(() => clocked.metric('tessera_views_stale')).toBe(0);
});
