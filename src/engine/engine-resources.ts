/**
 * Adapts the thread count and the memory limit of a DuckDB instance to the statements that run.
 * Both settings apply to the whole instance.
 *
 *     only small statements ──► few threads: each additional one adds 25 % to their CPU time
 *     at least one large one ─► one thread per core
 *     one with large buffers ─► as many threads as have memory for them, at least one
 *
 * Starting and stopping threads is costly, so they stay until a small statement starts.
 *
 * DuckDB allocates vectors of 2,048 rows for each column, operator and thread. It counts them in
 * full and cannot spill them, although most only refer to other vectors and never become resident.
 * If such buffers of one thread exceed their share of the memory limit, the limit is therefore
 * raised by the excess until the statement ends.
 */
import duckdb from '@duckdb/node-bindings';
import { sumOf } from '../base/numbers/arithmetic.ts';

export interface EngineResourceLimits {
  readonly memoryBytes: number;
  readonly smallThreads: number;
  readonly largeThreads: number;
}

export interface StatementDemand {
  readonly isLarge: boolean;
  /** The estimated memory that each thread needs and cannot spill, such as its vectors. */
  readonly threadBytes: number;
}

/** The share of the memory limit that such buffers may take. The rest is for data that spills. */
const BUFFER_SHARE = 0.5;
/** The limit is raised for at most this many statements, so that open results cannot add up. */
const RAISING_STATEMENTS_MAX = 2;

export class EngineResources {
  readonly #connection: duckdb.Connection;
  readonly #limits: EngineResourceLimits;
  readonly #running = new Set<StatementDemand>();
  readonly #target: { threads: number; memoryBytes: number };
  readonly #applied: { threads: number; memoryBytes: number };
  #applying: Promise<void> | undefined;

  /** The instance has been opened with the settings for small statements. */
  constructor(connection: duckdb.Connection, limits: EngineResourceLimits) {
    this.#connection = connection;
    this.#limits = limits;
    this.#target = { threads: limits.smallThreads, memoryBytes: limits.memoryBytes };
    this.#applied = { ...this.#target };
  }

  /** Call before each statement is planned, and pass the same object to end(). */
  async begin(demand: StatementDemand): Promise<void> {
    this.#running.add(demand);
    const { smallThreads, largeThreads } = this.#limits;
    const running = [...this.#running];
    const requested = running.some(({ isLarge }) => isLarge) ? largeThreads : smallThreads;
    this.#target.threads = Math.min(requested, ...running.map((each) => this.#threadsMax(each)));
    const applied = this.#apply();
    if (demand.isLarge || this.#threadsMax(demand) < largeThreads || this.#excessOf(demand) > 0) {
      await applied;
    }
  }

  end(demand: StatementDemand): void {
    this.#running.delete(demand);
    if (this.#excessOf(demand) > 0) void this.#apply();
  }

  async stop(): Promise<void> {
    await this.#applying;
    duckdb.disconnect_sync(this.#connection);
  }

  #threadsMax({ threadBytes }: StatementDemand): number {
    return Math.max(1, Math.floor((this.#limits.memoryBytes * BUFFER_SHARE) / threadBytes));
  }

  #excessOf({ threadBytes }: StatementDemand): number {
    return Math.max(0, Math.ceil(threadBytes - this.#limits.memoryBytes * BUFFER_SHARE));
  }

  async #apply(): Promise<void> {
    const excesses = Array.from(this.#running, (demand) => this.#excessOf(demand));
    const largest = excesses.sort((a, b) => b - a).slice(0, RAISING_STATEMENTS_MAX);
    this.#target.memoryBytes = this.#limits.memoryBytes + sumOf(largest, (bytes) => bytes);
    if (!this.#isApplied()) this.#applying ??= this.#change();
    await this.#applying;
  }

  #isApplied(): boolean {
    const { threads, memoryBytes } = this.#applied;
    return threads === this.#target.threads && memoryBytes === this.#target.memoryBytes;
  }

  async #change(): Promise<void> {
    while (!this.#isApplied()) {
      const { threads, memoryBytes } = this.#target;
      try {
        if (threads !== this.#applied.threads) {
          await duckdb.query(this.#connection, `SET GLOBAL threads = ${threads}`);
          this.#applied.threads = threads;
        } else {
          await duckdb.query(this.#connection, `SET GLOBAL memory_limit = '${memoryBytes} B'`);
          this.#applied.memoryBytes = memoryBytes;
        }
      } catch {
        // DuckDB rejects a limit below what it cannot evict. The next statement tries again.
        if (memoryBytes === this.#target.memoryBytes) break;
      }
    }
    this.#applying = undefined;
  }
}
