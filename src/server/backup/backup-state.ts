/** Opens what a data directory records about its backup. */
import { type Progress, readLocalProgress, TimestampIndex } from '../../backup/api.ts';
import { systemClock } from '../../host/clock.ts';
import { makeDurableDirectory } from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { systemProcesses } from '../../host/process/process-table.ts';
import { systemRandom } from '../../host/random.ts';
import { backupDirOf, METADATA_LOG, SHARD_LOG } from '../storage/data-directory.ts';

export interface BackupState {
  readonly index: TimestampIndex;
  readonly progress: Progress | undefined;
}

/** Must be called before the logs are opened, so that they retain what is not archived yet. */
export async function openBackupState(dataDir: string): Promise<BackupState> {
  const directory = backupDirOf(dataDir);
  await makeDurableDirectory(nodeDisk, directory, dataDir);
  const progress = await readLocalProgress(nodeDisk, directory);
  const index = await TimestampIndex.open({
    directory,
    logs: [METADATA_LOG, SHARD_LOG],
    disk: nodeDisk,
    random: systemRandom,
    clock: systemClock,
    bootId: systemProcesses.self().space,
  });
  if (progress !== undefined) index.retain(progress.watermark);
  return { index, progress };
}
