/**
 * Manages an account's users, with their access keys and policies, in the catalog. A change
 * completes only once all cluster members have applied it, so that none accepts a revoked key or
 * permission.
 *
 * These operations are authorized beforehand, in api/iam/.
 */
import {
  ACCESS_KEYS_PER_USER_MAX,
  POLICIES_PER_USER_MAX,
  USERS_MAX,
} from '../base/limits/access.ts';
import type { AccountState, Catalog, ChangeUser, Tag, UserEntry, UserKey } from '../catalog/api.ts';
import { isFenced } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import { type AccessKey, newAccessKey } from '../host/credentials.ts';
import { randomId } from '../host/random-id.ts';
import { checkPolicy, requireNames } from './check-policy.ts';
import { IamError } from './iam-error.ts';
import type { SecretBox } from './secret-box.ts';
import { findPolicy } from './shared-policies.ts';

export interface UsersOptions {
  readonly catalog: Catalog;
  readonly box: SecretBox;
  readonly clock: Clock;
  /** Resolves when the other members have applied everything committed before the call. */
  readonly untilKnown: () => Promise<void>;
}

export interface NewUser {
  readonly name: string;
  readonly path: string;
  readonly tags: readonly Tag[];
  /** ARN of a managed policy. */
  readonly boundary?: string | undefined;
}

/** The prefix of user ids in AWS. */
const ID_PREFIX = 'AIDA';
const ID_LENGTH = 17;

type Change = (user: UserEntry, state: AccountState) => UserEntry | IamError;

export class Users {
  readonly #options: UsersOptions;

  constructor(options: UsersOptions) {
    this.#options = options;
  }

  /** The users of an account, in the order of their names. */
  list(accountId: string): readonly UserEntry[] {
    const { users } = this.#account(accountId).state;
    return users.sortedKeys.flatMap((name) => users.get(name) ?? []);
  }

  /** Throws IamError NoSuchEntity. */
  user(accountId: string, name: string): UserEntry {
    const user = this.#account(accountId).state.users.get(name);
    if (user === undefined) throw missing('user', name);
    return user;
  }

  /** Whether the key's secret can be decrypted, which is required to verify its requests. */
  isUsable({ id, secrets }: UserKey): boolean {
    return this.#options.box.open(id, secrets) !== undefined;
  }

  async create(accountId: string, { name, path, tags, boundary }: NewUser): Promise<UserEntry> {
    requireNames({ user: name, path });
    const user: UserEntry = {
      id: ID_PREFIX + randomId(ID_LENGTH),
      name,
      path,
      tags,
      createdMs: this.#nowMs(),
      keys: [],
      policies: [],
      attached: [],
      ...(boundary !== undefined && { boundary }),
    };
    await this.#record(accountId, name, (present, state) => {
      const { users } = state;
      if (boundary !== undefined && !isPolicy({ accountId, state }, boundary)) {
        return notAttachable(boundary);
      }
      if (present !== undefined) {
        return new IamError('EntityAlreadyExists', `User with name ${name} already exists.`);
      }
      return users.size < USERS_MAX ? user : tooMany('UsersPerAccount', USERS_MAX);
    });
    return user;
  }

  /** As in AWS, fails while the user has keys or policies. */
  async delete(accountId: string, name: string): Promise<void> {
    await this.#record(accountId, name, (user) => {
      if (user === undefined) return missing('user', name);
      const has = user.keys.length > 0 ? 'access keys' : hasPolicies(user) ? 'policies' : undefined;
      if (has === undefined) return 'deleted';
      const text = `Cannot delete entity, must delete ${has} first.`;
      return new IamError('DeleteConflict', text);
    });
  }

  /** Returns the new key. This is the only time its secret is revealed. */
  async createKey(accountId: string, name: string): Promise<AccessKey & { createdMs: number }> {
    const key = newAccessKey();
    const { accessKeyId: id, secretAccessKey } = key;
    const secrets = this.#options.box.seal({ id, accountId, secret: secretAccessKey });
    const createdMs = this.#nowMs();
    await this.#change(accountId, name, (user) => {
      if (user.keys.length >= ACCESS_KEYS_PER_USER_MAX) {
        return tooMany('AccessKeysPerUser', ACCESS_KEYS_PER_USER_MAX);
      }
      return { ...user, keys: [...user.keys, { id, isActive: true, createdMs, secrets }] };
    });
    return { ...key, createdMs };
  }

  async switchKey(
    accountId: string,
    {
      name,
      id,
      isActive,
    }: { readonly name: string; readonly id: string; readonly isActive: boolean },
  ): Promise<void> {
    await this.#changeKey(accountId, { name, id }, (key) => [{ ...key, isActive }]);
  }

  async deleteKey(accountId: string, key: { readonly name: string; readonly id: string }) {
    await this.#changeKey(accountId, key, () => []);
  }

  async putPolicy(
    accountId: string,
    user: string,
    { name, document }: { readonly name: string; readonly document: string },
  ): Promise<void> {
    requireNames({ policy: name });
    checkPolicy(document, accountId);
    await this.#change(accountId, user, (present) => {
      const others = present.policies.filter((policy) => policy.name !== name);
      return withinLimit({ ...present, policies: [...others, { name, document }] });
    });
  }

  async deletePolicy(accountId: string, user: string, name: string): Promise<void> {
    await this.#change(accountId, user, (present) => {
      const policies = present.policies.filter((policy) => policy.name !== name);
      const exists = policies.length < present.policies.length;
      return exists ? { ...present, policies } : missing('user policy', name);
    });
  }

  async attach(accountId: string, user: string, arn: string): Promise<void> {
    await this.#change(accountId, user, (present, state) => {
      if (!isPolicy({ accountId, state }, arn)) return notAttachable(arn);
      const others = present.attached.filter((each) => each !== arn);
      return withinLimit({ ...present, attached: [...others, arn] });
    });
  }

  async detach(accountId: string, user: string, arn: string): Promise<void> {
    await this.#change(accountId, user, (present) => {
      const attached = present.attached.filter((each) => each !== arn);
      const exists = attached.length < present.attached.length;
      return exists ? { ...present, attached } : missing('policy', arn);
    });
  }

  /** Sets the user's permissions boundary, or removes it if `arn` is undefined. */
  async bound(accountId: string, name: string, arn: string | undefined): Promise<void> {
    await this.#change(accountId, name, ({ boundary: _, ...user }, state) => {
      if (arn === undefined) return user;
      return isPolicy({ accountId, state }, arn) ? { ...user, boundary: arn } : notAttachable(arn);
    });
  }

  async tag(accountId: string, name: string, change: (tags: readonly Tag[]) => readonly Tag[]) {
    await this.#change(accountId, name, (user) => ({ ...user, tags: change(user.tags) }));
  }

  /** Also encrypts the secrets under any keys newly added to credentials.json. */
  async sealAgain(): Promise<void> {
    const { catalog, box } = this.#options;
    for (const { accountId, state } of catalog.accounts()) {
      if (isFenced(catalog.state, state.account)) continue;
      for (const [name, { keys }] of state.users) {
        const again = (key: UserKey): UserKey => sealedAgain(key, accountId, box);
        if (keys.every((key) => again(key) === key)) continue;
        await this.#change(accountId, name, (user) => ({ ...user, keys: user.keys.map(again) }));
      }
    }
  }

  async #changeKey(
    accountId: string,
    { name, id }: { readonly name: string; readonly id: string },
    change: (key: UserKey) => readonly UserKey[],
  ): Promise<void> {
    await this.#change(accountId, name, (user) => {
      if (!user.keys.some((key) => key.id === id)) return missing('Access Key', id);
      return { ...user, keys: user.keys.flatMap((key) => (key.id === id ? change(key) : [key])) };
    });
  }

  async #change(accountId: string, name: string, change: Change): Promise<void> {
    await this.#record(accountId, name, (user, state) =>
      user === undefined ? missing('user', name) : change(user, state),
    );
  }

  async #record(accountId: string, name: string, decide: ChangeUser): Promise<void> {
    await this.#account(accountId).changeUser(name, decide);
    await this.#options.untilKnown();
  }

  #account(accountId: string) {
    return this.#options.catalog.forAccount(accountId);
  }

  #nowMs(): number {
    return Math.floor(this.#options.clock.nowMs());
  }
}

function sealedAgain(key: UserKey, accountId: string, box: SecretBox): UserKey {
  const secret = box.open(key.id, key.secrets);
  if (secret === undefined) return key;
  const secrets = box.seal({ id: key.id, accountId, secret }, key.secrets);
  return secrets.length === key.secrets.length ? key : { ...key, secrets };
}

function hasPolicies({ policies, attached }: UserEntry): boolean {
  return policies.length + attached.length > 0;
}

function isPolicy(account: Parameters<typeof findPolicy>[0], arn: string): boolean {
  return findPolicy(account, arn) !== undefined;
}

function notAttachable(arn: string): IamError {
  return new IamError('NoSuchEntity', `Policy ${arn} does not exist or is not attachable.`);
}

function withinLimit(user: UserEntry): UserEntry | IamError {
  const count = user.policies.length + user.attached.length;
  return count <= POLICIES_PER_USER_MAX ? user : tooMany('PoliciesPerUser', POLICIES_PER_USER_MAX);
}

function missing(what: string, name: string): IamError {
  return new IamError('NoSuchEntity', `The ${what} with name ${name} cannot be found.`);
}

function tooMany(what: string, most: number): IamError {
  return new IamError('LimitExceeded', `Cannot exceed quota for ${what}: ${most}`);
}
