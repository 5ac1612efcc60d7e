/**
 * Writes the rows of one INSERT or CREATE TABLE … AS:
 *
 *   page of the query ─► records (value-records.ts) ─► RecordWriter ─► ingest
 *
 * The next page is requested when the writer has taken the last one, and the writer waits while the
 * memory store is short of space. The first rejected row stops the run. Rows have version 1, so a
 * retry finds its own rows as duplicates and stores nothing twice.
 */
import { ServiceError, validation } from '../../base/errors.ts';
import { INSERT_RETRY_MS_MAX } from '../../base/limits/batch-load.ts';
import type { Catalog, TableEntry } from '../../catalog/api.ts';
import { Backoff } from '../../host/backoff.ts';
import type { Clock } from '../../host/clock.ts';
import { nextTurn, type Timers } from '../../host/timers.ts';
import type { DecodedWrite, Ingest } from '../../ingest/api.ts';
import type { InsertRequest } from '../../query/execute/api.ts';
import { LoadStopped } from '../batch-load/load-stopped.ts';
import { RecordWriter } from '../batch-load/record-writer.ts';
import { ValueRecords } from './value-records.ts';

export interface InsertDeps {
  readonly catalog: Catalog;
  readonly ingest: Pick<Ingest, 'write'>;
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'sleep'>;
  /** Whether the memory store has capacity beyond the share reserved for clients. */
  readonly hasCapacity: () => boolean;
}

/** The measure name of rows that have none, in a table that has none yet. */
const FIRST_MEASURE_NAME = 'metrics';

const RETRY_POLICY = { minDelayMs: 10, maxDelayMs: 1000, timeLimitMs: INSERT_RETRY_MS_MAX };

/** Values to copy before yielding to the event loop. */
const VALUES_PER_TURN = 5000;

export class InsertRun {
  /** Rows that are durable, including those that were equal to stored ones. */
  rows = 0;
  /** Whether a write has failed, of which any part may have been stored. */
  isInDoubt = false;
  readonly #deps: InsertDeps;
  readonly #table: TableEntry;
  readonly #request: InsertRequest;
  readonly #signal: AbortSignal;
  readonly #writer: RecordWriter;
  #rejection: ServiceError | undefined;

  constructor(deps: InsertDeps, table: TableEntry, request: InsertRequest, signal: AbortSignal) {
    this.#deps = deps;
    this.#table = table;
    this.#request = request;
    this.#signal = signal;
    this.#writer = new RecordWriter({
      ...request.table,
      accountId: deps.catalog.forAccount(table.account).accountId,
      ingest: { write: (decoded, accountId) => this.#write(decoded, accountId) },
      backoff: new Backoff(RETRY_POLICY, { ...deps, signal }),
      hasCapacity: deps.hasCapacity,
      load: request.loadId,
      isTask: false,
      onStored: (records) => {
        this.rows += records;
      },
      onRefused: (reason, _, [row]) => this.#reject(reason, row),
    });
  }

  /** Settles when no write is in flight any more. */
  async run(fencingTokens = ''): Promise<void> {
    this.#writer.fencingTokens = fencingTokens;
    try {
      await this.#copyRows();
      await this.#writer.settled();
      if (this.#rejection !== undefined) throw this.#rejection;
    } catch (error) {
      if (!(error instanceof LoadStopped)) throw error;
      throw new ServiceError('ThrottlingException', error.message);
    } finally {
      await this.#writer.close();
    }
  }

  async #copyRows(): Promise<void> {
    const { columns, pages } = this.#request;
    const writer = this.#writer;
    const [only = FIRST_MEASURE_NAME, other] = this.#table.schema.measureNames;
    const records = new ValueRecords(columns, other === undefined ? only : undefined);
    const rowsPerTurn = Math.ceil(VALUES_PER_TURN / columns.length);
    let number = 0;
    for await (const rows of pages) {
      for (const row of rows) {
        number += 1;
        const reason = records.decode(row, writer.batch.decoded);
        if (reason !== undefined) this.#reject(reason, number);
        if (this.#rejection !== undefined) throw this.#rejection;
        this.#signal.throwIfAborted();
        writer.add(number, number);
        if (number % rowsPerTurn === 0) await nextTurn();
        if (writer.isBusy || writer.hasFailed) await writer.waitForCapacity();
      }
    }
  }

  /** Ingest finds a table by its name, which another table may have taken by now. */
  async #write(decoded: DecodedWrite, accountId: string): ReturnType<Ingest['write']> {
    const { catalog, ingest } = this.#deps;
    if (catalog.forAccount(accountId).findTable(this.#request.table)?.id !== this.#table.id) {
      throw tableGone();
    }
    try {
      return await ingest.write(decoded, accountId);
    } catch (error) {
      this.isInDoubt = true;
      throw error;
    }
  }

  #reject(reason: string, row: number): void {
    this.#rejection ??= validation(`Row ${row} was rejected: ${reason}`);
  }
}

export function tableGone(): ServiceError {
  return validation('The table was dropped or renamed while the statement was running.');
}
