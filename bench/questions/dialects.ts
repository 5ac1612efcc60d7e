/** The SQL fragments that differ between systems. */

export interface Dialect {
  readonly table: string;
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
  readonly approxDistinct: (column: string) => string;
  /** Whether the column contains a match. Patterns must mean the same in Java and in RE2. */
  readonly matches: (column: string, pattern: string) => string;
  /** The first capturing group of the first match. */
  readonly extract: (column: string, pattern: string) => string;
  /** A string in a JSON document, by its path of keys. */
  readonly json: (column: string, keys: readonly string[]) => string;
  readonly urlHost: (column: string) => string;
  readonly urlPath: (column: string) => string;
  readonly urlParameter: (column: string, name: string) => string;
}

type WithTable = (table: string) => Dialect;

export const TESSERA: WithTable = (table) => ({
  table,
  timestamp: (ms) => `from_milliseconds(${ms})`,
  bin: (minutes) => `bin(time, ${minutes}m)`,
  hour: 'hour(time)',
  newest: (column) => `max_by(${column}, time)`,
  percentile: (column, at) => `approx_percentile(${column}, ${at})`,
  countIf: (condition) => `count_if(${condition})`,
  deviation: (column) => `stddev_samp(${column})`,
  approxDistinct: (column) => `approx_distinct(${column})`,
  matches: (column, pattern) => `regexp_like(${column}, '${pattern}')`,
  extract: (column, pattern) => `regexp_extract(${column}, '${pattern}', 1)`,
  json: (column, keys) => `json_extract_scalar(${column}, '$.${keys.join('.')}')`,
  urlHost: (column) => `url_extract_host(${column})`,
  urlPath: (column) => `url_extract_path(${column})`,
  urlParameter: (column, name) => `url_extract_parameter(${column}, '${name}')`,
});

export const DUCKDB: WithTable = (table) => ({
  ...TESSERA(table),
  timestamp: (ms) => `make_timestamp_ns(${ms}000000)`,
  bin: (minutes) => `time_bucket(INTERVAL '${minutes} minutes', time)`,
  newest: (column) => `arg_max(${column}, time)`,
  percentile: (column, at) => `approx_quantile(${column}, ${at})`,
  approxDistinct: (column) => `approx_count_distinct(${column})`,
  matches: (column, pattern) => `regexp_matches(${column}, '${pattern}')`,
  json: (column, keys) => `json_extract_string(${column}, '$.${keys.join('.')}')`,
  // DuckDB has no URL functions. These patterns suffice for the generated URLs.
  urlHost: (column) => `regexp_extract(${column}, '^https://([^/]+)', 1)`,
  urlPath: (column) => `regexp_extract(${column}, '^https://[^/]+([^?]*)', 1)`,
  urlParameter: (column, name) => `regexp_extract(${column}, '[?&]${name}=([^&]*)', 1)`,
});

/**
 * DuckDB with exact distinct counts, and with percentiles as Timestream defines them: the value at
 * zero-based rank floor(p·n). DuckDB and ClickHouse interpolate between two values, which gives
 * very different results for small groups.
 */
export const EXACT: WithTable = (table) => ({
  ...DUCKDB(table),
  approxDistinct: (column) => `count(DISTINCT ${column})`,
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
  approxDistinct: (column) => `uniq(${column})`,
  matches: (column, pattern) => `match(${column}, '${pattern}')`,
  extract: (column, pattern) => `extract(${column}, '${pattern}')`,
  json: (column, keys) => `JSONExtractString(${column}, '${keys.join("', '")}')`,
  urlHost: (column) => `domain(${column})`,
  urlPath: (column) => `path(${column})`,
  urlParameter: (column, name) => `extractURLParameter(${column}, '${name}')`,
});
