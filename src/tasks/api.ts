/**
 * Work that goes on behind requests: the life of tiles from hot rows to objects to their expiry,
 * scheduled queries, and batch loads.
 */
export { LoadKeeper } from './batch-load/load-keeper.ts';
export { modelFault } from './batch-load/load-plan.ts';
export { RowLoads } from './batch-load/load-rows.ts';
export { CRASH_POINTS, type CrashPoint, type ReachCrashPoint } from './crash-points.ts';
export { believedClock } from './expiry-clock.ts';
export { notificationCounter } from './metrics.ts';
export { waitForRepair } from './misplaced-rows.ts';
export { NotificationQueue } from './notifications/notification-queue.ts';
export { QueryNotifications } from './notifications/query-notifications.ts';
export { Purges } from './purges.ts';
export { type RowChangesOptions, rowChanges } from './row-changes.ts';
export { targetFault } from './schedules/check-target.ts';
export { ScheduleKeeper, type ScheduleKeeperOptions } from './schedules/schedule-keeper.ts';
export { planSeal } from './seal-order.ts';
export { type Sealer, ThreadSealer } from './sealer.ts';
export { tableChanges } from './table-changes.ts';
export { TableRestores } from './table-restores.ts';
export { TileKeeper, type TileKeeperOptions } from './tile-keeper.ts';
export { type TileSettings, tileSettings } from './tile-settings.ts';
