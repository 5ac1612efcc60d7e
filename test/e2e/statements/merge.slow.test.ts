/** What MERGE does with each kind of table, and what it refuses. */

import { PrepareQueryCommand, QueryCommand } from '@aws-sdk/client-timestream-query';
import { beforeAll, describe, expect, test } from 'vitest';
import { trinoCall } from '../../support/clients/trino-call.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const server = sharedTessera();
const run = async (sql: string) => (await rowsOf(server.query, sql)).join(' ');
const at = (hour: number) => `TIMESTAMP '2025-03-01 ${String(hour).padStart(2, '0')}:00:00'`;

beforeAll(() => run('CREATE SCHEMA m'));

let tables = 0;
async function tableOf(definition: string, rows?: string): Promise<string> {
  const table = `m.t${++tables}`;
  await run(`CREATE TABLE ${table} ${definition}`);
  if (rows !== undefined) await run(`INSERT INTO ${table} VALUES ${rows}`);
  return table;
}

const ROOMS = '(time timestamp, room varchar, kwh double, n bigint)';
const rooms = () =>
  tableOf(ROOMS, `(${at(1)}, 'a', 1, 10), (${at(1)}, 'b', 2, 20), (${at(2)}, 'a', 3, 30)`);
const ROOMS_BEFORE = '1,a,1.0,10 1,b,2.0,20 2,a,3.0,30';
const shown = (table: string) => run(`SELECT hour(time), room, kwh, n FROM ${table} ORDER BY 1, 2`);
const ON_KEY = 'ON t.time = s.time AND t.room = s.room';
const into = (table: string, rows: string, on = ON_KEY) =>
  `MERGE INTO ${table} t USING (VALUES ${rows}) s (time, room, kwh) ${on}`;
const UPDATE = 'WHEN MATCHED THEN UPDATE SET kwh = s.kwh';
const INSERT = 'WHEN NOT MATCHED THEN INSERT (time, room, kwh) VALUES (s.time, s.room, s.kwh)';

describe('clauses', () => {
  test('the first one that applies decides, and each affected row counts', async () => {
    const table = await rooms();
    const rows = `(${at(1)}, 'a', 0), (${at(1)}, 'b', 5), (${at(2)}, 'a', 1), (${at(3)}, 'a', 7),
      (${at(4)}, 'a', 0), (${at(5)}, 'a', NULL)`;
    const sql = `${into(table, rows)}
      WHEN NOT MATCHED AND kwh > 0 THEN INSERT VALUES (time, room, kwh, 10 / kwh)
      WHEN MATCHED AND s.kwh = 0 THEN DELETE
      WHEN MATCHED AND s.kwh > t.kwh THEN UPDATE SET kwh = t.kwh + s.kwh, n = n + 10 / s.kwh
      WHEN MATCHED AND s.kwh <> 1 THEN UPDATE SET n = -1
      WHEN NOT MATCHED AND kwh = 0 THEN INSERT (room, time, n) VALUES ('zero', time, 0)`;
    expect(await run(`EXPLAIN ${sql}`)).toBe('4');
    expect(await shown(table)).toBe(ROOMS_BEFORE);
    expect(await run(sql)).toBe('4');
    expect(await shown(table)).toBe('1,b,7.0,22 2,a,3.0,30 3,a,7.0,1 4,zero,,0');
  });

  test('a row counts even if it keeps its values, and NULL removes a value', async () => {
    const table = await rooms();
    const sql = `${into(table, `(${at(1)}, 'a', 1), (${at(1)}, 'b', NULL)`)} ${UPDATE}`;
    const answer = await trinoCall(server, sql);
    expect(answer).toMatchObject({ updateType: 'MERGE', updateCount: 2, warnings: [] });
    expect(await shown(table)).toBe('1,a,1.0,10 1,b,,20 2,a,3.0,30');
  });

  test.each([
    ['WHEN MATCHED THEN DELETE', '1', '1,b,2.0,20 2,a,3.0,30'],
    ['WHEN MATCHED AND s.kwh < 0 THEN DELETE', '0', ROOMS_BEFORE],
    [UPDATE, '1', '1,a,8.0,10 1,b,2.0,20 2,a,3.0,30'],
    [INSERT, '1', `${ROOMS_BEFORE} 3,c,9.0,`],
  ])('%s works alone', async (clause, count, after) => {
    const table = await rooms();
    expect(await run(`${into(table, `(${at(1)}, 'a', 8), (${at(3)}, 'c', 9)`)} ${clause}`)).toBe(
      count,
    );
    expect(await shown(table)).toBe(after);
  });

  test('the source may be the table itself, and expressions may have sub-queries', async () => {
    const table = await rooms();
    const count =
      await run(`MERGE INTO ${table} USING (SELECT time + 1h AS time, room FROM ${table}) s
      ON ${table}.time = s.time AND ${table}.room = s.room
      WHEN MATCHED THEN UPDATE SET n = (SELECT sum(n) FROM ${table} o WHERE o.room = s.room)
      WHEN NOT MATCHED AND room IN (SELECT 'b') THEN INSERT (time, room, n) VALUES (time, room, 0)`);
    expect(count).toBe('2');
    expect(await shown(table)).toBe('1,a,1.0,10 1,b,2.0,20 2,a,3.0,40 2,b,,0');
  });

  test('a time with a zone is stored as its instant, and a date as its midnight', async () => {
    const table = await rooms();
    await run(`${into(table, `(${at(7)} AT TIME ZONE 'Asia/Tokyo', 'a', 1)`)} ${INSERT}`);
    await run(`${into(table, `(DATE '2025-03-01', 'a', 1)`)} ${INSERT}`);
    expect(await shown(table)).toBe(`0,a,1.0, ${ROOMS_BEFORE} 7,a,1.0,`);
  });
});

describe('keys', () => {
  test('dbt sets the key columns too, and names a measure_name that its source lacks', async () => {
    const table = await rooms();
    await run(`CREATE VIEW ${table}_new AS
      SELECT * FROM (VALUES (${at(1)}, 'a', 5.5), (${at(3)}, 'a', 6.5)) v (time, room, kwh)`);
    const names = ['room', 'measure_name', 'time', 'kwh'];
    const count = await run(`merge into tessera.${table} as D using tessera.${table}_new as S
      on (S.time = D.time) and (S.room = D.room)
      when matched then update set ${names.map((name) => `"${name}" = S."${name}"`)}
      when not matched then insert (${names}) values (${names.map((name) => `S."${name}"`)})`);
    expect(count).toBe('2');
    expect(await shown(table)).toBe('1,a,5.5,10 1,b,2.0,20 2,a,3.0,30 3,a,6.5,');
  });

  test.each([
    ['(id integer PRIMARY KEY, v varchar)', '', 't.id = s.id', 's.id'],
    [
      '(day timestamp, id bigint, v varchar, PRIMARY KEY (day, id))',
      `${at(1)}, `,
      `(t.day, t.id) = (${at(1)}, s.id)`,
      `${at(1)}, s.id`,
    ],
  ])('a declared key: %s', async (definition, time, on, key) => {
    const table = await tableOf(definition, [1, 2, 3].map((id) => `(${time}${id}, 'old')`).join());
    const count = await run(`MERGE INTO ${table} t
      USING (VALUES (1, 'new'), (2, NULL), (4, 'added')) s (id, v) ON ${on}
      WHEN MATCHED AND s.v IS NULL THEN DELETE
      WHEN MATCHED THEN UPDATE SET id = s.id, v = s.v
      WHEN NOT MATCHED THEN INSERT VALUES (${key}, s.v)`);
    expect(count).toBe('3');
    expect(await run(`SELECT id, v FROM ${table} ORDER BY 1`)).toBe('1,new 3,old 4,added');
  });

  test('a table with nothing but a time is keyed by that', async () => {
    const table = await tableOf('(day timestamp, total double)', `(${at(1)}, 1), (${at(2)}, 2)`);
    await run(`MERGE INTO ${table} t USING (VALUES (${at(1)}, 0), (${at(2)}, 5), (${at(3)}, 6)) s (d, v)
      ON t.day = d WHEN MATCHED AND v = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET total = v
      WHEN NOT MATCHED THEN INSERT VALUES (d, v)`);
    expect(await run(`SELECT hour(day), total FROM ${table} ORDER BY 1`)).toBe('2,5.0 3,6.0');
  });

  test('without measure_name in ON, a source row matches the rows of all names', async () => {
    const table = await tableOf(ROOMS);
    await run(`INSERT INTO ${table} (time, room, measure_name, kwh)
      VALUES (${at(1)}, 'a', 'x', 1), (${at(1)}, 'a', 'y', 2), (${at(1)}, 'a', 'z', 3)`);
    const merge = into(table, `(${at(1)}, 'a', 9)`);
    expect(await run(`${merge} WHEN MATCHED AND t.kwh = 2 THEN DELETE ${UPDATE}`)).toBe('3');
    expect(await run(`SELECT measure_name, kwh FROM ${table} ORDER BY 1`)).toBe('x,9.0 z,9.0');
  });

  test('a dimension that is NULL matches by IS NOT DISTINCT FROM, and not by =', async () => {
    const table = await tableOf(
      '(time timestamp, room varchar, floor varchar, kwh double)',
      `(${at(1)}, 'a', NULL, 1), (${at(2)}, 'a', NULL, 1), (${at(2)}, 'a', 'top', 1)`,
    );
    const rows = `(${at(1)}, 'a', 2), (${at(2)}, 'a', 0)`;
    const merge = (floor: string) =>
      run(
        `${into(table, rows)} AND ${floor} WHEN MATCHED AND s.kwh = 0 THEN DELETE ${UPDATE} ${INSERT}`,
      );
    await expect(merge('t.floor = NULL')).rejects.toThrow(/key a stored row has.*floor = NULL/);
    expect(await merge('t.floor IS NOT DISTINCT FROM NULL')).toBe('2');
    expect(await run(`SELECT floor, kwh FROM ${table} ORDER BY time`)).toBe(',2.0 top,1.0');
  });

  test('rows without any dimension are added, but cannot be changed', async () => {
    const table = await rooms();
    const rows = `(${at(1)}, CAST(NULL AS varchar), 1)`;
    expect(await run(`${into(table, `${rows}, ${rows}`)} ${UPDATE} ${INSERT}`)).toBe('2');
    const on = 'ON t.time = s.time AND t.room IS NOT DISTINCT FROM s.room';
    await expect(run(`${into(table, rows, on)} ${UPDATE}`)).rejects.toThrow('it has no key');
    expect(await run(`SELECT count(*) FROM ${table}`)).toBe('5');
  });
});

describe('refusals', () => {
  const ONE = `(${at(1)}, 'a', 5)`;
  const NEW = `(${at(9)}, 'a', 5)`;

  test.each([
    [
      `${ONE}, ${ONE}, ${NEW}`,
      `${ON_KEY} ${UPDATE} ${INSERT}`,
      /more than one source row.*room = a/,
    ],
    [`${ONE}, ${ONE}`, `${ON_KEY} WHEN MATCHED THEN DELETE`, /more than one source row/],
    [`${NEW}, ${NEW}`, `${ON_KEY} ${INSERT}`, /two rows with the same key/],
    [ONE, `${ON_KEY} AND t.time > ${at(1)} ${UPDATE} ${INSERT}`, /Move further conditions/],
    [
      NEW,
      `${ON_KEY} WHEN NOT MATCHED THEN INSERT VALUES (${at(1)}, 'b', 0, 0)`,
      /a stored row has/,
    ],
    [ONE, `${ON_KEY} WHEN MATCHED THEN UPDATE SET room = 'c'`, /cannot change the key/],
    [ONE, `${ON_KEY} WHEN MATCHED THEN UPDATE SET time = s.time + 9h`, /cannot change the key/],
    [ONE, `${ON_KEY} WHEN MATCHED THEN UPDATE SET measure_name = 'x'`, /cannot change the key/],
    [
      ONE,
      `ON t.room = s.room AND t.time > s.time ${UPDATE}`,
      /\(room, time\).*lacks time.*PRIMARY KEY/,
    ],
    [ONE, `${ON_KEY} WHEN MATCHED THEN UPDATE SET kwh = s.room`, /Cannot set column 'kwh'/],
    [ONE, `${ON_KEY} WHEN MATCHED THEN UPDATE SET kw = 1`, /'kw' cannot be resolved/],
    [ONE, `${ON_KEY} WHEN MATCHED THEN UPDATE SET n = 1, n = 2`, /Multiple assignments/],
    [ONE, `${ON_KEY} WHEN MATCHED THEN UPDATE SET n = count(*)`, /cannot contain aggregations/],
    [ONE, `${ON_KEY} WHEN MATCHED THEN UPDATE SET kwh = 9007199254740993`, /would lose digits/],
    [NEW, `${ON_KEY} WHEN NOT MATCHED THEN INSERT (time, n) VALUES (s.time, t.n)`, /'t.n'/],
    [NEW, `${ON_KEY} WHEN NOT MATCHED THEN INSERT (room) VALUES (s.room)`, /needs a value/],
    [ONE, `${ON_KEY} WHEN NOT MATCHED BY SOURCE THEN DELETE`, /NOT EXISTS/],
    [ONE, `${ON_KEY} ${`${UPDATE} `.repeat(101)}`, /more than 100 WHEN/],
    [`${ONE}, (NULL, 'a', 1)`, `${ON_KEY} WHEN MATCHED THEN DELETE ${INSERT}`, /time is NULL/],
  ])('case %#', async (rows, rest, message) => {
    const table = await rooms();
    await expect(run(into(table, rows, rest))).rejects.toThrow(message);
    expect(await shown(table)).toBe(ROOMS_BEFORE);
  });

  test.each([
    [`${ROOMS} WITH (append_only = true)`, undefined],
    ['(id bigint, kwh double)', undefined],
    ['(time timestamp, kwh double)', `(${at(1)}, 1), (${at(1)}, 2)`],
  ])('a table without a key: %s', async (definition, rows) => {
    const table = await tableOf(definition, rows);
    const sql = `${into(table, ONE, 'ON t.kwh = s.kwh')} ${UPDATE}`;
    await expect(run(sql)).rejects.toThrow('MERGE needs a table with a PRIMARY KEY');
  });

  test('a view, and a transaction', async () => {
    const table = await rooms();
    await run(`CREATE VIEW ${table}_view AS SELECT * FROM ${table}`);
    await expect(run(`${into(`${table}_view`, ONE)} ${UPDATE}`)).rejects.toThrow('is a view');
    const headers = { 'x-trino-transaction-id': 'open' };
    const { error } = await trinoCall(server, `${into(table, ONE)} ${UPDATE}`, headers);
    expect(error?.errorName).toBe('AUTOCOMMIT_WRITE_CONFLICT');
  });
});

describe('as a statement', () => {
  const ALL = `WHEN MATCHED AND s.kwh = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET n = n + 1 ${INSERT}`;
  const ROWS = `(${at(1)}, 'a', 0), (${at(1)}, 'b', 1), (${at(3)}, 'a', 1)`;
  const AFTER = '1,b,2.0,21 2,a,3.0,30 3,a,1.0,';

  test('a retry with the same token has no further effect', async () => {
    const table = await rooms();
    const input = {
      QueryString: `${into(table, ROWS)} ${ALL}`,
      ClientToken: table.padEnd(32, '0'),
    };
    for (const _ of [1, 2]) {
      const { Rows } = await server.query.send(new QueryCommand(input));
      expect(Rows).toEqual([{ Data: [{ ScalarValue: '3' }] }]);
    }
    expect(await shown(table)).toBe(AFTER);
  });

  test('its id undoes what it has stored, and restores what it has deleted', async () => {
    const table = await rooms();
    const [, id] = (await run(`${into(table, ROWS)} ${ALL} RETURNING mutation_id`)).split(',');
    expect(await run(`UNDO IMPORT '${id}' FROM ${table}`)).toBe('2,1');
    expect(await run(`UNDELETE FROM ${table} MUTATION '${id}'`)).toBe('1');
    expect(await shown(table)).toBe(ROOMS_BEFORE);
  });

  test('concurrent increments are not lost', async () => {
    const table = await rooms();
    const sql = `${into(table, `(${at(1)}, 'b', 1), (${at(1)}, 'a', 0)`)} ${ALL}`.replace(
      INSERT,
      '',
    );
    const outcomes = await Promise.allSettled([1, 2, 3, 4].map(() => run(sql)));
    const counts = outcomes.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
    expect(counts.filter((count) => count === '2')).toHaveLength(1);
    expect(await shown(table)).toBe(`1,b,2.0,${20 + counts.length} 2,a,3.0,30`);
  });

  test('PrepareQuery returns its columns and parameters', async () => {
    const table = await rooms();
    const QueryString = `${into(table, ROWS)} WHEN MATCHED AND t.kwh > @least THEN DELETE`;
    const { Columns, Parameters } = await server.query.send(
      new PrepareQueryCommand({ QueryString, ValidateOnly: true }),
    );
    expect(Columns?.map(({ Name }) => Name)).toEqual(['rows']);
    expect(Parameters).toEqual([{ Name: 'least', Type: { ScalarType: 'DOUBLE' } }]);
    expect(await shown(table)).toBe(ROOMS_BEFORE);
  });

  test('it takes more rows than a page has', async () => {
    const table = await tableOf('(id bigint PRIMARY KEY, v bigint)');
    const numbers = (from: number) => `(SELECT ${from} + a * 200 + b AS id
      FROM UNNEST(sequence(0, 299)) x (a), UNNEST(sequence(0, 199)) y (b))`;
    await run(`INSERT INTO ${table} SELECT id, 0 FROM ${numbers(0)}`);
    const count = await run(`MERGE INTO ${table} t USING ${numbers(20_000)} s ON t.id = s.id
      WHEN MATCHED AND s.id % 4 = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET v = 1
      WHEN NOT MATCHED THEN INSERT VALUES (s.id, 2)`);
    expect(count).toBe('60000');
    expect(await run(`SELECT v, count(*) FROM ${table} GROUP BY 1 ORDER BY 1`)).toBe(
      '0,20000 1,30000 2,20000',
    );
  });
});
