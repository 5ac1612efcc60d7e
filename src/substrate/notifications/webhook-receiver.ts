/**
 * Posts notifications to the operator's URL, following the Standard Webhooks specification:
 *
 *   POST <url>
 *   webhook-id: 5b1f…                     the same in each attempt
 *   webhook-timestamp: 1767225600         seconds
 *   webhook-signature: v1,<HMAC-SHA256 of "id.timestamp.body" in base64>
 *   tessera-notification-type, tessera-query-arn, tessera-topic-arn: the attributes
 *
 * Names and topics come from clients, so those headers are URI-encoded. Redirects are not followed:
 * the operator chose the URL, and a response must not change it. HTTPS uses the system's trust
 * store.
 */
import { createHmac } from 'node:crypto';
import type { Clock } from '../../host/clock.ts';
import { Outgoing } from '../../host/network/outgoing.ts';
import type { Delivery, Notification, Receiver } from './receiver.ts';

export interface WebhookOptions {
  /** May contain a user name and password, which are sent as basic authentication. */
  readonly url: string;
  /** The signing key. Without it, requests are not signed. */
  readonly key: Uint8Array | undefined;
  readonly clock: Clock;
}

/**
 * Retryable client errors: Not Found, which a reverse proxy returns while the receiver restarts,
 * Request Timeout, Too Early and Too Many Requests.
 */
const TRANSIENT_STATUSES = [404, 408, 425, 429];

export class WebhookReceiver implements Receiver {
  readonly name = 'webhook';
  readonly #options: WebhookOptions;
  readonly #outgoing = new Outgoing();

  constructor(options: WebhookOptions) {
    this.#options = options;
  }

  wants(): boolean {
    return true;
  }

  async send(notification: Notification, signal: AbortSignal): Promise<Delivery> {
    const status = await this.#post(notification, signal);
    if (status >= 200 && status < 300) return { kind: 'taken' };
    const isTransient = status >= 500 || TRANSIENT_STATUSES.includes(status);
    return { kind: isTransient ? 'failed' : 'refused', reason: `the webhook answers ${status}` };
  }

  /** Resolves with the HTTP status. The response body is never read. */
  #post(notification: Notification, signal: AbortSignal): Promise<number> {
    const headers = this.#headers(notification);
    return new Promise((resolve, reject) => {
      const options = { method: 'POST', headers, signal };
      const sent = this.#outgoing.request(this.#options.url, 'single', options);
      sent.on('error', reject);
      sent.on('response', (response) => {
        resolve(response.statusCode ?? 0);
        response.on('error', () => {});
        response.destroy();
      });
      sent.end(notification.body);
    });
  }

  #headers({ id, body, type, queryArn, topicArn }: Notification): Record<string, string> {
    const { key, clock } = this.#options;
    const timestamp = String(Math.floor(clock.nowMs() / 1000));
    const signed = `${id}.${timestamp}.${body}`;
    const signature = key && createHmac('sha256', key).update(signed).digest('base64');
    return {
      'content-type': 'application/json',
      'content-length': String(Buffer.byteLength(body)),
      'webhook-id': id,
      'webhook-timestamp': timestamp,
      ...(signature && { 'webhook-signature': `v1,${signature}` }),
      'tessera-notification-type': type,
      'tessera-query-arn': encodeURI(queryArn),
      'tessera-topic-arn': encodeURI(topicArn),
    };
  }
}
