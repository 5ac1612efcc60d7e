/**
 * The main thread's handle to one query worker, a thread that runs queries (query-thread.ts). It
 * starts the thread, and matches the thread's responses to requests. worker-pool.ts owns the
 * handles. A *run* is one statement, or one part of a statement, whose result is requested page by
 * page.
 *
 *   starting ──► running ──────────────────────────────────────────► ended
 *                   └── a cancelled run does not end ──► retired ──►──┘
 *
 * If a worker dies, all its runs fail, `onExit` is called, and the worker pool starts a
 * replacement. If a cancelled run does not end in time, `onLate` is called and the worker may be
 * retired: it gets no new runs, and its thread exits after the last one. The thread cannot be
 * terminated, because that would abort the process while DuckDB is running in it. If the thread
 * does not respond to a ping, all its runs fail.
 *
 * The memory that a run reads is retained until the worker reports the end of the run, or dies.
 */
import { Worker } from 'node:worker_threads';
import { assertDefined } from '../../../base/assert.ts';
import { QUERY_CANCEL_MS_MAX, WORKER_SILENCE_MS_MAX } from '../../../base/limits/query.ts';
import { movable, post } from '../../../host/threads/thread-messages.ts';
import type { Timers } from '../../../host/timers.ts';
import { type PinObject, PinServer } from '../../../magnetic/api.ts';
import type { SlabFeed } from '../../../memory/api.ts';
import { RunFailure, type RunFailureKind } from '../../../operators/api.ts';
import { isSparePage } from '../../results/page-buffer.ts';
import type { EncodedPage, PageRequest } from '../../results/pages.ts';
import type { Work } from './thread-run.ts';
import type { FromWorker, ToWorker, WorkerSettings } from './worker-protocol.ts';

interface PendingPage {
  readonly resolve: (page: EncodedPage | undefined) => void;
  readonly reject: (failure: unknown) => void;
}

/** A run whose end the worker has not reported yet. */
interface OpenRun {
  readonly release: () => void;
  /** Serves the worker's requests to fetch files, and to keep them on disk while it reads them. */
  readonly pins: PinServer | undefined;
  /** Why the main thread has ended the run. The worker may have finished the run before. */
  ended: RunFailureKind | undefined;
  pending: PendingPage | undefined;
  /** Stops the timer that runs since the run was cancelled. */
  stopTimer: (() => void) | undefined;
}

export interface QueryWorkerOptions {
  readonly settings: WorkerSettings;
  readonly slabFeed: SlabFeed;
  readonly timers: Timers;
  /** The module that the thread runs, for tests. */
  readonly module?: URL;
  /** Called if a cancelled run has not ended in time. */
  readonly onLate: () => void;
  /** Called once, when the thread has ended. `error` is set if the thread was not told to end. */
  readonly onExit: (error: Error | undefined, died: 'starting' | 'running') => void;
}

export class QueryWorker {
  readonly #thread: Worker;
  readonly #slabFeed: SlabFeed;
  readonly #timers: Timers;
  readonly #onLate: () => void;
  readonly #runs = new Map<number, OpenRun>();
  readonly #started: Promise<void>;
  #lastRun = 0;
  #state: 'starting' | 'running' | 'ended' = 'starting';
  #stopping = false;
  #retired = false;
  #stopSilenceTimer: (() => void) | undefined;
  #error: Error | undefined;

  constructor(options: QueryWorkerOptions) {
    this.#slabFeed = options.slabFeed;
    this.#timers = options.timers;
    this.#onLate = options.onLate;
    this.#thread = new Worker(options.module ?? new URL('./query-thread.js', import.meta.url), {
      workerData: options.settings,
      name: 'query',
    });
    this.#started = new Promise((resolve, reject) => {
      this.#thread.on('message', (message: FromWorker) => {
        if (message.kind === 'ready') {
          this.#state = 'running';
          resolve();
        } else if (message.kind === 'pong') {
          this.#stopSilenceTimer?.();
          this.#stopSilenceTimer = undefined;
        } else this.#receive(message);
      });
      this.#thread.on('error', (error: Error) => {
        this.#error = error;
        reject(error);
      });
      this.#thread.on('exit', (code) => {
        const died = this.#state === 'starting' ? 'starting' : 'running';
        const error = this.#error ?? (this.#stopping ? undefined : new Error(`exit code ${code}`));
        this.#state = 'ended';
        this.#stopSilenceTimer?.();
        this.#failAll(`the query worker ended: ${error?.message ?? 'stopped'}`);
        this.#releaseAll();
        reject(error ?? new Error('stopped while starting'));
        options.onExit(error, died);
      });
    });
    // The worker pool awaits this promise. A later exit must not be an unhandled rejection.
    this.#started.catch(() => {});
  }

  /** Resolves when the thread has opened its engine. */
  started(): Promise<void> {
    return this.#started;
  }

  /** Whether the worker accepts runs. */
  get isAlive(): boolean {
    return this.#state !== 'ended' && !this.#retired;
  }

  get runs(): number {
    return this.#runs.size;
  }

  /** Number of runs that are making a page. The others wait for their clients. */
  get making(): number {
    return this.#making().length;
  }

  /**
   * Starts a run, and returns its number. `release` is called when the run no longer reads shared
   * memory.
   */
  start(work: Work, release: () => void, pinObject?: PinObject): number {
    const run = ++this.#lastRun;
    if (this.#state === 'ended') {
      release();
      return run;
    }
    const pins =
      pinObject &&
      new PinServer(pinObject, (response) => this.#send({ kind: 'pins', run, response }));
    this.#runs.set(run, {
      release,
      pins,
      ended: undefined,
      pending: undefined,
      stopTimer: undefined,
    });
    const pinsObjects = pins !== undefined;
    this.#send({ kind: 'run', run, work, slabs: this.#slabFeed.take(), pinsObjects });
    return run;
  }

  /**
   * Requests the next page of a run. Only one request may be pending for each run. Resolves with
   * undefined if an operator gives up. Rejects with RunFailure, or with the error of a file that
   * could not be fetched.
   */
  page(run: number, request: PageRequest): Promise<EncodedPage | undefined> {
    const open = this.#runs.get(run);
    if (!open || open.ended) {
      const kind = this.#state === 'ended' ? 'internal' : 'cancelled';
      return Promise.reject(new RunFailure(kind, 'the run has ended'));
    }
    return new Promise((resolve, reject) => {
      open.pending = { resolve, reject };
      this.#send({ kind: 'page', run, request });
    });
  }

  cancel(run: number): void {
    this.#end(run, 'cancelled');
  }

  /** Fails all runs that have a page in progress with the reason `why`. Returns their count. */
  stopActiveRuns(why: RunFailureKind): number {
    const making = this.#making();
    for (const run of making) this.#end(run, why);
    return making.length;
  }

  #making(): readonly number[] {
    return [...this.#runs].flatMap(([run, { pending, ended }]) => (pending && !ended ? run : []));
  }

  #end(run: number, why: RunFailureKind): void {
    const open = this.#runs.get(run);
    if (!open || open.ended) return;
    open.ended = why;
    this.#send({ kind: 'cancel', run });
    open.stopTimer = this.#timers.after(QUERY_CANCEL_MS_MAX, () => this.#late(open));
  }

  /** Accepts no more runs. The thread ends when its last run does. */
  retire(): void {
    this.#retired = true;
    this.#endWhenIdle();
  }

  /** Interrupts all runs and then ends the thread. Terminating it would abort the process. */
  async stop(): Promise<void> {
    const wasStopping = this.#stopping;
    this.#stopping = true;
    if (this.#state === 'ended') return;
    await this.#started.catch(() => {});
    const ended = new Promise<void>((resolve) => this.#thread.once('exit', () => resolve()));
    if (!wasStopping) this.#send({ kind: 'stop' });
    await ended;
  }

  #send(message: ToWorker, memory: readonly ArrayBufferView[] = []): void {
    post(this.#thread, message, memory);
  }

  #receive(message: Exclude<FromWorker, { kind: 'ready' | 'pong' }>): void {
    const run = assertDefined(this.#runs.get(message.run), `run ${message.run} of a query worker`);
    if (message.kind === 'pins') {
      void run.pins?.receive(message.request);
      return;
    }
    if (message.kind === 'ended') {
      this.#runs.delete(message.run);
      run.stopTimer?.();
      run.pins?.close();
      run.release();
      this.#endWhenIdle();
      return;
    }
    const { pending } = run;
    run.pending = undefined;
    if (message.kind === 'page') pending?.resolve(message.page && this.#withFree(message.page));
    else if (run.ended) pending?.reject(new RunFailure(run.ended, message.text));
    else pending?.reject(run.pins?.error ?? new RunFailure(message.failure, message.text));
  }

  /**
   * Adds a `free` function to a page in a reusable buffer, which returns the buffer to the worker.
   */
  #withFree(page: EncodedPage): EncodedPage {
    const { rows } = page;
    if (!isSparePage(rows.buffer)) return page;
    const free = (): void => {
      // A buffer that was already transferred back is detached and has length 0.
      if (this.#state !== 'running' || !isSparePage(rows.buffer)) return;
      this.#send({ kind: 'memory', memory: rows.buffer }, [movable(rows)]);
    };
    return { ...page, free };
  }

  /** Fails the pending page of a cancelled run, and checks whether the thread still responds. */
  #late(run: OpenRun): void {
    const why = run.ended ?? 'cancelled';
    run.pending?.reject(new RunFailure(why, 'the query did not react to its interruption'));
    run.pending = undefined;
    this.#onLate();
    this.#send({ kind: 'ping' });
    this.#stopSilenceTimer ??= this.#timers.after(WORKER_SILENCE_MS_MAX, () =>
      this.#failAll('the query worker does not answer'),
    );
  }

  #failAll(text: string): void {
    for (const [number, run] of this.#runs) {
      run.pending?.reject(new RunFailure('internal', text));
      run.pending = undefined;
      if (!run.ended) this.#send({ kind: 'cancel', run: number });
      run.ended ??= 'internal';
    }
  }

  #releaseAll(): void {
    for (const run of this.#runs.values()) {
      run.stopTimer?.();
      run.pins?.close();
      run.release();
    }
    this.#runs.clear();
  }

  #endWhenIdle(): void {
    if (!this.#retired || this.#runs.size > 0 || this.#stopping) return;
    this.#stopping = true;
    this.#send({ kind: 'stop' });
  }
}
