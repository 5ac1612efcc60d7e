/**
 * Whatever orders appended rows by time has to use their order of arrival, on every path. The
 * measure `n` numbers the rows as they are written, so each statement is compared with one that
 * spells that order out and gets no help from the analyser.
 */
import { afterAll, beforeAll, describe, test } from 'vitest';
import { TableSchema } from '../../src/catalog/api.ts';
import { inTurns } from '../harness/scale.ts';
import { expectReferenceResult } from './compare.ts';
import { Database, EXECUTORS } from './database.ts';

let database: Database;
const NOW_MS = Date.UTC(2026, 10, 3);
const HOUR_MS = 3_600_000;
const HOURS = 7;

/** The number of the table's three parts that are sealed. */
const LAYOUTS = { hot: 0, mixed: 2, sealed: 3 };

async function createTable(table: string): Promise<void> {
  const { own } = database.world.catalog;
  const schema = TableSchema.empty.toJson();
  const definition = { createdMs: 0, updatedMs: 0, schema, cuts: [null], isNew: true };
  const retention = { memoryHours: 2000, magneticDays: 365 };
  const { id } = await own.stageTable({ database: 'iot', table, definition, retention });
  await own.publishTable(id);
}

/** This database does not compare new rows with sealed ones, so each part has keys of its own. */
function record(n: number, host: number, hoursAgo: number, part = 0) {
  const values = { n, ...(n % 4 !== 0 && { v: n }) };
  return {
    Dimensions: [
      { Name: 'host', Value: `h${host}` },
      { Name: 'part', Value: `${part}` },
    ],
    Time: `${NOW_MS - hoursAgo * HOUR_MS}`,
    MeasureName: 'm',
    MeasureValueType: 'MULTI',
    MeasureValues: Object.entries(values).map(([Name, value]) => {
      return { Name, Value: `${value}`, Type: 'BIGINT' };
    }),
  };
}

async function load(table: string, sealedParts: number): Promise<void> {
  await createTable(table);
  // These were written before the table became append-only, so they have no arrival.
  const oldest = Array.from({ length: HOURS }, (_, hours) => record(hours - HOURS, 0, hours));
  await database.write(table, oldest);
  await database.world.catalog.own.updateTable({
    database: 'iot',
    table,
    traits: { isAppendOnly: true },
  });
  await database.write(table, [record(0, 0, 0)]);
  for (const part of [0, 1, 2]) {
    const numbers = Array.from({ length: 70 }, (_, at) => 1 + 70 * part + at);
    await database.write(
      table,
      numbers.map((n) => record(n, (n * n + (n >> 3)) % 3, (n * 5) % HOURS, part)),
    );
    if (part < sealedParts) await database.seal(table, { cut: part > 0 });
  }
}

beforeAll(async () => {
  database = await Database.open();
  database.world.clock.set(NOW_MS);
  for (const [table, sealedParts] of Object.entries(LAYOUTS)) await load(table, sealedParts);
  // Every half hour, so that some have the time of appended rows, and some lie between them.
  const probes = Array.from({ length: 3 * (2 * HOURS + 1) }, (_, at) =>
    record(at, at % 3, Math.floor(at / 3) / 2),
  );
  await createTable('probes');
  await database.write('probes', probes);
  await database.settle();
});
afterAll(() => database.close());

const nextExecutors = inTurns(EXECUTORS, 8);
const nextTables = inTurns(Object.keys(LAYOUTS), 3);

/** `$` stands for the table. In the reference, it has an order `k` without ties, and no arrival. */
async function expectInOrder(
  sql: string,
  reference: string,
  executors = nextExecutors,
): Promise<void> {
  for (const table of nextTables()) {
    const rows = `(SELECT DISTINCT *, to_milliseconds(time) + n AS k FROM iot.${table})`;
    const own = sql.replaceAll('$', `iot.${table}`);
    const how = { reference: reference.replaceAll('$', rows), isOrdered: true };
    await expectReferenceResult(database, `/*+ NO_FAST_PATHS */ ${own}`, how);
    await expectReferenceResult(database, own, { ...how, executors: executors() });
  }
}

/** `{…}` marks a value that follows from the time. A minus before it says that it falls with it. */
function spelledOut(template: string): readonly [sql: string, reference: string] {
  const marks = /(-?)\{(.*?)\}/g;
  return [template.replace(marks, '$2'), template.replace(marks, '$1k')];
}

const PICKS = 'max_by(n, {time}), min_by(n, {time}), max_by(v, {time}), min_by(host, {time})';

test.each([
  `SELECT ${PICKS} FROM $`,
  `SELECT host, ${PICKS}, count(*), max(time) FROM $ GROUP BY 1 ORDER BY 1`,
  'SELECT host, max_by(n, {time}), max(time) FROM $ GROUP BY 1 ORDER BY 1',
  "SELECT max_by(n, {time}) FROM $ WHERE host = 'h1' AND time < ago(90m)",
  `SELECT host, bin(time, 3h), ${PICKS} FROM $ WHERE n % 5 > 0 GROUP BY 1, 2 ORDER BY 1, 2`,
  `SELECT n % 3, ${PICKS} FROM $ GROUP BY 1 ORDER BY 1`,
  `SELECT hour(time) / 3, upper(host), ${PICKS} FROM $ GROUP BY 1, 2 ORDER BY 1, 2`,
  `SELECT host, ${PICKS} FROM $ GROUP BY ROLLUP (host) ORDER BY 1`,
  'SELECT max_by(n, {time}) FILTER (WHERE v > 0), min_by(DISTINCT n + 1, {time}) FROM $',
  'SELECT host, max_by(v, {time}, 15), min_by(n, {time}, 15) FROM $ GROUP BY 1 ORDER BY 1',
  "SELECT array_agg(n ORDER BY {time} DESC), listagg(host, '') WITHIN GROUP (ORDER BY {time}) FROM $",
  'SELECT host, max_by(p, {time}) FROM (SELECT *, lag(n) OVER (PARTITION BY host ORDER BY {time}) AS p FROM $) GROUP BY 1 ORDER BY 1',
  'SELECT n FROM $ QUALIFY row_number() OVER (PARTITION BY host ORDER BY {time} DESC) = 1 ORDER BY 1',
  'SELECT ntile(9) OVER w, lead(v) IGNORE NULLS OVER w FROM $ WINDOW w AS (ORDER BY {time}) ORDER BY n',
  'SELECT sum(n) OVER (PARTITION BY host ORDER BY {time} DESC ROWS 2 PRECEDING) FROM $ ORDER BY n',
  'SELECT max_by(n, {time}) OVER (PARTITION BY host) FROM $ ORDER BY n',
  'SELECT n FROM $ ORDER BY {time} DESC LIMIT 5',
  'SELECT n FROM (SELECT * FROM $ WHERE v > 0 UNION ALL SELECT * FROM $ WHERE v IS NULL) ORDER BY {time}',
  'SELECT max_by(n, {time}), min_by(n, {time}) FROM (SELECT * FROM $ WHERE n < 0 UNION ALL SELECT * FROM $ WHERE n >= 0)',
  'SELECT (SELECT q.n FROM $ q WHERE q.time <= p.time ORDER BY {q.time} DESC LIMIT 1) FROM iot.probes p ORDER BY p.n',
  ...['', 'LEFT', 'RIGHT', 'FULL'].map(
    (type) =>
      `SELECT q.n FROM iot.probes p ${type} JOIN $ q USING (host, time) WHERE q.n IS NOT NULL ORDER BY {time}`,
  ),
  ...[
    "{time AT TIME ZONE 'Asia/Kolkata'}",
    '{time + 1h}',
    '{CAST(time AS timestamp(3))}',
    '{to_unixtime(time) * 1000}',
    '{to_iso8601(time)}',
    '-{now() - time}',
    "-{date_diff('second', time, now())}",
    '-{-to_milliseconds(time)}',
  ].flatMap((key) => [
    `SELECT max_by(n, ${key}), min_by(n, ${key}, 3), array_agg(n ORDER BY ${key}) FROM $`,
    `WITH a AS (SELECT n, ${key} AS t FROM $) SELECT n FROM a ORDER BY t DESC`,
  ]),
])('%s', (template) => expectInOrder(...spelledOut(template)));

describe.each(['ASC', 'DESC'])('a frame in %s order has all peers, in their order', (direction) => {
  const [before, after] = direction === 'ASC' ? ['-', '+'] : ['+', '-'];
  const within = (from: string, to: string) =>
    direction === 'ASC' ? `BETWEEN ${from} AND ${to}` : `BETWEEN ${to} AND ${from}`;
  test.each([
    ['', within(`a.time ${before} 1d`, 'a.time')],
    [
      'RANGE BETWEEN 1h PRECEDING AND 2h FOLLOWING',
      within(`a.time ${before} 1h`, `a.time ${after} 2h`),
    ],
    ['RANGE BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING', within('a.time', `a.time ${after} 1d`)],
    ['GROUPS 1 PRECEDING', within(`a.time ${before} 1h`, 'a.time')],
  ])('%s', async (frame, times) => {
    const window = `WINDOW w AS (PARTITION BY host ORDER BY time ${direction} ${frame})`;
    const frames = `(SELECT a.n, array_agg(b.v ORDER BY b.k ${direction}) AS f FROM $ a
      JOIN $ b ON a.host = b.host AND b.time ${times} GROUP BY 1)`;
    const present = 'filter(f, x -> x IS NOT NULL)';
    // Operators on series compute the first list, and DuckDB the second.
    for (const [calls, expected] of [
      [
        'first_value(v) OVER w, last_value(v) OVER w, last_value(v) IGNORE NULLS OVER w, count(*) OVER w',
        `f[1], element_at(f, -1), element_at(${present}, -1), cardinality(f)`,
      ],
      [
        'nth_value(v, 3) OVER w, nth_value(v, 2) IGNORE NULLS OVER w, array_agg(v) OVER w',
        `element_at(f, 3), element_at(${present}, 2), f`,
      ],
    ])
      await expectInOrder(
        `SELECT ${calls} FROM $ ${window} ORDER BY n`,
        `SELECT ${expected} FROM ${frames} ORDER BY n`,
      );
  });
});

describe.each(['>=', '>', '<=', '<'])('ASOF JOIN by %s takes the nearest row', (operator) => {
  test.each([
    ['$', 'p.host = q.host AND p.time ? q.time'],
    ['$', 'p.time ? q.time'],
    ['(SELECT * FROM $ WHERE v > 0)', 'p.host = q.host AND p.time ? q.time'],
    ['$', 'p.host = q.host AND p.time ? q.time + 30m'],
  ])('of %s on %s', async (right, condition) => {
    const on = `${right} q ON ${condition.replace('?', operator)}`;
    const nearest = operator.startsWith('>') ? 'max_by' : 'min_by';
    await expectInOrder(
      `SELECT p.n, q.n FROM iot.probes p ASOF LEFT JOIN ${on} ORDER BY 1`,
      `SELECT p.n, ${nearest}(q.n, q.k) FROM iot.probes p LEFT JOIN ${on} GROUP BY 1 ORDER BY 1`,
    );
  });
});

test.each([
  ['SELECT host, max_by(n, time) FROM iot.sealed GROUP BY 1', 'last_value_cache'],
  ['SELECT bin(time, 1h), min_by(n, time) FROM iot.mixed GROUP BY 1', 'kernels'],
  ['SELECT upper(host), max_by(n, time) FROM iot.mixed GROUP BY 1', 'two_phase_aggregation'],
  ['SELECT first_value(n) OVER (PARTITION BY host ORDER BY time) FROM iot.hot', 'series_windows'],
  ['SELECT q.n FROM iot.probes ASOF JOIN iot.hot q USING (host, time)', 'series_joins'],
] as const)('%s takes %s', async (sql, path) => {
  await database.query(sql);
  await database.lastValueCache('default').settled();
  await expectReferenceResult(database, sql, { takes: [path] });
});

test('a materialized view stores the last row to arrive', async () => {
  const query = 'SELECT bin(time, 2h) AS b, host, max_by(n, {time}) AS n FROM $ GROUP BY 1, 2';
  const [sql, reference] = spelledOut(query);
  await database.execute(
    `CREATE MATERIALIZED VIEW iot.latest AS ${sql.replace('$', 'iot.sealed')}`,
  );
  await database.refresh('latest');
  await expectInOrder('SELECT * FROM iot.latest ORDER BY 1, 2', `${reference} ORDER BY 1, 2`);
});

test.each([
  ['m_n', 'max_by(n, k)'],
  ['last_over_time(m_v[1h])', 'max_by(v, k) FILTER (WHERE v IS NOT NULL)'],
  ['resets(m_n[1h]) + count_over_time(m_n[1h])', 'count(*)'],
])('PromQL reads samples in their order of arrival: %s', async (expression, aggregate) => {
  await expectInOrder(
    `SELECT host, part, time, value FROM promql($, '${expression}', ago(6h), now(), 1h) ORDER BY 1, 2, 3`,
    `SELECT * FROM (SELECT host, part, time, CAST(${aggregate} AS double) AS value FROM $ GROUP BY 1, 2, 3)
      WHERE value IS NOT NULL ORDER BY 1, 2, 3`,
    // Some of the others have no memory for samples.
    () => ['default', 'files', 'streamed', 'workers'],
  );
});
