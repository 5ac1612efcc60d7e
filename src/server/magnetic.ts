/** Opens the magnetic store, and notifies it of objects that the catalog no longer references. */
import {
  type Catalog,
  type CatalogChange,
  type CatalogState,
  storedObjects,
  type TileChanges,
} from '../catalog/api.ts';
import type { Registry } from '../host/metrics.ts';
import {
  type MagneticMetrics,
  MagneticStore,
  magneticMetrics,
  type ObjectReferences,
  type SetAsideReason,
} from '../magnetic/api.ts';
import { trustedClock } from '../maintenance/api.ts';
import { METADATA_LOG } from './data-directory.ts';
import type { ServerDeps } from './deps.ts';
import type { CatalogMetadata } from './open-metadata.ts';
import type { Storage } from './storage.ts';

export function newMagneticMetrics(registry: Registry, catalog: Catalog): MagneticMetrics {
  return magneticMetrics(registry, () => catalog.state.tiles.totals);
}

interface Dependencies {
  readonly catalog: Catalog;
  readonly metadata: Pick<CatalogMetadata, 'position'>;
  readonly metrics: MagneticMetrics;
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
  const keptIn = config.inMemory ? {} : { keptIn: { disk, directory: config.dataDir } };
  const magnetic = await MagneticStore.open({
    objects: storage.objects,
    directory: storage.magneticDir,
    fileBytesMax: config.objectFilesBytesMax,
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
  });
  const { orphans, lost } = await magnetic.collectGarbage(referencesOf(storage, dependencies));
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
  magnetic.patrol(() => storedObjects(catalog.state));
  catalog.onChange((change) => {
    if ('tiles' in change) magnetic.retire(change.tiles.retired, reasonOf(change, catalog.state));
  });
  return magnetic;
}

function referencesOf(
  { backup, cluster }: Storage,
  { catalog, metadata, areFencesHonored }: Dependencies,
): ObjectReferences {
  const progress = backup?.index ?? cluster?.backupWatermark;
  return {
    async live() {
      await catalog.catchUp();
      return new Set(storedObjects(catalog.state).map(({ key }) => key));
    },
    async fenceCommits(table) {
      if (!areFencesHonored()) return false;
      await catalog.fenceCommits(table);
      return true;
    },
    watchBackup() {
      const { position } = metadata;
      return () => progress === undefined || progress.retainedFrom(METADATA_LOG) >= position;
    },
  };
}

/** Why objects were retired. If their tile still has objects, they were replaced. */
function reasonOf(
  { kind, tiles: { touched } }: Extract<CatalogChange, { readonly tiles: TileChanges }>,
  { tiles }: CatalogState,
): SetAsideReason {
  if (kind === 'table-deleted') return 'dropped';
  return touched.some((id) => tiles.tile(id)?.objects.length) ? 'replaced' : 'expired';
}
