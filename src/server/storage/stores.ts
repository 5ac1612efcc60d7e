/** Opens the storage of a server, and in it the catalog, the memory and the magnetic store. */

import type { StoreRule } from '../../access/api.ts';
import { METADATA_SAVE_MS } from '../../base/limits/substrate.ts';
import {
  type Catalog,
  type CatalogMetadata,
  createCatalog,
  type MemberFormats,
} from '../../catalog/api.ts';
import { MEMBER_TOKEN_HEADER } from '../../cluster/api.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import { seldom } from '../../host/seldom.ts';
import type { MagneticMetrics, MagneticStore } from '../../magnetic/api.ts';
import type { BucketsOf, DirectoryBucketsOf } from '../../substrate/buckets/api.ts';
import { type LogObserver, logMetrics } from '../../substrate/wal/api.ts';
import { fatal, type ServerDeps } from '../deps.ts';
import { memberOf } from '../network/endpoints.ts';
import { natsSecurity } from '../network/outgoing.ts';
import type { DiskUsage } from '../platform.ts';
import { openBuckets, withFence } from './buckets.ts';
import { clusterStorage } from './cluster-storage.ts';
import { announceRecordsFormat } from './compatibility.ts';
import { newMagneticMetrics, openMagneticStore } from './magnetic.ts';
import { openCatalogMetadata } from './open-metadata.ts';
import { isFirst, ownRows, type Rows, type SharedRowsOptions, shareRows } from './rows.ts';
import { directoryStorage, memoryStorage, type Storage } from './storage.ts';

export interface Stores {
  readonly metadata: Pick<CatalogMetadata, 'state' | 'position' | 'records' | 'catchUp' | 'renew'>;
  readonly catalog: Catalog;
  readonly rows: Rows;
  readonly magnetic: MagneticStore;
  readonly magneticMetrics: MagneticMetrics;
  /** The buckets through which users exchange files with the server. */
  readonly buckets: BucketsOf;
  /** The same buckets, for a move that brings an account here. */
  readonly unfencedBuckets: BucketsOf;
  /** The same buckets, if they are in the data directory. */
  readonly ownBuckets: DirectoryBucketsOf | undefined;
  close(): Promise<void>;
}

interface MemberOptions extends Pick<SharedRowsOptions, 'takeHere' | 'readHere'> {
  readonly token: string;
  /** The token for members of releases up to 0.6.0. */
  readonly sharedToken: string;
  readonly url: string;
  readonly disk: DiskUsage;
  readonly storeRule: StoreRule | undefined;
}

/** Opens the catalog with all its state, and the memory store, which is still empty. */
export async function openStores(
  deps: ServerDeps,
  storage: Storage,
  member: MemberOptions,
): Promise<Stores> {
  const { config, clock, registry, platform } = deps;
  const metadata = await openCatalogMetadata(deps, storage);
  // Which versions the other members run is not known until the rows have been opened.
  let formats: MemberFormats | undefined;
  const catalog: Catalog = createCatalog({
    metadata,
    clock,
    accountId: config.accountId,
    // In-memory servers skip soft deletion: they are for tests, which create many tables.
    keepsTables: () =>
      config.keepDeletedMs > 0 &&
      !config.inMemory &&
      catalog.compatibility.allows('soft-deleted-tables'),
    members: () => formats,
  });
  const metrics = newMagneticMetrics(registry, catalog);
  const magnetic = await openMagneticStore(deps, storage, {
    catalog,
    metadata,
    metrics,
    space: member.disk,
    areFencesHonored: () => formats !== undefined && catalog.compatibility.allows('commit-fences'),
  });
  const { buckets, ownBuckets, close } = await openBuckets(deps, storage, {
    catalog,
    ...member,
  });
  const rows = await openRows(deps, storage, { ...member, catalog });
  formats = rows.formats;
  const saving = new BackgroundTask({
    timers: platform.timers,
    intervalMs: METADATA_SAVE_MS,
    run: async () => {
      if (isFirst(rows.memory)) await metadata.save();
    },
  }).start();
  return {
    metadata,
    catalog,
    rows,
    magnetic,
    magneticMetrics: metrics,
    buckets: withFence(buckets, catalog),
    unfencedBuckets: buckets,
    ownBuckets,
    async close() {
      // Closing the metadata waits for a snapshot that is in progress.
      void saving.stop();
      await magnetic.close();
      await rows.close();
      await metadata.close();
      close();
    },
  };
}

function openRows(
  deps: ServerDeps,
  storage: Storage,
  member: MemberOptions & { readonly catalog: Catalog },
): Promise<Rows> {
  const { config, logger, registry, platform } = deps;
  const recordsFormat = announceRecordsFormat(deps, member.catalog);
  const memoryLimitBytes = config.memoryStoreBytesMax;
  const options = { ...member, memoryLimitBytes, recordsFormat, registry, logger };
  const { cluster } = config;
  if (storage.cluster === undefined || cluster === undefined) return ownRows(storage.logs, options);
  return shareRows(storage.cluster, {
    ...options,
    ...cluster,
    self: { ...memberOf(cluster, member.url), token: member.token },
    role: cluster.role === 'ingest' || cluster.role === 'query' ? cluster.role : 'all',
    // Membership uses the system clock, even if the user-facing clock is manual.
    clock: platform.clock,
    timers: platform.timers,
    post: platform.memberClient({ [MEMBER_TOKEN_HEADER]: member.sharedToken }),
  });
}

export async function openStorage(deps: ServerDeps, dataDir: string): Promise<Storage> {
  const { logger, registry, config } = deps;
  const observer: LogObserver = {
    ...logMetrics(registry),
    failed: (log, cause) => fatal(deps, cause, `the log ${log} failed; stopping`),
    recovered: (recovery) => {
      if (recovery.tornTail) {
        logger.warn(recovery, 'an interrupted write at the end of the log was cut off');
      }
    },
    lost: (loss) =>
      logger.warn(
        loss,
        `the log ${loss.log} has lost entries (${loss.entries}); continuing anyway`,
      ),
  };
  const onLockLost = (cause: Error): void =>
    fatal(deps, cause, 'lost the lock on the data directory; stopping');
  const { cluster, region, store, acceptLoss } = config;
  if (cluster !== undefined && store !== undefined) {
    // Not fatal in a cluster: another member takes over the log, or this one reopens it.
    const failed = (log: string, err: Error): void => logger.error({ err, log }, 'a log failed');
    const onWarning = (sentence: string): void => logger.warn(sentence);
    const security = natsSecurity(deps);
    const hasBackup = config.backup !== undefined;
    const shared = { cluster, store, region, dataDir, onLockLost, onWarning, security, hasBackup };
    const gap = seldom(deps.platform.clock, (stream: string, server: string | undefined) =>
      logger.warn(
        { stream, server },
        `a replica of the NATS stream ${stream} has a gap; reading from another`,
      ),
    );
    return await clusterStorage({ ...shared, acceptLoss, observer: { ...observer, failed, gap } });
  }
  if (config.inMemory) return await memoryStorage(observer);
  return await directoryStorage({
    dataDir,
    observer,
    acceptLoss: config.acceptLoss,
    logger,
    hasBackup: config.backup !== undefined,
    onLockLost,
  });
}
