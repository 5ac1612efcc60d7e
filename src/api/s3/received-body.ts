/**
 * The decoded body of an S3 request: chunk framing is removed, and all supplied hashes and
 * checksums are verified. A mismatch throws S3Error only at the end, so a partly read body must not
 * be used.
 */
import { createHash } from 'node:crypto';
import { BUCKET_PUT_BYTES_MAX } from '../../base/limits/buckets.ts';
import type { Signing } from '../../http/sigv4/sigv4.ts';
import {
  CHECKSUM_PREFIX,
  type Checksum,
  checksumHeader,
  isChecksumHeader,
  newChecksum,
  unknownChecksum,
} from './checksums.ts';
import { withoutChunks } from './chunked-body.ts';
import { S3Error } from './s3-error.ts';

type Headers = Readonly<Record<string, string | undefined>>;

export class ReceivedBody {
  /** The supplied or requested checksums by header name, available once the body has been read. */
  readonly checksums: Record<string, string> = {};
  readonly #raw: AsyncIterable<Uint8Array>;
  readonly #headers: Headers;
  readonly #signing: Signing | undefined;
  readonly #running = new Map<string, Checksum>();
  readonly #trailers: Record<string, string> = {};

  constructor(raw: AsyncIterable<Uint8Array>, headers: Headers, signing: Signing | undefined) {
    this.#raw = raw;
    this.#headers = headers;
    this.#signing = signing;
    const algorithm = headers['x-amz-checksum-algorithm'];
    if (algorithm !== undefined) this.begin(checksumHeader(algorithm));
    for (const name of Object.keys(headers)) {
      if (name === 'content-md5' || isChecksumHeader(name)) this.begin(name);
    }
    for (const name of headers['x-amz-trailer']?.toLowerCase().split(',') ?? []) {
      this.begin(name.trim());
    }
  }

  /** Also computes this checksum. Throws S3Error for an unknown algorithm. */
  begin(header: string): void {
    const checksum = newChecksum(header);
    if (checksum !== undefined) this.#running.set(header, checksum);
    else if (header.startsWith(CHECKSUM_PREFIX)) throw unknownChecksum(header);
  }

  /** For a request whose checksum headers describe something other than its body. */
  withoutChecksums(): this {
    for (const name of this.#running.keys()) if (isChecksumHeader(name)) this.#running.delete(name);
    return this;
  }

  /** To be called once. */
  async *read(): AsyncGenerator<Uint8Array> {
    const claimed = this.#headers['x-amz-content-sha256'] ?? '';
    const isHash = /^[0-9a-f]{64}$/i.test(claimed);
    const sha256 = isHash && this.#signing ? createHash('sha256') : undefined;
    let bytes = 0;
    for await (const piece of this.#pieces(claimed)) {
      bytes += piece.length;
      if (bytes > BUCKET_PUT_BYTES_MAX) throw tooLarge();
      sha256?.update(piece);
      for (const checksum of this.#running.values()) checksum.update(piece);
      yield piece;
    }
    const expected = this.#headers['x-amz-decoded-content-length'];
    if (expected !== undefined && Number(expected) !== bytes) {
      throw new S3Error('IncompleteBody', `The body has ${bytes} bytes instead of ${expected}.`);
    }
    if (sha256 && sha256.digest('hex') !== claimed.toLowerCase()) {
      throw badDigest('x-amz-content-sha256');
    }
    await this.#compare();
  }

  /** Yields the bytes of a file that the request names, and computes the requested checksums. */
  async *copied(file: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    // This checksum describes the body, which is empty.
    this.#running.delete('content-md5');
    for await (const piece of file) {
      for (const checksum of this.#running.values()) checksum.update(piece);
      yield piece;
    }
    await this.#compare();
  }

  /** The whole body, for requests that are XML. */
  async whole(bytesMax: number): Promise<Uint8Array> {
    const pieces: Uint8Array[] = [];
    let bytes = 0;
    for await (const piece of this.read()) {
      bytes += piece.length;
      if (bytes > bytesMax) throw tooLarge();
      pieces.push(piece);
    }
    return Buffer.concat(pieces);
  }

  #pieces(claimed: string): AsyncIterable<Uint8Array> {
    const isChunked = /\baws-chunked\b/.test(this.#headers['content-encoding'] ?? '');
    if (!claimed.startsWith('STREAMING-') && !isChunked) return this.#raw;
    return withoutChunks(this.#raw, {
      signing: claimed.startsWith('STREAMING-AWS4-HMAC-SHA256-') ? this.#signing : undefined,
      onTrailer: (name, value) => {
        if (isChecksumHeader(name)) this.#trailers[name] = value;
      },
    });
  }

  async #compare(): Promise<void> {
    for (const [name, checksum] of this.#running) {
      const digest = await checksum.digest();
      const given = this.#trailers[name] ?? this.#headers[name];
      if ((given ?? digest) !== digest) throw badDigest(name);
      if (isChecksumHeader(name)) this.checksums[name] = digest;
    }
  }
}

export function badDigest(name: string): S3Error {
  return new S3Error('BadDigest', `The body that was received does not have the ${name} given.`);
}

function tooLarge(): S3Error {
  return new S3Error('EntityTooLarge', 'Your proposed upload exceeds the maximum allowed size');
}
