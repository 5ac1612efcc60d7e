/**
 * Decodes WriteRecords requests from JSON bytes into columns.
 *
 *   body ──► FastReader ──► DecodedWrite
 *               │ if the request has an unusual form
 *               └──► readGeneral ──► the same DecodedWrite, or a ServiceError
 *
 * The decoder owns the caches shared between requests: dimensions, measure spellings and names.
 */
import { DecodedWrite } from './decoded-write.ts';
import { FastReader } from './fast-reader.ts';
import { type ReadOptions, readGeneral } from './general-reader.ts';

export class WriteRecordsDecoder {
  readonly #fast = new FastReader();
  readonly #decoded = new DecodedWrite();
  readonly #options: ReadOptions;

  constructor(options: ReadOptions = {}) {
    this.#options = options;
  }

  /**
   * The result is valid until the next call. Throws SerializationException or ValidationException
   * when the request is not valid.
   */
  decode(body: Uint8Array): DecodedWrite {
    const decoded = this.#decoded;
    decoded.release();
    if (!this.#fast.read(body, decoded)) readGeneral(body, decoded, this.#options);
    return decoded;
  }
}
