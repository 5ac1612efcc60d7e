/** Appended rows keep their order of arrival, and an import finds those that it has stored. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  CreateScheduledQueryCommand,
  DeleteScheduledQueryCommand,
} from '@aws-sdk/client-timestream-query';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { scaled } from '../../harness/scale.ts';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';
import { makeDataDir, runCommand } from '../../support/servers/tessera.ts';

let clocked: ClockedServer;
let files: string;

beforeAll(async () => {
  [clocked, files] = await Promise.all([startClockedServer({ tileRows: 5000 }), makeDataDir()]);
  await run('CREATE SCHEMA db');
});
afterAll(async () => {
  await clocked.server.dispose();
  rmSync(files, { recursive: true });
});

/** Returns the rows of the last statement, with commas between values and spaces between rows. */
async function run(...statements: readonly string[]): Promise<string> {
  let text = '';
  for (const sql of statements) text = (await clocked.rows(sql)).join(' ');
  return text;
}

const DAY = "TIMESTAMP '2026-01-05 00:00:00'";
const upTo = (count: number) => Array.from({ length: count }, (_, at) => at + 1);

describe('the order of arrival', () => {
  async function writeLines(table: string, values: readonly number[]): Promise<void> {
    const { url, accessKeyId, secretAccessKey } = clocked.server;
    const response = await fetch(`${url}/write?db=db&rp=${table}&precision=s`, {
      method: 'POST',
      body: values.map((v) => `metrics,host=a v=${v}i 1767571200`).join('\n'),
      headers: { authorization: `Token ${accessKeyId}:${secretAccessKey}` },
    });
    expect(response.status).toBe(204);
  }

  async function expectOrder(table: string, values: readonly number[]): Promise<void> {
    const from = `FROM db.${table}`;
    expect(await run(`SELECT v ${from} ORDER BY time`)).toBe(values.join(' '));
    expect(await run(`SELECT v, time AS at ${from} ORDER BY host, at DESC LIMIT 3`)).toMatch(
      new RegExp(`^${values.at(-1)},.* ${values.at(-2)},.* ${values.at(-3)},`),
    );
    expect(await run(`SELECT array_join(array_agg(v ORDER BY time), ' ') ${from}`)).toBe(
      values.join(' '),
    );
    const lags = `SELECT lag(v, 1, 0) OVER (PARTITION BY host ORDER BY time) ${from} ORDER BY time`;
    expect(await run(lags)).toBe([0, ...values.slice(0, -1)].join(' '));
    for (const nested of [
      `SELECT v FROM (SELECT * FROM (SELECT v, time AS at ${from}) WHERE v > 0) ORDER BY at`,
      `WITH a AS (TABLE db.${table}), b (w, at) AS (SELECT v, time FROM a) SELECT w FROM b ORDER BY at`,
      `SELECT v FROM (SELECT * ${from} ORDER BY time DESC LIMIT 1000) ORDER BY time`,
      `SELECT v FROM ((SELECT v, time ${from}) ORDER BY 2 FETCH FIRST ROW WITH TIES) ORDER BY time`,
      `SELECT v FROM db.${table}_view ORDER BY time`,
    ])
      expect(await run(nested), nested).toBe(values.join(' '));
    const inner = `SELECT v, time, "ts:arrival" AS arrival ${from}`;
    expect(await run(`SELECT v FROM (${inner}) ORDER BY time, arrival NULLS FIRST`)).toBe(
      values.join(' '),
    );
  }

  test('is kept across writers, seals, updates and deletions', async () => {
    await run(
      'CREATE TABLE db.log (time timestamp, host varchar, v bigint) WITH (append_only = true)',
      'CREATE VIEW db.log_view AS SELECT * FROM db.log',
    );
    await writeLines('log', upTo(40));
    for (const v of upTo(50).slice(40)) await writeLines('log', [v]);
    await run(`INSERT INTO db.log SELECT ${DAY}, 'a', n FROM UNNEST(sequence(51, 90)) AS t(n)`);
    await expectOrder('log', upTo(90));
    await clocked.advance('2d');
    expect(await clocked.objects('tiles')).not.toEqual([]);
    await writeLines('log', [91, 92]);
    await expectOrder('log', upTo(92));

    await run(
      'DELETE FROM db.log WHERE v <= 10 PERMANENTLY',
      "UPDATE db.log SET host = 'b' WHERE true",
    );
    await run("UPDATE db.log SET host = 'a' WHERE true");
    await writeLines('log', [93]);
    await expectOrder('log', upTo(93).slice(10));
  });

  test('holds between rows that differ in a dimension, such as a state', async () => {
    const states = ['open', 'stuck', 'ajar', 'closed', 'moving'];
    const last = `SELECT max_by(state, time), min_by(state, time),
      array_join(array_agg(state ORDER BY time), '>') FROM db.doors GROUP BY door`;
    await run(
      'CREATE TABLE db.doors (time timestamp, door varchar, state varchar) WITH (append_only = true)',
      ...states.map((state) => `INSERT INTO db.doors VALUES (${DAY}, 'east', '${state}')`),
    );
    const expected = `moving,open,${states.join('>')}`;
    expect(await run(last)).toBe(expected);
    expect(await run("DELETE FROM db.doors WHERE door = 'none'", last)).toBe(expected);
    expect(
      await run(`SELECT d.state FROM (SELECT 'east' AS door, ${DAY} + 1s AS time) AS visit
        ASOF JOIN db.doors AS d ON visit.door = d.door AND visit.time >= d.time`),
    ).toBe('moving');
    await run('CREATE TABLE db.copied_doors WITH (append_only = true) AS SELECT * FROM db.doors');
    expect(await run(last.replace('db.doors', 'db.copied_doors'))).toBe(expected);
  });

  test('does not separate peers, and does not show', async () => {
    expect(await run('SELECT DISTINCT rank() OVER (ORDER BY time) FROM db.log')).toBe('1');
    expect(await run('SELECT DISTINCT count(*) OVER (ORDER BY time) FROM db.log')).toBe('83');
    const tied = 'SELECT v FROM db.log ORDER BY time FETCH FIRST 1 ROW WITH TIES';
    expect(await run(`SELECT count(*) FROM (${tied})`)).toBe('83');
    expect(await run('SELECT count(*) FROM db.log GROUP BY time ORDER BY time')).toBe('83');
    const times = 'SELECT time FROM db.log';
    for (const distinct of [`SELECT DISTINCT * FROM (${times})`, `${times} UNION ${times}`])
      expect(await clocked.rows(`SELECT * FROM (${distinct}) ORDER BY 1`)).toHaveLength(1);
    expect(await run(`SELECT count(*) FROM db.log WHERE time IN (${times})`)).toBe('83');
    for (const rows of ['db.log', 'db.log_view', '(TABLE db.log)', 'db.log AS t (a, b, c, d)'])
      expect((await clocked.rows(`SELECT * FROM ${rows} ORDER BY 3`))[0]).toHaveLength(4);
  });
});

describe('a copy keeps the order of arrival', () => {
  const COLUMNS = '(time timestamp, host varchar, v bigint) WITH (append_only = true)';
  const orderOf = (table: string) => run(`SELECT v FROM db.${table} ORDER BY host, time`);
  let expected: string;

  async function command(...args: readonly string[]): Promise<void> {
    const { code, stderr } = await runCommand([...args, '--data', clocked.server.dataDir]);
    expect(code, stderr).toBe(0);
  }

  /** Most rows are sealed, and they take several batches. */
  beforeAll(async () => {
    const insert = (from: number, to: number) =>
      `INSERT INTO db.original SELECT ${DAY} + (n % 3) * 1s, 'h' || CAST(n % 7 AS varchar), n
        FROM UNNEST(sequence(${from}, ${to})) AS t(n)`;
    await run(`CREATE TABLE db.original ${COLUMNS}`, insert(1, 2500));
    await clocked.advance('2d');
    await run(insert(2501, 2600));
    expected = await orderOf('original');
  });

  test.each(
    [
      'SELECT * FROM db.original',
      'TABLE db.original',
      'SELECT * FROM db.original LIMIT 5000',
      'SELECT * FROM db.original ORDER BY host DESC',
      'SELECT * FROM db.original ORDER BY time DESC LIMIT 5000',
      "WITH a AS (SELECT v, host, (time + 1h) AT TIME ZONE 'UTC' AS time FROM db.original) TABLE a",
      'SELECT * FROM db.original WHERE v % 2 = 0 UNION ALL SELECT * FROM db.original WHERE v % 2 = 1',
    ].map((query, at) => [query, `copy${at}`]),
  )('in CREATE TABLE … AS %s', async (query, table) => {
    await run(`CREATE TABLE db.${table} WITH (append_only = true) AS ${query}`);
    expect(await orderOf(table!)).toBe(expected);
  });

  test('in an INSERT that converts its values, unless the query has another order', async () => {
    const query = 'SELECT time, host, CAST(v AS integer) FROM db.original';
    await run(`CREATE TABLE db.inserted ${COLUMNS}`, `INSERT INTO db.inserted ${query}`);
    expect(await orderOf('inserted')).toBe(expected);
    await run(
      `CREATE TABLE db.sorted ${COLUMNS}`,
      `INSERT INTO db.sorted ${query} ORDER BY v DESC`,
    );
    expect(await orderOf('sorted')).toBe(
      await run('SELECT v FROM db.original ORDER BY host, time, v DESC'),
    );
  });

  test('when deletions and updates are undone', async () => {
    await run('CREATE TABLE db.undone WITH (append_only = true) AS SELECT * FROM db.original');
    await run(
      'UPDATE db.undone SET v = -v WHERE v % 2 = 0',
      'UPDATE db.undone SET v = -v WHERE v < 0',
    );
    await run('DELETE FROM db.undone WHERE v % 5 < 2', 'UNDELETE FROM db.undone WHERE v % 5 < 2');
    expect(await orderOf('undone')).toBe(expected);
  });

  test('in an export that is imported', async () => {
    const folder = join(files, 'exported');
    await command('export', '--database', 'db', '--table', 'original', '--to', folder);
    await command('import', folder, '--table', 'db.exported', '--create');
    expect(await orderOf('exported')).toBe(expected);
  });

  test('in the files of UNLOAD', async () => {
    const bucket = join(clocked.server.dataDir, 'buckets', 'unloaded');
    mkdirSync(bucket, { recursive: true });
    await run("UNLOAD (SELECT time, host, v FROM db.original) TO 's3://unloaded/a'");
    await run(`CREATE TABLE db.unloaded ${COLUMNS}`);
    const folder = join(bucket, 'a');
    await command('import', folder, '--table', 'db.unloaded', '--progress', join(files, 'a.json'));
    expect(await orderOf('unloaded')).toBe(expected);
  });

  test('in a scheduled query', async () => {
    await run(`CREATE TABLE db.scheduled ${COLUMNS}`);
    const measure = { SourceColumn: 'v', MeasureValueType: 'BIGINT' } as const;
    const { Arn } = await clocked.server.query.send(
      new CreateScheduledQueryCommand({
        Name: 'copy',
        QueryString: 'SELECT v, host, time FROM db.original; -- all rows',
        ScheduleConfiguration: { ScheduleExpression: 'rate(1 day)' },
        NotificationConfiguration: {
          SnsConfiguration: { TopicArn: 'arn:aws:sns:us-east-1:000000000000:runs' },
        },
        ScheduledQueryExecutionRoleArn: 'arn:aws:iam::000000000000:role/schedules',
        ErrorReportConfiguration: { S3Configuration: { BucketName: 'reports' } },
        TargetConfiguration: {
          TimestreamConfiguration: {
            DatabaseName: 'db',
            TableName: 'scheduled',
            TimeColumn: 'time',
            DimensionMappings: [{ Name: 'host', DimensionValueType: 'VARCHAR' }],
            MultiMeasureMappings: {
              TargetMultiMeasureName: 'metrics',
              MultiMeasureAttributeMappings: [measure],
            },
          },
        },
      }),
    );
    await clocked.advance('1d');
    await clocked.server.query.send(new DeleteScheduledQueryCommand({ ScheduledQueryArn: Arn }));
    expect(await orderOf('scheduled')).toBe(expected);
  });
});

describe('an import', () => {
  /**
   * Replaces the folder's files, whose rows are `second,value`, and imports it. The names of other
   * columns than `v` may come first, as in `v,w: 0,1,2`.
   */
  async function importOf(table: string, contents: Record<string, string>, ...flags: string[]) {
    const folder = join(files, table);
    rmSync(folder, { recursive: true, force: true });
    for (const [name, text] of Object.entries(contents)) {
      const [rows = '', names = 'v'] = text.split(': ').reverse();
      const lines = rows.split(' ').map((row) => `web,2026-01-05T09:00:0${row.replace(',', 'Z,')}`);
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), `host,time,${names}\n${lines.join('\n')}\n`);
    }
    return await runCommand([
      ...['import', folder, '--table', `db.${table}`, '--create', '--append-only'],
      ...['--progress', `${folder}.json`, '--rejected', `${folder}.csv`],
      ...['--data', clocked.server.dataDir, ...flags],
    ]);
  }

  const valuesOf = (table: string) => run(`SELECT v FROM db.${table} ORDER BY time`);

  async function imported(...args: Parameters<typeof importOf>): Promise<string> {
    const { code, stderr } = await importOf(...args);
    expect(code, stderr).toBe(0);
    return await valuesOf(args[0]);
  }

  test('knows a file that was renamed and has grown, beside a new one with its name', async () => {
    expect(await imported('rotated', { 'app.csv': '0,1 0,2' })).toBe('1 2');
    const rotated = { 'app.1.csv': '0,1 0,2 1,3', 'app.csv': '1,3 1,4' };
    expect(await imported('rotated', rotated)).toBe('1 2 3 3 4');
    const again = { 'a.csv': '0,1 0,2 1,3', 'b.csv': '1,3 1,4 1,4' };
    expect(await imported('rotated', again)).toBe('1 2 3 3 4 4');
  });

  test('tells files of one name apart, alone or together', async () => {
    const [first, second] = [{ 'a/part.csv': '0,1 0,2 1,0' }, { 'b/part.csv': '0,3 0,4 1,0' }];
    await imported('parts', second);
    expect(await imported('parts', first, '--as-new')).toBe('3 4 1 2 0 0');
    expect(await imported('parts', { ...first, ...second })).toBe('3 4 1 2 0 0');
  });

  test('asks about a file that only begins alike, and then keeps all its rows', async () => {
    await imported('alike', { 'a.csv': '0,1 1,2 2,0' });
    const other = { 'b.csv': '0,1 1,3 2,0' };
    expect(await importOf('alike', other)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('--as-new'),
    });
    expect(await valuesOf('alike')).toBe('1 2 0');
    expect(await imported('alike', other, '--as-new')).toBe('1 1 2 3 0 0');
    expect(await imported('alike', other)).toBe('1 1 2 3 0 0');
  });

  test.for([
    ['added', 'v,w: 0,1,7 1,2,7 2,3,8 3,4,8'],
    ['renamed', 'w: 0,1 1,2 2,3'],
  ] as const)('asks about another export of a file, with a column %s', async ([table, rows]) => {
    await imported(table, { 'a.csv': '0,1 1,2 2,3' });
    const refused = await importOf(table, { 'b.csv': rows });
    expect(refused.code).toBe(2);
    const flags = /--replace-import \w+/.exec(refused.stderr)![0].split(' ');
    expect(await importOf(table, { 'b.csv': rows }, ...flags)).toMatchObject({ code: 0 });
    expect(await run(`SELECT count(*) - count(w) FROM db.${table}`)).toBe('0');
  });

  test('does not take another column for a renamed one because both have zeros', async () => {
    await imported('zeros', { 'rain.csv': '0,0 1,0 2,0 3,5' });
    await imported('zeros', { 'snow.csv': 'w: 0,0 1,0 2,0 3,2' });
    expect(await run('SELECT count(v), count(w) FROM db.zeros')).toBe('4,4');
  });

  test('replaces a corrected file, and its undo brings the earlier rows back', async () => {
    const [first, corrected] = [{ 'a.csv': '0,1 1,2 2,3' }, { 'a.csv': '0,9 1,2 2,3' }];
    await imported('corrected', first);
    const refused = await importOf('corrected', corrected);
    const flags = /--replace-import \w+/.exec(refused.stderr)![0].split(' ');
    const { stderr } = await importOf('corrected', corrected, ...flags);
    expect(await valuesOf('corrected')).toBe('9 2 3');
    expect(await imported('corrected', corrected, ...flags)).toBe('9 2 3');
    const undo = /To undo: tessera (.*)/.exec(stderr)![1]!.split(' ');
    expect(await runCommand([...undo, '--data', clocked.server.dataDir])).toMatchObject({
      code: 0,
    });
    expect(await valuesOf('corrected')).toBe('1 2 3');
    expect(await imported('corrected', first)).toBe('1 2 3');
  });

  test('stores a file again after its import was undone', async () => {
    const { stderr } = await importOf('again', { 'a.csv': '0,1 1,2' });
    const undo = /To undo: tessera (.*)/.exec(stderr)![1]!.split(' ');
    await runCommand([...undo, '--data', clocked.server.dataDir]);
    expect(await imported('again', { 'a.csv': '0,1 1,2' })).toBe('1 2');
  });

  test('compares more files at once than one query can name', async () => {
    const files = (count: number) =>
      Object.fromEntries(upTo(count).map((at) => [`${at}.csv`, `0,${at}`]));
    const [known, all] = [scaled(600, 510), scaled(1200, 520)];
    await imported('many', files(known));
    await imported('many', files(all));
    expect(await run('SELECT count(*), count(DISTINCT v) FROM db.many')).toBe(`${all},${all}`);
  });

  test('finds its rows after others with their key have been erased', async () => {
    const rows = upTo(60).map((v) => `0,${v}`);
    await imported('gaps', { 'other.csv': '0,-1 '.repeat(20).trim() });
    await imported('gaps', { 'a.csv': rows.join(' ') });
    await run('DELETE FROM db.gaps WHERE v < 0 PERMANENTLY');
    expect(await imported('gaps', { 'a.csv': `${rows.join(' ')} 0,61` })).toBe(upTo(61).join(' '));
  });

  test('keeps the order of a file that takes many requests', async () => {
    const values = upTo(30_000);
    const rows = values.map((v) => `${Math.floor(v / 7000)},${v}`);
    expect(await imported('long', { 'a.csv': rows.join(' ') })).toBe(values.join(' '));
  });
});
