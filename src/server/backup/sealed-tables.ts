/**
 * Turns some tables of a restore point into objects alone, so that they can be sent to a running
 * server. If they have rows in the WAL or unfinished INSERTs, a temporary member recovers them, as
 * a server would after a crash. It fetches only those objects of the backup that it has to change.
 */

import { AuditLog } from '../../access/api.ts';
import {
  type BackupFiles,
  copiesIn,
  failOnLostCopy,
  fetchCopy,
  type Loss,
  objectKey,
  type RestoreSource,
  restoreLogs,
  restoreObjects,
} from '../../backup/api.ts';
import { MAGNETIC_RETENTION_DAYS_MAX } from '../../base/limits/catalog.ts';
import { RESIDENT_TILES_MAX } from '../../base/limits/manifests.ts';
import {
  type CatalogState,
  onlyTables,
  storedObjects,
  type TableEntry,
} from '../../catalog/api.ts';
import { singleCell } from '../../cells/api.ts';
import { readConfig } from '../../host/config/config.ts';
import { temporaryCredentials } from '../../host/credentials.ts';
import { copyWhole, readRange } from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { createLogger } from '../../host/logger.ts';
import { machineMemory } from '../../host/memory/memory-limit.ts';
import { withAllResident } from '../../magnetic/api.ts';
import type { RangedObjects } from '../../substrate/objects/api.ts';
import { generationsOf, type TileIndex, type TileObject } from '../../tiles/api.ts';
import { type Member, startMember } from '../member.ts';
import { nodeDeps } from '../processes/node-platform.ts';
import { objectDirOf } from '../storage/data-directory.ts';
import { openStorage } from '../storage/stores.ts';
import { MACHINE, type SelectedPoint } from './open-backup.ts';
import { newDataDirectory } from './restored-directory.ts';

export interface SealedTables {
  /** The metadata of the restore point. */
  readonly state: CatalogState;
  readonly tables: readonly TableEntry[];
  /** The tiles of these tables, none of which has rows outside its objects. */
  readonly tiles: TileIndex;
  readonly losses: readonly Loss[];
  /** Copies one of their objects to a new local file. Throws BackupDamaged. */
  fetch(object: StoredFile, path: string): Promise<void>;
}

type StoredFile = Pick<TileObject, 'key' | 'bytes' | 'crc32'>;

/** The longest `--keep-deleted`, so that the member forgets no deleted rows. */
const KEEP_DELETED_HOURS = '8760';

/** `dataDir` is a new directory, which the caller removes when it has fetched all objects. */
export async function sealTables(
  source: RestoreSource & Pick<SelectedPoint, 'identity'>,
  select: (state: CatalogState) => Promise<readonly TableEntry[]>,
  dataDir: string,
): Promise<SealedTables> {
  const logger = createLogger({ level: 'fatal', format: 'pretty' });
  const into = await newDataDirectory(dataDir, { identity: source.identity, logger });
  const prepare = async () => {
    const restored = await restoreLogs(source, into.openLog);
    const tables = await select(withoutUnfinishedTables(restored.state));
    const ids = tables.map(({ id }) => id);
    const get = copiesIn(source.files);
    // Which objects are lost has to be known before any is merged or sent, so all are read twice.
    const discarding = { ...into, takeObject: (_: string, path: string) => nodeDisk.remove(path) };
    const whole = source.acceptsLoss
      ? await restoreObjects({ ...MACHINE, ...source, into: discarding }, restored.state, ids)
      : { state: restored.state, losses: [] };
    const ofLogs = restored.losses.filter(
      ({ table }) => table === undefined || ids.includes(table),
    );
    const tiles = await withAllResident(whole.state.tiles, ids, get, failOnLostCopy);
    const state = { ...whole.state, tiles };
    // Whether rows have expired is for the receiving server to decide.
    const unexpiring = tables.map((table) => {
      const retention = { ...table.retention, magneticDays: MAGNETIC_RETENTION_DAYS_MAX };
      return { ...table, retention, magneticWrites: { enabled: true } };
    });
    const reduced = onlyTables(state, unexpiring);
    await into.commit({ ...restored, state: reduced, credentials: undefined });
    return { ...restored, state, tables, reduced, losses: [...ofLogs, ...whole.losses] };
  };
  const { state, tables, reduced, rowsOf, losses } = await prepare().finally(() => into.close());
  const archived = new Map(storedObjects(reduced).map((object) => [object.key, object]));
  const generations = tables.flatMap(({ id }) => state.tiles.within(id).flatMap(generationsOf));
  const hasHotRows = generations.some((generation) => rowsOf.has(generation));
  const needsRecovery = hasHotRows || reduced.inserts.open.length > 0;
  const tiles = needsRecovery
    ? await sealInMember(dataDir, (own) => withArchived(own, source.files, { archived, dataDir }))
    : state.tiles;
  const fetch = (object: StoredFile, path: string): Promise<void> =>
    archived.has(object.key)
      ? fetchCopy(source.files, object, { disk: nodeDisk, path })
      : copyWhole(nodeDisk, `${objectDirOf(dataDir)}/${object.key}`, path);
  return { state, tables, tiles, losses, fetch };
}

/** A table does not exist until its CREATE TABLE … AS has committed. */
function withoutUnfinishedTables(state: CatalogState): CatalogState {
  const unfinished = state.inserts.open.flatMap(({ table, createsTable }) =>
    createsTable ? table : [],
  );
  if (unfinished.length === 0) return state;
  const others = [...state.tables.values()].filter(({ id }) => !unfinished.includes(id));
  return onlyTables(state, others);
}

async function sealInMember(
  dataDir: string,
  objectsOf: (own: RangedObjects) => RangedObjects,
): Promise<TileIndex> {
  const flags = {
    data: dataDir,
    auth: 'none',
    'keep-deleted': KEEP_DELETED_HOURS,
    'query-workers': '1',
    'resident-tiles': String(RESIDENT_TILES_MAX),
    'request-threads': '0',
  };
  const config = readConfig({
    flags,
    environment: {},
    machineBytes: machineMemory(),
    terminal: false,
  });
  const logger = createLogger({ level: 'fatal', format: 'pretty' });
  const parts = nodeDeps(config, logger);
  const storage = await openStorage(parts, dataDir);
  const member = await startMember({
    parts: { ...parts, platform: { ...parts.platform, warmUp: async () => {} } },
    storage: { ...storage, objects: objectsOf(storage.objects) },
    credentials: temporaryCredentials(),
    cells: singleCell(),
    listen: async () => {
      const auditLog = new AuditLog(parts);
      return { url: 'http://localhost', auditLog, serve() {}, drain: async () => {} };
    },
  });
  try {
    await member.changes.transactions.recovered();
    if (member.stores.catalog.state.inserts.open.length > 0)
      throw new Error('an INSERT that was running at the restore point could not be rolled back');
    await sealAll(member);
    // Background work must not replace objects after this.
    await member.writing.tileScheduler.stop();
    return member.stores.catalog.state.tiles;
  } finally {
    await member.stop();
  }
}

/** Throws if a seal fails. One that has lost a conflict with background work is repeated. */
async function sealAll({ stores: { catalog, rows }, writing }: Member): Promise<void> {
  for (;;) {
    const { tables, tiles } = catalog.state;
    const hot = [...tables.keys()]
      .flatMap((table) => tiles.within(table))
      .filter((tile) => generationsOf(tile).some((one) => rows.memory.usageOf(one)?.rows));
    if (hot.length === 0) return;
    await writing.tileScheduler.between(async (work) => {
      for (const { id } of hot) await work.seal(id);
    });
  }
}

/** Returns a store that has the archived objects in addition to its own, and deletes none of them. */
function withArchived(
  own: RangedObjects,
  files: BackupFiles,
  { archived, dataDir }: { archived: ReadonlyMap<string, StoredFile>; dataDir: string },
): RangedObjects {
  // A copy may be encrypted as a whole, so its ranges are read from a local file.
  const copies = new Map<string, Promise<string>>();
  const pathOf = (object: StoredFile): Promise<string> => {
    const path = `${dataDir}/archived-${copies.size}`;
    const copy =
      copies.get(object.key) ?? fetchCopy(files, object, { disk: nodeDisk, path }).then(() => path);
    copies.set(object.key, copy);
    return copy;
  };
  return {
    putIfAbsent: (key, body) => own.putIfAbsent(key, body),
    putFileIfAbsent: (key, path) => own.putFileIfAbsent(key, path),
    get: (key) => (archived.has(key) ? files.get(objectKey(key)) : own.get(key)),
    async getRange(key, offset, bytes) {
      const object = archived.get(key);
      if (object === undefined) return await own.getRange(key, offset, bytes);
      return await readRange(nodeDisk, await pathOf(object), offset, bytes);
    },
    async getFile(key, path) {
      const object = archived.get(key);
      if (object === undefined) return await own.getFile(key, path);
      await fetchCopy(files, object, { disk: nodeDisk, path });
      return true;
    },
    async *list(prefix) {
      const keys = [...archived.keys()].filter((key) => key.startsWith(prefix));
      for await (const key of own.list(prefix)) keys.push(key);
      yield* keys.sort();
    },
    bytesOf: (prefix) => own.bytesOf(prefix),
    delete: (key) => own.delete(key),
    localPath: () => undefined,
  };
}
