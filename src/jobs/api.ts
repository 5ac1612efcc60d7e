/** Jobs that users define: batch loads, scheduled queries and alerts, with their notifications. */

export { type Alert, FAILING, isAboutRule, messageOf } from './alerts/alert.ts';
export { groupKeyOf, type RuleStatus } from './alerts/database-rules.ts';
export { measuresOf } from './alerts/messages.ts';
export { RuleScheduler } from './alerts/rule-scheduler.ts';
export { BatchLoadScheduler } from './batch-load/batch-load-scheduler.ts';
export { ColumnLoads } from './batch-load/load-columns.ts';
export { modelError } from './batch-load/load-plan.ts';
export { RowLoads } from './batch-load/load-rows.ts';
export { LoadStreams, type StreamProgress } from './batch-load/load-streams.ts';
export type { LoadedRows, LoadTarget } from './batch-load/request-writer.ts';
export { notificationCounter } from './metrics.ts';
export { NotificationQueue } from './notifications/notification-queue.ts';
export { QueryNotifications } from './notifications/query-notifications.ts';
export { targetError } from './schedules/check-target.ts';
export { QueryScheduler, type QuerySchedulerOptions } from './schedules/query-scheduler.ts';
export { storedSeries } from './stored-series.ts';
