/**
 * Decodes `aws-chunked` bodies, S3's own framing inside any HTTP transfer encoding. A checksum may
 * follow as a trailer, and each chunk may be signed:
 *
 *     10000;chunk-signature=ad80…\r\n  <65,536 bytes>\r\n
 *     0;chunk-signature=b6c6…\r\n
 *     x-amz-checksum-crc32:sOO8/Q==\r\n
 *     x-amz-trailer-signature:d81f…\r\n\r\n
 *
 * Each signature covers the previous one, starting with the request's.
 */
import { createHash, createHmac, hash } from 'node:crypto';
import { S3_CHUNK_LINE_BYTES_MAX } from '../../base/limits/buckets.ts';
import { isSame, type Signing } from '../../http/sigv4/sigv4.ts';
import { S3Error } from './s3-error.ts';

export interface ChunkedOptions {
  /** How the request is signed, if its chunks are signed, too. */
  readonly signing: Signing | undefined;
  /** Called for each trailer, with its name in lower case. */
  readonly onTrailer: (name: string, value: string) => void;
}

const CHUNK_HEAD = /^([0-9a-f]{1,12})(?:;chunk-signature=([0-9a-f]{64}))?$/i;
const TRAILER_SIGNATURE = 'x-amz-trailer-signature';
const LINE_END = 10;
const EMPTY_HASH = hash('sha256', '');

export async function* withoutChunks(
  body: AsyncIterable<Uint8Array>,
  { signing, onTrailer }: ChunkedOptions,
): AsyncGenerator<Uint8Array> {
  const input = new ChunkInput(body);
  const signatures = signing && new ChunkSignatures(signing);
  for (;;) {
    const [, length = '', signature = ''] = CHUNK_HEAD.exec((await input.line()) ?? '') ?? [];
    if (length === '') throw broken();
    const digest = signatures && createHash('sha256');
    let left = Number.parseInt(length, 16);
    const isLast = left === 0;
    while (left > 0) {
      const piece = await input.atMost(left);
      digest?.update(piece);
      left -= piece.length;
      yield piece;
    }
    if (digest) signatures?.check('PAYLOAD', `${EMPTY_HASH}\n${digest.digest('hex')}`, signature);
    if (isLast) break;
    if ((await input.line()) !== '') throw broken();
  }
  await readTrailers(input, signatures, onTrailer);
}

async function readTrailers(
  input: ChunkInput,
  signatures: ChunkSignatures | undefined,
  onTrailer: ChunkedOptions['onTrailer'],
): Promise<void> {
  let signed = '';
  for (;;) {
    const line = await input.line();
    // Some clients have an empty line between the trailers and their signature.
    if (line === '' && signatures && signed !== '') continue;
    if (!line) break;
    const colon = line.indexOf(':');
    if (colon < 0) throw broken();
    const [name, value] = [line.slice(0, colon).toLowerCase().trim(), line.slice(colon + 1).trim()];
    if (name === TRAILER_SIGNATURE) {
      signatures?.check('TRAILER', hash('sha256', signed), value);
      signed = '';
    } else {
      signed += `${name}:${value}\n`;
      onTrailer(name, value);
    }
  }
  if (signatures && signed !== '') throw mismatch();
}

class ChunkSignatures {
  readonly #signing: Signing;
  #previous: string;

  constructor(signing: Signing) {
    this.#signing = signing;
    this.#previous = signing.signature;
  }

  check(kind: 'PAYLOAD' | 'TRAILER', digests: string, given: string): void {
    const { key, stamp, scope } = this.#signing;
    const head = `AWS4-HMAC-SHA256-${kind}\n${stamp}\n${scope}\n${this.#previous}`;
    const expected = createHmac('sha256', key).update(`${head}\n${digests}`).digest('hex');
    if (!isSame(expected, given)) throw mismatch();
    this.#previous = expected;
  }
}

/** Reads lines and bytes across arbitrary buffer boundaries. */
class ChunkInput {
  readonly #pieces: AsyncIterator<Uint8Array>;
  #piece: Uint8Array = new Uint8Array(0);

  constructor(body: AsyncIterable<Uint8Array>) {
    this.#pieces = body[Symbol.asyncIterator]();
  }

  /** A line without its end; undefined if there is none. */
  async line(): Promise<string | undefined> {
    let text = '';
    while (await this.#hasMore()) {
      const end = this.#piece.indexOf(LINE_END);
      const part = this.#take(end < 0 ? this.#piece.length : end + 1);
      text += Buffer.from(part).toString('latin1');
      if (text.length > S3_CHUNK_LINE_BYTES_MAX) throw broken();
      if (end >= 0) return text.replace(/\r?\n$/, '');
    }
    return text === '' ? undefined : text;
  }

  async atMost(bytes: number): Promise<Uint8Array> {
    if (!(await this.#hasMore())) throw broken();
    return this.#take(Math.min(bytes, this.#piece.length));
  }

  async #hasMore(): Promise<boolean> {
    while (this.#piece.length === 0) {
      const next = await this.#pieces.next();
      if (next.done) return false;
      this.#piece = next.value;
    }
    return true;
  }

  #take(bytes: number): Uint8Array {
    const taken = this.#piece.subarray(0, bytes);
    this.#piece = this.#piece.subarray(bytes);
    return taken;
  }
}

function broken(): S3Error {
  return new S3Error('IncompleteBody', 'The chunks of the request body are not complete.');
}

function mismatch(): S3Error {
  return new S3Error('SignatureDoesNotMatch', 'A chunk of the request body is not signed rightly.');
}
