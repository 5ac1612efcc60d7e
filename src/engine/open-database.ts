/**
 * Opens a sandboxed DuckDB instance, with settings for a process that runs for months. The reason
 * for each setting:
 *
 *   wal_autocheckpoint            Checkpoints of an instance in memory only make writers wait.
 *   allocator_background_threads  Memory of finished statements is returned to the system.
 *   errors_as_json                The text of an error then contains its type.
 *   error_on_division_by_zero     Generated SQL tests its divisors itself, to raise the error of
 *                                 the function that divides, and to fail quietly inside TRY.
 *   parquet_metadata_cache,       Both caches would fill the memory limit with deleted files. All
 *   enable_external_file_cache    files are local, so the operating system caches them.
 *   validate_external_file_cache  Files are never changed, so cached ones need not be checked.
 *   common_subexpressions         This optimizer computes what TRY, COALESCE or CASE contain twice
 *                                 for all rows, and so fails in rows that do not need it.
 *   common_subplan                This optimizer materializes equal parts of a plan. A join above
 *                                 them then uses only one of two inequalities, in quadratic time.
 *   grouping_sets                 This optimizer takes cubic time in the number of sets, and cannot
 *                                 be interrupted.
 *   join_elimination              This optimizer drops an outer join below DISTINCT if its columns
 *                                 are unused, although a window or a LIMIT in between sees its
 *                                 rows.
 *   outer_join_simplification     This optimizer turns `LEFT JOIN … WHERE x IS NULL` into an anti
 *                                 join, which returns wrong rows for some conditions.
 *   partial_aggregate_pushdown    This optimizer aggregates before a join, and so fails in rows
 *                                 that the join excludes. Our planner does the same where it pays.
 *   max_expression_depth          Our own limits on nesting apply first, with messages for users.
 *   autoinstall, autoload         No extension is ever downloaded.
 *   enable_external_access        SQL has no network, and only files in allowed_directories.
 *   lock_configuration            It comes last, and then only allowed_configs can be changed.
 */

import duckdb from '@duckdb/node-bindings';
import { ENGINE_EXPRESSION_DEPTH_MAX } from '../base/limits/query.ts';
import { quotedText } from '../base/text/sql-quotes.ts';
import { type ThrownErrors, toEngineError } from './engine-error.ts';

export interface EngineOptions {
  readonly memoryLimitBytes: number;
  readonly threads: number;
  /** How many threads there are while a large statement runs; `threads` when absent. */
  readonly threadsMax?: number;
  /** The spill directory for data that exceeds the memory limit. It is created on first use. */
  readonly tempDirectory: string;
  /**
   * A double in shared memory: the current size limit of the spill directory, in bytes. Without it,
   * spilling may use nearly all free disk space.
   */
  readonly spillLimit?: SharedArrayBuffer;
  /** Bytes of the spill limit that other files of the same thread currently use. */
  readonly spillTaken?: () => number;
  /**
   * The directories in which SQL may read and write files. Their files must never be overwritten.
   */
  readonly allowedDirectories: readonly string[];
  /** Keeps footers and pages in memory. Only for an instance whose files are never deleted. */
  readonly cachesFiles?: boolean;
}

const DISABLED_OPTIMIZERS = [
  'common_subexpressions',
  'common_subplan',
  'grouping_sets',
  'join_elimination',
  'outer_join_simplification',
  'partial_aggregate_pushdown',
];

const CHANGEABLE_SETTINGS = [
  'max_streaming_buffer_size',
  'max_temp_directory_size',
  'threads',
  'memory_limit',
  'allocator_bulk_deallocation_flush_threshold',
];

export async function openDatabase(
  options: EngineOptions,
  thrown: ThrownErrors,
): Promise<duckdb.Database> {
  try {
    const config = duckdb.create_config();
    duckdb.set_config(config, 'threads', String(options.threads));
    const database = await duckdb.open(':memory:', config);
    const connection = await duckdb.connect(database);
    for (const statement of settings(options)) await duckdb.query(connection, statement);
    duckdb.disconnect_sync(connection);
    return database;
  } catch (error) {
    throw toEngineError(error, thrown);
  }
}

function settings(options: EngineOptions): readonly string[] {
  const { cachesFiles = false } = options;
  const allowed = options.allowedDirectories.map(quotedText).join(', ');
  return [
    `SET GLOBAL memory_limit = '${options.memoryLimitBytes} B'`,
    `SET GLOBAL temp_directory = ${quotedText(options.tempDirectory)}`,
    `SET GLOBAL wal_autocheckpoint = '1TB'`,
    `SET GLOBAL allocator_background_threads = true`,
    `SET GLOBAL errors_as_json = true`,
    `SET GLOBAL error_on_division_by_zero = false`,
    `SET GLOBAL parquet_metadata_cache = ${cachesFiles}`,
    `SET GLOBAL enable_external_file_cache = ${cachesFiles}`,
    `SET GLOBAL validate_external_file_cache = 'NO_VALIDATION'`,
    `SET GLOBAL disabled_optimizers = '${DISABLED_OPTIMIZERS.join(',')}'`,
    // DuckDB would compare all pairs of rows if it estimates that the left side is small.
    `SET GLOBAL asof_loop_join_threshold = 0`,
    `SET GLOBAL max_expression_depth = ${ENGINE_EXPRESSION_DEPTH_MAX}`,
    `SET GLOBAL autoinstall_known_extensions = false`,
    `SET GLOBAL autoload_known_extensions = false`,
    `SET GLOBAL allowed_directories = [${allowed}]`,
    `SET GLOBAL enable_external_access = false`,
    `SET GLOBAL allowed_configs = [${CHANGEABLE_SETTINGS.map(quotedText).join(', ')}]`,
    `SET GLOBAL lock_configuration = true`,
  ];
}
