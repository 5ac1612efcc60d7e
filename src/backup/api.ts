/**
 * Continuous backup and point-in-time recovery (docs/internals/backup.md).
 *
 *   a server    restore point index ─► Archiver ─► repository     a few seconds behind
 *   a command   repository ─► timeline ─► restore point ─► a new data directory, cluster or table
 */

export { Archiver, type ArchiverOptions } from './archive/archiver.ts';
export { ClusterIndex } from './archive/cluster-index.ts';
export { ClusterProgress } from './archive/cluster-progress.ts';
export { FileCopies } from './archive/file-copies.ts';
export {
  copiesIn,
  copyFromAny,
  failOnLostCopy,
  fetchCopy,
  ObjectCopies,
} from './archive/object-copies.ts';
export {
  chainsWrittenBy,
  localProgress,
  type Progress,
  readLocalProgress,
} from './archive/progress.ts';
export { type SnapshotOptions, type SourceState, storeSnapshot } from './archive/snapshot.ts';
export { TimestampIndex } from './archive/timestamp-index.ts';
export { BackupWatermark } from './archive/watermark.ts';
export { BackupDamaged, RepositoryChanged, RepositoryMismatch } from './errors.ts';
export { bytesOfChain } from './repository/chains.ts';
export {
  clusterIdentity,
  directoryIdentity,
  type Identity,
  type IdentityStore,
  restoredIdentity,
} from './repository/identity.ts';
export { newId, objectKey } from './repository/layout.ts';
export { rekey } from './repository/rekey.ts';
export {
  checkRepository,
  isRepository,
  openRepository,
  type Repository,
  type RepositoryReader,
  readRepository,
} from './repository/repository.ts';
export { type BackupFiles, openTarget, readTarget, type Target } from './repository/target.ts';
export { listTimelines, type Timeline } from './repository/timelines.ts';
export {
  type Candidate,
  candidateIn,
  candidateInChain,
  candidatesAt,
  forkedIdentity,
} from './restore/choose-timeline.ts';
export type { Loss } from './restore/losses.ts';
export {
  type RestoreDestination,
  type RestoreSource,
  type RestoreSummary,
  restore,
  restoreLogs,
  restoreObjects,
} from './restore/restore.ts';
export { type RestorePoint, restorePointOf } from './restore/restore-point.ts';
export { TableRestores } from './restore/table-restores.ts';
export { type UploadedTable, uploadTable } from './restore/table-upload.ts';
export type { BackupMetrics, BackupStatus } from './status.ts';
export { forgetTimeline } from './upkeep/forget.ts';
export { type IncompleteSpan, Reachability } from './upkeep/reachability.ts';
