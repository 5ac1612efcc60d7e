/** TIME(p) and TIMESTAMP(p) in casts, which round half up to p digits, and times as texts. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { lowered, openTestEngine, runLowered } from '../../../test/support/sql/test-run.ts';
import type { Engine } from '../../engine/api.ts';
import { printDate } from '../functions/date-pattern.ts';
import { mysqlPattern } from '../functions/date-pattern-mysql.ts';
import { formatTimestamp } from '../functions/format-time.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

async function text(expression: string): Promise<unknown> {
  const rows = await runLowered(engine, lowered(`SELECT CAST(${expression} AS varchar)`), () => []);
  return rows[0]?.[0];
}

const AT = "TIMESTAMP '2020-05-10 12:34:56.555555555'";
const BEFORE_EPOCH = "TIMESTAMP '1969-12-31 23:59:59.5'";

describe('a cast to a precision', () => {
  test.each([
    [`CAST(${AT} AS TIMESTAMP(0))`, '2020-05-10 12:34:57.000000000'],
    [`CAST(${AT} AS TIMESTAMP(4))`, '2020-05-10 12:34:56.555600000'],
    [`CAST(${AT} AS TIMESTAMP(12))`, '2020-05-10 12:34:56.555555555'],
    [`CAST(CAST(${AT} AS TIMESTAMP(1)) AS TIMESTAMP(6))`, '2020-05-10 12:34:56.600000000'],
    [`CAST(${AT} AS TIME(2))`, '12:34:56.560000000'],
    [`CAST(${BEFORE_EPOCH} AS TIMESTAMP(0))`, '1970-01-01 00:00:00.000000000'],
    ["CAST(TIME '23:59:59.9999' AS TIME(3))", '00:00:00.000000000'],
    ["CAST('12:34:56.499999999999' AS TIME(0))", '12:34:56.000000000'],
    ["CAST('12:34:56.5555555555' AS TIME)", '12:34:56.555555556'],
    ["CAST('2020-12-31 23:59:59.9999999999' AS TIMESTAMP)", '2021-01-01 00:00:00.000000000'],
    ["CAST(DATE '2020-01-01' AS TIMESTAMP(3))", '2020-01-01 00:00:00.000000000'],
    ["TRY_CAST('12:34:56.1111111111111' AS TIME(3))", null],
    ["CAST(ARRAY['10:00:00.55'] AS ARRAY(TIME(1)))[1]", '10:00:00.600000000'],
  ])('%s is %s', async (expression, expected) => {
    expect(await text(expression)).toBe(expected);
  });

  test('rounds nothing but what is cast', async () => {
    const rounded = `CAST(${AT} AS TIMESTAMP(2))`;
    expect(await text(`IF(false, ${rounded}, ${AT})`)).toBe('2020-05-10 12:34:56.555555555');
  });

  test('has twelve digits at most', () => {
    expect(() => lowered('SELECT CAST(now() AS TIMESTAMP(13))')).toThrow(
      'TIMESTAMP precision must be in range [0, 12]: 13',
    );
  });
});

test('times have the same texts whether DuckDB or a function in TypeScript writes them', async () => {
  const times = [0n, 1n, -1n, 999_999_999n, 951_825_661_000_001_000n, 1_709_251_199_999_999_999n];
  const edges = [2n ** 63n - 1n, 2n ** 63n - 2n, 1n - 2n ** 63n];
  const format = "%a %b %d %f %H %I %i %j %m %p %S %s %Y %y %% ''é'' %%i";
  const sql = `SELECT t, CAST(t AS varchar), to_iso8601(t), date_format(t, '${format}')
    FROM (SELECT from_nanoseconds(n) AS t FROM UNNEST(ARRAY[${[...times, ...edges]}]) AS u (n))`;
  const rows = await runLowered(engine, lowered(sql), () => []);
  const pattern = mysqlPattern(format.replaceAll("''", "'"));
  expect(rows).toEqual(
    [...times, ...edges].map((t) => [
      t,
      formatTimestamp(t),
      `${formatTimestamp(t).replace(' ', 'T')}Z`,
      printDate(pattern, t),
    ]),
  );
});
