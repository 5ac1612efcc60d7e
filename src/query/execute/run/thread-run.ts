/**
 * Executes one piece of work in the current thread, and returns its result in pages. Query workers
 * use it (query-thread.ts), and so do the main thread and request threads for small queries
 * (in-place-run.ts, threads/small-queries.ts). The work is one of these:
 *
 *     a physical plan   a whole query, with as many pages as its result needs
 *     a read request    a read of stored rows for another thread or a cache, with one page
 *     a subplan         SQL or PromQL over a share of a query's rows, with one page
 *
 * A plan whose root is PromQL has one page, too. The run opens on the first page request, produces
 * its pages sequentially, and is closed once.
 */

import { assertDefined } from '../../../base/assert.ts';
import { EngineError, type ResultStream } from '../../../engine/api.ts';
import { movableCopy } from '../../../host/threads/thread-messages.ts';
import type { PinObject } from '../../../magnetic/api.ts';
import {
  type FragmentResult,
  RunFailure,
  type RunFailureKind,
  type Subplan,
  scansIn,
} from '../../../operators/api.ts';
import { EvaluationError, responseOf, statesOf } from '../../../promql/api.ts';
import {
  type ReadingThread,
  type ReadRequest,
  readingOf,
  resultBlocks,
  serveRead,
  timed,
} from '../../../scan/api.ts';
import { queryErrorText } from '../../analyse/api.ts';
import type { PhysicalPlan } from '../../physical/physical-plan.ts';
import type { FilesLocation } from '../../results/files/files-task.ts';
import { ResultFiles } from '../../results/files/result-files.ts';
import type { SparePages } from '../../results/page-buffer.ts';
import { PageWriter } from '../../results/page-encoder.ts';
import type { EncodedPage, PageRequest } from '../../results/pages.ts';
import { PlanExecution } from './plan-execution.ts';
import { Interruption } from './run-context.ts';

export type Work = PhysicalPlan | ReadRequest | Subplan;

export type PageResult =
  | { readonly kind: 'page'; readonly page: EncodedPage }
  /** An operator would exceed its limit, or needs an engine that the thread lacks. */
  | { readonly kind: 'given-up' }
  | { readonly kind: 'failed'; readonly failure: RunFailureKind; readonly text: string };

/** Resources shared by all runs of a thread. */
export interface RunningThread extends ReadingThread {
  /** Memory of large pages for reuse; absent if all pages are small. */
  readonly pages?: SparePages;
  /** Where UNLOAD writes its files; absent in threads that do not run it. */
  readonly files?: FilesLocation;
}

const NO_ROWS = new Uint8Array();

export class ThreadRun {
  readonly #thread: RunningThread;
  readonly #work: Work;
  readonly #context: Interruption;
  readonly #execution: PlanExecution;
  #stream: ResultStream | undefined;
  #pages: PageWriter | ResultFiles | undefined;
  #working: Promise<PageResult> | undefined;

  /** With `pinObject`, the run pins each file when it reads it. */
  constructor(thread: RunningThread, work: Work, pinObject?: PinObject) {
    this.#thread = thread;
    this.#work = work;
    this.#context = new Interruption(pinObject);
    this.#execution = new PlanExecution(thread, this.#context);
  }

  /**
   * The error of a file fetch that has failed the run. It is the original error only if the run is
   * in the main thread.
   */
  get fetchError(): unknown {
    return this.#context.fetchError;
  }

  /** Computes the next page. It never rejects: a failure is returned as a result. */
  page(request: PageRequest): Promise<PageResult> {
    this.#working = this.#result(request);
    return this.#working;
  }

  /** Interrupts the run and releases all that it holds in the thread. */
  async close(): Promise<void> {
    this.#context.interrupt();
    this.#stream?.interrupt();
    await this.#working;
    if (this.#pages instanceof ResultFiles) await this.#pages.close();
    await this.#stream?.close();
    await this.#execution.close();
  }

  async #result(request: PageRequest): Promise<PageResult> {
    const work = this.#work;
    try {
      const page = await ('root' in work ? this.#measured(work, request) : this.#read(work));
      return page === undefined ? { kind: 'given-up' } : { kind: 'page', page };
    } catch (thrown) {
      // If a scan has failed, its error is the cause of whatever DuckDB has thrown.
      const error = this.#execution.failure ?? thrown;
      if (error instanceof EngineError) return failed(error);
      if (error instanceof EvaluationError)
        return { kind: 'failed', failure: 'user', text: error.message };
      if (error instanceof RunFailure)
        return { kind: 'failed', failure: error.kind, text: error.message };
      return { kind: 'failed', failure: 'internal', text: String((error as Error).stack ?? error) };
    }
  }

  /** Runs a read request or a subplan. Its result is in the `read` field of a page without rows. */
  async #read(request: ReadRequest | Subplan): Promise<EncodedPage | undefined> {
    const read = await (request.kind === 'subplan'
      ? timed(readingOf(request, this.#context), () => this.#subplan(request))
      : serveRead(request, this.#thread, this.#context));
    return read && { rows: NO_ROWS, rowCount: 0, last: true, progress: 1, read };
  }

  async #subplan(subplan: Subplan): Promise<FragmentResult | undefined> {
    const { program, inputs } = subplan;
    if ('task' in program) {
      const groups = await statesOf(program.task, scansIn(subplan), this.#thread, this.#context);
      return groups.length > subplan.sentBytesMax ? undefined : { blocks: [groups], tiles: [] };
    }
    try {
      this.#stream = await this.#execution.open({ kind: 'sql', text: program.text, inputs });
      const blocks = this.#stream && (await resultBlocks(subplan, this.#stream, this.#context));
      return blocks && { ...blocks, tiles: [], readings: this.#context.readings };
    } catch (error) {
      // Give up instead of failing. Other workers have no more memory than this one, but the
      // process that has planned the query may be able to run it by itself.
      if (error instanceof EngineError && error.kind === 'out-of-memory') return undefined;
      throw error;
    }
  }

  /** Computes a page, and for EXPLAIN ANALYZE records its time and size. */
  #measured(plan: PhysicalPlan, request: PageRequest): Promise<EncodedPage | undefined> {
    const meter = readingOf(plan.root, this.#context);
    if (meter === undefined) return this.#page(plan, request);
    return timed(meter, () => this.#page(plan, request)).then((page) => {
      meter.rows += page?.rowCount ?? 0;
      meter.bytes += page?.rows.length ?? 0;
      return page?.last ? { ...page, readings: this.#context.readings } : page;
    });
  }

  async #page(plan: PhysicalPlan, request: PageRequest): Promise<EncodedPage | undefined> {
    const { root } = plan;
    if (root.kind === 'promql') {
      const rows = movableCopy(await responseOf(root.task, this.#thread, this.#context));
      return { rows, rowCount: 1, last: true, progress: 1 };
    }
    if (this.#pages === undefined) {
      this.#stream = await this.#execution.open(root);
      if (this.#stream === undefined) return undefined;
      this.#pages = this.#pagesOf(plan, this.#stream);
    }
    const page = await this.#pages.next(request);
    return { progress: this.#execution.progress, ...page };
  }

  #pagesOf({ types, files }: PhysicalPlan, stream: ResultStream): PageWriter | ResultFiles {
    if (files === undefined) return new PageWriter(stream, types, this.#thread.pages);
    const location = assertDefined(this.#thread.files, 'a directory for files');
    return new ResultFiles(stream, files, { types, location, turn: () => this.#context.turn() });
  }
}

/** Converts an error of the engine to one in the terms of the query language. */
function failed(error: EngineError): PageResult {
  const { kind, message } = error;
  switch (kind) {
    case 'interrupted':
      return { kind: 'failed', failure: 'cancelled', text: message };
    case 'user':
      return { kind: 'failed', failure: 'user', text: queryErrorText(message) ?? message };
    default:
      return { kind: 'failed', failure: kind, text: String(error.stack ?? message) };
  }
}
