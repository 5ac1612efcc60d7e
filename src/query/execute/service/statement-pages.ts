/**
 * Decides where a prepared statement runs:
 *
 *     its rows are known ────────────────────────────────────► in this thread
 *     it changes rows, a table or a database ────────────────► statements/command-pages.ts
 *     it reads little and needs no SQL ──────────────────────► in this thread, immediately
 *     all others ─► objects fetched, fragments read ─► admitted ─► in a query worker
 *
 * Fragments are read by other processes or by several local query workers. The rest of the
 * statement starts from their groups, or from the tiles in which they found rows.
 *
 * A page in progress occupies a thread of the process's thread pool. More concurrent pages than
 * cores would only slow each other down and leave no threads for file I/O, so concurrency is
 * limited and accounts are served in turn (semaphore.ts).
 */

import { assert, assertDefined } from '../../../base/assert.ts';
import { ServiceError, validation } from '../../../base/errors.ts';
import {
  QUERIES_RUNNING_PER_WORKER,
  QUERIES_STREAMING_MAX,
  QUERIES_WAITING_MAX,
  QUERY_PAGE_BYTES_MAX,
  QUERY_QUEUE_MS_MAX,
} from '../../../base/limits/query.ts';
import { type CancelWait, Semaphore } from '../../../base/semaphore.ts';
import { type Catalog, queryConcurrencyOf } from '../../../catalog/api.ts';
import type { Clock } from '../../../host/clock.ts';
import { cacheInHeap, type MemoryConsumers } from '../../../host/memory-budget.ts';
import { nodeDisk } from '../../../host/node-disk.ts';
import type { Timers } from '../../../host/timers.ts';
import { SummaryCache } from '../../../magnetic/api.ts';
import type { Slabs } from '../../../memory/api.ts';
import {
  type FragmentResult,
  RunFailure,
  TileDictionaries,
  TooManyGroups,
} from '../../../scan/api.ts';
import type { BucketsOf } from '../../../substrate/buckets/api.ts';
import { type ResultRow, valuesOf } from '../../results/encoding/typed-values.ts';
import { FetchedPages } from '../../results/fetched-pages.ts';
import { FixedPages } from '../../results/fixed-pages.ts';
import { SparePages } from '../../results/page-buffer.ts';
import type { PageRequest, PageSource } from '../../results/pages.ts';
import {
  type CommandDeps,
  commandPages,
  type ExecuteSql,
  insertPages,
} from '../../statements/command-pages.ts';
import type { RowsChange } from '../../statements/mutations/change-rows.ts';
import { UnloadPages } from '../../statements/unload-pages.ts';
import type { PreparedQuery } from '../prepare/open-statement.ts';
import type { PreparedStatement } from '../prepare/prepare-statement.ts';
import { fitsInPlace } from '../run/scan-placement.ts';
import { mayGiveUp, type Statement, withRead } from '../run/statement.ts';
import { InPlaceRun, type RunningThread } from '../run/thread-run.ts';
import type { QueryPool } from '../run/worker-pool.ts';
import { AnalyzePages } from './analyze-pages.ts';
import { FallbackPages } from './fallback-pages.ts';
import type { QueryMetrics } from './metrics.ts';
import type { StatementPreparer, StatementRequest } from './statement-preparer.ts';

export interface StatementPagesOptions extends CommandDeps {
  readonly catalog: Catalog;
  readonly workerPool: QueryPool;
  readonly slabs: Slabs;
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'after'>;
  readonly metrics: QueryMetrics;
  readonly memoryBudget?: MemoryConsumers;
  readonly buckets?: BucketsOf;
  readonly preparer: StatementPreparer;
}

/** Fragment results by scan id. */
type ReadScans = ReadonlyMap<number, readonly FragmentResult[]>;

type Runnable = Pick<PreparedQuery, 'statement' | 'release' | 'pinObject'>;

/** Whose turn a statement takes in the queue for workers, and how long it waits. */
interface Queueing {
  readonly accountId: string;
  readonly queueMsMax: number;
}

/** State shared by all attempts to run a statement. */
interface Attempts extends Queueing {
  /** Reopens the scans of a planned statement for single-threaded execution. */
  readonly openAlone: (
    planned: PreparedQuery['planned'],
    signal: AbortSignal,
  ) => Promise<PreparedStatement>;
  readonly onRead: (scans: ReadScans) => void;
}

/** The request and its query id. UNLOAD names its files after the query id. */
interface QueryContext {
  readonly queryId: string;
  readonly request: StatementRequest & {
    readonly clientToken: string | undefined;
    readonly sentBy?: RowsChange['sentBy'];
  };
}

const VALUES_PAGE: PageRequest = {
  rowsMax: Number.MAX_SAFE_INTEGER,
  bytesMax: QUERY_PAGE_BYTES_MAX,
  encoding: 'values',
};

export class StatementPages {
  readonly #options: StatementPagesOptions;
  readonly #permits: Semaphore;
  readonly #streaming = new Semaphore(QUERIES_STREAMING_MAX, { lineMax: QUERIES_WAITING_MAX });
  readonly #mainThread: RunningThread;

  constructor(options: StatementPagesOptions) {
    this.#options = options;
    const summaries = new SummaryCache(nodeDisk, options.workerPool.summaryBytesMax);
    options.memoryBudget?.add(cacheInHeap('summary_cache', summaries));
    this.#mainThread = {
      engine: undefined,
      slabs: options.slabs,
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

  of(prepared: PreparedStatement, context: QueryContext): PageSource {
    const { request } = context;
    const queueing = queueingOf(request);
    if (request.isReadOnly) requireReadOnly(prepared);
    if (prepared.kind !== 'query' && prepared.kind !== 'fixed') {
      const execute: ExecuteSql = (sql, kinds, signal) => {
        const types = kinds.map((kind) => ({ kind }));
        return this.#execute({ kind: 'sql', types, sql, scans: [] }, queueing, signal);
      };
      return commandPages(prepared, { ...context, execute }, this.#options);
    }
    const openAlone: Attempts['openAlone'] = (planned, signal) =>
      this.#options.preparer.openAlone(planned, request, signal);
    if (prepared.kind === 'fixed' || prepared.analyzed === undefined) {
      return this.#resultOf(prepared, { ...queueing, openAlone, onRead: () => {} }, context);
    }
    let { analyzed } = prepared;
    let readers: readonly string[] = [];
    const attempts: Attempts = {
      ...queueing,
      openAlone: async (planned, signal) => {
        const next = await openAlone(planned, signal);
        if (next.kind === 'query' && next.analyzed !== undefined) analyzed = next.analyzed;
        readers = [];
        return next;
      },
      onRead: (scans) => {
        readers = [...scans].map(readersLine);
      },
    };
    const source = this.#resultOf(prepared, attempts, context);
    return new AnalyzePages(source, () => ({ ...analyzed, readers }), this.#options.clock);
  }

  /** Runs SQL in a query worker, and resolves with all rows of its small result. */
  async #execute(
    statement: Statement,
    queueing: Queueing,
    signal: AbortSignal,
  ): ReturnType<RowsChange['execute']> {
    const run = this.#inWorkerPool({ statement, release: () => {} }, queueing);
    const cancel = (): void => run.cancel();
    signal.addEventListener('abort', cancel, { once: true });
    try {
      if (signal.aborted) throw new RunFailure('cancelled', 'cancelled');
      const pages: (readonly ResultRow[])[] = [];
      for (let isLast = false; !isLast; ) {
        const page = await run.page(VALUES_PAGE);
        pages.push(valuesOf(page.rows));
        isLast = page.last;
      }
      return pages.flat();
    } finally {
      signal.removeEventListener('abort', cancel);
    }
  }

  #resultOf(prepared: PreparedStatement, attempts: Attempts, context: QueryContext): PageSource {
    const { queryId, request } = context;
    const source = this.#rowsOf(prepared, attempts);
    if (prepared.kind === 'query' && prepared.planned.insertion !== undefined) {
      const { insertion, lookup } = prepared.planned;
      const read = { insertion, lookup, readAt: prepared.position };
      return insertPages(source, read, context, this.#options);
    }
    const unloaded = prepared.kind === 'query' ? prepared.unloaded : undefined;
    if (unloaded === undefined) return source;
    const buckets = assertDefined(this.#options.buckets, 'buckets')(request.caller.accountId);
    return new UnloadPages(source, { ...unloaded, queryId, buckets });
  }

  #rowsOf(prepared: PreparedStatement, attempts: Attempts): PageSource {
    if (prepared.kind === 'fixed') return new FixedPages(prepared.result);
    assert(prepared.kind === 'query', 'a statement that changes rows reads none');
    const { parts, localFragments, fetch, statement, planned } = prepared;
    const isReady = fetch === undefined && parts.length + localFragments.length === 0;
    const first = isReady ? this.#run(prepared, attempts) : this.#runAfterFetch(prepared, attempts);
    if (isReady && !mayGiveUp(statement)) return first;
    const alone = async (signal: AbortSignal) =>
      this.#rowsOf(await attempts.openAlone(planned, signal), attempts);
    return new FallbackPages(first, () => new FetchedPages(alone));
  }

  /** Runs a statement whose fragments have all been read. */
  #run(runnable: Runnable, queueing: Queueing): PageSource {
    const { statement, release } = runnable;
    const inWorker = () => this.#inWorkerPool(runnable, queueing);
    return fitsInPlace(statement)
      ? new InPlaceRun(this.#mainThread, statement, { release, inWorker })
      : inWorker();
  }

  #runAfterFetch(prepared: PreparedQuery, attempts: Attempts): PageSource {
    const { statement, release, pinObject } = prepared;
    return new FetchedPages(async (signal) => {
      try {
        signal.throwIfAborted();
        const read = await this.#read(prepared, attempts, signal);
        if (signal.aborted) throw new RunFailure('cancelled', 'cancelled');
        if (read === undefined) throw new TooManyGroups();
        attempts.onRead(read);
        return this.#run({ release, pinObject, statement: withRead(statement, read) }, attempts);
      } catch (error) {
        release();
        throw error;
      }
    });
  }

  /** Resolves with undefined if there are too many groups. */
  async #read(
    prepared: PreparedQuery,
    { accountId: account }: Attempts,
    signal: AbortSignal,
  ): Promise<ReadScans | undefined> {
    const { preparer } = this.#options;
    const { parts, localFragments, fetch } = prepared;
    const ending = new AbortController();
    const both = AbortSignal.any([signal, ending.signal]);
    const fetched = fetch?.();
    const all = [...parts, ...localFragments];
    const readLocal = async () => {
      // Local fragments may need the objects that are being fetched.
      await fetched;
      return await preparer.read({ parts: localFragments, account }, both);
    };
    const work = [
      parts.length === 0 ? [] : preparer.send({ parts, account }, both),
      localFragments.length === 0 ? [] : readLocal(),
    ] as const;
    try {
      const [sent, own] = await Promise.all([...work, fetched]);
      if (sent === undefined || own === undefined) return undefined;
      const scans = new Map<number, FragmentResult[]>(all.map(({ scanId }) => [scanId, []]));
      for (const [at, rows] of [...sent, ...own].entries()) scans.get(all[at]!.scanId)?.push(rows);
      return scans;
    } catch (error) {
      ending.abort();
      await Promise.allSettled(work);
      throw error;
    }
  }

  /** Each page is admitted separately. The queueing time of the first page is limited. */
  #inWorkerPool({ statement, release, pinObject }: Runnable, queueing: Queueing): PageSource {
    const { accountId, queueMsMax } = queueing;
    const { workerPool, metrics, timers } = this.#options;
    const run = workerPool.run(statement, release, pinObject);
    let hasBegun = false;
    let leave: CancelWait = () => {};
    let stopTimer = (): void => {};
    const onWait = (leaveLine: CancelWait): void => {
      leave = leaveLine;
      if (!hasBegun) stopTimer = timers.after(queueMsMax, () => leaveLine(overloadedError()));
    };
    const onStreamingWait = (leaveLine: CancelWait): void => {
      leave = leaveLine;
    };
    return {
      page: async (request) => {
        const begin = () => {
          hasBegun = true;
          return run.page(request);
        };
        const admit = () => this.#permits.run(begin, accountId, onWait);
        const page = pinObject ? this.#streaming.run(admit, accountId, onStreamingWait) : admit();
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

function queueingOf({ caller, queueMsMax = QUERY_QUEUE_MS_MAX }: StatementRequest): Queueing {
  return { accountId: caller.accountId, queueMsMax };
}

/** Releases the statement's snapshots if it is rejected. */
function requireReadOnly(prepared: PreparedStatement): void {
  if (prepared.kind === 'fixed') return;
  if (prepared.kind === 'query') {
    const { unload, insertion } = prepared.planned;
    if (unload === undefined && insertion === undefined) return;
    prepared.release();
  }
  throw validation(
    'This endpoint is read-only. Use the Query operation to change rows or tables, or for UNLOAD.',
  );
}

function overloadedError(): ServiceError {
  return new ServiceError(
    'ThrottlingException',
    'More queries are sent than can begin in time. Retry with back-off, or run fewer at once.',
  );
}

/** Returns the EXPLAIN ANALYZE line that lists the readers of a scan's fragments. */
function readersLine([scan, parts]: readonly [number, readonly FragmentResult[]]): string {
  const counts = new Map<string, number>();
  for (const reader of parts.flatMap(({ readers = [] }) => readers)) {
    counts.set(reader, (counts.get(reader) ?? 0) + 1);
  }
  const names = [...counts].sort().map(([reader, count]) => `${count} by ${reader}`);
  return `Fragments of scan ${scan}: ${parts.length} read, ${names.join(', ')}`;
}
