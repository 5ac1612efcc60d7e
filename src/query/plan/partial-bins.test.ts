/** Tests which queries are found to read their first time bin in part. */
import { expect, test } from 'vitest';
import { TEST_NOW, TEST_SCHEMA } from '../../../test/support/sql/test-schema.ts';
import { FastPaths } from '../../base/fast-paths.ts';
import { analyse } from '../analyse/api.ts';
import { parseStatement } from '../parse/api.ts';
import { partialBinOf } from './partial-bins.ts';

/** Returns the minutes from now(), which is a midnight, to the start of the partial bin. */
function minutesOf(sql: string): number | undefined {
  const query = analyse(parseStatement(sql), TEST_SCHEMA);
  if (query.kind !== 'query') throw new Error(`${sql} is no query`);
  const context = { nowNanos: TEST_NOW, fastPaths: new FastPaths([]) };
  const start = partialBinOf(query.relation, query.columns[0]!.column.id, context);
  return start === undefined ? undefined : Number((start - TEST_NOW) / 60_000_000_000n);
}

const grouped = (key: string, condition: string) =>
  `SELECT ${key} AS t, count(*) AS n FROM db.cpu WHERE ${condition} GROUP BY 1`;

test.each<[string, number]>([
  [grouped('bin(time, 1h)', 'time >= ago(80m)'), -120],
  [grouped('bin(time, 1h)', 'time > ago(1h)'), -60],
  [grouped('bin(time, 1h)', 'time BETWEEN ago(10m) AND now()'), -60],
  [grouped("date_trunc('day', time)", 'time >= ago(1h)'), -1440],
  [grouped("bin(time, 1d, 'Europe/Berlin')", 'time >= ago(1d)'), -1500],
  [`WITH a AS (${grouped('bin(time, 1h)', 'time >= ago(10m)')}) SELECT t AS u, n FROM a`, -60],
  [
    `WITH a AS (SELECT time AS at FROM db.cpu WHERE time >= ago(10m))
     SELECT bin(at, 1h), count(*) FROM a GROUP BY bin(at, 1h)`,
    -60,
  ],
])('%s begins within a bin', (sql, minutes) => {
  expect(minutesOf(sql)).toBe(minutes);
});

test.each([
  grouped('bin(time, 1h)', 'time >= ago(2h) AND time < ago(10m)'),
  grouped('bin(time, 1h)', 'time >= bin(ago(80m), 1h)'),
  grouped('bin(time, 1h)', "host = 'a'"),
  grouped('time', 'time >= ago(80m)'),
  `SELECT * FROM (${grouped('bin(time, 1h)', 'time >= ago(130m)')}) WHERE t >= ago(2h)`,
  'SELECT bin(time, 1h), host FROM db.cpu WHERE time >= ago(80m)',
  'SELECT bin(now(), 1h), count(*) FROM db.cpu WHERE time >= ago(80m)',
])('%s has no partial first bin', (sql) => {
  expect(minutesOf(sql)).toBeUndefined();
});
