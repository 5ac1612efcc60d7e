/**
 * Read-only, lock-free access to a data directory for `tessera inspect`. If a server is running, it
 * prints a note that the output is a point-in-time view.
 */

import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { LogIndex, TableId } from '../../base/brand.ts';
import { type CatalogState, catalogModel } from '../../catalog/api.ts';
import { directoryHolder } from '../../host/files/directory-lock.ts';
import { type DiskEntry, isMissing } from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { systemProcesses } from '../../host/process/process-table.ts';
import { getEvenIfSetAside, type ManifestLost, withAllResident } from '../../magnetic/api.ts';
import {
  extentDirOf,
  logDirOf,
  METADATA_LOG,
  objectDirOf,
} from '../../server/storage/data-directory.ts';
import { MetadataDamaged, readMetadata } from '../../substrate/metadata/api.ts';
import { ReadOnlyDirectoryObjects } from '../../substrate/objects/api.ts';
import {
  examineLog,
  LogCorruption,
  type LogEntry,
  type LogIncomplete,
  missingFrom,
  readStoredLog,
  type StoredError,
  type StoredLog,
} from '../../substrate/wal/api.ts';
import type { TileIndex } from '../../tiles/api.ts';
import { CommandError, EXIT } from '../exit.ts';
import { remark } from './report.ts';

export interface StoredCatalog {
  readonly state: CatalogState;
  /** The state includes all records of the metadata log before this position. */
  readonly position: LogIndex;
  readonly damage: StoredError | undefined;
}

export class StoredDirectory {
  readonly dataDir: string;
  readonly logNames: readonly string[];
  /** Whether a server is, or may be, using the directory. */
  readonly inUse: boolean;

  private constructor(dataDir: string, logNames: readonly string[], inUse: boolean) {
    this.dataDir = dataDir;
    this.logNames = logNames;
    this.inUse = inUse;
  }

  /** Throws CommandError if the path is not a data directory. */
  static async open(path: string): Promise<StoredDirectory> {
    const dataDir = resolve(path);
    await requireDirectory(dataDir);
    const logNames = await directoriesIn(logDirOf(dataDir));
    if (logNames === undefined) {
      throw new CommandError(EXIT.failed, `${dataDir} is not a data directory: it holds no logs`);
    }
    const holder = await directoryHolder({
      disk: nodeDisk,
      directory: dataDir,
      processes: systemProcesses,
    });
    if (holder !== undefined) {
      const uses = holder.certain ? 'uses' : 'of another machine or container may be using';
      remark(`process ${holder.pid} ${uses} this directory; showing its current contents`);
    }
    return new StoredDirectory(dataDir, logNames, holder !== undefined);
  }

  async log(name: string): Promise<StoredLog> {
    if (!this.logNames.includes(name)) {
      const names = this.logNames.join(', ') || 'none';
      const what = `there is no log '${name}' in ${this.dataDir}; it has: ${names}`;
      throw new CommandError(EXIT.failed, what);
    }
    return await examineLog(nodeDisk, `${logDirOf(this.dataDir)}/${name}`);
  }

  /** Finds logs that have no corrupt file but lack entries, which would prevent startup. */
  async missing(): Promise<readonly LogIncomplete[]> {
    // Entries that a running server is writing would look like a loss.
    if (this.inUse) return [];
    const extents = extentDirOf(this.dataDir);
    const recorded = (await filesIn(extents)).map((file) => file.replace(/\.json$/, ''));
    const nothing = { segments: [], soundUntil: 0 as LogIndex };
    const found: LogIncomplete[] = [];
    for (const name of recorded) {
      const log = this.logNames.includes(name) ? await this.log(name) : nothing;
      const missing = await missingFrom(nodeDisk, { extents, name }, log);
      if (missing !== undefined && !('damage' in log && log.damage)) found.push(missing);
    }
    return found;
  }

  entries(log: StoredLog, from: LogIndex): AsyncIterable<LogEntry> {
    return readStoredLog(nodeDisk, log, from);
  }

  /**
   * The catalog, built from the newest snapshot and from the metadata log as far as that is sound.
   */
  async catalog(): Promise<StoredCatalog> {
    const log = await this.log(METADATA_LOG);
    const read = async function* (from: LogIndex) {
      for await (const entry of readStoredLog(nodeDisk, log, from)) {
        if (entry.index >= log.soundUntil) return;
        yield entry;
      }
    };
    try {
      const { state, position } = await readMetadata({
        log: { first: log.first, read },
        objects: new ReadOnlyDirectoryObjects(nodeDisk, objectDirOf(this.dataDir)),
        model: catalogModel,
        prefix: METADATA_LOG,
      });
      return { state, position, damage: log.damage };
    } catch (error) {
      // If the log is damaged as well, the missing records may lie behind the damage, which is
      // reported.
      if (!(error instanceof MetadataDamaged) || log.damage === undefined) throw error;
      throw new LogCorruption(log.damage, log.damage.why);
    }
  }

  /** Reads the manifests of these tables. Throws ManifestLost, unless `onLost` takes it. */
  allTiles(
    { tiles }: CatalogState,
    tables: Iterable<TableId>,
    onLost?: (lost: ManifestLost) => void,
  ): Promise<TileIndex> {
    const objects = new ReadOnlyDirectoryObjects(nodeDisk, objectDirOf(this.dataDir));
    return withAllResident(tiles, tables, getEvenIfSetAside(objects), onLost);
  }
}

async function requireDirectory(path: string): Promise<void> {
  try {
    if ((await stat(path)).isDirectory()) return;
  } catch (error) {
    if (!isMissing(error)) throw error;
    throw new CommandError(EXIT.failed, `there is no directory ${path}`);
  }
  throw new CommandError(EXIT.failed, `${path} is not a directory`);
}

async function filesIn(path: string): Promise<readonly string[]> {
  try {
    const entries = await nodeDisk.list(path);
    return entries.flatMap(({ kind, name }) =>
      /\.json$/.test(name) && kind === 'file' ? name : [],
    );
  } catch (error) {
    if (isMissing(error)) return [];
    throw error;
  }
}

async function directoriesIn(path: string): Promise<readonly string[] | undefined> {
  let entries: readonly DiskEntry[];
  try {
    entries = await nodeDisk.list(path);
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
  return entries.filter(({ kind }) => kind === 'folder').map(({ name }) => name);
}
