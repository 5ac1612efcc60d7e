import { expect, test } from 'vitest';
import { parseStatement } from '../../src/query/parse/api.ts';
import { NoPast, queryAsOf } from './as-of.ts';

const TIMES: Record<string, string> = { readings: 'time', Zähler: 'Zeit' };
const READINGS = '(SELECT * FROM "plant"."readings" WHERE "time" <= T)';

async function rewritten(sql: string): Promise<string> {
  const text = (await queryAsOf(sql, async ({ table }) => TIMES[table]))(7);
  parseStatement(text);
  return text.replaceAll('from_milliseconds(7)', 'T');
}

test.each([
  ['SELECT NOW( ), current_timestamp(3), localtimestamp', 'SELECT T, T, T'],
  ['SELECT current_date, localtime', 'SELECT CAST(T AS date), CAST(T AS time)'],
  ['SELECT ago(1h + 5m), ago(now()-ago(1d))', 'SELECT (T - (1h + 5m)), (T - (T-(T - (1d))))'],
  [`SELECT '😀 now()', now, -- ago(1h)\n now()`, `SELECT '😀 now()', now, -- ago(1h)\n T`],
  [`SELECT '😀', now()`, `SELECT '😀', T`],
])('the clock is replaced in %s', async (sql, expected) => {
  expect(await rewritten(sql)).toBe(expected);
});

test.each([
  ['SELECT * FROM plant.readings', `SELECT * FROM ${READINGS} AS "readings"`],
  [
    'SELECT * FROM plant.readings r JOIN plant.limits USING (id)',
    `SELECT * FROM ${READINGS} r JOIN plant.limits USING (id)`,
  ],
  [
    'SELECT * FROM plant."Zähler" AS z',
    'SELECT * FROM (SELECT * FROM "plant"."Zähler" WHERE "Zeit" <= T) AS z',
  ],
  [
    'WITH readings AS (TABLE plant.readings) SELECT * FROM readings',
    `WITH readings AS (${READINGS}) SELECT * FROM readings`,
  ],
  [
    'SELECT plant.readings.*, plant.readings.id FROM plant.readings',
    `SELECT readings.*, readings.id FROM ${READINGS} AS "readings"`,
  ],
  [
    'SELECT id FROM plant.limits WHERE id NOT IN (SELECT id FROM plant.readings r)',
    `SELECT id FROM plant.limits WHERE id NOT IN (SELECT id FROM ${READINGS} r)`,
  ],
])('tables with a time column lose their later rows in %s', async (sql, expected) => {
  expect(await rewritten(sql)).toBe(expected);
});

test('promql() gets the time, unless it has its own', async () => {
  expect(await rewritten(`SELECT * FROM promql(plant.readings, 'up)')`)).toBe(
    `SELECT * FROM promql(plant.readings, 'up)', T)`,
  );
  expect(await rewritten(`SELECT * FROM promql(plant.readings, 'up', ago(1h), now(), 1m)`)).toBe(
    `SELECT * FROM promql(plant.readings, 'up', (T - (1h)), T, 1m)`,
  );
});

test.each([
  'SELECT * FROM series_counts(plant.readings)',
  'SELECT * FROM system.metadata.metrics',
  'SELECT * FROM information_schema.tables',
  'DROP TABLE plant.readings',
])('%s has no past result', async (sql) => {
  await expect(rewritten(sql)).rejects.toThrow(NoPast);
});
