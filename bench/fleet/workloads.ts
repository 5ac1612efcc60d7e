/** Defines the rows and queries of two fleets: electricity meters, and scraped machines. */

export interface Scope {
  readonly series: number;
  /** The number of rows in a series that is never replaced. */
  readonly readings: number;
  readonly fromMs: number;
}

export interface Dialect {
  readonly maxBy: string;
  readonly regexpLike: string;
  timestamp(ms: number): string;
  bin(ms: number): string;
}

export interface FleetQuery {
  readonly name: string;
  /** The number of leading columns that identify a row of the result. */
  readonly keys: number;
  /** Whether it is measured again after a warm-up. */
  readonly isAlsoWarm?: true;
  /** Each run asks for other series. */
  sql(run: number, dialect: Dialect): string;
  /** A selector of the same samples. */
  promQl?(run: number): string;
}

interface Measure {
  readonly name: string;
  readonly decimals: number;
  /** Whether it is a counter in all series or in many of them. */
  readonly isCounter?: boolean;
  /** Returns the value without its decimal point. */
  digitsOf(series: number, counter: number, noise: number): number;
}

export interface Workload {
  readonly intervalMs: number;
  readonly partitionKey: string;
  /** The key columns, in ClickHouse's sort order, each with its number of values. */
  readonly keys: Readonly<Record<string, number>>;
  readonly measures: readonly Measure[];
  /** Returns the measurement and tags. `suffix` marks a device that replaced another. */
  seriesKey(series: number, suffix: string): string;
  queries(scope: Scope): readonly FleetQuery[];
}

export const TABLE = 'bench.fleet';
const METERS_PER_FEEDER = 100;
const METRICS_PER_MACHINE = 100;
const JOBS = 10;
export const HOUR_MS = 3_600_000;

const meterOf = (number: number): string => `m${String(number).padStart(7, '0')}`;
const pick = (run: number, count: number): number => ((run + 1) * 104_729) % count;

export function meters({ series }: Pick<Scope, 'series'>): Workload {
  const feeders = Math.ceil(series / METERS_PER_FEEDER);
  const one = (run: number): string => `'${meterOf(pick(run, series))}'`;
  const ten = (run: number): string =>
    Array.from({ length: 10 }, (_, at) => one(1000 + run * 10 + at)).join();
  const prefix = (run: number): string => meterOf(pick(run + 2000, series)).slice(0, -1);
  const averages = `SELECT meter, avg(volts) FROM ${TABLE} WHERE`;
  return {
    intervalMs: 15 * 60_000,
    partitionKey: 'meter',
    keys: { meter: series, feeder: feeders },
    measures: [
      { name: 'kwh', decimals: 2, isCounter: true, digitsOf: (_, counter) => counter },
      { name: 'volts', decimals: 1, digitsOf: (_, __, noise) => 2250 + noise },
    ],
    seriesKey: (number, suffix) =>
      `reading,feeder=f${number % feeders},meter=${meterOf(number)}${suffix}`,
    queries: ({ fromMs }) => [
      {
        name: 'one meter',
        isAlsoWarm: true,
        keys: 1,
        sql: (run) => `SELECT time, kwh FROM ${TABLE} WHERE meter = ${one(run)} ORDER BY time`,
      },
      {
        name: 'its newest row',
        isAlsoWarm: true,
        keys: 1,
        sql: (run) =>
          `SELECT time, kwh FROM ${TABLE} WHERE meter = ${one(run + 500)} ` +
          'ORDER BY time DESC LIMIT 1',
      },
      {
        name: 'ten meters',
        isAlsoWarm: true,
        keys: 2,
        sql: (run) => `SELECT meter, time, kwh FROM ${TABLE} WHERE meter IN (${ten(run)})`,
      },
      {
        name: 'newest of a feeder',
        keys: 1,
        sql: (run, { maxBy }) =>
          `SELECT meter, ${maxBy}(kwh, time) FROM ${TABLE} ` +
          `WHERE feeder = 'f${pick(run, feeders)}' GROUP BY meter`,
      },
      {
        name: 'meters by prefix',
        keys: 1,
        sql: (run) => `${averages} meter LIKE '${prefix(run)}%' GROUP BY meter`,
      },
      {
        name: 'meters by regexp',
        keys: 1,
        sql: (run, { regexpLike }) =>
          `${averages} ${regexpLike}(meter, '^${prefix(run + 500)}[0-4]b?$') GROUP BY meter`,
      },
      { name: 'drop-down', keys: 1, sql: () => `SELECT DISTINCT feeder FROM ${TABLE}` },
      {
        name: 'filtered drop-down',
        isAlsoWarm: true,
        keys: 1,
        sql: (run) =>
          `SELECT DISTINCT meter FROM ${TABLE} WHERE feeder = 'f${pick(run + 700, feeders)}'`,
      },
      {
        name: 'drop-down by prefix',
        isAlsoWarm: true,
        keys: 1,
        sql: (run) =>
          `SELECT DISTINCT meter FROM ${TABLE} WHERE meter LIKE '${prefix(run + 700).slice(0, -1)}%'`,
      },
      { name: 'cardinality', keys: 0, sql: () => `SELECT count(DISTINCT meter) FROM ${TABLE}` },
      ...scansOf('volts', 'feeder', fromMs),
    ],
  };
}

export function scrapes({ series }: Pick<Scope, 'series'>): Workload {
  const machines = Math.ceil(series / METRICS_PER_MACHINE);
  const machineOf = (run: number) => `host${pick(run, machines)}`;
  const metricOf = (run: number) => `metric${pick(run, METRICS_PER_MACHINE)}`;
  return {
    intervalMs: 30_000,
    partitionKey: 'instance',
    keys: { measure_name: METRICS_PER_MACHINE, instance: machines, job: JOBS },
    measures: [
      {
        name: 'value',
        decimals: 0,
        isCounter: true,
        // A third of the series are counters, a third gauges, and a third constant.
        digitsOf: (number, counter, noise) => [counter, noise, 1][number % 3]!,
      },
    ],
    seriesKey(number, suffix) {
      const machine = Math.floor(number / METRICS_PER_MACHINE);
      return `metric${number % METRICS_PER_MACHINE},instance=host${machine}${suffix},job=job${machine % JOBS}`;
    },
    queries: ({ fromMs }) => [
      {
        name: 'one graph',
        isAlsoWarm: true,
        keys: 1,
        sql: (run) =>
          `SELECT time, value FROM ${TABLE} WHERE measure_name = '${metricOf(run)}' ` +
          `AND instance = '${machineOf(run)}' ORDER BY time`,
        promQl: (run) => `${metricOf(run)}_value{instance="${machineOf(run)}"}`,
      },
      {
        name: 'one machine',
        keys: 1,
        sql: (run, { maxBy }) =>
          `SELECT measure_name, ${maxBy}(value, time) FROM ${TABLE} ` +
          `WHERE instance = '${machineOf(run + 500)}' GROUP BY measure_name`,
      },
      { name: 'drop-down', keys: 1, sql: () => `SELECT DISTINCT instance FROM ${TABLE}` },
      ...scansOf('value', 'job', fromMs),
    ],
  };
}

function scansOf(measure: string, group: string, fromMs: number): readonly FleetQuery[] {
  const all = `SELECT count(*), avg(${measure}) FROM ${TABLE}`;
  return [
    { name: 'whole table', keys: 0, isAlsoWarm: true, sql: () => all },
    {
      name: 'whole table by hour',
      keys: 1,
      sql: (_, { bin }) => `SELECT ${bin(HOUR_MS)}, avg(${measure}) FROM ${TABLE} GROUP BY 1`,
    },
    {
      name: 'whole table by group',
      keys: 1,
      sql: () => `SELECT ${group}, max(${measure}) FROM ${TABLE} GROUP BY 1`,
    },
    {
      name: 'one old hour',
      keys: 0,
      sql: (_, { timestamp }) =>
        `${all} WHERE time >= ${timestamp(fromMs)} AND time < ${timestamp(fromMs + HOUR_MS)}`,
    },
  ];
}
