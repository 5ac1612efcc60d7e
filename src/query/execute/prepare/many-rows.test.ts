/** Tests what kernels do only with more rows than the random tables of other tests have. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { expectReferenceResult } from '../../../../test/differential/compare.ts';
import { Database } from '../../../../test/differential/database.ts';
import { expectSameRows, type Row, write } from '../../../../test/support/sql/random-statements.ts';

const HOSTS = ['a', 'b', 'c', 'd', 'e'];
const EDGES = [-(2 ** 31) - 1, -(2 ** 31), -1, 0, 7, 2 ** 31 - 1, 2 ** 31, 2 ** 32 + 7];

/** All hosts have rows at the same times. `d` differs in each row, and `b` and `v` seldom do. */
const ROWS = Array.from({ length: 20_000 }, (_, at): Row => {
  const cells = [
    { Name: 'd', Type: 'DOUBLE', Value: `${1e6 + ((at * 7919) % 20_011) / 8}` },
    { Name: 'b', Type: 'BIGINT', Value: `${EDGES[(at * at) % 11] ?? 7}` },
    { Name: 'v', Type: 'VARCHAR', Value: at % 97 === 0 ? 'error' : 'idle' },
  ].filter((_, column) => (at + column) % 13 !== 0);
  const second = Math.floor(at / HOSTS.length) / 2;
  return { host: `${HOSTS[at % HOSTS.length]}`, region: undefined, measure: 'm', second, cells };
});

let database: Database;
beforeAll(async () => {
  database = await Database.open();
  await write(database, ROWS.slice(0, 12_000), 1);
  await database.seal('sensors', { cut: false });
  await write(database, ROWS.slice(12_000), 1);
  await database.cacheObjects('sensors');
});
afterAll(() => database.close());

test.each([
  'SELECT v, count(*) FROM iot.sensors GROUP BY v',
  'SELECT b, host, count(*), max(d) FROM iot.sensors GROUP BY b, host',
  "SELECT floor(d / 100), sum(d) FROM iot.sensors WHERE v = 'idle' GROUP BY 1",
  'SELECT host, count(DISTINCT b) FROM iot.sensors GROUP BY host',
  'SELECT host, round(stddev(d), 6), round(corr(d, b), 9) FROM iot.sensors GROUP BY host',
])('a kernel and SQL agree on %s', async (sql) => {
  expect(await expectSameRows(database, sql)).toHaveProperty('rows');
});

test.each(['<', '<=', '=', '<>', '>=', '>'])('integers at the edges of 32 bits, %s', async (is) => {
  const counts = EDGES.map((edge) => `count_if(b ${is} ${edge}), count_if(NOT b ${is} ${edge})`);
  const answer = await expectSameRows(database, `SELECT ${counts} FROM iot.sensors`);
  expect(answer).toHaveProperty('rows');
});

test('a key with a value for nearly each row is left to SQL', async () => {
  const isKernel = async (key: string) => {
    const plan = await database.explain(`SELECT ${key}, count(*) FROM iot.sensors GROUP BY 1`);
    return plan.includes('Tile kernel');
  };
  expect([await isKernel('d'), await isKernel('floor(d / 100)')]).toEqual([false, true]);
});

test.each([
  ['time, host', 7],
  ['time DESC, host', 3],
  ['time DESC, d DESC, host', 1001],
])('ORDER BY %s LIMIT %d sees all rows that share the last time', async (order, limit) => {
  for (const condition of ['true', "v = 'error'", 'b = 7 AND sin(d) > 0']) {
    const rows = `SELECT time, host, d FROM iot.sensors WHERE ${condition} ORDER BY ${order}`;
    await expectReferenceResult(database, `${rows} LIMIT ${limit}`, {
      executors: ['default', 'cold-default'],
      isOrdered: true,
    });
  }
});
