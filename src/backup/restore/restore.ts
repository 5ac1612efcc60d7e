/**
 * Fills a new data directory or cluster with the state of a restore point:
 *
 *   WAL segments ─► logs ─► objects ─► bucket files ─► access keys, identity and metadata
 *
 * The metadata come last. A server refuses to start without them, so an interrupted restore is
 * never mistaken for a complete one.
 */

import type { GenerationId, TableId } from '../../base/brand.ts';
import { forEachLimited } from '../../base/concurrency/for-each-limited.ts';
import { BACKUP_COPIES_AT_ONCE_MAX } from '../../base/limits/backup.ts';
import {
  type CatalogState,
  rulesOf,
  storedFiles,
  type TableEntry,
  withoutStaged,
} from '../../catalog/api.ts';
import { type Disk, removeIfThere } from '../../host/files/disk.ts';
import type { Random } from '../../host/random.ts';
import { isManifestKey, objectsInManifests } from '../../magnetic/api.ts';
import { MalformedEntry, readEntrySize } from '../../memory/api.ts';
import type { StoredObjects } from '../../substrate/objects/api.ts';
import type { Log, LogEntry } from '../../substrate/wal/api.ts';
import { generationsOf } from '../../tiles/api.ts';
import { type CopiedFile, filesAt } from '../archive/file-copies.ts';
import { copiesIn, failOnLostCopy, fetchCopy, stagingPath } from '../archive/object-copies.ts';
import { BackupDamaged } from '../errors.ts';
import { readSegments } from '../repository/chains.ts';
import { type CopiedObject, catalogAt } from '../repository/checkpoint.ts';
import { timelineOf } from '../repository/layout.ts';
import type { Segment } from '../repository/segment.ts';
import type { BackupFiles } from '../repository/target.ts';
import { hotRowLosses, type Loss, withoutLost } from './losses.ts';
import type { RestorePoint } from './restore-point.ts';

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
  /** Whether anything was left out. */
  readonly isPartial?: boolean;
}

export interface RestoreSource {
  readonly files: BackupFiles;
  readonly point: RestorePoint;
  readonly metadataLog: string;
  /** Whether files that are missing or damaged are left out, instead of failing the restore. */
  readonly acceptsLoss?: boolean | undefined;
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
  /** The scheduled queries that a server will run. */
  readonly enabledQueries: number;
  /** Alerts and recording rules that are not paused. */
  readonly runningRules: number;
  readonly losses: readonly Loss[];
}

export interface RestoredLogs extends RestoredMetadata {
  /** The number of rows that the logs have for each generation. */
  readonly rowsOf: ReadonlyMap<GenerationId, number>;
  readonly losses: readonly Loss[];
}

type LogSource = Omit<RestoreSource, 'files'> & { readonly files: StoredObjects };

/** Throws BackupDamaged if anything that the restore point needs is missing or damaged. */
export async function restore(options: RestoreOptions): Promise<RestoreSummary> {
  const { into } = options;
  const logs = await restoreLogs(options, into.openLog);
  const { state, losses: ofObjects } = await restoreObjects(options, logs.state);
  const { count: files, losses: ofFiles } = await restoreFiles(options);
  const losses = [...logs.losses, ...ofObjects, ...ofFiles];
  const restored = { ...logs, state, isPartial: losses.length > 0 };
  await into.commit(restored);
  const tables = [...state.tables.values()].filter((one) => one.droppedMs === undefined);
  const rows = tables.reduce((sum, table) => sum + storedRows(restored, table), 0);
  const { objects, bytes } = state.tiles.totals;
  const enabledQueries = [...state.accounts.values()]
    .flatMap(({ scheduledQueries }) => [...scheduledQueries.values()])
    .filter(({ isEnabled }) => isEnabled).length;
  const runningRules = [...state.accounts.values()]
    .flatMap(rulesOf)
    .filter(({ rule }) => !rule.isPaused).length;
  return {
    tables: tables.length,
    rows,
    objects,
    bytes,
    files,
    enabledQueries,
    runningRules,
    losses,
  };
}

/** Fetches the objects of these tables, or of all. Resolves with the state that has just those. */
export async function restoreObjects(
  options: Omit<RestoreOptions, 'into'> & {
    readonly into: Pick<RestoreDestination, 'stagingDir' | 'takeObject'>;
  },
  state: CatalogState,
  tables?: readonly TableId[],
): ReturnType<typeof withoutLost> {
  const { files, into, disk, random, onProgress } = options;
  const { objects, manifests } = storedFiles(state, tables);
  const lost = new Map<string, string>();
  const take = (batch: readonly CopiedObject[]): Promise<void> =>
    forEachLimited(batch, BACKUP_COPIES_AT_ONCE_MAX, async (object) => {
      const path = stagingPath(into.stagingDir, random);
      try {
        await fetchCopy(files, object, { disk, path });
        await into.takeObject(object.key, path);
      } catch (error) {
        lost.set(object.key, acceptedReason(options, error));
        await removeIfThere(disk, path);
      }
      if (!isManifestKey(object.key)) onProgress?.(object.bytes, state.tiles.totals.bytes);
    });
  await take([...objects, ...manifests]);
  const readable = manifests.filter(({ key }) => !lost.has(key));
  for await (const batch of objectsInManifests(copiesIn(files), readable, failOnLostCopy)) {
    await take(batch);
  }
  return await withoutLost(state, lost, copiesIn(files));
}

/** Writes the entries of the restore point into new logs, and replays its metadata. */
export async function restoreLogs(
  source: LogSource,
  openLog: OpenRestoredLog,
): Promise<RestoredLogs> {
  const { point, metadataLog } = source;
  const { checkpoint, ranges, cutShort } = point;
  const endOf = (name: string): number => ranges.get(name)?.durable ?? 0;
  const logs = new Map<string, { readonly log: RestoredLog; next: number }>();
  for (const [name, { first }] of ranges) {
    if (name !== metadataLog) logs.set(name, { log: await openLog(name, first), next: first });
  }
  const { position } = checkpoint.snapshot;
  const records: LogEntry[] = [];
  const rowsOf = new Map<GenerationId, number>();
  const gaps: string[] = [];
  for await (const segment of neededSegments(source, gaps)) {
    for (const [name, entries] of segment.logs) {
      const restored = logs.get(name);
      const from = restored?.next ?? position + records.length;
      const needed = entries.filter(({ index }) => index >= from && index < endOf(name));
      // Entries depend on earlier ones, so a log ends at its first gap.
      if (needed[0]?.index !== from) continue;
      if (restored === undefined) {
        for (const record of needed) records.push(record);
        continue;
      }
      await Promise.all(needed.map(({ payload }) => restored.log.append(payload)));
      restored.next += needed.length;
      for (const entry of needed) countRows(rowsOf, entry);
    }
  }
  let rowsLost: string | undefined;
  for (const [name, { log, next }] of logs) {
    await log.close();
    if (next === endOf(name)) continue;
    const missing = `entries ${next} to ${endOf(name) - 1} of the log ${name} are missing`;
    rowsLost = acceptedReason(source, new BackupDamaged(gaps[0] ?? missing));
  }
  if (position + records.length < endOf(metadataLog)) {
    throw new BackupDamaged(`metadata records before ${endOf(metadataLog)} are missing`);
  }
  const { credentials } = checkpoint;
  // Nobody is left to commit what was staged, so its objects are not restored either.
  const state = withoutStaged(catalogAt(checkpoint, records), () => true);
  const later = `all tables: any changes after ${new Date(point.atMs).toISOString()}`;
  const losses = [
    ...(cutShort === undefined ? [] : [{ what: later, reason: cutShort }]),
    ...(rowsLost === undefined ? [] : hotRowLosses(state, rowsLost)),
  ];
  return { state, position: position + records.length, credentials, rowsOf, losses };
}

/** If loss is accepted, this skips the segments that cannot be read, and adds the reasons to `gaps`. */
async function* neededSegments(source: LogSource, gaps: string[]): AsyncGenerator<Segment> {
  const { checkpoint, lastSegment } = source.point;
  for (let next = checkpoint.firstNeeded; next <= lastSegment; next++) {
    try {
      for await (const segment of readSegments(source.files, checkpoint.chain, next)) {
        yield segment;
        if (++next > lastSegment) break;
      }
      return;
    } catch (error) {
      gaps.push(acceptedReason(source, error));
    }
  }
}

/** Returns the message of damage that the operator has accepted, and throws any other error. */
function acceptedReason(
  { acceptsLoss }: Pick<RestoreSource, 'acceptsLoss'>,
  error: unknown,
): string {
  if (acceptsLoss && error instanceof BackupDamaged) return error.message;
  throw error;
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

async function restoreFiles(options: RestoreOptions) {
  const { files, point, into, disk, random } = options;
  const losses: Loss[] = [];
  const lose = (what: string, error: unknown) =>
    losses.push({ what, reason: acceptedReason(options, error) });
  const listing = await filesAt(files, timelineOf(point.checkpoint.chain), point.requestedMs).catch(
    (error: unknown) => void lose('all files in buckets', error),
  );
  let count = 0;
  for (const file of listing ?? []) {
    if (file.path.split('/').includes('..')) {
      throw new BackupDamaged(`a listing of bucket files has the invalid path ${file.path}`);
    }
    const path = stagingPath(into.stagingDir, random);
    try {
      await fetchCopy(files, { ...file, key: file.copy }, { disk, path });
    } catch (error) {
      if (!(error instanceof BackupDamaged)) throw error;
      lose(
        'a file in a bucket',
        new BackupDamaged(`${error.message}; it is the copy of ${file.path}`),
      );
      await removeIfThere(disk, path);
      continue;
    }
    await into.takeFile(file, path);
    count += 1;
  }
  return { count, losses };
}
