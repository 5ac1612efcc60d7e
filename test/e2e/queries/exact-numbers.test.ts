/** Exact numbers are not rounded to doubles unless a statement asks for it. */
import { beforeAll, describe, expect, test } from 'vitest';
import { trinoCall } from '../../support/clients/trino-call.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const T1 = "TIMESTAMP '2025-01-01 00:00:00'";
const T2 = "TIMESTAMP '2025-01-02 00:00:00'";

const server = sharedTessera();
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
  await rows(`CREATE TABLE ${name} ${definition}`);
  return name;
}

beforeAll(() => rows('CREATE DATABASE plant'));

describe('an exact number that a double cannot hold', () => {
  const BIG = '9007199254740993';
  const LOSES = /would lose digits.*CAST\(… AS double\)/;
  const WITH_BIGINT = '(time timestamp, host varchar, v double, n bigint)';

  test.each([
    `VALUES (${T1}, 'a', ${BIG})`,
    `VALUES (${T1}, 'a', 0.5), (${T2}, 'a', -${BIG})`,
    `VALUES (${T1}, 'a', -12345678901234567.89)`,
    `VALUES (${T1}, 'a', DECIMAL '0.12345678901234567891')`,
    `SELECT ${T1}, 'a', 0.5 UNION ALL SELECT ${T2}, 'a', ${BIG}`,
    `WITH w AS (SELECT ${T1}, 'a', coalesce(12345678901234567.89, 0)) SELECT * FROM w`,
    `SELECT ${T1}, 'a', n + 1 FROM UNNEST(ARRAY[9007199254740992]) AS u (n)`,
  ])('is not inserted by %s', async (source) => {
    const table = await newTable('(time timestamp, host varchar, v decimal(38, 20))');
    expect((await errorOf(`INSERT INTO ${table} ${source}`)).message).toMatch(LOSES);
    expect(await count(table)).toBe('0');
  });

  test.each([
    '0.30000000000000004',
    '0.10000000000000001',
    '1234567890123456800',
    `${BIG}e0`,
    `DOUBLE '${BIG}'`,
    `CAST(${BIG} AS double)`,
    '3.14159265358979323846',
    '2 * 3.14159265358979323846',
    '9007199254740991 + 1',
  ])('is not seen in %s', async (value) => {
    const table = await newTable();
    await rows(`INSERT INTO ${table} VALUES (${T1}, 'a', ${value})`);
    expect(await single(`SELECT v FROM ${table}`)).toBe(await single(`SELECT 1e0 * (${value})`));
  });

  test('is not rounded by UPDATE or SET DATA TYPE without a cast', async () => {
    const table = await newTable(WITH_BIGINT);
    await rows(`INSERT INTO ${table} VALUES (${T1}, 'a', 1, ${BIG}), (${T2}, 'a', 2, 3)`);
    const retype = `ALTER TABLE ${table} ALTER COLUMN n SET DATA TYPE double`;
    const update = (value: string) => `UPDATE ${table} SET v = ${value} WHERE host = 'a'`;
    for (const sql of [update('n'), update(`${BIG}.5`), retype]) {
      const { name, message } = await errorOf(sql);
      expect([name, message]).toEqual(['ValidationException', expect.stringMatching(LOSES)]);
      expect(message).not.toContain('ts_converted');
    }
    const all = `SELECT v, n FROM ${table} ORDER BY time`;
    expect(await rows(all)).toEqual([
      ['1.0', BIG],
      ['2.0', '3'],
    ]);
    await rows(update('n - 1'));
    await rows(`${retype} USING CAST(n AS double)`);
    const rounded = '9.007199254740992E15';
    expect(await rows(all)).toEqual([
      [rounded, rounded],
      ['2.0', '3.0'],
    ]);
  });

  test.each([BIG, `'${BIG}'`, `${BIG}.2`, `${BIG} + 0`])('%s is no decimal', async (value) => {
    expect((await errorOf(`SELECT CAST(${value} AS decimal(38, 0))`)).message).toMatch(LOSES);
    expect(await rows(`SELECT TRY_CAST(${value} AS decimal(38, 0))`)).toEqual([[null]]);
  });

  test('is a decimal if only digits beyond the scale are lost', async () => {
    const pi = '3.14159265358979323846';
    const casts = [pi, `'${pi}'`, "BIGINT '3'", 'CAST(NULL AS varchar)'].map(
      (value) => `CAST(${value} AS decimal(9, 2))`,
    );
    expect(await rows(`SELECT ${casts.join(', ')}`)).toEqual([['3.14', '3.14', '3.0', null]]);
  });
});

test('Trino clients are warned of column types that are not enforced', async () => {
  const warnings = async (sql: string) => {
    const answer = await trinoCall(server, sql, {});
    expect(answer.error).toBeUndefined();
    return answer.warnings.length;
  };
  expect(await warnings('CREATE TABLE plant.warned (time timestamp, host varchar(3))')).toBe(1);
  expect(await warnings('CREATE TABLE plant.unwarned (time timestamp(9), host varchar)')).toBe(0);
  expect(await warnings('ALTER TABLE plant.warned ADD COLUMN price decimal')).toBe(1);
  expect(await warnings('ALTER TABLE plant.warned ADD COLUMN n bigint')).toBe(0);
  expect(await warnings('ALTER TABLE plant.warned ALTER COLUMN n SET DATA TYPE numeric')).toBe(1);
});
