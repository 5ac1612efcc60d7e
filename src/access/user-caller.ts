/** A caller that is an IAM user, authorized by that user's policies. */
import type { Action, Caller, ConditionContext, Origin } from '../base/caller.ts';
import { ServiceError } from '../base/errors.ts';
import { type AccountCatalog, resourceArn, type Tag, type UserEntry } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import { sourceAddresses } from './origin.ts';
import { type FactKey, type Facts, tagIn } from './policy/facts.ts';
import type { Permissions } from './policy/permissions.ts';
import { findPolicy } from './shared-policies.ts';
import type { StoreRule } from './store-rule.ts';

export interface UserCallerDeps {
  readonly user: UserEntry;
  readonly accessKeyId: string;
  readonly permissions: Permissions;
  readonly storeRule: StoreRule | undefined;
  readonly account: AccountCatalog;
  /** Undefined for deferred work, such as a scheduled query, which has no connection. */
  readonly origin: Origin | undefined;
  readonly clock: Clock;
}

/** The arguments of one call to require(). */
interface AccessCheck {
  readonly action: Action;
  readonly resource: string;
  readonly requested: ConditionContext;
  /** One of the addresses that the request has passed. */
  readonly address: string | undefined;
}

export class UserCaller implements Caller {
  readonly accountId: string;
  readonly accessKeyId: string;
  readonly origin: Origin | undefined;
  readonly #deps: UserCallerDeps;
  readonly #addresses: readonly (string | undefined)[];

  constructor(deps: UserCallerDeps) {
    this.#deps = deps;
    this.accountId = deps.account.accountId;
    this.accessKeyId = deps.accessKeyId;
    this.origin = deps.origin;
    this.#addresses = deps.origin ? sourceAddresses(deps.origin) : [undefined];
  }

  get arn(): string {
    return userArn(this.accountId, this.#deps.user);
  }

  /** Whether this caller can be reused for a request with this origin and these permissions. */
  isFor({ region, address, forwardedFor, scheme }: Origin, permissions: Permissions): boolean {
    const { origin } = this.#deps;
    if (origin === undefined || permissions !== this.#deps.permissions) return false;
    if (origin.forwardedFor !== forwardedFor) return false;
    return origin.address === address && origin.region === region && origin.scheme === scheme;
  }

  get userId(): string {
    return this.#deps.user.id;
  }

  require(action: Action, resource: string, requested: ConditionContext = {}): void {
    const { accountId } = this;
    const { permissions, storeRule, account } = this.#deps;
    const { state } = account;
    for (const address of this.#addresses) {
      const check = { action, resource, requested, address };
      const facts: Facts = (key) => this.#fact(key, check);
      const verdict = permissions.evaluate({ accountId, action, resource, facts, state });
      if (verdict === 'allowed') continue;
      const reasons = {
        denied: 'with an explicit deny in an identity-based policy',
        'not-allowed': `because no identity-based policy allows the ${action} action`,
        'out-of-bounds': `because no permissions boundary allows the ${action} action`,
      };
      this.#deny(check, reasons[verdict]);
    }
    storeRule?.require(this, action, resource);
  }

  #deny({ action, resource }: AccessCheck, reason: string): never {
    const arn = this.#arnOf(action, resource);
    throw new ServiceError(
      'AccessDeniedException',
      `User: ${this.arn} is not authorized to perform: ${action} on resource: ${arn} ${reason}`,
    );
  }

  #arnOf(action: Action, resource: string): string {
    if (resource === '*') return resource;
    if (action.startsWith('s3:')) return `arn:aws:s3:::${resource}`;
    const { accountId } = this;
    if (action.startsWith('iam:')) return `arn:aws:iam::${accountId}:${resource}`;
    return resourceArn({ region: this.origin?.region ?? '*', accountId }, resource);
  }

  #fact(key: FactKey, check: AccessCheck): readonly string[] | undefined {
    const { user, origin, clock } = this.#deps;
    const { tags = [], tagKeys = tags.map((tag) => tag.key), prefix } = check.requested;
    switch (key as string) {
      case 'aws:username':
        return [user.name];
      case 'aws:userid':
        return [user.id];
      case 'aws:principalarn':
        return [this.arn];
      case 'aws:principalaccount':
        return [this.accountId];
      case 'aws:currenttime':
        return [new Date(clock.nowMs()).toISOString()];
      case 'aws:epochtime':
        return [String(Math.floor(clock.nowMs() / 1000))];
      case 'aws:securetransport':
        return [String(origin?.scheme !== 'http')];
      case 'aws:sourceip':
        return (
          origin && [check.address ?? this.#deny(check, 'because its source address is not known')]
        );
      case 'aws:tagkeys':
        return tagKeys.length === 0 ? undefined : tagKeys;
      case 's3:prefix':
        return prefix === undefined ? undefined : [prefix];
      default:
        return this.#tag(key, tags, check);
    }
  }

  #tag(key: FactKey, given: readonly Tag[], check: AccessCheck): readonly string[] | undefined {
    const ofRequest = tagIn(key, 'aws:requesttag/');
    const name = ofRequest ?? tagIn(key, 'aws:resourcetag/');
    const tags = ofRequest === undefined ? this.#tagsOf(check) : given;
    const found = tags.filter((tag) => tag.key.toLowerCase() === name);
    return found.length === 0 ? undefined : found.map(({ value }) => value);
  }

  /** None for a resource that does not exist. */
  #tagsOf({ action, resource }: AccessCheck): readonly Tag[] {
    const { account } = this.#deps;
    if (action.startsWith('iam:')) {
      const arn = this.#arnOf(action, resource);
      const { users } = account.state;
      return (
        (users.get(resource.replace(/^user.*\//s, '')) ?? findPolicy(account, arn))?.tags ?? []
      );
    }
    if (!action.startsWith('timestream:') || resource === '*') return [];
    try {
      const tags = account.tags(this.#arnOf(action, resource));
      return [...tags].map(([key, value]) => ({ key, value }));
    } catch (error) {
      if (error instanceof ServiceError) return [];
      throw error;
    }
  }
}

export function userArn(accountId: string, { path, name }: UserEntry): string {
  return `arn:aws:iam::${accountId}:user${path}${name}`;
}
