/** Reads the IAM users of the source, each with the policies that apply to it in any way. */
import {
  GetGroupPolicyCommand,
  GetPolicyCommand,
  GetPolicyVersionCommand,
  GetRolePolicyCommand,
  GetUserCommand,
  GetUserPolicyCommand,
  type IAMClient,
  ListAccessKeysCommand,
  paginateListAttachedGroupPolicies,
  paginateListAttachedRolePolicies,
  paginateListAttachedUserPolicies,
  paginateListGroupPolicies,
  paginateListGroupsForUser,
  paginateListRolePolicies,
  paginateListRoles,
  paginateListUserPolicies,
  paginateListUsers,
  type User,
} from '@aws-sdk/client-iam';
import { type Accounts, type TranslatedPolicy, translatePolicy } from './translate-policy.ts';

export interface SourcePolicy extends TranslatedPolicy {
  readonly name: string;
  /** Present if it is a managed policy. */
  readonly arn?: string;
}

export interface SourceUser {
  readonly user: User;
  /** Those of its groups are included. */
  readonly policies: readonly SourcePolicy[];
  readonly boundary: SourcePolicy | undefined;
  readonly groups: readonly string[];
  readonly hasActiveKey: boolean;
}

export class SourceUsers {
  readonly #client: IAMClient;
  readonly #accounts: Accounts;
  readonly #managed = new Map<string, SourcePolicy>();
  readonly #ofGroups = new Map<string, readonly SourcePolicy[]>();

  constructor(client: IAMClient, accounts: Accounts) {
    this.#client = client;
    this.#accounts = accounts;
  }

  async *users(): AsyncGenerator<SourceUser> {
    for await (const { Users = [] } of paginateListUsers({ client: this.#client }, {}))
      for (const { UserName } of Users) yield await this.#user(UserName!);
  }

  /** Returns the names of the roles that may use Timestream. */
  async roles(): Promise<readonly string[]> {
    const client = this.#client;
    const names: string[] = [];
    for await (const { Roles = [] } of paginateListRoles({ client }, {})) {
      for (const { RoleName } of Roles) {
        const policies = await this.#policies(
          paginateListRolePolicies({ client }, { RoleName }),
          paginateListAttachedRolePolicies({ client }, { RoleName }),
          (PolicyName) => client.send(new GetRolePolicyCommand({ RoleName, PolicyName })),
        );
        if (policies.some(({ allowsTimestream }) => allowsTimestream)) names.push(RoleName!);
      }
    }
    return names;
  }

  async #user(UserName: string): Promise<SourceUser> {
    const client = this.#client;
    // Only this operation returns the tags and the boundary.
    const user = (await client.send(new GetUserCommand({ UserName }))).User!;
    const policies = await this.#policies(
      paginateListUserPolicies({ client }, { UserName }),
      paginateListAttachedUserPolicies({ client }, { UserName }),
      (PolicyName) => client.send(new GetUserPolicyCommand({ UserName, PolicyName })),
    );
    const groups: string[] = [];
    for await (const { Groups = [] } of paginateListGroupsForUser({ client }, { UserName })) {
      for (const { GroupName } of Groups) {
        const own = await this.#ofGroup(GroupName!);
        if (own.some(({ document, refusal }) => document ?? refusal)) groups.push(GroupName!);
        policies.push(...own);
      }
    }
    const boundaryArn = user.PermissionsBoundary?.PermissionsBoundaryArn;
    const { AccessKeyMetadata = [] } = await client.send(new ListAccessKeysCommand({ UserName }));
    return {
      user,
      policies: [...new Set(policies)],
      boundary: boundaryArn === undefined ? undefined : await this.#managedPolicy(boundaryArn),
      groups,
      hasActiveKey: AccessKeyMetadata.some(({ Status }) => Status === 'Active'),
    };
  }

  async #ofGroup(GroupName: string): Promise<readonly SourcePolicy[]> {
    const client = this.#client;
    const known = this.#ofGroups.get(GroupName);
    if (known !== undefined) return known;
    const policies = await this.#policies(
      paginateListGroupPolicies({ client }, { GroupName }),
      paginateListAttachedGroupPolicies({ client }, { GroupName }),
      (PolicyName) => client.send(new GetGroupPolicyCommand({ GroupName, PolicyName })),
    );
    // The user may have an inline policy of the same name.
    const named = policies.map((each) =>
      each.arn ? each : { ...each, name: `${each.name}@${GroupName}` },
    );
    this.#ofGroups.set(GroupName, named);
    return named;
  }

  async #policies(
    inline: AsyncIterable<{ readonly PolicyNames: readonly string[] | undefined }>,
    attached: AsyncIterable<{
      readonly AttachedPolicies?: readonly { PolicyArn?: string | undefined }[] | undefined;
    }>,
    read: (name: string) => Promise<{ readonly PolicyDocument: string | undefined }>,
  ): Promise<SourcePolicy[]> {
    const policies: SourcePolicy[] = [];
    for await (const { PolicyNames = [] } of inline)
      for (const name of PolicyNames)
        policies.push({ name, ...this.#translated((await read(name)).PolicyDocument) });
    for await (const { AttachedPolicies = [] } of attached)
      for (const { PolicyArn } of AttachedPolicies)
        policies.push(await this.#managedPolicy(PolicyArn!));
    return policies;
  }

  async #managedPolicy(PolicyArn: string): Promise<SourcePolicy> {
    const known = this.#managed.get(PolicyArn);
    if (known !== undefined) return known;
    const { Policy } = await this.#client.send(new GetPolicyCommand({ PolicyArn }));
    const version = new GetPolicyVersionCommand({ PolicyArn, VersionId: Policy!.DefaultVersionId });
    const { PolicyVersion } = await this.#client.send(version);
    const policy = {
      name: Policy!.PolicyName!,
      arn: PolicyArn,
      ...this.#translated(PolicyVersion!.Document),
    };
    this.#managed.set(PolicyArn, policy);
    return policy;
  }

  /** IAM returns documents URL-encoded. */
  #translated(document = ''): TranslatedPolicy {
    return translatePolicy(decodeURIComponent(document), this.#accounts);
  }
}
