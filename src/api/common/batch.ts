/**
 * A batch of records for ingest: a DecodedWrite for one table, plus each row's position in the
 * client's request (its line or sample) for error messages.
 *
 *   reader ──► BatchSet.of(table) ──► full ──► taken by the writer ──► recycled
 */
import { BATCHES_OPEN_MAX } from '../../base/limits/requests.ts';
import { RECORDS_PER_WRITE_MAX } from '../../base/limits/write.ts';
import { DecodedWrite } from '../../ingest/api.ts';

export class Batch {
  readonly decoded = new DecodedWrite();
  /** The number of each row's line or sample, from 1. */
  readonly position = new Int32Array(RECORDS_PER_WRITE_MAX);
}

/** Size of the batch pool: the typical number in flight. Each takes about 60 KB. */
const SPARE_MAX = 64;

export class BatchPool {
  readonly #spare: Batch[] = [];

  take(): Batch {
    return this.#spare.pop() ?? new Batch();
  }

  giveBack(batch: Batch): void {
    if (this.#spare.length === SPARE_MAX) return;
    batch.decoded.release();
    this.#spare.push(batch);
  }
}

const NO_SOURCE = new Uint8Array(0);

/** The batches that one request is filling, by table. */
export class BatchSet {
  readonly #pool: BatchPool;
  readonly #database: string;
  readonly #open = new Map<string, Batch>();

  constructor(pool: BatchPool, database: string) {
    this.#pool = pool;
    this.#database = database;
  }

  /** Returns the table's batch, with capacity for at least one more record. */
  of(table: string): Batch {
    let batch = this.#open.get(table);
    if (batch === undefined) {
      batch = this.#pool.take();
      batch.decoded.begin(NO_SOURCE);
      batch.decoded.databaseName = this.#database;
      batch.decoded.tableName = table;
      this.#open.set(table, batch);
    }
    return batch;
  }

  /** Whether a batch has to be taken before another table can have one. */
  get isCrowded(): boolean {
    return this.#open.size >= BATCHES_OPEN_MAX;
  }

  close(batch: Batch): void {
    this.#open.delete(batch.decoded.tableName);
  }

  /** Closes and returns a non-empty batch; undefined if there is none. */
  takeAny(): Batch | undefined {
    for (const batch of this.#open.values()) {
      this.close(batch);
      if (batch.decoded.records > 0) return batch;
      this.#pool.giveBack(batch);
    }
    return undefined;
  }
}
