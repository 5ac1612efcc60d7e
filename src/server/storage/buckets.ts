/**
 * Opens the buckets through which users exchange files with the server:
 *
 *   single server                  in its data directory; it serves the S3 API on its own port
 *   single server, --s3-endpoint   in that store
 *   cluster member                 in the store that holds the cluster's objects
 *
 * Buckets in the data directory are private to each account. Buckets in a store are shared, so an
 * account can access only those that the store rule allows (access/store-rule.ts).
 *
 * Only --s3-endpoint moves a single server's buckets to a store. AWS variables such as
 * AWS_ENDPOINT_URL are often set for other programs in the same shell, and may even point to this
 * server. They only supply the credentials for a store that was configured explicitly.
 */
import type { StoreRule } from '../../access/api.ts';
import { assertDefined } from '../../base/assert.ts';
import type { Catalog } from '../../catalog/api.ts';
import { accountIsMoving, isFenced } from '../../catalog/api.ts';
import { seldom } from '../../host/seldom.ts';
import { storedReports } from '../../magnetic/api.ts';
import {
  type BucketsOf,
  DirectoryBuckets,
  type DirectoryBucketsOf,
  RestrictedBuckets,
  withEncryptionFallback,
} from '../../substrate/buckets/api.ts';
import type { ServerDeps } from '../deps.ts';
import type { DiskUsage } from '../platform.ts';
import type { Storage } from './storage.ts';

export interface OpenBuckets {
  readonly buckets: BucketsOf;
  /** The same buckets, if they are in the data directory. */
  readonly ownBuckets: DirectoryBucketsOf | undefined;
  close(): void;
}

/** A file that is completed after the fence of a move may not have been copied, so its put fails. */
export function withFence(bucketsOf: BucketsOf, catalog: Catalog): BucketsOf {
  return (account) => {
    const buckets = bucketsOf(account);
    const check = (): void => {
      if (isFenced(catalog.state, catalog.forAccount(account).state.account))
        throw accountIsMoving();
    };
    return {
      find: (...file) => buckets.find(...file),
      list: (...prefix) => buckets.list(...prefix),
      read: (...range) => buckets.read(...range),
      put: (...file) => buckets.put(...file).then(check),
      putFile: (...file) => buckets.putFile(...file).then(check),
      delete: (...file) => buckets.delete(...file),
    };
  };
}

export async function openBuckets(
  { config: { store }, platform, clock, logger }: ServerDeps,
  { bucketDir: directory, objects }: Storage,
  deps: {
    readonly catalog: Catalog;
    readonly disk: DiskUsage;
    /** Undefined if there is no store. */
    readonly storeRule: StoreRule | undefined;
  },
): Promise<OpenBuckets> {
  const { catalog, disk } = deps;
  const machine = { disk: platform.disk, random: platform.random };
  const warn = seldom(clock, (bucket: string) =>
    logger.warn(
      { bucket },
      'a file is stored without the requested encryption, which its store does not implement',
    ),
  );
  if (store !== undefined) {
    const all = await platform.openBuckets(store);
    const encrypting = withEncryptionFallback(all, warn);
    const rule = assertDefined(deps.storeRule, 'the rule of the store');
    const buckets = (account: string) => {
      const { accountId } = catalog.forAccount(account);
      return new RestrictedBuckets(encrypting, (bucket) => rule.allows(accountId, bucket));
    };
    return { buckets, ownBuckets: undefined, close: () => all.close() };
  }
  const hasCapacity = () => !disk.isShort;
  const buckets = await DirectoryBuckets.open({ ...machine, directory, hasCapacity });
  // Earlier versions stored reports as objects, where they stay, too.
  await buckets.adoptOnce('reports', storedReports(objects));
  const ownBuckets = (account: string) =>
    buckets.ofAccount(catalog.forAccount(account).state.account);
  return {
    buckets: (account) => withEncryptionFallback(ownBuckets(account), warn),
    ownBuckets,
    close: () => {},
  };
}
