/** `tessera backup forget`: deletes a timeline, which expiry never does entirely. */
import { forgetTimeline, openRepository } from '../../backup/api.ts';
import { systemClock } from '../../host/clock.ts';
import { candidatesFor, isoTime, MACHINE } from '../../server/backup/open-backup.ts';
import { METADATA_LOG } from '../../server/storage/data-directory.ts';
import type { BackupFlags } from '../flags.ts';
import { writeOut } from '../write-out.ts';
import { locationOf, readBackup, usageError, writeTarget } from './open.ts';

export async function forgetBackup(
  target: string,
  timeline: string,
  flags: BackupFlags & { readonly force?: boolean },
): Promise<void> {
  await readBackup(target, flags, async (backup) => {
    const [{ untilMs } = { untilMs: 0 }] = candidatesFor(backup, { timeline });
    const newest = candidatesFor(backup, {}).toSorted((a, b) => b.untilMs - a.untilMs)[0];
    if (newest?.timeline.id === timeline && !flags.force) {
      throw usageError(
        `the timeline ${timeline} has the newest data of this backup, up to ${isoTime(untilMs)}; ` +
          'if you are sure that it is not needed, add --force',
      );
    }
    const location = locationOf(target, flags);
    const obstacle = await writeTarget(location, async (opened, stagingDir) => {
      const options = { ...MACHINE, ...location, stagingDir, writer: undefined };
      const { objects } = await openRepository(opened, options);
      const deps = { ...MACHINE, clock: systemClock, metadataLog: METADATA_LOG };
      return await forgetTimeline(objects, timeline, deps);
    });
    await writeOut(`deleted the timeline ${timeline}\n`);
    if (obstacle === undefined) return;
    await writeOut(`its objects stay for now, because ${obstacle}; a server deletes them later\n`);
  });
}
