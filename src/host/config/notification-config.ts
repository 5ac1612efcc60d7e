/**
 * Destinations for notifications of scheduled queries. Error messages never include the webhook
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
}

const KEY_BYTES_MIN = 24;
const KEY_BYTES_MAX = 64;

export function notificationConfig(value: (name: OptionName) => string): NotificationConfig {
  return { sns: snsConfig(value), webhook: webhookConfig(value) };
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

function webhookConfig(value: (name: OptionName) => string): NotificationConfig['webhook'] {
  const [url, key] = [value('notify-webhook'), value('notify-webhook-key')];
  if (url === '') {
    if (key === '') return undefined;
    throw new ConfigError('notify-webhook-key is given without notify-webhook');
  }
  if (!isHttpUrl(url)) {
    throw new ConfigError(
      'notify-webhook is not a URL that begins with http:// or https://, such as ' +
        'https://example.com/hook',
    );
  }
  return { url, key: key === '' ? undefined : webhookKey(key) };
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
