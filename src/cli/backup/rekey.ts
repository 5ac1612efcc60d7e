/** `tessera backup rekey`: adds, changes or removes the passphrase of a backup. */
import { isRepository, readTarget, rekey } from '../../backup/api.ts';
import { passphraseOf } from '../../host/config/backup-config.ts';
import { secretVariable } from '../../host/config/config.ts';
import { NEW_BACKUP_KEY } from '../../host/config/environment.ts';
import { MACHINE } from '../../server/backup/open-backup.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { BackupFlags } from '../flags.ts';
import { Progress } from '../transfer/progress.ts';
import { writeOut } from '../write-out.ts';
import { locationOf, noBackup, usageError, withExplanation, writeTarget } from './open.ts';

export interface RekeyFlags extends BackupFlags {
  readonly remove?: boolean;
  readonly reencrypt?: boolean;
}

export async function rekeyBackup(target: string, flags: RekeyFlags): Promise<void> {
  await withExplanation(async () => {
    const location = locationOf(target, flags);
    const newPassphrase = passphraseOf(NEW_BACKUP_KEY, secretVariable(NEW_BACKUP_KEY, process.env));
    if ((newPassphrase === undefined) !== (flags.remove === true)) {
      throw usageError(`either set ${NEW_BACKUP_KEY} to the new passphrase, or give --remove`);
    }
    const existing = await readTarget(location, MACHINE);
    if (!(await isRepository(existing.objects).finally(existing.close))) throw noBackup(target);
    let progress: Progress | undefined;
    const onProgress = (total: number): void => {
      progress ??= new Progress('converting', total);
      progress.add({ bytes: 1 });
    };
    const reencrypts = flags.reencrypt === true;
    const options = { ...MACHINE, ...location, newPassphrase, reencrypts, onProgress };
    const { isConverted, damaged } = await writeTarget(location, ({ objects }, stagingDir) =>
      rekey(objects, { ...options, stagingDir }),
    ).finally(() => progress?.end());
    const setting = flags.remove ? 'without TESSERA_BACKUP_KEY' : 'with the new TESSERA_BACKUP_KEY';
    await writeOut(
      `the backup ${flags.remove ? 'is not encrypted' : 'is encrypted with the new passphrase'}\n` +
        (isConverted
          ? `a running server has stopped backing up; restart it now, ${setting}\n`
          : `a running server continues; its next start must be ${setting}\n`),
    );
    if (damaged.length === 0) return;
    const what = `${damaged.length} files could not be decrypted, such as ${damaged[0]}`;
    throw new CommandError(EXIT.failed, `${what}; run tessera backup verify`);
  });
}
