/**
 * Runs a prepared query, and returns its result as a source of pages. It is the half of
 * query-engine.ts that follows statement-preparer.ts. First the query's files are fetched, and its
 * *exchanges* run, which are the parts that other threads or processes compute (run-exchanges.ts).
 * The rest of the plan then runs in one thread:
 *
 *     it reads little and needs no SQL ──────────────► in this thread, immediately
 *     all others ─────────────► wait for a permit ───► in a query worker
 *
 * An operator may *give up* before the first page if it exceeds a limit, such as the number of
 * groups. The statement is then prepared again, with *subplans*, in which other processes run SQL
 * on shares of the rows and merge the groups. If it already had subplans or can have none, it is
 * prepared for one worker. It is also prepared again if it may have failed in a row that it
 * excludes (early-failures.ts).
 *
 * A page in progress occupies a thread of the process's thread pool. More concurrent pages than
 * cores would only slow each other down and leave no threads for file I/O, so concurrency is
 * limited and accounts are served in turn (semaphore.ts).
 */

import { assert, assertDefined } from '../../../base/assert.ts';
import type { Caller } from '../../../base/caller.ts';
import { type CancelWait, Semaphore } from '../../../base/concurrency/semaphore.ts';
import { ServiceError } from '../../../base/errors.ts';
import { type FastPath, FastPaths } from '../../../base/fast-paths.ts';
import {
  QUERIES_RUNNING_PER_WORKER,
  QUERIES_STREAMING_MAX,
  QUERIES_WAITING_MAX,
  QUERY_PAGE_BYTES_MAX,
  QUERY_QUEUE_MS_MAX,
} from '../../../base/limits/query.ts';
import { queryConcurrencyOf } from '../../../catalog/api.ts';
import { cacheInHeap } from '../../../host/memory/memory-budget.ts';
import { ReadCancelled, SummaryCache } from '../../../magnetic/api.ts';
import { RunFailure, THRESHOLDS } from '../../../operators/api.ts';
import { TileDictionaries } from '../../../scan/api.ts';
import { writeSpooled } from '../../lower/api.ts';
import { afterExchanges, exchangesOf, type PhysicalPlan } from '../../physical/physical-plan.ts';
import { fitsInPlace } from '../../physical/placement.ts';
import { FetchedPages } from '../../results/fetched-pages.ts';
import { FixedPages } from '../../results/fixed-pages.ts';
import { SparePages } from '../../results/page-buffer.ts';
import type { Attempt, PageRequest, PageSource } from '../../results/pages.ts';
import type { PreparedQuery } from '../prepare/open-statement.ts';
import type { PlannedQuery } from '../prepare/plan-statement.ts';
import { InPlaceRun } from '../run/in-place-run.ts';
import type { RunningThread } from '../run/thread-run.ts';
import { Analysis } from './analysis.ts';
import { withoutEarlyFailures } from './early-failures.ts';
import { FallbackPages } from './fallback-pages.ts';
import { type ExchangeResults, runExchanges } from './run-exchanges.ts';
import type {
  PreparerOptions,
  Reopening,
  StatementPreparer,
  StatementRequest,
} from './statement-preparer.ts';
import { handoverOf, PartPages } from './unload-parts.ts';

export interface StatementPagesOptions extends PreparerOptions {
  readonly preparer: StatementPreparer;
}

type Runnable = Pick<PreparedQuery, 'physical' | 'release' | 'pinObject'>;

/**
 * The account under which a statement queues for a worker, and how long it may wait. A statement
 * that runs several plans passes the same object with each.
 */
export type Queueing = Pick<Caller, 'accountId'> & Pick<StatementRequest, 'queueMsMax'>;

/** One attempt to run a statement. */
interface Running {
  readonly request: StatementRequest;
  readonly analysis: Analysis | undefined;
  /** Whether an earlier plan has given up. */
  readonly hasGivenUp: boolean;
  /** Present if the rows go to this local file. */
  readonly spoolPath?: string;
  /** Set if only rows of the first snapshot are of use, so that it fails if its plan gives up. */
  readonly needsSameSnapshot?: true;
}

/** Makes the result of a statement from the rows of its query, as INSERT and UNLOAD do. */
export type ConsumeRows = (rows: PageSource) => PageSource;

/**
 * Requests a page in the encoding that valuesOf() decodes, for rows that the server itself reads.
 */
export const VALUES_PAGE: PageRequest = {
  rowsMax: Number.MAX_SAFE_INTEGER,
  bytesMax: QUERY_PAGE_BYTES_MAX,
  encoding: 'values',
};

export class StatementPages {
  readonly #options: StatementPagesOptions;
  /** Limits the pages that query workers compute at the same time. */
  readonly #permits: Semaphore;
  /** A further limit for plans that stream the rows of objects to DuckDB (isStreamed()). */
  readonly #streaming = new Semaphore(QUERIES_STREAMING_MAX, { lineMax: QUERIES_WAITING_MAX });
  /** The statements of which a plan has begun in a query worker. */
  readonly #begun = new WeakSet<Queueing>();
  readonly #mainThread: RunningThread;

  constructor(options: StatementPagesOptions) {
    this.#options = options;
    const summaries = new SummaryCache(options.workerPool.summaryBytesMax);
    options.memoryBudget?.add(cacheInHeap('summary_cache', summaries));
    this.#mainThread = {
      engine: undefined,
      slabs: options.memory.slabs,
      dictionaries: new TileDictionaries(),
      summaries,
      pages: new SparePages(),
    };
    this.#permits = new Semaphore(options.workerPool.workers * QUERIES_RUNNING_PER_WORKER, {
      lineMax: QUERIES_WAITING_MAX,
      maxOf: (accountId) =>
        queryConcurrencyOf(options.catalog.forAccount(accountId).state.settings),
    });
  }

  /** Whether a query worker is making a page. */
  get isBusy(): boolean {
    return this.#permits.running > 0;
  }

  /**
   * Returns the pages of the query's result, or of its EXPLAIN ANALYZE report. The source releases
   * the query's snapshot when it ends or is cancelled.
   */
  of(prepared: PreparedQuery, request: StatementRequest, consume?: ConsumeRows): PageSource {
    const analysis = prepared.analyzed && new Analysis(prepared.analyzed, this.#options.clock);
    const rows = this.#retriedRowsOf(prepared, { request, analysis, hasGivenUp: false });
    const watched = analysis?.watching(rows) ?? rows;
    const result = consume?.(watched) ?? watched;
    return analysis?.reportOn(result) ?? result;
  }

  /** Returns the pages of the probe of a join, which never runs again in another snapshot. */
  ofProbe(prepared: PreparedQuery, request: StatementRequest): PageSource {
    return this.#rowsOf(prepared, {
      request,
      analysis: undefined,
      hasGivenUp: false,
      needsSameSnapshot: true,
    });
  }

  /** Writes the rows of a query to a local file. The only row of the result has their count. */
  intoFile(prepared: PreparedQuery, request: StatementRequest, spoolPath: string): PageSource {
    const running = { request, analysis: undefined, hasGivenUp: false, spoolPath };
    return this.#retriedRowsOf(prepared, running);
  }

  /** Runs a plan that reads no table in a query worker, and yields its pages. */
  async *pagesOfPlan(
    physical: PhysicalPlan,
    queueing: Queueing,
    signal: AbortSignal,
    request: PageRequest,
  ): AsyncGenerator<Uint8Array> {
    const run = this.#inWorkerPool({ physical, release: () => {}, pinObject: undefined }, queueing);
    const cancel = (): void => run.cancel();
    signal.addEventListener('abort', cancel, { once: true });
    let isLast = false;
    try {
      while (!isLast) {
        if (signal.aborted) throw new RunFailure('cancelled', 'cancelled');
        const page = assertDefined(await run.page(request), 'a page of SQL');
        isLast = page.last;
        yield page.rows;
      }
    } finally {
      signal.removeEventListener('abort', cancel);
      if (!isLast) cancel();
    }
  }

  /**
   * Runs the query, and again with fewer fast paths after a failure that one of them may have
   * caused. `disabled` are the fast paths that earlier failures have ruled out.
   */
  #retriedRowsOf(
    prepared: PreparedQuery,
    running: Running,
    disabled: readonly FastPath[] = [],
  ): PageSource {
    const { planned } = prepared;
    return withoutEarlyFailures(this.#rowsOf(prepared, running), prepared, disabled, (paths) => {
      const fastPaths = new FastPaths([...planned.fastPaths.disabled, ...paths]);
      return new FetchedPages(async (signal) => {
        const options = { signal, hasGivenUp: false, isAlone: false };
        const next = await this.#reopen({ ...planned, fastPaths }, running, options);
        return next instanceof FixedPages ? next : this.#retriedRowsOf(next, running, paths);
      });
    });
  }

  /**
   * Fetches the plan's files and runs its exchanges, if it has any, and then runs the rest of it.
   */
  #rowsOf(prepared: PreparedQuery, running: Running): PageSource {
    const { physical, fetch } = prepared;
    const exchanges = exchangesOf(physical);
    if (fetch === undefined && exchanges.length === 0) return this.#run(prepared, running);
    const { request, analysis } = running;
    const release = (): void => {
      prepared.release();
      const [{ handed }, handover] = [this.#options.magnetic, handoverOf(exchanges)];
      // Delete the files that the subplans of an UNLOAD have written. Those that cannot be deleted
      // now are collected as orphans later.
      if (handover) handed.delete(handed.list(handover)).catch(() => {});
    };
    return new FetchedPages(async (signal) => {
      let results: ExchangeResults | undefined;
      try {
        signal.throwIfAborted();
        const account = request.caller.accountId;
        const run = { account, fetched: fetch?.(signal), signal, onRun: analysis?.onExchangeRun };
        results = await runExchanges(exchanges, run, this.#options);
        if (signal.aborted) throw new RunFailure('cancelled', 'cancelled');
        if (results !== undefined)
          return this.#runAfter(results, { ...prepared, release }, running);
      } catch (error) {
        release();
        throw error instanceof ReadCancelled ? new RunFailure('cancelled', 'cancelled') : error;
      }
      release();
      return await this.#again(prepared, running, signal);
    });
  }

  /**
   * Continues with the results of the exchanges. If subplans have written the files of an UNLOAD,
   * those are the result, and nothing is left to run.
   */
  #runAfter(results: ExchangeResults, prepared: PreparedQuery, running: Running): PageSource {
    running.analysis?.addResults(results);
    const files = [...results.values()].flat().flatMap((result) => result.files ?? []);
    if (files.length > 0) return new PartPages(files, this.#options.magnetic, prepared.release);
    const physical = afterExchanges(prepared.physical, (exchange) => results.get(exchange)!);
    return this.#run({ ...prepared, physical }, running);
  }

  /** Runs a plan that has no exchanges. */
  #run(prepared: PreparedQuery, running: Running): PageSource {
    const { release, pinObject } = prepared;
    const { spoolPath } = running;
    const physical = spoolPath === undefined ? prepared.physical : intoFile(prepared, spoolPath);
    const inWorker = () =>
      new FallbackPages(
        this.#inWorkerPool({ physical, release, pinObject }, queueingOf(running.request)),
        () => new FetchedPages((signal) => this.#again(prepared, running, signal)),
      );
    return fitsInPlace(physical, this.#options.thresholds ?? THRESHOLDS)
      ? new InPlaceRun(this.#mainThread, physical, { release, inWorker, pinObject })
      : inWorker();
  }

  /**
   * Prepares and runs the statement again after an operator has given up. The first plan has
   * already released its snapshot.
   */
  async #again({ planned, physical }: PreparedQuery, running: Running, signal: AbortSignal) {
    if (running.needsSameSnapshot) throw new RunFailure('out-of-memory', 'the plan has given up');
    const isAlone = exchangesOf(physical).some(({ fragments }) => fragments[0]?.kind === 'subplan');
    assert(isAlone || !running.hasGivenUp, 'a plan for one worker does not give up');
    const next = await this.#reopen(planned, running, { signal, hasGivenUp: true, isAlone });
    return next instanceof FixedPages ? next : this.#rowsOf(next, { ...running, hasGivenUp: true });
  }

  async #reopen(planned: PlannedQuery, { request, analysis }: Running, options: Reopening) {
    const next = await this.#options.preparer.reopen(planned, request, options);
    if (next.kind === 'fixed') return new FixedPages(next.result);
    assert(next.kind === 'query', 'a query stays one');
    if (!hasSameColumns(planned, next.planned)) {
      next.release();
      const text = 'The columns of a table changed while the statement ran. Retry the request.';
      throw new ServiceError('ThrottlingException', text);
    }
    if (next.analyzed !== undefined) analysis?.restart(next.analyzed);
    return next;
  }

  /**
   * Runs a plan in a query worker. Each page waits for a permit of its own, so a slow client holds
   * none between its requests. Only the wait for the first page of a statement has a time limit, so
   * that its later plans are not throttled because they wait behind its earlier ones.
   */
  #inWorkerPool({ physical, release, pinObject }: Runnable, queueing: Queueing): Attempt {
    const { accountId, queueMsMax = QUERY_QUEUE_MS_MAX } = queueing;
    const { workerPool, metrics, timers } = this.#options;
    const run = workerPool.run(physical, release, pinObject);
    let hasBegun = false;
    let leave: CancelWait = () => {};
    let stopTimer = (): void => {};
    const onWait = (leaveLine: CancelWait): void => {
      leave = leaveLine;
      stopTimer = timers.after(queueMsMax, () => {
        if (!this.#begun.has(queueing)) leaveLine(overloadedError());
      });
    };
    const onStreamingWait = (leaveLine: CancelWait): void => {
      leave = leaveLine;
    };
    return {
      page: async (request) => {
        const begin = () => {
          hasBegun = true;
          this.#begun.add(queueing);
          return run.page(request);
        };
        const admit = () => this.#permits.run(begin, accountId, onWait);
        const page = isStreamed(physical)
          ? this.#streaming.run(admit, accountId, onStreamingWait)
          : admit();
        metrics.waiting.set(this.#permits.waiting);
        try {
          return await page;
        } catch (error) {
          if (!hasBegun) run.cancel();
          throw error;
        } finally {
          stopTimer();
          metrics.waiting.set(this.#permits.waiting);
        }
      },
      cancel: () => {
        run.cancel();
        leave(new RunFailure('cancelled', 'cancelled'));
      },
    };
  }
}

/** Wraps the plan's SQL so that DuckDB writes the rows to a file, and returns their count. */
function intoFile({ physical: { root }, planned }: PreparedQuery, path: string): PhysicalPlan {
  assert(root.kind === 'sql', 'a query whose rows are spooled ends in SQL');
  const names = planned.query.columns.map(({ name }) => name);
  return {
    root: { ...root, text: writeSpooled(root.text, names, path) },
    types: [{ kind: 'bigint' }],
  };
}

/**
 * Whether a statement that was planned again still has the same result columns. That matters only
 * if it changes a table, because the code that consumes its rows was set up for the first plan.
 */
function hasSameColumns(before: PlannedQuery, after: PlannedQuery): boolean {
  if ((before.insertion ?? before.change) === undefined) return true;
  const namesIn = ({ query }: PlannedQuery) => query.columns.map(({ name }) => name).join();
  return namesIn(before) === namesIn(after);
}

/**
 * Whether a scan fetches objects one by one and passes their rows to DuckDB, instead of DuckDB
 * reading the files itself.
 */
function isStreamed({ root }: PhysicalPlan): boolean {
  return root.kind === 'sql' && root.inputs.some((input) => 'streamedRows' in input);
}

function queueingOf({ caller: { accountId }, queueMsMax }: StatementRequest): Queueing {
  return { accountId, ...(queueMsMax !== undefined && { queueMsMax }) };
}

function overloadedError(): ServiceError {
  return new ServiceError(
    'ThrottlingException',
    'More queries are sent than can begin in time. Retry with back-off, or run fewer at once.',
  );
}
