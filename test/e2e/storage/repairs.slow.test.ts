/** Changing the type of a measure and the value of a dimension, through a real server. */
import { rm } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  type ClockedServer,
  createDatabase,
  point,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';
import { makeDataDir } from '../../support/servers/tessera.ts';

let dataDir: string;
let clocked: ClockedServer;

const start = () => startClockedServer({ tileRows: 100, dataDir, args: ['--resident-tiles', '2'] });
const flat = async (sql: string) =>
  (await clocked.rows(sql)).map((row) => row.map(String).join(' '));

/** Hosts a, b and c have a row every hour, with n from 1 to 100. Most of them are sealed. */
async function fill(table: string, properties = ''): Promise<void> {
  await clocked.rows(`CREATE TABLE labs.${table} (host varchar, rack varchar, time timestamp,
    n bigint COMMENT 'A number', other double) WITH (memory_retention = 1h ${properties})`);
  const rows = (from: number, until: number) => `INSERT INTO labs.${table} (host, time, n, other)
    SELECT host, bin(now(), 1h) - (101 - n) * 1h, n, 0.5
    FROM UNNEST(ARRAY['a', 'b', 'c']) AS h(host) CROSS JOIN UNNEST(sequence(${from}, ${until})) AS s(n)`;
  await clocked.rows(rows(1, 90));
  await clocked.rows(`DELETE FROM labs.${table} WHERE n < 0`);
  await clocked.rows(rows(91, 100));
}

beforeAll(async () => {
  dataDir = await makeDataDir();
  clocked = await start();
  await createDatabase(clocked.server);
});

afterAll(async () => {
  await clocked?.server.kill();
  await rm(dataDir, { recursive: true, force: true });
});

describe('SET DATA TYPE', () => {
  test('converts hot, sealed, offloaded and deleted rows, and survives a crash', async () => {
    await fill('typed');
    await clocked.advance('11m');
    await clocked.rows('ALTER TABLE labs.typed RENAME COLUMN n TO number');
    await clocked.rows("DELETE FROM labs.typed WHERE host = 'a' AND number <= 10");
    await clocked.rows("INSERT INTO labs.typed (host, time, number) VALUES ('d', now(), 1000)");
    const totals =
      'SELECT typeof(min(number)), count(number), sum(number), sum(other) FROM labs.typed';
    expect(await flat(totals)).toEqual(['bigint 291 16095 145.0']);
    expect(await flat('ALTER TABLE labs.typed ALTER COLUMN number SET DATA TYPE double')).toEqual([
      'true',
    ]);
    expect(await flat(totals)).toEqual(['double 291 16095.0 145.0']);
    await clocked.server.kill();
    clocked = await start();
    await clocked.advance('12m');
    await clocked.rows('UNDELETE FROM labs.typed WHERE true');
    expect(await flat(totals)).toEqual(['double 301 16150.0 150.0']);
    expect(await flat('DESCRIBE labs.typed')).toContain('number double MULTI A number');
  });

  test('makes writes follow the new type, also under a former name', async () => {
    const write = async (Type: 'BIGINT' | 'DOUBLE') => {
      const { Dimensions, Time } = point('e', await clocked.now(), 0);
      const MeasureValues = [{ Name: 'n', Value: '7', Type }];
      await clocked.write('typed', [
        { Dimensions, Time, MeasureName: 'typed', MeasureValueType: 'MULTI', MeasureValues },
      ]);
    };
    await expect(write('BIGINT')).rejects.toThrow('rejected');
    await write('DOUBLE');
    expect(await flat("SELECT number FROM labs.typed WHERE host = 'e'")).toEqual(['7.0']);
  });

  test('changes nothing if a value cannot be converted, unless USING says how', async () => {
    await fill('texts');
    await clocked.rows(
      "ALTER TABLE labs.texts ALTER n TYPE varchar USING if(n = 50, 'n/a', CAST(n AS varchar))",
    );
    await expect(clocked.rows('ALTER TABLE labs.texts ALTER n TYPE bigint')).rejects.toThrow('n/a');
    expect(await flat("SELECT count(*) FROM labs.texts WHERE n = 'n/a'")).toEqual(['3']);
    await clocked.rows('ALTER TABLE labs.texts ALTER n TYPE bigint USING TRY_CAST(n AS bigint)');
    await clocked.rows('ALTER TABLE labs.texts ALTER n TYPE bigint');
    expect(await flat('SELECT count(*), count(n), sum(n) FROM labs.texts')).toEqual([
      '300 297 15000',
    ]);
  });

  test('converts one measure of single-measure records, unless a view reads it', async () => {
    await clocked.createTable('single');
    const nowMs = await clocked.now();
    await clocked.write('single', [
      point('a', nowMs, 1),
      { ...point('a', nowMs, 2), MeasureName: 'kept' },
    ]);
    await clocked.rows(`CREATE MATERIALIZED VIEW labs.single_sums AS
      SELECT bin(time, 1h), sum(measure_value::bigint) AS total FROM labs.single
      WHERE measure_name = 'kept' GROUP BY 1`);
    await expect(
      clocked.rows('ALTER TABLE labs.single ALTER COLUMN kept SET DATA TYPE double'),
    ).rejects.toThrow('depend on it: labs.single_sums');
    await clocked.rows('ALTER TABLE labs.single ALTER COLUMN load SET DATA TYPE double');
    await clocked.write('single', [{ ...point('b', nowMs, 3), MeasureValueType: 'DOUBLE' }]);
    await expect(clocked.write('single', [point('c', nowMs, 4)])).rejects.toThrow('rejected');
    const rows =
      'SELECT measure_name, measure_value::bigint, measure_value::double FROM labs.single ORDER BY 1, 3';
    expect(await flat(rows)).toEqual(['kept 2 null', 'load null 1.0', 'load null 3.0']);
    expect(await flat('SELECT total FROM labs.single_sums')).toEqual(['2']);
  });

  test('succeeds beside writers that never pause, and loses none of their writes', async () => {
    await fill('raced');
    const nowMs = await clocked.now();
    let [acknowledged, isAltered] = [0, false];
    const writers = ['a', 'b', 'c'].map(async (writer) => {
      for (let at = 0; !isAltered; at++) {
        const { Dimensions, Time } = point(`w${writer}${at}`, nowMs, 0);
        const MeasureValues = [{ Name: 'n', Value: '1', Type: 'BIGINT' as const }];
        const record = {
          Dimensions,
          Time,
          MeasureName: 'raced',
          MeasureValueType: 'MULTI' as const,
          MeasureValues,
        };
        await clocked.write('raced', [record]).then(
          () => acknowledged++,
          (error: Error) => expect(error.name).toMatch(/^(RejectedRecords|Throttling)Exception$/),
        );
      }
    });
    await expect.poll(() => acknowledged).toBeGreaterThan(10);
    await clocked.rows('ALTER TABLE labs.raced ALTER n TYPE double').finally(() => {
      isAltered = true;
    });
    await Promise.all(writers);
    const counts = "SELECT count(*), count(n) FROM labs.raced WHERE host LIKE 'w%'";
    expect(await flat(counts)).toEqual([`${acknowledged} ${acknowledged}`]);
  });

  test.each([
    ['labs.texts ALTER host TYPE bigint', 'Only measures can change their type'],
    ['labs.texts ALTER nothing TYPE bigint', "Column 'nothing' does not exist"],
    ['labs.texts ALTER n TYPE array(bigint)', 'cannot have the type'],
    ['labs.texts ALTER n TYPE double USING host', "types don't match"],
    ["labs.texts ALTER n TYPE varchar USING rpad('', 600000, 'é')", 'invalid row'],
    ['labs.single ALTER measure_value::bigint TYPE double', 'shared by many measure names'],
    ['labs.single_sums ALTER total TYPE double', 'is a view'],
  ])('refuses %s', async (rest, message) => {
    await expect(clocked.rows(`ALTER TABLE ${rest}`)).rejects.toThrow(message);
  });

  test('refuses a column that a materialized view reads', async () => {
    await clocked.rows(
      'CREATE MATERIALIZED VIEW labs.sums AS SELECT bin(time, 1d), sum(n) AS n FROM labs.texts GROUP BY 1',
    );
    await expect(clocked.rows('ALTER TABLE labs.texts ALTER n TYPE double')).rejects.toThrow(
      'depend on it: labs.sums',
    );
  });
});

describe('UPDATE of a dimension', () => {
  const byHost = (table: string) =>
    flat(
      `SELECT host, rack, count(*), sum(n), max_by(n, time) FROM labs.${table} GROUP BY 1, 2 ORDER BY 1, 2`,
    );

  test('moves the selected rows, and views and the newest values follow', async () => {
    await fill('moved');
    await clocked.rows(
      'CREATE MATERIALIZED VIEW labs.by_host AS SELECT bin(time, 1d), host, sum(n) AS n FROM labs.moved GROUP BY 1, 2',
    );
    await clocked.advance('11m');
    const newest = 'SELECT host, max_by(n, time) FROM labs.moved GROUP BY 1 ORDER BY 1';
    for (const _ of [1, 2]) expect(await flat(newest)).toEqual(['a 100', 'b 100', 'c 100']);
    await clocked.rows("DELETE FROM labs.moved WHERE host = 'c' AND n = 1");
    expect(
      await flat(
        "UPDATE labs.moved SET host = 'z', rack = upper(host) WHERE host <> 'b' AND n > 50",
      ),
    ).toEqual(['100']);
    const expected = [
      'a null 50 1275 50',
      'b null 100 5050 100',
      'c null 49 1274 50',
      'z A 50 3775 100',
      'z C 50 3775 100',
    ];
    expect(await byHost('moved')).toEqual(expected);
    expect(await flat(newest)).toEqual(['a 50', 'b 100', 'c 50', 'z 100']);
    await clocked.advance('11m');
    expect(await byHost('moved')).toEqual(expected);
    expect(await flat("SELECT count(*) FROM labs.moved WHERE rack = 'C'")).toEqual(['50']);
    expect(await flat('SELECT host, sum(n) FROM labs.by_host GROUP BY 1 ORDER BY 1')).toEqual([
      'a 1275',
      'b 5050',
      'c 1274',
      'z 7550',
    ]);
    expect(await flat('SHOW MEASURES FROM labs.moved')).toEqual([expect.stringContaining('rack')]);
  });

  test('joins series whose times differ, swaps others, and removes a dimension', async () => {
    await clocked.rows("UPDATE labs.moved SET host = lower(rack), rack = NULL WHERE host = 'z'");
    await clocked.rows(
      "UPDATE labs.moved SET host = if(host = 'b', 'c', 'b') WHERE host IN ('b', 'c')",
    );
    expect(await byHost('moved')).toEqual([
      'a null 100 5050 100',
      'b null 99 5049 100',
      'c null 100 5050 100',
    ]);
  });

  test('changes nothing if two rows would have the same key', async () => {
    await fill('clash', ", partition_key = 'host'");
    await clocked.rows(
      "INSERT INTO labs.clash (host, time, n) SELECT 'hot', time, 0 FROM labs.clash WHERE host = 'a' AND n = 3",
    );
    const before = await byHost('clash');
    for (const change of [
      "host = 'hot' WHERE host = 'a'",
      "host = 'b' WHERE host = 'a' AND n = 7",
      "host = 'x' WHERE host IN ('a', 'b')",
    ]) {
      await expect(clocked.rows(`UPDATE labs.clash SET ${change}`), change).rejects.toThrow(
        'two rows the same',
      );
    }
    expect(await byHost('clash')).toEqual(before);
  });

  test.each([
    ["labs.clash SET host = NULL, rack = 'r'", "The partition key 'host' is required"],
    ['labs.moved SET host = NULL', 'At least one dimension'],
    ["labs.moved SET rack = ''", 'cannot be empty'],
    ["labs.moved SET rack = rpad('', 12288, 'x')", 'at most 12288 bytes'],
    ['labs.moved SET rack = CAST(n AS varchar)', 'only on dimensions'],
    ['labs.moved SET rack = CAST(random() AS varchar)', 'only on dimensions'],
    ["labs.moved SET rack = 'r', n = 1", 'either measures or dimensions'],
    ["labs.moved SET measure_name = 'm'", 'INSERT … SELECT'],
  ])('refuses %s', async (rest, message) => {
    await expect(clocked.rows(`UPDATE ${rest} WHERE host = 'a'`)).rejects.toThrow(message);
  });
});
