/**
 * Posts the messages for another thread in batches. Waking a thread costs both sides more than a
 * small message does, and the receiver's code stays in the CPU's caches for a whole batch.
 */
import type { MessagePort, Worker } from 'node:worker_threads';
import { post } from './thread-messages.ts';

/** Calls back when the current batch should be posted. */
type Schedule = (flush: () => void) => void;

/** Collects the messages of all I/O callbacks in this turn of the event loop. */
export const AFTER_TURN: Schedule = (flush) => void setImmediate(flush);

/** Collects the messages of the current callback, and of the promises that it settles. */
export const AFTER_CALLBACK: Schedule = (flush) => queueMicrotask(() => process.nextTick(flush));

/**
 * Returns a function that sends a message, and moves the listed memory with it. The receiver gets
 * arrays of messages, in order. A message is copied only when its batch is posted, so it must not
 * be changed after it is sent.
 */
export function batchingSender<Message>(
  to: MessagePort | Worker,
  schedule: Schedule,
): (message: Message, memory?: readonly ArrayBufferView[]) => void {
  let messages: Message[] = [];
  let moved: ArrayBufferView[] = [];
  const flush = (): void => {
    const [batch, memory] = [messages, moved];
    messages = [];
    moved = [];
    post(to, batch, memory);
  };
  return (message, memory) => {
    if (messages.push(message) === 1) schedule(flush);
    if (memory !== undefined) moved.push(...memory);
  };
}
