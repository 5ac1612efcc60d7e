/** Background maintenance of tiles: sealing, compaction, retention, mutations and erasure. */
export { CRASH_POINTS, type CrashPoint, type ReachCrashPoint } from './crash-points.ts';
export { Erasures } from './erasures.ts';
export { trustedClock } from './expiry-clock.ts';
export { FailingTiles } from './failing-tiles.ts';
export { inlineManifest } from './inline-manifest.ts';
export { waitForRepair } from './misplaced-rows.ts';
export { planSeal } from './plan-seal.ts';
export { type Compactors, RemoteCompaction, serveCompaction } from './remote-compaction.ts';
export { type PausingWrites, type RowChangesOptions, rowChanges } from './row-changes.ts';
export { type Sealer, ThreadSealer } from './sealer.ts';
export { tableChanges } from './table-changes.ts';
export { TableRestores } from './table-restores.ts';
export { TileOffloader } from './tile-offloader.ts';
export { TileScheduler, type TileSchedulerOptions } from './tile-scheduler.ts';
export { type TileSettings, tileSettings } from './tile-settings.ts';
export { viewObjects, withViewRows } from './view-objects.ts';
