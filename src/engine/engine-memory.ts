/**
 * Measures the memory of a DuckDB instance, and returns free memory to the operating system. Both
 * run in the background on a connection of their own.
 */
import duckdb from '@duckdb/node-bindings';

const MEASURE = 'SELECT sum(memory_usage_bytes)::DOUBLE FROM duckdb_memory()';
/**
 * With a threshold of zero, DuckDB purges its own allocator and calls glibc's malloc_trim(), which
 * covers the whole process. Node.js has no other way to call it.
 */
const TRIM = [
  `SET GLOBAL allocator_bulk_deallocation_flush_threshold = '0B'`,
  MEASURE,
  'RESET GLOBAL allocator_bulk_deallocation_flush_threshold',
];

export class EngineMemory {
  readonly #connection: duckdb.Connection;
  #bytes = 0;
  #isOutdated = false;
  #isStopped = false;
  #working: Promise<void> | undefined;

  constructor(connection: duckdb.Connection) {
    this.#connection = connection;
  }

  /** To be called when a statement ends. */
  invalidate(): void {
    this.#isOutdated = true;
  }

  /** Returns the last measurement, and starts another unless the instance has been idle since. */
  usedBytes(isIdle: boolean): number {
    if (this.#isOutdated || !isIdle) this.#start(() => this.#measure());
    return this.#bytes;
  }

  release(): void {
    this.#start(async () => {
      // A statement fails if the instance is out of memory. The last still restores the setting.
      for (const sql of TRIM) await duckdb.query(this.#connection, sql).catch(() => {});
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#working;
    duckdb.disconnect_sync(this.#connection);
  }

  /** Skips the work if the connection is busy. Callers repeat their calls periodically. */
  #start(work: () => Promise<void>): void {
    if (this.#isStopped) return;
    this.#working ??= work().finally(() => {
      this.#working = undefined;
    });
  }

  async #measure(): Promise<void> {
    this.#isOutdated = false;
    try {
      const chunk = await duckdb.fetch_chunk(await duckdb.query(this.#connection, MEASURE));
      if (chunk === null) return;
      const cell = duckdb.vector_get_data(duckdb.data_chunk_get_vector(chunk, 0), 8);
      this.#bytes = new DataView(cell.buffer, cell.byteOffset).getFloat64(0, true);
    } catch {
      // An instance that is out of memory cannot answer, so the last measurement stays.
      this.#isOutdated = true;
    }
  }
}
