/**
 * Tests that groupings which are made of smaller groups (query/plan/divided-grouping.ts) have the
 * answers of SQL over all rows. The rows and the statements are random.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { withDatabase } from '../../../../test/differential/database.ts';
import { scaled } from '../../../../test/harness/scale.ts';
import {
  at,
  changed,
  changes,
  expectSameRows,
  FIRST,
  rows,
  write,
} from '../../../../test/support/sql/random-statements.ts';

/** The rows are of 67 minutes from 20:00 on. */
const KEYS = [
  'hour(time)',
  'minute(time)',
  'upper(host)',
  "date_trunc('week', time)",
  'host',
  'bin(time + 25m, 1h)',
  "date_format(time - 7m, '%H:%i')",
  'concat(host, region)',
  "CASE WHEN host = 'a' THEN 'first' ELSE region END",
  'minute(time) / 10',
  'region',
  'CAST(time + 3h AS date)',
  'measure_name',
  "if(hour(time) < 21, host, 'late')",
];
const AGGREGATES = [
  'count(*)',
  'count(d)',
  'sum(d)',
  'avg(d)',
  'min(d)',
  'max(b)',
  'sum(b)',
  'avg(b)',
  'max(time)',
  'max_by(d, time)',
  'min_by(v, time)',
  'max_by(host, time)',
  'max(ts)',
  'count(DISTINCT host)',
  'max(host)',
  'min(region)',
  'count(DISTINCT minute(time))',
  'count_if(d > 1)',
  'sum(d * 2)',
  'count(*) FILTER (WHERE hour(time) = 20)',
  "avg(d) FILTER (WHERE upper(region) = 'EU')",
  'sum(b) FILTER (WHERE d > 0)',
  "bool_or(region = 'us')",
  'approx_distinct(upper(host))',
  "count_if(region = 'eu')",
];
const CONDITIONS = [
  'hour(time) = 20',
  'minute(time) BETWEEN 10 AND 40',
  "upper(host) IN ('A', 'Ä')",
  "regexp_like(host, '([a-c])+')",
  'region = host',
  "coalesce(region, host) <> 'eu'",
  'd > 0',
  `time >= ${at(1000)}`,
  "host = 'a'",
  "(hour(time) = 21 OR host = 'b')",
  'b IS NOT NULL',
  'host = region',
  'hour(time) = 3',
];
/** Each of these makes a value of the row a key, of which a kernel has one. */
const OF_VALUES = [
  ...[
    'upper(v)',
    'o',
    'd > 1',
    'b % 2',
    'floor(d / 2) + 1',
    "concat(host, coalesce(v, '-'))",
    "CASE WHEN d > 3 THEN 'high' WHEN b > 0 THEN 'low' WHEN o THEN host END",
    "if(b = 7, 'x', 'y')",
  ].map((text) => ['keys', text]),
  ...['count(DISTINCT v)', 'count(DISTINCT b)', 'max(v)', 'bool_and(o)', 'sum(DISTINCT b)'].map(
    (text) => ['aggregates', text],
  ),
  ...["regexp_like(v, '^[xg]')", 'length(v) = 1'].map((text) => ['conditions', text]),
];

const statement = fc
  .record({
    keys: fc.uniqueArray(fc.constantFrom(...KEYS), { maxLength: 3 }),
    aggregates: fc.uniqueArray(fc.constantFrom(...AGGREGATES), { minLength: 1, maxLength: 6 }),
    conditions: fc.uniqueArray(fc.constantFrom(...CONDITIONS), { maxLength: 2 }),
    form: fc.constantFrom('', 'ROLLUP', 'CUBE'),
    ofValues: fc.option(fc.constantFrom(...OF_VALUES), { freq: 3 }),
  })
  .map(({ form, ofValues, ...lists }) => {
    const [chosen, text = ''] = ofValues ?? [];
    const listOf = (name: keyof typeof lists) => [
      ...lists[name],
      ...(name === chosen ? [text] : []),
    ];
    const [keys, aggregates, conditions] = [
      listOf('keys'),
      listOf('aggregates'),
      listOf('conditions'),
    ];
    const list = [...keys, ...aggregates].map((item, i) => `${item} AS c${i}`).join(', ');
    const own = keys.join(', ');
    const group = keys.length === 0 ? '' : `GROUP BY ${form === '' ? own : `${form} (${own})`}`;
    const all = ["upper(host) <> 'NONE'", ...conditions].join(' AND ');
    return `SELECT ${list} FROM iot.sensors WHERE ${all} ${group}`;
  });

test('groups made of smaller groups are those of SQL', async () => {
  await fc.assert(
    fc.property(
      fc.record({ first: rows, upserts: changes }),
      fc.array(statement, { minLength: 10, maxLength: 10 }),
      async ({ first, upserts }, statements) => {
        await withDatabase(async (database) => {
          await write(database, [FIRST], 1);
          await write(database, first, 1);
          await write(database, changed(first, upserts), 2);
          for (const sql of statements) await expectSameRows(database, sql);
        });
      },
    ),
    { numRuns: scaled(20) },
  );
});

test('nothing overflows in rows that a condition of SQL leaves out', async () => {
  await withDatabase(async (database) => {
    const row = (host: string, Value: string) => ({
      ...FIRST,
      host,
      cells: [{ Name: 'big', Type: 'BIGINT', Value }],
    });
    await write(database, [row('a', '1'), row('b', '9223372036854775807')], 1);
    const sql = "SELECT region, sum(big * 2) FROM iot.sensors WHERE upper(host) = 'A' GROUP BY 1";
    const answer = await database.query(sql);
    expect(answer).toEqual({ rows: [[FIRST.region, '2']] });
  });
});

test.each([
  ["bin(time, 1h, TIMESTAMP '2000-01-01 00:20:00')", 'true', true],
  ["bin(time, INTERVAL '1' MONTH)", 'true', true],
  ["bin(time, 1h, 'Asia/Kathmandu')", "time > '2000-01-01'", true],
  ["bin(time, 1h, '+00:07')", "time > '2000-01-01'", true],
  // Older offsets are not multiples of a quarter of an hour.
  ["bin(time, 1h, 'Africa/Monrovia')", "time > '1970-01-01'", false],
  ["bin(time, 1h, 'Africa/Monrovia')", 'true', false],
])('%s where %s is made of smaller bins: %s', async (bin, condition, isDivided) => {
  await withDatabase(async (database) => {
    await write(
      database,
      Array.from({ length: 100 }, (_, index) => ({ ...FIRST, second: index * 40 })),
      1,
    );
    const sql = `SELECT ${bin} AS t, count(*) FROM iot.sensors WHERE ${condition} GROUP BY t`;
    expect((await database.explain(sql)).includes('Tile kernel')).toBe(isDivided);
    if (isDivided) expect(await expectSameRows(database, sql)).toHaveProperty('rows');
  });
});
