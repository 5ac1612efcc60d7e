/**
 * Publishes notifications to the topics named by scheduled queries, on Amazon SNS or a compatible
 * service. Each request goes to the topic's region.
 *
 * The SDK's retries are disabled, because the sender has its own retry queue.
 */
import { PublishCommand, SNSClient, SNSServiceException } from '@aws-sdk/client-sns';
import { LRUCache } from 'lru-cache';
import { SNS_REGIONS_MAX } from '../../base/limits/catalog.ts';
import type { Delivery, Notification, Receiver } from './receiver.ts';

export interface SnsOptions {
  /** Undefined for Amazon's own endpoints. */
  readonly endpoint: string | undefined;
  /** Undefined to find credentials as the AWS SDKs do, in the environment, a profile or a role. */
  readonly credentials:
    | { readonly accessKeyId: string; readonly secretAccessKey: string }
    | undefined;
}

/** The region becomes part of a host name, so it is checked strictly. */
const TOPIC =
  /^arn:aws[a-z-]*:sns:([a-z]{2,4}(?:-[a-z]{1,12}){1,3}-\d{1,2}):\d{12}:[\w-]+(\.fifo)?$/;
/** Maximum length of an SNS message group ID. */
const GROUP_CHARS_MAX = 128;

// This disables the SDK's warning about versions of Node, which is meant for developers, not
// operators.
process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';

export class SnsReceiver implements Receiver {
  readonly name = 'sns';
  readonly #options: SnsOptions;
  readonly #clients = new LRUCache<string, SNSClient>({
    max: SNS_REGIONS_MAX,
    dispose: (client) => client.destroy(),
  });

  constructor(options: SnsOptions) {
    this.#options = options;
  }

  /** The API requires a topic, so users who want none pass a non-ARN string such as `none`. */
  wants({ topicArn }: Notification): boolean {
    return topicArn.startsWith('arn:');
  }

  async send(notification: Notification, signal: AbortSignal): Promise<Delivery> {
    const { id, topicArn, queryArn, type, body } = notification;
    const [, region, fifo] = TOPIC.exec(topicArn) ?? [];
    if (region === undefined) {
      return { kind: 'refused', reason: `${JSON.stringify(topicArn)} is no topic of SNS` };
    }
    // A FIFO topic preserves order within a group and deduplicates by ID.
    const inOrder = {
      MessageGroupId: queryArn.slice(-GROUP_CHARS_MAX),
      MessageDeduplicationId: id,
    };
    const attribute = (text: string) => ({ DataType: 'String', StringValue: text });
    const command = new PublishCommand({
      TopicArn: topicArn,
      Message: body,
      ...(fifo !== undefined && inOrder),
      MessageAttributes: { queryArn: attribute(queryArn), notificationType: attribute(type) },
    });
    try {
      const { MessageId } = await this.#clientOf(region).send(command, { abortSignal: signal });
      if (MessageId !== undefined) return { kind: 'taken' };
      return { kind: 'failed', reason: 'the response has no message id, so it is not from SNS' };
    } catch (error) {
      if (!(error instanceof SNSServiceException)) throw error;
      const reason = `SNS answers ${error.name}: ${error.message}`;
      return { kind: isTransient(error) ? 'failed' : 'refused', reason };
    }
  }

  #clientOf(region: string): SNSClient {
    const cached = this.#clients.get(region);
    if (cached !== undefined) return cached;
    const { endpoint, credentials } = this.#options;
    const client = new SNSClient({
      region,
      ...(endpoint !== undefined && { endpoint }),
      ...(credentials && { credentials }),
      maxAttempts: 1,
    });
    this.#clients.set(region, client);
    return client;
  }
}

/** Temporary credentials may be renewed in time for the next attempt. */
const TRANSIENT_ERRORS = ['ExpiredToken', 'ExpiredTokenException', 'RequestExpired'];

function isTransient(error: SNSServiceException): boolean {
  const { httpStatusCode: status = 0 } = error.$metadata;
  // The SDK names every 404 `NotFound`, but only a response of SNS has that code in its body.
  const isFromProxy = status === 404 && Reflect.get(error, 'Code') === undefined;
  return (
    isFromProxy ||
    status >= 500 ||
    status === 429 ||
    /Throttl/.test(error.name) ||
    TRANSIENT_ERRORS.includes(error.name)
  );
}
