/**
 * Runs a statement on its own connection and streams its rows in chunks.
 *
 *   ready ──next──► running ──(last chunk, error or close)──► the connection is given back
 *
 * DuckDB plans and starts it on the first next(), and returns when it has the first chunk. A result
 * that is closed early is interrupted and drained, because the connection's next statement would
 * otherwise end it silently.
 */

import duckdb from '@duckdb/node-bindings';
import { assert } from '../base/assert.ts';
import type { VectorView } from '../base/rows/vector-view.ts';
import { EngineError, interruptedError, type ThrownErrors, toEngineError } from './engine-error.ts';
import { readVector } from './read-vector.ts';
import type { StatementConnection } from './statement-connection.ts';
import { fromLogicalType, type VectorType } from './vector.ts';

export interface ResultStream {
  /** They are known once next() has returned. */
  readonly columns: readonly { readonly name: string; readonly type: VectorType }[];
  /**
   * Returns the next chunk, or null after the last one. No other call may be pending. Throws
   * EngineError.
   */
  next(): Promise<ResultChunk | null>;
  /**
   * Makes the pending call of next(), or else the next one, throw an EngineError of the kind
   * 'interrupted'. The stream must still be closed.
   */
  interrupt(): void;
  /** Ends the statement and releases its connection. It may be called twice. */
  close(): Promise<void>;
}

/** A chunk keeps its values as long as it is referenced, also when the next one has been read. */
export interface ResultChunk {
  readonly rows: number;
  column(ordinal: number): VectorView;
}

/** The part of AbortSignal that is used here. */
export interface AbortSignalLike {
  readonly aborted: boolean;
  addEventListener(type: 'abort', listener: () => void): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

interface QueryContext {
  readonly sql: string;
  readonly connection: StatementConnection;
  readonly thrown: ThrownErrors;
  readonly signal: AbortSignalLike | undefined;
  /** It is called once, when the connection can be used again. */
  readonly release: () => void;
}

type Columns = readonly { readonly name: string; readonly type: VectorType }[];

/** The binding has no access to the message of an error that occurs after the first chunks. */
const FAILED_WHILE_STREAMING =
  'The query failed after its first rows, probably on a value that cannot be computed. To see ' +
  'the cause, run it with ORDER BY on all of its columns.';

export class QueryStream implements ResultStream {
  columns: Columns = [];
  readonly #context: QueryContext;
  readonly #interruption: Interruption;
  readonly #onAbort = (): void => this.interrupt();
  #result: duckdb.Result | undefined;
  #phase: 'open' | 'released' = 'open';
  #closing: Promise<void> | undefined;

  constructor(context: QueryContext) {
    this.#context = context;
    this.#interruption = new Interruption(context.connection, context.thrown);
    context.signal?.addEventListener('abort', this.#onAbort);
    if (context.signal?.aborted === true) this.interrupt();
  }

  async next(): Promise<ResultChunk | null> {
    if (this.#phase === 'released') return null;
    let chunk: duckdb.DataChunk | null;
    try {
      chunk = await this.#interruption.during(() => this.#fetch());
    } catch (error) {
      await this.close();
      throw error;
    }
    const rows = chunk === null ? 0 : duckdb.data_chunk_get_size(chunk);
    if (chunk !== null && rows > 0) return new Chunk(chunk, rows, this.columns);
    this.#release();
    return null;
  }

  async #fetch(): Promise<duckdb.DataChunk | null> {
    if (this.#result === undefined) {
      this.#result = await this.#context.connection.start(this.#context.sql);
      this.columns = columnsOf(this.#result);
    }
    const result = this.#result;
    const chunk = await duckdb.fetch_chunk(result);
    // The binding reports a failure as the end of the rows. Only the result's type reveals it.
    if (duckdb.result_return_type(result) !== duckdb.ResultType.INVALID) return chunk;
    throw new EngineError('user', FAILED_WHILE_STREAMING);
  }

  interrupt(): void {
    this.#interruption.interrupt();
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    if (this.#phase === 'released') return;
    await this.#interruption.abandon(async () => {
      const result = this.#result;
      while (result !== undefined) {
        const chunk = await duckdb.fetch_chunk(result);
        if (chunk === null || duckdb.data_chunk_get_size(chunk) === 0) return;
      }
    });
    this.#release();
  }

  #release(): void {
    assert(this.#phase === 'open', 'a connection is given back once');
    this.#phase = 'released';
    this.#context.signal?.removeEventListener('abort', this.#onAbort);
    this.#context.connection.end();
    this.#result = undefined;
    this.#context.release();
  }
}

function columnsOf(result: duckdb.Result): Columns {
  const count = duckdb.column_count(result);
  return Array.from({ length: count }, (_, k) => ({
    name: duckdb.column_name(result, k),
    type: fromLogicalType(duckdb.column_logical_type(result, k)),
  }));
}

class Chunk implements ResultChunk {
  readonly rows: number;
  readonly #chunk: duckdb.DataChunk;
  readonly #columns: Columns;
  readonly #views: (VectorView | undefined)[] = [];

  constructor(chunk: duckdb.DataChunk, rows: number, columns: Columns) {
    this.rows = rows;
    this.#chunk = chunk;
    this.#columns = columns;
  }

  column(ordinal: number): VectorView {
    const column = this.#columns[ordinal];
    assert(column !== undefined, `the result has no column ${ordinal}`);
    const view =
      this.#views[ordinal] ??
      readVector(duckdb.data_chunk_get_vector(this.#chunk, ordinal), {
        type: column.type,
        rows: this.rows,
        owner: this.#chunk,
      });
    this.#views[ordinal] = view;
    return view;
  }
}

/**
 * Interrupts a connection's current operation, and records that it did.
 *
 * DuckDB ignores an interrupt that arrives before execution starts, and does not report when it
 * starts. The interrupt is therefore repeated until the operation ends.
 */
const REPEAT_MS = 5;

export class Interruption {
  readonly #connection: StatementConnection;
  readonly #thrown: ThrownErrors;
  #state: 'running' | 'interrupted' = 'running';
  #pending: Promise<unknown> | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(connection: StatementConnection, thrown: ThrownErrors) {
    this.#connection = connection;
    this.#thrown = thrown;
  }

  interrupt(): void {
    this.#state = 'interrupted';
    if (this.#pending !== undefined) this.#interruptRepeatedly();
  }

  /**
   * Runs an operation of the connection. Throws EngineError, with the kind 'interrupted' if
   * interrupt() was called.
   */
  async during<T>(operation: () => Promise<T>): Promise<T> {
    this.#check();
    const result = await this.#attempt(operation);
    this.#check();
    return result;
  }

  /**
   * Interrupts the current operation and waits for it. Then runs `operation` while interrupting it
   * repeatedly.
   */
  async abandon(operation: () => Promise<unknown>): Promise<void> {
    this.interrupt();
    await this.#pending?.catch(() => undefined);
    const pending = this.#attempt(operation);
    this.#interruptRepeatedly();
    // The operation only has to end, whether it fails or not.
    await pending.catch(() => undefined);
  }

  async #attempt<T>(operation: () => Promise<T>): Promise<T> {
    const pending = operation();
    this.#pending = pending;
    try {
      return await pending;
    } catch (error) {
      throw this.#state === 'interrupted' ? interruptedError() : toEngineError(error, this.#thrown);
    } finally {
      this.#pending = undefined;
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
  }

  #check(): void {
    if (this.#state === 'interrupted') throw interruptedError();
  }

  #interruptRepeatedly(): void {
    this.#connection.interrupt();
    this.#timer ??= setInterval(() => this.#connection.interrupt(), REPEAT_MS);
  }
}
