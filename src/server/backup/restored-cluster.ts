/**
 * Fills the NATS servers and the bucket of a new cluster with a restored backup. The members are
 * started afterwards.
 */
import { clusterIdentity, type Identity, restoredIdentity } from '../../backup/api.ts';
import { MEMBER_HEARTBEAT_MS } from '../../base/limits/cluster.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { type CatalogState, catalogModel } from '../../catalog/api.ts';
import { MEMBER_ROLE } from '../../cluster/api.ts';
import type { Config } from '../../host/config/config.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import type { Logger } from '../../host/logger.ts';
import { systemTimers } from '../../host/timers.ts';
import {
  type GuardedLog,
  readMetadata,
  restartFromSnapshot,
} from '../../substrate/metadata/api.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import type { Log } from '../../substrate/wal/api.ts';
import { openCertificates } from '../network/certificate.ts';
import { natsSecurity } from '../network/outgoing.ts';
import { clusterStorage } from '../storage/cluster-storage.ts';
import { METADATA_LOG } from '../storage/data-directory.ts';
import type { ClusterSubstrate, Storage } from '../storage/storage.ts';
import type { OpenDestination } from './restored-directory.ts';

export interface NewClusterOptions {
  /** The settings of any member. */
  readonly config: Config;
  /** A scratch directory for copies of objects. */
  readonly scratch: string;
  readonly identity: Identity;
  readonly logger: Logger;
}

/**
 * Opens the cluster's shared storage from a process that is not a member. Throws
 * UnusableDependency.
 */
export async function storageOfCluster({
  config,
  scratch,
  logger,
}: Omit<NewClusterOptions, 'identity'>): Promise<Storage> {
  const { cluster, store, region } = config;
  if (cluster === undefined || store === undefined)
    throw new UnusableDependency('there is no cluster');
  const certificates = openCertificates(config, logger);
  return await clusterStorage({
    cluster,
    store,
    region,
    dataDir: scratch,
    observer: {},
    hasBackup: false,
    onLockLost: (err) =>
      logger.error({ err }, 'lost the lock on the directory for local copies of objects'),
    onWarning: (sentence) => logger.warn(sentence),
    security: natsSecurity({ config, certificates, logger }),
  });
}

/** Throws UnusableDependency when the cluster is in use. */
export async function newCluster(options: NewClusterOptions): Promise<OpenDestination> {
  const { identity } = options;
  const storage = await storageOfCluster(options);
  const { objects, logs } = storage;
  const metadata = await storage.openMetadataLog();
  try {
    await refuseUsed(metadata, objects, storage.cluster);
  } catch (error) {
    await metadata.close();
    await storage.release();
    throw error;
  }
  const opened = new Map<string, Log>();
  return {
    stagingDir: storage.magneticDir,
    takeObject: (key, staged) => objects.putFileIfAbsent(key, staged),
    async openLog(name) {
      const log = await logs.open(name, { writer: `restore-${process.pid}` });
      // An interrupted attempt may have left entries.
      await log.trim(log.next);
      opened.set(name, log);
      return log;
    },
    // The users of a cluster have their buckets in its store.
    takeFile: (_, staged) => nodeDisk.remove(staged),
    commit: ({ state, isPartial }) =>
      commitToCluster(
        { objects, metadata, logs: opened },
        { state, identity: restoredIdentity(identity, isPartial) },
      ),
    async close() {
      await metadata.close();
      await storage.release();
    },
  };
}

/** Completes a restore. The access keys are left out, as members have a file of their own. */
export async function commitToCluster(
  cluster: {
    readonly objects: Objects;
    readonly metadata: GuardedLog;
    readonly logs: ReadonlyMap<string, Pick<Log, 'next'>>;
  },
  { state, identity }: { readonly state: CatalogState; readonly identity: Identity },
): Promise<void> {
  const { objects, metadata, logs } = cluster;
  const restoredEnds: Record<string, number> = { [METADATA_LOG]: metadata.first };
  for await (const { index } of metadata.read(metadata.first))
    restoredEnds[METADATA_LOG] = index + 1;
  for (const [name, { next }] of logs) restoredEnds[name] = next;
  await clusterIdentity(objects).write({ ...identity, restoredEnds });
  const shape = { model: catalogModel, prefix: METADATA_LOG, objects };
  await restartFromSnapshot(metadata, shape, { ...state, owners: new Map() });
}

async function refuseUsed(
  log: GuardedLog,
  objects: Objects,
  cluster: ClusterSubstrate | undefined,
): Promise<void> {
  const members = new Set<string>();
  const stop = cluster?.bus.watch(MEMBER_ROLE, ({ member }) => members.add(member));
  await systemTimers.sleep(5 * MEMBER_HEARTBEAT_MS);
  stop?.();
  if (members.size > 0) {
    const names = [...members].sort().join(', ');
    throw new UnusableDependency(`members of the cluster are running (${names}); stop them first`);
  }
  for await (const _ of log.read(log.first)) {
    const stored = { log, objects, model: catalogModel, prefix: METADATA_LOG };
    const { state } = await readMetadata(stored);
    const databases = [...state.accounts.values()].flatMap((part) => [...part.databases.values()]);
    if (databases.length === 0) return;
    throw new UnusableDependency('the cluster has databases; a backup is restored into a new one');
  }
}
