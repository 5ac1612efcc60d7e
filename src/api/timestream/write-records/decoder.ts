/**
 * Decodes WriteRecords requests from JSON bytes into columns.
 *
 *   body ──► FastReader ──► DecodedWrite
 *               │ if the request has an unusual form
 *               └──► readGeneral ──► the same DecodedWrite, or a ServiceError
 *
 * The decoder owns the caches shared between requests (dimensions, measure spellings, names) and a
 * pool of columns. `recycle` returns columns to the pool once they are no longer read.
 */
import { DecodedWrite } from '../../../ingest/api.ts';
import { FastReader } from './fast-reader.ts';
import { type ReadOptions, readGeneral } from './general-reader.ts';

/**
 * Size of the column pool: the typical number of requests in flight. Each set takes about 40 KB.
 */
const SPARE_MAX = 64;

export class WriteRecordsDecoder {
  readonly #fast = new FastReader();
  readonly #spare: DecodedWrite[] = [];
  readonly #options: ReadOptions;

  constructor(options: ReadOptions = {}) {
    this.#options = options;
  }

  /** Throws SerializationException or ValidationException when the request is not valid. */
  decode(body: Uint8Array): DecodedWrite {
    const decoded = this.#spare.pop() ?? new DecodedWrite();
    if (!this.#fast.read(body, decoded)) readGeneral(body, decoded, this.#options);
    decoded.request = body;
    return decoded;
  }

  recycle(decoded: DecodedWrite): void {
    if (this.#spare.length === SPARE_MAX) return;
    decoded.release();
    this.#spare.push(decoded);
  }
}
