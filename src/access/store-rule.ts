/**
 * Decides which accounts may use which buckets of an S3 store. The server accesses the store with
 * its own credentials, so the store cannot distinguish accounts:
 *
 *     the server's own account, or the only one with access keys    every bucket
 *     any other account                                             what `--account-buckets` gives it
 *
 * A cluster's object bucket holds rows of all accounts, so it cannot be granted.
 */
import type { Action, Caller } from '../base/caller.ts';
import { ServiceError } from '../base/errors.ts';
import type { BucketGrant } from '../host/config/config.ts';
import type { AccessKey } from '../host/credentials.ts';

export interface StoreRuleOptions {
  readonly keys: readonly AccessKey[];
  /** The server's own account. */
  readonly accountId: string;
  readonly grants: readonly BucketGrant[];
  /** Undefined for a single server. */
  readonly objectBucket: string | undefined;
}

export class StoreRule {
  readonly #options: StoreRuleOptions;
  /** Accounts that may use every bucket. */
  readonly #owners: ReadonlySet<string>;

  constructor(options: StoreRuleOptions) {
    const { keys, accountId: own } = options;
    const accounts = new Set(keys.map(({ accountId = own }) => accountId));
    this.#options = options;
    this.#owners = new Set([own, ...(accounts.size === 1 ? accounts : [])]);
  }

  allows(accountId: string, bucket: string): boolean {
    if (this.#owners.has(accountId)) return true;
    const { grants, objectBucket } = this.#options;
    if (bucket === objectBucket) return false;
    return grants.some((grant) => grant.accountId === accountId && isNamed(bucket, grant.bucket));
  }

  /**
   * Throws AccessDeniedException, worded as in S3, if the action targets a bucket that the caller's
   * account may not use.
   */
  require(caller: Pick<Caller, 'accountId' | 'arn'>, action: Action, resource: string): void {
    if (!action.startsWith('s3:')) return;
    const [bucket = ''] = resource.split('/', 1);
    if (this.allows(caller.accountId, bucket)) return;
    throw new ServiceError(
      'AccessDeniedException',
      `User: ${caller.arn} is not authorized to perform: ${action} on resource: ` +
        `arn:aws:s3:::${resource} because no resource-based policy allows the ${action} action`,
    );
  }
}

function isNamed(bucket: string, pattern: string): boolean {
  return pattern.endsWith('*') ? bucket.startsWith(pattern.slice(0, -1)) : bucket === pattern;
}
