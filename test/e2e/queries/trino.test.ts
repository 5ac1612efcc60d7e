/** The protocol of Trino's clients: signing in, sessions, types, errors, long results, cancelling. */
import {
  CreateAccessKeyCommand,
  CreateUserCommand,
  IAMClient,
  PutUserPolicyCommand,
} from '@aws-sdk/client-iam';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { QUERIES_RUNNING_PER_WORKER } from '../../../src/base/limits/query.ts';
import { trinoCall, trinoHeaders } from '../../support/clients/trino-call.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { startTessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const server = sharedTessera();
const IN_PLANT = { 'x-trino-catalog': 'tessera', 'x-trino-schema': 'plant' };
const LINES = 30_000;

const call = (sql: string, headers: Record<string, string> = IN_PLANT) =>
  trinoCall(server, sql, headers);

beforeAll(async () => {
  const now = Math.floor(Date.now() / 1000);
  const many = Array.from(
    { length: LINES },
    (_, at) => `long,host=h${at % 7} v=${at}i ${now - at}`,
  );
  const lines = [`climate,line=a celsius=21.5,open=false ${now}`, ...many].join('\n');
  const url = `${server.url}/api/v2/write?bucket=plant&create=all&precision=s`;
  const { status } = await fetch(url, {
    method: 'POST',
    headers: { authorization: `Token ${server.accessKeyId}:${server.secretAccessKey}` },
    body: lines,
  });
  expect(status).toBe(204);
});

describe('signing in', () => {
  const post = (headers: Record<string, string>) =>
    fetch(`${server.url}/v1/statement`, { method: 'POST', headers, body: 'SELECT 1' });

  test('accepts the secret as the password, or after the key in the user name', async () => {
    const { accessKeyId: id, secretAccessKey: secret } = server;
    expect((await post({ 'x-trino-user': `${id}:${secret}` })).status).toBe(200);
    expect((await post({ 'x-presto-user': `${id}:${secret}` })).status).toBe(200);
    const refused = await post({ 'x-trino-user': id });
    expect(refused.status).toBe(401);
    expect(refused.headers.get('www-authenticate')).toBe('Basic realm="Tessera"');
    expect(await refused.text()).toContain('KEY:SECRET');
    expect((await post({ 'x-trino-user': `${id}:wrong` })).status).toBe(401);
  });

  test('is required for every page, and another key gets no pages', async () => {
    const headers = trinoHeaders(server);
    const begun = await fetch(`${server.url}/v1/statement`, {
      method: 'POST',
      headers,
      body: 'SELECT 1',
    });
    const { nextUri } = (await begun.json()) as { nextUri: string };
    expect((await fetch(nextUri)).status).toBe(401);
    const key = 'protocols.test.ts';
    const other = { ...server, accessKeyId: key, secretAccessKey: key };
    const page = await fetch(nextUri, { headers: trinoHeaders(other) });
    expect(await page.text()).toContain('Invalid pagination token');
    expect(await (await fetch(nextUri, { headers })).json()).toMatchObject({ data: [[1]] });
  });
});

test('users see the tables that they may read', async () => {
  const { url, accessKeyId, secretAccessKey } = server;
  const credentials = { accessKeyId, secretAccessKey };
  const iam = new IAMClient({ endpoint: url, region: 'us-east-1', credentials });
  const UserName = 'reader';
  await iam.send(new CreateUserCommand({ UserName }));
  const { AccessKey } = await iam.send(new CreateAccessKeyCommand({ UserName }));
  const Resource = 'arn:aws:timestream:*:*:database/plant/table/climate';
  const Statement = [
    { Effect: 'Allow', Action: 'timestream:Select', Resource },
    { Effect: 'Allow', Action: 'timestream:SelectValues', Resource: '*' },
  ];
  const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
  await iam.send(new PutUserPolicyCommand({ UserName, PolicyName: 'climate', PolicyDocument }));
  const key = {
    accessKeyId: AccessKey!.AccessKeyId!,
    secretAccessKey: AccessKey!.SecretAccessKey!,
  };
  const reader = (sql: string) => trinoCall({ url, ...key }, sql, IN_PLANT);
  const tables = 'SELECT table_name FROM information_schema.tables';
  expect((await reader(tables)).rows).toEqual([['climate']]);
  expect((await call(`${tables} ORDER BY 1`)).rows).toEqual([['climate'], ['long']]);
  expect((await reader('SELECT celsius FROM climate')).rows).toEqual([[21.5]]);
  expect((await reader('SELECT v FROM long')).error?.errorName).toBe('PERMISSION_DENIED');
});

test('values have Trino types', async () => {
  const { types, rows } = await call(`SELECT 1, 9000000000, 0.5, nan(), true, 'it''s', NULL,
    date '2026-01-02', time '01:02:03', timestamp '2026-01-02 03:04:05.123456789',
    interval '90' minute, interval '14' month, ARRAY[1, NULL], ROW(1, 'a'), create_time_series(t, v)
    FROM (VALUES (timestamp '2026-01-02', 1.5)) AS x(t, v)`);
  expect(types).toEqual([
    'integer',
    'bigint',
    'double',
    'double',
    'boolean',
    'varchar',
    'unknown',
    'date',
    'time(9)',
    'timestamp(9)',
    'interval day to second',
    'interval year to month',
    'array(integer)',
    'row("field0" integer, "field1" varchar)',
    'array(row("time" timestamp(9), "value" double))',
  ]);
  expect(rows).toEqual([
    [
      1,
      9_000_000_000,
      0.5,
      'NaN',
      true,
      "it's",
      null,
      '2026-01-02',
      '01:02:03.000000000',
      '2026-01-02 03:04:05.123456789',
      '0 01:30:00.000',
      '1-2',
      [1, null],
      [1, 'a'],
      [['2026-01-02 00:00:00.000000000', 1.5]],
    ],
  ]);
  const old = await call(`SELECT timestamp '2026-01-02 03:04:05.123456789'`, {
    'x-trino-client-capabilities': '',
  });
  expect([old.types, old.rows]).toEqual([['timestamp'], [['2026-01-02 03:04:05.123']]]);
});

test('errors have Trino names', async () => {
  const errorOf = async (sql: string) => (await call(sql)).error?.errorName;
  expect(await errorOf('SELEC 1')).toBe('SYNTAX_ERROR');
  expect(await errorOf('SELECT * FROM nothing')).toBe('TABLE_NOT_FOUND');
  expect(await errorOf('SELECT * FROM nowhere.nothing')).toBe('SCHEMA_NOT_FOUND');
  expect(await errorOf('SELECT nothing FROM climate')).toBe('COLUMN_NOT_FOUND');
  expect(await errorOf('SELECT nothing(1)')).toBe('FUNCTION_NOT_FOUND');
  expect(await errorOf('SELECT v / 0 FROM long')).toBe('DIVISION_BY_ZERO');
  expect(await errorOf(`SELECT CAST(host AS bigint) FROM long`)).toBe('INVALID_CAST_ARGUMENT');
  expect((await call('SELECT * FROM climate', {})).error?.errorName).toBe('MISSING_SCHEMA_NAME');
  expect((await call('SELECT 1,\n x')).error).toMatchObject({
    errorLocation: { lineNumber: 2, columnNumber: 2 },
  });
});

test('tables are resolved by one-, two- or three-part names', async () => {
  for (const name of ['climate', 'plant.climate', '"tessera"."plant"."climate"']) {
    expect((await call(`SELECT celsius, ${name}.open FROM ${name}`)).rows).toEqual([[21.5, false]]);
  }
  // Another session has another database, though the statement is the same.
  const elsewhere = await call('SELECT celsius, climate.open FROM climate', {
    'x-trino-schema': 'other',
  });
  expect(elsewhere.error?.errorName).toBe('SCHEMA_NOT_FOUND');
});

test('a long result is returned in pages, which can be fetched again', async () => {
  const { rows, pages } = await call('SELECT v, host FROM long');
  expect(new Set(rows.map(([v]) => v)).size).toBe(LINES);
  expect(pages).toBeGreaterThan(1);
});

interface Page {
  readonly id: string;
  readonly nextUri: string;
  readonly data?: unknown;
}

const pageOf = async (response: Promise<Response>) => (await (await response).json()) as Page;

describe('a running query', () => {
  const headers = trinoHeaders(server, IN_PLANT);
  const ENDLESS = 'SELECT count(*) FROM long a, long b, long c WHERE a.v + b.v < c.v';
  const begin = (body: string) =>
    pageOf(fetch(`${server.url}/v1/statement`, { method: 'POST', headers, body }));

  test.each(['its next URL', 'its id'])('is cancelled by %s', async (way) => {
    const running = await pageOf(fetch((await begin(ENDLESS)).nextUri, { headers }));
    expect(running).toMatchObject({ stats: { state: 'RUNNING' } });
    expect((await fetch(running.nextUri, { method: 'HEAD', headers })).status).toBe(200);
    const url = way === 'its id' ? `${server.url}/v1/query/${running.id}` : running.nextUri;
    expect((await fetch(url, { method: 'DELETE', headers })).status).toBe(204);
    const last = await pageOf(fetch(running.nextUri, { headers }));
    expect(last).toMatchObject({ id: running.id, error: { errorName: 'USER_CANCELED' } });
  });
});

test('a query waits for a worker for longer than one of the Query API', async () => {
  const own = await startTessera({ args: ['--query-workers', '1'] });
  onTestFinished(() => own.dispose());
  const headers = trinoHeaders(own);
  const next = ({ nextUri }: Page) => pageOf(fetch(nextUri, { headers }));
  const begin = async (body: string) =>
    next(await pageOf(fetch(`${own.url}/v1/statement`, { method: 'POST', headers, body })));
  const endless = `WITH n AS (SELECT * FROM UNNEST(sequence(1, 10000)) AS t(v))
    SELECT count(*) FROM n a, n b, n c WHERE a.v + b.v < c.v`;
  const running = await Promise.all(
    Array.from({ length: QUERIES_RUNNING_PER_WORKER }, () => begin(endless)),
  );
  let waiting = await begin('SELECT sqrt(4)');
  await expect(rowsOf(own.query, 'SELECT sqrt(9)')).rejects.toThrow(/can begin in time/);
  waiting = await next(waiting);
  expect(waiting).toMatchObject({ stats: { state: 'RUNNING' } });
  for (const { nextUri } of running) await fetch(nextUri, { method: 'DELETE', headers });
  while (waiting.nextUri !== undefined) waiting = await next(waiting);
  expect(waiting.data).toEqual([[2]]);
});

describe('a transaction', () => {
  const inside = async () => {
    const { changes } = await call('START TRANSACTION');
    return { ...IN_PLANT, 'x-trino-transaction-id': changes['x-trino-started-transaction-id']! };
  };

  test.each([
    'UPDATE climate SET celsius = 0 WHERE true',
    '/* first */ DELETE FROM climate WHERE true RETURNING mutation_id',
    "EXECUTE IMMEDIATE 'DROP TABLE climate'",
    'UNDELETE FROM climate WHERE true',
    "INSERT INTO climate (time, line, celsius) VALUES (now(), 'b', 1)",
  ])('refuses %s, which it could not roll back', async (sql) => {
    const headers = await inside();
    expect((await call(sql, headers)).error?.errorName).toBe('AUTOCOMMIT_WRITE_CONFLICT');
    expect((await call('SELECT celsius FROM climate', headers)).rows).toEqual([[21.5]]);
    expect((await call('ROLLBACK', headers)).changes).toEqual({
      'x-trino-clear-transaction-id': 'true',
    });
  });

  test('cannot be nested, or rolled back before it has started', async () => {
    expect((await call('START TRANSACTION', await inside())).error?.errorName).toBe(
      'NOT_SUPPORTED',
    );
    const outside = { 'x-trino-transaction-id': 'NONE' };
    expect((await call('ROLLBACK', outside)).error?.errorName).toBe('NOT_IN_TRANSACTION');
  });
});

describe('a session', () => {
  test('is changed by response headers', async () => {
    const changes = async (sql: string) => (await call(sql)).changes;
    expect(await changes('USE tessera.plant')).toEqual({
      'x-trino-set-catalog': 'tessera',
      'x-trino-set-schema': 'plant',
    });
    expect(await changes('SET SESSION a.b = 5')).toEqual({ 'x-trino-set-session': 'a.b=5' });
    expect(await changes(`SET TIME ZONE 'Europe/Berlin'`)).toEqual({
      'x-trino-set-session': 'time_zone_id=Europe%2FBerlin',
    });
    expect((await call('USE other.plant')).error?.errorName).toBe('CATALOG_NOT_FOUND');
    const presto = await fetch(`${server.url}/v1/statement`, {
      method: 'POST',
      headers: { 'x-presto-user': `${server.accessKeyId}:${server.secretAccessKey}` },
      body: 'USE plant',
    });
    expect(presto.headers.get('x-presto-set-schema')).toBe('plant');
  });

  test.each([
    'SET SESSION a = 1',
    "SET TIME ZONE 'Asia/Tokyo'",
    'SET ROLE admin',
    'START TRANSACTION ISOLATION LEVEL SERIALIZABLE',
  ])('warns that %s does not do what it says', async (sql) => {
    expect((await call(sql)).warnings).toHaveLength(1);
  });

  test('reports a guessed time column as a warning of an update', async () => {
    await call('CREATE SCHEMA lists');
    const { warnings } = await call(
      "CREATE TABLE lists.devices AS SELECT 'a' AS id, DATE '2020-01-01' AS installed",
    );
    expect(warnings).toMatchObject([{ message: expect.stringContaining('lookup = true') }]);
  });

  test.each(['SET PATH a.b', 'SET SESSION AUTHORIZATION ann', 'RESET SESSION AUTHORIZATION'])(
    'refuses %s by name',
    async (sql) => {
      expect((await call(sql)).error?.errorName).toBe('NOT_SUPPORTED');
    },
  );

  test('has the access key as its user, which a view cannot depend on', async () => {
    expect((await call('SELECT current_user, version()')).rows).toEqual([
      [server.accessKeyId, '479'],
    ]);
    const view = await call('CREATE VIEW mine AS SELECT * FROM climate WHERE line = current_user');
    expect(view.error?.errorName).toBe('FUNCTION_NOT_FOUND');
  });

  test('keeps prepared statements', async () => {
    const { changes } = await call(
      'PREPARE q FROM SELECT v, ? AS name FROM long WHERE v > ? ORDER BY v LIMIT ?;',
    );
    const prepared = {
      ...IN_PLANT,
      'x-trino-prepared-statement': changes['x-trino-added-prepare']!,
    };
    const run = (sql: string) => call(sql, prepared);
    const found = await run(`EXECUTE q USING 'a, ''?''', BIGINT '5', 2`);
    expect(found.rows).toEqual([
      [6, "a, '?'"],
      [7, "a, '?'"],
    ]);
    expect((await run('EXECUTE q USING 1')).error?.message).toContain('expected 3 but found 1');
    expect((await run('EXECUTE other')).error?.errorName).toBe('NOT_FOUND');
    expect((await run('DESCRIBE INPUT q')).rows).toEqual([
      [0, 'unknown'],
      [1, 'bigint'],
      [2, 'bigint'],
    ]);
    expect((await run('DESCRIBE OUTPUT q')).rows).toEqual([
      ['v', 'tessera', 'plant', 'long', 'bigint', 0, false],
      ['name', '', '', '', 'unknown', 0, true],
    ]);
    expect((await run('DEALLOCATE PREPARE q')).changes).toEqual({
      'x-trino-deallocated-prepare': 'q',
    });
    const immediate = `EXECUTE IMMEDIATE 'SELECT ? || ''!'' -- ?' USING 'a'`;
    expect((await run(immediate)).rows).toEqual([['a!']]);
  });
});

test('an INSERT warns of the equal rows that it leaves out', async () => {
  await call('CREATE TABLE sales (time timestamp, article varchar, price double)');
  const sale = "(TIMESTAMP '2025-03-02 09:15:00', 'coffee', 2.5)";
  const insert = `INSERT INTO sales VALUES ${sale}, ${sale}, ${sale}`;
  const warned = (start: string) => [
    { message: expect.stringMatching(`^${start} left out.*append_only.*PRIMARY KEY`) },
  ];
  expect(await call(insert)).toMatchObject({ updateCount: 1, warnings: warned('2 rows were') });
  const returning = await call(`INSERT INTO sales VALUES ${sale} RETURNING mutation_id`);
  expect(returning.warnings).toMatchObject(warned('1 row was'));
  expect((await call(`${insert} ON CONFLICT DO NOTHING`)).warnings).toEqual([]);

  await call('ALTER TABLE sales SET PROPERTIES append_only = true');
  expect(await call(insert)).toMatchObject({ updateCount: 3, warnings: [] });
  await call('DROP TABLE sales');
});
