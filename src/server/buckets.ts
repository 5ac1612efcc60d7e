/**
 * Opens the buckets through which users exchange files with the server:
 *
 *   a server alone                    in its data folder; its own port answers clients of S3
 *   a server alone, --s3-endpoint     in that store
 *   a member of a cluster             in the store that has the cluster's objects
 *
 * Each account has the buckets in the data folder to itself. Those of a store are the same for all
 * accounts, so an account reaches only what the rule of the store allows it (access/store-rule.ts).
 *
 * Only --s3-endpoint moves the buckets of a server alone to a store. AWS's own variables
 * (AWS_ENDPOINT_URL and others) are often set for other programs of the same shell, and may even
 * name this server. They only tell the keys for a store that was chosen.
 */
import type { StoreRule } from '../access/api.ts';
import { assertDefined } from '../base/assert.ts';
import type { Catalog } from '../catalog/api.ts';
import { storedReports } from '../magnetic/api.ts';
import {
  type BucketsOf,
  DirectoryBuckets,
  type DirectoryBucketsOf,
  GivenBuckets,
} from '../substrate/buckets/api.ts';
import type { ServerDeps } from './deps.ts';
import type { DiskUsage } from './platform.ts';
import type { Storage } from './storage.ts';

export interface OpenBuckets {
  readonly buckets: BucketsOf;
  /** The same, if they are in the data folder. */
  readonly ownBuckets: DirectoryBucketsOf | undefined;
  close(): void;
}

export async function openBuckets(
  { config: { store }, platform }: ServerDeps,
  { bucketDir: folder, objects }: Storage,
  deps: {
    readonly catalog: Catalog;
    readonly disk: DiskUsage;
    /** Undefined if there is no store. */
    readonly storeRule: StoreRule | undefined;
  },
): Promise<OpenBuckets> {
  const { catalog, disk } = deps;
  const machine = { disk: platform.disk, random: platform.random };
  if (store !== undefined) {
    const all = await platform.openBuckets(store);
    const rule = assertDefined(deps.storeRule, 'the rule of the store');
    const buckets = (account: string) => {
      const { accountId } = catalog.forAccount(account);
      return new GivenBuckets(all, (bucket) => rule.allows(accountId, bucket));
    };
    return { buckets, ownBuckets: undefined, close: () => all.close() };
  }
  const hasCapacity = () => !disk.isShort;
  const buckets = await DirectoryBuckets.open({ ...machine, folder, hasCapacity });
  // Earlier versions stored reports as objects, where they stay, too.
  await buckets.adoptOnce('reports', storedReports(objects));
  const ownBuckets = (account: string) =>
    buckets.ofAccount(catalog.forAccount(account).state.account);
  return { buckets: ownBuckets, ownBuckets, close: () => {} };
}
