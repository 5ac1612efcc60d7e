/** Opens backup targets for commands, and turns their errors into user-facing messages. */
import { BackupDamaged, openTarget, RepositoryChanged } from '../../backup/api.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { type BackupLocation, backupLocation } from '../../host/config/backup-config.ts';
import { settingsOf } from '../../host/config/config.ts';
import { ConfigError } from '../../host/config/config-error.ts';
import { DirectoryLocked } from '../../host/files/directory-lock.ts';
import { newTemporaryDirectory, removeDirectory } from '../../host/files/scratch-directory.ts';
import { MACHINE, type OpenBackup, withBackup } from '../../server/backup/open-backup.ts';
import { UnknownRecord } from '../../substrate/metadata/api.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import type { BackupFlags } from '../flags.ts';
import { flagsByName } from '../setting-flags.ts';

const EXPECTED = [
  BackupDamaged,
  DirectoryLocked,
  RepositoryChanged,
  UnusableDependency,
  UnknownRecord,
];

/** Throws ConfigError. */
export function locationOf(target: string, given: BackupFlags): BackupLocation {
  const flags = flagsByName({ ...given });
  return backupLocation(target, settingsOf({ flags, environment: process.env }));
}

/** Exits with a message, and without a stack trace, if the backup cannot be used. */
export async function withExplanation(work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    exitWith(explained(error));
  }
}

/** Opens a backup that has at least one restore point, for reading. */
export async function readBackup(
  target: string,
  flags: BackupFlags,
  use: (backup: OpenBackup) => Promise<void>,
): Promise<void> {
  await withExplanation(() =>
    withBackup(locationOf(target, flags), async (backup) => {
      if (backup.timelines.length === 0) throw noBackup(target);
      await use(backup);
      if (backup.repository.plainFiles === 0) return;
      process.stderr.write(
        `tessera: warning: ${backup.repository.plainFiles} files of this encrypted backup were ` +
          'not encrypted; tessera backup rekey encrypts all of them\n',
      );
    }),
  );
}

/** Opens a target for writing, with a local directory for staging files. */
export async function writeTarget<T>(
  location: BackupLocation,
  use: (target: Awaited<ReturnType<typeof openTarget>>, stagingDir: string) => Promise<T>,
): Promise<T> {
  const target = await openTarget(location, MACHINE);
  return await withTemporaryDirectory((directory) => use(target, directory)).finally(target.close);
}

export async function withTemporaryDirectory<T>(use: (path: string) => Promise<T>): Promise<T> {
  const directory = await newTemporaryDirectory();
  try {
    return await use(directory);
  } finally {
    await removeDirectory(directory);
  }
}

export function noBackup(target: string): CommandError {
  return new CommandError(
    EXIT.failed,
    `there is no backup in ${target}, or it is not complete yet`,
  );
}

export function usageError(message: string): CommandError {
  return new CommandError(EXIT.usage, message);
}

function explained(error: unknown): CommandError {
  if (error instanceof CommandError) return error;
  if (error instanceof ConfigError) return usageError(error.message);
  if (!(error instanceof Error)) throw error;
  // Errors of the operating system name the file and the reason. Those of a store have metadata.
  const isExpected = EXPECTED.some((kind) => error instanceof kind) || 'syscall' in error;
  if (isExpected) return new CommandError(EXIT.failed, error.message);
  if ('$metadata' in error) return new CommandError(EXIT.failed, `${error.name}: ${error.message}`);
  throw error;
}
