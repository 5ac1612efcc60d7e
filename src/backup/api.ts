/**
 * Continuous backup and point-in-time recovery (docs/internals/backup.md).
 *
 *   a server    restore point index ─► Archiver ─► repository     a few seconds behind
 *   a command   repository ─► timeline ─► restore point ─► a new data directory, cluster or table
 */

export { Archiver, type ArchiverOptions } from './archiver.ts';
export { bytesOfChain } from './chains.ts';
export {
  type Candidate,
  candidateIn,
  candidateInChain,
  candidatesAt,
  forkedIdentity,
} from './choose-timeline.ts';
export { ClusterIndex } from './cluster-index.ts';
export { ClusterProgress } from './cluster-progress.ts';
export { BackupDamaged, RepositoryChanged, RepositoryMismatch } from './errors.ts';
export { FileCopies } from './file-copies.ts';
export { forgetTimeline } from './forget.ts';
export {
  clusterIdentity,
  directoryIdentity,
  type Identity,
  type IdentityStore,
  restoredIdentity,
} from './identity.ts';
export { newId, objectKey } from './layout.ts';
export type { Loss } from './losses.ts';
export { copiesIn, copyFromAny, failOnLostCopy, fetchCopy, ObjectCopies } from './object-copies.ts';
export { chainsWrittenBy, localProgress, type Progress, readLocalProgress } from './progress.ts';
export { type IncompleteSpan, Reachability } from './reachability.ts';
export { rekey } from './rekey.ts';
export {
  checkRepository,
  isRepository,
  openRepository,
  type Repository,
  type RepositoryReader,
  readRepository,
} from './repository.ts';
export {
  type RestoreDestination,
  type RestoreSource,
  type RestoreSummary,
  restore,
  restoreLogs,
  restoreObjects,
} from './restore.ts';
export { type RestorePoint, restorePointOf } from './restore-point.ts';
export { type SnapshotOptions, type SourceState, storeSnapshot } from './snapshot.ts';
export type { BackupMetrics, BackupStatus } from './status.ts';
export { type UploadedTable, uploadTable } from './table-upload.ts';
export { type BackupFiles, openTarget, readTarget, type Target } from './target.ts';
export { listTimelines, type Timeline } from './timelines.ts';
export { TimestampIndex } from './timestamp-index.ts';
export { BackupWatermark } from './watermark.ts';
