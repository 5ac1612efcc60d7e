/**
 * Compares scans of files and of cached columns with SQL, on an object with several row groups,
 * pages and thousands of short series. The objects of the generated campaigns have one page.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { OBJECT_ROW_GROUP_ROWS } from '../../src/magnetic/api.ts';
import { inTurns } from '../harness/scale.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { testSeed } from '../support/test-seed.ts';
import { Database, type Executor } from './database.ts';
import { difference } from './results.ts';

const METERS = 7000;
const READINGS = 20;
const DAY_MS = 86_400_000;
const END_MS = Date.UTC(2024, 5, 1);
/** The times span more nanoseconds than a double holds exactly. */
const STEP_MS = 7 * DAY_MS;
const random = seededRandom(testSeed);
let database: Database;

function recordOf(meter: number, reading: number): object {
  const measures = [
    ['n', 'BIGINT', meter * 100 + Math.floor(reading)],
    ['x', 'DOUBLE', random.integer(1e9) / 1024],
    ['level', 'BIGINT', random.integer(7) - 3],
    ['ok', 'BOOLEAN', random.integer(3) === 0],
    ['state', 'VARCHAR', `state ${random.integer(5) + (meter >> 10)}`],
    // Only the first row group has this column.
    ...(meter < 500 ? [['rare', 'DOUBLE', reading]] : []),
  ].filter((_, at) => at === 0 || random.integer(5) > 0);
  const zone = meter % 5 === 0 ? [] : [{ Name: 'zone', Value: `zone ${meter % 13}` }];
  return {
    Dimensions: [{ Name: 'meter', Value: `m${10_000 + meter}` }, ...zone],
    MeasureName: meter % 3 === 0 ? 'gas' : 'power',
    MeasureValueType: 'MULTI',
    MeasureValues: measures.map(([Name, Type, value]) => ({ Name, Type, Value: `${value}` })),
    Time: `${END_MS - reading * STEP_MS - ((meter * 37) % METERS) * 1000}`,
  };
}

beforeAll(async () => {
  database = await Database.open();
  const { catalog, clock } = database.world;
  clock.set(END_MS);
  await catalog.own.createTable({
    database: 'iot',
    table: 'meters',
    retention: { memoryHours: 200 * 24, magneticDays: 365 },
    partitionKey: { kind: 'dimension', name: 'meter' },
  });
  for (let meter = 0; meter < METERS; meter += 5) {
    const Records = Array.from({ length: 5 * READINGS }, (_, at) =>
      recordOf(meter + (at % 5), READINGS - Math.floor(at / 5)),
    );
    await database.write('meters', Records, 1);
  }
  await database.seal('meters', { cut: true });
});
afterAll(() => database.close());

function storedObjects() {
  const { catalog } = database.world;
  const { id } = catalog.own.table({ database: 'iot', table: 'meters' });
  return catalog.state.tiles.resident(id).flatMap(({ objects }) => objects);
}

/** Resolves with the report of the attempt that has produced the result. */
async function compare(text: string, executor: Executor = 'files'): Promise<string> {
  const sql = text.replace('$', 'iot.meters');
  const scan = '/*+ NO_FAST_PATHS(series_index, last_value_cache) */';
  const expected = await database.query(`/*+ NO_FAST_PATHS */ ${sql}`);
  expect(expected).toHaveProperty('rows.0');
  await database.warm(`${scan} ${sql}`, executor);
  const actual = await database.query(`${scan} ${sql}`, executor);
  expect(difference(expected, actual, { isOrdered: false, approximate: [] })).toBeUndefined();
  return JSON.stringify(await database.query(`${scan} EXPLAIN ANALYZE ${sql}`, executor));
}

const QUERIES = [
  'SELECT count(*), count(zone), sum(x), min(n), max(x), count(rare), count_if(ok) FROM $',
  'SELECT bin(time, 1d), count(*), sum(level) FROM $ GROUP BY 1',
  'SELECT bin(time, 10s), count(*) FROM $ GROUP BY 1',
  'SELECT zone, state, bin(time, 30d), ok, level, sum(x) FROM $ GROUP BY 1, 2, 3, 4, 5',
  'SELECT meter, sum(n) FROM $ WHERE time > ago(71d) AND time <= ago(7d) - 1h GROUP BY 1',
  'SELECT measure_name, count(DISTINCT meter), count(DISTINCT zone) FROM $ WHERE ok GROUP BY 1',
  'SELECT level, count(DISTINCT state) FROM $ GROUP BY 1',
  'SELECT zone, max_by(state, time), min_by(meter, time), max_by(ok, time), min_by(x, time), max(time) FROM $ GROUP BY 1',
  "SELECT count(*), sum(x) FROM $ WHERE zone <> 'zone 3' OR state LIKE '%7' OR NOT time < ago(20d)",
  "SELECT sum(CASE WHEN measure_name = 'gas' THEN n WHEN zone IS NULL THEN level END) FROM $",
  "SELECT state, approx_distinct(state) FROM $ WHERE zone IN ('zone 1', 'zone 2') GROUP BY 1",
  'SELECT count(*), max(rare) FROM $ WHERE n >= 699920 OR NOT n > 1',
  'SELECT count(*), max(x) FROM $ WHERE n < 0',
  'SELECT sum(if(ok, -7, 1)), count(CASE WHEN x > 1e5 THEN 1 WHEN NOT ok THEN 2 END) FROM $',
  'SELECT max((x + 1) * x / 3 - rare), sum(n * -40000) FROM $ WHERE NOT x - 5 <= 1e4 AND level <> 0',
];

const SEARCHES = [
  'SELECT * FROM $ ORDER BY x DESC, time LIMIT 30',
  'SELECT meter, rare, state FROM $ WHERE ok ORDER BY rare NULLS LAST, n LIMIT 700',
  "SELECT * FROM $ WHERE state LIKE '%e 1%' AND zone IS NOT NULL ORDER BY time DESC LIMIT 5",
  'SELECT time, ok, level FROM $ WHERE n IN (101, 650007, 99) ORDER BY time LIMIT 9',
  "SELECT n, zone FROM $ WHERE state IN ('state 10', 'none') AND time < ago(30d) ORDER BY n LIMIT 3",
];

test('SQL takes over when a search finds too many ties', async () => {
  const sql = 'SELECT * FROM $ ORDER BY rare NULLS FIRST, n LIMIT 3';
  const plan = await database.query(`EXPLAIN ${sql.replace('$', 'iot.meters')}`, 'files');
  expect(JSON.stringify(plan)).toContain('fragments for the query workers');
  expect(await compare(sql)).not.toContain('fragments for the query workers');
});

test('SQL takes over when a scan finds that its keys are nearly unique', async () => {
  const sql = 'SELECT max(c), count(*) FROM (SELECT n, count(*) AS c FROM $ GROUP BY 1)';
  const plan = await database.query(`EXPLAIN ${sql.replace('$', 'iot.meters')}`, 'files');
  expect(JSON.stringify(plan)).toContain('file_kernels');
  expect(await compare(sql)).not.toContain('Tile kernel 1:');
});

/** Replaces a row of some meters, with and without a zone, and adds one between two others. */
async function writeLateRows(): Promise<void> {
  const Records = [5, 6, 3001, 6999].flatMap((meter) => [recordOf(meter, 1), recordOf(meter, 3.5)]);
  await database.write('meters', Records, 3);
}

/** These have too many series to be extracted. Three of four replace a stored row. */
async function writeManyLateRows(): Promise<void> {
  for (let first = 0; first < METERS; first += 100) {
    const Records = Array.from({ length: 100 }, (_, at) =>
      recordOf(first + at, [1, READINGS, 2.5, 7][at % 4]!),
    );
    await database.write('meters', Records, 2);
  }
}

const STATES = {
  'as sealed': () => undefined,
  'with late rows in all series': writeManyLateRows,
  'with a deletion list': () => database.execute('DELETE FROM iot.meters WHERE n % 997 = 5'),
  'with late rows': writeLateRows,
};

const [nextQueries, nextSearches] = [inTurns(QUERIES, 4), inTurns(SEARCHES, 2)];

describe.each(Object.entries(STATES))('an object %s', (state, enter) => {
  const needsCache = enter === writeManyLateRows;
  beforeAll(async () => {
    await enter();
    const [object] = storedObjects();
    expect(object?.rows).toBeGreaterThan(OBJECT_ROW_GROUP_ROWS);
    expect(object?.base !== undefined).toBe(state !== 'as sealed' && !needsCache);
  });

  test.each(nextQueries())('%s', async (sql) => {
    if (!needsCache) expect(await compare(sql)).toMatch(/Tile kernel 1:.*file_kernels/);
    expect(await compare(sql, 'columns')).toMatch(/Tile kernel 1:.*column_cache/);
  });

  test.each(nextSearches())('%s', async (sql) => {
    const [ofFiles, ofColumns] = [await compare(sql), await compare(sql, 'columns')];
    if (state === 'with late rows') return;
    // The newest or oldest rows of long series use the object cache, which these executors lack.
    if (needsCache && sql.includes('ORDER BY time')) return;
    if (!needsCache) expect(ofFiles).toContain('file_kernels');
    expect(ofColumns).toMatch(/top_rows.*column_cache/);
  });
});
