/**
 * Decodes WriteRecords requests, from the bytes of their JSON to columns.
 *
 *   body ──► FastReader ──► DecodedWrite
 *               │ when the request has another form than usual
 *               └──► readGeneral ──► the same DecodedWrite, or a ServiceError
 *
 * The decoder owns what is remembered between requests (dimensions, measure spellings, names), and
 * the columns, which are used again: `recycle` takes them back once nobody reads them any more.
 */
import { DecodedWrite } from '../../../ingest/api.ts';
import { FastReader } from './fast-reader.ts';
import { readGeneral } from './general-reader.ts';

/** Sets of columns that are kept: as many as requests are commonly in flight, of about 40 KB. */
const SPARE_MAX = 64;

export class WriteRecordsDecoder {
  readonly #fast = new FastReader();
  readonly #spare: DecodedWrite[] = [];

  /** Throws SerializationException or ValidationException when the request is not valid. */
  decode(body: Uint8Array): DecodedWrite {
    const decoded = this.#spare.pop() ?? new DecodedWrite();
    if (!this.#fast.read(body, decoded)) readGeneral(body, decoded);
    decoded.request = body;
    return decoded;
  }

  recycle(decoded: DecodedWrite): void {
    if (this.#spare.length === SPARE_MAX) return;
    decoded.release();
    this.#spare.push(decoded);
  }
}
