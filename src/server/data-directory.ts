/**
 * The files of a data folder. The server fills it, and `tessera inspect` reads it.
 *
 *   <data>/lock-*            held while a server uses the folder
 *   <data>/log/<name>/       logs: `metadata`, `shard-0`
 *   <data>/extents/          how far each log reaches, in case that files of it are lost
 *   <data>/set-aside/<time>/ files that a start has replaced because it was told to accept a loss
 *   <data>/objects/          snapshots of the metadata, sealed rows, reports
 *   <data>/buckets/<name>/   files that users exchange with the server
 *   <data>/magnetic/drafts/  objects that are being written; emptied by each start
 *   <data>/magnetic/files/   copies of objects that are kept elsewhere
 *   <data>/backup/           what was copied to the backup, and what was not yet
 *   <data>/spill/<worker>/   data for which running queries have no memory; emptied by each start
 */

/** The name of the log of databases, tables, schemas and tiles. Its snapshots' keys begin so. */
export const METADATA_LOG = 'metadata';
/** The name of the log of rows of a server alone, which has one shard. */
export const SHARD_LOG = shardLogName(0);

export function shardLogName(shard: number): string {
  return `shard-${shard}`;
}

export function logDirOf(dataDir: string): string {
  return `${dataDir}/log`;
}

export function extentDirOf(dataDir: string): string {
  return `${dataDir}/extents`;
}

/** The folder for files that a start sets aside; `time` is that of the start. */
export function asideDirOf(dataDir: string, time: Date): string {
  return `${dataDir}/set-aside/${time.toISOString().replaceAll(':', '-')}`;
}

export function objectDirOf(dataDir: string): string {
  return `${dataDir}/objects`;
}

export function bucketDirOf(dataDir: string): string {
  return `${dataDir}/buckets`;
}

export function magneticDirOf(dataDir: string): string {
  return `${dataDir}/magnetic`;
}

export function spillDirOf(dataDir: string): string {
  return `${dataDir}/spill`;
}

export function backupDirOf(dataDir: string): string {
  return `${dataDir}/backup`;
}
