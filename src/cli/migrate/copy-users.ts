/**
 * Copies the users that may use Timestream, with their policies. A user gets its new access key
 * last, so one that is only partly copied cannot act. A later run brings the policies up to date,
 * and leaves alone every user and policy that it has not created.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import {
  AttachUserPolicyCommand,
  CreateAccessKeyCommand,
  CreatePolicyCommand,
  CreatePolicyVersionCommand,
  CreateUserCommand,
  DeletePolicyVersionCommand,
  GetPolicyCommand,
  GetPolicyVersionCommand,
  GetUserCommand,
  type IAMClient,
  ListAccessKeysCommand,
  ListPolicyVersionsCommand,
  PutUserPermissionsBoundaryCommand,
  PutUserPolicyCommand,
  type Tag,
} from '@aws-sdk/client-iam';
import { MANAGED_POLICIES } from '../../access/api.ts';
import { OWN_COMMAND } from '../../host/process/own-command.ts';
import { iamClient } from '../client.ts';
import type { Remarks } from '../transfer/verdict.ts';
import { policiesOf } from '../user/list-users.ts';
import type { Side, Sides } from './sides.ts';
import { type SourcePolicy, type SourceUser, SourceUsers } from './source-users.ts';
import type { Accounts } from './translate-policy.ts';

export interface UserOptions {
  readonly accounts: Accounts;
  /** Gets a line of JSON for each new key. */
  readonly keysFile: string;
  readonly isDryRun: boolean;
  readonly remarks: Remarks;
}

/** The tag that marks a copy, with the ARN of its original. */
const ORIGINAL = 'tessera:copy-of';
/** Errors by which the target refuses one user or policy. */
const REFUSALS = /^(?:MalformedPolicyDocument|LimitExceeded|EntityAlreadyExists|ValidationError)/;
const SECRET_MODE = 0o600;

export async function copyUsers({ source, target }: Sides, options: UserOptions): Promise<void> {
  const { notes, problems } = options.remarks;
  const from = new SourceUsers(iamOf(source), options.accounts);
  const copier = new UserCopier(iamOf(target), options);
  const [copied, groups, dropped] = [[] as string[], new Set<string>(), new Set<string>()];
  for await (const each of from.users()) {
    const all = [...each.policies, ...(each.boundary ? [each.boundary] : [])];
    for (const { name, dropped: reasons } of all)
      for (const reason of reasons)
        dropped.add(`An Allow of the policy ${name} is not copied. ${reason}`);
    const isBounded = each.boundary?.allowsTimestream === false;
    if (isBounded || !each.policies.some(({ allowsTimestream }) => allowsTimestream)) continue;
    const refused = all.find(({ refusal }) => refusal !== undefined);
    const failure = refused
      ? `its policy ${refused.name} has a Deny that would not hold here. ${refused.refusal}`
      : options.isDryRun
        ? undefined
        : await copier.copy(each);
    if (failure !== undefined)
      problems.push(`User ${each.user.UserName} is not copied: ${failure}`);
    else copied.push(each.user.UserName!);
    for (const group of each.groups) groups.add(group);
  }
  const verb = options.isDryRun ? 'would be' : 'are';
  notes.push(
    `${copied.length} users ${verb} copied${copied.length > 0 ? `: ${copied.join(', ')}` : ''}.`,
    ...dropped,
  );
  if (existsSync(options.keysFile)) notes.push(`Their new access keys are in ${options.keysFile}`);
  if (groups.size > 0) {
    const advice = 'Their members have their policies instead, so attach those to new users too.';
    notes.push(`Groups are not copied: ${[...groups].join(', ')}. ${advice}`);
  }
  const roles = await from.roles();
  if (roles.length > 0) {
    const advice = `For each application that has one, run ${OWN_COMMAND} user create NAME --policy FILE.`;
    notes.push(`Roles are not copied: ${roles.join(', ')}. ${advice}`);
  }
}

function iamOf(side: Side): IAMClient {
  const client = iamClient(side.server);
  side.watch(client);
  return client;
}

class UserCopier {
  readonly #client: IAMClient;
  readonly #options: UserOptions;

  constructor(client: IAMClient, options: UserOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** Resolves with the reason if the user cannot be copied. */
  async copy(source: SourceUser): Promise<string | undefined> {
    const client = this.#client;
    const { UserName, Path, Arn, Tags = [] } = source.user;
    try {
      const existing = await unlessMissing(client.send(new GetUserCommand({ UserName })));
      if (existing === undefined) {
        const tags = [...Tags.filter(({ Key }) => Key !== ORIGINAL), { Key: ORIGINAL, Value: Arn }];
        await client.send(new CreateUserCommand({ UserName, Path, Tags: tags }));
      } else if (!isCopyOf(existing.User?.Tags, Arn))
        return 'the target has another user of that name.';
      await this.#givePolicies(source);
      if (source.hasActiveKey) await this.#giveKey(UserName!);
      return undefined;
    } catch (error) {
      if (!REFUSALS.test((error as Error).name)) throw error;
      return (error as Error).message;
    }
  }

  /** Policies with a Deny come first, because the user may be at work already. */
  async #givePolicies({ user: { UserName }, policies, boundary }: SourceUser): Promise<void> {
    const client = this.#client;
    if (boundary !== undefined) {
      const PermissionsBoundary = await this.#managed(boundary);
      await client.send(new PutUserPermissionsBoundaryCommand({ UserName, PermissionsBoundary }));
    }
    const denies = ({ document = '' }: SourcePolicy) => Number(document.includes('"Deny"'));
    const given = new Set<string | undefined>();
    for (const policy of policies.toSorted((a, b) => denies(b) - denies(a))) {
      const { name: PolicyName, document: PolicyDocument, arn } = policy;
      if (PolicyDocument === undefined) continue;
      const PolicyArn = arn === undefined ? undefined : await this.#managed(policy);
      if (PolicyArn) await client.send(new AttachUserPolicyCommand({ UserName, PolicyArn }));
      else await client.send(new PutUserPolicyCommand({ UserName, PolicyName, PolicyDocument }));
      given.add(PolicyArn ?? PolicyName);
    }
    const { own, attached } = await policiesOf(client, UserName!);
    const others = [...own, ...attached.map(({ PolicyArn }) => PolicyArn)].filter(
      (name) => !given.has(name),
    );
    if (others.length > 0)
      this.#options.remarks.notes.push(
        `User ${UserName} also has policies that it lacks in the source: ${others.join(', ')}.`,
      );
  }

  /** Returns the ARN of the policy on the target, where it is created or updated if necessary. */
  async #managed({ name, arn = '', document }: SourcePolicy): Promise<string> {
    if (MANAGED_POLICIES.some((builtIn) => builtIn.arn === arn)) return arn;
    const client = this.#client;
    const Path = /:policy(\/(?:.*\/)?)/.exec(arn)![1]!;
    const PolicyArn = `arn:aws:iam::${this.#options.accounts.target}:policy${Path}${name}`;
    const existing = (await unlessMissing(client.send(new GetPolicyCommand({ PolicyArn }))))
      ?.Policy;
    if (existing === undefined) {
      const Tags = [{ Key: ORIGINAL, Value: arn }];
      await client.send(
        new CreatePolicyCommand({ PolicyName: name, Path, PolicyDocument: document, Tags }),
      );
      return PolicyArn;
    }
    const { DefaultVersionId: VersionId, Tags } = existing;
    const { PolicyVersion } = await client.send(
      new GetPolicyVersionCommand({ PolicyArn, VersionId }),
    );
    if (decodeURIComponent(PolicyVersion!.Document!) === document) return PolicyArn;
    if (!isCopyOf(Tags, arn)) {
      const message = `the target has another policy called ${name}.`;
      throw Object.assign(new Error(message), { name: 'EntityAlreadyExists' });
    }
    // A policy has room for few versions. The one that is in use stays, as the previous one.
    const { Versions = [] } = await client.send(new ListPolicyVersionsCommand({ PolicyArn }));
    for (const old of Versions.filter(({ IsDefaultVersion }) => !IsDefaultVersion))
      await client.send(new DeletePolicyVersionCommand({ PolicyArn, VersionId: old.VersionId }));
    await client.send(
      new CreatePolicyVersionCommand({ PolicyArn, PolicyDocument: document, SetAsDefault: true }),
    );
    return PolicyArn;
  }

  async #giveKey(UserName: string): Promise<void> {
    const { keysFile, remarks } = this.#options;
    const { AccessKeyMetadata: keys = [] } = await this.#client.send(
      new ListAccessKeysCommand({ UserName }),
    );
    if (keys.length === 0) {
      mkdirSync(dirname(keysFile), { recursive: true });
      const { AccessKey: key } = await this.#client.send(new CreateAccessKeyCommand({ UserName }));
      const line = {
        user: UserName,
        accessKeyId: key!.AccessKeyId,
        secretAccessKey: key!.SecretAccessKey,
      };
      return appendFileSync(keysFile, `${JSON.stringify(line)}\n`, { mode: SECRET_MODE });
    }
    const saved = existsSync(keysFile) ? readFileSync(keysFile, 'utf8') : '';
    if (keys.some(({ AccessKeyId }) => saved.includes(AccessKeyId!))) return;
    remarks.notes.push(
      `User ${UserName} has a key already. If its secret is lost, run ${OWN_COMMAND} user rotate ${UserName}.`,
    );
  }
}

function isCopyOf(tags: readonly Tag[] | undefined, arn: string | undefined): boolean {
  return tags?.some(({ Key, Value }) => Key === ORIGINAL && Value === arn) === true;
}

function unlessMissing<Result>(request: Promise<Result>): Promise<Result | undefined> {
  return request.catch((error: Error) => {
    if (!error.name.startsWith('NoSuchEntity')) throw error;
    return undefined;
  });
}
