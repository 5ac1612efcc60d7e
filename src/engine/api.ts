/**
 * Runs SQL with DuckDB. No other folder uses DuckDB.
 *
 *   SQL the lowering wrote ──► Engine.run ──► ResultStream ──► ResultChunk ──► VectorView (columns)
 *                                │  ▲
 *              ScanSource ◄──────┘  └──────► ScalarFunction
 *          FROM ${tableOf(id)}              name(arg, …)
 *
 * This folder handles SQL text, columns and functions. It knows nothing of tiles, of Timestream's
 * dialect or of the API. An engine can run in a worker thread as well as in the main thread. It
 * calls scans and functions on the thread that opened it.
 *
 * Other folders import this file alone. The types are explained where they are declared.
 */

export { type Engine, openEngine, type RunOptions } from './engine.ts';
export { EngineError, type EngineErrorKind } from './engine-error.ts';
export type { EngineOptions } from './open-database.ts';
export { perRow, type RowFunction, readerOf, readRows } from './per-row.ts';
export type { AbortSignalLike, ResultChunk, ResultStream } from './query-stream.ts';
export type { ArgumentType, ScalarFunction, VectorValue } from './scalar-function.ts';
export {
  type ColumnType,
  type ListType,
  SCAN_ROWS_MAX,
  SCAN_RUNS_MAX,
  type ScanColumn,
  type ScanCursor,
  type ScanDictionary,
  type ScanSource,
  scanDictionary,
} from './scan-source.ts';
export type { ScalarType, VectorType } from './vector.ts';
export { type ResultVector, Validity, type VectorView, type ViewOf, viewOf } from './vector.ts';
