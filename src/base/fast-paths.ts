/**
 * Lists the fast paths of queries. A fast path is an optimisation that computes a result, or part
 * of one, in another way than the reference: SQL over all rows of each table.
 *
 * Every fast path follows three rules:
 *
 * 1. It is an allow-list. It destructures everything that it is given and passes the rest to
 *    `noOtherFields`, so a new field of a plan does not compile until it has decided about it.
 * 2. It can be disabled for one statement, alone or with all others (query/parse/hints.ts).
 * 3. It records when it is used. The differential test fails if it never exercises a fast path.
 */

/** The name of each fast path, as hints, EXPLAIN and metrics spell it, and what it does. */
export const FAST_PATH_DESCRIPTIONS = [
  ['plan_cache', 'reuses the plan of an earlier statement that differs only in constants'],
  ['request_threads', 'runs a small query in the request thread that has received it'],
  ['constant_row', 'answers a SELECT of constants without a query worker'],
  [
    'normalization',
    'rewrites WITH clauses, arithmetic on times, sub-queries for the nearest row and typed keys into standard forms',
  ],
  ['pruning', 'skips tiles, objects and series by predicates on time, measure name and dimensions'],
  ['join_pruning', 'prunes one side of a join by the keys of VALUES or of a filtered lookup table'],
  [
    'series_index',
    'finds series and distinct values in the indexes of objects, and reads only their pages',
  ],
  ['scan_filters', 'evaluates other predicates in the scan, before SQL reads the rows'],
  [
    'early_evaluation',
    'evaluates an expression that can fail before the joins and conditions that exclude rows from it',
  ],
  ['kernels', 'aggregates the columns of tiles in place, without SQL'],
  [
    'file_kernels',
    'runs a kernel or a search on the row groups of uncached objects, instead of SQL',
  ],
  ['semi_joins', 'evaluates IN with a sub-query of strings in a kernel, on their ordinals'],
  ['series_windows', 'computes windows over series in order of time, without sorting'],
  ['series_joins', 'computes an ASOF JOIN of series by merging them, without sorting'],
  [
    'band_joins',
    'joins on a window of time by buckets of that width, instead of comparing all pairs',
  ],
  ['lookup_joins', 'aggregates the rows of each series before they are joined by its dimensions'],
  [
    'point_interpolation',
    'joins each time with its two nearest points instead of a whole time series',
  ],
  [
    'window_passes',
    'computes large windows, and aggregates that keep all values, in several passes over some partitions or groups each',
  ],
  ['two_phase_aggregation', 'lets SQL aggregate the groups of a kernel instead of rows'],
  ['direct_groups', 'sorts, limits and returns the groups of a kernel without SQL'],
  ['direct_rows', 'returns rows of tiles without SQL'],
  [
    'top_rows',
    'finds the rows of ORDER BY a time or number with LIMIT before it reads other columns',
  ],
  ['top_bins', 'reads only the newest or oldest bins for ORDER BY a bin of time with LIMIT'],
  ['last_rows', 'reads only the last row of each series for max_by(x, time) and similar queries'],
  ['last_value_cache', 'takes the last rows of sealed series from a cache instead of from objects'],
  ['tile_index', 'takes count(*), min(time) and max(time) of objects from the tile index'],
  ['summaries', 'aggregates the stored summaries of objects instead of their rows'],
  ['object_cache', 'reads objects as decoded series in memory instead of as Parquet files'],
  ['column_cache', 'scans packed columns in memory instead of Parquet files'],
  ['overlap_check', 'skips deduplication if summaries prove that late rows replace no stored row'],
  ['memory_deduplication', 'finds the newest version of each row in memory instead of by a join'],
  ['parallel_scan', 'divides a scan among the query workers'],
  ['subplans', 'has other processes of a cluster run SQL or PromQL on some objects or series each'],
  ['remote_aggregation', 'has other processes of a cluster send groups instead of rows'],
  [
    'subquery_comparison',
    'evaluates IN, ANY and ALL over doubles, arrays and rows without comparing all pairs',
  ],
  ['native_strings', 'computes regular expression, URL and JSON functions without JavaScript'],
  ['reduce_sum', 'computes a reduce() that only adds for all elements at once'],
] as const;

export type FastPath = (typeof FAST_PATH_DESCRIPTIONS)[number][0];

export const FAST_PATHS: readonly FastPath[] = FAST_PATH_DESCRIPTIONS.map(([name]) => name);

/** Names that hints still accept, and the fast paths that now do their work. */
export const FORMER_FAST_PATHS: ReadonlyMap<string, readonly FastPath[]> = new Map([
  ['top_in_memory', ['top_rows']],
  ['top_values', ['top_rows']],
  ['lag_kernels', ['series_windows']],
]);

/** The fast paths that one statement may use, and those that it does use. */
export class FastPaths {
  readonly disabled: readonly FastPath[];
  readonly #used = new Set<FastPath>();

  constructor(disabled: readonly FastPath[] = []) {
    this.disabled = disabled;
  }

  allows(path: FastPath): boolean {
    return !this.disabled.includes(path);
  }

  recordUse(path: FastPath): void {
    this.#used.add(path);
  }

  get used(): ReadonlySet<FastPath> {
    return this.#used;
  }
}

/**
 * Compiles only if its argument has no fields, not even optional ones. A fast path calls it with
 * the rest of what it has destructured:
 *
 *     const { keys, aggregates, ...rest } = kernel;
 *     noOtherFields(rest);
 */
export function noOtherFields<Rest>(_rest: Rest & Record<keyof Rest, never>): void {}

/** The same for a type, in code that every small query runs: collecting a rest is slow. */
export function noFieldsLeft<_Rest extends Partial<Record<keyof _Rest, never>>>(): void {}
