/** Plain and materialized views, through a real server. */
import { type _Record, DeleteTableCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';

const HOUR_MS = 3_600_000;
const LATE = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
const VALUE = 'measure_value::bigint';

let clocked: ClockedServer;

const at = (ms: number) => `from_milliseconds(${ms})`;
const refreshedBins = () => clocked.metric('tessera_view_bins_refreshed_total');
const hourly = (table: string) =>
  `SELECT bin(time, 1h) AS hour, host, sum(${VALUE}) AS total, count(*) AS n FROM labs.${table} GROUP BY hour, 2`;

/** Writes three hosts every ten minutes, and seals them. Resolves with the first hour. */
async function history(table: string, hours: number, days = 30): Promise<number> {
  await clocked.createTable(table, { ...retention(1, days), ...LATE });
  const firstMs = (Math.floor((await clocked.now()) / HOUR_MS) - hours - 2) * HOUR_MS;
  const times = Array.from({ length: hours * 6 }, (_, step) => firstMs + step * 600_000);
  await clocked.write(
    table,
    times.flatMap((ms, step) => ['a', 'b', 'c'].map((host) => point(host, ms, step))),
  );
  await clocked.advance('11m');
  return firstMs;
}

async function expectSame(view: string, query: string, order = '1, 2'): Promise<void> {
  const expected = await clocked.rows(`SELECT * FROM (${query}) ORDER BY ${order}`);
  expect(expected.length).toBeGreaterThan(0);
  expect(await clocked.rows(`SELECT * FROM labs.${view} ORDER BY ${order}`)).toEqual(expected);
}

async function storedRows(view: string): Promise<number> {
  const tiles = await clocked.rows(`SHOW TILES FROM labs.${view}`);
  return tiles.reduce((sum, row) => sum + Number(row[10]), 0);
}

beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: 400 });
});

afterAll(() => clocked?.server.dispose());

describe('a materialized view', () => {
  let firstMs: number;

  beforeAll(async () => {
    firstMs = await history('raw', 48);
    await clocked.rows(
      `CREATE MATERIALIZED VIEW labs.hourly COMMENT 'Sums' WITH (retention = 400d) AS ${hourly('raw')}`,
    );
  });

  test('is right at once, and is backfilled in the background', async () => {
    await expectSame('hourly', hourly('raw'));
    await clocked.advance('11m');
    expect(await storedRows('hourly')).toBe(48 * 3);
    await expectSame('hourly', hourly('raw'));
    const state =
      "SELECT stale_bins, progress FROM system.metadata.materialized_views WHERE name = 'hourly'";
    expect(await clocked.rows(state)).toEqual([['0', '1.0']]);
  });

  test('reads no row of the source for stored bins', async () => {
    const plan = await clocked.explain(
      `SELECT * FROM labs.hourly WHERE hour < ${at(firstMs + 40 * HOUR_MS)}`,
    );
    expect(plan).toContain('"labs"."hourly"');
    expect(plan).not.toContain('"labs"."raw"');
  });

  test('shows late rows immediately, and recomputes only their bins', async () => {
    const before = await refreshedBins();
    await clocked.write('raw', [
      point('d', firstMs + HOUR_MS + 1, 5),
      point('a', firstMs + 5 * HOUR_MS, 99, 2),
    ]);
    await expectSame('hourly', hourly('raw'));
    await clocked.advance('11m');
    expect((await refreshedBins()) - before).toBe(2);
    await expectSame('hourly', hourly('raw'));
  });

  test('follows DELETE, UNDELETE and UPDATE, and recomputes only their bins', async () => {
    const hour = `time >= ${at(firstMs + 7 * HOUR_MS)} AND time < ${at(firstMs + 8 * HOUR_MS)}`;
    for (const sql of [
      `DELETE FROM labs.raw WHERE ${VALUE} BETWEEN 42 AND 47`,
      `UNDELETE FROM labs.raw WHERE host = 'b'`,
      `UPDATE labs.raw SET ${VALUE} = 0 WHERE ${hour}`,
      `DELETE FROM labs.raw WHERE ${hour} PERMANENTLY`,
    ]) {
      const before = await refreshedBins();
      await clocked.rows(sql);
      await expectSame('hourly', hourly('raw'));
      await clocked.advance('1s');
      expect((await refreshedBins()) - before, sql).toBe(1);
      await expectSame('hourly', hourly('raw'));
    }
    expect(await clocked.rows('SHOW MUTATIONS FROM labs.hourly')).toEqual([]);
  });

  test('describes itself', async () => {
    expect(await clocked.rows('DESCRIBE labs.hourly')).toEqual([
      ['hour', 'timestamp', 'TIMESTAMP'],
      ['host', 'varchar', 'DIMENSION'],
      ['total', 'bigint', 'MULTI'],
      ['n', 'bigint', 'MULTI'],
    ]);
    expect(await clocked.rows('SHOW MEASURES FROM labs.hourly')).toEqual([]);
    const [[text] = []] = await clocked.rows('SHOW CREATE MATERIALIZED VIEW labs.hourly');
    await clocked.rows(String(text).replace('"hourly"', 'copy'));
    const [[again] = []] = await clocked.rows('SHOW CREATE MATERIALIZED VIEW labs.copy');
    expect(again).toBe(String(text).replace('"hourly"', '"copy"'));
    await clocked.rows('DROP MATERIALIZED VIEW labs.copy');
  });

  test('catches up after it was dropped and restored', async () => {
    await clocked.rows('DROP MATERIALIZED VIEW labs.hourly');
    await clocked.rows("DELETE FROM labs.raw WHERE host = 'c'");
    await clocked.advance('1s');
    await clocked.rows('UNDELETE TABLE labs.hourly');
    await expectSame('hourly', hourly('raw'));
    await clocked.advance('1s');
    await expectSame('hourly', hourly('raw'));
  });

  test('cannot be broken by a write, or by a change of its source', async () => {
    const record = point('a', await clocked.now(), 1);
    await expect(clocked.write('hourly', [record])).rejects.toThrow('is a view');
    const remove = new DeleteTableCommand({ DatabaseName: 'labs', TableName: 'raw' });
    await expect(clocked.server.write.send(remove)).rejects.toThrow('depend on it: labs.hourly');
    for (const [sql, message] of [
      ['ALTER TABLE labs.raw RENAME TO other', 'depend on it'],
      ['ALTER TABLE labs.raw RENAME COLUMN host TO machine', 'depend on it'],
      ['ALTER TABLE labs.hourly DROP COLUMN n', 'defined by its query'],
      ["DELETE FROM labs.hourly WHERE host = 'a'", 'follows its source'],
      ["UNDO IMPORT 'X' FROM labs.hourly", 'is a view'],
      ['INSERT INTO labs.hourly SELECT * FROM labs.hourly', 'needs a table'],
      ['ALTER TABLE labs.hourly ADD COLUMN x double', 'needs a table'],
      ['DROP VIEW labs.hourly', 'is a materialized view, not a view'],
      ['DROP MATERIALIZED VIEW labs.raw', 'is a table'],
      [
        `CREATE OR REPLACE MATERIALIZED VIEW labs.hourly AS ${hourly('raw')} HAVING true`,
        'Drop it first',
      ],
    ] as const) {
      await expect(clocked.rows(sql), sql).rejects.toThrow(message);
    }
  });

  test('ignores a later column that would change the meaning of its query', async () => {
    await clocked.rows(
      `CREATE MATERIALIZED VIEW labs.hosts AS ${hourly('raw').replace('host', 'HOST')}`,
    );
    const Dimensions = [
      { Name: 'host', Value: 'a' },
      { Name: 'HOST', Value: 'z' },
    ];
    await clocked.write('raw', [{ ...point('a', await clocked.now(), 1), Dimensions }]);
    await expectSame('hosts', hourly('raw'));
  });

  test.each([
    ['SELECT host, count(*) AS n FROM labs.raw GROUP BY 1', 'must GROUP BY bin(time, width)'],
    [
      'SELECT bin(time, 1h), count(*) AS n FROM labs.raw GROUP BY 1, host',
      'select all of its grouping keys',
    ],
    [
      'SELECT bin(time, 1h), count(*) FROM labs.raw GROUP BY 1',
      'Column 2 of the view needs a name',
    ],
    ['SELECT bin(time, 1ms), count(*) AS n FROM labs.raw GROUP BY 1', 'from one second'],
    [
      'SELECT bin(time, 1h), count(*) AS n FROM labs.raw WHERE time > ago(1d) GROUP BY 1',
      'cannot call ago()',
    ],
    ['SELECT bin(time, 1h), count(*) AS n FROM labs.raw GROUP BY 1 LIMIT 5', 'ORDER BY or LIMIT'],
    [
      'SELECT bin(time, 1h), lag(count(*)) OVER () AS n FROM labs.raw GROUP BY 1',
      'window functions',
    ],
    [
      'SELECT bin(time, 1h), array_agg(host) AS all_hosts FROM labs.raw GROUP BY 1',
      'of type array',
    ],
    ["SELECT bin(time, 1d, 'Asia/Nowhere') AS t FROM labs.raw GROUP BY 1", 'constant arguments'],
    ['SELECT bin(time, 13month) AS t FROM labs.raw GROUP BY 1', '366 days'],
    ['SELECT bin(time, 1h) AS t, count(*) AS n FROM labs.raw GROUP BY t FILL (0)', 'fill gaps'],
    ['SELECT bin(time, 1h), (SELECT 1) AS n FROM labs.raw GROUP BY 1', 'sub-query'],
    [
      'SELECT bin(time, 1h), host FROM labs.raw GROUP BY bin(time, 1h), ROLLUP(host)',
      'grouping sets',
    ],
    ['SELECT bin(time, 1h) FROM (SELECT * FROM labs.raw) GROUP BY 1', 'one SELECT from one table'],
  ])('is refused for %s', async (query, message) => {
    await expect(clocked.rows(`CREATE MATERIALIZED VIEW labs.wrong AS ${query}`)).rejects.toThrow(
      message,
    );
  });
});

test('a materialized view stores every kind of value unchanged', async () => {
  await history('kinds', 4);
  const query = `SELECT bin(time, 1h) AS time, measure_name, nullif(host, 'a') AS named,
      if(host = 'b', '', host) AS blank, ${VALUE} % 2 AS odd, ${VALUE} > 3 AS large,
      sum(${VALUE} - 2e0) / 0e0 AS ratio, avg(${VALUE}) AS mean, max(time) AS last,
      length(min(host)) AS chars, CAST(count(*) AS integer) AS n, bool_and(${VALUE} > 8) AS every,
      if(min(${VALUE}) > 5, min(host), '') AS text, CAST(NULL AS double) AS nothing
    FROM labs.kinds k WHERE k.host <> 'x' GROUP BY 1, 2, 3, 4, 5, 6 HAVING count(*) > 0`;
  const empty =
    'SELECT bin(time, 1h), host, CAST(NULL AS bigint) AS nothing FROM labs.kinds GROUP BY 1, 2';
  const keys = 'SELECT bin(time, 1h), host FROM labs.kinds GROUP BY 1, 2';
  const views = Object.entries({ all_kinds: query, nulls: empty, keys });
  for (const [name, sql] of views)
    await clocked.rows(`CREATE MATERIALIZED VIEW labs.${name} AS ${sql}`);
  await clocked.advance('11m');
  for (const [name, sql] of views) {
    expect(await storedRows(name)).toBeGreaterThan(0);
    await expectSame(name, sql, name === 'all_kinds' ? '1, 3, 4, 5, 6' : '1, 2');
  }
  const ratios = await clocked.rows('SELECT DISTINCT ratio FROM labs.all_kinds');
  expect(ratios.flat().sort()).toEqual(['-Infinity', 'Infinity', 'NaN']);
});

test('a bin that cannot be stored stays right, and keeps its source rows from expiring', async () => {
  await history('long', 2, 1);
  const query =
    "SELECT bin(time, 1h), rpad('', 3000, 'x') || min(host) AS text FROM labs.long GROUP BY 1";
  await clocked.rows(`CREATE MATERIALIZED VIEW labs.too_long AS ${query}`);
  const expected = await clocked.rows(`${query} ORDER BY 1`);
  await clocked.advance('4d');
  expect(await clocked.metric('tessera_view_refresh_failures_total')).toBeGreaterThan(0);
  expect(clocked.server.log()).toContain('a string of more than 2048 bytes');
  expect(await clocked.rows('SELECT * FROM labs.too_long ORDER BY 1')).toEqual(expected);
  await clocked.rows('DROP MATERIALIZED VIEW labs.too_long');
  for (const by of ['25h', '1s']) await clocked.advance(by);
  expect(await storedRows('long')).toBe(0);
});

test('a materialized view has a retention of its own, for stored and live bins alike', async () => {
  await history('week', 70);
  await clocked.rows(`CREATE MATERIALIZED VIEW labs.recent AS ${hourly('week')}`);
  await clocked.rows(
    'ALTER MATERIALIZED VIEW labs.recent SET PROPERTIES memory_retention = 1h, magnetic_retention = 1d',
  );
  for (const _ of ['live', 'stored']) {
    await expectSame('recent', `SELECT * FROM (${hourly('week')}) WHERE hour >= ago(25h)`);
    await clocked.advance('11m');
  }
});

test('a materialized view outlives its source rows, whose bins can then be changed', async () => {
  await history('short', 10, 1);
  await clocked.rows(`CREATE MATERIALIZED VIEW labs.kept AS ${hourly('short')}`);
  const expected = await clocked.rows(`${hourly('short')} ORDER BY 1, 2`);
  for (const by of ['20h', '3d']) {
    await clocked.advance(by);
    expect(await clocked.rows('SELECT * FROM labs.kept ORDER BY 1, 2')).toEqual(expected);
  }
  expect(await storedRows('short')).toBe(0);
  const [[finalBefore] = []] = await clocked.rows(
    "SELECT final_before FROM system.metadata.materialized_views WHERE name = 'kept'",
  );
  const erase = `DELETE FROM labs.kept WHERE host = 'a' AND time < '${finalBefore}' PERMANENTLY`;
  expect(await clocked.rows(erase)).toEqual([['10']]);
  const others = expected.filter(([, host]) => host !== 'a');
  expect(await clocked.rows('SELECT * FROM labs.kept ORDER BY 1, 2')).toEqual(others);
});

describe('a plain view', () => {
  beforeAll(async () => {
    await clocked.createTable('base');
    await clocked.write('base', [
      point('a', await clocked.now(), 1),
      point('b', await clocked.now(), 2),
    ]);
  });

  test('stands for its query, and keeps its columns', async () => {
    await clocked.rows(
      "CREATE VIEW labs.only_a AS SELECT * FROM labs.base WHERE host = 'a' -- why",
    );
    const extra: _Record = {
      ...point('a', await clocked.now(), 3),
      Dimensions: [
        { Name: 'host', Value: 'a' },
        { Name: 'rack', Value: '1' },
      ],
    };
    await clocked.write('base', [extra]);
    const rows = await clocked.rows('SELECT * FROM labs.only_a v ORDER BY v.measure_value::bigint');
    expect(rows.map((row) => [row.length, row[3]])).toEqual([
      [4, '1'],
      [4, '3'],
    ]);
    const listed = "SELECT table_type FROM information_schema.tables WHERE table_name = 'only_a'";
    expect(await clocked.rows(listed)).toEqual([['VIEW']]);
  });

  test('can be replaced, renamed and dropped', async () => {
    await clocked.rows('CREATE VIEW labs.old AS SELECT 1 AS x');
    await expect(clocked.rows('CREATE VIEW labs.old AS SELECT 2 AS x')).rejects.toThrow(
      'already exists',
    );
    await clocked.rows('CREATE OR REPLACE VIEW labs.old SECURITY DEFINER AS SELECT 2 AS y');
    await clocked.rows('ALTER VIEW labs.old RENAME TO new');
    expect(await clocked.rows('SELECT y FROM labs.new')).toEqual([['2']]);
    for (const _ of [1, 2]) await clocked.rows('DROP VIEW IF EXISTS labs.new');
    await expect(clocked.rows('SELECT * FROM labs.new')).rejects.toThrow('does not exist');
  });

  test('does not get the cached plan of a table that had its name', async () => {
    await clocked.createTable('reused');
    for (const _ of [1, 2])
      expect(await clocked.rows('SELECT count(*) FROM labs.reused')).toEqual([['0']]);
    await clocked.server.write.send(
      new DeleteTableCommand({ DatabaseName: 'labs', TableName: 'reused' }),
    );
    await clocked.rows('CREATE VIEW labs.reused AS SELECT 1 AS x');
    expect(await clocked.rows('SELECT count(*) FROM labs.reused')).toEqual([['1']]);
  });

  test('names itself when its query fails', async () => {
    await clocked.rows('CREATE VIEW labs.first AS SELECT 1 AS x');
    await clocked.rows('CREATE VIEW labs.second AS SELECT x FROM labs.first');
    await expect(
      clocked.rows('CREATE OR REPLACE VIEW labs.first AS TABLE labs.second'),
    ).rejects.toThrow('cannot read itself');
    await clocked.rows('DROP VIEW labs.first');
    await expect(clocked.rows('SELECT * FROM labs.second')).rejects.toThrow(
      'line 1:15: The query of view labs.second failed: Table labs.first does not exist',
    );
    await clocked.rows('ALTER VIEW labs.second RENAME TO first');
    await expect(clocked.rows('SELECT * FROM labs.first')).rejects.toThrow('read one another');
    await expect(clocked.rows('DELETE FROM labs.first WHERE true')).rejects.toThrow('is a view');
  });
});

test('resetting a test server deletes views before their sources', async () => {
  const other = await startClockedServer({ args: ['--in-memory'] });
  try {
    await other.createTable('raw');
    await other.write('raw', [point('a', await other.now(), 1)]);
    await other.rows(`CREATE MATERIALIZED VIEW labs.sums AS ${hourly('raw')}`);
    expect((await fetch(`${other.server.url}/reset`, { method: 'POST' })).status).toBe(200);
    expect(await other.rows('SHOW DATABASES')).toEqual([]);
  } finally {
    await other.server.dispose();
  }
});
