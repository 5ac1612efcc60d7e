/**
 * Managed policies, which users share: the read-only AWS ones (policy/managed-policies.ts) and the
 * account's own. They are attached by ARN, so a change affects every user who has the policy:
 *
 *     arn:aws:iam::aws:policy/AmazonTimestreamReadOnlyAccess
 *     arn:aws:iam::123456789012:policy/plant/writers
 */
import {
  POLICY_VERSIONS_MAX,
  SHARED_POLICIES_CHARS_MAX,
  SHARED_POLICIES_MAX,
} from '../base/limits/access.ts';
import type {
  AccountCatalog,
  AccountState,
  Catalog,
  PolicyVersion,
  SharedPolicy,
  Tag,
  UserEntry,
} from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import { randomId } from '../host/random-id.ts';
import { checkPolicy, requireNames } from './check-policy.ts';
import { IamError } from './iam-error.ts';
import { MANAGED_POLICIES } from './policy/managed-policies.ts';

export interface SharedPoliciesOptions {
  readonly catalog: Catalog;
  readonly clock: Clock;
  /** Resolves when the other members have applied everything committed before the call. */
  readonly untilKnown: () => Promise<void>;
}

/** A policy as its account sees it. */
export interface FoundPolicy extends SharedPolicy {
  readonly arn: string;
}

export interface NewPolicy {
  readonly name: string;
  readonly path: string;
  readonly description: string;
  readonly document: string;
  readonly tags: readonly Tag[];
}

type Account = Pick<AccountCatalog, 'accountId' | 'state'>;

const ID_PREFIX = 'ANPA';
const ID_LENGTH = 17;
const FIRST_VERSION = 'v1';

const AWS_MANAGED: readonly FoundPolicy[] = MANAGED_POLICIES.map(({ name, arn, document }) => ({
  id: name.toUpperCase(),
  name,
  arn,
  path: '/',
  description: '',
  createdMs: 0,
  tags: [],
  versions: [{ id: FIRST_VERSION, createdMs: 0, document }],
  inUse: FIRST_VERSION,
}));

/** All policies that users of the account can have, AWS's among them. */
export function policiesOfAccount({ accountId, state }: Account): readonly FoundPolicy[] {
  const own = (state.settings.policies ?? []).map((policy) => ({
    ...policy,
    arn: `arn:aws:iam::${accountId}:policy${policy.path}${policy.name}`,
  }));
  return [...AWS_MANAGED, ...own];
}

export function findPolicy(account: Account, arn: string): FoundPolicy | undefined {
  return policiesOfAccount(account).find((policy) => policy.arn === arn);
}

/** Returns the document of the policy's default version. */
export function documentInUse({ versions, inUse }: SharedPolicy): string {
  return versions.find(({ id }) => id === inUse)?.document ?? '';
}

/** Returns the users who have the policy attached, or as their permissions boundary. */
export function usersOfPolicy({ state }: Pick<Account, 'state'>, arn: string) {
  const users: readonly UserEntry[] = [...state.users.values()];
  return {
    attached: users.filter(({ attached }) => attached.includes(arn)),
    bounded: users.filter(({ boundary }) => boundary === arn),
  };
}

export class SharedPolicies {
  readonly #options: SharedPoliciesOptions;

  constructor(options: SharedPoliciesOptions) {
    this.#options = options;
  }

  all(accountId: string): readonly FoundPolicy[] {
    return policiesOfAccount(this.#account(accountId));
  }

  /** Throws IamError NoSuchEntity. */
  find(accountId: string, arn: string): FoundPolicy {
    const found = findPolicy(this.#account(accountId), arn);
    if (found === undefined) throw missing(arn);
    return found;
  }

  usersOf(accountId: string, arn: string) {
    return usersOfPolicy(this.#account(accountId), arn);
  }

  async create(accountId: string, policy: NewPolicy): Promise<FoundPolicy> {
    const { document, ...about } = policy;
    requireNames({ policy: policy.name, path: policy.path });
    checkPolicy(document, accountId);
    const createdMs = this.#nowMs();
    const created: SharedPolicy = {
      ...about,
      id: ID_PREFIX + randomId(ID_LENGTH),
      createdMs,
      inUse: FIRST_VERSION,
      versions: [{ id: FIRST_VERSION, createdMs, document }],
    };
    await this.#record(accountId, (present) => {
      if (present.some(({ name }) => name === policy.name)) {
        const text = `A policy called ${policy.name} already exists. Duplicate names are not allowed.`;
        return new IamError('EntityAlreadyExists', text);
      }
      return [...present, created];
    });
    return this.all(accountId).find(({ id }) => id === created.id)!;
  }

  /** As in AWS, fails while the policy is attached or has other versions. */
  async delete(accountId: string, arn: string): Promise<void> {
    const { id } = this.#customerManaged(accountId, arn);
    await this.#record(accountId, (present, state) => {
      const { attached, bounded } = usersOfPolicy({ state }, arn);
      const versions = present.find((policy) => policy.id === id)?.versions ?? [];
      if (attached.length + bounded.length > 0) {
        return new IamError('DeleteConflict', 'Cannot delete a policy attached to entities.');
      }
      if (versions.length > 1) {
        const text = 'This policy has more than one version. Before you delete a policy, you must ';
        return new IamError('DeleteConflict', `${text}delete the policy's versions.`);
      }
      return present.filter((policy) => policy.id !== id);
    });
  }

  async addVersion(
    accountId: string,
    arn: string,
    { document, isInUse }: { readonly document: string; readonly isInUse: boolean },
  ): Promise<PolicyVersion> {
    checkPolicy(document, accountId);
    const createdMs = this.#nowMs();
    const changed = await this.#change(accountId, arn, (policy) => {
      if (policy.versions.length >= POLICY_VERSIONS_MAX) {
        const text = `A managed policy can have up to ${POLICY_VERSIONS_MAX} versions.`;
        return new IamError('LimitExceeded', `${text} Delete one before you create another.`);
      }
      const numbers = policy.versions.map(({ id }) => Number(id.slice(1)));
      const id = `v${Math.max(...numbers) + 1}`;
      const versions = [...policy.versions, { id, createdMs, document }];
      return { ...policy, versions, inUse: isInUse ? id : policy.inUse };
    });
    return changed.versions.at(-1)!;
  }

  async useVersion(accountId: string, arn: string, version: string): Promise<void> {
    await this.#change(accountId, arn, (policy) =>
      policy.versions.some(({ id }) => id === version)
        ? { ...policy, inUse: version }
        : missingVersion(arn, version),
    );
  }

  async deleteVersion(accountId: string, arn: string, version: string): Promise<void> {
    await this.#change(accountId, arn, (policy) => {
      if (policy.inUse === version) {
        const text = 'Cannot delete the default version of a policy.';
        return new IamError('DeleteConflict', text);
      }
      const versions = policy.versions.filter(({ id }) => id !== version);
      const exists = versions.length < policy.versions.length;
      return exists ? { ...policy, versions } : missingVersion(arn, version);
    });
  }

  async tag(accountId: string, arn: string, change: (tags: readonly Tag[]) => readonly Tag[]) {
    await this.#change(accountId, arn, (policy) => ({ ...policy, tags: change(policy.tags) }));
  }

  /** Returns a customer managed policy; throws for AWS managed ones, which are read-only. */
  #customerManaged(accountId: string, arn: string): FoundPolicy {
    const policy = this.find(accountId, arn);
    if (!AWS_MANAGED.includes(policy)) return policy;
    throw new IamError('InvalidInput', `Policy ${arn} is AWS's own, and cannot be changed.`);
  }

  async #change(
    accountId: string,
    arn: string,
    change: (policy: SharedPolicy) => SharedPolicy | IamError,
  ): Promise<SharedPolicy> {
    const { id } = this.#customerManaged(accountId, arn);
    let changed: SharedPolicy | undefined;
    await this.#record(accountId, (present) => {
      const before = present.find((policy) => policy.id === id);
      const after = before === undefined ? missing(arn) : change(before);
      if (after instanceof Error) return after;
      changed = after;
      return present.map((policy) => (policy.id === id ? after : policy));
    });
    return changed!;
  }

  async #record(
    accountId: string,
    decide: (
      present: readonly SharedPolicy[],
      state: AccountState,
    ) => readonly SharedPolicy[] | IamError,
  ): Promise<void> {
    await this.#account(accountId).changePolicies((present, state) => {
      const policies = decide(present, state);
      return policies instanceof Error ? policies : (tooMany(policies) ?? policies);
    });
    await this.#options.untilKnown();
  }

  #account(accountId: string): AccountCatalog {
    return this.#options.catalog.forAccount(accountId);
  }

  #nowMs(): number {
    return Math.floor(this.#options.clock.nowMs());
  }
}

function tooMany(policies: readonly SharedPolicy[]): IamError | undefined {
  const documents = policies.flatMap(({ versions }) => versions.map(({ document }) => document));
  const chars = documents.reduce((sum, { length }) => sum + length, 0);
  const quotaError = (what: string, most: number) =>
    new IamError('LimitExceeded', `Cannot exceed quota for ${what}: ${most}`);
  if (policies.length > SHARED_POLICIES_MAX) {
    return quotaError('PoliciesPerAccount', SHARED_POLICIES_MAX);
  }
  const what = 'characters of all policies of an account';
  return chars > SHARED_POLICIES_CHARS_MAX
    ? quotaError(what, SHARED_POLICIES_CHARS_MAX)
    : undefined;
}

function missing(arn: string): IamError {
  return new IamError('NoSuchEntity', `Policy ${arn} does not exist or is not attachable.`);
}

function missingVersion(arn: string, version: string): IamError {
  return new IamError('NoSuchEntity', `Policy ${arn} version ${version} does not exist.`);
}
