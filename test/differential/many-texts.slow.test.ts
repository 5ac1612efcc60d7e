/**
 * Compares kernels that group, count and join strings by their ordinals with SQL. The generated
 * campaigns have too few rows to be sampled, and too few strings to fill a block of groups.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { inTurns, someOf } from '../harness/scale.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { testSeed } from '../support/test-seed.ts';
import { Database, type Executor } from './database.ts';
import { difference } from './results.ts';

const START_MS = Date.UTC(2024, 5, 1);
const random = seededRandom(testSeed);
let database: Database;

/** Half of the rows have one of a few values, so that any sample has repeats. */
function skewed(): number {
  return random.integer(random.integer(2) === 0 ? 100 : 1_000_000);
}

function recordOf(row: number): object {
  const page = skewed();
  const measures = [
    ['trace', 'VARCHAR', `trace ${row}`],
    ['size', 'BIGINT', random.integer(2 ** 31) - 2 ** 30],
    ['latency', 'DOUBLE', random.integer(1e9) / 7],
    ['visitor', 'VARCHAR', `vïsitor ${skewed()}`],
    [
      'url',
      'VARCHAR',
      `https://example.com/${'section/'.repeat(9)}${page}${page % 3 ? '' : '?a=1'}`,
    ],
  ].filter((_, at) => at === 0 || random.integer(10) > 0);
  return {
    Dimensions: [{ Name: 'service', Value: `service ${row % 3}` }],
    MeasureName: 'request',
    MeasureValueType: 'MULTI',
    MeasureValues: measures.map(([Name, Type, value]) => ({ Name, Type, Value: `${value}` })),
    Time: `${START_MS + row * 100}`,
  };
}

async function write(from: number, until: number, Version = 1): Promise<void> {
  for (let first = from; first < until; first += 100) {
    const Records = Array.from({ length: 100 }, (_, at) => recordOf(first + at));
    await database.write('web', Records, Version);
  }
}

beforeAll(async () => {
  database = await Database.open();
  const { catalog, clock } = database.world;
  clock.set(START_MS + 3 * 3_600_000);
  const retention = { memoryHours: 24, magneticDays: 365 };
  await catalog.own.createTable({ database: 'iot', table: 'web', retention });
});
afterAll(() => database.close());

/** Resolves with whether a kernel has computed the result. */
async function compare(text: string, executor: Executor = 'columns'): Promise<boolean> {
  const sql = text.replaceAll('$', 'iot.web');
  const expected = await database.query(`/*+ NO_FAST_PATHS */ ${sql}`);
  expect(expected).toHaveProperty('rows.0');
  const comparison = { isOrdered: sql.includes('ORDER BY'), approximate: [] };
  await database.warm(sql, executor);
  expect(difference(expected, await database.query(sql, executor), comparison)).toBeUndefined();
  return JSON.stringify(await database.query(`EXPLAIN ANALYZE ${sql}`, executor)).includes(
    'Tile kernel 1:',
  );
}

const QUERIES = [
  "SELECT visitor, count(*), sum(size) FROM $ WHERE visitor <> '' GROUP BY 1 ORDER BY 2, 1 LIMIT 9",
  'SELECT visitor, min(time), max(time) FROM $ GROUP BY 1 ORDER BY 1',
  'SELECT service, visitor, sum(size) FROM $ GROUP BY 1, 2',
  'SELECT visitor, sum(abs(size)), sum(size * 0), sum(size * 5), sum(size * 99999) FROM $ GROUP BY 1',
  'SELECT bin(time, 1h), visitor, min(size) FROM $ GROUP BY 1, 2',
  "SELECT count(*) FROM $ WHERE url_extract_path(url) LIKE '%7' OR url_extract_query(url) IS NULL",
  "SELECT url_extract_path(url), count(*) FROM $ WHERE url_extract_path(url) LIKE '%7' GROUP BY 1",
  'SELECT bin(time, 5m), service, count(DISTINCT visitor), count(DISTINCT url) FROM $ GROUP BY 1, 2',
  'SELECT url_extract_query(url), count(DISTINCT url) FROM $ WHERE size > 0 GROUP BY 1',
  "SELECT visitor, count(*) FROM $ WHERE time < '2024-06-01 00:00:03' GROUP BY 1",
  'SELECT count(DISTINCT visitor) FROM $ WHERE size > 1070000000',
  'SELECT bin(time, 1s), approx_distinct(visitor) FROM $ GROUP BY 1',
  'SELECT approx_distinct(url) FROM $',
  'SELECT bin(time, 4m), approx_percentile(latency, 0.99), approx_percentile(latency, 0) FROM $ GROUP BY 1',
  "SELECT regexp_extract(url, 'n/([0-9])[0-9]', 1), count(*) FROM $ GROUP BY 1",
  "SELECT service, count(*) FROM $ WHERE regexp_like(url, 'section/7.*a=1') OR visitor LIKE '%r 12%' GROUP BY 1",
  "SELECT count(*), sum(size) FROM $ WHERE trace IN ('trace 7', 'trace 59999', 'trace')",
  "SELECT count(*), sum(size) FROM $ WHERE trace = 'trace 59999' OR visitor = 'vïsitor 7'",
  "SELECT count(*), sum(size) FROM $ WHERE visitor = 'vïsitor 7' AND url <> 'none'",
  'SELECT service, count(*) FROM $ WHERE visitor IN (SELECT visitor FROM $ WHERE size > 1e9) GROUP BY 1',
  "SELECT count(*) FROM $ WHERE url IN (SELECT regexp_extract(url, '[^?]*') FROM $ WHERE size < -1e9)",
  "SELECT count(*) FROM $ WHERE service IN (SELECT service FROM $ WHERE trace = 'trace 4')",
];

const nextQueries = inTurns(QUERIES, 4);

/** Each state finds the ordinals that the earlier ones have cached. */
describe.each([
  ['in hot tiles', () => write(0, 60_000)],
  ['after their dictionaries have grown', () => write(59_000, 62_000, 2)],
  ['in cached columns', () => database.seal('web', { cut: true })],
  ['in both stores', () => write(107_000, 108_000)],
])('strings %s', (_, change) => {
  beforeAll(change);

  test.each(nextQueries())('%s', async (sql) => {
    expect(await compare(sql)).toBe(true);
  });

  test.each([
    'SELECT trace, count(*) FROM $ GROUP BY 1 ORDER BY 2, 1 LIMIT 3',
    'SELECT count(DISTINCT trace) FROM $',
    'SELECT count(*) FROM $ WHERE trace IN (SELECT trace FROM $ WHERE size > 0)',
  ])('unique strings are left to SQL: %s', async (sql) => {
    expect(await compare(sql)).toBe(false);
  });

  const [FINISHED, MERGED] = ['aggregate of some groups', 'partial aggregate on ordinals'];
  test.each(
    someOf(
      [
        [
          'SELECT visitor, count(*), sum(size), max(latency) FROM $ GROUP BY 1 ORDER BY 2 DESC, 1 OFFSET 2 LIMIT 150',
          FINISHED,
        ],
        [
          'SELECT service, url, min(size) FROM $ GROUP BY 1, 2 ORDER BY 3 NULLS FIRST, 2, 1 LIMIT 20',
          FINISHED,
        ],
        [
          'SELECT visitor, min(time), sum(size) FROM $ GROUP BY 1 HAVING count(*) > 1 AND sum(size) < 0',
          FINISHED,
        ],
        ['SELECT visitor, count(*) FROM $ GROUP BY 1', FINISHED],
        [
          'SELECT bin(time, 1s), count(DISTINCT visitor), count(DISTINCT url) FROM $ GROUP BY 1',
          FINISHED,
        ],
        [
          'SELECT service, count(DISTINCT visitor), count(DISTINCT url) FROM $ GROUP BY 1',
          FINISHED,
        ],
        [
          'SELECT size % 3, count(DISTINCT visitor), count(DISTINCT url) FROM $ GROUP BY 1',
          FINISHED,
        ],
        [
          'SELECT service, count(DISTINCT visitor), count(visitor), max(size) FROM $ GROUP BY 1',
          MERGED,
        ],
        ['SELECT count(DISTINCT visitor), count(*) FROM $', MERGED],
        [
          'SELECT count(DISTINCT url) FROM $ WHERE visitor IN (SELECT visitor FROM $ WHERE size > 0)',
          MERGED,
        ],
      ],
      4,
    ),
  )('threads share %s', async (sql, operator) => {
    expect(await compare(sql)).toBe(true);
    const plan = await database.query(`EXPLAIN ${sql.replaceAll('$', 'iot.web')}`, 'columns');
    expect(JSON.stringify(plan)).toContain(operator);
  });

  test('the newest row of each string is that of the reference', async () => {
    await compare('SELECT visitor, max_by(url, time) FROM $ GROUP BY 1 ORDER BY 1');
  });

  test('SQL takes over when the groups exceed the memory', async () => {
    expect(await compare(QUERIES[0]!, 'large')).toBe(false);
  });
});
