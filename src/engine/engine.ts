/**
 * Runs statements in an in-memory DuckDB instance.
 *
 * Each statement has its own connection, which is pooled afterwards. Closing the instance while a
 * statement runs would block the thread forever, so close() first interrupts all statements and
 * waits for them. A worker thread must not exit before close() has completed.
 */

import duckdb from '@duckdb/node-bindings';
import { assert } from '../base/assert.ts';
import { ENGINE_STATEMENTS_MAX } from '../base/limits/query.ts';
import type { VectorView } from '../base/rows/vector-view.ts';
import { TEXT_TOO_LARGE } from '../base/too-large.ts';
import { EngineError, interruptedError, ThrownErrors, toEngineError } from './engine-error.ts';
import { EngineMemory } from './engine-memory.ts';
import { EngineResources } from './engine-resources.ts';
import { type EngineOptions, openDatabase } from './open-database.ts';
import { type AbortSignalLike, QueryStream, type ResultStream } from './query-stream.ts';
import { readVector } from './read-vector.ts';
import type { ScalarFunction } from './scalar-function.ts';
import type { ScanSource } from './scan-source.ts';
import { StatementConnection } from './statement-connection.ts';
import { TileScans } from './tile-scan.ts';
import { fromLogicalType, toLogicalType, type VectorType } from './vector.ts';
import { VectorWriter } from './write-vector.ts';

export interface RunOptions {
  readonly signal?: AbortSignalLike;
  /** Whether more threads make the statement faster. */
  readonly isLarge?: boolean;
  /** The estimated memory that each thread needs and cannot spill (engine-resources.ts). */
  readonly threadBytes?: number;
}

export interface Engine {
  /**
   * Returns the stream of a statement, which is planned and run when that is read. The stream must
   * be read to its end or closed. Throws EngineError.
   */
  run(sql: string, options?: RunOptions): Promise<ResultStream>;
  /** Makes a function callable from SQL. No statement may be running. */
  registerFunction(fn: ScalarFunction): void;
  /** Makes a source readable through tableOf(id) until dropScan(id). */
  addScan(source: ScanSource): number;
  /** Returns the FROM item that reads the source fastest. The row order does not depend on it. */
  tableOf(id: number): string;
  /** Removes a source. All streams that read it must have ended or been closed before. */
  dropScan(id: number): void;
  /** Returns the bytes that DuckDB accounts for, as measured after the previous call. */
  usedBytes(): number;
  /** Returns free memory to the system in the background. */
  releaseMemory(): void;
  /** Interrupts all statements, waits for them, and frees the instance. */
  close(): Promise<void>;
}

/**
 * Each thread of a sort or a grouping has buffers that DuckDB cannot spill. With less memory than
 * this per thread, statements fail that fewer threads would complete.
 */
const THREAD_BYTES_MIN = 32 * 1024 * 1024;

export async function openEngine(options: EngineOptions): Promise<Engine> {
  const thrown = new ThrownErrors();
  const { spillLimit } = options;
  const affordable = Math.max(1, Math.floor(options.memoryLimitBytes / THREAD_BYTES_MIN));
  const threads = Math.min(options.threads, affordable);
  const threadsMax = Math.min(options.threadsMax ?? threads, affordable);
  const database = await openDatabase({ ...options, threads }, thrown);
  const spilling =
    spillLimit && new SpillLimit(await duckdb.connect(database), spillLimit, options.spillTaken);
  await spilling?.apply();
  return new DuckdbEngine({
    database,
    spilling,
    control: await duckdb.connect(database),
    resources: new EngineResources(await duckdb.connect(database), {
      memoryBytes: options.memoryLimitBytes,
      smallThreads: threads,
      largeThreads: threadsMax,
    }),
    memory: new EngineMemory(await duckdb.connect(database)),
    thrown,
    scans: new TileScans(thrown, threadsMax),
  });
}

class DuckdbEngine implements Engine {
  readonly #database: duckdb.Database;
  /** This connection registers functions, and never runs a statement. */
  readonly #control: duckdb.Connection;
  readonly #spilling: SpillLimit | undefined;
  readonly #resources: EngineResources;
  readonly #memory: EngineMemory;
  readonly #thrown: ThrownErrors;
  readonly #scans: TileScans;
  readonly #idle: StatementConnection[] = [];
  readonly #running = new Set<QueryStream>();
  #starting = 0;
  #closing: Promise<void> | undefined;

  constructor(deps: {
    readonly database: duckdb.Database;
    readonly control: duckdb.Connection;
    readonly spilling: SpillLimit | undefined;
    readonly resources: EngineResources;
    readonly memory: EngineMemory;
    readonly thrown: ThrownErrors;
    readonly scans: TileScans;
  }) {
    this.#database = deps.database;
    this.#control = deps.control;
    this.#spilling = deps.spilling;
    this.#resources = deps.resources;
    this.#memory = deps.memory;
    this.#thrown = deps.thrown;
    this.#scans = deps.scans;
    this.#scans.register(deps.control);
  }

  async run(sql: string, options: RunOptions = {}): Promise<ResultStream> {
    if (this.#isClosing()) throw interruptedError();
    if (this.#running.size + this.#starting >= ENGINE_STATEMENTS_MAX) {
      throw new EngineError('internal', `more than ${ENGINE_STATEMENTS_MAX} statements at once`);
    }
    const stream = await this.#open(sql, options);
    if (this.#isClosing()) stream.interrupt();
    return stream;
  }

  /**
   * Creates a stream on a connection of its own. It is counted before it has its connection, so
   * that close() waits for it.
   */
  async #open(
    sql: string,
    { signal, isLarge = false, threadBytes = 0 }: RunOptions,
  ): Promise<QueryStream> {
    const demand = { isLarge, threadBytes };
    this.#starting += 1;
    try {
      await this.#resources.begin(demand);
      const connection = this.#idle.pop() ?? (await StatementConnection.open(this.#database));
      const stream: QueryStream = new QueryStream({
        sql,
        connection,
        thrown: this.#thrown,
        signal,
        release: () => {
          this.#running.delete(stream);
          this.#idle.push(connection);
          this.#memory.invalidate();
          this.#resources.end(demand);
        },
      });
      this.#running.add(stream);
      return stream;
    } catch (error) {
      this.#resources.end(demand);
      throw toEngineError(error, this.#thrown);
    } finally {
      this.#starting -= 1;
    }
  }

  registerFunction(fn: ScalarFunction): void {
    assert(this.#closing === undefined, 'the engine is open');
    // Registering waits for a lock of the catalog, which a statement may hold while it waits for
    // this thread.
    assert(this.#running.size === 0, 'functions are registered before statements run');
    registerFunction(this.#control, fn, this.#thrown);
  }

  addScan(source: ScanSource): number {
    return this.#scans.add(source);
  }

  tableOf(id: number): string {
    return this.#scans.tableOf(id);
  }

  dropScan(id: number): void {
    this.#scans.drop(id);
  }

  usedBytes(): number {
    return this.#memory.usedBytes(this.#isIdle());
  }

  releaseMemory(): void {
    this.#memory.release();
  }

  #isIdle(): boolean {
    return this.#running.size + this.#starting === 0;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    while (this.#running.size > 0 || this.#starting > 0) {
      await Promise.all([...this.#running].map((stream) => stream.close()));
      // Lets statements that were still acquiring a connection join the running set.
      await new Promise<void>((resolve) => setImmediate(resolve));
    }
    await this.#spilling?.stop();
    await this.#resources.stop();
    await this.#memory.stop();
    for (const connection of this.#idle) connection.close();
    duckdb.disconnect_sync(this.#control);
    duckdb.close_sync(this.#database);
  }

  #isClosing(): boolean {
    return this.#closing !== undefined;
  }
}

/**
 * Limits the disk space that one engine may spill to. The limit depends on the free space and is
 * updated in shared memory. It is passed to DuckDB within 100 ms, and DuckDB checks it before
 * writing each block.
 */
const APPLY_MS = 100;

export class SpillLimit {
  readonly #connection: duckdb.Connection;
  readonly #limit: Float64Array;
  readonly #timer: NodeJS.Timeout;
  readonly #takenByOthers: () => number;
  #applied = -1;
  #applying: Promise<void> | undefined;

  constructor(
    connection: duckdb.Connection,
    limit: SharedArrayBuffer,
    takenByOthers: () => number = () => 0,
  ) {
    this.#connection = connection;
    this.#takenByOthers = takenByOthers;
    this.#limit = new Float64Array(limit);
    this.#timer = setInterval(() => void this.apply(), APPLY_MS).unref();
  }

  apply(): Promise<void> {
    this.#applying ??= this.#apply().finally(() => {
      this.#applying = undefined;
    });
    return this.#applying;
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await this.#applying;
    duckdb.disconnect_sync(this.#connection);
  }

  async #apply(): Promise<void> {
    const bytes = Math.max(0, (this.#limit[0] ?? 0) - this.#takenByOthers());
    if (bytes === this.#applied) return;
    try {
      await duckdb.query(this.#connection, `SET GLOBAL max_temp_directory_size = '${bytes} B'`);
      this.#applied = bytes;
    } catch {
      // DuckDB rejects a limit below what it has already spilled. A retry succeeds once that
      // statement has ended.
    }
  }
}

/**
 * Makes a ScalarFunction callable from SQL, on every connection of the instance.
 *
 * DuckDB handles NULL itself only for constants. Other rows with a NULL reach the callback, and
 * their cells may hold anything. So the validity of the result is computed here from that of the
 * arguments.
 */
export function registerFunction(
  connection: duckdb.Connection,
  fn: ScalarFunction,
  thrown: ThrownErrors,
): void {
  const handle = duckdb.create_scalar_function();
  duckdb.scalar_function_set_name(handle, fn.name);
  for (const type of fn.parameters) {
    duckdb.scalar_function_add_parameter(handle, toLogicalType(type));
  }
  duckdb.scalar_function_set_return_type(handle, toLogicalType(fn.result));
  if (fn.nulls === 'called') duckdb.scalar_function_set_special_handling(handle);
  duckdb.scalar_function_set_function(handle, callback(fn, thrown));
  duckdb.register_scalar_function(connection, handle);
  duckdb.destroy_scalar_function_sync(handle);
}

function callback(fn: ScalarFunction, thrown: ThrownErrors): duckdb.ScalarFunctionMainFunction {
  // DuckDB makes one call at a time, on this thread, so one writer serves all statements.
  const writer = new VectorWriter(fn.result);
  return (_info, input, output) => {
    try {
      const rows = duckdb.data_chunk_get_size(input);
      const args = readArguments(fn, input, rows);
      writer.begin(rows);
      fn.run(args, rows, writer);
      if (fn.nulls === 'propagate') propagateNulls(args, rows, writer);
      writer.flush(output, rows);
    } catch (error) {
      throw thrown.mark(isTooLong(error) ? new Error(TEXT_TOO_LARGE) : error);
    }
  };
}

/** Whether V8 threw the error because a string exceeded the maximum length. */
function isTooLong(error: unknown): boolean {
  return error instanceof RangeError && error.message === 'Invalid string length';
}

function readArguments(
  fn: ScalarFunction,
  input: duckdb.DataChunk,
  rows: number,
): readonly VectorView[] {
  const views: VectorView[] = [];
  const count = duckdb.data_chunk_get_column_count(input);
  for (let k = 0; k < count; k++) {
    const vector = duckdb.data_chunk_get_vector(input, k);
    const declared = fn.parameters[k] ?? 'any';
    const type: VectorType =
      declared === 'any' ? fromLogicalType(duckdb.vector_get_column_type(vector)) : declared;
    views.push(readVector(vector, { type, rows, owner: input }));
  }
  return views;
}

function propagateNulls(args: readonly VectorView[], rows: number, writer: VectorWriter): void {
  for (const view of args) {
    if (view.allValid) continue;
    for (let row = 0; row < rows; row++) if (view.isNull(row)) writer.setNull(row);
  }
}
