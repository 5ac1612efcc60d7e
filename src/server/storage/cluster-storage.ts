/**
 * Storage of a cluster member: WALs, metadata and the message bus are in NATS, and objects are in a
 * bucket. The data directory holds only cached copies.
 */

import { BackupWatermark } from '../../backup/api.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { systemClock } from '../../host/clock.ts';
import type { ClusterConfig, StoreConfig } from '../../host/config/config.ts';
import { lockDirectory } from '../../host/files/directory-lock.ts';
import { makeDurableDirectory } from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { emptyDirectory } from '../../host/files/scratch-directory.ts';
import { systemProcesses } from '../../host/process/process-table.ts';
import { systemRandom } from '../../host/random.ts';
import { systemTimers } from '../../host/timers.ts';
import { NatsBus } from '../../substrate/bus/api.ts';
import { guardedStreamServers, openGuardedStream } from '../../substrate/metadata/api.ts';
import {
  connectNats,
  type NatsSecurity,
  NatsSilent,
  SERVER_UNRESPONSIVE,
  type ServersState,
  STATE_UNKNOWN,
  type StreamServers,
  streamNames,
} from '../../substrate/nats/api.ts';
import { openS3Objects } from '../../substrate/objects/api.ts';
import { JetStreamLogs, type LogObserver } from '../../substrate/wal/api.ts';
import { bucketDirOf, METADATA_LOG, magneticDirOf, spillDirOf } from './data-directory.ts';
import { checkDeployment } from './deployment.ts';
import type { ClusterSubstrate, Storage } from './storage.ts';

/** Age at which the last known NATS status is stale. A leader election takes up to nine seconds. */
const STATUS_AGE_MS_MAX = 15_000;

export interface ClusterStorageOptions {
  readonly cluster: ClusterConfig;
  readonly store: StoreConfig;
  readonly region: string;
  /** The absolute path of the data folder. */
  readonly dataDir: string;
  readonly observer: LogObserver;
  readonly onLockLost: (cause: Error) => void;
  /**
   * Called with a message if NATS may lose acknowledged rows, or the object store is unreachable.
   */
  readonly onWarning: (sentence: string) => void;
  readonly security: NatsSecurity;
  /** Whether a backup copies what is stored. */
  readonly hasBackup: boolean;
  /** Whether to recreate missing WALs as empty. */
  readonly acceptLoss?: boolean;
}

export async function clusterStorage(options: ClusterStorageOptions): Promise<Storage> {
  const { cluster, store, region, dataDir, observer, acceptLoss = false } = options;
  const { space, zone, bucket } = cluster;
  await makeDurableDirectory(nodeDisk, dataDir, dataDir);
  const machine = {
    disk: nodeDisk,
    clock: systemClock,
    random: systemRandom,
    timers: systemTimers,
  };
  const lock = await lockDirectory({
    ...machine,
    directory: dataDir,
    processes: systemProcesses,
    onLost: options.onLockLost,
  });
  const magneticDir = magneticDirOf(dataDir);
  const spillDir = spillDirOf(dataDir);
  await makeDurableDirectory(nodeDisk, magneticDir, dataDir);
  await emptyDirectory(spillDir);
  const { onWarning, security } = options;
  let state = STATE_UNKNOWN;
  const onState = (now: ServersState): void => {
    state = now;
  };
  const streamPrefix = `tessera-${space}-`;
  const deps = { name: `tessera ${zone}`, near: zone, onWarning, onState, streamPrefix, security };
  const connection = await connectNats({ ...cluster.nats, ...deps });
  const objects = await openS3Objects({
    ...machine,
    access: { ...store, region },
    bucket,
    prefix: space,
    onSilence: (sentence) => onWarning(`${sentence}; waiting for it`),
  });
  await checkDeployment(cluster, dataDir, {
    objects,
    streamNames: () => streamNames(connection).catch((error) => explain(error, state)),
  });
  const bus = new NatsBus(connection, space);
  const forBackup = { ...machine, bus, member: cluster.member ?? zone, natsState: () => state };
  const watermark = options.hasBackup ? new BackupWatermark(forBackup) : undefined;
  const keptFrom = (log: string): number =>
    watermark?.retainedFrom(log) ?? Number.POSITIVE_INFINITY;
  const ownObserver = watermark === undefined ? observer : counting(watermark, observer);
  const ofLogs = { space, zone, keptFrom, acceptLoss, observer: ownObserver };
  const logs = new JetStreamLogs({ connection, ...ofLogs });
  const metadataName = `${space}-${METADATA_LOG}`;
  const metadataLog = {
    name: metadataName,
    keptFrom: () => keptFrom(METADATA_LOG),
    ...(observer.gap && { onGap: observer.gap }),
  };
  const openMetadataLog = () =>
    openGuardedStream(connection, metadataLog).catch((error) => explain(error, state));
  const fetchServers = () => guardedStreamServers(connection, metadataName);
  return {
    openMetadataLog,
    lostMetadataLog: lostLog(openMetadataLog),
    logs,
    objects,
    magneticDir,
    bucketDir: bucketDirOf(dataDir),
    spillDir,
    cluster: {
      bus,
      logs,
      store: objects,
      natsState: () => state,
      ...(watermark && { backupWatermark: watermark }),
      ...watchServers(fetchServers, () => state),
    },
    async release() {
      watermark?.stop();
      await bus.close();
      objects.close();
      await connection.close();
      await lock.release();
    },
  };
}

function counting(watermark: BackupWatermark, observer: LogObserver): LogObserver {
  return {
    ...observer,
    flushed(flush) {
      watermark.flushed(flush);
      observer.flushed?.(flush);
    },
  };
}

function lostLog(open: Storage['openMetadataLog']): NonNullable<Storage['lostMetadataLog']> {
  return {
    async records() {
      const log = await open();
      const records = new Map<number, Uint8Array>();
      for await (const { index, payload } of log.read(log.first)) records.set(index, payload);
      await log.close();
      return records;
    },
    // NATS assigns the index of the next record, regardless of what was lost.
    replace: async () => {},
  };
}

/**
 * Rethrows the error. If NATS is unresponsive, it names the servers at fault, preferring
 * unreachable ones, because the others may only be reporting their absence.
 */
function explain(error: unknown, { servers }: ServersState): never {
  if (!(error instanceof NatsSilent)) throw error;
  const errors = [...servers].filter(([, { problem }]) => problem !== undefined);
  const silent = errors.filter(([, { problem }]) => problem === SERVER_UNRESPONSIVE);
  const suspects = silent.length > 0 ? silent : errors;
  const advice =
    suspects.length > 0
      ? 'restart these NATS servers one at a time, even if they are running: ' +
        suspects.map(([name, { problem }]) => `${name} ${problem}`).join(', ')
      : 'check that at least two of the three NATS servers are running';
  throw new UnusableDependency(`${error.silence}; ${advice}`);
}

/**
 * Caches the last known status of the NATS servers, so that metrics need not wait for a response.
 * While the metadata stream has no leader, each server's self-reported health is used.
 */
function watchServers(
  fetchStatus: () => Promise<StreamServers>,
  state: () => ServersState,
): Pick<ClusterSubstrate, 'metadataZone' | 'natsServers'> {
  let last: StreamServers | undefined;
  let lastMs = 0;
  return {
    async metadataZone() {
      last = await fetchStatus();
      lastMs = systemClock.elapsedMs();
      return last.leader;
    },
    natsServers() {
      const { leader, ready = [], behind = [] } = last ?? {};
      const isKnown = leader !== undefined && systemClock.elapsedMs() - lastMs < STATUS_AGE_MS_MAX;
      const { servers } = state();
      const fit = leader === undefined ? ready : [leader, ...ready];
      const isFit = (name: string) =>
        isKnown || (servers.has(name) && servers.get(name)?.problem === undefined);
      return new Map([
        ...fit.map((name) => [name, isFit(name)] as const),
        ...behind.map((name) => [name, false] as const),
      ]);
    },
  };
}
