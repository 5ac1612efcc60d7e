/**
 * HMAC-SHA256 (RFC 2104) with a key that signs many short messages.
 *
 *     mac = sha256(key ^ 0x5c… ‖ sha256(key ^ 0x36… ‖ message))
 *
 * Both hashes are those of node:crypto. Its own Hmac takes three times as long for such a message,
 * because it creates a stream object and an OpenSSL context each time.
 */
import { hash } from 'node:crypto';
import { assert } from '../../base/assert.ts';

const BLOCK_BYTES = 64;
const DIGEST_BYTES = 32;
const INNER_PAD = 0x36;
const OUTER_PAD = 0x5c;

export class HmacKey {
  /** The padded key, followed by the last message. The next one usually has the same length. */
  #inner: Buffer;
  /** The padded key, followed by the inner digest. */
  readonly #outer: Buffer;

  constructor(key: Uint8Array) {
    assert(key.length <= BLOCK_BYTES, 'a key fits in a block');
    this.#inner = padded(key, INNER_PAD, BLOCK_BYTES);
    this.#outer = padded(key, OUTER_PAD, BLOCK_BYTES + DIGEST_BYTES);
  }

  /** Returns the authentication code of the message's UTF-8, in hexadecimal digits. */
  sign(message: string): string {
    const bytes = BLOCK_BYTES + Buffer.byteLength(message);
    if (this.#inner.length !== bytes) {
      const resized = Buffer.alloc(bytes);
      this.#inner.copy(resized, 0, 0, BLOCK_BYTES);
      this.#inner = resized;
    }
    this.#inner.write(message, BLOCK_BYTES);
    // A string is cheaper to allocate than a buffer.
    const digest = hash('sha256', this.#inner, 'binary');
    for (let at = 0; at < DIGEST_BYTES; at++) this.#outer[BLOCK_BYTES + at] = digest.charCodeAt(at);
    return hash('sha256', this.#outer);
  }
}

function padded(key: Uint8Array, pad: number, bytes: number): Buffer {
  const buffer = Buffer.alloc(bytes);
  for (let at = 0; at < BLOCK_BYTES; at++) buffer[at] = (key[at] ?? 0) ^ pad;
  return buffer;
}
