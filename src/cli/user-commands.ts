/** Defines the user and account commands, with their flags and help texts. */
import type { Command } from 'commander';
import { withEndpoint } from './endpoint-flags.ts';
import type { EndpointFlags, UserFlags } from './flags.ts';
import { examples } from './help.ts';

const POLICY =
  'a managed policy such as AmazonTimestreamReadOnlyAccess, a JSON file, or - for stdin';

export function addUser(program: Command): void {
  const user = program
    .command('user')
    .description('manage users, access keys and policies')
    .addHelpText(
      'before',
      examples(
        'tessera user create grafana --policy AmazonTimestreamReadOnlyAccess',
        'tessera user create telegraf --policy write-metrics.json',
        'tessera user list',
        'tessera user rotate grafana',
      ),
    );
  withEndpoint(user.command('create <name>'))
    .description('create a user and print its access key')
    .addHelpText(
      'before',
      examples(
        'tessera user create grafana --policy AmazonTimestreamReadOnlyAccess',
        'tessera user create telegraf --policy write-metrics.json',
      ),
    )
    .option(
      '--policy <policy>',
      `policy to attach: ${POLICY}; without one, all requests are denied`,
    )
    .option('--json', 'print the key as JSON')
    .action(async (name: string, flags: UserFlags) => {
      const { createUser } = await import('./user/change-users.ts');
      await createUser(name, flags);
    });
  withEndpoint(user.command('list'))
    .description('list users with their keys and policies')
    .addHelpText('before', examples('tessera user list', 'tessera user list --json'))
    .option('--json', 'print one JSON object per line')
    .action(async (flags: UserFlags) => {
      const { listUsers } = await import('./user/list-users.ts');
      await listUsers(flags);
    });
  addPolicies(user);
  addKeys(user);
  withEndpoint(user.command('delete <name>'))
    .description('delete a user with its access keys and policies')
    .addHelpText('before', examples('tessera user delete grafana'))
    .action(async (name: string, flags: EndpointFlags) => {
      const { deleteUser } = await import('./user/change-users.ts');
      await deleteUser(name, flags);
    });
}

export function addGive(program: Command): void {
  withEndpoint(program.command('give <database> <account>'))
    .description('transfer a database and its tables to another account on the server')
    .addHelpText('before', examples('tessera give iot 123456789012'))
    .action(async (database: string, account: string, flags: EndpointFlags) => {
      const { giveDatabase } = await import('./give-database.ts');
      await giveDatabase(database, account, flags);
    });
}

function addPolicies(user: Command): void {
  withEndpoint(user.command('attach <name> <policy>'))
    .description(`attach a policy to a user: ${POLICY}`)
    .addHelpText(
      'before',
      examples(
        'tessera user attach grafana AmazonTimestreamReadOnlyAccess',
        'tessera user attach telegraf write-metrics.json',
      ),
    )
    .action(async (name: string, policy: string, flags: EndpointFlags) => {
      const { attachPolicy } = await import('./user/change-users.ts');
      await attachPolicy(name, policy, flags);
    });
  withEndpoint(user.command('detach <name> <policy>'))
    .description('detach a policy, by the name shown in `tessera user list`')
    .addHelpText('before', examples('tessera user detach telegraf write-metrics'))
    .action(async (name: string, policy: string, flags: EndpointFlags) => {
      const { detachPolicy } = await import('./user/change-users.ts');
      await detachPolicy(name, policy, flags);
    });
}

function addKeys(user: Command): void {
  withEndpoint(user.command('rotate <name>'))
    .description('create a second access key; the old key stays valid until it is disabled')
    .addHelpText('before', examples('tessera user rotate grafana'))
    .option('--json', 'print the key as JSON')
    .action(async (name: string, flags: UserFlags) => {
      const { rotateKey } = await import('./user/change-users.ts');
      await rotateKey(name, flags);
    });
  const switching = (word: string, description: string, isActive: boolean): void => {
    withEndpoint(user.command(`${word} <name> [key]`))
      .description(description)
      .addHelpText(
        'before',
        examples(
          `tessera user ${word} grafana`,
          `tessera user ${word} grafana TSRA305681419E2DA610`,
        ),
      )
      .action(async (name: string, key: string | undefined, flags: EndpointFlags) => {
        const { switchKeys } = await import('./user/change-users.ts');
        await switchKeys({ name, key, isActive }, flags);
      });
  };
  switching('disable', 'disable one or all access keys of a user', false);
  switching('enable', 're-enable one or all access keys of a user', true);
}
