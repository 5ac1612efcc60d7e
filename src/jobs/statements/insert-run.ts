/**
 * Writes the rows of one INSERT or CREATE TABLE … AS:
 *
 *   page of the query ─► records (value-records.ts) ─► RecordWriter ─► ingest
 *
 * The next page is requested when the writer has taken the last one, and the writer waits while the
 * memory store is short of space. The first rejected row stops the run. Rows have version 1, so a
 * retry finds its own rows as duplicates and stores nothing twice.
 */

import { assertDefined } from '../../base/assert.ts';
import type { CreatorOf } from '../../base/caller.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import { INSERT_RETRY_MS_MAX, INSERT_UNDONE_MEASURES_MAX } from '../../base/limits/batch-load.ts';
import { LOAD_COLUMN_NAME } from '../../base/load-column.ts';
import { msRangeOf } from '../../base/ms-ranges.ts';
import { quotedName } from '../../base/sql-quotes.ts';
import type { Catalog, TableEntry } from '../../catalog/api.ts';
import { Backoff } from '../../host/backoff.ts';
import type { Clock } from '../../host/clock.ts';
import { nextTurn, type Timers } from '../../host/timers.ts';
import type { DecodedWrite, Ingest } from '../../ingest/api.ts';
import {
  type InsertRequest,
  inRange,
  type QueryService,
  qualifiedName,
} from '../../query/execute/api.ts';
import { LoadStopped } from '../batch-load/load-stopped.ts';
import { RecordWriter } from '../batch-load/record-writer.ts';
import { pagesOf } from '../server-step.ts';
import { ValueRecords } from './value-records.ts';

export interface InsertDeps {
  readonly catalog: Catalog;
  readonly ingest: Pick<Ingest, 'write'>;
  readonly queries: QueryService;
  readonly creatorOf: CreatorOf;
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
  /** Those of them that were equal to stored ones, which may be of an earlier attempt. */
  repeated = 0;
  /** Whether a write has failed, of which any part may have been stored. */
  isInDoubt = false;
  readonly #deps: InsertDeps;
  readonly #table: TableEntry;
  readonly #request: InsertRequest;
  readonly #signal: AbortSignal;
  readonly #writer: RecordWriter;
  /** The measure names that the rows add to the table. */
  readonly #newMeasures = new Set<string>();
  #times: { first: bigint; last: bigint } | undefined;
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
      onStored: (records, repeated) => {
        this.repeated += repeated;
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

  /** Resolves with the number of rows that this statement has added, in any of its attempts. */
  async addedRows(): Promise<number> {
    return this.repeated === 0 ? this.rows : await this.#onOwnRows('EXPLAIN DELETE');
  }

  async rollBack(): Promise<void> {
    if (this.rows > 0) await this.#onOwnRows('DELETE');
    const now = this.#deps.catalog.tableById(this.#table.id)?.schema.measures;
    try {
      for (const name of [...this.#newMeasures].filter((each) => now?.has(each))) {
        await this.#step(
          `ALTER TABLE ${qualifiedName(this.#table)} DROP MEASURE ${quotedName(name)}`,
        );
      }
    } catch {
      // Other clients are writing, and may use these names too.
    }
  }

  async #onOwnRows(verb: 'DELETE' | 'EXPLAIN DELETE'): Promise<number> {
    const { first, last } = assertDefined(this.#times, 'the times of the rows');
    const { loadId } = this.#request;
    const condition = `${LOAD_COLUMN_NAME} = '${loadId}' AND ${inRange('time', msRangeOf(first, last))}`;
    return await this.#step(`${verb} FROM ${qualifiedName(this.#table)} WHERE ${condition}`);
  }

  /** Resolves with the number in the statement's result. */
  async #step(sql: string): Promise<number> {
    const { catalog, queries, creatorOf } = this.#deps;
    const { accountId } = catalog.forAccount(this.#table.account);
    const pages = pagesOf(queries, {
      sql,
      caller: creatorOf(accountId, undefined, `INSERT ${this.#request.loadId}`),
      serverStep: { table: this.#table.id },
      signal: this.#signal,
    });
    let count = 0;
    for await (const rows of pages) count += Number(rows[0]?.[0] ?? 0);
    return count;
  }

  #noteTime(time: bigint): void {
    this.#times ??= { first: time, last: time };
    if (time < this.#times.first) this.#times.first = time;
    if (time > this.#times.last) this.#times.last = time;
  }

  async #copyRows(): Promise<void> {
    const { columns, pages } = this.#request;
    const writer = this.#writer;
    const [only = FIRST_MEASURE_NAME, other] = this.#table.schema.measureNames;
    const records = new ValueRecords(columns, other === undefined ? only : undefined);
    const rowsPerTurn = Math.ceil(VALUES_PER_TURN / columns.length);
    const timeAt = columns.findIndex(({ kind }) => kind === 'time');
    let number = 0;
    for await (const rows of pages) {
      for (const row of rows) {
        number += 1;
        const reason = records.decode(row, writer.batch.decoded);
        if (reason !== undefined) this.#reject(reason, number);
        if (this.#rejection !== undefined) throw this.#rejection;
        this.#signal.throwIfAborted();
        this.#noteTime(row[timeAt] as bigint);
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
    for (const name of decoded.measureName.slice(0, decoded.records)) {
      const isNew = name !== undefined && !this.#table.schema.measures.has(name);
      if (isNew && this.#newMeasures.size < INSERT_UNDONE_MEASURES_MAX) this.#newMeasures.add(name);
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
