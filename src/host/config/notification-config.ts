/**
 * Destinations for notifications of scheduled queries and alerts. Error messages never include a
 * URL, which may be a secret.
 */
import { ConfigError } from './config-error.ts';
import type { OptionName } from './options.ts';

export interface NotificationConfig {
  readonly sns:
    | {
        /** Undefined for Amazon SNS. */
        readonly endpoint: string | undefined;
        /** Undefined to use the AWS SDK credential chain, which is only allowed for Amazon SNS. */
        readonly credentials:
          | { readonly accessKeyId: string; readonly secretAccessKey: string }
          | undefined;
      }
    | undefined;
  readonly webhook: { readonly url: string; readonly key: Uint8Array | undefined } | undefined;
  readonly destinations: readonly AlertDestination[];
}

const FORMATS = ['webhook', 'slack', 'discord', 'teams', 'alertmanager'] as const;

/** A place to which alerts are sent. Users choose it by its name, and never see its address. */
export interface AlertDestination {
  readonly name: string;
  /** The only account that may use it; undefined if all may. */
  readonly accountId: string | undefined;
  readonly format: (typeof FORMATS)[number] | 'sns';
  /** A URL, or the ARN of a topic. */
  readonly address: string;
  /** The key that signs the requests of a plain webhook. */
  readonly key?: Uint8Array | undefined;
}

/** `[ACCOUNT/]NAME=[FORMAT:]ADDRESS`. The name becomes part of a column's name in the history. */
const DESTINATION = new RegExp(
  `^(?:(\\d{12})/)?([a-z][a-z0-9_]{0,31})=(?:(${FORMATS.join('|')}):)?(.+)$`,
);
/** White space, or a comma that another destination follows. */
const SEPARATOR = /,?\s+|,(?=[\w/-]+=(?:[a-z]+:)?(?:https?:\/\/|arn:))/;
const ALERTMANAGER_PATH = '/api/v2/alerts';

const KEY_BYTES_MIN = 24;
const KEY_BYTES_MAX = 64;

export function notificationConfig(value: (name: OptionName) => string): NotificationConfig {
  const sns = snsConfig(value);
  const [url, keyText] = [value('notify-webhook'), value('notify-webhook-key')];
  if (keyText !== '' && url === '' && value('alert-destinations') === '')
    throw new ConfigError('notify-webhook-key is given without notify-webhook');
  const key = keyText === '' ? undefined : webhookKey(keyText);
  const webhook = url === '' ? undefined : { url: webhookUrl(url), key };
  const entries = value('alert-destinations')
    .split(SEPARATOR)
    .filter((entry) => entry !== '');
  const destinations = entries.map((entry, at) => ({ ...destinationOf(entry, at + 1), key }));
  if (webhook && !destinations.some(({ name }) => name === 'webhook'))
    destinations.push({
      name: 'webhook',
      accountId: undefined,
      format: 'webhook',
      address: url,
      key,
    });
  for (const destination of destinations) {
    const { name, accountId, format } = destination;
    if (format === 'sns' && sns === undefined)
      throw new ConfigError(
        `the alert destination ${name} is an SNS topic; that needs sns-endpoint`,
      );
    const isOverlapping = (other: AlertDestination) =>
      other.name === name && (other.accountId ?? accountId) === (accountId ?? other.accountId);
    if (destinations.filter(isOverlapping).length > 1)
      throw new ConfigError(`alert-destinations has the name ${name} twice`);
  }
  return { sns, webhook, destinations };
}

/** Returns the destinations that an account may use. */
export function destinationsFor<T extends Pick<AlertDestination, 'accountId'>>(
  all: readonly T[],
  accountId: string,
): readonly T[] {
  return all.filter((destination) => (destination.accountId ?? accountId) === accountId);
}

function destinationOf(entry: string, position: number): AlertDestination {
  const [, accountId, name, written, address = ''] = DESTINATION.exec(entry) ?? [];
  if (name === undefined) {
    throw new ConfigError(
      `entry ${position} of alert-destinations is not NAME=TARGET, such as ops=https://example.com/hook; ` +
        'a name has up to 32 lower-case letters, digits and underscores',
    );
  }
  if (written === undefined && /^arn:[^:]+:sns:/.test(address))
    return { name, accountId, format: 'sns', address };
  if (!isHttpUrl(address)) {
    throw new ConfigError(
      `the alert destination ${name} is neither the ARN of an SNS topic nor a URL that begins with ` +
        `http:// or https://, perhaps after one of ${FORMATS.slice(1).join(':, ')}:`,
    );
  }
  const format = FORMATS.find((each) => each === written) ?? 'webhook';
  const url = new URL(address);
  if (format === 'alertmanager' && !url.pathname.endsWith(ALERTMANAGER_PATH))
    url.pathname = url.pathname.replace(/\/*$/, ALERTMANAGER_PATH);
  return { name, accountId, format, address: url.href };
}

function snsConfig(value: (name: OptionName) => string): NotificationConfig['sns'] {
  const endpoint = value('sns-endpoint');
  const [accessKeyId, secretAccessKey] = [value('sns-access-key'), value('sns-secret-key')];
  if ((accessKeyId === '') !== (secretAccessKey === '')) {
    throw new ConfigError('one of sns-access-key and sns-secret-key is given; give both or none');
  }
  const credentials = accessKeyId === '' ? undefined : { accessKeyId, secretAccessKey };
  if (endpoint === '') {
    if (credentials === undefined) return undefined;
    throw new ConfigError('sns-access-key is given without sns-endpoint');
  }
  if (endpoint === 'aws') return { endpoint: undefined, credentials };
  if (!isHttpUrl(endpoint)) {
    throw new ConfigError(
      `sns-endpoint is '${endpoint}'; expected aws, or an address that begins with http:// or ` +
        'https://',
    );
  }
  // Without explicit credentials, the SDK would request them from AWS.
  if (credentials === undefined) {
    throw new ConfigError(
      `sns-endpoint is '${endpoint}'; that needs sns-access-key and sns-secret-key`,
    );
  }
  return { endpoint, credentials };
}

function webhookUrl(url: string): string {
  if (!isHttpUrl(url)) {
    throw new ConfigError(
      'notify-webhook is not a URL that begins with http:// or https://, such as ' +
        'https://example.com/hook',
    );
  }
  return url;
}

function webhookKey(text: string): Uint8Array {
  const [, base64 = ''] = /^(?:whsec_)?([\w+/-]+={0,2})$/.exec(text) ?? [];
  const key = Buffer.from(base64, 'base64');
  if (key.length < KEY_BYTES_MIN || key.length > KEY_BYTES_MAX) {
    throw new ConfigError(
      `notify-webhook-key is not whsec_ and ${KEY_BYTES_MIN} to ${KEY_BYTES_MAX} bytes in base64; ` +
        'openssl rand -base64 32 generates suitable bytes',
    );
  }
  return key;
}

function isHttpUrl(text: string): boolean {
  return URL.canParse(text) && /^https?:$/.test(new URL(text).protocol);
}
