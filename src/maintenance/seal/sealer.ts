/**
 * Submits jobs to the sealing thread one at a time, and restarts the thread if it dies. The
 * priority of sealing rises as the memory store fills:
 *
 *     under half full    the thread has a lower priority than requests and queries
 *     half full          further jobs run at normal priority, until the store is a quarter full
 *     nearly full        a running compaction is abandoned, so that a flush can begin
 */
import { Worker } from 'node:worker_threads';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { post } from '../../host/threads/thread-messages.ts';
import { systemTimers } from '../../host/timers.ts';
import { type PinObject, type PinRequest, PinServer } from '../../magnetic/api.ts';
import type { MemoryStore, SlabFeed } from '../../memory/api.ts';
import type { SpillJob, SpillResult } from './loaded/load-protocol.ts';
import {
  type FromSealThread,
  SealAbandoned,
  type SealJob,
  type SealResult,
  type SealThreadData,
  type SealThreadJob,
  type SealThreadSettings,
  type ToSealThread,
} from './seal-protocol.ts';

const URGENT_SHARE = 0.5;
const RELAXED_SHARE = 0.25;
export const ABANDON_SHARE = 0.8;
const PRESSURE_POLL_MS = 50;

export interface SealerOptions {
  readonly settings: SealThreadSettings;
  readonly memory: MemoryStore;
  /** Whether the thread keeps its low priority, because its jobs free no memory. */
  readonly isForLoads?: boolean;
  /** The module that the thread runs, for tests. */
  readonly module?: URL;
}

/** Executes seal jobs. Simulations use an implementation that runs on the calling thread. */
export interface Sealer {
  /** With `pinObject`, the job pins each of its objects only while it needs it. */
  seal(job: SealJob, pinObject?: PinObject): Promise<SealResult>;
  /** Returns the numbers in the first column of a statement's result. */
  select?(statement: string): Promise<readonly number[]>;
  stop(): Promise<void>;
}

interface Thread {
  readonly worker: Worker;
  readonly slabFeed: SlabFeed;
  readonly ready: Promise<void>;
  readonly ended: Promise<void>;
  /** Whether the thread has lowered its priority, which it has no permission to raise again. */
  isLowPriority: boolean;
}

type Outcome = Exclude<FromSealThread, { readonly kind: 'ready' } | PinRequest>;

export class ThreadSealer implements Sealer {
  readonly #options: SealerOptions;
  readonly #queue = new SerialQueue();
  readonly #abandon = new Int32Array(new SharedArrayBuffer(4));
  #isStopped = false;
  #thread: Thread | undefined;
  #pending: ((outcome: Outcome) => void) | undefined;
  /** The pins of the running job. */
  #pins: PinServer | undefined;

  constructor(options: SealerOptions) {
    this.#options = options;
  }

  async seal(job: SealJob, pinObject?: PinObject): Promise<SealResult> {
    const pins: PinServer | undefined =
      pinObject &&
      new PinServer(pinObject, (response) => {
        if (this.#thread && this.#pins === pins) post<ToSealThread>(this.#thread.worker, response);
      });
    const outcome = await this.#submit(
      { kind: 'seal', job, pinsObjects: pins !== undefined },
      pins,
    );
    pins?.close();
    if (outcome.kind === 'failed' && pins?.error !== undefined) throw pins.error;
    if (outcome.kind === 'sealed') return outcome.result;
    if (outcome.kind === 'abandoned') throw new SealAbandoned();
    throw new Error(outcome.kind === 'failed' ? outcome.text : 'unexpected response to a seal job');
  }

  async spill(job: SpillJob): Promise<SpillResult> {
    const outcome = await this.#submit({ kind: 'spill', job });
    if (outcome.kind === 'spilled') return outcome.result;
    throw new Error(outcome.kind === 'failed' ? outcome.text : 'unexpected response to a spill');
  }

  /** Runs a SQL statement that writes a file, and returns the number of rows written. */
  async run(statement: string): Promise<number> {
    const [rows = 0] = await this.select(statement);
    return rows;
  }

  async select(statement: string): Promise<readonly number[]> {
    const outcome = await this.#submit({ kind: 'run', statement });
    if (outcome.kind === 'done') return outcome.numbers;
    throw new Error(
      outcome.kind === 'failed' ? outcome.text : 'unexpected response to a statement',
    );
  }

  /** Jobs run in submission order. */
  #submit(job: SealThreadJob, pins?: PinServer): Promise<Outcome> {
    return this.#queue.run(async () => {
      const { memory, isForLoads } = this.#options;
      const staysUrgent = this.#thread?.isLowPriority === false && memory.isFull(RELAXED_SHARE);
      const isUrgent = !isForLoads && (staysUrgent || memory.isFull(URGENT_SHARE));
      if (isUrgent && this.#thread?.isLowPriority) await this.#endThread();
      if (this.#isStopped) return { kind: 'failed', text: 'the sealing thread was stopped' };
      const thread = this.#started();
      thread.isLowPriority ||= !isUrgent;
      await thread.ready;
      Atomics.store(this.#abandon, 0, 0);
      const stopWatching =
        job.kind === 'seal' && job.job.isDeferrable ? this.#watchPressure() : undefined;
      return await new Promise<Outcome>((resolve) => {
        this.#pending = resolve;
        this.#pins = pins;
        post<ToSealThread>(thread.worker, { ...job, isUrgent, slabs: thread.slabFeed.take() });
      }).finally(stopWatching);
    });
  }

  /**
   * Abandons the next job when the store becomes nearly full, until the returned function is
   * called.
   */
  #watchPressure(): (() => void) | undefined {
    const { memory } = this.#options;
    // The scheduler flushes first, so a store that is this full already has nothing to flush.
    if (memory.isFull(ABANDON_SHARE)) return undefined;
    return systemTimers.every(PRESSURE_POLL_MS, () => {
      if (memory.isFull(ABANDON_SHARE)) Atomics.store(this.#abandon, 0, 1);
    });
  }

  /** Resolves when the thread has finished its current job and exited. Later jobs fail. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#endThread();
  }

  async #endThread(): Promise<void> {
    const thread = this.#thread;
    if (thread === undefined) return;
    post<ToSealThread>(thread.worker, { kind: 'stop' });
    await thread.ended;
  }

  #started(): Thread {
    this.#thread ??= this.#start();
    return this.#thread;
  }

  #start(): Thread {
    const { settings, memory, module, isForLoads = false } = this.#options;
    const entry = isForLoads
      ? new URL('./load-thread.js', import.meta.url)
      : new URL('./seal-thread.js', import.meta.url);
    const worker = new Worker(module ?? entry, {
      workerData: {
        ...settings,
        abandon: this.#abandon.buffer,
        isForLoads,
      } satisfies SealThreadData,
      name: 'seal',
    });
    let failure = new Error('the sealing thread ended');
    worker.on('error', (error) => {
      failure = error instanceof Error ? error : new Error(String(error));
    });
    const ready = new Promise<void>((resolve, reject) => {
      worker.on('message', (message: FromSealThread) => {
        if (message.kind === 'ready') resolve();
        else if (message.kind === 'pin' || message.kind === 'unpin')
          void this.#pins?.receive(message);
        else this.#settle(message);
      });
      // The thread may exit before it becomes ready.
      worker.on('exit', () => reject(failure));
    });
    const ended = new Promise<void>((resolve) => {
      worker.on('exit', () => {
        this.#thread = undefined;
        this.#settle({ kind: 'failed', text: String(failure.stack ?? failure) });
        resolve();
      });
    });
    return { worker, slabFeed: memory.createSlabFeed(), ready, ended, isLowPriority: false };
  }

  #settle(outcome: Outcome): void {
    const pending = this.#pending;
    this.#pending = undefined;
    pending?.(outcome);
  }
}
