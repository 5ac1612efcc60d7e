/**
 * Runs SQL with DuckDB. No other module uses DuckDB directly.
 *
 *   SQL the lowering wrote ──► Engine.run ──► ResultStream ──► ResultChunk ──► VectorView (columns)
 *                                │  ▲
 *              ScanSource ◄──────┘  └──────► ScalarFunction
 *          FROM ${tableOf(id)}              name(arg, …)
 *
 * This module deals only with SQL text, columns and functions. It knows nothing about tiles,
 * Timestream's dialect or the API. An engine can run in a worker thread or in the main thread, and
 * calls scans and functions on the thread that opened it.
 *
 * Other modules import only this file. The types are documented where they are declared.
 */

export type { EncodedTexts } from '../base/rows/vector-view.ts';
export { Validity, type VectorView, type ViewOf, viewOf } from '../base/rows/vector-view.ts';
export { type Engine, openEngine, type RunOptions } from './engine.ts';
export { EngineError, type EngineErrorKind } from './engine-error.ts';
export type { EngineOptions } from './open-database.ts';
export { perRow, type RowFunction, readerOf, readRows } from './per-row.ts';
export type { AbortSignalLike, ResultChunk, ResultStream } from './query-stream.ts';
export type { ArgumentType, ScalarFunction, VectorValue } from './scalar-function.ts';
export {
  type ColumnType,
  type ListType,
  SCAN_NOT_READY,
  SCAN_ROWS_MAX,
  SCAN_RUNS_MAX,
  type ScanColumn,
  type ScanCursor,
  type ScanDictionary,
  type ScanSource,
  scanDictionary,
} from './scan-source.ts';
export type { ResultVector, ScalarType, VectorType } from './vector.ts';
