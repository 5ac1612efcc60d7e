/** Primary keys, append-only and lookup tables, future times, and the limits of each protocol. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CreateTableCommand, WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { scaled } from '../../harness/scale.ts';
import { loadTable, rowCount } from '../../support/clients/iceberg-client.ts';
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

async function post(path: string, body = '') {
  const { url, accessKeyId, secretAccessKey } = clocked.server;
  const headers = { authorization: `Token ${accessKeyId}:${secretAccessKey}` };
  const response = await fetch(url + path, { method: 'POST', body, headers });
  return `${response.status} ${await response.text()}`.trim();
}

async function cli(command: string, code = 0): Promise<string> {
  const own = command.startsWith('import') ? ` --progress @progress --rejected @rejected` : '';
  const args = (command + own).replaceAll('@', `${files}/`).split(' ');
  const result = await runCommand([...args, '--data', clocked.server.dataDir]);
  expect(result.code, result.stderr).toBe(code);
  return result.stderr;
}

const numbers = (count: number) => `FROM UNNEST(sequence(1, ${count})) AS t(n)`;
const DAY = "TIMESTAMP '2026-01-05 00:00:00'";

describe('keys', () => {
  test('an integer key is an integer in SQL, and a tag in line protocol', async () => {
    await run(
      'CREATE TABLE db.keyed (at timestamp, id integer, note varchar, v double, PRIMARY KEY (at, id))',
      `INSERT INTO db.keyed SELECT ${DAY}, n, 'x', n ${numbers(12)}`,
    );
    expect(await run('SELECT id + 1 FROM db.keyed WHERE id > 8 ORDER BY id')).toBe('10 11 12 13');
    expect(await run('SELECT v FROM db.keyed WHERE id = 7 AND time = at')).toBe('7.0');
    expect(await run('SELECT v FROM db.keyed WHERE id = 8 AND time = at')).toBe('8.0');
    expect(await clocked.explain('SELECT v FROM db.keyed WHERE id = 7')).toContain("'7'");
    const lines = ['id=007', 'id=x', 'id=1,more=1'].map((tags) => `metrics,${tags} v=0.5`);
    expect(await post('/write?db=db&rp=keyed', lines.join('\n'))).toMatch(
      /must be a bigint.*not part of the primary key/,
    );
    expect(await run('SELECT count(*) FROM db.keyed WHERE id = 7')).toBe('2');
    await expect(run('INSERT INTO db.keyed (at, v) VALUES (now(), 1)')).rejects.toThrow(
      'cannot be NULL',
    );
    await expect(run('UPDATE db.keyed SET id = 1 WHERE true')).rejects.toThrow('key column');
  });

  test('a key is stored once, whatever measure names the writers have', async () => {
    const columns = '(time timestamp, id integer, v double, PRIMARY KEY (time, id))';
    const line = (name: string) => `${name},id=1 v=2 ${Date.UTC(2026, 0, 5)}`;
    await run(`CREATE TABLE db.unnamed ${columns}`, `INSERT INTO db.unnamed VALUES (${DAY}, 1, 1)`);
    expect(await post('/write?db=db&rp=unnamed&precision=ms', line('cpu'))).toBe('204');
    expect(await run('SELECT measure_name, v FROM db.unnamed')).toBe('metrics,2.0');
    await expect(
      run(`INSERT INTO db.unnamed (time, id, v, measure_name) VALUES (${DAY}, 1, 3, 'cpu')`),
    ).rejects.toThrow("need the measure name 'metrics'");

    await run(`CREATE TABLE db.named ${columns}`);
    const both = ['cpu', 'mem'].map(line).join('\n');
    expect(await post('/write?db=db&rp=named&precision=ms', both)).toMatch(
      /^400.*need the measure name 'cpu'/,
    );
    await run(`INSERT INTO db.named VALUES (${DAY}, 1, 4) ON CONFLICT DO UPDATE`);
    expect(await run('SELECT measure_name, v FROM db.named')).toBe('cpu,4.0');
  });

  test('rows without a key cannot be moved to one key', async () => {
    await run(
      'CREATE TABLE db.loose (time timestamp, host varchar, v bigint)',
      `INSERT INTO db.loose (time, v) SELECT ${DAY}, n ${numbers(2)}`,
    );
    const move = (v: string) => run(`UPDATE db.loose SET host = 'a' WHERE host IS NULL AND ${v}`);
    await expect(move('true')).rejects.toThrow('two rows the same dimensions');
    expect(await move('v = 2')).toBe('1');
    await expect(move('v = 1')).rejects.toThrow('two rows the same dimensions');
    await run(`INSERT INTO db.loose VALUES (${DAY}, 'a', 9) ON CONFLICT DO UPDATE`);
    expect(await run('SELECT v FROM db.loose ORDER BY v')).toBe('1 9');
  });

  test('an import adds no dimension to a table that was declared without one', async () => {
    await run('CREATE TABLE db.declared (time timestamp, sensor integer, v double)');
    const lines = [1, 2].map((sensor) => `2026-01-05T09:00:00Z,${sensor},1.5\n`);
    writeFileSync(join(files, 'declared.csv'), `time,sensor,v\n${lines.join('')}`);
    await cli('import @declared.csv --table db.declared');
    expect(await run('SELECT sensor FROM db.declared ORDER BY 1')).toBe('1 2');
    expect(await run('DESCRIBE db.declared')).not.toContain('DIMENSION');
  });

  test('a line without tags adds no dimension to a declared kind of table', async () => {
    await run(
      'CREATE TABLE db.grid (time timestamp PRIMARY KEY, v bigint)',
      'CREATE TABLE db.ticks (time timestamp, v bigint) WITH (append_only = true)',
    );
    const lines = [1, 2].map((v) => `metrics v=${v}i 1767571200000000000`).join('\n');
    for (const table of ['grid', 'ticks']) {
      expect(await post(`/write?db=db&rp=${table}`, lines)).toBe('204');
      expect(await run(`DESCRIBE db.${table}`)).not.toContain('_measurement');
    }
    expect(await run('SELECT v FROM db.grid')).toBe('2');
    expect(await run('SELECT v FROM db.ticks ORDER BY time')).toBe('1 2');
  });

  test('a failed upsert restores the rows that it has replaced', async () => {
    const upsert = (id: string) =>
      run(
        `INSERT INTO db.counts SELECT ${id}, 1 ${numbers(3000)} ON CONFLICT (id) DO UPDATE SET hits = counts.hits + excluded.hits`,
      );
    await run('CREATE TABLE db.counts (id bigint PRIMARY KEY, hits bigint)');
    expect([await upsert('n'), await upsert('n')]).toEqual(['3000', '3000']);
    await expect(upsert('least(n, 2999)')).rejects.toThrow(/a second time.*No rows were stored/);
    expect(await run('SELECT hits, count(*) FROM db.counts GROUP BY 1')).toBe('2,3000');
  });

  test('frequent small upserts rewrite no object for a day', async () => {
    await run(
      'CREATE TABLE db.parts (id bigint, stock bigint, PRIMARY KEY (id))',
      `INSERT INTO db.parts SELECT n, 0 ${numbers(2000)}`,
    );
    await clocked.advance('1h');
    const objects = await clocked.objects('tiles');
    const upsert = (rows: string) =>
      `INSERT INTO db.parts ${rows} ON CONFLICT (id) DO UPDATE SET stock = stock + excluded.stock`;
    const each = scaled(15, 5);
    for (let round = 0; round < 3 * each; round++) {
      await run(upsert(`VALUES (${1 + (round % 3)}, 1)`));
      await clocked.advance('5m');
    }
    expect((await clocked.objects('tiles')).filter((key) => !objects.includes(key))).toEqual([]);
    expect(await run('SELECT id, stock FROM db.parts WHERE stock > 0 ORDER BY id')).toBe(
      `1,${each} 2,${each} 3,${each}`,
    );
    await clocked.advance('1d');
    expect((await clocked.objects('tiles')).filter((key) => !objects.includes(key))).not.toEqual(
      [],
    );
    expect(await run('SELECT count(*), sum(stock) FROM db.parts')).toBe(`2000,${3 * each}`);
  });

  test('any number of upserts of one row can be undone, the last one first', async () => {
    await run('CREATE TABLE db.counter (id bigint, v bigint, PRIMARY KEY (id))');
    const ids: string[] = [];
    for (let v = 0; v < 40; v++) {
      const sql = `INSERT INTO db.counter VALUES (1, ${v}) ON CONFLICT DO UPDATE`;
      ids.push((await run(`${sql} RETURNING mutation_id`)).split(',').at(-1)!);
    }
    for (let v = 39; v > 28; v--) {
      expect(await run('SELECT v FROM db.counter')).toBe(`${v}`);
      await run(`UNDO IMPORT '${ids[v]}' FROM db.counter`);
    }
    await expect(run(`UNDO IMPORT '${ids[3]}' FROM db.counter`)).rejects.toThrow(ids[28]);
    // Its many seals have a low priority, so they are slow beside other tests.
  }, 900_000);

  test('an integer column takes a double only if it is whole', async () => {
    const insert = (hits: string) => run(`INSERT INTO db.counts VALUES (-1e0, ${hits})`);
    for (const hits of ['1.5', '1e17', 'nan()'])
      await expect(insert(hits)).rejects.toThrow('not exactly an integer');
    await insert('7e0');
    expect(await run('SELECT hits FROM db.counts WHERE id = -1')).toBe('7');
  });

  test('concurrent upserts lose no update', async () => {
    const sql = 'INSERT INTO db.counts VALUES (0, 1) ON CONFLICT DO UPDATE SET hits = hits + 1';
    const outcomes = await Promise.allSettled(Array.from({ length: 6 }, () => run(sql)));
    const done = outcomes.filter(({ status }) => status === 'fulfilled').length;
    expect(await run('SELECT hits FROM db.counts WHERE id = 0')).toBe(`${done}`);
  });

  test('rows without a dimension are all kept, and have no key to conflict on', async () => {
    const insert = `INSERT INTO db.keyless SELECT ${DAY}, n % 2, 1 ${numbers(5)}`;
    await run('CREATE TABLE db.keyless (time timestamp, id integer, v double)', insert);
    expect(await run('SELECT id, count(*) FROM db.keyless GROUP BY 1 ORDER BY 1')).toBe('0,2 1,3');
    await expect(run(`${insert} ON CONFLICT DO NOTHING`)).rejects.toThrow('PRIMARY KEY');
  });

  test('a filter on a lookup table prunes the table that it is joined with', async () => {
    await run(
      `CREATE TABLE db.sites WITH (primary_key = ARRAY['id']) AS SELECT n AS id, IF(n < 3, 'north') AS site ${numbers(12)}`,
    );
    for (const sql of [
      "SELECT sum(v) FROM db.keyed JOIN db.sites USING (id) WHERE site = 'north'",
      "SELECT sum(v) FROM db.keyed WHERE id IN (SELECT id FROM db.sites WHERE site = 'north')",
    ]) {
      expect(await run(sql)).toBe('3.0');
      expect(await clocked.explain(sql)).toMatch(
        /(Scan|Tile kernel) 1: .*pruned by id in \[(1, 2|2, 1)\]/,
      );
    }
  });
});

describe('append-only tables', () => {
  const count = (table: string) => run(`SELECT count(*) FROM db.${table}`);

  test('every row is kept beside hot, sealed and deleted ones', async () => {
    const insert = `INSERT INTO db.log SELECT ${DAY}, 'a', n % 2 ${numbers(300)}`;
    await run(
      'CREATE TABLE db.log (time timestamp, host varchar, v bigint) WITH (append_only = true)',
      insert,
      insert,
    );
    expect(await run('DELETE FROM db.log WHERE v = 0')).toBe('300');
    expect(await run(insert, 'UNDELETE FROM db.log WHERE true')).toBe('300');
    expect(await post('/write?db=db&rp=log', 'metrics,host=a v=1i\n'.repeat(2))).toBe('204');
    expect(await count('log')).toBe('902');
    expect(await run('DESCRIBE db.log')).not.toContain('slot');
    await expect(run('ALTER TABLE db.log SET PROPERTIES append_only = false')).rejects.toThrow(
      'stays append-only',
    );
  });

  test('an UPDATE can give any number of rows the same dimensions', async () => {
    const insert = `INSERT INTO db.levels SELECT ${DAY}, IF(n % 2 = 0, 'warn', 'warning'), n ${numbers(40)}`;
    const update = "UPDATE db.levels SET level = 'warn' WHERE level = 'warning'";
    await run(
      'CREATE TABLE db.levels (time timestamp, level varchar, v bigint) WITH (append_only = true)',
    );
    expect([await run(insert, update), await run(insert, update)]).toEqual(['20', '20']);
    expect(await run('SELECT level, count(*), sum(v) FROM db.levels GROUP BY 1')).toBe(
      'warn,80,1640',
    );
    expect(await run('UPDATE db.levels SET level = NULL WHERE v = 1')).toBe('2');
    expect(await run('SHOW MEASURES FROM db.levels')).not.toContain('slot');
  });

  test("an SDK's retry stores nothing twice, whereas a new call does", async () => {
    const record = {
      Time: `${await clocked.now()}`,
      Dimensions: [{ Name: 'host', Value: 'b' }],
      MeasureName: 'metrics',
      MeasureValueType: 'MULTI' as const,
      MeasureValues: [{ Name: 'v', Value: '1', Type: 'BIGINT' as const }],
    };
    const command = new WriteRecordsCommand({
      DatabaseName: 'db',
      TableName: 'log',
      Records: [record, record],
    });
    command.middlewareStack.add((next) => (args) => next(args).then(() => next(args)), {
      step: 'deserialize',
      priority: 'high',
    });
    await clocked.server.write.send(command);
    await clocked.server.write.send(command);
    expect(await count("log WHERE host = 'b'")).toBe('4');
  });

  test('an import proposes it, and adds only the new lines of a file that has grown', async () => {
    const write = (rows: number) =>
      writeFileSync(
        join(files, 'trades.csv'),
        `time,symbol,price\n${'2026-01-05T09:00:00Z,X,1.5\n'.repeat(rows)}`,
      );
    write(3);
    expect(await cli('import @trades.csv --database db --table merged --create')).toContain(
      '--append-only',
    );
    await cli('import @trades.csv --database db --table trades --create --append-only');
    write(5);
    await cli('import @trades.csv --database db --table trades');
    expect([await count('merged'), await count('trades')]).toEqual(['1', '5']);
  });
});

test('future rows leave the memory, and the present does not stay in their tile', async () => {
  const insert = (ahead: string) =>
    run(`INSERT INTO db.forecast SELECT now() + n * ${ahead}, now(), n FROM (VALUES 0, 1) AS t(n)`);
  await run(
    'CREATE TABLE db.forecast (time timestamp, issued timestamp, v double, PRIMARY KEY (time, issued))',
  );
  await expect(insert('300d')).rejects.toThrow('future_window');
  await run('ALTER TABLE db.forecast SET PROPERTIES future_window = 365d');
  await clocked.advance('1s');
  for (let day = 1; day <= 3; day++) {
    await insert('300d');
    await clocked.advance('1m');
    await clocked.advance(day === 1 ? '11m' : '25h');
    const objects = await clocked.rows('SHOW OBJECTS FROM db.forecast');
    expect(objects.reduce((sum, object) => sum + Number(object[4]), 0)).toBe(2 * day);
  }
  const objects = await clocked.rows('SHOW OBJECTS FROM db.forecast');
  const last = objects.filter(([tile]) => tile === objects.at(-1)![0]);
  const now = await run('SELECT now()');
  expect(last.filter(([, , oldest]) => oldest! < now)).toEqual([]);
  expect(await run('SELECT count(*) FROM db.forecast WHERE time = issued + 300d')).toBe('3');
});

test('old rows of a view’s source expire beside a future row, deletions and hot rows', async () => {
  await run(
    `CREATE TABLE db.source (time timestamp, host varchar, v bigint)
      WITH (retention = 1d, future_window = 36500d)`,
    `CREATE MATERIALIZED VIEW db.hourly AS
      SELECT bin(time, 1h) AS time, host, count(*) AS n FROM db.source GROUP BY 1, 2`,
    "INSERT INTO db.source VALUES (now() + 30000d, 'wrong', 1)",
  );
  let isDone = false;
  const writing = ['a', 'b'].map(async (host) => {
    while (!isDone) await post('/write?db=db&rp=source', `metrics,host=${host} v=1i`);
  });
  for (let day = 0; day < 9; day++) {
    await run(
      "INSERT INTO db.source VALUES (now(), 'kept', 1), (now(), 'faulty', 1)",
      "DELETE FROM db.source WHERE host = 'faulty'",
    );
    await clocked.advance('1d');
  }
  const limit = await run('SELECT ago(7d)');
  const objects = await clocked.rows('SHOW OBJECTS FROM db.source');
  isDone = true;
  await Promise.all(writing);
  expect(objects.filter(([, , oldest]) => oldest! < limit)).toEqual([]);
  expect(await run("SELECT sum(n) FROM db.hourly WHERE host = 'kept'")).toBe('9');
});

describe('limits', () => {
  test('SQL stores what WriteRecords refuses', async () => {
    await run(
      'CREATE TABLE db.wide (time timestamp PRIMARY KEY, "a:b" varchar, ts_v double)',
      `INSERT INTO db.wide VALUES (${DAY}, rpad('', 1048576, 'x'), nan()), (${DAY} + 1s, '', -infinity()), (${DAY} + 2s, NULL, NULL)`,
    );
    expect(await run('SELECT length("a:b"), ts_v FROM db.wide ORDER BY time')).toBe(
      '1048576,NaN 0,-Infinity ,',
    );
    expect(await run('SELECT "a:b" FROM db.wide WHERE is_nan(ts_v)')).toHaveLength(2 ** 20);
    expect(await post('/write?db=db', `long s="${'x'.repeat(2 ** 20 + 1)}"`)).toContain(
      'more than 1048576',
    );
    const short = new CreateTableCommand({ DatabaseName: 'db', TableName: 'k6' });
    await expect(clocked.server.write.send(short)).rejects.toThrow('greater than or equal to 3');
  });

  test('line protocol keeps reserved and foreign names apart, and old tables their writers', async () => {
    const fields = Array.from({ length: 1000 }, (_, at) => `f${at}=1`).join();
    await post('/write?db=db&rp=___', '湿度,a=1 v=1');
    expect(
      await post('/write?db=db', `温度,ts:slot=a time=1,:time=2,${fields}\n湿度,a=2 v=1\nup v=1`),
    ).toBe('204');
    expect(await run('SELECT ":ts:slot", ":time", "::time", f999 FROM db."温度"')).toBe(
      'a,1.0,2.0,1.0',
    );
    expect(await run('SELECT count(*) FROM db."___", db.up_')).toBe('2');
  });

  test("a database's retention applies only to new tables", async () => {
    await run('CREATE SCHEMA k6', 'CREATE TABLE k6.old (time timestamp)');
    expect(await post('/query?q=CREATE DATABASE k6 WITH DURATION 2w SHARD DURATION 1d')).toContain(
      'applies to new tables',
    );
    await post('/write?db=k6', 'new v=1');
    expect(await run('SHOW CREATE TABLE k6.new')).toContain("retention = '14d'");
    expect(await run('SHOW CREATE TABLE k6.old')).toContain("retention = '73000d'");
    expect(await post('/query?q=CREATE DATABASE k7 WITH DURATION soon')).toContain(
      'expected duration',
    );
  });
});

describe('round trips', () => {
  const TABLES = ['keyed', 'sites', 'log', 'forecast', 'wide', 'keyless'];
  const rowsIn = async (table: string) =>
    (await clocked.rows(`SELECT * FROM ${table}`)).map((row) => JSON.stringify(row)).sort();
  const expectCopy = async (database: string, table: string) => {
    expect(await rowsIn(`${database}.${table}`)).toEqual(await rowsIn(`db.${table}`));
    const describes = table === 'keyless' ? 'DESCRIBE' : 'SHOW CREATE TABLE';
    const copy = await run(`${describes} ${database}.${table}`);
    expect(copy.replace(database, 'db')).toBe(await run(`${describes} db.${table}`));
  };

  test.each([
    ...TABLES.map((table, at) => [table, at % 2 ? 'parquet' : 'csv']),
    ['wide', 'parquet'],
  ])('%s through an export as %s', async (table, format) => {
    await cli(`export --database db --table ${table} --format ${format} --to @${table}-${format}`);
    await cli(`import @${table}-${format} --database ${format}`);
    await expectCopy(format!, table!);
  });

  test('through a backup', async () => {
    await cli('backup create @backup');
    await cli('backup restore @backup --database db --as restored');
    for (const table of [...TABLES, '"温度"']) await expectCopy('restored', table);
  });

  test.each(TABLES)('%s through Iceberg', async (table) => {
    const loaded = await loadTable(clocked.server, `db.${table}`);
    const names = (await clocked.rows(`DESCRIBE db.${table}`)).map(([name]) => name);
    const fields = loaded.metadata.schemas.at(-1)!.fields.map(({ name }) => name);
    expect(fields.filter((name) => !name.startsWith('ts_nano')).sort()).toEqual(names.sort());
    expect(`${rowCount(loaded)}`).toBe(await run(`SELECT count(*) FROM db.${table}`));
  });
});

test('a view gets another aggregate, and keeps the bins that have expired from its source', async () => {
  const view = (more: string) => `CREATE OR REPLACE MATERIALIZED VIEW db.days AS
    SELECT bin(time, 1d, 'Asia/Kolkata') AS day, avg(v) AS mean ${more} FROM db.raw GROUP BY 1`;
  await run(
    'CREATE TABLE db.raw (time timestamp, host varchar, v double, w bigint) WITH (retention = 5d)',
    view(''),
  );
  for (const days of ['30d', '2d']) {
    await run("INSERT INTO db.raw VALUES (now(), 'a', 1, 2)");
    for (const by of ['1m', '1d', days, '1h']) await clocked.advance(by);
  }
  const sql = 'SELECT mean, top FROM db.days ORDER BY day';
  expect(await run(view(', max(w) AS top'), sql)).toBe('1.0, 1.0,2');
  for (const by of ['1h', '30d', '1h']) await clocked.advance(by);
  expect(await run(sql)).toBe('1.0, 1.0,2');
  await expect(run(view(', min(w) AS top'))).rejects.toThrow('Only aggregates can be added');
});

test('FILL looks back before the time range', async () => {
  const filled = (lookback: string) =>
    run(`SELECT host, max(v) FROM (VALUES (${DAY} - 3d, 'a', 1), (${DAY} - 1d, 'b', 2), (${DAY} + 1h, 'a', 3)) AS t(time, host, v)
      WHERE time BETWEEN ${DAY} AND ${DAY} + 1h GROUP BY host, bin(time, 1h) FILL (PREVIOUS) ${lookback} ORDER BY 1, bin(time, 1h)`);
  expect(await filled('')).toBe('a, a,3');
  expect(await filled('LOOKBACK 2d')).toBe('a, a,3 b,2 b,2');
  expect(await filled('LOOKBACK 3d')).toBe('a,1 a,3 b,2 b,2');
});

test.each([
  ["time_bucket('1 hour', time) FROM db.log", 'bin(time'],
  ["date_bin(INTERVAL '1 hour', time, now()) FROM db.log", 'bin(time'],
  ["now() - INTERVAL '1 day'", "INTERVAL '1' DAY"],
  ['v::int FROM db.log', 'CAST(v AS int)'],
  ["'1'::int", 'CAST('],
  ["1 FROM db.log WHERE host ILIKE 'a'", 'lower('],
  ['first(v, time) FROM db.log', 'min_by'],
  ['last(v) FROM db.log', 'max_by'],
  ['median(v) FROM db.log', 'approx_percentile'],
  ['avg(v) FROM db.log SAMPLE BY 1h', 'GROUP BY bin'],
  ['DISTINCT ON (host) v FROM db.log', 'QUALIFY'],
  ['CAST(now() AS timestamptz)', 'with time zone'],
  ["timestamptz '2026-01-01'", 'with time zone'],
  ['extract(epoch FROM now())', 'to_unixtime('],
  ['percentile_cont(0.5) WITHIN GROUP (ORDER BY 1)', 'approx_percentile('],
  ["time_bucket_gapfill('1 hour', now())", 'FILL(PREVIOUS)'],
  ["time_bucket_gapfill(INTERVAL '1 hour', now())", 'FILL(PREVIOUS)'],
  ['generate_series(1, 3)', 'sequence('],
  ['* FROM generate_series(1, 3)', 'UNNEST(sequence('],
  ['* FROM db.log LATEST ON time PARTITION BY host', 'max_by('],
  ['a, count(*) FROM (VALUES 1) AS t (a) GROUP BY ALL', 'GROUP BY 1, 2'],
  ['a, count(*) FROM (VALUES 1) AS t (a) GROUP BY ALL ORDER BY 1', 'GROUP BY 1, 2'],
])('the error of SELECT %s names its equivalent', async (rest, equivalent) => {
  await expect(run(`SELECT ${rest}`)).rejects.toThrow(equivalent);
});

test.each([
  ['DO NOTHING', 'a,1 ,2 ,3 ,4 ,4'],
  ['DO UPDATE', 'a,5 ,2 ,3 ,4 ,4'],
  ['DO UPDATE SET cents = cents + excluded.cents', 'a,6 ,2 ,3 ,4 ,4'],
])('rows without any dimension have no key, so ON CONFLICT %s adds them', async (action, rows) => {
  const at = `from_milliseconds(${await run('SELECT to_milliseconds(now())')})`;
  const orders = 'SELECT coupon, cents FROM db.coupons ORDER BY coupon, cents';
  await run(
    'CREATE TABLE db.coupons (time timestamp, coupon varchar, cents bigint)',
    `INSERT INTO db.coupons VALUES (${at}, 'a', 1), (${at}, NULL, 2)`,
  );
  const [id] = await clocked.rows(
    `INSERT INTO db.coupons VALUES (${at}, NULL, 3), (${at}, 'a', 5), (${at}, NULL, 4), (${at}, NULL, 4)
     ON CONFLICT ${action} RETURNING mutation_id`,
  );
  expect(await run(orders)).toBe(rows);
  expect(await run(`UNDO IMPORT '${id![1]}' FROM db.coupons`, orders)).toBe('a,1 ,2');
  await run(
    `INSERT INTO db.coupons (time, cents) VALUES (${at}, 7), (${at}, 7) ON CONFLICT ${action}`,
  );
  expect(await run(orders)).toBe('a,1 ,2 ,7 ,7');
  await run('DROP TABLE db.coupons');
});
