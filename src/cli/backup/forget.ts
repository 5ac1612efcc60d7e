/** `tessera backup forget`: deletes a timeline, which expiry never does entirely. */
import { forgetTimeline, openRepository } from '../../backup/api.ts';
import { METADATA_LOG } from '../../server/data-directory.ts';
import { candidatesFor, isoTime, MACHINE } from '../../server/open-backup.ts';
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
    await writeTarget(location, async (opened, stagingDir) => {
      const options = { ...MACHINE, ...location, stagingDir, writer: undefined };
      await forgetTimeline((await openRepository(opened, options)).objects, timeline, METADATA_LOG);
    });
    await writeOut(`deleted the timeline ${timeline}\n`);
  });
}
