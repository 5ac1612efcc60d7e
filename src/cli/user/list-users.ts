/** `tessera user list`: all users with their access keys and policies. */
import {
  type AttachedPolicy,
  type IAMClient,
  ListAccessKeysCommand,
  ListAttachedUserPoliciesCommand,
  ListUserPoliciesCommand,
  paginateListUsers,
  type User,
} from '@aws-sdk/client-iam';
import type { UserFlags } from '../flags.ts';
import { renderTable } from '../render.ts';
import { writeOut } from '../write-out.ts';
import { withUsers } from './user-client.ts';

/** What the states of a key mean. */
const STATES: Readonly<Record<string, string>> = {
  Active: 'works',
  Inactive: 'disabled',
  Expired: 'lost: the key of credentials.json that sealed it is gone; put that back, or rotate it',
};

export async function listUsers(flags: UserFlags): Promise<void> {
  await withUsers(flags, async (client) => {
    const users: User[] = [];
    for await (const page of paginateListUsers({ client }, {})) users.push(...(page.Users ?? []));
    const described = await Promise.all(
      users.map(async ({ UserName: name = '' }) => {
        const { AccessKeyMetadata = [] } = await client.send(
          new ListAccessKeysCommand({ UserName: name }),
        );
        const keys = AccessKeyMetadata.map(({ AccessKeyId = '', Status = '', CreateDate }) => ({
          id: AccessKeyId,
          state: Status,
          created: CreateDate?.toISOString(),
        }));
        const { own, attached } = await policiesOf(client, name);
        const policies = [...attached.map(({ PolicyName = '' }) => PolicyName), ...own];
        return { name, keys, policies };
      }),
    );
    if (flags.json) {
      await writeOut(described.map((user) => `${JSON.stringify(user)}\n`).join(''));
      return;
    }
    if (described.length === 0) {
      process.stderr.write('There are no users yet; `user create NAME` makes one.\n');
      return;
    }
    const heads = ['user', 'access keys', 'policies'].map((name) => ({ name, type: '' }));
    const rows = described.map(({ name, keys, policies }) => [
      name,
      keys.map(({ id, state }) => `${id} ${STATES[state] ?? state}`).join('\n'),
      policies.join('\n'),
    ]);
    await writeOut(renderTable(heads, rows));
  });
}

/** The policies that only this user has, and the managed ones. */
export async function policiesOf(
  client: IAMClient,
  UserName: string,
): Promise<{ readonly own: readonly string[]; readonly attached: readonly AttachedPolicy[] }> {
  const { PolicyNames = [] } = await client.send(new ListUserPoliciesCommand({ UserName }));
  const { AttachedPolicies = [] } = await client.send(
    new ListAttachedUserPoliciesCommand({ UserName }),
  );
  return { own: PolicyNames, attached: AttachedPolicies };
}
