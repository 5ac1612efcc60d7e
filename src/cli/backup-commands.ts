/** Defines the `tessera backup` commands, with their flags and help texts. */
import { type Command, Option } from 'commander';
import { environmentName, groupedOptions } from '../host/config/options.ts';
import { defaultDirectory, withEndpoint } from './endpoint-flags.ts';
import type { BackupFlags, CreateBackupFlags, RestoreFlags } from './flags.ts';
import { examples } from './help.ts';
import { flagOf } from './setting-flags.ts';

const AT = 'point in time, such as 2026-12-18T08:00:00Z [default: latest]';
const TIMELINE = 'timeline ID from backup list [default: the one that contains all changes]';
const CHAIN = 'chain from backup list --json, for a time that occurs twice after a wrong clock';

export function addBackup(program: Command): void {
  const backup = program
    .command('backup')
    .description(
      'create, inspect and restore backups; tessera serve --backup writes one continuously',
    )
    .addHelpText(
      'before',
      examples(
        'tessera serve --backup /mnt/other-disk/tessera',
        'tessera backup list /mnt/other-disk/tessera',
        'tessera backup restore s3://backups/tessera --at 2026-12-18T08:00:00Z --into ./restored',
      ),
    );
  const create = ofTarget(backup.command('create <target>'))
    .description(
      'store a snapshot of a data directory, or of a cluster given the flags of any member, even ' +
        'while it is in use; snapshots never expire',
    )
    .addHelpText(
      'before',
      examples(
        'tessera backup create /mnt/other-disk/before-the-update',
        'tessera backup create s3://backups/before-the-update --nats 10.0.1.1:4222 --zone a …',
      ),
    )
    .addOption(
      new Option('--data <directory>', 'data directory').default(undefined, defaultDirectory()),
    )
    .action(async (target: string, flags: CreateBackupFlags) => {
      const { createBackup } = await import('./backup/create.ts');
      await createBackup(target, flags);
    });
  takeSettings(create);
  ofTarget(backup.command('list <target>'))
    .description('list timelines and their restorable time ranges')
    .addHelpText('before', examples('tessera backup list /mnt/other-disk/tessera'))
    .option('--json', 'print one JSON object per line')
    .action(async (target: string, flags: BackupFlags) => {
      const { listBackups } = await import('./backup/list.ts');
      await listBackups(target, flags);
    });
  ofTarget(backup.command('verify <target>'))
    .description('read and check everything that a restore needs; fails if anything is damaged')
    .addHelpText('before', examples('tessera backup verify s3://backups/tessera'))
    .option('--at <time>', AT)
    .option('--timeline <id>', TIMELINE)
    .option('--chain <name>', CHAIN)
    .action(async (target: string, flags: RestoreFlags) => {
      const { verifyBackup } = await import('./backup/restore.ts');
      await verifyBackup(target, flags);
    });
  addRestore(backup);
  addMaintenance(backup);
}

function addMaintenance(backup: Command): void {
  ofTarget(backup.command('rekey <target>'))
    .description(
      'add, change or remove the passphrase: TESSERA_BACKUP_KEY holds the current one, and ' +
        'TESSERA_BACKUP_NEW_KEY the new one',
    )
    .addHelpText('before', examples('tessera backup rekey s3://backups/tessera'))
    .option('--remove', 'decrypt the backup')
    .option('--reencrypt', 'also rotate the data key, which rewrites every file')
    .action(async (target: string, flags: BackupFlags) => {
      const { rekeyBackup } = await import('./backup/rekey.ts');
      await rekeyBackup(target, flags);
    });
  ofTarget(backup.command('forget <target> <timeline>'))
    .description('delete a timeline or a snapshot, with the objects that only it needs')
    .addHelpText('before', examples('tessera backup forget s3://backups/tessera 5f0c2a9be417'))
    .option('--force', 'delete it even if it has the newest data')
    .action(async (target: string, timeline: string, flags: BackupFlags) => {
      const { forgetBackup } = await import('./backup/forget.ts');
      await forgetBackup(target, timeline, flags);
    });
}

function addRestore(backup: Command): void {
  const restore = withEndpoint(ofTarget(backup.command('restore <target>')))
    .description(
      'restore a point in time: everything into a new data directory or cluster, or a table or ' +
        'database into a running server',
    )
    .addHelpText(
      'before',
      examples(
        'tessera backup restore /mnt/other-disk/tessera --into ./restored',
        'tessera backup restore s3://backups/tessera --at 2026-12-18T08:00:00Z --into ./restored',
        'tessera backup restore s3://backups/tessera --table plant.sensors --as plant.sensors_before',
        'tessera backup restore s3://backups/plant --into-cluster --nats 10.0.1.1:4222 --zone a …',
      ),
    )
    .option('--at <time>', AT)
    .option('--timeline <id>', TIMELINE)
    .option('--chain <name>', CHAIN)
    .option('--accept-loss', 'leave out what is missing or damaged in the backup, and list it')
    .option('--into <directory>', 'new data directory, for tessera serve --data')
    .option(
      '--into-cluster',
      'restore into a new cluster before its members start; takes the flags of any member',
    )
    .option('--table <database.table>', 'restore only this table, into a running server')
    .option('--database <name>', 'restore only this database, into a running server')
    .option('--as <name>', 'new name for the table or database [default: the original name]')
    .option('--account <id>', 'account that owned the table or database, if ambiguous')
    .action(async (target: string, flags: RestoreFlags) => {
      const { restoreBackup } = await import('./backup/restore.ts');
      await restoreBackup(target, flags);
    });
  takeSettings(restore);
}

/** Adds the cluster member flags, hidden because `tessera serve --help` documents them. */
function takeSettings(command: Command): void {
  const taken = new Set(command.options.map(({ long }) => long));
  for (const { option } of groupedOptions()) {
    const flag = flagOf(option);
    if (!taken.has(flag.long)) command.addOption(flag.hideHelp());
  }
}

/** Keys are not flags, because other users of the machine could read them. */
function ofTarget(command: Command): Command {
  const text = `S3-compatible endpoint of the backup target [env: ${environmentName('backup-endpoint')}]`;
  return command.addOption(new Option('--backup-endpoint <url>', text));
}
