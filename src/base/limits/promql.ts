/** Limits of PromQL, and of the metadata of metrics. */

// --- PromQL ---

/** Characters of an expression, or of all series selectors of one request. @public */
export const PROMQL_LENGTH_MAX = 65_536;

/** The depth to which operators, calls and parentheses can be nested. @public */
export const PROMQL_DEPTH_MAX = 256;

/** Series selectors in one statement or request. @public */
export const PROMQL_SELECTORS_MAX = 200;

/** Characters of all regular expressions in an expression, multiplied by their repeat counts. @public */
export const PROMQL_PATTERN_SIZE_MAX = 200_000;

/** Intervals between the steps of a range query, as in Prometheus. @public */
export const PROMQL_STEPS_MAX = 11_000;

/** Steps of a subquery. @public */
export const PROMQL_SUBQUERY_STEPS_MAX = 1_000_000;

/** Series that one selector matches at the same time. @public */
export const PROMQL_SERIES_MAX = 1_000_000;

/** Samples that a query holds at once, as in Prometheus. Its worker's memory may allow fewer. @public */
export const PROMQL_SAMPLES_MAX = 50_000_000;

/** Values that the selectors of a query read from views and lookup tables. @public */
export const PROMQL_VIEW_VALUES_MAX = 1_000_000;

/** How long a query waits for a worker unless it has a `timeout`, as in Prometheus. @public */
export const PROMQL_QUEUE_MS_DEFAULT = 120_000;

/** How long a series counts as active after its last sample. @public */
export const ACTIVE_SERIES_MS = 3_600_000;

/** Distinct combinations of type, unit and help that are kept for one metric. @public */
export const METRIC_DESCRIPTIONS_MAX = 8;

/** Characters that are kept of a metric's help. @public */
export const METRIC_HELP_CHARS_MAX = 1024;

/** Characters of the metadata of a table. From half of this on, help is left out. @public */
export const METRIC_METADATA_CHARS_MAX = 2 * 1024 * 1024;
