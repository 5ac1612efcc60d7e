/**
 * Hashes the body of a signed request in libuv's thread pool. On a processor without SHA
 * instructions, the hash is more than a quarter of the main thread's work for WriteRecords.
 */
import { subtle } from 'node:crypto';

/** A smaller body is hashed in less time than it takes to hand over. */
const BYTES_MIN = 32 * 1024;
/** The thread gets a copy, which the memory budget of requests does not count. */
const BYTES_MAX = 512 * 1024;
/** The pool also syncs the WAL, which must not wait behind a long queue. */
const PENDING_MAX = 8;

let pending = 0;

/** Returns undefined if the caller should hash the body itself. */
export function hashInBackground(body: Uint8Array): Promise<string> | undefined {
  if (body.length < BYTES_MIN || body.length > BYTES_MAX || pending === PENDING_MAX)
    return undefined;
  pending++;
  return subtle
    .digest('SHA-256', body as Uint8Array<ArrayBuffer>)
    .then((digest) => Buffer.from(digest).toString('hex'))
    .finally(() => pending--);
}
