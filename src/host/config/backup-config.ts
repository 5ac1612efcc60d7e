/** The settings of a backup: its target, its passphrase, and how long restore points are kept. */
import { resolve } from 'node:path';
import { ConfigError } from './config-error.ts';
import type { OptionName } from './options.ts';

export type BackupLocation = {
  /** Undefined for a backup that is not encrypted. */
  readonly passphrase: string | undefined;
} & (
  | { readonly kind: 'folder'; readonly directory: string }
  | {
      readonly kind: 's3';
      readonly bucket: string;
      readonly prefix: string;
      readonly access: {
        /** Undefined for Amazon S3. */
        readonly endpoint: string | undefined;
        readonly region: string;
        /** Undefined to use the AWS SDK credential chain. */
        readonly credentials:
          | { readonly accessKeyId: string; readonly secretAccessKey: string }
          | undefined;
      };
    }
);

export interface BackupConfig {
  /** The location as the user wrote it. */
  readonly target: string;
  readonly location: BackupLocation;
  /** How long restore points are kept. */
  readonly retentionMs: number;
  /** How long a stopping server waits for its last writes to be archived. */
  readonly stopTimeoutMs: number;
  readonly restoresIfEmpty: boolean;
}

/** Minimum length of a passphrase. Shorter ones can be guessed. */
const KEY_CHARACTERS_MIN = 16;
const PREFIX = /^[A-Za-z0-9_=-][A-Za-z0-9._=-]*(\/[A-Za-z0-9_=-][A-Za-z0-9._=-]*)*$/;

/** Returns undefined if no backup is configured. Throws ConfigError. */
export function backupConfig(
  value: (name: OptionName) => string,
  parsed: Pick<BackupConfig, 'stopTimeoutMs' | 'restoresIfEmpty'>,
): BackupConfig | undefined {
  const target = value('backup');
  if (target === '') {
    if (parsed.restoresIfEmpty) throw new ConfigError('restore-if-empty is given without backup');
    return undefined;
  }
  const location = backupLocation(target, value);
  return { ...parsed, target, location, retentionMs: retentionMs(value('backup-keep')) };
}

/** Returns undefined for an empty setting. Throws ConfigError. */
export function passphraseOf(name: string, text: string): string | undefined {
  if (text === '' || text.length >= KEY_CHARACTERS_MIN) return text || undefined;
  throw new ConfigError(`${name} has fewer than ${KEY_CHARACTERS_MIN} characters`);
}

const HOUR_MS = 3_600_000;

function retentionMs(text: string): number {
  const [, count = '', unit] = /^([1-9]\d{0,5})([hd])$/.exec(text) ?? [];
  if (unit !== undefined) return Number(count) * HOUR_MS * (unit === 'd' ? 24 : 1);
  throw new ConfigError(`backup-keep is '${text}'; expected hours or days, such as 12h or 30d`);
}

/** Parses a backup target: a directory, or `s3://bucket/prefix`. Throws ConfigError. */
export function backupLocation(
  target: string,
  value: (name: OptionName) => string,
): BackupLocation {
  const passphrase = passphraseOf('backup-key', value('backup-key'));
  if (!/^[a-z][a-z0-9]+:\/\//i.test(target)) {
    return { kind: 'folder', directory: resolve(target), passphrase };
  }
  const [, bucket, prefix = ''] = /^s3:\/\/([^/]+)\/(.*?)\/*$/.exec(target) ?? [];
  if (bucket === undefined || !PREFIX.test(prefix)) {
    throw new ConfigError(
      `the backup '${target}' is not a valid target; expected a directory, or s3://bucket/prefix with a prefix ` +
        'of letters, digits and . _ = - /',
    );
  }
  const accessKeyId = value('backup-access-key');
  const secretAccessKey = value('backup-secret-key');
  if ((accessKeyId === '') !== (secretAccessKey === '')) {
    throw new ConfigError(
      'one of backup-access-key and backup-secret-key is given; give both or none',
    );
  }
  const credentials = accessKeyId === '' ? undefined : { accessKeyId, secretAccessKey };
  const endpoint = value('backup-endpoint') || undefined;
  const access = { endpoint, region: value('region'), credentials };
  return { kind: 's3', bucket, prefix, access, passphrase };
}

/** Rejects a backup directory that would be lost with the data directory. Throws ConfigError. */
export function checkLocation(location: BackupLocation, dataDir: string): void {
  if (location.kind !== 'folder') return;
  const [backup, data] = [`${location.directory}/`, `${resolve(dataDir)}/`];
  if (!backup.startsWith(data) && !data.startsWith(backup)) return;
  throw new ConfigError(
    `the backup ${location.directory} and the data directory ${resolve(dataDir)} overlap; ` +
      'choose a separate directory, preferably on another disk',
  );
}
