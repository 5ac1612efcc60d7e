/**
 * Keeps a process of a cluster from starting on the storage of another deployment, or on new and
 * empty storage, because a flag has changed. Its data directory remembers where it belongs.
 */
import { existsSync, readFileSync } from 'node:fs';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { type ClusterConfig, UNNAMED_DEPLOYMENT } from '../../host/config/config.ts';
import { replaceFile } from '../../host/files/replace-file.ts';
import type { StoredObjects } from '../../substrate/objects/api.ts';
import { METADATA_LOG } from './data-directory.ts';

const METADATA_STREAM = new RegExp(`^tessera-([a-z0-9]+)-${METADATA_LOG}$`);

interface FoundStorage {
  readonly streamNames: () => Promise<readonly string[]>;
  readonly objects: StoredObjects;
}

/** Throws UnusableDependency. */
export async function checkDeployment(
  cluster: ClusterConfig,
  dataDir: string,
  found: FoundStorage,
): Promise<void> {
  const { space, bucket, isNamed } = cluster;
  const path = `${dataDir}/deployment`;
  const [ownSpace, ownBucket] = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
  if (ownSpace === space && ownBucket === bucket) return;
  if (!ownBucket) {
    if (!isNamed) checkDefaultName(space, await found.streamNames());
  } else if (ownSpace !== space) {
    throw new UnusableDependency(
      `this process belonged to the deployment '${ownSpace}', and would now use the streams and objects of '${space}'; ` +
        `add --deployment ${ownSpace} to keep its tables, or delete ${path}`,
    );
  } else if ((await found.objects.list('')[Symbol.asyncIterator]().next()).done) {
    throw new UnusableDependency(
      `this process kept its objects in the bucket '${ownBucket}', and '${bucket}' has none; correct --bucket, or delete ${path}`,
    );
  }
  replaceFile(path, `${space}\n${bucket}\n`, 0o600);
}

/** Two cells may share their NATS servers, but --cell may also have been added or forgotten. */
function checkDefaultName(space: string, streams: readonly string[]): void {
  const existing = streams.flatMap((name) => METADATA_STREAM.exec(name)?.[1] ?? []);
  const meant = existing.find((other) => [space, other].includes(UNNAMED_DEPLOYMENT));
  if (meant === undefined || existing.includes(space)) return;
  throw new UnusableDependency(
    `the NATS servers have the deployment '${meant}', and this process would start an empty one; ` +
      `add --deployment ${meant} to join it, or --deployment ${space} for a new one`,
  );
}
