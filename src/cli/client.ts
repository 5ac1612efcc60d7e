/**
 * Resolves the server that a command connects to and creates AWS SDK clients for it, so that
 * commands behave like any other client.
 *
 *   address                                  access key
 *   --endpoint                               from the environment or an AWS profile,
 *                                            else the first key in the data directory
 *   the server running on --data             that server's key
 *   AWS_ENDPOINT_URL_TIMESTREAM_QUERY, …     as for --endpoint
 *   the server on the default directory      that server's key
 *   AWS_ENDPOINT_URL                         as for --endpoint
 *   localhost, port 8453                     as for --endpoint
 *
 * The first match wins. An explicit `--data` requires a running server, so that its rows never go
 * to another one. Generic AWS settings rank below a running server, because they usually target
 * other services. If an address matches the running server, that server's key is used. `--endpoint
 * aws` selects Amazon Timestream.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { IAMClient } from '@aws-sdk/client-iam';
import { TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import { TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import { type AccessKey, credentialsFileOf, readCredentials } from '../host/credentials.ts';
import { defaultDirectory } from './endpoint-flags.ts';
import { CommandError, EXIT } from './exit.ts';
import type { EndpointFlags } from './flags.ts';
import { findRunningServer, type RunningServer } from './running-server.ts';
import { agentFor } from './secure-agent.ts';

// The SDK's warning about Node versions is meant for its own users, and not for those of `tessera`.
process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';

const NO_KEY: AccessKey = { accessKeyId: 'none', secretAccessKey: 'none' };
const DEFAULT_URL = 'http://127.0.0.1:8453';
export const REAL_SERVICE = 'aws';
const NO_METADATA = 'AWS_EC2_METADATA_DISABLED';
const noMetadataAsGiven = process.env[NO_METADATA];
let needsInstanceRole = false;

export interface ServerAddress {
  readonly url: string;
  /**
   * The flag or setting that supplied the address, for messages. Undefined for the default address.
   */
  readonly urlSource: string | undefined;
  /** Whether the SDK reads the address itself and runs endpoint discovery against it. */
  readonly isDiscovered: boolean;
  /** The contents of running.json, if this is the server running on the data directory. */
  readonly running: RunningServer | undefined;
  readonly dataDir: string;
  /** Whether it is the second server of a command (two-servers.ts), which may have its own key. */
  readonly isTarget?: true;
  readonly key?: AccessKey | undefined;
}

/** Finds the server for an API. Throws CommandError if none is running on an explicit `--data`. */
export function findServer(
  { endpoint, data }: EndpointFlags,
  api: 'QUERY' | 'WRITE',
): ServerAddress {
  const dataDir = resolve(data ?? defaultDirectory());
  const found = findRunningServer(dataDir);
  if (data !== undefined && endpoint === undefined && found === undefined) {
    throw new CommandError(
      EXIT.cannotConnect,
      `no server runs on ${dataDir}, which --data names: start one there, or give its address with --endpoint`,
    );
  }
  const own = `AWS_ENDPOINT_URL_TIMESTREAM_${api}`;
  const fromDirectory = {
    url: found?.url,
    urlSource: `the server of ${dataDir}`,
    isDiscovered: false,
  };
  const candidates = [
    { url: endpoint && withScheme(endpoint, found), urlSource: '--endpoint', isDiscovered: false },
    ...(data === undefined ? [] : [fromDirectory]),
    { url: endpointVariable(own), urlSource: own, isDiscovered: true },
    fromDirectory,
    {
      url: endpointVariable('AWS_ENDPOINT_URL'),
      urlSource: 'AWS_ENDPOINT_URL',
      isDiscovered: true,
    },
  ].find(({ url }) => url !== undefined);
  const { url = DEFAULT_URL, urlSource, isDiscovered = false } = candidates ?? {};
  const isFound = found !== undefined && addressOf(found.url) === addressOf(url);
  return { url, urlSource, isDiscovered, running: isFound ? found : undefined, dataDir };
}

/** Prints on stderr which server the command is about to write to. */
export function printTarget({ url, urlSource }: ServerAddress): void {
  const address = url === REAL_SERVICE ? 'Amazon Timestream' : url;
  const why = urlSource === undefined || urlSource === '--endpoint' ? '' : ` (${urlSource})`;
  process.stderr.write(`Writing to ${address}${why}\n`);
}

export function queryClient(
  server: ServerAddress,
  retries: { readonly maxAttempts?: number } = {},
): TimestreamQueryClient {
  const client = new TimestreamQueryClient({ ...settings(server), ...retries });
  signAnyway(client.config, server);
  return client;
}

export function writeClient(
  server: ServerAddress,
  retries: { readonly maxAttempts?: number } = {},
): TimestreamWriteClient {
  const client = new TimestreamWriteClient({ ...settings(server), ...retries });
  signAnyway(client.config, server);
  return client;
}

/** Creates an IAM client. The IAM API is served at the same address as the others. */
export function iamClient(server: ServerAddress): IAMClient {
  const endpoint = server.url !== REAL_SERVICE && { endpoint: server.url };
  const client = new IAMClient({ ...settings(server), ...endpoint });
  signAnyway(client.config, server);
  return client;
}

/** Adds a missing scheme: the running server's if the address matches it, otherwise http. */
function withScheme(endpoint: string, found: RunningServer | undefined): string {
  if (endpoint === REAL_SERVICE || endpoint.includes('://')) return endpoint;
  const url = `https://${endpoint}`;
  const isSecure = found?.url.startsWith('https:') && addressOf(found.url) === addressOf(url);
  return isSecure ? url : `http://${endpoint}`;
}

/**
 * The address in the variable; undefined as well when the SDK would ignore the variable and go to
 * the real service.
 */
export function endpointVariable(name: string): string | undefined {
  if (process.env['AWS_IGNORE_CONFIGURED_ENDPOINT_URLS']?.toLowerCase() === 'true')
    return undefined;
  return process.env[name] || undefined;
}

/** Returns the variable, if any, that makes the SDK send requests for AWS to this server instead. */
export function variableNaming({ url }: ServerAddress): string | undefined {
  return ['_TIMESTREAM_QUERY', '_TIMESTREAM_WRITE', '']
    .map((suffix) => `AWS_ENDPOINT_URL${suffix}`)
    .find((name) => addressOf(endpointVariable(name) ?? '') === addressOf(url));
}

export function regionInUse(): string {
  return process.env['AWS_REGION'] ?? process.env['AWS_DEFAULT_REGION'] ?? 'us-east-1';
}

/** Lets SDK clients use the role of an EC2 instance again, unless the user has forbidden it. */
export function allowInstanceRole(): void {
  needsInstanceRole = true;
  if (noMetadataAsGiven === undefined) delete process.env[NO_METADATA];
  else process.env[NO_METADATA] = noMetadataAsGiven;
}

/** Throws InvalidCredentials. */
function settings(server: ServerAddress) {
  const { url, isDiscovered, running, dataDir } = server;
  const region = regionInUse();
  if (url === REAL_SERVICE) {
    allowInstanceRole();
    return { region };
  }
  // Instance credentials are only valid for AWS, and looking them up elsewhere takes seconds.
  if (!needsInstanceRole) process.env[NO_METADATA] = 'true';
  const httpsAgent = agentFor(server);
  const key = server.key ?? (running ? (running.accessKey ?? NO_KEY) : keyInDirectory(dataDir));
  return {
    region,
    // The SDK rejects a custom endpoint if FIPS or dual-stack endpoints are enabled.
    useFipsEndpoint: false,
    useDualstackEndpoint: false,
    ...(!isDiscovered && { endpoint: url }),
    ...(key && { credentials: key }),
    ...(httpsAgent && { requestHandler: { httpsAgent } }),
  };
}

/** Returns the URL's host and port, with loopback names normalised. */
export function addressOf(url: string): string {
  return URL.canParse(url)
    ? new URL(url).host.replace(/^(localhost|0\.0\.0\.0)\b/, '127.0.0.1')
    : url;
}

/** The access key of a server on this machine, unless the environment names another one. */
function keyInDirectory(dataDir: string): AccessKey | undefined {
  if (process.env['AWS_ACCESS_KEY_ID'] || process.env['AWS_PROFILE']) return undefined;
  const file = credentialsFileOf(dataDir);
  return existsSync(file) ? readCredentials(file).keys[0] : undefined;
}

/**
 * Falls back to a dummy key if there are no credentials. A server with `--auth none` accepts it,
 * and if no server is running, the user sees a connection error instead of a credentials error.
 */
function signAnyway(
  config: Pick<TimestreamQueryClient['config'], 'credentials'>,
  { url }: ServerAddress,
): void {
  if (url === REAL_SERVICE) return;
  const found = config.credentials;
  config.credentials = async (options?: Parameters<typeof found>[0]) => {
    try {
      return await found(options);
    } catch (error) {
      if ((error as Error).name !== 'CredentialsProviderError') throw error;
      return NO_KEY;
    }
  };
}
