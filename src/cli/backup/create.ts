/** `tessera backup create`: stores a snapshot of a data directory or cluster, which may be in use. */
import {
  chainsWrittenBy,
  clusterIdentity,
  copyFromAny,
  directoryIdentity,
  FileCopies,
  type Identity,
  ObjectCopies,
  openRepository,
  type SnapshotOptions,
  type SourceState,
  storeSnapshot,
} from '../../backup/api.ts';
import type { LogIndex } from '../../base/brand.ts';
import { type BackupLocation, checkLocation } from '../../host/config/backup-config.ts';
import { environmentName } from '../../host/config/options.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { createLogger, type Logger } from '../../host/logger.ts';
import { asideKeyOf } from '../../magnetic/api.ts';
import { readCredentialsFile } from '../../server/backup/backup.ts';
import { openCopiedCluster } from '../../server/backup/copied-cluster.ts';
import { isoTime, MACHINE } from '../../server/backup/open-backup.ts';
import {
  backupDirOf,
  bucketDirOf,
  logDirOf,
  METADATA_LOG,
  objectDirOf,
  SHARD_LOG,
} from '../../server/storage/data-directory.ts';
import { ReadOnlyDirectoryObjects } from '../../substrate/objects/api.ts';
import { LogTrimmed, readLogBounds, readStoredLog } from '../../substrate/wal/api.ts';
import { checkedConfig } from '../checked-config.ts';
import { defaultDirectory } from '../endpoint-flags.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { CreateBackupFlags } from '../flags.ts';
import { StoredDirectory } from '../inspect/stored-directory.ts';
import { countText, sizeText } from '../inspect/text.ts';
import { flagsByName } from '../setting-flags.ts';
import { writeOut } from '../write-out.ts';
import { locationOf, withExplanation, withTemporaryDirectory, writeTarget } from './open.ts';
import { refuseUnusedCreateFlags } from './unused-flags.ts';

/** A running server may change its metadata, or truncate its logs, while they are read. */
const ATTEMPTS_MAX = 20;

/** A data directory or a cluster. */
interface Source extends Pick<SnapshotOptions, 'writtenChains'> {
  readonly name: string;
  readonly identity: Identity | undefined;
  readonly copies: ObjectCopies;
  /** Absent if the users' buckets are in an object store. */
  readonly bucketDirectory?: string;
  /** Throws LogTrimmed if it is worth another attempt. */
  capture(): Promise<SourceState>;
  close(): Promise<void>;
}

interface Copied {
  /** Called with the size of each object and file. */
  readonly onCopied: (bytes: number) => void;
}

export async function createBackup(target: string, flags: CreateBackupFlags): Promise<void> {
  let bytes = 0;
  const onCopied = (copied: number): void => {
    bytes += copied;
  };
  const create = async (scratch: string): Promise<void> => {
    if (!isOfCluster(flags)) refuseUnusedCreateFlags(flags);
    const location = locationOf(target, flags);
    const source = isOfCluster(flags)
      ? await clusterSource(flags, { scratch, onCopied })
      : await directorySource(flags, { location, onCopied });
    const { atMs, metadata, timeline, omission } = await copy(source, {
      location,
      onCopied,
    }).finally(source.close);
    const objects = `${countText(metadata.state.tiles.totals.objects, 'object')}, ${sizeText(bytes)} of them new`;
    await writeOut(
      `copied ${source.name} as of ${isoTime(atMs)}: ${objects}\n  timeline  ${timeline}\n`,
    );
    if (omission !== undefined) throw new CommandError(EXIT.notBackedUp, omission);
  };
  await withExplanation(() => withTemporaryDirectory(create));
}

function copy(
  { capture, copies, identity, writtenChains, bucketDirectory: directory }: Source,
  { location, onCopied }: Copied & { readonly location: BackupLocation },
): Promise<SourceState & { readonly timeline: string; readonly omission: string | undefined }> {
  return writeTarget(location, async (target, stagingDir) => {
    const writer = { identity, hasData: true };
    const repository = await openRepository(target, {
      ...MACHINE,
      ...location,
      stagingDir,
      writer,
    });
    return await withRetries(async () => {
      const source = await capture();
      const clock = { nowMs: () => source.atMs, elapsedMs: () => 0 };
      let omission: string | undefined;
      const copyFiles = async (timeline: string): Promise<void> => {
        if (directory === undefined) return;
        const files = new FileCopies({
          ...MACHINE,
          directory,
          clock,
          onCopied,
          logger: quietLogger(),
        });
        await files.copy(repository, timeline);
        omission = files.omission;
      };
      const options = { ...MACHINE, source, identity, writtenChains, copies, copyFiles };
      const timeline = await storeSnapshot(repository, options);
      return { ...source, timeline, omission };
    });
  });
}

/** A member's environment variables also select its cluster, unless `--data` is given. */
function isOfCluster({ data, nats }: CreateBackupFlags): boolean {
  if (nats !== undefined) return true;
  return data === undefined && (process.env[environmentName('nats')] ?? '') !== '';
}

async function clusterSource(
  { data: _, ...flags }: CreateBackupFlags,
  { scratch, onCopied }: Copied & { readonly scratch: string },
): Promise<Source> {
  const config = checkedConfig(flagsByName(flags));
  const cluster = await openCopiedCluster({ config, scratch, logger: quietLogger() });
  const { objects } = cluster;
  return {
    ...cluster,
    name: `the cluster ${config.cluster?.space}`,
    identity: await clusterIdentity(objects).readOrCreate(MACHINE.random),
    copies: new ObjectCopies({
      ...MACHINE,
      source: objects,
      onCopied,
      onLost: failOnLoss,
      fetch: (key, path) => objects.getFile(key, path),
    }),
  };
}

async function directorySource(
  { data = defaultDirectory() }: CreateBackupFlags,
  { location, onCopied }: Copied & { readonly location: BackupLocation },
): Promise<Source> {
  const stored = await StoredDirectory.open(data);
  checkLocation(location, stored.dataDir);
  return {
    name: stored.dataDir,
    copies: copiesOf(stored, onCopied),
    identity: await directoryIdentity(nodeDisk, stored.dataDir).read(),
    writtenChains: () => chainsWrittenBy(nodeDisk, backupDirOf(stored.dataDir)),
    bucketDirectory: bucketDirOf(stored.dataDir),
    capture: () => captureDirectory(stored),
    close: async () => {},
  };
}

function quietLogger(): Logger {
  return createLogger({ level: 'warn', format: 'pretty' });
}

function copiesOf({ dataDir }: StoredDirectory, onCopied: (bytes: number) => void): ObjectCopies {
  const objects = new ReadOnlyDirectoryObjects(nodeDisk, objectDirOf(dataDir));
  return new ObjectCopies({
    ...MACHINE,
    onCopied,
    fetch: (key, path) => {
      const paths = [key, asideKeyOf(key)].map((one) => objects.localPath(one));
      return copyFromAny(nodeDisk, paths, path);
    },
    onLost: failOnLoss,
  });
}

function failOnLoss(key: string, what: string): never {
  throw new CommandError(EXIT.failed, `${key} ${what}; see tessera inspect objects`);
}

async function withRetries<T>(attempt: () => Promise<T>): Promise<T> {
  for (let count = 1; ; count++) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof LogTrimmed) || count === ATTEMPTS_MAX) throw error;
    }
  }
}

/**
 * Captures the ends of the WAL and the metadata log at one point in time. A metadata record can
 * move rows into an object, so the WAL's end is valid only if the metadata did not change
 * meanwhile.
 */
async function captureDirectory(stored: StoredDirectory): Promise<SourceState> {
  const logs = logDirOf(stored.dataDir);
  const { state, position, damage } = await stored.catalog();
  if (damage !== undefined) throw new CommandError(EXIT.failed, `${damage.file}: ${damage.why}`);
  const rows = await readLogBounds(nodeDisk, `${logs}/${SHARD_LOG}`);
  const atMs = Date.now();
  const { next } = await readLogBounds(nodeDisk, `${logs}/${METADATA_LOG}`);
  if (next !== position) throw new LogTrimmed('the metadata have changed in the meantime');
  const entries = readStoredLog(nodeDisk, rows, rows.first as LogIndex);
  return {
    atMs,
    metadata: { state, position },
    metadataLog: METADATA_LOG,
    logs: new Map([[SHARD_LOG, { first: rows.first, durable: rows.next, entries }]]),
    credentials: await readCredentialsFile(nodeDisk, stored.dataDir),
  };
}
