/**
 * Fills a new data directory or cluster with the state of a restore point:
 *
 *   WAL segments ─► logs ─► objects ─► bucket files ─► access keys, identity and metadata
 *
 * The metadata come last. A server refuses to start without them, so an interrupted restore is
 * never mistaken for a complete one.
 */
import type { GenerationId } from '../base/brand.ts';
import { forEachLimited } from '../base/for-each-limited.ts';
import { BACKUP_COPIES_AT_ONCE_MAX } from '../base/limits/backup.ts';
import { type CatalogState, storedFiles, type TableEntry } from '../catalog/api.ts';
import type { Disk } from '../host/disk.ts';
import type { Random } from '../host/random.ts';
import { isManifestKey, objectsInManifests } from '../magnetic/api.ts';
import { MalformedEntry, readEntrySize } from '../memory/api.ts';
import type { StoredObjects } from '../substrate/objects/api.ts';
import type { Log, LogEntry } from '../substrate/wal/api.ts';
import { generationsOf } from '../tiles/api.ts';
import { type RestorePoint, readSegments } from './chains.ts';
import { type CopiedObject, catalogAt } from './checkpoint.ts';
import { BackupDamaged } from './errors.ts';
import { type CopiedFile, filesAt } from './file-copies.ts';
import { timelineOf } from './layout.ts';
import { copiesIn, failOnLostCopy, fetchCopy, stagingPath } from './object-copies.ts';
import type { BackupFiles } from './target.ts';

export type RestoredLog = Pick<Log, 'append' | 'close'>;

/** Opens a new log, whose first entry should get this index. */
export type OpenRestoredLog = (name: string, first: number) => Promise<RestoredLog>;

/** A new data directory or cluster. */
export interface RestoreDestination {
  /** A directory for fetched files, on the file system of the objects. */
  readonly stagingDir: string;
  readonly openLog: OpenRestoredLog;
  /** Moves a staged file into the store as an object. */
  takeObject(key: string, staged: string): Promise<unknown>;
  /** Moves a staged file into a user's bucket. */
  takeFile(file: Pick<CopiedFile, 'path' | 'modifiedMs'>, staged: string): Promise<void>;
  /** Completes the restore. The metadata log continues at `position`. */
  commit(metadata: RestoredMetadata): Promise<void>;
}

export interface RestoredMetadata {
  readonly state: CatalogState;
  readonly position: number;
  /** The contents of credentials.json, if the backup has them. */
  readonly credentials: string | undefined;
}

export interface RestoreSource {
  readonly files: BackupFiles;
  readonly point: RestorePoint;
  readonly metadataLog: string;
}

export interface RestoreOptions extends RestoreSource {
  readonly into: RestoreDestination;
  readonly disk: Disk;
  readonly random: Random;
  /** Called with the size of each restored object, and that of all of them. */
  readonly onProgress?: (bytes: number, totalBytes: number) => void;
}

export interface RestoreSummary {
  readonly tables: number;
  /** A row that was overwritten counts once for each version that is still stored. */
  readonly rows: number;
  readonly objects: number;
  readonly bytes: number;
  /** Files in users' buckets. */
  readonly files: number;
}

export interface RestoredLogs extends RestoredMetadata {
  /** The number of rows that the logs have for each generation. */
  readonly rowsOf: ReadonlyMap<GenerationId, number>;
}

/** Throws BackupDamaged if anything that the restore point needs is missing or damaged. */
export async function restore(options: RestoreOptions): Promise<RestoreSummary> {
  const { files, into, disk, random, onProgress } = options;
  const restored = await restoreLogs(options, into.openLog);
  const { objects, manifests } = storedFiles(restored.state);
  const { objects: count, bytes } = restored.state.tiles.totals;
  const take = (batch: readonly CopiedObject[]): Promise<void> =>
    forEachLimited(batch, BACKUP_COPIES_AT_ONCE_MAX, async (object) => {
      const path = stagingPath(into.stagingDir, random);
      await fetchCopy(files, object, { disk, path });
      await into.takeObject(object.key, path);
      if (!isManifestKey(object.key)) onProgress?.(object.bytes, bytes);
    });
  await take([...objects, ...manifests]);
  for await (const batch of objectsInManifests(copiesIn(files), manifests, failOnLostCopy)) {
    await take(batch);
  }
  const fileCount = await restoreFiles(options);
  await into.commit(restored);
  const tables = [...restored.state.tables.values()].filter((one) => one.droppedMs === undefined);
  const rows = tables.reduce((sum, table) => sum + storedRows(restored, table), 0);
  return { tables: tables.length, rows, objects: count, bytes, files: fileCount };
}

/** Writes the entries of the restore point into new logs, and replays its metadata. */
export async function restoreLogs(
  { files, point, metadataLog }: Omit<RestoreSource, 'files'> & { readonly files: StoredObjects },
  openLog: OpenRestoredLog,
): Promise<RestoredLogs> {
  const { checkpoint, ranges, lastSegment } = point;
  const endOf = (name: string): number => ranges.get(name)?.durable ?? 0;
  const logs = new Map<string, { readonly log: RestoredLog; next: number }>();
  for (const [name, { first }] of ranges) {
    if (name !== metadataLog) logs.set(name, { log: await openLog(name, first), next: first });
  }
  const { position } = checkpoint.snapshot;
  const records: LogEntry[] = [];
  const rowsOf = new Map<GenerationId, number>();
  const segments = readSegments(files, checkpoint.chain, checkpoint.firstNeeded);
  for await (const segment of lastSegment < checkpoint.firstNeeded ? [] : segments) {
    for (const [name, entries] of segment.logs) {
      const restored = logs.get(name);
      const from = restored?.next ?? position;
      const needed = entries.filter(({ index }) => index >= from && index < endOf(name));
      if (restored === undefined) {
        for (const record of needed) records.push(record);
        continue;
      }
      await Promise.all(needed.map(({ payload }) => restored.log.append(payload)));
      restored.next += needed.length;
      for (const entry of needed) countRows(rowsOf, entry);
    }
    if (segment.number === lastSegment) break;
  }
  for (const [name, { log, next }] of logs) {
    await log.close();
    if (next === endOf(name)) continue;
    throw new BackupDamaged(`entries ${next} to ${endOf(name) - 1} of the log ${name} are missing`);
  }
  if (position + records.length < endOf(metadataLog)) {
    throw new BackupDamaged(`metadata records before ${endOf(metadataLog)} are missing`);
  }
  const { credentials } = checkpoint;
  const state = catalogAt(checkpoint, records);
  return { state, position: position + records.length, credentials, rowsOf };
}

function countRows(rowsOf: Map<GenerationId, number>, { payload }: LogEntry): void {
  try {
    const { generation, rows } = readEntrySize(payload);
    rowsOf.set(generation, (rowsOf.get(generation) ?? 0) + rows);
  } catch (error) {
    // After --accept-loss, a log has placeholders for the entries that were lost.
    if (!(error instanceof MalformedEntry)) throw error;
  }
}

function storedRows({ state, rowsOf }: RestoredLogs, { id }: TableEntry): number {
  const { tiles, manifests } = state.tiles.entries(id);
  let rows = manifests.reduce((sum, { totals }) => sum + totals.rows, 0);
  for (const tile of tiles) {
    for (const object of tile.objects) rows += object.rows;
    for (const generation of generationsOf(tile)) rows += rowsOf.get(generation) ?? 0;
  }
  return rows;
}

/** Returns the number of files. */
async function restoreFiles({ files, point, into, disk, random }: RestoreOptions): Promise<number> {
  const listing = await filesAt(files, timelineOf(point.checkpoint.chain), point.requestedMs);
  for (const file of listing) {
    if (file.path.split('/').includes('..')) {
      throw new BackupDamaged(`a listing of bucket files has the invalid path ${file.path}`);
    }
    const path = stagingPath(into.stagingDir, random);
    await fetchCopy(files, { ...file, key: file.copy }, { disk, path }).catch((error: unknown) => {
      if (!(error instanceof BackupDamaged)) throw error;
      throw new BackupDamaged(`${error.message}; it is the copy of ${file.path}`);
    });
    await into.takeFile(file, path);
  }
  return listing.length;
}
