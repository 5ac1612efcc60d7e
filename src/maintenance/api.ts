/** Background maintenance of tiles: sealing, compaction, retention and erasure. */
export { CRASH_POINTS, type CrashPoint, type ReachCrashPoint } from './crash-points.ts';
export { Erasures } from './erasure/erasures.ts';
export { trustedClock } from './expiry/expiry-clock.ts';
export { planSeal } from './objects/plan-seal.ts';
export { type Compactors, RemoteCompaction, serveCompaction } from './objects/remote-compaction.ts';
export type { InliningDeps } from './offload/inline-manifest.ts';
export { inlineManifest } from './offload/inline-manifest.ts';
export { TileOffloader } from './offload/tile-offloader.ts';
export { waitForRepair } from './policy/misplaced-rows.ts';
export { type TileSettings, tileSettings } from './policy/tile-settings.ts';
export { FailingTiles } from './scheduler/failing-tiles.ts';
export { TileScheduler, type TileSchedulerOptions } from './scheduler/tile-scheduler.ts';
export { type Sealer, ThreadSealer } from './seal/sealer.ts';
