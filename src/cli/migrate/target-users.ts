/**
 * Creates users and their policies on the target. A user has a tag while it is being copied, and
 * gets its access key last, so an interrupted copy cannot act and is finished by the next run. A
 * finished user is never changed again: it may be at work, and its policies may have been edited on
 * purpose.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  AttachUserPolicyCommand,
  CreateAccessKeyCommand,
  CreatePolicyCommand,
  CreateUserCommand,
  DeleteAccessKeyCommand,
  GetPolicyCommand,
  GetPolicyVersionCommand,
  GetUserCommand,
  GetUserPolicyCommand,
  type IAMClient,
  ListAccessKeysCommand,
  PutUserPermissionsBoundaryCommand,
  PutUserPolicyCommand,
  paginateListUsers,
  UntagUserCommand,
  type User,
} from '@aws-sdk/client-iam';
import { MANAGED_POLICIES } from '../../access/api.ts';
import { policiesOf } from '../user/list-users.ts';
import type { SourcePolicy, SourceUser } from './source-users.ts';

/** The user cannot be copied, for the reason in the message. */
export class UserRefused extends Error {
  override readonly name = 'UserRefused';
}

/** The value of this tag is the ARN of the user's original. */
const ORIGINAL = 'tessera:copy-of';
const UNFINISHED = 'tessera:copying';
const TARGET_REFUSALS =
  /^(?:MalformedPolicyDocument|LimitExceeded|EntityAlreadyExists|ValidationError)/;
const SECRET_MODE = 0o600;

export class TargetUsers {
  readonly #client: IAMClient;
  readonly #accountId: string;
  readonly #keysFile: string;

  /** `keysFile` gets a line of JSON for each new key. */
  constructor(client: IAMClient, accountId: string, keysFile: string) {
    this.#client = client;
    this.#accountId = accountId;
    this.#keysFile = keysFile;
  }

  /** Returns the names of the users that have been copied from an account. */
  async copiesFrom(accountId: string): Promise<readonly string[]> {
    const names: string[] = [];
    for await (const { Users = [] } of paginateListUsers({ client: this.#client }, {}))
      for (const { UserName = '' } of Users)
        if (tagOf(await this.#find(UserName), ORIGINAL)?.split(':')[4] === accountId)
          names.push(UserName);
    return names;
  }

  /**
   * Resolves with false if the user was copied earlier, and now has other access than its original.
   * Throws UserRefused.
   */
  async copy(source: SourceUser): Promise<boolean> {
    const client = this.#client;
    const { UserName = '', Path, Arn, Tags: given = [] } = source.user;
    const existing = await this.#find(UserName);
    if (existing !== undefined && tagOf(existing, ORIGINAL) !== Arn)
      throw new UserRefused('the target has another user of that name.');
    if (existing !== undefined && tagOf(existing, UNFINISHED) === undefined)
      return (
        (await this.#hasPolicies(existing, source)) &&
        (source.hasActiveKey || !(await this.#hasActiveKey(UserName)))
      );
    try {
      const own = [
        { Key: ORIGINAL, Value: Arn },
        { Key: UNFINISHED, Value: 'true' },
      ];
      const Tags = [...given.filter(({ Key }) => Key !== ORIGINAL && Key !== UNFINISHED), ...own];
      if (existing === undefined)
        await client.send(new CreateUserCommand({ UserName, Path, Tags }));
      await this.#givePolicies(source);
      if (source.hasActiveKey) await this.#giveKey(UserName);
      await client.send(new UntagUserCommand({ UserName, TagKeys: [UNFINISHED] }));
      return true;
    } catch (error) {
      const { name, message } = error as Error;
      throw TARGET_REFUSALS.test(name) ? new UserRefused(message) : error;
    }
  }

  async #givePolicies({ user: { UserName }, policies, boundary }: SourceUser): Promise<void> {
    const client = this.#client;
    if (boundary !== undefined) {
      const PermissionsBoundary = await this.#ensureManaged(boundary);
      await client.send(new PutUserPermissionsBoundaryCommand({ UserName, PermissionsBoundary }));
    }
    for (const policy of policies) {
      const { name: PolicyName, document: PolicyDocument } = policy;
      if (PolicyDocument === undefined) continue;
      if (policy.arn === undefined)
        await client.send(new PutUserPolicyCommand({ UserName, PolicyName, PolicyDocument }));
      else {
        const PolicyArn = await this.#ensureManaged(policy);
        await client.send(new AttachUserPolicyCommand({ UserName, PolicyArn }));
      }
    }
  }

  async #hasPolicies({ UserName = '', PermissionsBoundary }: User, source: SourceUser) {
    const { own, attached } = await policiesOf(this.#client, UserName);
    const found = new Map<string | undefined, string | undefined>();
    for (const PolicyName of own) {
      const inline = await this.#client.send(new GetUserPolicyCommand({ UserName, PolicyName }));
      found.set(PolicyName, decodeURIComponent(inline.PolicyDocument!));
    }
    for (const { PolicyArn = '' } of attached)
      found.set(PolicyArn, await this.#documentOf(PolicyArn));
    const boundaryArn = PermissionsBoundary?.PermissionsBoundaryArn;
    if (boundaryArn !== undefined) found.set(undefined, await this.#documentOf(boundaryArn));
    const documentOf = (policy: SourcePolicy) => builtInOf(policy)?.document ?? policy.document;
    const wanted = new Map<string | undefined, string | undefined>();
    for (const policy of source.policies.filter(({ document }) => document !== undefined))
      wanted.set(policy.arn === undefined ? policy.name : this.#arnOf(policy), documentOf(policy));
    if (source.boundary !== undefined) wanted.set(undefined, documentOf(source.boundary));
    return isDeepStrictEqual(found, wanted);
  }

  /** Returns the ARN of the policy on the target, where it is created if it is missing. */
  async #ensureManaged(policy: SourcePolicy): Promise<string> {
    const { name: PolicyName, document: PolicyDocument } = policy;
    const arn = this.#arnOf(policy);
    if (builtInOf(policy) !== undefined) return arn;
    const existing = await this.#documentOf(arn);
    if (existing === undefined)
      await this.#client.send(
        new CreatePolicyCommand({ PolicyName, Path: pathOf(policy), PolicyDocument }),
      );
    else if (existing !== PolicyDocument)
      throw new UserRefused(`the target has a policy ${PolicyName} with other statements.`);
    return arn;
  }

  #arnOf(policy: SourcePolicy): string {
    const own = `arn:aws:iam::${this.#accountId}:policy${pathOf(policy)}${policy.name}`;
    return builtInOf(policy)?.arn ?? own;
  }

  async #documentOf(PolicyArn: string): Promise<string | undefined> {
    const found = await unlessMissing(this.#client.send(new GetPolicyCommand({ PolicyArn })));
    if (found === undefined) return undefined;
    const version = new GetPolicyVersionCommand({
      PolicyArn,
      VersionId: found.Policy!.DefaultVersionId,
    });
    return decodeURIComponent((await this.#client.send(version)).PolicyVersion!.Document!);
  }

  async #giveKey(UserName: string): Promise<void> {
    const [client, file] = [this.#client, this.#keysFile];
    const saved = existsSync(file) ? readFileSync(file, 'utf8') : '';
    const { AccessKeyMetadata: keys = [] } = await client.send(
      new ListAccessKeysCommand({ UserName }),
    );
    if (keys.some(({ AccessKeyId }) => saved.includes(AccessKeyId!))) return;
    // An interrupted run has created these, and has not saved their secrets.
    for (const { AccessKeyId } of keys)
      await client.send(new DeleteAccessKeyCommand({ UserName, AccessKeyId }));
    mkdirSync(dirname(file), { recursive: true });
    const { AccessKey: key } = await client.send(new CreateAccessKeyCommand({ UserName }));
    const line = {
      user: UserName,
      accessKeyId: key!.AccessKeyId,
      secretAccessKey: key!.SecretAccessKey,
    };
    appendFileSync(file, `${JSON.stringify(line)}\n`, { mode: SECRET_MODE });
  }

  async #hasActiveKey(UserName: string): Promise<boolean> {
    const { AccessKeyMetadata = [] } = await this.#client.send(
      new ListAccessKeysCommand({ UserName }),
    );
    return AccessKeyMetadata.some(({ Status }) => Status === 'Active');
  }

  async #find(UserName: string): Promise<User | undefined> {
    return (await unlessMissing(this.#client.send(new GetUserCommand({ UserName }))))?.User;
  }
}

/** The target's own AdministratorAccess would let the user manage users, which no copy may. */
function builtInOf({ arn, name }: SourcePolicy) {
  return MANAGED_POLICIES.find((each) => each.arn === arn && name !== 'AdministratorAccess');
}

function pathOf({ arn = '' }: SourcePolicy): string {
  return /:policy(\/(?:.*\/)?)/.exec(arn)![1]!;
}

function tagOf(user: User | undefined, key: string): string | undefined {
  return user?.Tags?.find(({ Key }) => Key === key)?.Value;
}

function unlessMissing<Result>(request: Promise<Result>): Promise<Result | undefined> {
  return request.catch((error: Error) => {
    if (!error.name.startsWith('NoSuchEntity')) throw error;
    return undefined;
  });
}
