/** The tables and queries of the dashboard, fleet and random-query benchmarks, at one size. */
import { bodiesOf } from '../fleet/lines.ts';
import { SQL as FLEET_SQL } from '../fleet/tessera.ts';
import { HOUR_MS, meters } from '../fleet/workloads.ts';
import { Random } from '../lib/random.ts';
import { cpuRows, END_MS, rowCount } from '../lib/tsbs/cpu-data.ts';
import { queryTypes } from '../lib/tsbs/queries.ts';
import { sqlOf } from '../lib/tsbs/sql.ts';
import { DIALECT, type Tessera } from '../lib/tsbs/tessera.ts';
import { TESSERA } from '../questions/dialects.ts';
import { eventWorkload, metricWorkload } from '../questions/workloads.ts';

export interface AblatedWorkload {
  readonly hours: number;
  readonly queries: readonly string[];
  load(tessera: Tessera): Promise<unknown>;
  /** Each writes late rows to the sealed table. The first query is then measured again. */
  readonly lateLoads?: readonly AblatedWorkload['load'][];
}

interface Size {
  readonly rows: number;
  readonly seed: number;
}

const HOSTS = 100;
const READINGS = 64;
/** The event workload has this many shapes of queries. */
const RANDOM_QUERIES = 12;

const SENSORS = 1000;
const LAST_HOUR = `from_milliseconds(${END_MS - HOUR_MS}), from_milliseconds(${END_MS}), 1m`;
const OTHER_QUERIES = [
  'SELECT bin(time, 1h), avg(level) FROM $ GROUP BY 1',
  'SELECT 1',
  'SELECT count(*), min(time), max(time) FROM $',
  'SELECT max_by(level, time) FROM $ GROUP BY site',
  'SELECT hour(time), avg(level) FROM $ GROUP BY 1',
  'SELECT max(step) FROM (SELECT level - lag(level) OVER (PARTITION BY id ORDER BY time) AS step FROM $)',
  "SELECT count(*) FROM $ WHERE site = 's1' AND level IN (SELECT level FROM $ WHERE id = 'i2')",
  "SELECT avg(level) FROM $ s JOIN (VALUES ('i2'), ('i7')) AS v(id) ON s.id = v.id",
  "SELECT reduce(array_agg(level), DOUBLE '0', (s, x) -> s + x, s -> s) FROM $ WHERE site = 's1' GROUP BY id",
  `SELECT * FROM promql($, 'avg_over_time(reading_level{id="i7"}[5m])', ${LAST_HOUR})`,
  `SELECT * FROM promql($, 'max by (site) (avg_over_time(reading_level[5m]))', ${LAST_HOUR})`,
];

/** A fiftieth of the rows, at times that differ between sensors, each with the end of a period. */
const PERIODS = `(SELECT id, level, began, began + 1s * (1 + level % 3) AS ended FROM (
  SELECT *, time + 60ms * CAST(substr(id, 2) AS bigint) AS began FROM $ WHERE site = 's1'))`;
const IN_PERIOD = 'b.began BETWEEN a.began AND a.ended + 5s';
const DIFFERENT = 'b.id <> a.id AND abs(a.level - b.level) > 30';
const OWNERS = '(SELECT id, max(site) AS site FROM $ GROUP BY id)';
const JOIN_QUERIES = [
  `SELECT count(*) FROM ${PERIODS} a JOIN ${PERIODS} b ON ${IN_PERIOD} AND ${DIFFERENT}`,
  `SELECT count(b.id) FROM ${PERIODS} a LEFT JOIN ${PERIODS} b ON ${IN_PERIOD}`,
  `SELECT count(b.id) FROM ${PERIODS} a LEFT JOIN ${PERIODS} b ON ${IN_PERIOD} AND ${DIFFERENT}`,
  `SELECT count(b.id) FROM ${PERIODS} a FULL JOIN ${PERIODS} b ON ${IN_PERIOD} AND ${DIFFERENT}`,
  `SELECT count(*) FROM ${PERIODS} a LEFT JOIN ${PERIODS} b ON ${IN_PERIOD} WHERE b.began IS NULL`,
  `SELECT count(b.id) FROM $ a LEFT JOIN $ b
    ON a.id = b.id AND b.time BETWEEN a.time - 1m AND a.time AND b.level > a.level`,
  'SELECT count(*) FROM $ a LEFT JOIN $ b ON a.id = b.id AND a.time = b.time + 1m WHERE b.id IS NULL',
  `SELECT o.site, sum(sin(level)) FROM $ s JOIN ${OWNERS} o ON s.id = o.id GROUP BY 1`,
  `SELECT DISTINCT s.site FROM $ s LEFT JOIN ${OWNERS} o ON s.id = o.id`,
];

export const WORKLOADS: Readonly<Record<string, (size: Size) => AblatedWorkload>> = {
  dashboards({ rows }) {
    const scope = { hosts: HOSTS, hours: Math.ceil(rows / rowCount({ hosts: HOSTS, hours: 1 })) };
    return {
      hours: scope.hours,
      queries: queryTypes(scope, 1).map(({ queries }) => sqlOf(queries[0]!, DIALECT)),
      load: (tessera) => tessera.load(cpuRows(scope, END_MS - scope.hours * HOUR_MS)),
    };
  },
  fleet({ rows }) {
    const series = Math.ceil(rows / READINGS);
    const workload = meters({ series });
    const hours = (READINGS * workload.intervalMs) / HOUR_MS;
    const scope = { series, readings: READINGS, fromMs: END_MS - hours * HOUR_MS };
    return {
      hours,
      queries: workload.queries(scope).map(({ sql }) => sql(0, FLEET_SQL)),
      async load(tessera) {
        await tessera.createTable('fleet', hours + 24, workload.partitionKey);
        await tessera.streamLines('fleet', bodiesOf({ ...scope, workload }));
      },
    };
  },
  /** Statements for the paths that the other workloads never take. */
  others: (size) => sensors(OTHER_QUERIES, size),
  /** Joins that DuckDB computes: on ranges, for missing rows, and below a grouping. */
  joins: (size) => sensors(JOIN_QUERIES, size),
  metrics: (size) => generated(metricWorkload, size),
  events: (size) => generated(eventWorkload, size),
};

function sensors(queries: readonly string[], { rows }: Size): AblatedWorkload {
  const minutes = Math.ceil(rows / SENSORS);
  const hours = Math.ceil(minutes / 60);
  const write = (tessera: Tessera, from: number, until: number) =>
    tessera.loadLines('sensors', sensorLines(from, until, minutes));
  return {
    hours,
    queries: queries.map((sql) => sql.replaceAll('$', 'bench.sensors')),
    async load(tessera) {
      await tessera.createTable('sensors', hours + 24);
      await write(tessera, 0, SENSORS);
    },
    lateLoads: [(tessera) => write(tessera, -2, 0), (tessera) => write(tessera, 0, 2)],
  };
}

function* sensorLines(from: number, until: number, minutes: number): Generator<string> {
  const random = new Random(until + 1);
  for (let timeMs = END_MS - minutes * 60_000; timeMs < END_MS; timeMs += 60_000) {
    for (let id = from; id < until; id++)
      yield `reading,id=i${id},site=s${id % 50} level=${random.whole(0, 9999) / 100} ${timeMs}000000\n`;
  }
}

function generated(generate: typeof eventWorkload, { rows, seed }: Size): AblatedWorkload {
  const size = { rows, queries: RANDOM_QUERIES, untilMs: END_MS };
  const { table, queries, lines } = generate(new Random(seed), size);
  const hours = (table.untilMs - table.fromMs) / HOUR_MS;
  return {
    hours,
    queries: queries.map(({ sql }) => sql(TESSERA('bench.generated'))),
    async load(tessera) {
      await tessera.createTable('generated', hours + 24);
      for (const phase of ['old', 'recent', 'late'] as const)
        await tessera.loadLines('generated', lines(phase));
    },
  };
}
