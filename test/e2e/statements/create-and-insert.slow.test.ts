/** CREATE, DROP, ALTER TABLE … SET PROPERTIES and ADD COLUMN, and INSERT, on a real server. */
import {
  CreateAccessKeyCommand,
  CreateUserCommand,
  IAMClient,
  PutUserPolicyCommand,
} from '@aws-sdk/client-iam';
import { PrepareQueryCommand, QueryCommand } from '@aws-sdk/client-timestream-query';
import { DescribeTableCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { trinoCall, trinoHeaders } from '../../support/clients/trino-call.ts';
import {
  clientsOf,
  runCommand,
  startTessera,
  type Tessera,
} from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const DONE = [['true']];
const T1 = "TIMESTAMP '2025-01-01 00:00:00.123456789'";
const T2 = "TIMESTAMP '2025-01-02 00:00:00'";
const SOON = { timeout: 30_000 };

let server: Tessera;
let tables = 0;

const rows = (sql: string) => rowsOf(server.query, sql);
const single = async (sql: string) => String((await rows(sql))[0]?.[0]);
const count = (table: string) => single(`SELECT count(*) FROM ${table}`);

async function errorOf(sql: string): Promise<Error> {
  const outcome = await rows(sql).catch((error: Error) => error);
  if (outcome instanceof Error) return outcome;
  throw new Error(`accepted: ${sql}`);
}

async function newTable(definition = '(time timestamp, host varchar, v double)'): Promise<string> {
  const name = `plant.table_${++tables}`;
  expect(await rows(`CREATE TABLE ${name} ${definition}`)).toEqual(DONE);
  return name;
}

async function settingsOf(name: string) {
  const [DatabaseName, TableName] = name.split('.');
  const { Table } = await server.write.send(new DescribeTableCommand({ DatabaseName, TableName }));
  const { RetentionProperties: retention, MagneticStoreWriteProperties: writes } = Table ?? {};
  return {
    hours: retention?.MemoryStoreRetentionPeriodInHours,
    days: retention?.MagneticStoreRetentionPeriodInDays,
    isLateAllowed: writes?.EnableMagneticStoreWrites,
    key: Table?.Schema?.CompositePartitionKey?.[0],
  };
}

/** A query of `thousands` thousand rows with distinct keys. */
function generated(thousands: number, value = 'a'): string {
  return `SELECT ${T1} + a * 1s AS time, concat('h', CAST(b AS varchar)) AS host, ${value} AS v
    FROM UNNEST(sequence(1, 1000)) AS x(a), UNNEST(sequence(1, ${thousands})) AS y(b)`;
}

beforeAll(async () => {
  server = await startTessera({ args: ['--tile-rows', '10000'] });
  await rows('CREATE SCHEMA plant');
});
afterAll(() => server?.dispose());

describe('databases', () => {
  test('cannot be created twice, or dropped while they have tables', async () => {
    expect(await rows('CREATE DATABASE "north.1"')).toEqual(DONE);
    expect((await errorOf('CREATE SCHEMA tessera."north.1"')).name).toBe('ConflictException');
    expect((await errorOf(await single('SHOW CREATE SCHEMA "north.1"'))).name).toBe(
      'ConflictException',
    );
    await rows('CREATE TABLE "north.1".sensors (time timestamp)');
    expect((await errorOf('DROP SCHEMA "north.1"')).message).toMatch(/contains tables/);
  });
});

describe('CREATE TABLE', () => {
  test('makes dimensions of varchar columns, and accepts late rows', async () => {
    const name = await newTable(
      '(Time timestamp(3) NOT NULL, n int, host text, price decimal(9, 2), day date, ok boolean)',
    );
    expect(await rows(`DESCRIBE ${name}`)).toEqual([
      ['host', 'varchar', 'DIMENSION'],
      ['measure_name', 'varchar', 'MEASURE_NAME'],
      ['time', 'timestamp', 'TIMESTAMP'],
      ['n', 'bigint', 'MULTI'],
      ['price', 'double', 'MULTI'],
      ['day', 'timestamp', 'MULTI'],
      ['ok', 'boolean', 'MULTI'],
    ]);
    const key = { Type: 'MEASURE' };
    expect(await settingsOf(name)).toEqual({ hours: 6, days: 73_000, isLateAllowed: true, key });
  });

  test('is reproduced by SHOW CREATE TABLE', async () => {
    const name = await newTable(`(
        time timestamp COMMENT 'UTC', site varchar COMMENT 'it''s', note varchar,
        "measure_value::bigint" bigint COMMENT 'count', "measure_value::double" double, "A b" double
      ) COMMENT 'All' WITH (dimensions = ARRAY['site'], retention = 30d, memory_retention = '2 days',
        magnetic_writes = false, partition_key = 'site', partition_key_required = false)`);
    const key = { Type: 'DIMENSION', Name: 'site', EnforcementInRecord: 'OPTIONAL' };
    const settings = { hours: 48, days: 28, isLateAllowed: false, key };
    expect(await settingsOf(name)).toEqual(settings);
    const [statement, columns] = [
      await single(`SHOW CREATE TABLE ${name}`),
      await rows(`DESCRIBE ${name}`),
    ];
    expect(columns).toContainEqual(['note', 'varchar', 'MULTI', null]);
    expect(columns).toContainEqual(['measure_value::bigint', 'bigint', 'MEASURE_VALUE', 'count']);
    expect(await rows(`SHOW MEASURES FROM ${name}`)).toEqual([]);
    await rows(`DROP TABLE ${name}`);
    await rows(statement);
    expect(await single(`SHOW CREATE TABLE ${name}`)).toBe(statement);
    expect(await rows(`DESCRIBE ${name}`)).toEqual(columns);
    expect(await settingsOf(name)).toEqual(settings);
  });

  const dimensions = Array.from({ length: 129 }, (_, at) => `d${at} varchar`).join(', ');
  test.each([
    ['(host varchar PRIMARY KEY, time timestamp)', 'must include the time column'],
    ['(time bigint)', 'must be timestamp'],
    ['(time timestamp, a double, a bigint)', 'more than once'],
    ['(time timestamp, a array(double))', 'a table can only store'],
    ['(time timestamp, ts_load double)', 'The name is reserved'],
    ['(time timestamp, a double NOT NULL)', 'NOT NULL is not supported'],
    ['(time timestamp, PRIMARY KEY (time)) WITH (append_only = true)', 'cannot be append-only'],
    [`(time timestamp, ${dimensions})`, 'at most 128 dimensions'],
    [`(time timestamp COMMENT '${'x'.repeat(1001)}')`, 'at most 1000 characters'],
    ["(time timestamp, a double) WITH (dimensions = ARRAY['a'])", 'a dimension or key cannot have'],
    ["(time timestamp) WITH (dimensions = ARRAY['a'])", 'is not a column'],
    ["(time timestamp, a double) WITH (partition_key = 'a')", 'must be a dimension'],
    ["(time timestamp) WITH (partition_key = '')", 'must not be empty'],
    ['(time timestamp) WITH (ttl = 1d)', "'ttl' does not exist. Use one of: retention"],
    ['(time timestamp) WITH (retention = 30)', 'a whole number of days'],
    ["(time timestamp) WITH (retention = '12h')", 'a whole number of days'],
    ['(time timestamp) WITH (memory_retention = 2y)', 'from 1h to 8766h'],
    ['(time timestamp) WITH (retention = 1d, memory_retention = 1d)', 'must be longer'],
    ['(time timestamp) WITH (retention = 2d, magnetic_retention = 1d)', 'Set either'],
    ['AS SELECT now() AS time, 1', 'Column 2 of the query needs a name'],
  ])('rejects definition %#, and creates nothing', async (definition, message) => {
    const error = await errorOf(`CREATE TABLE plant.invalid ${definition}`);
    expect(error.name).toBe('ValidationException');
    expect(error.message).toContain(message);
    expect(await rows("SHOW TABLES FROM plant LIKE 'invalid'")).toEqual([]);
  });

  test('leaves an existing table alone', async () => {
    const name = await newTable();
    const before = await rows(`DESCRIBE ${name}`);
    const other = `${name} (time timestamp, other double)`;
    expect((await errorOf(`CREATE TABLE ${other}`)).name).toBe('ConflictException');
    expect(await rows(`CREATE TABLE IF NOT EXISTS ${other}`)).toEqual(DONE);
    expect((await errorOf(`CREATE TABLE ${name} AS ${generated(1)}`)).name).toBe(
      'ConflictException',
    );
    expect(await rows(`CREATE TABLE IF NOT EXISTS ${name} AS ${generated(1)}`)).toEqual([['0']]);
    expect(await rows(`DESCRIBE ${name}`)).toEqual(before);
    expect(await count(name)).toBe('0');
  });
});

describe('ALTER TABLE', () => {
  test('SET PROPERTIES changes only what it names', async () => {
    const name = await newTable('(time timestamp) WITH (memory_retention = 12h)');
    const set = async (properties: string) => {
      await rows(`ALTER TABLE ${name} SET PROPERTIES ${properties}`);
      const { hours, days, isLateAllowed } = await settingsOf(name);
      return [hours, days, isLateAllowed];
    };
    expect(await set("retention = INTERVAL '1' YEAR")).toEqual([12, 365, true]);
    expect(await set('magnetic_writes = false')).toEqual([12, 365, false]);
    expect(await set("memory_retention = DEFAULT, magnetic_retention = '7d'")).toEqual([
      6,
      7,
      false,
    ]);
    expect(await set('retention = DEFAULT')).toEqual([6, 73_000, false]);
    await expect(set("partition_key = 'host'")).rejects.toThrow('cannot be set here');
  });

  test('ADD COLUMN adds dimensions and measures', async () => {
    const name = await newTable();
    await rows(`ALTER TABLE ${name} ADD COLUMN site varchar`);
    await rows(`ALTER TABLE ${name} ADD note varchar COMMENT 'free' WITH (dimension = false)`);
    await rows(`ALTER TABLE ${name} ADD COLUMN IF NOT EXISTS v bigint`);
    await expect(rows(`ALTER TABLE ${name} ADD COLUMN V bigint`)).rejects.toThrow('already exists');
    expect((await rows(`DESCRIBE ${name}`)).map((row) => row.join(' ').trim())).toEqual([
      'host varchar DIMENSION',
      'site varchar DIMENSION',
      'measure_name varchar MEASURE_NAME',
      'time timestamp TIMESTAMP',
      'v double MULTI',
      'note varchar MULTI free',
    ]);
  });
});

describe('INSERT', () => {
  test('stores every type exactly, and converts narrower ones', async () => {
    const name = await newTable(`(time timestamp, host varchar, site varchar, d double, n bigint,
      ok boolean, at timestamp, note varchar WITH (dimension = false))`);
    const inserted = await rows(`INSERT INTO ${name} (time, host, site, d, n, ok, at, note) VALUES
      (${T1}, 'a', NULL, 1, -9223372036854775808, true, DATE '2020-02-02', 'é"😀'),
      ('2025-01-02', 'b', '', NULL, 9007199254740993, false, NULL, NULL)`);
    expect(inserted).toEqual([['2']]);
    const [first, second] = ['2025-01-01 00:00:00.123456789', '2025-01-02 00:00:00.000000000'];
    const day = '2020-02-02 00:00:00.000000000';
    expect(await rows(`SELECT * FROM ${name} ORDER BY host`)).toEqual([
      ['a', null, 'metrics', first, '1.0', '-9223372036854775808', 'true', day, 'é"😀'],
      ['b', '', 'metrics', second, null, '9007199254740993', 'false', null, null],
    ]);
  });

  test('matches columns by name, or in the order of CREATE TABLE or DESCRIBE', async () => {
    const name = await newTable();
    for (const source of [
      `VALUES ('a', 'm', ${T2}, 1)`,
      `VALUES ('b', ${T2}, 2)`,
      `VALUES (${T2}, 'c', 3)`,
      `(SELECT 4 AS v, ${T2} AS time, 'd' AS host)`,
    ]) {
      expect(await rows(`INSERT INTO ${name} ${source}`)).toEqual([['1']]);
    }
    expect(await rows(`SELECT host, measure_name, v FROM ${name} ORDER BY 1`)).toEqual(
      ['a', 'b', 'c', 'd'].map((host, at) => [host, 'm', `${at + 1}.0`]),
    );
    await expect(rows(`INSERT INTO ${name} VALUES (1.5, 'e', ${T2})`)).rejects.toThrow(
      "Cannot insert double into column 'time' of type timestamp. The values are for the columns " +
        '(time, host, v)',
    );
  });

  test('writes single-measure records', async () => {
    const name = await newTable('(time timestamp, host varchar)');
    const into = `INSERT INTO ${name} (host, time, measure_name, measure_value::double, measure_value::varchar)`;
    await rows(`${into} VALUES ('a', ${T1}, 'cpu', 0.5, NULL), ('a', ${T1}, 'state', NULL, 'up')`);
    const values = 'measure_name, measure_value::double, measure_value::varchar';
    expect(await rows(`SELECT ${values} FROM ${name} ORDER BY 1`)).toEqual([
      ['cpu', '0.5', null],
      ['state', null, 'up'],
    ]);
    await expect(rows(`${into} VALUES ('a', ${T2}, 'cpu', 1, 'x')`)).rejects.toThrow('only one');
    await expect(rows(`${into} VALUES ('a', ${T2}, NULL, 1, NULL)`)).rejects.toThrow('has several');
    const copy = `CREATE TABLE plant.singles AS SELECT * FROM ${name}`;
    expect(await rows(copy)).toEqual([['2']]);
    expect(await rows(`SELECT * FROM plant.singles EXCEPT SELECT * FROM ${name}`)).toEqual([]);
  });

  test.each([
    ["NULL, 'a', 1, 'x'", 'Its time is NULL'],
    [`${T1}, 'a', 1, rpad('', 600000, 'é')`, 'at most 1048576 bytes'],
    ["now() + 1d, 'a', 1, 'x'", 'outside the time range'],
  ])('rejects the row (%s)', async (values, reason) => {
    const name = await newTable(
      '(time timestamp, host varchar, v double, note varchar WITH (dimension = false))',
    );
    const { message } = await errorOf(
      `INSERT INTO ${name} (time, host, v, note) VALUES (${values})`,
    );
    expect(message).toMatch(/^Row 1 was rejected: .* No rows were stored\.$/);
    expect(message).toContain(reason);
    expect(await count(name)).toBe('0');
  });

  test('reads a snapshot of its own table, and is undone by its id', async () => {
    const name = await newTable();
    expect(await rows(`INSERT INTO ${name} ${generated(30)}`)).toEqual([['30000']]);
    const [[inserted, id] = []] = await rows(`INSERT INTO ${name} (time, host, v)
      SELECT time + 1d, host, 2 * v FROM ${name} RETURNING mutation_id`);
    expect(inserted).toBe('30000');
    const totals = `SELECT count(*), CAST(sum(v) AS bigint) FROM ${name}`;
    expect(await rows(totals)).toEqual([['60000', `${3 * 30 * 500_500}`]]);
    expect(await rows(`UNDO IMPORT '${id}' FROM ${name}`)).toEqual([['30000', '0']]);
    expect(await rows(totals)).toEqual([['30000', `${30 * 500_500}`]]);
  });

  test('takes the rows of every kind of plan', async () => {
    const [source, target] = [await newTable(), await newTable()];
    await rows(`INSERT INTO ${source} ${generated(2)}`);
    for (const query of [
      `SELECT time, host, v FROM ${source} ORDER BY v DESC, host LIMIT 3`,
      `SELECT bin(time, 1m), host, avg(v) FROM ${source} GROUP BY 1, 2`,
      `SELECT max(time), host, count(*) FROM ${source} GROUP BY host`,
      `WITH w AS (SELECT * FROM ${source}) SELECT time, host, rank() OVER (ORDER BY v) FROM w
        ORDER BY 3, 2 LIMIT 5`,
      `SELECT time, host, v FROM ${source} WHERE v < 0`,
    ]) {
      const expected = await rows(
        `SELECT t, h, CAST(x AS double) FROM (${query}) AS q(t, h, x) ORDER BY 1, 2`,
      );
      const inserted = await single(`INSERT INTO ${target} (time, host, v) ${query}`);
      expect(inserted).toBe(`${expected.length}`);
      expect(await rows(`SELECT time, host, v FROM ${target} ORDER BY 1, 2`)).toEqual(expected);
      await rows(`DELETE FROM ${target} WHERE true`);
    }
  });

  test('removes the rows that it stored before a rejected one', async () => {
    const name = await newTable();
    await rows(`INSERT INTO ${name} VALUES (${T1} + 500s, 'h1', -1)`);
    const { message } = await errorOf(`INSERT INTO ${name} ${generated(1)} ORDER BY 1`);
    expect(message).toMatch(/^Row 500 was rejected: .* No rows were stored\.$/);
    await rows(`UNDELETE FROM ${name} WHERE true`);
    expect(await rows(`SELECT v FROM ${name}`)).toEqual([['-1.0']]);
  });

  test('rejects a row that has only just expired', async () => {
    const columns = '(time timestamp, host varchar, v double)';
    const name = await newTable(`${columns} WITH (memory_retention = 1h, magnetic_retention = 1d)`);
    const { message } = await errorOf(`INSERT INTO ${name} VALUES (ago(25h) - 1m, 'a', 1)`);
    expect(message).toContain('outside the time range');
    expect(await single(`INSERT INTO ${name} VALUES (ago(25h) + 1m, 'a', 1)`)).toBe('1');
  });

  test('is not run again for the same ClientToken', async () => {
    const name = await newTable();
    const QueryString = `INSERT INTO ${name} VALUES (now(), 'a', rand()) RETURNING mutation_id`;
    const send = () =>
      server.query.send(new QueryCommand({ QueryString, ClientToken: 'x'.repeat(32) }));
    const [first, second] = [await send(), await send()];
    expect(second.Rows).toEqual(first.Rows);
    expect(await count(name)).toBe('1');
  });

  test('is only validated by PrepareQuery, and refused by the read-only endpoint', async () => {
    const name = await newTable();
    for (const sql of [`INSERT INTO ${name} VALUES (now(), 'a', 1)`, `DROP TABLE ${name}`]) {
      await server.query.send(new PrepareQueryCommand({ QueryString: sql, ValidateOnly: true }));
      const request = { method: 'POST', headers: trinoHeaders(server), body: sql };
      const response = await fetch(`${server.url}/v1/query`, request);
      expect(await response.text()).toContain('This endpoint is read-only');
    }
    expect(await count(name)).toBe('0');
  });
});

describe('CREATE TABLE … AS', () => {
  test('leaves no table if it fails, and keeps a dropped one restorable', async () => {
    const name = await newTable();
    await rows(`INSERT INTO ${name} VALUES (${T1}, 'earlier', 1)`);
    await rows(`DROP TABLE ${name}`);
    for (const value of ["rpad('', IF(a = 900, 13000, 1), 'x')", '1 / (a - 900)']) {
      const { message } = await errorOf(`CREATE TABLE ${name} AS ${generated(3, value)}`);
      expect(message).toMatch(/(bytes in total|by zero)\. The table was not created\.$/);
      await expect(count(name)).rejects.toThrow('does not exist');
    }
    await rows(`UNDELETE TABLE ${name}`);
    expect(await rows(`SELECT host FROM ${name}`)).toEqual([['earlier']]);
  });
});

test('views can be read by INSERT, but are not changed like tables', async () => {
  const [source, target] = [await newTable(), await newTable()];
  const query = `SELECT bin(time, 1h) AS time, host, sum(v) AS v FROM ${source} GROUP BY 1, 2`;
  await rows(`CREATE VIEW plant.plain AS ${query}`);
  await rows(`CREATE MATERIALIZED VIEW plant.stored AS ${query}`);
  await rows(`INSERT INTO ${source} ${generated(2)}`);
  for (const view of ['plant.plain', 'plant.stored']) {
    await rows(`DELETE FROM ${target} WHERE true`);
    expect(await rows(`INSERT INTO ${target} SELECT * FROM ${view}`)).toEqual([['2']]);
    for (const sql of [
      `INSERT INTO ${view} SELECT * FROM ${source}`,
      `ALTER TABLE ${view} ADD COLUMN w double`,
      `DROP TABLE IF EXISTS ${view}`,
    ]) {
      await expect(rows(sql), sql).rejects.toThrow(/ is a (materialized )?view: /);
    }
    const create = `CREATE TABLE ${view} (time timestamp)`;
    expect((await errorOf(create)).name).toBe('ConflictException');
  }
  expect(await rows(`SELECT v FROM ${target}`)).toEqual([['500500.0'], ['500500.0']]);
});

test('statements need the permissions of the API operations, and are logged as those', async () => {
  const { url, accessKeyId, secretAccessKey } = server;
  const credentials = { accessKeyId, secretAccessKey };
  const iam = new IAMClient({ endpoint: url, region: 'us-east-1', credentials });
  const UserName = 'limited';
  await iam.send(new CreateUserCommand({ UserName }));
  const { AccessKey: key } = await iam.send(new CreateAccessKeyCommand({ UserName }));
  const user = { accessKeyId: key!.AccessKeyId!, secretAccessKey: key!.SecretAccessKey! };
  const { query } = clientsOf({ url, ...user });
  const allow = (actions: readonly string[]) => {
    const Action = ['ListDatabases', ...actions].map((action) => `timestream:${action}`);
    const Resource = 'arn:aws:timestream:*:*:database/own*';
    const policy = { Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action, Resource }] };
    const PolicyDocument = JSON.stringify(policy);
    return iam.send(new PutUserPolicyCommand({ UserName, PolicyName: 'only', PolicyDocument }));
  };
  const statements = {
    'CREATE SCHEMA own': ['CreateDatabase'],
    "CREATE TABLE own.one (time timestamp, host varchar) COMMENT 'x'": ['CreateTable'],
    'ALTER TABLE own.one ADD COLUMN v double': ['UpdateTable'],
    'ALTER TABLE own.one SET PROPERTIES retention = 7d': ['UpdateTable'],
    "INSERT INTO own.one VALUES (now(), 'a', 1)": ['WriteRecords'],
    'CREATE TABLE own.two AS SELECT * FROM own.one': ['Select', 'CreateTable', 'WriteRecords'],
    'INSERT INTO own.one SELECT * FROM own.two': ['Select', 'WriteRecords'],
    'DROP TABLE own.one': ['DeleteTable'],
    'DROP TABLE IF EXISTS own.two': ['DeleteTable'],
    'DROP SCHEMA IF EXISTS own': ['DeleteDatabase'],
  };
  for (const [sql, actions] of Object.entries(statements)) {
    for (const missing of actions) {
      await allow(actions.filter((action) => action !== missing));
      await expect(rowsOf(query, sql), sql).rejects.toThrow(`timestream:${missing}`);
    }
    await allow(actions);
    await rowsOf(query, sql);
  }
  const logged = () =>
    server
      .log()
      .split('\n')
      .filter((line) => line.includes('"trail":"change"') && line.includes('"database/own'))
      .map((line) => JSON.parse(line))
      .filter((entry) => entry.accessKeyId === user.accessKeyId && entry.requestId)
      .map(({ operation }) => operation);
  const operations = Object.values(statements).flat();
  await expect.poll(logged, SOON).toEqual(operations.filter((action) => action !== 'Select'));
});

test('Trino clients get update types and counts', async () => {
  const update = async (sql: string) => {
    const prepared = encodeURIComponent('INSERT INTO typed (time, host, v) VALUES (?, ?, ?)');
    const headers = { 'x-trino-schema': 'plant', 'x-trino-prepared-statement': `add=${prepared}` };
    const { updateType, updateCount, error } = await trinoCall(server, sql, headers);
    return error?.errorName ?? [updateType, updateCount].join(' ').trim();
  };
  const expected = [
    ['/* x */ create table typed (time timestamp, host varchar)', 'CREATE TABLE'],
    ['CREATE TABLE typed (time timestamp)', 'ALREADY_EXISTS'],
    ['ALTER TABLE tessera.plant.typed ADD COLUMN v double', 'ADD COLUMN'],
    ['ALTER TABLE tessera.plant.typed SET PROPERTIES retention = 99y', 'SET PROPERTIES'],
    [`EXECUTE add USING ${T1}, 'a', DOUBLE '1.5'`, 'INSERT 1'],
    [`EXECUTE IMMEDIATE 'INSERT INTO typed VALUES (?, ?, ?)' USING ${T1}, 'b', 2`, 'INSERT 1'],
    ['CREATE TABLE typed_copy AS TABLE typed', 'CREATE TABLE 2'],
    ['UPDATE typed SET v = 0 WHERE true', 'UPDATE 2'],
    ["DELETE FROM typed WHERE host = 'c'", 'DELETE 0'],
    ['DELETE FROM typed WHERE true RETURNING mutation_id', ''],
    ['ALTER TABLE tessera.plant.typed RENAME COLUMN v TO w', 'RENAME COLUMN'],
    ['ALTER TABLE tessera.plant.typed RENAME TO retyped', 'RENAME TABLE'],
    ['DROP TABLE retyped', 'DROP TABLE'],
    ['SELECT count(*) AS rows FROM typed_copy', ''],
    ['TRUNCATE TABLE typed_copy', 'NOT_SUPPORTED'],
  ] as const;
  for (const [sql, outcome] of expected) expect(await update(sql), sql).toBe(outcome);
});

test('INSERT warns when it guesses the order of its columns, and MERGE does not guess', async () => {
  await rows('CREATE TABLE plant.guessed (time timestamp, v double, host varchar)');
  const stderrOf = async (sql: string) => {
    const { code, stderr } = await runCommand(['query', sql, '--data', server.dataDir]);
    expect(code, stderr).toBe(0);
    return stderr;
  };
  expect(await stderrOf(`INSERT INTO plant.guessed VALUES (${T1}, 1.5, 'a')`)).not.toContain(
    'warning',
  );
  expect(await stderrOf(`INSERT INTO plant.guessed VALUES ('b', ${T1}, 2.5)`)).toContain(
    "warning: The values do not fit the order of the table's columns, and were taken for (host, time, v).",
  );
  expect(await rows('SELECT host, v FROM plant.guessed ORDER BY 1')).toEqual([
    ['a', '1.5'],
    ['b', '2.5'],
  ]);
  const merge = `MERGE INTO plant.guessed t USING (VALUES (${T2}, 'c')) AS s (time, host)
    ON t.time = s.time AND t.host = s.host WHEN NOT MATCHED THEN INSERT VALUES (s.host, s.time, 1e0)`;
  expect((await errorOf(merge)).message).toContain('name the columns after INSERT');
});
