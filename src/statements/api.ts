/** Statements: the service that clients send them to, and what each kind does. */

export type { ChangeDeps } from './sent-statement.ts';
export { metricsResponse, readMetrics } from './service/metrics-response.ts';
export type { QueryRequest, QueryService } from './service/query-service.ts';
export { createQueryService } from './service/query-service.ts';
export { resultPages, resultRows } from './service/result-rows.ts';
export type { SeriesReader } from './service/view-series.ts';
export type { HotTiles } from './show/catalog-rows.ts';
export type { BackupReport, MemberReport } from './show/present-rows.ts';
export type { PrepareOptions, ValidatedStatement } from './validate-statement.ts';
