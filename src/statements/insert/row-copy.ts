/**
 * Writes the rows of one INSERT or CREATE TABLE … AS:
 *
 *   page of the query ─► records (value-records.ts) ─► BatchWriter ─► the transaction
 *
 * The next page is requested when the writer has taken the last one, and the writer waits while the
 * memory store is short of space. The first rejected row stops the copy. Rows have version 1, so
 * they replace a stored row only with ON CONFLICT DO UPDATE, which keeps it for a rollback.
 */

import { ServiceError, validation } from '../../base/errors.ts';
import { INSERT_RETRY_MS_MAX } from '../../base/limits/batch-load.ts';
import { withListAdvice } from '../../base/time/time-names.ts';
import { DEFAULT_MEASURE_NAME } from '../../catalog/api.ts';
import { Backoff } from '../../host/backoff.ts';
import { nextTurn } from '../../host/timers.ts';
import type { BatchWriter } from '../../ingest/api.ts';
import { LoadStopped, loadWriter } from '../../ingest/api.ts';
import type { Insertion } from '../../query/analyse/api.ts';
import type { ResultRow } from '../../query/execute/api.ts';
import type { AppendedRows } from '../../transactions/api.ts';
import type { ChangeDeps } from '../sent-statement.ts';
import { ValueRecords } from './value-records.ts';

const CONFLICT_ADVICE =
  'In SQL, add ON CONFLICT DO UPDATE or DO NOTHING. To keep both rows, declare a PRIMARY KEY ' +
  'that tells them apart, or set the table property append_only.';
const AFFECTED_TWICE =
  'ON CONFLICT DO UPDATE cannot affect a row a second time: two rows have the same key.';
const RETRY_POLICY = { minDelayMs: 10, maxDelayMs: 1000, timeLimitMs: INSERT_RETRY_MS_MAX };

/** Values to copy before yielding to the event loop. */
const VALUES_PER_TURN = 5000;

export class RowCopy {
  readonly #insertion: Insertion;
  readonly #rows: AppendedRows;
  readonly #writer: BatchWriter;
  #rejection: ServiceError | undefined;

  constructor(insertion: Insertion, rows: AppendedRows, deps: ChangeDeps) {
    this.#insertion = insertion;
    this.#rows = rows;
    const { table, settings, signal } = rows;
    this.#writer = loadWriter({
      ...insertion.table,
      accountId: deps.catalog.forAccount(table.account).accountId,
      ingest: rows,
      backoff: new Backoff(RETRY_POLICY, { ...deps, signal }),
      excessBytes: deps.excessBytes,
      mayReorder: !table.schema.kind.keepsEqualRows,
      version: 1n,
      settings: { ...settings, origin: settings.load, onConflict: insertion.onConflict },
      onStored: () => {},
      onRefused: (reason, [row]) => this.#reject(reason, row),
    });
  }

  /** Settles when no write is in flight any more. */
  async run(pages: AsyncIterable<readonly ResultRow[]>, fencingTokens = ''): Promise<void> {
    this.#writer.settings.fencingTokens = fencingTokens;
    try {
      await this.#copyRows(pages);
      await this.#writer.settled();
      if (this.#rejection !== undefined) throw this.#rejection;
    } catch (error) {
      if (!(error instanceof LoadStopped)) throw error;
      throw new ServiceError('ThrottlingException', error.message);
    } finally {
      await this.#writer.close();
    }
  }

  async #copyRows(pages: AsyncIterable<readonly ResultRow[]>): Promise<void> {
    const { columns, onConflict } = this.#insertion;
    const writer = this.#writer;
    const { measureNames, hasOptionalKey } = this.#rows.table.schema;
    const [only = DEFAULT_MEASURE_NAME, other] = measureNames;
    const records = new ValueRecords(columns, other === undefined ? only : undefined);
    const rowsPerTurn = Math.ceil(VALUES_PER_TURN / columns.length);
    let previous: ResultRow | undefined;
    let number = 0;
    for await (const rows of pages) {
      for (const row of rows) {
        number += 1;
        if (this.#rejection !== undefined) throw this.#rejection;
        this.#rows.signal.throwIfAborted();
        if (previous && records.haveSameKey(previous, row)) throw validation(AFFECTED_TWICE);
        if (onConflict === 'replace' && (!hasOptionalKey || records.hasDimensions(row)))
          previous = row;
        const reason = records.add(row, writer, number);
        if (reason !== undefined) throw this.#reject(reason, number);
        if (number % rowsPerTurn === 0) await nextTurn();
        if (writer.isBusy) await writer.waitForCapacity();
      }
    }
  }

  #reject(reason: string, row: number): ServiceError {
    const isConflict = /record version/.test(reason) && this.#insertion.onConflict === undefined;
    const advice = isConflict ? ` ${CONFLICT_ADVICE}` : '';
    const message = `Row ${row} was rejected: ${reason}${advice}`;
    const { doubtfulTime } = this.#rows.table.schema.kind;
    this.#rejection ??= validation(
      /\btime/.test(reason) ? withListAdvice(message, doubtfulTime) : message,
    );
    return this.#rejection;
  }
}
