/**
 * Backups, as other folders may use them.
 *
 *   a server     Moments ─► Copier ─► target           a few seconds behind
 *   a command    target ─► findMoment ─► restore       a folder that any server opens
 */

export { BackupDamaged } from './backup-damaged.ts';
export {
  bytesOfChain,
  findMoment,
  lastPart,
  listChains,
  provedMsOf,
  type StoredMoment,
} from './chains.ts';
export {
  type BackupMetrics,
  Copier,
  type CopierOptions,
  type CopyReport,
  type MetadataCopy,
} from './copier.ts';
export { copyOnce, type WholeMoment } from './copy-once.ts';
export { FileCopies } from './file-copies.ts';
export { KeptForBackup, type SharedReport } from './kept-for-backup.ts';
export { serverOf } from './layout.ts';
export { Moments, type NotedMoments } from './moments.ts';
export { copyFromAny, ObjectCopies } from './object-copies.ts';
export { tableNamed, withOneTable } from './one-table.ts';
export {
  CLUSTER_ID_KEY,
  clusterIdIn,
  type Progress,
  progressInFolder,
  readProgress,
  serverIdIn,
  writeServerId,
} from './progress.ts';
export { type Restored, type RestoredFolder, restore } from './restore.ts';
export { SharedMoments } from './shared-moments.ts';
export { SharedProgress } from './shared-progress.ts';
export { openTarget, readTarget, type StoredBackup, type Target } from './target.ts';
