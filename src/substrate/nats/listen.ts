/**
 * Subscribes to a subject until the returned function is called. The callback runs on a later turn
 * of the event loop, because an exception inside the client's read loop would silently stop that
 * loop.
 */
import type { Msg, NatsConnection } from '@nats-io/transport-node';

export interface ListenOptions {
  readonly subject: string;
  /** Queue group: each message goes to only one of its subscribers. */
  readonly queue?: string;
}

export function listen(
  connection: NatsConnection,
  { subject, ...options }: ListenOptions,
  onMessage: (message: Msg) => void,
): () => void {
  let listening = true;
  const subscription = connection.subscribe(subject, {
    ...options,
    callback: (error, message) => {
      setImmediate(() => {
        // The servers deny access to this subject, which only an operator can fix.
        if (error) throw error;
        if (listening) onMessage(message);
      });
    },
  });
  return () => {
    listening = false;
    subscription.unsubscribe();
  };
}

/** Returns the message's 1-based sequence number in its stream. */
export function streamSequenceOf({ headers }: Msg): number {
  return Number(headers?.get('Nats-Sequence'));
}
