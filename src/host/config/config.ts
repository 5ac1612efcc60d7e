/**
 * Turns flags and environment variables into a validated Config. It rejects invalid or unsafe
 * settings: an unknown choice, a port out of range, or `--auth none` on a non-loopback address.
 */

import { readFileSync } from 'node:fs';
import { REQUEST_THREAD_MEMORY_BYTES } from '../../base/limits/memory.ts';
import { REQUEST_THREADS_MAX } from '../../base/limits/requests.ts';
import type { AccessKey } from '../credentials.ts';
import type { CertificateFiles } from '../tls/certificate.ts';
import { type BackupConfig, backupConfig, checkLocation } from './backup-config.ts';
import { ConfigError } from './config-error.ts';
import type { EarlierRelease } from './earlier-releases.ts';
import { type Environment, settingIn } from './environment.ts';
import {
  dividedBytes,
  type MemoryPlan,
  memoryRefusal,
  requestThreadCount,
  sealMemoryBytes,
} from './memory-plan.ts';
import { type NatsConfig, natsConfig } from './nats-config.ts';
import { type NotificationConfig, notificationConfig } from './notification-config.ts';
import { environmentName, OPTIONS, type Option, type OptionName } from './options.ts';

export interface Config extends MemoryPlan {
  readonly port: number;
  readonly host: string;
  readonly dataDir: string;
  readonly inMemory: boolean;
  /** Whether to start although stored data is missing or damaged. */
  readonly acceptLoss: boolean;
  readonly auth: 'sigv4' | 'none';
  readonly clock: 'system' | 'manual';
  readonly clockStartMs: number | undefined;
  readonly publicUrl: string | undefined;
  /** Absent for a server that speaks plain HTTP. */
  readonly tls: CertificateFiles | undefined;
  /** File with the CA certificates used to verify other members. */
  readonly authoritiesFile: string | undefined;
  /**
   * Host name expected in the certificates of all members; absent to verify each against its
   * address.
   */
  readonly membersName: string | undefined;
  readonly accountId: string;
  /**
   * The only access key to accept; absent when keys come from the credentials file or data
   * directory.
   */
  readonly accessKey: AccessKey | undefined;
  readonly readyFile: string | undefined;
  readonly credentialsFile: string | undefined;
  /** With more than one cell, this process only starts the others. */
  readonly cells: number;
  readonly cellsFile: string | undefined;
  /**
   * Name of this server's cell. Without it, a server with a cells file only answers endpoint
   * discovery.
   */
  readonly cell: string | undefined;
  /** Absent for a single server. */
  readonly cluster: ClusterConfig | undefined;
  /** Holds a cluster's objects and users' buckets. Absent when both are stored locally. */
  readonly store: StoreConfig | undefined;
  readonly accountBuckets: readonly BucketGrant[];
  readonly notifications: NotificationConfig;
  /** Whether scheduled queries run only by hand, and no notifications are sent. */
  readonly pausesSchedules: boolean;
  /** Absent when no backup is configured. */
  readonly backup: BackupConfig | undefined;
  /** The release to which a rollback must stay possible. */
  readonly compatibleWith: EarlierRelease | undefined;
  readonly region: string;
  /** The smaller of a size and a share of the disk that has the data directory; see diskCacheBytes(). */
  readonly diskCacheLimit: { readonly bytes: number; readonly percent?: number };
  readonly spillBytesMax: number;
  readonly keepDeletedMs: number;
  readonly requestThreads: number | 'auto';
  readonly queryWorkers: number;
  readonly snapshotAgeMs: number;
  readonly tileRows: number;
  readonly residentTilesMax: number;
  readonly fragmentCells: number;
  readonly fragmentGroupsBytesMax: number;
  readonly crashAt: string | undefined;
  readonly logLevel: string;
  readonly logFormat: 'json' | 'pretty';
}

export const UNNAMED_DEPLOYMENT = 'cell';

/** Settings of a process in a cluster. */
export interface ClusterConfig {
  readonly nats: NatsConfig;
  /** Letters and digits that distinguish deployments which share NATS servers or the bucket. */
  readonly space: string;
  /** Whether the operator has named the deployment. */
  readonly isNamed: boolean;
  readonly role: MemberRole | 'worker' | 'gateway';
  /** Empty for a gateway that is in no zone. */
  readonly zone: string;
  /** Without it, the member is named after its address. */
  readonly member: string | undefined;
  readonly memberUrl: string | undefined;
  /** Replaces a wildcard `host` in the advertised URL. It is found when the process starts. */
  readonly advertisedHost?: string | undefined;
  /** Number of shards, which only matters when the cluster is new. */
  readonly shards: number;
  /** Empty for a gateway, which needs no bucket. */
  readonly bucket: string;
}

/** The work that a member does; see cluster/roles.ts. */
export type MemberRole = 'all' | 'ingest' | 'query';

/** An S3-compatible store. */
export interface StoreConfig {
  /** Undefined for Amazon S3. */
  readonly endpoint: string | undefined;
  /** Undefined to use the AWS SDK credential chain. */
  readonly credentials:
    | { readonly accessKeyId: string; readonly secretAccessKey: string }
    | undefined;
}

/** Lets an account use buckets of the store. */
export interface BucketGrant {
  readonly accountId: string;
  /** A bucket name, or a name prefix followed by `*`. */
  readonly bucket: string;
}

export interface ConfigSources {
  /** Flags as parsed from the command line, by option name; absent when not given. */
  readonly flags: Readonly<Partial<Record<OptionName, string | boolean>>>;
  readonly environment: Environment;
  /** Bytes of memory of this machine or container, for settings in percent. */
  readonly machineBytes: number;
  /** The number of CPUs, if this Node.js can run request threads. */
  readonly threadCpus?: number;
  /** Whether stderr is a terminal, for `log-format auto`. */
  readonly terminal: boolean;
}

export function readConfig(sources: ConfigSources): Config {
  const value = (name: OptionName): string => rawValue(name, sources);
  const { machineBytes } = sources;
  const config: Config = {
    port: integer('port', value('port')),
    host: value('host'),
    dataDir: value('data'),
    inMemory: switchValue('in-memory', value('in-memory')),
    acceptLoss: switchValue('accept-loss', value('accept-loss')),
    auth: choice('auth', value('auth')) as Config['auth'],
    clock: choice('clock', value('clock')) as Config['clock'],
    clockStartMs: integer('clock-start', value('clock-start')) || undefined,
    publicUrl: optional(value('public-url')),
    tls: certificateFiles(value('tls-cert'), value('tls-key')),
    authoritiesFile: optional(value('tls-ca')),
    membersName: optional(value('tls-name')),
    accountId: accountId(value('account-id')),
    accessKey: accessKey(value('access-key'), value('secret-key')),
    readyFile: optional(value('ready-file')),
    credentialsFile: optional(value('credentials-file')),
    cells: integer('cells', value('cells')),
    cellsFile: optional(value('cells-file')),
    cell: optional(value('cell')),
    cluster: clusterConfig(value),
    store: storeConfig(value),
    accountBuckets: bucketGrants(value('account-buckets')),
    notifications: notificationConfig(value),
    pausesSchedules: switchValue('pause-schedules', value('pause-schedules')),
    backup: backupConfig(value, {
      stopTimeoutMs: integer('backup-stop-timeout', value('backup-stop-timeout')) * 1000,
      restoresIfEmpty: switchValue('restore-if-empty', value('restore-if-empty')),
    }),
    compatibleWith: earlierRelease(choice('compatible-with', value('compatible-with'))),
    region: value('region'),
    ...memoryPlan(value, sources),
    diskCacheLimit: diskCacheLimit(value('disk-cache-limit'), sources.environment),
    spillBytesMax: bytes('spill-limit', value('spill-limit'), machineBytes),
    keepDeletedMs: integer('keep-deleted', value('keep-deleted')) * 3_600_000,
    requestThreads: requestThreads(value('request-threads')),
    queryWorkers: integer('query-workers', value('query-workers')),
    snapshotAgeMs: integer('iceberg-snapshot-ttl', value('iceberg-snapshot-ttl')) * 1000,
    residentTilesMax: integer('resident-tiles', value('resident-tiles')),
    tileRows: integer('tile-rows', value('tile-rows')),
    fragmentCells: integer('fragment-values', value('fragment-values')),
    fragmentGroupsBytesMax: bytes(
      'fragment-groups-limit',
      value('fragment-groups-limit'),
      machineBytes,
    ),
    crashAt: optional(value('crash-at')),
    logLevel: choice('log-level', value('log-level')),
    logFormat: logFormat(choice('log-format', value('log-format')), sources.terminal),
  };
  checkAccess(config, switchValue('published-on-loopback', value('published-on-loopback')));
  checkPublicUrl(config);
  checkCells(config);
  checkBackup(config);
  if (config.clockStartMs && config.clock !== 'manual')
    throw new ConfigError('clock-start is given; it needs clock manual');
  if (config.accountBuckets.length > 0 && config.store === undefined) {
    const given = `account-buckets is '${value('account-buckets')}'`;
    throw new ConfigError(`${given}; it is for an S3 store, which needs s3-endpoint or nats`);
  }
  const memoryProblem = keepsRows(config)
    ? memoryRefusal(config.processBytesMax, config.cells)
    : undefined;
  if (memoryProblem !== undefined) throw new ConfigError(memoryProblem);
  return config;
}

/** Whether the process stores rows. Gateways and discovery servers only forward requests. */
function keepsRows({ cluster, cellsFile, cell }: Config): boolean {
  return cluster?.role !== 'gateway' && (cellsFile === undefined || cell !== undefined);
}

/** Rejects accidentally unauthenticated access, and two sources of access keys. */
function checkAccess(config: Config, isPublishedOnLoopback: boolean): void {
  const { auth, host, credentialsFile } = config;
  if (auth === 'none' && !isLoopback(host) && !isPublishedOnLoopback) {
    throw new ConfigError(
      `auth none serves anyone who can reach ${host}; use auth sigv4, or listen on a loopback ` +
        'address such as 127.0.0.1. In a container whose ports are published on 127.0.0.1 only, ' +
        'confirm this with --published-on-loopback or TESSERA_PUBLISHED_ON_LOOPBACK=true',
    );
  }
  if (config.accessKey !== undefined && credentialsFile !== undefined) {
    throw new ConfigError(
      `access-key is given, and credentials-file is '${credentialsFile}'; give one of them`,
    );
  }
}

/** Rejects a public URL that would make clients send plain HTTP to a TLS port. */
function checkPublicUrl({ tls, publicUrl }: Config): void {
  if (tls === undefined || !publicUrl?.startsWith('http:')) return;
  throw new ConfigError(`public-url is '${publicUrl}'; with tls-cert it must begin with https://`);
}

/** Rejects configurations in which the backup would be incomplete. */
function checkBackup({ backup, cluster, inMemory, cells, dataDir }: Config): void {
  if (backup === undefined) return;
  if (cluster !== undefined && backup.location.kind === 'folder') {
    throw new ConfigError(
      `backup is '${backup.target}', and nats is given; the members of a cluster share one target ` +
        'in a store: s3://bucket/prefix',
    );
  }
  if (cluster !== undefined && backup.restoresIfEmpty) {
    throw new ConfigError('restore-if-empty is given with nats; use backup restore --into-cluster');
  }
  if (inMemory) throw new ConfigError('backup is given with in-memory, which stores nothing');
  if (cells > 1) {
    throw new ConfigError(`backup is given and cells is '${cells}'; start each cell separately`);
  }
  checkLocation(backup.location, dataDir);
}

/** Rejects combinations in which a setting has no effect or is ambiguous. */
function checkCells(config: Config): void {
  const { cells, cellsFile, cell } = config;
  if (cell !== undefined && cellsFile === undefined) {
    throw new ConfigError(`cell is '${cell}'; it is one of a cells-file, which is not given`);
  }
  if (cells === 1 && cellsFile === undefined) return;
  const which = cells > 1 ? `cells is '${cells}'` : `cells-file is '${cellsFile}'`;
  if (config.auth === 'none') {
    throw new ConfigError(`${which}; that needs auth sigv4: the access key identifies the account`);
  }
  if (config.publicUrl !== undefined) {
    throw new ConfigError(`${which}; the addresses of cells are not set by public-url`);
  }
  if (config.accessKey !== undefined) {
    throw new ConfigError(`${which}; that needs keys that name their accounts, not access-key`);
  }
  if (cells === 1) return;
  if (config.readyFile !== undefined) {
    throw new ConfigError(`${which}; there is no ready-file for several cells`);
  }
  if (cellsFile !== undefined || config.credentialsFile !== undefined) {
    throw new ConfigError(`${which}; these cells keep their own files in the data directory`);
  }
  if (config.host !== '127.0.0.1') {
    throw new ConfigError(
      `${which}; these cells are for this machine only, and host is '${config.host}'. ` +
        'To run them on other machines, start each separately with a cells-file.',
    );
  }
}

function memoryPlan(
  value: (name: OptionName) => string,
  { machineBytes, threadCpus = 0 }: ConfigSources,
): MemoryPlan {
  const processBytesMax = bytes('memory-limit', value('memory-limit'), machineBytes);
  const setting = requestThreads(value('request-threads'));
  const requestThreadsBytes =
    requestThreadCount(setting, processBytesMax, threadCpus) * REQUEST_THREAD_MEMORY_BYTES;
  const divided = dividedBytes(
    processBytesMax,
    integer('cells', value('cells')),
    requestThreadsBytes,
  );
  const share = (name: OptionName): number => bytes(name, value(name), divided);
  const queryMemoryBytesMax = share('query-memory-limit');
  const cache = value('object-cache-limit');
  return {
    processBytesMax,
    memoryStoreBytesMax: share('memory-store-limit'),
    queryMemoryBytesMax,
    objectCacheBytesMax: bytes('object-cache-limit', cache === 'auto' ? '10%' : cache, divided),
    objectCacheGrows: cache === 'auto',
    sealMemoryBytesMax: sealMemoryBytes(divided, queryMemoryBytesMax),
    requestThreadsBytes,
  };
}

export function storeConfig(value: (name: OptionName) => string): StoreConfig | undefined {
  if (value('nats') === '' && value('s3-endpoint') === '') return undefined;
  const accessKeyId = value('s3-access-key');
  return {
    endpoint: optional(value('s3-endpoint')),
    credentials:
      accessKeyId === '' ? undefined : { accessKeyId, secretAccessKey: value('s3-secret-key') },
  };
}

function bucketGrants(text: string): readonly BucketGrant[] {
  return text.split(',').flatMap((part) => {
    if (part.trim() === '') return [];
    const [, accountId, bucket] = /^(\d{12}):([\w.-]+\*?|\*)$/.exec(part.trim()) ?? [];
    if (accountId !== undefined && bucket !== undefined) return { accountId, bucket };
    throw new ConfigError(
      `account-buckets has '${part.trim()}'; expected 12 digits, a colon and a bucket, such as ` +
        '123456789012:plant-files or 123456789012:plant-*',
    );
  });
}

function clusterConfig(value: (name: OptionName) => string): ClusterConfig | undefined {
  const nats = natsConfig(value);
  const chosen = choice('role', value('role'));
  const role = (chosen === 'member' ? 'all' : chosen) as ClusterConfig['role'];
  if (nats === undefined) {
    if (role !== 'all') {
      throw new ConfigError(`role is '${role}'; it is for a cluster, which needs nats`);
    }
    if (value('bucket') === '') return undefined;
    throw new ConfigError(`bucket is '${value('bucket')}'; it is for a cluster, which needs nats`);
  }
  for (const name of ['zone', 'bucket'] as const) {
    if (role !== 'gateway' && value(name) === '')
      throw new ConfigError(`nats is '${value('nats')}'; that needs ${name}`);
  }
  const deployment = value('deployment');
  if (!/^[a-z0-9]{0,32}$/.test(deployment))
    throw new ConfigError(
      `deployment is '${deployment}'; expected up to 32 lower-case letters and digits`,
    );
  return {
    nats,
    isNamed: deployment !== '',
    space: (deployment || value('cell') || UNNAMED_DEPLOYMENT)
      .toLowerCase()
      .replace(/[^a-z0-9]/g, ''),
    role,
    zone: value('zone'),
    member: optional(value('member')),
    memberUrl: memberUrl(value('member-url')),
    shards: integer('shards', value('shards')),
    bucket: value('bucket'),
  };
}

function memberUrl(text: string): string | undefined {
  if (text === '') return undefined;
  if (/^https?:\/\//.test(text) && URL.canParse(text) && !isWildcard(new URL(text).hostname))
    return text.replace(/\/$/, '');
  throw new ConfigError(
    `member-url is '${text}'; expected an address at which other machines reach this one, such as http://10.0.1.1:8453`,
  );
}

function optional(text: string): string | undefined {
  return text === '' ? undefined : text;
}

export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\.\d+\.\d+\.\d+$/.test(host);
}

/** Whether the host stands for all addresses of the machine. */
export function isWildcard(host: string): boolean {
  return /^(0\.0\.0\.0|\[?[0:]*:[0:]*\]?)$/.test(host);
}

/** Returns a getter of raw setting strings, for commands that need only a few settings. */
export function settingsOf(
  sources: Pick<ConfigSources, 'flags' | 'environment'>,
): (name: OptionName) => string {
  return (name) => rawValue(name, sources);
}

/** Reads a secret that is not a server option from an environment variable or a file. */
export function secretVariable(name: string, environment: Environment): string {
  return secretInFile(name, environment[name], environment) ?? environment[name] ?? '';
}

function optionOf(name: OptionName): Option {
  return OPTIONS.find((option) => option.name === name) as Option;
}

function rawValue(name: OptionName, sources: Pick<ConfigSources, 'flags' | 'environment'>): string {
  const flag = sources.flags[name];
  if (flag !== undefined) return String(flag);
  const setting = settingIn(sources.environment, name);
  const inFile =
    optionOf(name).secret && secretInFile(environmentName(name), setting, sources.environment);
  return inFile ?? setting ?? String(optionOf(name).default);
}

/**
 * The content of the file that `TESSERA_…_FILE` names, because Docker and Kubernetes provide
 * secrets in files. Undefined when the variable is missing or empty.
 */
function secretInFile(
  name: string,
  setting: string | undefined,
  environment: Environment,
): string | undefined {
  const variable = `${name}_FILE`;
  const file = environment[variable];
  if (!file) return undefined;
  if (setting) {
    throw new ConfigError(`${name} and ${variable} are both set; set one of them`);
  }
  const text = readSecret(variable, file).replace(/\r?\n$/, '');
  if (text === '') throw new ConfigError(`${variable} is '${file}'; that file is empty`);
  return text;
}

function readSecret(variable: string, file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new ConfigError(`${variable} is '${file}'; that file cannot be read (${code})`);
  }
}

/**
 * Error messages include neither secrets nor key ids, because the user may have swapped the two.
 */
function accessKey(accessKeyId: string, secretAccessKey: string): AccessKey | undefined {
  if (accessKeyId === '' && secretAccessKey === '') return undefined;
  if (accessKeyId === '')
    throw new ConfigError('secret-key is given without access-key; give both');
  if (secretAccessKey === '') {
    throw new ConfigError('access-key is given without secret-key; give both');
  }
  if (!/^[\w-]+$/.test(accessKeyId)) {
    throw new ConfigError('access-key has characters other than letters, digits, _ and -');
  }
  // Shells and environment files accept these characters without quotes.
  if (!/^[\w+/=.-]+$/.test(secretAccessKey)) {
    throw new ConfigError('secret-key has characters other than letters, digits and _ + / = . -');
  }
  return { accessKeyId, secretAccessKey };
}

function certificateFiles(certFile: string, keyFile: string): CertificateFiles | undefined {
  if (certFile === '' && keyFile === '') return undefined;
  if (certFile === '') throw new ConfigError('tls-key is given without tls-cert; give both');
  if (keyFile === '') throw new ConfigError('tls-cert is given without tls-key; give both');
  return { certFile, keyFile };
}

function integer(name: OptionName, text: string): number {
  const option = optionOf(name);
  if (option.type !== 'integer') throw new ConfigError(`${name} is not an integer option`);
  const number = Number(text);
  if (!/^\d+$/.test(text) || number < option.min || number > option.max) {
    throw new ConfigError(
      `${name} is '${text}'; expected a whole number from ${option.min} to ${option.max}`,
    );
  }
  return number;
}

function requestThreads(text: string): Config['requestThreads'] {
  if (text === 'auto') return text;
  if (/^\d+$/.test(text) && Number(text) <= REQUEST_THREADS_MAX) return Number(text);
  throw new ConfigError(
    `request-threads is '${text}'; expected auto, or a whole number from 0 to ${REQUEST_THREADS_MAX}`,
  );
}

function switchValue(name: OptionName, text: string): boolean {
  if (['true', '1', 'yes', 'on'].includes(text.toLowerCase())) return true;
  if (['false', '0', 'no', 'off', ''].includes(text.toLowerCase())) return false;
  throw new ConfigError(`${name} is '${text}'; expected true or false`);
}

function choice(name: OptionName, text: string): string {
  const option = optionOf(name);
  const choices = option.type === 'choice' ? option.choices : [];
  if (!choices.includes(text)) {
    throw new ConfigError(`${name} is '${text}'; expected one of ${choices.join(', ')}`);
  }
  return text;
}

function earlierRelease(text: string): EarlierRelease | undefined {
  return text === 'none' ? undefined : (text as EarlierRelease);
}

function accountId(text: string): string {
  if (!/^\d{12}$/.test(text)) throw new ConfigError(`account-id is '${text}'; expected 12 digits`);
  return text;
}

const UNITS: Readonly<Record<string, number>> = { '': 1, K: 2 ** 10, M: 2 ** 20, G: 2 ** 30 };

/** A percentage refers to `wholeBytes`. */
function bytes(name: OptionName, text: string, wholeBytes: number): number {
  const percent = /^([1-9]\d?|100)%$/.exec(text);
  if (percent) return Math.floor((Number(percent[1]) / 100) * wholeBytes);
  const size = /^(\d+)([KMG]?)(?:i?B)?$/.exec(text);
  const unit = UNITS[size?.[2] ?? ''];
  if (!size || unit === undefined || Number(size[1]) === 0) {
    throw new ConfigError(`${name} is '${text}'; expected a size such as 512M, 4G or 50%`);
  }
  return Number(size[1]) * unit;
}

/** Kubernetes evicts a pod that exceeds the limit of its volume, which a process cannot see. */
const POD_CACHE_BYTES_MAX = 32 * 2 ** 30;
/** A share of a disk whose size is unknown, and given as 0, refers to this one. */
const UNKNOWN_DISK_BYTES = 64 * 2 ** 30;

function diskCacheLimit(text: string, environment: Environment): Config['diskCacheLimit'] {
  const isPod = environment['KUBERNETES_SERVICE_HOST'] !== undefined;
  if (text === 'auto') return { bytes: isPod ? POD_CACHE_BYTES_MAX : Infinity, percent: 50 };
  const amount = bytes('disk-cache-limit', text, 100);
  return text.endsWith('%')
    ? { bytes: Infinity, percent: Number.parseInt(text, 10) }
    : { bytes: amount };
}

export function diskCacheBytes({ diskCacheLimit: limit }: Config, diskBytes: number): number {
  const share = (limit.percent ?? Infinity) / 100;
  return Math.min(limit.bytes, share * (diskBytes || UNKNOWN_DISK_BYTES));
}

function logFormat(text: string, terminal: boolean): 'json' | 'pretty' {
  if (text === 'auto') return terminal ? 'pretty' : 'json';
  return text === 'json' ? 'json' : 'pretty';
}
