/** Makes one attempt to deliver a notification, within a time limit. */
import { NOTIFICATION_ATTEMPT_MS_MAX } from '../../base/limits/catalog.ts';
import type { Timers } from '../../host/timers.ts';
import type { Delivery, Notification, Receiver } from '../../substrate/notifications/api.ts';

/** Never throws, and times out even if the receiver ignores the signal. Aborting `end` ends it early. */
export async function attemptDelivery(
  notification: Notification,
  { receiver, timers }: { readonly receiver: Receiver; readonly timers: Pick<Timers, 'after'> },
  end: AbortController,
): Promise<Delivery> {
  const cancel = timers.after(NOTIFICATION_ATTEMPT_MS_MAX, () => end.abort());
  const ended = new Promise<Delivery>((resolve) => {
    const late: Delivery = { kind: 'failed', reason: 'no answer in time' };
    end.signal.addEventListener('abort', () => resolve(late));
  });
  try {
    return await Promise.race([ended, receiver.send(notification, end.signal)]);
  } catch (error) {
    // A connection error for a host with several addresses has an empty message.
    const { message, code } = error as NodeJS.ErrnoException;
    return { kind: 'failed', reason: message || String(code) };
  } finally {
    cancel();
  }
}
