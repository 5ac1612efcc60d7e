/**
 * What a server does about its backup before it serves: it checks the passphrase and the owner, and
 * with `--restore-if-empty` it restores an empty data directory. A server that is refused leaves
 * the directory as it was, so that the operator can restore into it.
 */
import {
  checkRepository,
  clusterIdentity,
  directoryIdentity,
  type Identity,
  newId,
  RepositoryMismatch,
  readTarget,
  restore,
} from '../../backup/api.ts';
import { BACKUP_START_CHECK_MS_MAX } from '../../base/limits/backup.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import type { BackupConfig } from '../../host/config/backup-config.ts';
import type { Config } from '../../host/config/config.ts';
import type { Logger } from '../../host/logger.ts';
import { within } from '../../host/timers.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import { METADATA_LOG } from '../storage/data-directory.ts';
import { isoTime, MACHINE, type OpenBackup, selectPoint, withBackup } from './open-backup.ts';
import { contentsOf, newDataDirectory } from './restored-directory.ts';

/** Must be called before a single server opens its data directory. Throws UnusableDependency. */
export async function prepareDataDirectory(
  { backup, acceptLoss }: Config,
  dataDir: string,
  logger: Logger,
): Promise<void> {
  if (backup?.restoresIfEmpty && (await contentsOf(dataDir)) !== 'database') {
    await restoreNewest(backup, acceptLoss, dataDir, logger);
  }
  const contents = await contentsOf(dataDir);
  if (contents === 'interrupted') {
    throw new UnusableDependency(
      `a restore into ${dataDir} has not finished; wait for it, or run it again with the same ` +
        'directory',
    );
  }
  if (backup === undefined) return;
  const identity = await directoryIdentity(MACHINE.disk, dataDir).read();
  await checkBackup(backup, { identity, hasData: contents === 'database' }, logger);
}

/**
 * Throws RepositoryMismatch. It creates no identity, because an object in the bucket of a cluster
 * whose metadata log is still empty would be taken as a sign that the log was lost.
 */
export async function checkClusterBackup(
  backup: BackupConfig,
  objects: Objects,
  logger: Logger,
): Promise<void> {
  const store = clusterIdentity(objects);
  const identity = await store.read();
  const hasData = !(await objects.list(`${METADATA_LOG}/`)[Symbol.asyncIterator]().next()).done;
  try {
    await checkBackup(backup, { identity, hasData }, logger);
  } catch (error) {
    // Another member of a new cluster may have created the identity and the repository meanwhile.
    const created = identity === undefined ? await store.read() : undefined;
    if (created === undefined) throw error;
    await checkBackup(backup, { identity: created, hasData }, logger);
  }
}

/**
 * Throws RepositoryMismatch. A store that does not answer is no reason not to serve: the archiver
 * makes the same check before it writes anything.
 */
async function checkBackup(
  { location, target }: BackupConfig,
  writer: { readonly identity: Identity | undefined; readonly hasData: boolean },
  logger: Logger,
): Promise<void> {
  const check = async (): Promise<unknown> => {
    const { objects, close } = await readTarget(location, MACHINE);
    await checkRepository(objects, { ...MACHINE, ...location, writer }).finally(close);
    return undefined;
  };
  const limit = { limitMs: BACKUP_START_CHECK_MS_MAX, late: () => 'its store does not answer' };
  const err = await within(
    MACHINE.timers,
    limit,
    check().catch((error: unknown) => error),
  );
  if (err instanceof RepositoryMismatch) {
    throw new RepositoryMismatch(`cannot back up to ${target}: ${err.message}`);
  }
  if (err !== undefined) logger.warn({ err }, 'the backup could not be checked; starting anyway');
}

/** Does nothing if the target has no backup, as on the very first start. */
async function restoreNewest(
  { location }: BackupConfig,
  acceptsLoss: boolean,
  dataDir: string,
  logger: Logger,
) {
  await withBackup(location, async (backup) => {
    if (backup.timelines.length === 0) return await adoptDatabase(backup, dataDir);
    const selected = await selectPoint(backup, { acceptsLoss });
    const source = { timeline: selected.candidate.timeline.id, at: isoTime(selected.point.atMs) };
    logger.info(source, 'the data directory is empty; restoring it from the backup');
    const into = await newDataDirectory(dataDir, { identity: selected.identity, logger });
    const summary = await restore({ ...MACHINE, ...selected, into }).finally(() => into.close());
    logger.warn({ ...source, ...summary }, 'restored the data directory from the backup');
  });
}

/** The disk may have been lost before the first checkpoint, when there is nothing to restore. */
async function adoptDatabase({ repository }: OpenBackup, dataDir: string): Promise<void> {
  const database = repository.manifest?.database;
  if (database === undefined) return;
  const identity = { database, timeline: newId(MACHINE.random), ancestors: [] };
  await directoryIdentity(MACHINE.disk, dataDir).write(identity);
}
