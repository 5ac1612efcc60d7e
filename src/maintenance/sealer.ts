/** Submits jobs to the sealing thread one at a time, and restarts the thread if it dies. */
import { Worker } from 'node:worker_threads';
import { SerialQueue } from '../base/serial-queue.ts';
import { post } from '../host/thread-messages.ts';
import type { MemoryStore, SlabFeed } from '../memory/api.ts';
import type {
  FromSealThread,
  SealJob,
  SealResult,
  SealThreadJob,
  SealThreadSettings,
  ToSealThread,
} from './seal-protocol.ts';

export interface SealerOptions {
  readonly settings: SealThreadSettings;
  readonly memory: MemoryStore;
  /** The module that the thread runs, for tests. */
  readonly module?: URL;
}

/** Executes seal jobs. Simulations use an implementation that runs on the calling thread. */
export interface Sealer {
  seal(job: SealJob): Promise<SealResult>;
  stop(): Promise<void>;
}

interface Thread {
  readonly worker: Worker;
  readonly slabFeed: SlabFeed;
  readonly ready: Promise<void>;
  readonly ended: Promise<void>;
}

type Outcome = Exclude<FromSealThread, { readonly kind: 'ready' }>;

export class ThreadSealer implements Sealer {
  readonly #options: SealerOptions;
  readonly #queue = new SerialQueue();
  #isStopped = false;
  #thread: Thread | undefined;
  #pending: ((outcome: Outcome) => void) | undefined;

  constructor(options: SealerOptions) {
    this.#options = options;
  }

  async seal(job: SealJob): Promise<SealResult> {
    const outcome = await this.#submit({ kind: 'seal', order: job });
    if (outcome.kind === 'sealed') return outcome.result;
    throw new Error(outcome.kind === 'failed' ? outcome.text : 'unexpected response to a seal job');
  }

  /** Runs a SQL statement that writes a file, and returns the number of rows written. */
  async run(statement: string): Promise<number> {
    const outcome = await this.#submit({ kind: 'run', statement });
    if (outcome.kind === 'done') return outcome.rows;
    throw new Error(
      outcome.kind === 'failed' ? outcome.text : 'unexpected response to a statement',
    );
  }

  /** Jobs run in submission order. */
  #submit(job: SealThreadJob): Promise<Outcome> {
    return this.#queue.run(async () => {
      if (this.#isStopped) return { kind: 'failed', text: 'the sealing thread was stopped' };
      const thread = this.#started();
      await thread.ready;
      return await new Promise((resolve) => {
        this.#pending = resolve;
        post<ToSealThread>(thread.worker, { ...job, slabs: thread.slabFeed.take() });
      });
    });
  }

  /** Resolves when the thread has finished its current job and exited. Later jobs fail. */
  async stop(): Promise<void> {
    this.#isStopped = true;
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
    const { settings, memory, module } = this.#options;
    const worker = new Worker(module ?? new URL('./seal-thread.js', import.meta.url), {
      workerData: settings,
      name: 'seal',
    });
    let failure = new Error('the sealing thread ended');
    worker.on('error', (error) => {
      failure = error instanceof Error ? error : new Error(String(error));
    });
    const ready = new Promise<void>((resolve, reject) => {
      worker.on('message', (message: FromSealThread) => {
        if (message.kind === 'ready') resolve();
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
    return { worker, slabFeed: memory.createSlabFeed(), ready, ended };
  }

  #settle(outcome: Outcome): void {
    const pending = this.#pending;
    this.#pending = undefined;
    pending?.(outcome);
  }
}
