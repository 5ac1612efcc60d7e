/**
 * The public interface of query execution, which turns the text of a query into pages of results.
 * Start with service/query-engine.ts.
 *
 *     prepare/   plans a statement, takes its snapshot and chooses its physical plan
 *     run/       runs a physical plan in a thread, and manages the query workers
 *     service/   connects the two: queueing, retries, tokens and errors
 *     threads/   runs small queries in the threads that serve client connections
 *
 * It also exports what higher layers need from neighbouring directories, such as result encodings.
 */

export { ScannedTable } from '../physical/scanned-table.ts';
export { CHANGE_ACTIONS } from '../resolve/analyse-allowed.ts';
export { inRange, qualifiedName } from '../resolve/views/view-queries.ts';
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
export { type RecordLayout, recordPageOf } from '../results/encoding/record-pages.ts';
export { type ResultRow, scalarText, valuesOf } from '../results/encoding/typed-values.ts';
export { columnsOf, type FixedResult } from '../results/fixed-pages.ts';
export { queryOf } from './prepare/inner-query.ts';
export type { PreparedQuery } from './prepare/open-statement.ts';
export type { FixedStatement, OtherStatement } from './prepare/plan-statement.ts';
export type { PreparedStatement } from './prepare/prepare-statement.ts';
export { workerPoolMetrics } from './run/metrics.ts';
export { WorkerPool, type WorkerPoolOptions } from './run/worker-pool.ts';
export { timeoutError } from './service/client-errors.ts';
export { ClientTokens, PageTokens } from './service/client-tokens.ts';
export { EndedResults } from './service/ended-results.ts';
export { type QueryMetrics, queryMetrics } from './service/metrics.ts';
export type { ExecuteSql, OwnRead } from './service/query-engine.ts';
export { QueryEngine } from './service/query-engine.ts';
export type { QueryInsights, ScanInsights } from './service/query-insights.ts';
export { scanInsights } from './service/query-insights.ts';
export type { QueryResult } from './service/query-result.ts';
export type { ConsumeRows } from './service/statement-pages.ts';
export { VALUES_PAGE } from './service/statement-pages.ts';
export type { PreparerOptions, StatementRequest } from './service/statement-preparer.ts';
export { writePart } from './service/unload-parts.ts';
export { SmallQueries, type SmallQueriesOptions } from './threads/small-queries.ts';
export { SnapshotLender } from './threads/snapshot-lender.ts';
export type { KeptResult, LentSnapshot, SnapshotLoan, TableCopy } from './threads/snapshot-loan.ts';
