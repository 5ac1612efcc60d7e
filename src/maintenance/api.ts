/** Background maintenance of tiles: sealing, compaction, retention, mutations and erasure. */
export { CRASH_POINTS, type CrashPoint, type ReachCrashPoint } from './crash-points.ts';
export { Erasures } from './erasure/erasures.ts';
export { trustedClock } from './expiry/expiry-clock.ts';
export { planSeal } from './objects/plan-seal.ts';
export { type Compactors, RemoteCompaction, serveCompaction } from './objects/remote-compaction.ts';
export { inlineManifest } from './offload/inline-manifest.ts';
export { TileOffloader } from './offload/tile-offloader.ts';
export { waitForRepair } from './policy/misplaced-rows.ts';
export { type TileSettings, tileSettings } from './policy/tile-settings.ts';
export { type PausingWrites, type RowChangesOptions, rowChanges } from '../statements/mutate/row-changes.ts';
export { FailingTiles } from './scheduler/failing-tiles.ts';
export { TileScheduler, type TileSchedulerOptions } from './scheduler/tile-scheduler.ts';
export { type Sealer, ThreadSealer } from './seal/sealer.ts';
export { tableChanges } from '../statements/ddl/table-changes.ts';
export { TableRestores } from '../backup/restore/table-restores.ts';
export { viewObjects, withViewRows } from '../views/view-objects.ts';
