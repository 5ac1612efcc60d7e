/**
 * Keeps a process of a cluster from starting on the storage of another deployment, or on new and
 * empty storage, because a flag has changed. Its data directory remembers where it belongs.
 */
import { existsSync, readFileSync } from 'node:fs';
import { UnusableDependency } from '../base/unusable-dependency.ts';
import { type ClusterConfig, UNNAMED_DEPLOYMENT } from '../host/config/config.ts';
import { replaceFile } from '../host/replace-file.ts';
import { METADATA_LOG } from './data-directory.ts';

const METADATA_STREAM = new RegExp(`^tessera-([a-z0-9]+)-${METADATA_LOG}$`);

/** Throws UnusableDependency. */
export async function checkDeployment(
  { space, isNamed }: ClusterConfig,
  dataDir: string,
  streamNames: () => Promise<readonly string[]>,
): Promise<void> {
  const path = `${dataDir}/deployment`;
  if (existsSync(path)) {
    const earlier = readFileSync(path, 'utf8').trim();
    if (earlier === space) return;
    throw new UnusableDependency(
      `this process belonged to the deployment '${earlier}', and would now use the streams and objects of '${space}'; ` +
        `add --deployment ${earlier} to keep its tables, or delete ${path}`,
    );
  }
  const found = isNamed
    ? [space]
    : (await streamNames()).flatMap((name) => METADATA_STREAM.exec(name)?.[1] ?? []);
  // Two cells may share their NATS servers, but --cell may also have been added or forgotten.
  const meant = found.find((other) => [space, other].includes(UNNAMED_DEPLOYMENT));
  if (meant !== undefined && !found.includes(space)) {
    throw new UnusableDependency(
      `the NATS servers have the deployment '${meant}', and this process would start an empty one; ` +
        `add --deployment ${meant} to join it, or --deployment ${space} for a new one`,
    );
  }
  replaceFile(path, `${space}\n`, 0o600);
}
