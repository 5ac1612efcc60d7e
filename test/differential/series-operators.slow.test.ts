/**
 * Compares windows, joins on time, joins below a grouping and interpolation with the reference
 * mode. Unlike the table of the generated queries, some of these have equal times and integer keys.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { FastPath } from '../../src/base/fast-paths.ts';
import { Random } from '../fuzz/random.ts';
import { scaled, someOf } from '../harness/scale.ts';
import { testSeed } from '../support/test-seed.ts';
import { expectReferenceResult } from './compare.ts';
import { Database, EXECUTORS } from './database.ts';
import { datasetOf } from './dataset.ts';
import { loadLayouts, someLayouts } from './layouts.ts';

let database: Database;
const dataset = datasetOf(0);
const random = new Random(testSeed);
const layouts = someLayouts(random);
const pick = <T>(...choices: readonly T[]): T => choices[random.below(choices.length)]!;
const span = (share: number) => `${Math.round(dataset.spanMs * share)}ms`;
const at = (spans: number) => `from_milliseconds(${dataset.startMs + dataset.spanMs * spans})`;

beforeAll(async () => {
  database = await Database.open();
  await loadLayouts(database, dataset, layouts);
  // Each time is in several series, and each of the objects has later rows than the one before.
  const retention = { memoryHours: 720, magneticDays: 365 };
  await database.world.catalog.own.createTable({ database: 'iot', table: 'ties', retention });
  for (let part = 0; part < 5; part++) {
    const records = Array.from({ length: 120 }, (_, row) => ({
      Dimensions: [
        { Name: 'host', Value: part === 0 && row % 3 === 0 ? 'silent' : `h${row % 3}` },
        { Name: 'core', Value: `${row % 4}` },
      ],
      Time: `${dataset.endMs - 100_000 + 1000 * (10 * part + Math.floor(row / 12))}`,
      MeasureName: 'm',
      MeasureValueType: 'MULTI',
      MeasureValues: [{ Name: row % 7 ? 'n' : 'other', Value: `${row * part}`, Type: 'BIGINT' }],
    }));
    for (const from of [0, 60]) await database.write('ties', records.slice(from, from + 60));
    if (part < 4) await database.seal('ties', { cut: true });
  }
});
afterAll(() => database.close());

/** `$` is a table in some layout. */
async function expectSame(
  text: string,
  path: FastPath | undefined,
  mayFail = false,
): Promise<void> {
  const sql = text.replaceAll('$', () => `iot.${pick(...layouts)}`);
  await expectReferenceResult(database, sql, {
    executors: [pick(...EXECUTORS), pick('default', 'workers')],
    mayFail,
    // The last bits of these functions depend on the order of the rows, or on the library.
    approximate: Array(8).fill(/stddev|var|skew|kurt|sqrt|exp|unixtime/.test(sql)),
  });
  if (path) expect(await database.explain(text.replaceAll('$', 'iot.hot')), sql).toContain(path);
}

function frame(): string {
  const unit = pick('ROWS', 'RANGE');
  const offset = () => (unit === 'ROWS' ? pick(0, 1, 3, 2000) : span(pick(0, 0.01, 0.3)));
  const bounds = () => [`${offset()} PRECEDING`, 'CURRENT ROW', `${offset()} FOLLOWING`];
  const start = random.below(4);
  const end = pick(...bounds().slice(Math.max(0, start - 1)), 'UNBOUNDED FOLLOWING');
  return `${unit} BETWEEN ${['UNBOUNDED PRECEDING', ...bounds()][start]} AND ${end}`;
}

const anyColumn = () => pick('d', 'n', 's', 'b', 'ts', 'big', 'odd', 'time', 'region', 'd * e');
const nulls = () => pick('', ' IGNORE NULLS');
const CONDITIONS = ['d > 0', `time > ${at(1.5)}`, "s <> 'idle'", 'region IS NULL'];
const where = () => pick('', ` WHERE ${pick(...CONDITIONS)}`);

function windowCall(partition: string): string {
  const over = `OVER (${partition} ORDER BY time ${pick('ASC', 'DESC')}`;
  return pick(
    `${pick('row_number', 'rank', 'dense_rank')}() ${over})`,
    `${pick('lag', 'lead')}(${anyColumn()}, ${pick(1, 2, 900)})${nulls()} ${over})`,
    `${pick('lag', 'lead')}(${pick('d, 0', 'd, 1, e', 'n, 2, -1', 's, 1, host')}) ${over})`,
    `${pick('first_value', 'last_value')}(${anyColumn()})${nulls()} ${over} ${frame()})`,
    `${pick('min', 'max')}(${pick('d', 'big', 'odd', 'time')}) ${over} ${frame()})`,
    `${pick('sum', 'avg')}(${pick('d', 'n', 'odd', 'if(b, n)')}) ${over} ${pick('', frame())})`,
    `count(${pick('*', anyColumn())}) ${over} ${frame()})`,
    `${pick('count_if(b)', 'count(*) FILTER (WHERE n > 3)', "sum(n) FILTER (WHERE s = 'idle')")} ${over} ${frame()})`,
    `${pick('stddev', 'stddev_pop', 'variance', 'var_pop')}(${pick('d', 'n', 'odd')}) ${over} ${frame()})`,
    `${pick('skewness', 'kurtosis')}(${pick('d', 'n', 'odd')}) ${over} ${frame()})`,
  );
}

describe('windows', () => {
  test('have the same value in every row', async () => {
    for (let round = 0; round < scaled(200); round++) {
      const keys = pick('', 'PARTITION BY region', 'PARTITION BY host, region, measure_name');
      const calls = [1, 2, 3].map(() => windowCall(keys));
      await expectSame(`SELECT time, host, ${calls} FROM $${where()}`, 'series_windows');
    }
  });

  test.each(
    someOf(
      [
        'SELECT host, max(p - d), max_by(s, time), count(DISTINCT s) FROM w GROUP BY host',
        `SELECT bin(time, ${span(0.5)}), s, b, sum(p) FROM w WHERE time > ${at(1)} GROUP BY 1, 2, 3`,
        'SELECT upper(host), hour(time), avg(p) FROM w WHERE length(s) > 2 AND p > 0 GROUP BY 1, 2',
        'SELECT count(*), min(time) FROM w WHERE p > 1e9',
        'SELECT DISTINCT p FROM w ORDER BY 1 LIMIT 5',
        'SELECT host, create_time_series(time, p) FROM w GROUP BY 1',
        'SELECT time, sum(if(p > d, 1, 0)) OVER (PARTITION BY host ORDER BY time) FROM w WHERE b',
        'SELECT time, max(p) OVER (PARTITION BY region ORDER BY time) FROM w',
        'SELECT time, p - avg(p) OVER (PARTITION BY host) FROM w',
        'SELECT a.time, b.p FROM w a JOIN w b ON a.time = b.time',
        'SELECT l.time, w.p FROM $ l ASOF JOIN w ON l.host = w.host AND l.time > w.time',
      ],
      5,
    ),
  )('feed %s', async (query) => {
    const lagged = 'SELECT *, lag(d) OVER (PARTITION BY host ORDER BY time) AS p FROM $';
    await expectSame(`WITH w AS (${lagged}) ${query}`, 'series_windows');
  });

  test.each(
    someOf(
      [
        'sum(greatest(d - p, 0)), max(least(n, m)), min(greatest(ts, t))',
        'sum(sqrt(power(d - p, 2) + pow(n - m, 2)))',
        'sum(asin(sqrt(power(sin(radians(d - p) / 2), 2))) * cos(pi() * degrees(p))), avg(atan2(d, p))',
        'avg(exp(d / 100) + ln(abs(p) + 1) + log2(abs(d) + 1) + log10(abs(d) + 1) + cbrt(p) + atan(p))',
        "sum(time - t), max(time - t), sum(date_diff('millisecond', time, t)), min(ts + (time - t))",
        'avg(to_unixtime(time) - to_unixtime(t)), sum(to_milliseconds(t - time) % 7), max(to_nanoseconds(t) / 3)',
        `count_if(time - t > ${span(0.002)}), count_if(ts BETWEEN t AND time), count_if(t + 1s <> time)`,
        'count_if(s <> z), count_if(NOT (s = z)), count_if(s IS DISTINCT FROM z), count_if(n IS NOT DISTINCT FROM m)',
        'count_if(b <> f), count_if(coalesce(d > p, f, true)), sum(CAST(d > p AS bigint)), count_if((d > p) IS NULL)',
        'skewness(d - p), kurtosis(n)',
      ],
      4,
    ),
  )('are aggregated without SQL: %s', async (aggregates) => {
    const lags = Object.entries({ p: 'd', m: 'n', t: 'time', z: 's', f: 'b' }).map(
      ([name, column]) => `lag(${column}) OVER (PARTITION BY host ORDER BY time) AS ${name}`,
    );
    const sql = `SELECT host, ${aggregates} FROM (SELECT *, ${lags} FROM $) GROUP BY host`;
    await expectSame(sql, undefined);
    expect(await database.explain(sql.replace('$', 'iot.hot'))).toContain(
      'aggregate of partitions',
    );
  });

  test.each([
    `SELECT host, session, count(*), min(time) FROM (SELECT *, sum(is_first) OVER w AS session FROM (
       SELECT *, if(time - lag(time) OVER w < ${span(0.01)}, 0, 1) AS is_first FROM $ #) #) GROUP BY 1, 2`,
    `SELECT host, count(*) FROM (SELECT *, avg(d) OVER (PARTITION BY host) AS mean,
       stddev(d) OVER (PARTITION BY host) AS deviation FROM $) WHERE abs(d - mean) > deviation GROUP BY 1`,
    `SELECT s, sum(seconds) FROM (SELECT s, date_diff('second', time, lead(time) OVER w) AS seconds
       FROM $ #) GROUP BY 1`,
  ])('stay in order until they are aggregated: %s', async (query) => {
    const sql = query.replaceAll('#', 'WINDOW w AS (PARTITION BY host ORDER BY time)');
    await expectSame(sql, undefined);
    expect(await database.explain(sql.replace('$', 'iot.hot'))).toContain(
      'aggregate of partitions',
    );
  });

  test('fail for the greatest of a NaN, as SQL does', () =>
    expectSame(
      'SELECT sum(greatest(p, 0)) FROM (SELECT lag(odd) OVER (ORDER BY time) AS p FROM $)',
      'series_windows',
      true,
    ));

  test('fail if a sum overflows, but not if only a total on the way does', async () => {
    const sum = (rows: number) => `sum(big) OVER (ORDER BY time ROWS ${rows} PRECEDING)`;
    await expectSame(`SELECT time, ${sum(0)} FROM $`, 'series_windows');
    await expectSame(`SELECT time, ${sum(9)} FROM $`, 'series_windows', true);
  });

  test.each(['ASC', 'DESC'])('treat equal times as peers, %s', async (direction) => {
    const over = `OVER (PARTITION BY host ORDER BY time ${direction}`;
    const calls = `rank() ${over}), dense_rank() ${over}), sum(n) ${over}), max(n) ${over} RANGE 2s PRECEDING)`;
    await expectSame(`SELECT time, host, core, ${calls} FROM iot.ties`, 'series_windows');
  });
});

test.each([
  "SELECT host, sum(date_diff('second', ts, time)), max(time - ts), max(greatest(time, ts)) FROM $ GROUP BY 1",
  'SELECT to_milliseconds(time) / 600000, n % 3, skewness(d), kurtosis(odd) FROM $ GROUP BY 1, 2',
  'SELECT host, to_unixtime(max(time)), CAST(count(*) / 2 AS double) FROM $ WHERE ts < time GROUP BY 1',
])('kernels compute with times: %s', (sql) => expectSame(sql, 'kernels'));

describe('ASOF joins', () => {
  test('find the same rows', async () => {
    for (let round = 0; round < scaled(120); round++) {
      const keys = pick([], ['region'], ['host', 'measure_name']).map(
        (key) => `l.${key} = r.${key}`,
      );
      const on = [...keys, `l.time ${pick('<', '<=', '>', '>=')} r.time`].join(' AND ');
      const join = `$ l ASOF ${pick('', 'LEFT')} JOIN (SELECT *, d + 1 AS x FROM $${where()}) r ON ${on}`;
      const kept = pick(
        '',
        'WHERE r.b',
        'WHERE l.b',
        `WHERE l.time BETWEEN ${at(1.2)} AND ${at(1.4)}`,
      );
      const query = pick(
        `SELECT l.time, l.s, r.time, r.s, r.b, r.big, r.host, x FROM ${join} ${kept}`,
        `SELECT l.host, r.s, count(*), sum(l.d - x), max(r.time) FROM ${join} ${kept} GROUP BY 1, 2`,
      );
      await expectSame(query, 'series_joins');
    }
  });

  test.each(['<', '<=', '>', '>='])(
    'by %s find the same times among equal ones',
    async (operator) => {
      const from = `iot.ties l ASOF LEFT JOIN iot.ties r ON l.host = r.host AND l.time ${operator} r.time`;
      for (const seconds of [100, 80, 71, 60]) {
        const time = `from_milliseconds(${dataset.endMs - 1000 * seconds})`;
        const sql = `SELECT l.host, l.core, r.time FROM ${from} WHERE l.time = ${time}`;
        await expectReferenceResult(database, sql, { executors: EXECUTORS });
      }
    },
  );

  test('leave a constant of the right side NULL where nothing matches', async () => {
    const right = '(SELECT time, 1 AS one, coalesce(d, 0) AS x FROM $)';
    await expectSame(
      `SELECT l.time, one, x FROM $ l ASOF LEFT JOIN ${right} r ON l.time > r.time`,
      undefined,
    );
  });

  test('decode earlier objects only until every key has a row', async () => {
    const bytesOf = async (right: string): Promise<number> => {
      const sql = `SELECT count(*), max(r.time) FROM iot.ties l ASOF JOIN (SELECT * FROM iot.ties WHERE ${right}) r
        ON l.core = r.core AND l.time > r.time WHERE l.time >= from_milliseconds(${dataset.endMs - 60_000})`;
      await expectReferenceResult(database, sql, { executors: EXECUTORS });
      const plan = await database.query(
        `/*+ NO_FAST_PATHS(object_cache) */ EXPLAIN ANALYZE ${sql}`,
      );
      return Number(/scan 2: [^"]* rows, (\d+) bytes/.exec(JSON.stringify(plan))![1]);
    };
    // Only in the oldest object are all values 0.
    expect((await bytesOf('n = 0')) / (await bytesOf('n > 0'))).toBeCloseTo(5 / 2, 0);
  });
});

test.each(
  someOf(
    [
      ...['', 'LEFT', 'RIGHT'].map(
        (type) => `SELECT l.time, r.time FROM $ l ${type} JOIN $ r ON #`,
      ),
      'SELECT count(*), sum(r.d) FROM $ l, $ r WHERE # AND l.n > r.n',
      `SELECT l.time, r.time FROM $ l LEFT JOIN $ r ON # WHERE l.time BETWEEN ${at(1)} AND ${at(1.2)}`,
      'SELECT time FROM $ l WHERE NOT EXISTS (SELECT 1 FROM $ r WHERE # AND r.b)',
      'SELECT time, (SELECT count(*) FROM $ r WHERE #) FROM $ l',
    ],
    3,
  ),
)('a window of time joins the same rows: %s', async (query) => {
  for (const band of [
    `r.time BETWEEN l.time - ${span(0.02)} AND l.time`,
    `l.time < r.time AND r.time - l.time <= ${span(0.01)}`,
    `l.time + ${span(0.1)} <= r.time - 1ms AND l.time + ${span(0.11)} > r.time`,
    'r.time - l.time BETWEEN -1ns AND 1ns',
  ]) {
    await expectSame(
      query.replace('#', `${pick('l.host = r.host', 'l.s = r.s')} AND ${band}`),
      'band_joins',
    );
  }
});

const SITES = `(SELECT DISTINCT host, region AS site, length(host) AS size FROM $ WHERE n > 3) k`;

test.each([
  `SELECT site, count(*), avg(d), max_by(s, time) FROM $ t JOIN ${SITES} ON t.host = k.host GROUP BY 1`,
  `SELECT site, hour(time), sum(n) FROM ${SITES} RIGHT JOIN $ t ON t.region = k.site AND t.b GROUP BY 1, 2`,
  `SELECT count(*), count(DISTINCT site), max(size) FROM $ t, ${SITES} WHERE t.host = k.host AND d > 0`,
  `SELECT count(*) FROM $ t LEFT JOIN ${SITES} ON t.region = k.site WHERE size IS NULL AND time > ${at(1)}`,
  `SELECT count(d) FILTER (WHERE size > 1) FROM $ t JOIN ${SITES} USING (host) WHERE d > 1e9`,
  `SELECT site, v, sum(d) FROM $ t JOIN ${SITES} USING (host)
     LEFT JOIN (VALUES ('idle', 1), ('idle', 2), ('busy', 1)) w(s, v) ON t.s = w.s GROUP BY CUBE (site, v)`,
])('groups are joined in place of rows: %s', async (query) => {
  for (let round = 0; round < scaled(3); round++) await expectSame(query, 'lookup_joins');
});

test.each([
  'interpolate_linear(curve, time), interpolate_linear(curve, time + 1s), interpolate_linear(counts, ts)',
  "interpolate_locf(curve, time), interpolate_locf(texts, time), interpolate_fill(texts, time, '?')",
  'interpolate_fill(nothing, time, -1), interpolate_linear(gaps, time), interpolate_locf(gaps, time)',
  'sum(interpolate_locf(curve, time)) OVER (ORDER BY time), integral_trapezoidal(curve) > 0',
])('a joined time series has the same values: %s', async (calls) => {
  const curves = `SELECT region, create_time_series(time, d) AS curve, create_time_series(time, n) AS counts,
    create_time_series(time, s) AS texts,
    filter(create_time_series(time, d), p -> false) AS nothing,
    interpolate_linear(create_time_series(time, d), ARRAY[${[-1, 1, 1, 2, 9].map(at)}]) AS gaps
    FROM $ WHERE lot % 5 = 0 GROUP BY 1`;
  for (const query of [
    `SELECT time, ${calls} FROM $ LEFT JOIN (${curves}) USING (region)`,
    `WITH c AS (${curves}) SELECT time, ${calls} FROM c, $ WHERE interpolate_locf(counts, time) > n`,
  ]) {
    await expectSame(query, 'point_interpolation');
  }
});
