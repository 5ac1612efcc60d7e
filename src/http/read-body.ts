/**
 * Reads a whole request body, up to a limit, and decodes `Content-Encoding: gzip`.
 *
 * The signature covers the bytes as sent, so both raw and decoded bytes are returned. They may be
 * in a pooled buffer, and must not be read after release.
 */

import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { ServiceError } from '../base/errors.ts';
import { REQUEST_BODY_BYTES_MAX, REQUEST_DISCARD_BYTES_MAX } from '../base/limits/requests.ts';
import { freeBytes } from '../host/memory/garbage-collection.ts';
import type { BodyBuffers } from './body-buffers.ts';
import type { HttpRequest } from './messages.ts';

export interface RequestBody {
  /** The bytes as sent, which the signature covers. */
  readonly raw: Uint8Array;
  /** The decoded bytes, which the operation reads. */
  readonly content: Uint8Array;
  /**
   * Releases the memory. Call once, after the response. `isFreed` frees it immediately rather than
   * through garbage collection, so no socket may still be sending the bytes.
   */
  release(options?: { readonly isFreed: boolean }): void;
}

const gunzipAsync = promisify(gunzip);
const NOTHING = Buffer.alloc(0);

export interface BodyRules {
  readonly bytesMax?: number | undefined;
  /** A Content-Encoding that is left to the caller, in any letter case. */
  readonly ownEncoding?: string | undefined;
}

const NO_RULES: BodyRules = {};

/**
 * Resolves when the whole body has arrived. Throws RequestEntityTooLargeException,
 * MalformedHttpRequestException or RequestAbortedException.
 */
export function readBody(
  request: HttpRequest,
  buffers: BodyBuffers,
  { bytesMax = REQUEST_BODY_BYTES_MAX, ownEncoding }: BodyRules = NO_RULES,
): Promise<RequestBody> {
  const reading = readRawBody(request, buffers, bytesMax);
  const encoding = encodingOf(request);
  return encoding === undefined || encoding === ownEncoding?.toLowerCase()
    ? reading
    : decoded(reading, encoding, bytesMax);
}

/**
 * Reads the body without decoding it. Signed requests are read this way, so that nothing is
 * decompressed before the signature has been verified.
 */
export function readRawBody(
  request: HttpRequest,
  buffers: BodyBuffers,
  bytesMax = REQUEST_BODY_BYTES_MAX,
): Promise<RequestBody> {
  return new BodyReader(request, buffers, bytesMax).read();
}

/** The size of the body according to the headers. It is infinite for a chunked body. */
export function declaredBytes({ headers }: HttpRequest): number {
  if (headers['transfer-encoding'] !== undefined) return Number.POSITIVE_INFINITY;
  return Number(headers['content-length'] ?? 0);
}

/** The Content-Encoding in lower case, or undefined if the body is not encoded. */
export function encodingOf({ headers }: HttpRequest): string | undefined {
  const encoding = headers['content-encoding']?.toLowerCase();
  return encoding === 'identity' ? undefined : encoding;
}

/** Throws RequestEntityTooLargeException or MalformedHttpRequestException. */
export async function decode(
  raw: Uint8Array,
  encoding: string,
  bytesMax = REQUEST_BODY_BYTES_MAX,
): Promise<Uint8Array> {
  if (encoding === 'gzip' || encoding === 'x-gzip') return await decompress(raw, bytesMax);
  throw new ServiceError(
    'MalformedHttpRequestException',
    `Content-Encoding '${encoding.slice(0, 40)}' is not supported; send the body plain or as gzip.`,
  );
}

async function decoded(
  reading: Promise<RequestBody>,
  encoding: string,
  bytesMax: number,
): Promise<RequestBody> {
  const body = await reading;
  const { raw } = body;
  const release: RequestBody['release'] = (options) => body.release(options);
  try {
    return { raw, content: await decode(raw, encoding, bytesMax), release };
  } catch (error) {
    release();
    throw error;
  }
}

/** Drains an unneeded body, up to a limit, so that the client can read the response. */
export async function discardBody(request: HttpRequest): Promise<void> {
  const declared = Number(request.headers['content-length'] ?? 0);
  if (declared > REQUEST_DISCARD_BYTES_MAX || request.destroyed || request.readableEnded) return;
  let length = 0;
  await new Promise((resolve) => {
    request.on('data', (chunk: Buffer) => {
      length += chunk.length;
      freeBytes(chunk);
      if (length > REQUEST_DISCARD_BYTES_MAX) request.destroy();
    });
    // An aborted request needs no handling: it has already been rejected.
    request.on('end', resolve).on('error', resolve).on('close', resolve);
  });
}

/**
 * Collects a body. An oversized body is drained and discarded, up to a limit, because a client that
 * is cut off while sending sees a broken connection instead of the response.
 *
 * Uses event listeners, because an async iterator would double the cost of reading.
 */
class BodyReader implements RequestBody {
  readonly #request: HttpRequest;
  readonly #buffers: BodyBuffers;
  readonly #bytesMax: number;
  /** The length that the client declares; 0 when it does not. */
  readonly #declared: number;
  raw: Uint8Array = NOTHING;
  #first: Buffer | undefined;
  /** Holds the body if it arrived in more than one chunk. */
  #pooled: Buffer | undefined;
  #length = 0;

  constructor(request: HttpRequest, buffers: BodyBuffers, bytesMax: number) {
    this.#request = request;
    this.#buffers = buffers;
    this.#bytesMax = bytesMax;
    this.#declared = Number(request.headers['content-length'] ?? 0);
  }

  get content(): Uint8Array {
    return this.raw;
  }

  /** Resolves with this reader, which then has the whole body. */
  read(): Promise<RequestBody> {
    if (this.#declared > this.#discardedMax) return Promise.reject(tooLarge(this.#bytesMax));
    // The client may have disconnected while the request was queued. No event would follow.
    if (this.#request.destroyed) return Promise.reject(aborted());
    return new Promise((resolve, reject) => {
      this.#request.on('data', (chunk: Buffer) => this.#add(chunk));
      this.#request.on('end', () => {
        this.raw = this.#pooled?.subarray(0, this.#length) ?? this.#first ?? NOTHING;
        if (this.#length <= this.#bytesMax) resolve(this);
        else reject(tooLarge(this.#bytesMax));
      });
      this.#request.on('error', (error) => {
        this.release();
        reject(error instanceof ServiceError ? error : aborted());
      });
    });
  }

  release({ isFreed = false } = {}): void {
    if (this.#pooled !== undefined) this.#buffers.giveBack(this.#pooled);
    if (isFreed && this.#first !== undefined) freeBytes(this.#first);
    this.#pooled = undefined;
    this.#first = undefined;
  }

  get #discardedMax(): number {
    return Math.max(REQUEST_DISCARD_BYTES_MAX, this.#bytesMax);
  }

  #add(chunk: Buffer): void {
    const at = this.#length;
    this.#length = at + chunk.length;
    if (this.#length > this.#bytesMax) {
      freeBytes(chunk);
      this.release({ isFreed: true });
      if (this.#length > this.#discardedMax) this.#request.destroy(tooLarge(this.#bytesMax));
    } else if (at === 0) {
      this.#first = chunk;
    } else {
      this.#makeSpace(at);
      chunk.copy(this.#pooled as Buffer, at);
      freeBytes(chunk);
    }
  }

  /** Grows the buffer to fit everything received, preserving the first `kept` bytes. */
  #makeSpace(kept: number): void {
    const old = this.#pooled ?? this.#first;
    if (this.#pooled !== undefined && this.#pooled.length >= this.#length) return;
    const expected = Math.min(this.#declared, this.#bytesMax);
    const next = this.#buffers.take(Math.max(expected, this.#length));
    old?.copy(next, 0, 0, kept);
    if (this.#pooled !== undefined) this.#buffers.giveBack(this.#pooled);
    if (this.#first !== undefined) freeBytes(this.#first);
    this.#pooled = next;
    this.#first = undefined;
  }
}

async function decompress(raw: Uint8Array, bytesMax: number): Promise<Uint8Array> {
  try {
    return await gunzipAsync(raw, { maxOutputLength: bytesMax });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(bytesMax);
    throw new ServiceError(
      'MalformedHttpRequestException',
      'The request body could not be decompressed as gzip.',
    );
  }
}

function tooLarge(bytesMax: number): ServiceError {
  return new ServiceError(
    'RequestEntityTooLargeException',
    `The request body is larger than ${bytesMax} bytes.`,
  );
}

/** No client receives this error. It shows in the log that the server was not at fault. */
function aborted(): ServiceError {
  return new ServiceError('RequestAbortedException', 'The request was not sent to its end.');
}
