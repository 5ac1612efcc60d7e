/** Public interface of query execution. */

export { CHANGE_ACTIONS } from './prepare/analyse-allowed.ts';
export {
  keyCollision,
  type MutationStep,
  measureInUse,
  type Precondition,
  sharedKeyQuery,
} from './prepare/plan-mutation.ts';
export type { PrepareOptions } from './prepare/plan-statement.ts';
export { type ValidatedStatement, validateStatement } from './prepare/plan-statement.ts';
export type { BackupReport, MemberReport } from './prepare/present-rows.ts';
export type { FileOfRows, SelectedRows } from './prepare/selected-rows.ts';
export { inRange, qualifiedName, timeColumnOf } from './prepare/view-queries.ts';
export { arrowFraming } from './run/encoding/arrow/arrow-stream.ts';
export {
  type ColumnInfo,
  columnInfoJson,
  columnsOfInfo,
  sqlTypeOf,
  type WireType,
} from './run/encoding/column-info.ts';
export type { ResultFraming } from './run/encoding/columnar-encoder.ts';
export { type PageEncoding, transcode, WIRE_ENCODINGS } from './run/encoding/encodings.ts';
export { parquetFraming } from './run/encoding/parquet-pages.ts';
export { type ResultRow, scalarText, valuesOf } from './run/encoding/typed-values.ts';
export { columnsOf, type FixedResult } from './run/fixed-pages.ts';
export { WorkerPool, type WorkerPoolOptions } from './run/worker-pool.ts';
export type {
  ChangeRows,
  ChangeTable,
  MutationResult,
  RowsChange,
  ViewObjects,
  ViewReplacement,
} from './service/change-rows.ts';
export { type QueryMetrics, queryMetrics, workerPoolMetrics } from './service/metrics.ts';
export type { QueryInsights } from './service/query-insights.ts';
export type { QueryResult } from './service/query-result.ts';
export {
  createQueryService,
  type QueryRequest,
  type QueryService,
} from './service/query-service.ts';
export type {
  InsertRequest,
  InsertResult,
  StatementSender,
  TableStatements,
} from './service/table-statements.ts';
export { SmallQueries, type SmallQueriesOptions } from './threads/small-queries.ts';
export type { SnapshotLender } from './threads/snapshot-lender.ts';
export type { KeptResult, LentSnapshot, SnapshotLoan, TableCopy } from './threads/snapshot-loan.ts';
