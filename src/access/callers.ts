/**
 * Resolves an access key to a caller.
 *
 *   key of credentials.json   may do everything in its account
 *   key of a user             may do what the user's policies say
 *   no signature needed       may do everything (`--auth none`)
 *
 * Users come from the catalog. A change takes effect as soon as its record is applied, so a removed
 * key or policy is never used afterwards.
 */
import type { Caller, CreatorOf, Origin } from '../base/caller.ts';
import { ServiceError } from '../base/errors.ts';
import type { AccountCatalog, Catalog, SharedPolicy, UserEntry, UserKey } from '../catalog/api.ts';
import { systemClock } from '../host/clock.ts';
import type { AccessKey } from '../host/credentials.ts';
import type { Logger } from '../host/logger.ts';
import { systemRandom } from '../host/random.ts';
import { foreignRestrictionsIn } from './check-policy.ts';
import type { CallerOf } from './origin.ts';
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
  /** The default account for keys that specify none. */
  readonly accountId: string;
  /** Whether requests need a signature. */
  readonly areVerified: boolean;
  /** Absent where each account has buckets of its own. */
  readonly storeRule?: StoreRule | undefined;
  readonly logger?: Pick<Logger, 'warn'>;
}

/** Synchronizes the catalogs of a cluster's members (cluster/catalog-barrier.ts). */
export interface SharedCatalog {
  /** Resolves when the other members have applied everything committed before the call. */
  pass(): Promise<void>;
  /** Undefined if this member is up to date; otherwise resolves once it has caught up. */
  untilCurrent(): Promise<void> | undefined;
}

const SINGLE_SERVER: SharedCatalog = {
  pass: () => Promise.resolve(),
  untilCurrent: () => undefined,
};

/** What verifying a signature needs to know about its access key. */
export interface SigningKey {
  readonly secret: string;
  readonly accountId: string;
}

/** A user's permissions, and the account's managed policies that they were computed from. */
interface CachedPermissions {
  readonly permissions: Permissions;
  readonly shared: readonly SharedPolicy[] | undefined;
}

interface CachedKey {
  readonly account: AccountCatalog;
  readonly user: UserEntry;
  readonly key: UserKey;
  /** Undefined if no key in credentials.json can decrypt it any more. */
  readonly secret: string | undefined;
  /** The caller of the last request. Most requests with a key come from the same origin. */
  caller?: UserCaller;
}

export class Callers {
  /** Undefined where each account has buckets of its own. */
  readonly storeRule: StoreRule | undefined;
  readonly #options: CallersOptions;
  readonly #keys: ReadonlyMap<string, AccessKey>;
  readonly #owners: ReadonlyMap<string, Caller>;
  readonly #anonymous: Caller;
  readonly #box: SecretBox;
  readonly #permissions = new WeakMap<UserEntry, CachedPermissions>();
  readonly #secrets = new WeakMap<UserKey, string>();
  #catalog: Catalog | undefined;
  #shared = SINGLE_SERVER;
  #userManager: Users | undefined;
  #policies: SharedPolicies | undefined;
  /** Active user keys by id, and the catalog state that they were built from. */
  #userKeys: ReadonlyMap<string, CachedKey> = new Map();
  #userKeysSource: object | undefined;
  #seen: readonly object[] = [];
  #signingKeys: { readonly of: object; readonly keys: ReadonlyMap<string, SigningKey> } | undefined;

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
    this.#anonymous = accountOwner(accountId, '', storeRule);
    this.#box = new SecretBox({ keys, accountId, random: systemRandom });
  }

  /** Loads the catalog's users. Until then, only keys from credentials.json are accepted. */
  async open(catalog: Catalog, shared = SINGLE_SERVER): Promise<void> {
    this.#catalog = catalog;
    this.#shared = shared;
    const untilKnown = () => shared.pass();
    const users = new Users({ catalog, box: this.#box, clock: systemClock, untilKnown });
    await users.sealAgain();
    for (const { key, user } of this.unusableKeys()) {
      this.#options.logger?.warn(
        { user: user.name, accessKeyId: key.id, sealedBy: key.secrets.map(({ by }) => by) },
        "a user's key is unusable: the access keys that could decrypt its secret were removed; put one of sealedBy back for one start, or rotate the key",
      );
    }
    for (const found of foreignRestrictionsIn(catalog))
      this.#options.logger?.warn(found, 'a policy has a restriction that never applies');
    this.#userManager = users;
    this.#policies = new SharedPolicies({ catalog, clock: systemClock, untilKnown });
  }

  /** Returns the active keys of users whose secrets none of the server's keys can decrypt. */
  unusableKeys(): readonly { readonly user: UserEntry; readonly key: UserKey }[] {
    return [...this.#users().values()].filter(({ secret }) => secret === undefined);
  }

  /** Manages users; undefined until the catalog is open. */
  get users(): Users | undefined {
    return this.#userManager;
  }

  /** Manages shared policies; undefined until the catalog is open. */
  get policies(): SharedPolicies | undefined {
    return this.#policies;
  }

  /** Finds the secret of an access key; undefined when requests need no signature. */
  get secretOf(): ((accessKeyId: string) => string | undefined) | undefined {
    if (!this.#options.areVerified) return undefined;
    return (id) => this.#keys.get(id)?.secretAccessKey ?? this.#users().get(id)?.secret;
  }

  /** Returns all usable keys by id. The map is the same object until a user changes. */
  signingKeys(): ReadonlyMap<string, SigningKey> {
    const users = this.#users();
    if (this.#signingKeys?.of === users) return this.#signingKeys.keys;
    const keys = new Map<string, SigningKey>();
    for (const id of [...this.#keys.keys(), ...users.keys()]) {
      const secret = this.secretOf?.(id);
      if (secret !== undefined) keys.set(id, { secret, accountId: this.accountOf(id) });
    }
    this.#signingKeys = { of: users, keys };
    return keys;
  }

  /** Returns the caller for a key whose signature has been verified. */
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
      return this.#userCaller({ account, user, accessKeyId, origin: undefined });
    }
    const message = 'The user who created this does not exist any more.';
    throw new ServiceError('AccessDeniedException', message);
  };

  accountOf(accessKeyId = ''): string {
    const owner = this.#owners.get(accessKeyId);
    const account = owner ?? this.#users().get(accessKeyId)?.account ?? this.#anonymous;
    return account.accountId;
  }

  #userOf(accessKeyId: string, origin: Origin): Caller {
    const cached = this.#users().get(accessKeyId);
    if (cached !== undefined) {
      const { account, user } = cached;
      if (cached.caller?.isFor(origin, this.#permissionsOf(account, user)) !== true) {
        cached.caller = this.#userCaller({ account, user, accessKeyId, origin });
      }
      return cached.caller;
    }
    if (!this.#options.areVerified) return this.#anonymous;
    // The key was removed after its signature was verified.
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
    const cached = this.#permissions.get(user);
    if (cached !== undefined && cached.shared === shared) return cached.permissions;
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
  #users(): ReadonlyMap<string, CachedKey> {
    const { accounts } = this.#catalog?.state ?? {};
    if (this.#catalog === undefined || accounts === this.#userKeysSource) return this.#userKeys;
    this.#userKeysSource = accounts;
    const all = this.#catalog.accounts();
    const users = all.map(({ state }) => state.users);
    const isSame =
      users.length === this.#seen.length && users.every((each, at) => each === this.#seen[at]);
    if (isSame) return this.#userKeys;
    this.#seen = users;
    this.#userKeys = new Map(all.flatMap((account) => this.#keysOf(account)));
    return this.#userKeys;
  }

  #keysOf(account: AccountCatalog): [string, CachedKey][] {
    return [...account.state.users.values()].flatMap((user) =>
      user.keys
        .filter(({ isActive }) => isActive)
        .map((key): [string, CachedKey] => {
          return [key.id, { account, user, key, secret: this.#secretOf(key) }];
        }),
    );
  }

  #secretOf(key: UserKey): string | undefined {
    const cached = this.#secrets.get(key);
    if (cached !== undefined) return cached;
    const secret = this.#box.open(key.id, key.secrets);
    if (secret !== undefined) this.#secrets.set(key, secret);
    return secret;
  }
}

/**
 * Fails closed: a policy that another version accepted but this one cannot parse might contain a
 * Deny, so the user gets no permissions.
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

/** A caller with full access to the account and to the buckets that the account may use. */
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
