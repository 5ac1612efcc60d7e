/** `tessera user create`, `attach`, `detach`, `rotate`, `disable`, `enable` and `delete`. */
import {
  type AccessKey,
  type AccessKeyMetadata,
  AttachUserPolicyCommand,
  CreateAccessKeyCommand,
  CreateUserCommand,
  DeleteAccessKeyCommand,
  DeleteUserCommand,
  DeleteUserPolicyCommand,
  DetachUserPolicyCommand,
  type IAMClient,
  ListAccessKeysCommand,
  PutUserPolicyCommand,
  UpdateAccessKeyCommand,
} from '@aws-sdk/client-iam';
import { OWN_COMMAND } from '../../host/process/own-command.ts';
import { CommandError, EXIT } from '../exit.ts';
import { keyText } from '../export-lines.ts';
import type { EndpointFlags, UserFlags } from '../flags.ts';
import { writeOut } from '../write-out.ts';
import { policiesOf } from './list-users.ts';
import { type PolicySource, policySource } from './policy-source.ts';
import { changeUsers } from './user-client.ts';

export async function createUser(name: string, flags: UserFlags): Promise<void> {
  await changeUsers(flags, async (client) => {
    const policy = flags.policy === undefined ? undefined : await policySource(flags.policy);
    await client.send(new CreateUserCommand({ UserName: name }));
    try {
      if (policy !== undefined) await give(client, name, policy);
    } catch (error) {
      // Roll back, so that an invalid policy does not leave a user that blocks the next attempt.
      await client.send(new DeleteUserCommand({ UserName: name }));
      throw error;
    }
    await printKey(await newKey(client, name), flags);
    if (policy !== undefined || flags.json) return;
    process.stderr.write(`${name} has no permissions yet: see ${OWN_COMMAND} user attach --help\n`);
  });
}

export async function attachPolicy(
  name: string,
  given: string,
  flags: EndpointFlags,
): Promise<void> {
  await changeUsers(flags, async (client) => await give(client, name, await policySource(given)));
}

async function give(client: IAMClient, UserName: string, policy: PolicySource): Promise<void> {
  if (policy.kind === 'managed') {
    await client.send(new AttachUserPolicyCommand({ UserName, PolicyArn: policy.arn }));
    return;
  }
  const { name: PolicyName, document: PolicyDocument } = policy;
  await client.send(new PutUserPolicyCommand({ UserName, PolicyName, PolicyDocument }));
}

export async function detachPolicy(
  UserName: string,
  policy: string,
  flags: EndpointFlags,
): Promise<void> {
  await changeUsers(flags, async (client) => {
    const { own, attached } = await policiesOf(client, UserName);
    const managed = attached.find(({ PolicyName }) => PolicyName === policy);
    if (managed !== undefined) {
      const { PolicyArn } = managed;
      await client.send(new DetachUserPolicyCommand({ UserName, PolicyArn }));
    } else if (own.includes(policy)) {
      await client.send(new DeleteUserPolicyCommand({ UserName, PolicyName: policy }));
    } else throw new CommandError(EXIT.failed, `${UserName} has no policy ${policy}`);
  });
}

/** A user has at most two keys. A third one replaces an inactive key. */
export async function rotateKey(name: string, flags: UserFlags): Promise<void> {
  await changeUsers(flags, async (client) => {
    const keys = await keysOf(client, name);
    const [idle] = keys.filter(({ Status }) => Status !== 'Active');
    if (keys.length > 1) {
      if (idle === undefined) {
        const ids = keys.map(({ AccessKeyId }) => AccessKeyId).join(' and ');
        const text = `${name} has two keys, ${ids}. Disable the one that is no longer in use.`;
        throw new CommandError(EXIT.failed, text);
      }
      const { AccessKeyId } = idle;
      await client.send(new DeleteAccessKeyCommand({ UserName: name, AccessKeyId }));
    }
    await printKey(await newKey(client, name), flags);
    const old = keys.find(({ Status }) => Status === 'Active');
    if (old === undefined || flags.json) return;
    const next = `${OWN_COMMAND} user disable ${name} ${old.AccessKeyId}`;
    process.stderr.write(`The old key works until you run: ${next}\n`);
  });
}

export async function switchKeys(
  which: { readonly name: string; readonly key: string | undefined; readonly isActive: boolean },
  flags: EndpointFlags,
): Promise<void> {
  await changeUsers(flags, async (client) => {
    const { name: UserName, key, isActive } = which;
    const all = await keysOf(client, UserName);
    const ids = key === undefined ? all.map(({ AccessKeyId }) => AccessKeyId) : [key];
    const Status = isActive ? 'Active' : 'Inactive';
    for (const AccessKeyId of ids) {
      await client.send(new UpdateAccessKeyCommand({ UserName, AccessKeyId, Status }));
    }
  });
}

export async function deleteUser(UserName: string, flags: EndpointFlags): Promise<void> {
  await changeUsers(flags, async (client) => {
    for (const { AccessKeyId } of await keysOf(client, UserName)) {
      await client.send(new DeleteAccessKeyCommand({ UserName, AccessKeyId }));
    }
    const { own, attached } = await policiesOf(client, UserName);
    for (const PolicyName of own) {
      await client.send(new DeleteUserPolicyCommand({ UserName, PolicyName }));
    }
    for (const { PolicyArn } of attached) {
      await client.send(new DetachUserPolicyCommand({ UserName, PolicyArn }));
    }
    await client.send(new DeleteUserCommand({ UserName }));
  });
}

async function keysOf(client: IAMClient, UserName: string): Promise<readonly AccessKeyMetadata[]> {
  return (await client.send(new ListAccessKeysCommand({ UserName }))).AccessKeyMetadata ?? [];
}

async function newKey(client: IAMClient, UserName: string): Promise<AccessKey | undefined> {
  return (await client.send(new CreateAccessKeyCommand({ UserName }))).AccessKey;
}

async function printKey(key: AccessKey | undefined, { json }: UserFlags): Promise<void> {
  const { UserName: user, AccessKeyId = '', SecretAccessKey = '' } = key ?? {};
  const given = { accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey };
  const lines = `The secret is shown only now:\n    export ${keyText(given)}\n`;
  await writeOut(json ? `${JSON.stringify({ user, ...given })}\n` : lines);
}
