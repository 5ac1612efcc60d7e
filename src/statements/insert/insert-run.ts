/**
 * Writes the rows of one INSERT or CREATE TABLE … AS:
 *
 *   page of the query ─► records (value-records.ts) ─► BatchWriter ─► ingest
 *
 * The next page is requested when the writer has taken the last one, and the writer waits while the
 * memory store is short of space. The first rejected row stops the run. Rows have version 1, so
 * they replace a stored row only with ON CONFLICT DO UPDATE, which keeps it for a rollback.
 */

import { ServiceError, validation } from '../../base/errors.ts';
import { INSERT_RETRY_MS_MAX, INSERT_UNDONE_MEASURES_MAX } from '../../base/limits/batch-load.ts';
import { type MsRange, msRangeOf } from '../../base/time/ms-ranges.ts';
import { withListAdvice } from '../../base/time/time-names.ts';
import { DEFAULT_MEASURE_NAME, openInsert, type TableEntry } from '../../catalog/api.ts';
import { Backoff } from '../../host/backoff.ts';
import type { Clock } from '../../host/clock.ts';
import { nextTurn, type Timers } from '../../host/timers.ts';
import type { BatchWriter, Ingest, RecordBatch } from '../../ingest/api.ts';
import type { InsertRequest, ResultRow } from '../../query/execute/api.ts';
import { LoadStopped } from '../../jobs/batch-load/load-stopped.ts';
import { loadWriter } from '../../jobs/batch-load/load-writer.ts';
import { abortError, InsertLog } from '../../transactions/insert-log.ts';
import { onRowsOf, runStep, type StepDeps } from '../../transactions/insert-steps.ts';
import { ValueRecords } from './value-records.ts';

export interface InsertDeps extends StepDeps {
  readonly ingest: Pick<Ingest, 'write'>;
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'sleep'>;
  /** Whether the memory store has capacity beyond the share reserved for clients. */
  readonly hasCapacity: () => boolean;
}

const CONFLICT_ADVICE =
  'In SQL, add ON CONFLICT DO UPDATE or DO NOTHING. To keep both rows, declare a PRIMARY KEY ' +
  'that tells them apart, or set the table property append_only.';
const AFFECTED_TWICE =
  'ON CONFLICT DO UPDATE cannot affect a row a second time: two rows have the same key.';
const RETRY_POLICY = { minDelayMs: 10, maxDelayMs: 1000, timeLimitMs: INSERT_RETRY_MS_MAX };

/** Values to copy before yielding to the event loop. */
const VALUES_PER_TURN = 5000;

export class InsertRun {
  /** Rows that are durable, including those that were equal to stored ones. */
  rows = 0;
  /** Those of them that were equal to stored ones, which may be the run's own. */
  #repeated = 0;
  readonly #deps: InsertDeps;
  readonly #table: TableEntry;
  readonly #request: InsertRequest;
  /** Ends the retries of writes when another process has aborted the run. */
  readonly #aborted = new AbortController();
  readonly #signal: AbortSignal;
  readonly #writer: BatchWriter;
  #times: { first: bigint; last: bigint } | undefined;
  #rejection: ServiceError | undefined;

  constructor(deps: InsertDeps, table: TableEntry, request: InsertRequest, signal: AbortSignal) {
    this.#deps = deps;
    this.#table = table;
    this.#request = request;
    this.#signal = AbortSignal.any([signal, this.#aborted.signal]);
    this.#writer = loadWriter({
      ...request.table,
      accountId: deps.catalog.forAccount(table.account).accountId,
      ingest: { write: (batch, accountId) => this.#write(batch, accountId) },
      backoff: new Backoff(RETRY_POLICY, { ...deps, signal: this.#signal }),
      hasCapacity: deps.hasCapacity,
      mayReorder: !table.schema.traits?.isAppendOnly,
      version: 1n,
      settings: {
        load: request.loadId,
        origin: request.loadId,
        isInsert: true,
        onConflict: request.onConflict,
      },
      onStored: (records, repeated) => {
        this.#repeated += repeated;
        this.rows += records;
      },
      onRefused: (reason, [row]) => this.#reject(reason, row),
    });
  }

  /** Settles when no write is in flight any more. */
  async run(fencingTokens = ''): Promise<void> {
    this.#writer.settings.fencingTokens = fencingTokens;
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

  /** Contains the times of all rows that may have been written. Undefined if there are none. */
  get times(): MsRange | undefined {
    return this.#times && msRangeOf(this.#times.first, this.#times.last);
  }

  /** Resolves with the number of rows that the run has added to the table. */
  async addedRows(): Promise<number> {
    if (this.#repeated === 0) return this.rows;
    // A repeated row may be one of its own, which an attempt without a response has stored.
    const step = { id: this.#request.loadId, table: this.#table, signal: this.#signal };
    return await runStep(`EXPLAIN DELETE ${onRowsOf(step, this.times)}`, step, this.#deps);
  }

  #noteTime(time: bigint): void {
    this.#times ??= { first: time, last: time };
    if (time < this.#times.first) this.#times.first = time;
    if (time > this.#times.last) this.#times.last = time;
  }

  async #copyRows(): Promise<void> {
    const { columns, pages, onConflict } = this.#request;
    const writer = this.#writer;
    const { measureNames, hasOptionalKey } = this.#table.schema;
    const [only = DEFAULT_MEASURE_NAME, other] = measureNames;
    const records = new ValueRecords(columns, other === undefined ? only : undefined);
    const rowsPerTurn = Math.ceil(VALUES_PER_TURN / columns.length);
    let previous: ResultRow | undefined;
    let number = 0;
    for await (const rows of pages) {
      for (const row of rows) {
        number += 1;
        if (this.#rejection !== undefined) throw this.#rejection;
        this.#signal.throwIfAborted();
        if (previous && records.haveSameKey(previous, row)) throw validation(AFFECTED_TWICE);
        if (onConflict === 'replace' && (!hasOptionalKey || records.hasDimensions(row)))
          previous = row;
        const reason = records.add(row, writer, number);
        if (reason !== undefined) throw this.#reject(reason, number);
        this.#noteTime(records.timeOf(row) as bigint);
        if (number % rowsPerTurn === 0) await nextTurn();
        if (writer.isBusy) await writer.waitForCapacity();
      }
    }
  }

  /** Ingest finds a table by its name, which another table may have taken by now. */
  async #write(batch: RecordBatch, accountId: string): ReturnType<Ingest['write']> {
    const { catalog, ingest } = this.#deps;
    if (catalog.forAccount(accountId).findTable(this.#request.table)?.id !== this.#table.id) {
      throw tableGone();
    }
    const insert = openInsert(catalog.state.inserts, this.#request.loadId);
    if (insert === undefined || insert.isAborted) this.#aborted.abort(abortError(insert));
    this.#signal.throwIfAborted();
    const names = this.#unrecordedMeasures(batch);
    if (names.length > 0) await new InsertLog(this.#deps).addMeasures(this.#request.loadId, names);
    return await ingest.write(batch, accountId);
  }

  /** Returns the measure names that the batch adds to the table, which a rollback has to know. */
  #unrecordedMeasures({ series, records }: RecordBatch): readonly string[] {
    const { inserts } = this.#deps.catalog.state;
    const recorded = openInsert(inserts, this.#request.loadId)?.newMeasures ?? [];
    if (recorded.length >= INSERT_UNDONE_MEASURES_MAX) return [];
    const { measures, traits } = this.#table.schema;
    if (traits?.isLookup) return [];
    const names = new Set(series.slice(0, records).map((each) => each!.form.measureName));
    return [...names].filter((name) => !measures.has(name) && !recorded.includes(name));
  }

  #reject(reason: string, row: number): ServiceError {
    const isConflict = /record version/.test(reason) && this.#request.onConflict === undefined;
    const advice = isConflict ? ` ${CONFLICT_ADVICE}` : '';
    const message = `Row ${row} was rejected: ${reason}${advice}`;
    const { traits } = this.#table.schema;
    this.#rejection ??= validation(
      /\btime/.test(reason) ? withListAdvice(message, traits) : message,
    );
    return this.#rejection;
  }
}

export function tableGone(): ServiceError {
  return validation('The table was dropped or renamed while the statement was running.');
}
