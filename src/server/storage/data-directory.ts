/**
 * The layout of a data directory. The server writes it, and `tessera inspect` reads it.
 *
 *   <data>/lock-*            held while a server uses the directory
 *   <data>/log/<name>/       the metadata log (`metadata`) and the WAL (`shard-0`)
 *   <data>/extents/          how far each log extends, to detect lost segment files
 *   <data>/set-aside/<time>/ files that were replaced at a start with --accept-loss
 *   <data>/objects/          metadata snapshots, sealed rows, reports
 *   <data>/buckets/<name>/   files that users exchange with the server
 *   <data>/magnetic/drafts/  staging files of objects being written; emptied at startup
 *   <data>/magnetic/files/   local copies of remote objects
 *   <data>/backup/           progress of the backup
 *   <data>/spill/<worker>/   spill files of running queries; emptied at startup
 */

/** Name of the log of databases, tables, schemas and tiles, and the key prefix of its snapshots. */
export const METADATA_LOG = 'metadata';
/** Name of the WAL of a single server, which has one shard. */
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

/** The directory for files that are set aside at startup; `time` is the start time. */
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
