/**
 * Finds the store of an import's `s3://bucket/prefix` inputs, and lists them. The first match wins:
 *
 *   --s3-endpoint, or AWS_ENDPOINT_URL_S3     that store; `aws` is Amazon S3
 *   the server has the first input's bucket   its built-in buckets, with the credentials for it
 *   AWS_ENDPOINT_URL                          that store
 *   otherwise                                 Amazon S3
 */

import { nodeDisk } from '../../host/files/node-disk.ts';
import { systemRandom } from '../../host/random.ts';
import { systemTimers } from '../../host/timers.ts';
import { BucketError, openS3Buckets } from '../../substrate/buckets/api.ts';
import type { S3Access } from '../../substrate/objects/api.ts';
import {
  allowInstanceRole,
  endpointVariable,
  REAL_SERVICE,
  regionInUse,
  type ServerAddress,
  writeClient,
} from '../client.ts';
import { CommandError, EXIT } from '../exit.ts';
import type { ImportFlags } from '../flags.ts';
import { agentFor } from '../secure-agent.ts';
import { BucketFiles, splitLocation } from './bucket-files.ts';
import { usage } from './import-flags.ts';
import { type InputFiles, isInBucket } from './input-files.ts';
import { localFiles } from './local-files.ts';

type StoreFlags = Pick<ImportFlags, 's3Endpoint'>;

const ADVICE = 'If the bucket is in another store, give its address with --s3-endpoint.';

/** A prefix that is neither a file nor a directory is replaced by all paths that begin with it. */
export async function openInputs(
  named: readonly string[],
  flags: ImportFlags,
  server: ServerAddress,
): Promise<{ readonly inputs: InputFiles; readonly paths: readonly string[] }> {
  const first = named.find(isInBucket);
  if (first === undefined) return { inputs: localFiles, paths: named };
  if (!named.every(isInBucket)) throw usage('import local files and s3:// inputs separately');
  return await explained(flags, async () => {
    const inputs = new BucketFiles(await storeOf(first, flags, server));
    const paths: string[] = [];
    for (const location of named) paths.push(...(await inputs.list(location)));
    return { inputs, paths };
  });
}

/** Opens the store into which `server` unloads rows, and makes sure that the bucket can be listed. */
export async function stagingBuckets(location: string, flags: StoreFlags, server: ServerAddress) {
  if (!isInBucket(location)) throw usage(`--staging is '${location}'; expected s3://bucket/prefix`);
  return await explained(flags, async () => {
    const buckets = await storeOf(location, flags, server);
    const { bucket, key } = splitLocation(location);
    if (await buckets.hasBucket(bucket, key)) return buckets;
    throw new BucketError('no-bucket', `There is no bucket ${bucket}.`);
  });
}

async function storeOf(location: string, flags: StoreFlags, server: ServerAddress) {
  const given = givenEndpoint(flags);
  const own = given === undefined ? await ownBuckets(server, location) : undefined;
  const endpoint = given ?? endpointVariable('AWS_ENDPOINT_URL') ?? REAL_SERVICE;
  const external = endpoint === REAL_SERVICE ? 'Amazon S3' : endpoint;
  process.stderr.write(`Reading from ${own ? 'the buckets of the server' : external}\n`);
  return own ?? (await bucketsAt(externalAccess(endpoint)));
}

function givenEndpoint({ s3Endpoint }: StoreFlags): string | undefined {
  return s3Endpoint ?? endpointVariable('AWS_ENDPOINT_URL_S3');
}

async function explained<Result>(flags: StoreFlags, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof BucketError)) throw error;
    const advice = givenEndpoint(flags) === undefined ? `\n${ADVICE}` : '';
    throw new CommandError(EXIT.failed, `${error.message}${advice}`);
  }
}

/** Returns undefined if the server says that it has no such bucket. Other failures throw BucketError. */
async function ownBuckets(server: ServerAddress, location: string) {
  if (server.url === REAL_SERVICE) return undefined;
  const buckets = await bucketsAt({
    endpoint: server.url,
    region: regionInUse(),
    credentials: await writeClient(server).config.credentials(),
    httpsAgent: agentFor(server),
  });
  const { bucket, key } = splitLocation(location);
  return (await buckets.hasBucket(bucket, key)) ? buckets : undefined;
}

function externalAccess(endpoint: string): S3Access {
  if (endpoint !== REAL_SERVICE && !/^https?:\/\//.test(endpoint))
    throw usage(
      `the S3 endpoint is '${endpoint}'; expected aws, or a URL such as http://127.0.0.1:9000`,
    );
  const { TESSERA_S3_ACCESS_KEY: accessKeyId, TESSERA_S3_SECRET_KEY: secretAccessKey } =
    process.env;
  const credentials = accessKeyId && secretAccessKey ? { accessKeyId, secretAccessKey } : undefined;
  if (endpoint === REAL_SERVICE && credentials === undefined) allowInstanceRole();
  const region = regionInUse();
  return {
    endpoint: endpoint === REAL_SERVICE ? undefined : endpoint,
    region,
    credentials,
    isAmazon: endpoint === REAL_SERVICE,
  };
}

function bucketsAt(access: S3Access) {
  return openS3Buckets({ access, disk: nodeDisk, random: systemRandom, timers: systemTimers });
}
