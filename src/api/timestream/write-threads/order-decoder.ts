/** Runs one job on a write thread: verifies the signature, then decodes the body. */
import { assertDefined } from '../../../base/assert.ts';
import { ServiceError } from '../../../base/errors.ts';
import { seriesCaches } from '../../../host/series-cache-limits.ts';
import { type Principal, SignatureVerifier } from '../../../http/sigv4/sigv4.ts';
import { DecodedWrite } from '../../../ingest/api.ts';
import { FastReader } from '../write-records/fast-reader.ts';
import type {
  ClaimedKey,
  DecodeOrder,
  DecodeResult,
  SlotMemory,
  WriteThreadSettings,
} from './protocol.ts';
import { WordWriter } from './words.ts';

interface Slot {
  readonly body: Uint8Array;
  readonly numbers: Int32Array;
  readonly decoded: DecodedWrite;
  /** The memory from which the main thread reads the cells. They are reallocated as they grow. */
  cells: ArrayBufferLike;
}

export class OrderDecoder {
  readonly #verifier: SignatureVerifier | undefined;
  readonly #reader = new FastReader();
  #words = new WordWriter();
  /** The size of the caches when the last result was reported. */
  #reportedBytes = 0;
  readonly #slots: Slot[] = [];

  /** The access key of the order that is being decoded. */
  #key: ClaimedKey | undefined;

  constructor({ verifies }: Pick<WriteThreadSettings, 'verifies'>) {
    const secretOf = (id: string) => (id === this.#key?.id ? this.#key.secret : undefined);
    this.#verifier = verifies ? new SignatureVerifier(secretOf) : undefined;
  }

  clearCaches(): void {
    seriesCaches.clear();
    this.#words = new WordWriter();
    this.#reportedBytes = 0;
  }

  decode(order: DecodeOrder, nowMs: number): DecodeResult {
    const { slotId: slot, memory, head, bodyBytes, key } = order;
    this.#key = key;
    if (memory !== undefined) this.#slots[slot] = slotIn(memory);
    const at = assertDefined(this.#slots[slot], 'a slot');
    const body = at.body.subarray(0, bodyBytes);
    try {
      const principal = this.#verifier?.verify({ ...head, body }, nowMs);
      const isRead = this.#reader.read(body, at.decoded);
      if (isRead) return this.#decoded(slot, principal);
      return { kind: 'unread', slotId: slot, cachedBytes: this.#cachedBytes(), principal };
    } catch (error) {
      if (!(error instanceof ServiceError)) throw error;
      const { name, message } = error;
      return { kind: 'refused', slotId: slot, cachedBytes: this.#cachedBytes(), name, message };
    }
  }

  #cachedBytes(): number {
    const grown = seriesCaches.usedBytes - this.#reportedBytes;
    this.#reportedBytes = seriesCaches.usedBytes;
    return Math.max(0, grown);
  }

  #decoded(slot: number, principal: Principal | undefined): DecodeResult {
    const at = assertDefined(this.#slots[slot], 'a slot');
    const { databaseName, tableName, records, cellCount, texts, cells } = at.decoded;
    const { buffer } = cells.i32;
    const haveMoved = buffer !== at.cells;
    at.cells = buffer;
    return {
      kind: 'decoded',
      slotId: slot,
      cachedBytes: this.#cachedBytes(),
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

function slotIn({ body, numbers, decoded }: SlotMemory): Slot {
  return {
    body: new Uint8Array(body),
    numbers: new Int32Array(numbers),
    decoded: new DecodedWrite(decoded),
    cells: decoded.cells,
  };
}
