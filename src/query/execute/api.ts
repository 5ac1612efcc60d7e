/** Public interface of query execution. */

export { CHANGE_ACTIONS } from '../resolve/analyse-allowed.ts';
export { inRange, qualifiedName, timeColumnOf } from '../resolve/view-queries.ts';
export { arrowFraming } from '../results/encoding/arrow/arrow-stream.ts';
export {
  type ColumnInfo,
  columnInfoJson,
  columnsOfInfo,
  sqlTypeOf,
  type WireType,
} from '../results/encoding/column-info.ts';
export type { ResultFraming } from '../results/encoding/columnar-encoder.ts';
export { type PageEncoding, transcode, WIRE_ENCODINGS } from '../results/encoding/encodings.ts';
export { parquetFraming } from '../results/encoding/parquet-pages.ts';
export { type ResultRow, scalarText, valuesOf } from '../results/encoding/typed-values.ts';
export { columnsOf, type FixedResult } from '../results/fixed-pages.ts';
export type {
  ChangeRows,
  ChangeTable,
  MutationResult,
  RowsChange,
  ViewObjects,
  ViewReplacement,
} from '../../mutations/change-rows.ts';
export {
  keyCollision,
  type MutationStep,
  measureInUse,
  type Precondition,
  sharedKeyQuery,
} from '../../mutations/plan/plan-mutation.ts';
export type { FileOfRows, SelectedRows } from '../../mutations/plan/selected-rows.ts';
export type { BackupReport, MemberReport } from '../../statements/show/present-rows.ts';
export type {
  InsertRequest,
  InsertResult,
  StatementSender,
  TableStatements,
} from '../../statements/table-statements.ts';
export { writePart } from './service/unload-parts.ts';
export type { PrepareOptions } from '../../statements/validate-statement.ts';
export { type ValidatedStatement, validateStatement } from '../../statements/validate-statement.ts';
export { workerPoolMetrics } from './run/metrics.ts';
export { WorkerPool, type WorkerPoolOptions } from './run/worker-pool.ts';
export { type QueryMetrics, queryMetrics } from './service/metrics.ts';
export { metricsResponse } from './service/metrics-response.ts';
export type { QueryInsights } from '../../statements/service/query-insights.ts';
export type { QueryResult } from './service/query-result.ts';
export {
  createQueryService,
  type QueryRequest,
  type QueryService,
} from '../../statements/service/query-service.ts';
export { SmallQueries, type SmallQueriesOptions } from './threads/small-queries.ts';
export type { SnapshotLender } from './threads/snapshot-lender.ts';
export type { KeptResult, LentSnapshot, SnapshotLoan, TableCopy } from './threads/snapshot-loan.ts';
