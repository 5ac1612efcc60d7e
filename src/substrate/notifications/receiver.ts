/**
 * A destination for notifications of scheduled queries and alerts: an SNS topic (sns-receiver.ts)
 * or a webhook (webhook-receiver.ts).
 *
 * Each send() is a single attempt. The caller is responsible for retries.
 */

export interface Notification {
  /** Unique per notification and stable across retries, so that receivers can deduplicate. */
  readonly id: string;
  /** As supplied by the client. It may be any string, such as `none`. */
  readonly topicArn: string;
  readonly queryArn: string;
  readonly type: string;
  /** JSON. */
  readonly body: string;
}

export type Delivery =
  | { readonly kind: 'taken' }
  /** A permanent failure: retrying would not help. */
  | { readonly kind: 'refused'; readonly reason: string }
  | { readonly kind: 'failed'; readonly reason: string };

export interface Receiver {
  /** Used in log lines and metric labels. */
  readonly name: 'sns' | 'webhook';
  /** Whether this receiver handles the notification. */
  wants(notification: Notification): boolean;
  /** Rejects if there is no response or the signal is aborted, which is treated like `failed`. */
  send(notification: Notification, signal: AbortSignal): Promise<Delivery>;
}
