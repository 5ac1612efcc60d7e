/** Background maintenance of tiles: sealing, compaction, retention and erasure. */
export { CRASH_POINTS, type CrashPoint, type ReachCrashPoint } from './crash-points.ts';
export { Erasures } from './erasure/erasures.ts';
export { trustedClock } from './expiry/expiry-clock.ts';
export { planLoad, planSeal, sortKeyOf, targetTile } from './objects/plan-seal.ts';
export { type Compactors, RemoteCompaction, serveCompaction } from './objects/remote-compaction.ts';
export { retireObjects, writeObjects } from './objects/write-objects.ts';
export type { InliningDeps } from './offload/inline-manifest.ts';
export { inlineManifest } from './offload/inline-manifest.ts';
export { TileOffloader } from './offload/tile-offloader.ts';
export { waitForRepair } from './policy/misplaced-rows.ts';
export { objectsFor } from './policy/object-size.ts';
export { longSeriesRows, sealedSlots } from './policy/retiling.ts';
export { type TileSettings, tileSettings } from './policy/tile-settings.ts';
export { spanMax } from './policy/tile-times.ts';
export { FailingTiles } from './scheduler/failing-tiles.ts';
export { TileScheduler, type TileSchedulerOptions } from './scheduler/tile-scheduler.ts';
export {
  alignedBytes,
  type BlockContents,
  blockContents,
  type LoadedRows,
  type LoadOutcome,
  NO_COLUMN,
  NO_SERIES,
  type RowBlock,
  type SpilledBlock,
} from './seal/loaded/load-protocol.ts';
export { readBlocks } from './seal/loaded/read-blocks.ts';
export {
  forEachEntry,
  placeOf,
  type SeriesKeys,
  type SeriesRanks,
  sharedInts,
  valueAt,
} from './seal/loaded/series-keys.ts';
export type { SealJob } from './seal/seal-protocol.ts';
export { type Sealer, ThreadSealer } from './seal/sealer.ts';
