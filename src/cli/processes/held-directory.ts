/**
 * Locks the parent directory of a group of servers, so that no other command starts servers in it.
 */
import { systemClock } from '../../host/clock.ts';
import { lockDirectory } from '../../host/files/directory-lock.ts';
import { makeDurableDirectory } from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import type { Logger } from '../../host/logger.ts';
import { systemProcesses } from '../../host/process/process-table.ts';
import { systemRandom } from '../../host/random.ts';
import { systemTimers } from '../../host/timers.ts';

export interface HeldDirectory {
  /** The absolute path of the directory. */
  readonly path: string;
  release(): Promise<void>;
}

/** Throws DirectoryLocked. */
export async function holdDirectory(path: string, logger: Logger): Promise<HeldDirectory> {
  await makeDurableDirectory(nodeDisk, path, path);
  const lock = await lockDirectory({
    directory: path,
    disk: nodeDisk,
    clock: systemClock,
    random: systemRandom,
    processes: systemProcesses,
    timers: systemTimers,
    logger,
    // The servers have locks of their own, so only a second start is no longer prevented.
    onLost: (err) => logger.error({ err }, 'lost the lock on the data directory'),
  });
  return { path, release: () => lock.release() };
}
