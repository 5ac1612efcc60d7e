/** Writes the records of a LoadRows or LoadColumns batch, and collects the outcome of each row. */

import { assertDefined } from '../../base/assert.ts';
import { ServiceError } from '../../base/errors.ts';
import { LOAD_ROWS_REJECTED_MAX } from '../../base/limits/batch-load.ts';
import type { TableEntry } from '../../catalog/api.ts';
import type { BatchWriter, Ingest } from '../../ingest/api.ts';
import { loadWriter, NOTHING_MEASURED } from '../../ingest/api.ts';

export interface LoadTarget {
  readonly accountId: string;
  readonly database: string;
  readonly table: TableEntry;
  /** These three are as in WriteSettings. */
  readonly fencingTokens: string;
  readonly origin: string;
  readonly isKnownOrigin: boolean;
}

export interface LoadedRows {
  /** Records that are new in the table. */
  readonly stored: number;
  /** Records that are equal to stored ones. */
  readonly repeated: number;
  /** Rows without any measured value. */
  readonly empty: number;
  /** Rows that are not stored. The position is a line of CSV, or a row of a column batch. */
  readonly rejected: readonly { readonly position: number; readonly reason: string }[];
}

/** It must not be reused after a failure. */
export class RequestWriter {
  readonly writer: BatchWriter;
  #table: TableEntry;
  #loaded = nothing();

  constructor(ingest: Pick<Ingest, 'write'>, target: LoadTarget, load: string, version: bigint) {
    this.#table = target.table;
    this.writer = loadWriter({
      ingest,
      accountId: target.accountId,
      database: target.database,
      table: target.table.name,
      backoff: FAIL_FAST,
      version,
      settings: { load },
      excessBytes: () => 0,
      schemaOf: () => this.#table.schema,
      onStored: (records, repeated) => {
        this.#loaded.stored += records - repeated;
        this.#loaded.repeated += repeated;
      },
      onRefused: (reason, [position]) => this.reject(reason, position),
    });
  }

  reject(reason: string, position: number): void {
    if (reason === NOTHING_MEASURED) this.#loaded.empty++;
    else this.#loaded.rejected.push({ position, reason });
  }

  requireRejectedAtMost(rejectedMax: number): void {
    if (this.#loaded.rejected.length <= rejectedMax) return;
    throw new ServiceError(
      'RequestEntityTooLargeException',
      `More than ${LOAD_ROWS_REJECTED_MAX} rows of the request were rejected, so the rest was not ` +
        'read. Valid rows up to that point are stored. Send fewer rows to see the reasons.',
    );
  }

  /** Resolves when all records that `addRecords` gives to the writer are stored or rejected. */
  async run(
    { table, fencingTokens, origin, isKnownOrigin }: LoadTarget,
    addRecords: () => Promise<void>,
  ): Promise<LoadedRows> {
    this.#table = table;
    Object.assign(this.writer.settings, { fencingTokens, origin, isKnownOrigin });
    try {
      await addRecords();
      await this.writer.settled();
    } finally {
      await this.writer.close();
    }
    const loaded = this.#loaded;
    this.#loaded = nothing();
    loaded.rejected.sort((a, b) => a.position - b.position);
    return loaded;
  }
}

function nothing() {
  const rejected: LoadedRows['rejected'][number][] = [];
  return { stored: 0, repeated: 0, empty: 0, rejected };
}

/** Throttles instead of waiting, so that the client retries. */
const FAIL_FAST = {
  wait({ message }: Error): never {
    throw new ServiceError('ThrottlingException', message);
  },
  reset(): void {},
};

/** Maximum number of idle objects kept for reuse. It matches typical client concurrency. */
const SPARE_MAX = 16;

/** Idle objects by the key of their configuration. The oldest is dropped first. */
export class SparePool<Item> {
  readonly #keys = new Map<Item, string>();

  take(key: string): Item | undefined {
    for (const [item, own] of this.#keys) {
      if (own !== key) continue;
      this.#keys.delete(item);
      return item;
    }
    return undefined;
  }

  put(key: string, item: Item): void {
    this.#keys.set(item, key);
    if (this.#keys.size <= SPARE_MAX) return;
    this.#keys.delete(assertDefined(this.#keys.keys().next().value, 'a spare object'));
  }
}
