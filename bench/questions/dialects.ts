/** The SQL fragments that differ between systems. */
import type { RandomTable } from './table.ts';

export interface Dialect {
  readonly table: (table: RandomTable) => string;
  readonly timestamp: (ms: number) => string;
  /** The start of the time bin that contains a row. */
  readonly bin: (minutes: number) => string;
  /** The hour of the day. */
  readonly hour: string;
  /** The value of a column in the latest row. */
  readonly newest: (column: string) => string;
  readonly percentile: (column: string, at: number) => string;
  readonly countIf: (condition: string) => string;
  readonly deviation: (column: string) => string;
}

type WithTable = (table: Dialect['table']) => Dialect;

export const TESSERA: WithTable = (table) => ({
  table,
  timestamp: (ms) => `from_milliseconds(${ms})`,
  bin: (minutes) => `bin(time, ${minutes}m)`,
  hour: 'hour(time)',
  newest: (column) => `max_by(${column}, time)`,
  percentile: (column, at) => `approx_percentile(${column}, ${at})`,
  countIf: (condition) => `count_if(${condition})`,
  deviation: (column) => `stddev_samp(${column})`,
});

export const DUCKDB: WithTable = (table) => ({
  ...TESSERA(table),
  timestamp: (ms) => `make_timestamp_ns(${ms}000000)`,
  bin: (minutes) => `time_bucket(INTERVAL '${minutes} minutes', time)`,
  newest: (column) => `arg_max(${column}, time)`,
  percentile: (column, at) => `approx_quantile(${column}, ${at})`,
});

/**
 * DuckDB with percentiles as Timestream defines them: the value at zero-based rank floor(p·n).
 * DuckDB and ClickHouse interpolate between two values, which gives very different results for
 * small groups.
 */
export const EXACT: WithTable = (table) => ({
  ...DUCKDB(table),
  percentile: (column, at) =>
    `list_sort(list(${column}) FILTER (${column} IS NOT NULL))` +
    `[least(count(${column}), floor(${at} * count(${column}) + 1e-9)::BIGINT + 1)]`,
});

export const CLICKHOUSE: WithTable = (table) => ({
  ...TESSERA(table),
  timestamp: (ms) => `fromUnixTimestamp64Milli(${ms}, 'UTC')`,
  bin: (minutes) => `toStartOfInterval(time, INTERVAL ${minutes} MINUTE)`,
  hour: 'toHour(time)',
  newest: (column) => `argMax(${column}, time)`,
  percentile: (column, at) => `quantile(${at})(${column})`,
  countIf: (condition) => `countIf(${condition})`,
  deviation: (column) => `stddevSamp(${column})`,
});
