/** Generates the rows and queries of two fleets: electricity meters, and scraped machines. */
import { Random } from '../lib/random.ts';

export interface Scope {
  readonly series: number;
  /** The number of rows in a series that is never replaced. */
  readonly readings: number;
  readonly fromMs: number;
}

export interface Dialect {
  readonly maxBy: string;
  timestamp(ms: number): string;
}

export interface FleetQuery {
  readonly name: string;
  /** The number of leading columns that identify a row of the result. */
  readonly keys: number;
  /** Each run asks for other series. */
  sql(run: number, dialect: Dialect): string;
  /** A selector of the same samples. */
  promQl?(run: number): string;
}

export interface Workload {
  readonly intervalMs: number;
  readonly partitionKey: string;
  /** The key columns, in ClickHouse's sort order. */
  readonly keys: readonly string[];
  readonly measures: readonly string[];
  /** Returns a line without its timestamp. `suffix` marks a device that replaced another. */
  line(series: number, suffix: string, values: { counter: number; noise: number }): string;
  queries(scope: Scope): readonly FleetQuery[];
}

export const TABLE = 'bench.fleet';
const METERS_PER_FEEDER = 100;
const METRICS_PER_MACHINE = 100;
const HOUR_MS = 3_600_000;
/** One of this many series is replaced in the course of the history. */
const CHURN_EVERY = 20;
/** One of this many series delivers its rows LATE_READINGS intervals late. */
const LATE_EVERY = 1009;
const LATE_READINGS = 8;

const meterOf = (number: number): string => `m${String(number).padStart(7, '0')}`;
const pick = (run: number, count: number): number => ((run + 1) * 104_729) % count;

export function meters({ series }: Pick<Scope, 'series'>): Workload {
  const feeders = Math.ceil(series / METERS_PER_FEEDER);
  const one = (run: number): string => `'${meterOf(pick(run, series))}'`;
  const ten = (run: number): string =>
    Array.from({ length: 10 }, (_, at) => one(1000 + run * 10 + at)).join();
  return {
    intervalMs: 15 * 60_000,
    partitionKey: 'meter',
    keys: ['meter', 'feeder'],
    measures: ['kwh', 'volts'],
    line: (number, suffix, { counter, noise }) =>
      `reading,feeder=f${number % feeders},meter=${meterOf(number)}${suffix} ` +
      `kwh=${counter / 100},volts=${(2250 + noise) / 10}`,
    queries: ({ fromMs }) => [
      {
        name: 'one meter',
        keys: 1,
        sql: (run) => `SELECT time, kwh FROM ${TABLE} WHERE meter = ${one(run)} ORDER BY time`,
      },
      {
        name: 'its newest row',
        keys: 1,
        sql: (run) =>
          `SELECT time, kwh FROM ${TABLE} WHERE meter = ${one(run + 500)} ` +
          'ORDER BY time DESC LIMIT 1',
      },
      {
        name: 'ten meters',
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
      { name: 'drop-down', keys: 1, sql: () => `SELECT DISTINCT feeder FROM ${TABLE}` },
      ...scansOf('volts', fromMs),
    ],
  };
}

export function scrapes({ series }: Pick<Scope, 'series'>): Workload {
  const machineOf = (run: number) => `host${pick(run, Math.ceil(series / METRICS_PER_MACHINE))}`;
  const metricOf = (run: number) => `metric${pick(run, METRICS_PER_MACHINE)}`;
  return {
    intervalMs: 30_000,
    partitionKey: 'instance',
    keys: ['measure_name', 'instance', 'job'],
    measures: ['value'],
    line(number, suffix, { counter, noise }) {
      const machine = Math.floor(number / METRICS_PER_MACHINE);
      return (
        `metric${number % METRICS_PER_MACHINE},instance=host${machine}${suffix},` +
        `job=job${machine % 10} value=${[counter, noise, 1][number % 3]}`
      );
    },
    queries: ({ fromMs }) => [
      {
        name: 'one graph',
        keys: 1,
        sql: (run) =>
          `SELECT time, value FROM ${TABLE} WHERE measure_name = '${metricOf(run)}' ` +
          `AND instance = '${machineOf(run)}' ORDER BY time`,
        promQl: (run) => `${metricOf(run)}_value{instance="${machineOf(run)}"}`,
      },
      { name: 'drop-down', keys: 1, sql: () => `SELECT DISTINCT instance FROM ${TABLE}` },
      ...scansOf('value', fromMs),
    ],
  };
}

function scansOf(measure: string, fromMs: number): readonly FleetQuery[] {
  const all = `SELECT count(*), avg(${measure}) FROM ${TABLE}`;
  return [
    { name: 'whole table', keys: 0, sql: () => all },
    {
      name: 'one old hour',
      keys: 0,
      sql: (_, { timestamp }) =>
        `${all} WHERE time >= ${timestamp(fromMs)} AND time < ${timestamp(fromMs + HOUR_MS)}`,
    },
  ];
}

/** Yields line protocol in the order of arrival. */
export function* linesOf(workload: Workload, scope: Scope): Generator<string> {
  const { series, readings, fromMs } = scope;
  const random = new Random(1);
  const counters = Float64Array.from({ length: series }, () => random.whole(0, 1_000_000));
  for (let round = 0; round < readings + LATE_READINGS; round++) {
    for (let number = 0; number < series; number++) {
      const reading = number % LATE_EVERY === 0 ? round - LATE_READINGS : round;
      if (reading < 0 || reading >= readings) continue;
      const isReplaced = number % CHURN_EVERY === 0 && reading > (number / CHURN_EVERY) % readings;
      counters[number]! += random.whole(0, 50);
      const values = { counter: counters[number]!, noise: random.whole(0, 100) };
      const line = workload.line(number, isReplaced ? 'b' : '', values);
      yield `${line} ${fromMs + reading * workload.intervalMs}000000\n`;
    }
  }
}
