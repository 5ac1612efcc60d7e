/**
 * Removes the oldest messages of a stream.
 *
 * One purge can remove any number of messages. But when a server older than 2.9.18 restarts, it
 * repeats the last purges for everything that the stream had at the time, and loses messages that
 * were not removed (nats-server, issue 4196). With such servers the messages are deleted one by
 * one.
 */
import { JetStreamApiError, type JetStreamManager } from '@nats-io/jetstream';
import type { NatsConnection } from './connect.ts';
import { retryJetStream } from './retry-jetstream.ts';
import { isOlder } from './version.ts';

const SAFE_PURGE_VERSION = [2, 9, 18] as const;
const MESSAGE_GONE = 10057;

export interface OldMessages {
  readonly stream: string;
  /** The oldest message that may still exist. */
  readonly first: number;
  /** The oldest message to keep. */
  readonly kept: number;
}

/** `connection` and `manager` use the same servers, which all have the same version. */
export async function removeOldest(
  connection: NatsConnection,
  manager: JetStreamManager,
  { stream, first, kept }: OldMessages,
): Promise<void> {
  if (isPurgeSafe(connection.info?.version ?? '')) {
    await retryJetStream(`purge ${stream}`, () => manager.streams.purge(stream, { seq: kept }));
    return;
  }
  // The order matters, because readers expect the remaining messages to have no gaps.
  for (let message = first; message < kept; message++) {
    await retryJetStream(`delete from ${stream}`, async () => {
      try {
        await manager.streams.deleteMessage(stream, message, false);
      } catch (error) {
        const isGone = error instanceof JetStreamApiError && error.code === MESSAGE_GONE;
        if (!isGone) throw error;
      }
    });
  }
}

export function isPurgeSafe(version: string): boolean {
  return !isOlder(version, SAFE_PURGE_VERSION);
}
