/**
 * Every setting of the server, in one table. Flags, environment names, `--help`, the reference page
 * and validation are derived from it, so that a new setting is one entry here.
 *
 * Precedence: flag, then environment, then default.
 */
import { SHARDS_MAX } from '../../base/limits/cluster.ts';
import { BACKUP_OPTIONS } from './backup-options.ts';
import { TUNING_OPTIONS } from './tuning-options.ts';

interface OptionBase {
  /**
   * The flag without dashes. The environment variable is derived from it: `in-memory` →
   * `TESSERA_IN_MEMORY`.
   */
  readonly name: string;
  readonly description: string;
  /** Heading of the section that starts with this option, in `--help` and in the reference. */
  readonly opens?: string;
  /**
   * The setting is a secret, or part of an access key, and may be in a file: `s3-secret-key` →
   * `TESSERA_S3_SECRET_KEY_FILE`.
   */
  readonly secret?: true;
  /**
   * The option has no effect. It is accepted with a warning, for compatibility with earlier
   * releases.
   */
  readonly isRetired?: true;
}

export type Option =
  | (OptionBase & { readonly type: 'text' | 'file' | 'directory'; readonly default: string })
  | (OptionBase & { readonly type: 'switch'; readonly default: false })
  | (OptionBase & {
      readonly type: 'choice';
      readonly choices: readonly string[];
      readonly default: string;
    })
  | (OptionBase & {
      readonly type: 'integer';
      readonly min: number;
      readonly max: number;
      readonly default: number;
    })
  | (OptionBase & { readonly type: 'bytes'; readonly default: string });

export const OPTIONS = [
  {
    opens: 'Server',
    name: 'port',
    type: 'integer',
    min: 0,
    max: 65_535,
    default: 8453,
    description: 'TCP port of the API, the console and the operations pages; 0 picks a free one',
  },
  {
    name: 'host',
    type: 'text',
    default: '127.0.0.1',
    description: 'address to listen on',
  },
  {
    name: 'public-url',
    type: 'text',
    default: '',
    description: 'URL that endpoint discovery advertises, if it differs from the one clients use',
  },
  {
    name: 'data',
    type: 'directory',
    default: './tessera-data',
    description: 'data directory, which holds all durable state',
  },
  {
    name: 'in-memory',
    type: 'switch',
    default: false,
    description: 'keep all data in memory; it is lost when the process exits',
  },
  {
    name: 'accept-loss',
    type: 'switch',
    default: false,
    description: 'start even if stored data is missing or corrupt, and serve the remaining data',
  },
  {
    name: 'compatible-with',
    type: 'choice',
    choices: ['none', '0.4.0', '0.5.0', '0.6.0'],
    default: 'none',
    description:
      'keep a rollback to this release possible, by holding back all that it cannot read',
  },
  {
    name: 'region',
    type: 'text',
    default: 'us-east-1',
    description: 'region used in ARNs when a request does not specify one',
  },
  {
    name: 'ready-file',
    type: 'file',
    default: '',
    description:
      'file to write when the server is ready: address, region and access key as variables for ' +
      'AWS SDKs; the secret key is then not printed',
  },
  {
    name: 'log-level',
    type: 'choice',
    choices: ['debug', 'info', 'warn', 'error', 'silent'],
    default: 'info',
    description: 'minimum log level; audit events are logged at every level but silent',
  },
  {
    name: 'log-format',
    type: 'choice',
    choices: ['auto', 'json', 'pretty'],
    default: 'auto',
    description: 'auto: pretty on a terminal, JSON lines otherwise',
  },
  {
    opens: 'Access',
    name: 'auth',
    type: 'choice',
    choices: ['sigv4', 'none'],
    default: 'sigv4',
    description:
      'verify AWS signatures, or accept any request, which is only allowed on loopback addresses',
  },
  {
    name: 'published-on-loopback',
    type: 'switch',
    default: false,
    description:
      'allow auth none on any address: for a container whose ports are published on 127.0.0.1 only',
  },
  {
    name: 'access-key',
    type: 'text',
    default: '',
    secret: true,
    description: 'id of the only access key to accept; overrides the keys in the data directory',
  },
  {
    name: 'secret-key',
    type: 'text',
    default: '',
    secret: true,
    description: 'secret key for access-key',
  },
  {
    name: 'credentials-file',
    type: 'file',
    default: '',
    description:
      'file of access keys shared by several servers; overrides the keys in the data directory',
  },
  {
    name: 'account-id',
    type: 'text',
    default: '000000000000',
    description: 'twelve-digit id of the account that owns all access keys without an account',
  },
  {
    opens: 'TLS',
    name: 'tls-cert',
    type: 'file',
    default: '',
    description:
      'PEM file with the certificate chain; the port then serves ' +
      'HTTPS only; reloaded when it changes',
  },
  {
    name: 'tls-key',
    type: 'file',
    default: '',
    description: 'PEM file with the unencrypted private key for tls-cert',
  },
  {
    name: 'tls-ca',
    type: 'file',
    default: '',
    description:
      'PEM file with the CA certificates used to verify other members, in addition to ' +
      'the system trust store',
  },
  {
    name: 'tls-name',
    type: 'text',
    default: '',
    description:
      'host name to verify in the certificates of other members, if not the host in their ' +
      'addresses',
  },
  {
    opens: 'Memory, disk and threads',
    name: 'memory-limit',
    type: 'bytes',
    default: '100%',
    description:
      'maximum memory for the whole process; bytes, or % of the memory of its container or machine',
  },
  {
    name: 'memory-store-limit',
    type: 'bytes',
    default: '50%',
    description:
      'size of the memory store at which writes are throttled; bytes, or % of memory-limit ' +
      "minus the server's fixed overhead (also for the next two options)",
  },
  {
    name: 'query-memory-limit',
    type: 'bytes',
    default: '25%',
    description: 'maximum memory for all running queries together before they spill to disk',
  },
  {
    name: 'object-cache-limit',
    type: 'bytes',
    default: 'auto',
    description:
      'maximum size of the in-memory cache of magnetic store objects; auto: 10%, plus half of the ' +
      'free space in the memory store',
  },
  {
    name: 'disk-cache-limit',
    type: 'bytes',
    default: 'auto',
    description:
      'maximum disk space for the cached ranges of remote objects; bytes, or % of the disk; auto: ' +
      '50%, and at most 32G in Kubernetes; the cache shrinks when other files need the disk',
  },
  {
    name: 'spill-limit',
    type: 'bytes',
    default: '32G',
    description:
      'maximum disk space that all running queries may spill to; some is always reserved for the WAL',
  },
  {
    name: 'keep-deleted',
    type: 'integer',
    min: 0,
    max: 8760,
    default: 24,
    description:
      'hours for which UNDELETE can restore deleted rows and tables, and for which a retention ' +
      'that SQL has shortened deletes no rows',
  },
  {
    name: 'request-threads',
    type: 'text',
    default: 'auto',
    description:
      'threads that serve connections beside the main thread, from 0 to 64; auto is two less than ' +
      'the CPUs, but at most 16, and at most one per 512 MB of memory-limit',
  },
  {
    name: 'query-workers',
    type: 'integer',
    min: 1,
    max: 64,
    default: 2,
    description: 'threads that run queries',
  },
  {
    opens: 'Buckets and notifications',
    name: 's3-endpoint',
    type: 'text',
    default: '',
    description:
      'URL of an S3-compatible store; a cluster keeps its objects there (by default in Amazon S3), ' +
      'and a single server keeps the buckets of its users there',
  },
  {
    name: 's3-access-key',
    type: 'text',
    default: '',
    secret: true,
    description: 'access key id for this store; defaults to the AWS SDK credential chain',
  },
  {
    name: 's3-secret-key',
    type: 'text',
    default: '',
    secret: true,
    description: 'secret access key for this store',
  },
  {
    name: 'account-buckets',
    type: 'text',
    default: '',
    description:
      'buckets of this store that accounts other than account-id may use, as ACCOUNT:BUCKET,…; a * at ' +
      'the end of a name is a wildcard',
  },
  {
    name: 'sns-endpoint',
    type: 'text',
    default: '',
    description:
      'where to publish notifications of scheduled queries: aws for Amazon SNS, ' +
      'or the URL of an SNS-compatible service; if unset, nothing is published to topics',
  },
  {
    name: 'sns-access-key',
    type: 'text',
    default: '',
    secret: true,
    description: 'access key id for SNS; Amazon SNS defaults to the AWS SDK credential chain',
  },
  {
    name: 'sns-secret-key',
    type: 'text',
    default: '',
    secret: true,
    description: 'secret access key for SNS',
  },
  {
    name: 'pause-schedules',
    type: 'switch',
    default: false,
    description:
      'start no scheduled query or alert when it is due, and send no notifications, as in a restore drill',
  },
  {
    name: 'notify-webhook',
    type: 'text',
    default: '',
    secret: true,
    description:
      'URL to which notifications of scheduled queries are posted; alerts know it as the destination webhook',
  },
  {
    name: 'notify-webhook-key',
    type: 'text',
    default: '',
    secret: true,
    description: 'key that signs webhook requests: whsec_ followed by 24 to 64 bytes in base64',
  },
  {
    name: 'alert-destinations',
    type: 'text',
    default: '',
    secret: true,
    description:
      'where alerts are sent, as NAME=TARGET separated by spaces; a target is the URL of a webhook, ' +
      'a URL after slack:, discord:, teams: or alertmanager:, or the ARN of an SNS topic',
  },
  {
    opens: 'Other engines',
    name: 'iceberg-snapshot-ttl',
    type: 'integer',
    min: 0,
    max: 3600,
    default: 300,
    description: 'seconds for which the Iceberg catalog reuses the snapshot of a table',
  },
  ...BACKUP_OPTIONS,
  {
    opens: 'Clusters',
    name: 'nats',
    type: 'text',
    default: '',
    description:
      'NATS servers as host:port,host:port; this process joins the cluster that uses them; ' +
      'prefix the first with tls:// to require TLS',
  },
  {
    name: 'nats-user',
    type: 'text',
    default: '',
    description: 'NATS user name, if the servers require authentication',
  },
  {
    name: 'nats-password',
    type: 'text',
    default: '',
    secret: true,
    description: 'NATS password, or the authentication token if nats-user is not set',
  },
  {
    name: 'nats-monitors',
    type: 'text',
    default: '',
    description:
      'monitoring endpoints of the NATS servers (http in their configuration) as host:port,host:port; ' +
      'defaults to port 8222 of the servers in nats',
  },
  {
    name: 'role',
    type: 'choice',
    choices: ['all', 'ingest', 'query', 'worker', 'gateway', 'member'],
    default: 'all',
    description:
      'in a cluster: all (or member) takes writes and runs queries; ingest and query each do one ' +
      'of the two; a worker only reads older rows for queries of members; a gateway forwards ' +
      'requests of clients to healthy members',
  },
  {
    name: 'zone',
    type: 'text',
    default: '',
    description: 'zone of this process, which is the name of a NATS server; optional for a gateway',
  },
  {
    name: 'member',
    type: 'text',
    default: '',
    description: 'name of this member, unique in its cluster; defaults to its host and port',
  },
  {
    name: 'member-url',
    type: 'text',
    default: '',
    description:
      'URL advertised to other members; defaults to the listen address, or with host 0.0.0.0 to ' +
      'the address from which this machine reaches NATS',
  },
  {
    name: 'shards',
    type: 'integer',
    min: 1,
    max: SHARDS_MAX,
    default: 6,
    description:
      'number of shards that a new cluster divides its hot rows into; tessera cluster add-shards ' +
      'raises it later',
  },
  {
    name: 'bucket',
    type: 'text',
    default: '',
    description: 'bucket for the objects of a cluster, in an S3-compatible store',
  },
  {
    name: 'deployment',
    type: 'text',
    default: '',
    description:
      "name under which a cluster keeps its streams and objects; by default that of its cell, or else 'cell'",
  },
  {
    opens: 'Cells',
    name: 'cells',
    type: 'integer',
    min: 1,
    max: 8,
    default: 1,
    description:
      'number of cells to run on this machine; more than 1 also starts a discovery server',
  },
  {
    name: 'cells-file',
    type: 'file',
    default: '',
    description:
      'file or s3://bucket/key that lists the cells with their addresses and accounts; reloaded when it changes',
  },
  {
    name: 'cell',
    type: 'text',
    default: '',
    description:
      'name of this server in cells-file; if unset, the server only directs clients to their cells',
  },
  ...TUNING_OPTIONS,
] as const satisfies readonly Option[];

/** All settings, each with the heading of its group. */
export function groupedOptions(): readonly { readonly group: string; readonly option: Option }[] {
  let group = '';
  return OPTIONS.map((option: Option) => {
    group = option.opens ?? group;
    return { group, option };
  });
}

export type OptionName = (typeof OPTIONS)[number]['name'];

export function environmentName(option: string): string {
  return `TESSERA_${option.toUpperCase().replaceAll('-', '_')}`;
}

/** The environment variable that names a file with the value of a secret setting. */
export function fileEnvironmentName(option: OptionName): string {
  return `${environmentName(option)}_FILE`;
}
