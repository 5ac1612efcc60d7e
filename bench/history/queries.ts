/**
 * Nine analytical queries, in the SQL dialect of each system. They cover different access patterns:
 * metadata only, a column scan, grouping, latest rows and a selective search.
 */
import type { ComparisonRule } from '../lib/compare-results.ts';

/** The SQL fragments that differ between systems. */
export interface HistoryDialect {
  readonly table: string;
  /** Expressions that truncate `time` to the hour and to the minute. */
  readonly hour: string;
  readonly minute: string;
  /** A timestamp literal of the same type as the `time` column. */
  readonly timestamp: (ms: number) => string;
  /** The value of a column in the latest row. */
  readonly newest: (column: string) => string;
  /** The system's own approximate 95th percentile. */
  readonly percentile95: (column: string) => string;
}

export interface HistoryQuery extends ComparisonRule {
  readonly name: string;
  readonly sql: (dialect: HistoryDialect) => string;
}

export const TESSERA: HistoryDialect = {
  table: 'bench.cpu',
  hour: 'BIN(time, 1h)',
  minute: 'BIN(time, 1m)',
  timestamp: (ms) => `from_milliseconds(${ms})`,
  newest: (column) => `max_by(${column}, time)`,
  percentile95: (column) => `approx_percentile(${column}, 0.95)`,
};

export const CLICKHOUSE: HistoryDialect = {
  table: 'bench.cpu',
  hour: 'toStartOfHour(time)',
  minute: 'toStartOfMinute(time)',
  timestamp: (ms) => `fromUnixTimestamp64Milli(${ms}, 'UTC')`,
  newest: (column) => `argMax(${column}, time)`,
  percentile95: (column) => `quantile(0.95)(${column})`,
};

/** Returns the dialect of DuckDB, for a relation over Tessera's objects. */
export function duckDbDialect(table: string): HistoryDialect {
  return {
    table,
    hour: "date_trunc('hour', time)",
    minute: "date_trunc('minute', time)",
    timestamp: (ms) => `make_timestamp_ns(${ms}000000)`,
    newest: (column) => `arg_max(${column}, time)`,
    percentile95: (column) => `approx_quantile(${column}, 0.95)`,
  };
}

const HOUR_MS = 3_600_000;
/** Values are integers from 0 to 100, and an approximate percentile may return a nearby one. */
const PERCENTILE_TOLERANCE = 2;

/** `middleMs` is a full hour within the data. One query selects the hour that starts there. */
export function historyQueries(middleMs: number): readonly HistoryQuery[] {
  return [
    {
      name: 'count(*)',
      keys: 0,
      sql: ({ table }) => `SELECT count(*) FROM ${table}`,
    },
    {
      name: 'one average and one maximum',
      keys: 0,
      sql: ({ table }) => `SELECT avg(usage_user), max(usage_system) FROM ${table}`,
    },
    {
      name: 'average by hour and host',
      keys: 2,
      sql: ({ table, hour }) =>
        `SELECT ${hour}, hostname, avg(usage_user) FROM ${table} GROUP BY ${hour}, hostname`,
    },
    {
      name: 'maximum by minute of one host, one hour',
      keys: 1,
      sql: ({ table, minute, timestamp }) =>
        `SELECT ${minute}, max(usage_user) FROM ${table} WHERE hostname = 'host_7' ` +
        `AND time >= ${timestamp(middleMs)} AND time < ${timestamp(middleMs + HOUR_MS)} ` +
        `GROUP BY ${minute}`,
    },
    {
      name: 'newest value of each host',
      keys: 1,
      sql: ({ table, newest }) =>
        `SELECT hostname, ${newest('usage_user')} FROM ${table} GROUP BY hostname`,
    },
    {
      name: 'approximate percentile and average by data centre',
      keys: 1,
      tolerance: PERCENTILE_TOLERANCE,
      sql: ({ table, percentile95 }) =>
        `SELECT datacenter, ${percentile95('usage_user')}, avg(usage_system) FROM ${table} ` +
        'GROUP BY datacenter',
    },
    {
      name: 'rows over a threshold by host, top ten',
      keys: 1,
      sql: ({ table }) =>
        `SELECT hostname, count(*) AS high FROM ${table} WHERE usage_user > 90 ` +
        'GROUP BY hostname ORDER BY high DESC, hostname LIMIT 10',
    },
    {
      name: 'the few rows with three measures above 95',
      keys: 2,
      sql: ({ table }) =>
        `SELECT time, hostname, usage_user, usage_system, usage_idle FROM ${table} ` +
        'WHERE usage_user > 95 AND usage_system > 95 AND usage_idle > 95',
    },
    {
      name: 'count(DISTINCT hostname)',
      keys: 0,
      sql: ({ table }) => `SELECT count(DISTINCT hostname) FROM ${table}`,
    },
  ];
}
