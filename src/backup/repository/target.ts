/**
 * The target of a backup, which is a directory or a prefix in a bucket. This file knows nothing of
 * the contents; repository.ts adds identity and encryption.
 */

import { BACKUP_STAGING_MS_MAX, BACKUP_UPLOAD_SILENCE_MS_MAX } from '../../base/limits/backup.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import type { BackupLocation } from '../../host/config/backup-config.ts';
import { copyWhole, type Disk, isMissing } from '../../host/files/disk.ts';
import type { Random } from '../../host/random.ts';
import type { Timers } from '../../host/timers.ts';
import {
  DirectoryObjects,
  type Objects,
  openS3Objects,
  ReadOnlyDirectoryObjects,
  type ReplaceableObjects,
} from '../../substrate/objects/api.ts';

export interface Target<Store extends Objects = Objects> {
  readonly objects: Store;
  /** A directory from which files are moved into the target without a copy, if there is one. */
  readonly stagingDir: string | undefined;
  close(): void;
}

/** Reads the files of a backup. Unlike in other stores, getFile() never creates a hard link. */
export type BackupFiles = Pick<Objects, 'get' | 'getFile' | 'list' | 'bytesOf'>;

export interface ReadOnlyTarget {
  readonly objects: BackupFiles;
  close(): void;
}

interface TargetDeps {
  readonly disk: Disk;
  readonly random: Random;
  readonly timers: Timers;
}

export async function openTarget(
  location: BackupLocation,
  deps: TargetDeps,
): Promise<Target<ReplaceableObjects>> {
  if (location.kind === 'folder') {
    const objects = await DirectoryObjects.open({
      ...deps,
      directory: location.directory,
      stagingMsMax: BACKUP_STAGING_MS_MAX,
    });
    return { objects, stagingDir: objects.stagingDir, close: () => {} };
  }
  const silence = { uploadMs: BACKUP_UPLOAD_SILENCE_MS_MAX };
  const objects = await openS3Objects({ ...deps, ...location, silence });
  return { objects, stagingDir: undefined, close: () => objects.close() };
}

/** Opens a target without changing it, so that it needs no permission to write. */
export async function readTarget(
  location: BackupLocation,
  deps: TargetDeps,
): Promise<ReadOnlyTarget> {
  if (location.kind === 'folder') {
    return { objects: directoryFiles(deps.disk, location.directory), close: () => {} };
  }
  const store = await openS3Objects({ ...deps, ...location, isReadOnly: true });
  const objects: BackupFiles = {
    get: (key) => store.get(key).catch((error) => explain(key, error)),
    getFile: (key, path) => store.getFile(key, path).catch((error) => explain(key, error)),
    list: (prefix) => store.list(prefix),
    bytesOf: (prefix) => store.bytesOf(prefix),
  };
  return { objects, close: () => store.close() };
}

function directoryFiles(disk: Disk, directory: string): BackupFiles {
  const objects = new ReadOnlyDirectoryObjects(disk, directory);
  return {
    get: (key) => objects.get(key),
    async getFile(key, path) {
      try {
        await copyWhole(disk, objects.localPath(key), path);
        return true;
      } catch (error) {
        if (isMissing(error)) return false;
        throw error;
      }
    },
    list: (prefix) => objects.list(prefix),
    bytesOf: (prefix) => objects.bytesOf(prefix),
  };
}

/** Names the file that a store did not return, which its own error does not. */
function explain(key: string, cause: Error): never {
  const reason =
    cause.name === 'InvalidObjectState'
      ? 'it is in an archive storage class; restore it in the bucket first, and exclude the ' +
        "backup from the bucket's lifecycle rules"
      : `${cause.name}: ${cause.message}`;
  throw new UnusableDependency(`${key} cannot be read: ${reason}`, { cause });
}
