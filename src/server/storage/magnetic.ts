/** Opens the magnetic store, and notifies it of objects that the catalog no longer references. */
import {
  FOREGROUND_OBJECTS_MAX,
  MANIFEST_CACHE_BYTES_MAX,
  MANIFEST_CACHE_SHARE,
  MANIFESTS_IN_USE_BYTES_MAX,
  MANIFESTS_IN_USE_SHARE,
} from '../../base/limits/manifests.ts';
import {
  arrivingTables,
  type Catalog,
  type CatalogChange,
  type CatalogMetadata,
  type CatalogState,
  referencedFiles,
  storedFiles,
  type TileChanges,
} from '../../catalog/api.ts';
import { diskCacheBytes } from '../../host/config/config.ts';
import type { Logger } from '../../host/logger.ts';
import { cacheInHeap } from '../../host/memory/memory-budget.ts';
import type { Registry } from '../../host/metrics/metrics.ts';
import {
  type FoundObjects,
  type MagneticMetrics,
  MagneticStore,
  magneticMetrics,
  type ObjectReferences,
  type SetAsideReason,
} from '../../magnetic/api.ts';
import { trustedClock } from '../../maintenance/api.ts';
import type { ServerDeps } from '../deps.ts';
import type { DiskUsage } from '../platform.ts';
import { METADATA_LOG } from './data-directory.ts';
import type { Storage } from './storage.ts';

export function newMagneticMetrics(registry: Registry, catalog: Catalog): MagneticMetrics {
  return magneticMetrics(registry, () => {
    const { totals, manifests, residentTiles } = catalog.state.tiles;
    return {
      ...totals,
      manifests: manifests.size,
      offloadedTiles: totals.tiles - residentTiles.size,
    };
  });
}

/** Pause before a comparison that has failed in the background is repeated. */
const RECONCILE_AGAIN_MS = 60_000;

interface Dependencies {
  readonly catalog: Catalog;
  readonly metadata: Pick<CatalogMetadata, 'position'>;
  readonly metrics: MagneticMetrics;
  readonly space: DiskUsage;
  /** Whether all members are known to check their commits against fences. */
  readonly areFencesHonored: () => boolean;
}

export async function openMagneticStore(
  { config, logger, clock, platform }: ServerDeps,
  storage: Storage,
  dependencies: Dependencies,
): Promise<MagneticStore> {
  const { catalog, metrics } = dependencies;
  const { disk, random, timers } = platform;
  const { processBytesMax } = config;
  const keptIn = config.inMemory ? {} : { keptIn: { disk, directory: config.dataDir } };
  const magnetic = await MagneticStore.open({
    objects: storage.objects,
    directory: storage.magneticDir,
    fileBytesMax: diskCacheBytes(config, dependencies.space.totalBytes),
    rangeLimits: platform.rangeLimits,
    timers,
    // Set-aside objects are deleted after a grace period, which a clock jump must not shorten.
    clock: await trustedClock({ clock, logger, ...keptIn }),
    disk,
    random,
    metrics,
    logger,
    tableName: (id) => {
      const table = catalog.tableById(id);
      return table && `${table.database}.${table.name}`;
    },
    manifestLimits: {
      idleBytesMax: Math.min(MANIFEST_CACHE_BYTES_MAX, processBytesMax * MANIFEST_CACHE_SHARE),
      heldBytesMax: Math.min(MANIFESTS_IN_USE_BYTES_MAX, processBytesMax * MANIFESTS_IN_USE_SHARE),
    },
  });
  if (magnetic.diskCache) await dependencies.space.shareWith(magnetic.diskCache);
  platform.memoryBudget?.add(cacheInHeap('manifest_cache', magnetic.manifests));
  const references = referencesOf(storage, dependencies);
  const reconcile = async () => logFindings(logger, await magnetic.collectGarbage(references));
  const inBackground = (): void =>
    void reconcile().catch((err: unknown) => {
      if (magnetic.isClosed) return;
      logger.warn({ err }, 'the objects could not be compared with the metadata; retrying later');
      timers.after(RECONCILE_AGAIN_MS, inBackground);
    });
  if (catalog.state.tiles.totals.objects > FOREGROUND_OBJECTS_MAX) inBackground();
  else await reconcile();
  magnetic.patrol(() => storedFiles(catalog.state));
  catalog.onChange((change) => {
    if ('tiles' in change) magnetic.retire(change.tiles.retired, reasonOf(change, catalog.state));
  });
  return magnetic;
}

function logFindings(logger: Logger, { orphans, lost }: FoundObjects): void {
  if (orphans > 0) {
    const note =
      'objects that no tile has were found and set aside, below set-aside/, where they stay for a ' +
      'week; a crash leaves a few, and many mean that metadata is lost';
    logger.warn({ objects: orphans }, note);
  }
  if (lost.length > 0) {
    const note =
      'objects of tiles are missing; queries that need them fail until they are restored';
    logger.error({ objects: lost.length }, note);
  }
}

function referencesOf(
  { backup, cluster }: Storage,
  { catalog, metadata, areFencesHonored }: Dependencies,
): ObjectReferences {
  const progress = backup?.index ?? cluster?.backupWatermark;
  return {
    async live(tables) {
      await catalog.catchUp();
      const { objects, manifests } = referencedFiles(catalog.state, tables);
      const keys = new Set<string>();
      for (const files of [objects, manifests]) for (const { key } of files) keys.add(key);
      return { keys, manifests, arriving: arrivingTables(catalog.state) };
    },
    // Ids ascend, so a higher one may be that of a table which this process does not know yet.
    isTableGone: (table) => table < catalog.state.next.table && !catalog.state.tables.has(table),
    async fenceCommits(table) {
      if (!areFencesHonored()) return false;
      await catalog.fenceCommits(table);
      return !arrivingTables(catalog.state).includes(table);
    },
    watchBackup() {
      const { position } = metadata;
      return () => progress === undefined || progress.retainedFrom(METADATA_LOG) >= position;
    },
  };
}

/** Why objects were retired. If their tile still has objects, they were replaced. */
function reasonOf(
  {
    kind,
    tiles: { touched, isMove, wereStaged },
  }: Extract<CatalogChange, { readonly tiles: TileChanges }>,
  { tiles }: CatalogState,
): SetAsideReason {
  if (kind === 'table-deleted') return 'dropped';
  // The author may have been taken for dead and still commit them, so their deletion needs a fence.
  if (wereStaged) return 'orphan';
  return isMove || touched.some((id) => tiles.tile(id)?.objects.length) ? 'replaced' : 'expired';
}
