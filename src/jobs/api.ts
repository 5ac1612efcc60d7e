/** Jobs that users define: batch loads, scheduled queries with their notifications, and INSERT. */
export { BatchLoadScheduler } from './batch-load/batch-load-scheduler.ts';
export { ColumnLoads } from './batch-load/load-columns.ts';
export { modelError } from './batch-load/load-plan.ts';
export { RowLoads } from './batch-load/load-rows.ts';
export type { LoadedRows, LoadTarget } from './batch-load/request-writer.ts';
export { notificationCounter } from './metrics.ts';
export { NotificationQueue } from './notifications/notification-queue.ts';
export { QueryNotifications } from './notifications/query-notifications.ts';
export { targetError } from './schedules/check-target.ts';
export { QueryScheduler, type QuerySchedulerOptions } from './schedules/query-scheduler.ts';
export { type ViewRowsDeps, viewRows } from '../views/view-rows.ts';
export { pagesOf } from './server-step.ts';
export { atomicWrites, type WriteAtomically } from '../transactions/atomic-write.ts';
export { InsertRollbacks } from '../transactions/insert-rollbacks.ts';
export { type StatementDeps, tableStatements } from '../statements/insert/table-statements.ts';
export { whileWritesWait } from '../transactions/write-pause.ts';
export { storedSeries } from './stored-series.ts';
