/** Declares `tessera cells` and its commands. */
import type { Command } from 'commander';
import { OPTIONS, type OptionName } from '../host/config/options.ts';
import { examples } from './help.ts';
import { flagOf } from './setting-flags.ts';

const SETTINGS: readonly OptionName[] = [
  'cells-file',
  'credentials-file',
  'data',
  's3-endpoint',
  'region',
  'tls-ca',
  'tls-name',
];
const KEEP = ['--keep <hours>', 'hours until the old copy is removed', '24'] as const;

export function addCells(program: Command): void {
  const cells = program.command('cells').description('list cells, and move accounts between them');
  const commands = () => import('./cells/operate-cells.ts');
  cells
    .command('list')
    .description('show the accounts and the load of each cell')
    .addHelpText('before', examples('tessera cells list'))
    .action(async (flags) => (await commands()).listCells(flags));
  cells
    .command('move')
    .description('move an account to another cell while it works; run it again to resume')
    .addHelpText('before', examples('tessera cells move 000000000001 --to cell2'))
    .argument('<account>', 'the twelve digits of the account')
    .requiredOption('--to <cell>', 'the new cell')
    .option('--max-pause <seconds>', 'time after which a switch is called off and tried again', '4')
    .option(...KEEP)
    .option(
      '--leave-files',
      'move although the buckets are in a store that the new cell does not use',
    )
    .option('--abandon', 'give up a move that has not been switched, and remove its copy')
    .action(async (account, flags) => (await commands()).moveAccount(account, flags));
  cells
    .command('remove')
    .description('remove the copy of an account from a cell that does not serve it')
    .addHelpText('before', examples('tessera cells remove 000000000001 --from cell1 --keep 0'))
    .argument('<account>', 'the twelve digits of the account')
    .requiredOption('--from <cell>', 'the cell that has the copy')
    .option(...KEEP)
    .action(async (account, flags) => (await commands()).removeCopy(account, flags));
  cells
    .command('revive')
    .description('make one copy of an account the valid one, after a restore or the loss of a cell')
    .addHelpText('before', examples('tessera cells revive 000000000001 --in cell1'))
    .argument('<account>', 'the twelve digits of the account')
    .requiredOption('--in <cell>', 'the cell that has the copy')
    .option('--force', 'do so although another cell has newer rows, or does not answer')
    .action(async (account, flags) => (await commands()).reviveCopy(account, flags));
  for (const command of cells.commands)
    for (const option of OPTIONS)
      if (SETTINGS.includes(option.name)) command.addOption(flagOf(option));
}
