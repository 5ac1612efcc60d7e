/**
 * The rows that a transaction appends to one table. They take the path of all writes or that of
 * bulk loads, but carry the transaction's id, which hides and locks them until it ends
 * (docs/decisions/0052-snapshots-hide-uncommitted-rows.md).
 */

import type { Nanos } from '../base/brand.ts';
import type { CreatorOf } from '../base/caller.ts';
import { INSERT_UNDONE_MEASURES_MAX } from '../base/limits/batch-load.ts';
import { larger, smaller } from '../base/numbers/arithmetic.ts';
import { msRangeOf } from '../base/time/ms-ranges.ts';
import { ALL_TIMES } from '../base/types.ts';
import type { LoadOptions } from '../bulk/api.ts';
import type { TableEntry } from '../catalog/api.ts';
import { openInsert } from '../catalog/api.ts';
import type { Ingest, RecordBatch, WriteSettings } from '../ingest/api.ts';
import type { RowTimes } from '../mutations/api.ts';
import type { QueryEngine } from '../query/execute/api.ts';
import type { CommitContext } from './commit-changes.ts';
import { tableGone } from './rollback.ts';
import type { TransactionLogDeps } from './transaction-log.ts';
import { abortError, type TransactionLog } from './transaction-log.ts';

export interface AppendDeps extends TransactionLogDeps {
  readonly ingest: Pick<Ingest, 'write'>;
  readonly engine: Pick<QueryEngine, 'rows'>;
  readonly creatorOf: CreatorOf;
}

export class AppendedRows {
  readonly table: TableEntry;
  /** The settings that the batches must have. */
  readonly settings: Pick<WriteSettings, 'load' | 'isInsert'>;
  /** Aborts with the transaction's signal, and when another process has aborted the transaction. */
  readonly signal: AbortSignal;
  /** Rows that are durable, including those that were equal to stored ones. */
  written = 0;
  /** Contains the times of all rows that may have been written. Null if there are none. */
  times: RowTimes | null = null;
  readonly #id: string;
  readonly #deps: AppendDeps;
  readonly #log: TransactionLog;
  readonly #aborted = new AbortController();
  #hasRepeated = false;
  #counted: Promise<number> | undefined;

  constructor(table: TableEntry, { id, log, signal }: CommitContext, deps: AppendDeps) {
    this.table = table;
    this.settings = { load: id, isInsert: true };
    this.signal = AbortSignal.any([signal, this.#aborted.signal]);
    this.#id = id;
    this.#deps = deps;
    this.#log = log;
  }

  /** The options that make a BulkLoad write these rows. */
  get loadOptions(): Pick<
    LoadOptions,
    'ingest' | 'settings' | 'signal' | 'onWriting' | 'onWritten'
  > {
    return {
      ingest: this,
      settings: this.settings,
      signal: this.signal,
      onWriting: (times) => this.#noteTimes(times),
      onWritten: (rows, repeated) => this.#noteWritten(rows, repeated),
    };
  }

  /** Like Ingest.write(). It must not be called after count(). */
  async write(batch: RecordBatch, accountId: string): ReturnType<Ingest['write']> {
    const { catalog, ingest } = this.#deps;
    // Ingest finds a table by its name, which another table may have taken by now.
    if (catalog.forAccount(accountId).findTable(batch)?.id !== this.table.id) throw tableGone();
    const insert = openInsert(catalog.state.inserts, this.#id);
    if (insert === undefined || insert.isAborted) this.#aborted.abort(abortError(insert));
    this.signal.throwIfAborted();
    const names = this.#unrecordedMeasures(batch, insert?.newMeasures ?? []);
    if (names.length > 0) await this.#log.addMeasures(this.#id, names);
    if (batch.settings.isCheck) return await ingest.write(batch, accountId);
    if (batch.records > 0) this.#noteTimes(timesOf(batch));
    const outcome = await ingest.write(batch, accountId);
    const rejected = outcome.kind === 'rejected' ? outcome.rejected.length : 0;
    this.#noteWritten(batch.records - rejected, outcome.repeated);
    return outcome;
  }

  /** It must be called before rows of these times are stored. */
  #noteTimes({ minTime, maxTime }: { readonly minTime: bigint; readonly maxTime: bigint }): void {
    const { fromTime = minTime, untilTime = maxTime } = this.times ?? {};
    this.times = {
      fromTime: smaller(fromTime, minTime) as Nanos,
      untilTime: smaller(larger(untilTime, maxTime + 1n), ALL_TIMES.untilTime) as Nanos,
    };
  }

  /** It must be called when such rows are durable. `repeated` of them were equal to stored ones. */
  #noteWritten(rows: number, repeated: number): void {
    this.written += rows;
    this.#hasRepeated ||= repeated > 0;
  }

  /** Resolves with the number of rows that the table gains, or in which it gets new values. */
  count(): Promise<number> {
    this.#counted ??= this.#count();
    return this.#counted;
  }

  async #count(): Promise<number> {
    if (!this.#hasRepeated || this.times === null) return this.written;
    // A batch that got no response is sent again, so a repeated row may be one of its own.
    const { catalog, engine, creatorOf } = this.#deps;
    const sql = `the rows of transaction ${this.#id}`;
    const caller = creatorOf(catalog.forAccount(this.table.account).accountId, undefined, sql);
    const times = msRangeOf(this.times.fromTime, this.times.untilTime - 1n);
    const read = {
      kind: 'appended-count',
      table: this.table.id,
      transaction: this.#id,
      times,
    } as const;
    let count = 0;
    for await (const rows of engine.rows({ sql, caller, read, signal: this.signal }))
      count += Number(rows[0]?.[0] ?? 0);
    return count;
  }

  /** Returns the measure names that the batch adds to the table, which a rollback has to know. */
  #unrecordedMeasures({ series, records }: RecordBatch, recorded: readonly string[]) {
    const { measures, kind } = this.table.schema;
    if (recorded.length >= INSERT_UNDONE_MEASURES_MAX || kind.fixedMeasureName) return [];
    const names = new Set(series.slice(0, records).map((each) => each!.form.measureName));
    return [...names].filter((name) => !measures.has(name) && !recorded.includes(name));
  }
}

function timesOf({ time, records }: RecordBatch): { minTime: bigint; maxTime: bigint } {
  let [minTime, maxTime] = [time.i64[0]!, time.i64[0]!];
  for (const each of time.i64.subarray(1, records)) {
    if (each < minTime) minTime = each;
    if (each > maxTime) maxTime = each;
  }
  return { minTime, maxTime };
}
