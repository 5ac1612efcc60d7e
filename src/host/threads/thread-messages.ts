/**
 * Posts messages to other threads. Buffers allocated for a single message are transferred, and
 * everything else is copied:
 *
 *     const bytes = movable(new Uint8Array(size))      declares that nothing else uses the buffer
 *     post(port, { kind: 'page', bytes }, [bytes])     transfers it, and detaches it in this thread
 *
 * Constants and reused buffers are never marked movable, so they are not transferred even if a
 * message lists them. Shared memory is neither copied nor transferred.
 */
import { Socket } from 'node:net';
import * as threads from 'node:worker_threads';

const made = new WeakSet<ArrayBufferLike>();

/** Node 20 lacks this function and copies pooled buffers itself. Later versions throw instead. */
const { isMarkedAsUntransferable: isPooled = () => false } = threads as {
  readonly isMarkedAsUntransferable?: (memory: ArrayBuffer) => boolean;
};

/** Declares that nothing but one message will use the memory of these bytes. */
export function movable<Bytes extends ArrayBufferView>(bytes: Bytes): Bytes {
  made.add(bytes.buffer);
  return bytes;
}

/**
 * Posts the message. `memory` lists the large parts of it, so that it need not be searched for them.
 */
export function post<Message>(
  to: threads.MessagePort | threads.Worker,
  message: Message,
  memory: readonly ArrayBufferView[] = [],
): void {
  if (memory.length === 0) {
    to.postMessage(message, []);
    return;
  }
  const moved = memory.flatMap(({ buffer }) => (moves(buffer) ? buffer : []));
  to.postMessage(message, [...new Set(moved)]);
}

/** A buffer that was already transferred is empty, and an empty one is not worth transferring. */
function moves(buffer: ArrayBufferLike): buffer is ArrayBuffer {
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength === 0) return false;
  return made.has(buffer) && !isPooled(buffer);
}

/** Joins bytes in new memory of exactly their size, which a message can take with it. */
export function movableCopy(parts: readonly Uint8Array[]): Uint8Array {
  const copy = Buffer.allocUnsafeSlow(parts.reduce((bytes, { length }) => bytes + length, 0));
  let at = 0;
  for (const part of parts) {
    copy.set(part, at);
    at += part.length;
  }
  return movable(copy);
}

/** Posts a message together with its socket, which this thread can no longer use afterwards. */
export function postSocket<Message extends { readonly socket: Socket }>(
  to: threads.MessagePort | threads.Worker,
  message: Message,
): void {
  to.postMessage(message, [message.socket as never]);
}

/** Whether this version of Node.js can move sockets to other threads. */
export function canPostSockets(): boolean {
  const { port1 } = new threads.MessageChannel();
  try {
    postSocket(port1, { socket: new Socket() });
    return true;
  } catch (error) {
    // Only a version that moves sockets objects that this one is not connected.
    return (error as NodeJS.ErrnoException).code === 'ERR_WORKER_HANDLE_NOT_TRANSFERABLE';
  } finally {
    port1.close();
  }
}
