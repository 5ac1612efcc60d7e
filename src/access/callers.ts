/**
 * Finds the caller for an access key.
 *
 *   key of credentials.json   may do everything in its account
 *   key of a user             may do what the user's policies say
 *   no signature needed       may do everything (`--auth none`)
 *
 * Users come from the catalog. A change is known as soon as its record is, so that no key or policy
 * is used any longer than it is there.
 */
import type { Caller, CreatorOf } from '../base/caller.ts';
import { ServiceError } from '../base/errors.ts';
import type { AccountCatalog, Catalog, SharedPolicy, UserEntry, UserKey } from '../catalog/api.ts';
import { systemClock } from '../host/clock.ts';
import type { AccessKey } from '../host/credentials.ts';
import type { Logger } from '../host/logger.ts';
import { systemRandom } from '../host/random.ts';
import type { CallerOf, Origin } from './origin.ts';
import { MalformedPolicy } from './policy/malformed-policy.ts';
import { Permissions } from './policy/permissions.ts';
import { type Policy, readPolicy } from './policy/policy.ts';
import { SecretBox } from './secret-box.ts';
import { documentInUse, findPolicy, SharedPolicies } from './shared-policies.ts';
import type { StoreRule } from './store-rule.ts';
import { UserCaller, type UserCallerDeps } from './user-caller.ts';
import { Users } from './users.ts';

export interface CallersOptions {
  readonly keys: readonly AccessKey[];
  /** The account of keys that name none. */
  readonly accountId: string;
  /** Whether requests need a signature. */
  readonly areVerified: boolean;
  /** Absent where each account has buckets of its own. */
  readonly storeRule?: StoreRule | undefined;
  readonly logger?: Pick<Logger, 'warn'>;
}

/** Keeps the catalogs of a cluster's members together (cluster/catalog-barrier.ts). */
export interface SharedCatalog {
  /** Resolves when the other members know what was recorded before the call. */
  pass(): Promise<void>;
  /** Undefined if this member knows all that others have recorded; else resolves when it does. */
  untilCurrent(): Promise<void> | undefined;
}

const ONLY_SERVER: SharedCatalog = { pass: () => Promise.resolve(), untilCurrent: () => undefined };

/** What a user may do, and the policies of the account of which that follows. */
interface KnownPermissions {
  readonly permissions: Permissions;
  readonly shared: readonly SharedPolicy[] | undefined;
}

interface KnownKey {
  readonly account: AccountCatalog;
  readonly user: UserEntry;
  readonly key: UserKey;
  /** Undefined if no key of credentials.json opens it any more. */
  readonly secret: string | undefined;
  /** The caller of the last request. Most requests of a key come from one place. */
  caller?: UserCaller;
}

export class Callers {
  /** Undefined where each account has buckets of its own. */
  readonly storeRule: StoreRule | undefined;
  readonly #options: CallersOptions;
  readonly #keys: ReadonlyMap<string, AccessKey>;
  readonly #owners: ReadonlyMap<string, Caller>;
  readonly #anybody: Caller;
  readonly #box: SecretBox;
  readonly #permissions = new WeakMap<UserEntry, KnownPermissions>();
  readonly #secrets = new WeakMap<UserKey, string>();
  #catalog: Catalog | undefined;
  #shared = ONLY_SERVER;
  #changing: Users | undefined;
  #policies: SharedPolicies | undefined;
  /** Active keys of users by their ids, and what they were taken from. */
  #known: ReadonlyMap<string, KnownKey> = new Map();
  #knownOf: object | undefined;
  #seen: readonly object[] = [];

  constructor(options: CallersOptions) {
    const { keys, accountId, storeRule } = options;
    this.storeRule = storeRule;
    this.#options = options;
    this.#keys = new Map(keys.map((key) => [key.accessKeyId, key]));
    this.#owners = new Map(
      keys.map(({ accessKeyId, accountId: own = accountId }) => [
        accessKeyId,
        accountOwner(own, accessKeyId, storeRule),
      ]),
    );
    this.#anybody = accountOwner(accountId, '', storeRule);
    this.#box = new SecretBox({ keys, accountId, random: systemRandom });
  }

  /** Begins to know the users of the catalog. Until then only keys of credentials.json are known. */
  async open(catalog: Catalog, shared = ONLY_SERVER): Promise<void> {
    this.#catalog = catalog;
    this.#shared = shared;
    const untilKnown = () => shared.pass();
    const users = new Users({ catalog, box: this.#box, clock: systemClock, untilKnown });
    await users.sealAgain();
    for (const { key, user, secret } of this.#users().values()) {
      if (secret !== undefined) continue;
      this.#options.logger?.warn(
        { user: user.name, accessKeyId: key.id, sealedBy: key.secrets.map(({ by }) => by) },
        'a key of a user does not work: the access keys that could open its secret are gone',
      );
    }
    this.#changing = users;
    this.#policies = new SharedPolicies({ catalog, clock: systemClock, untilKnown });
  }

  /** What changes users; undefined until the catalog is open. */
  get users(): Users | undefined {
    return this.#changing;
  }

  /** What changes the policies that users share; undefined until the catalog is open. */
  get policies(): SharedPolicies | undefined {
    return this.#policies;
  }

  /** Finds the secret of an access key; undefined when requests need no signature. */
  get secretOf(): ((accessKeyId: string) => string | undefined) | undefined {
    if (!this.#options.areVerified) return undefined;
    return (id) => this.#keys.get(id)?.secretAccessKey ?? this.#users().get(id)?.secret;
  }

  /** The caller with a key whose signature is right. */
  readonly callerOf: CallerOf = (accessKeyId = '', origin) => {
    const owner = this.#owners.get(accessKeyId);
    if (owner !== undefined) return owner;
    const current = this.#shared.untilCurrent();
    if (current === undefined) return this.#userOf(accessKeyId, origin);
    return current.then(() => this.#userOf(accessKeyId, origin));
  };

  readonly creatorOf: CreatorOf = (accountId, userId, accessKeyId) => {
    if (userId === undefined) return accountOwner(accountId, accessKeyId, this.storeRule);
    const account = this.#catalog?.forAccount(accountId);
    for (const user of account?.state.users.values() ?? []) {
      if (account === undefined || user.id !== userId) continue;
      const origin: Origin = { region: '*', address: '', scheme: 'https' };
      return this.#userCaller({ account, user, accessKeyId, origin });
    }
    const message = 'The user who created this does not exist any more.';
    throw new ServiceError('AccessDeniedException', message);
  };

  accountOf(accessKeyId = ''): string {
    const owner = this.#owners.get(accessKeyId);
    const account = owner ?? this.#users().get(accessKeyId)?.account ?? this.#anybody;
    return account.accountId;
  }

  #userOf(accessKeyId: string, origin: Origin): Caller {
    const known = this.#users().get(accessKeyId);
    if (known !== undefined) {
      const { account, user } = known;
      if (known.caller?.isFor(origin, this.#permissionsOf(account, user)) !== true) {
        known.caller = this.#userCaller({ account, user, accessKeyId, origin });
      }
      return known.caller;
    }
    if (!this.#options.areVerified) return this.#anybody;
    // The key has gone since its signature was verified.
    const message = 'The security token included in the request is invalid.';
    throw new ServiceError('UnrecognizedClientException', message);
  }

  #userCaller(about: Omit<UserCallerDeps, 'permissions' | 'storeRule' | 'clock'>): UserCaller {
    return new UserCaller({
      user: about.user,
      accessKeyId: about.accessKeyId,
      account: about.account,
      origin: about.origin,
      permissions: this.#permissionsOf(about.account, about.user),
      storeRule: this.storeRule,
      clock: systemClock,
    });
  }

  #permissionsOf(account: AccountCatalog, user: UserEntry): Permissions {
    const shared = account.state.settings.policies;
    const known = this.#permissions.get(user);
    if (known !== undefined && known.shared === shared) return known.permissions;
    const { attached, policies, boundary } = user;
    const documents = policies.map(({ document }) => document);
    const permissions = new Permissions(
      policiesIn(account, attached, documents),
      boundary === undefined ? undefined : new Permissions(policiesIn(account, [boundary])),
    );
    this.#permissions.set(user, { permissions, shared });
    return permissions;
  }

  /** The active keys of users by their ids. */
  #users(): ReadonlyMap<string, KnownKey> {
    const { accounts } = this.#catalog?.state ?? {};
    if (this.#catalog === undefined || accounts === this.#knownOf) return this.#known;
    this.#knownOf = accounts;
    const all = this.#catalog.accounts();
    const users = all.map(({ state }) => state.users);
    const isSame =
      users.length === this.#seen.length && users.every((each, at) => each === this.#seen[at]);
    if (isSame) return this.#known;
    this.#seen = users;
    this.#known = new Map(all.flatMap((account) => this.#keysOf(account)));
    return this.#known;
  }

  #keysOf(account: AccountCatalog): [string, KnownKey][] {
    return [...account.state.users.values()].flatMap((user) =>
      user.keys
        .filter(({ isActive }) => isActive)
        .map((key): [string, KnownKey] => {
          return [key.id, { account, user, key, secret: this.#secretOf(key) }];
        }),
    );
  }

  #secretOf(key: UserKey): string | undefined {
    const known = this.#secrets.get(key);
    if (known !== undefined) return known;
    const secret = this.#box.open(key.id, key.secrets);
    if (secret !== undefined) this.#secrets.set(key, secret);
    return secret;
  }
}

/**
 * A policy that another version of the program has accepted, and this one cannot read, could be one
 * that denies. Then the user may do nothing.
 */
function policiesIn(
  account: AccountCatalog,
  arns: readonly string[],
  documents: readonly string[] = [],
): readonly Policy[] {
  const shared = arns.flatMap((arn) => findPolicy(account, arn) ?? []).map(documentInUse);
  try {
    return [...shared, ...documents].map(readPolicy);
  } catch (error) {
    if (error instanceof MalformedPolicy) return [];
    throw error;
  }
}

/** One who may do everything in the account, and use the buckets that the account may use. */
export function accountOwner(accountId: string, accessKeyId = '', storeRule?: StoreRule): Caller {
  const arn = `arn:aws:iam::${accountId}:user/${accessKeyId || 'anonymous'}`;
  const owner: Caller = {
    accountId,
    accessKeyId,
    arn,
    userId: undefined,
    require: (action, resource) => storeRule?.require(owner, action, resource),
  };
  return owner;
}
