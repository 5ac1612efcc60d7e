/** Public API of this directory: the notification receiver interface and its implementations. */
import type { Receiver } from './receiver.ts';
import type { SnsOptions } from './sns-receiver.ts';

export type { Delivery, Notification, Receiver } from './receiver.ts';
export { WebhookReceiver } from './webhook-receiver.ts';

/** Loads the SNS SDK lazily, like ../objects/open-s3-objects.ts. */
export async function openSns(options: SnsOptions): Promise<Receiver> {
  const { SnsReceiver } = await import('./sns-receiver.ts');
  return new SnsReceiver(options);
}
