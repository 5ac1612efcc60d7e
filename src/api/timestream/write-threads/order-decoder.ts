/** What a decoding thread does with an order: checks the signature, then reads the body. */
import { assertDefined } from '../../../base/assert.ts';
import { ServiceError } from '../../../base/errors.ts';
import { type Principal, SignatureVerifier } from '../../../http/sigv4/sigv4.ts';
import { DecodedWrite } from '../../../ingest/api.ts';
import { FastReader } from '../write-records/fast-reader.ts';
import type {
  ClaimedKey,
  DecodeOrder,
  DecodeResult,
  PlaceMemory,
  WriteThreadSettings,
} from './protocol.ts';
import { WordWriter } from './words.ts';

interface Place {
  readonly body: Uint8Array;
  readonly numbers: Int32Array;
  readonly decoded: DecodedWrite;
  /** The memory in which the main thread looks for the cells. They move when they grow. */
  cells: ArrayBufferLike;
}

export class OrderDecoder {
  readonly #verifier: SignatureVerifier | undefined;
  readonly #reader = new FastReader();
  readonly #words: WordWriter;
  readonly #places: Place[] = [];

  /** The access key of the order that is being decoded. */
  #key: ClaimedKey | undefined;

  constructor({ verifies, seriesMax }: WriteThreadSettings) {
    const secretOf = (id: string) => (id === this.#key?.id ? this.#key.secret : undefined);
    this.#verifier = verifies ? new SignatureVerifier(secretOf) : undefined;
    this.#words = new WordWriter(seriesMax);
  }

  decode(order: DecodeOrder, nowMs: number): DecodeResult {
    const { place, memory, head, bodyBytes, key } = order;
    this.#key = key;
    if (memory !== undefined) this.#places[place] = placeIn(memory);
    const at = assertDefined(this.#places[place], 'a place');
    const body = at.body.subarray(0, bodyBytes);
    try {
      const principal = this.#verifier?.verify({ ...head, body }, nowMs);
      const isRead = this.#reader.read(body, at.decoded);
      return isRead ? this.#decoded(place, principal) : { kind: 'unread', place, principal };
    } catch (error) {
      if (!(error instanceof ServiceError)) throw error;
      return { kind: 'refused', place, name: error.name, message: error.message };
    }
  }

  #decoded(place: number, principal: Principal | undefined): DecodeResult {
    const at = assertDefined(this.#places[place], 'a place');
    const { databaseName, tableName, records, cellCount, texts, cells } = at.decoded;
    const { buffer } = cells.i32;
    const haveMoved = buffer !== at.cells;
    at.cells = buffer;
    return {
      kind: 'decoded',
      place,
      principal,
      databaseName,
      tableName,
      records,
      cellCount,
      texts,
      cells: haveMoved ? buffer : undefined,
      words: this.#words.write(at.decoded, at.numbers),
    };
  }
}

function placeIn({ body, numbers, decoded }: PlaceMemory): Place {
  return {
    body: new Uint8Array(body),
    numbers: new Int32Array(numbers),
    decoded: new DecodedWrite(decoded),
    cells: decoded.cells,
  };
}
