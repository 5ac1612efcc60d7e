/**
 * Connects the preparation of statements (prepare/prepare-statement.ts) to a running server.
 * Preparing means planning a statement, taking a snapshot of the rows that it reads, and choosing
 * the physical plan. This file owns the plan cache, combines the server's stores and caches with
 * each request, and handles clients that disconnect meanwhile. query-engine.ts calls it, and
 * statement-pages.ts does for retries.
 */

import type { Caller } from '../../../base/caller.ts';
import type { Steps } from '../../../base/concurrency/steps.ts';
import { runSteps } from '../../../base/concurrency/steps.ts';
import { runWaits } from '../../../base/concurrency/waits.ts';
import type { Catalog } from '../../../catalog/api.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Logger } from '../../../host/logger.ts';
import { cacheInHeap, type MemoryConsumers } from '../../../host/memory/memory-budget.ts';
import type { Timers } from '../../../host/timers.ts';
import type { MagneticStore } from '../../../magnetic/api.ts';
import type { MemoryStore } from '../../../memory/api.ts';
import { RunFailure, THRESHOLDS, type Thresholds } from '../../../operators/api.ts';
import type { MetricsRequest } from '../../../promql/api.ts';
import type {
  LastValueCache,
  ObjectCache,
  Overlaps,
  RemoteFragmentMetrics,
  RemoteReaders,
  SeriesLookups,
  Sharing,
} from '../../../scan/api.ts';
import type { ClientSession } from '../../analyse/schema-lookup.ts';
import type { StoredRead } from '../../resolve/stored-reads.ts';
import { KeySamples } from '../prepare/key-samples.ts';
import { PlanCache } from '../prepare/plan-cache.ts';
import type { PlannedQuery } from '../prepare/plan-statement.ts';
import {
  type PreparedStatement,
  prepare,
  type StatementDeps,
} from '../prepare/prepare-statement.ts';
import type { QueryPool } from '../run/worker-pool.ts';
import { errorOfFailure } from './client-errors.ts';
import { isLong, LongStatements, planUntilCurrent } from './long-statements.ts';
import type { QueryMetrics } from './metrics.ts';

export interface PreparerOptions {
  readonly catalog: Catalog;
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  /** Without an object cache, SQL reads all objects from their files. */
  readonly objectCache?: ObjectCache;
  readonly lastValueCache?: LastValueCache;
  readonly seriesLookups?: SeriesLookups;
  /** Rules out duplicates between hot rows and objects whose time ranges overlap. */
  readonly overlapFinder?: Overlaps;
  readonly workerPool: QueryPool;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly metrics: QueryMetrics;
  readonly memoryBudget?: MemoryConsumers;
  /**
   * Runs fragments, the shares of a plan that are distributed to threads, in this process. Without
   * it, SQL reads the objects that a time range covers only partly.
   */
  readonly readFragments?: RemoteReaders['readHere'];
  /**
   * Maximum size of the groups that a query worker produces for a fragment. If absent, one worker
   * reads all local input of a kernel.
   */
  readonly groupsBytesMax?: number;
  /** The memory limit of a query worker's engine. */
  readonly engineBytesMax?: number;
  /** The default is THRESHOLDS. */
  readonly thresholds?: Thresholds;
  /** The other processes of the cluster; absent if there is only one process. */
  readonly shared?: {
    readonly others: RemoteReaders;
    readonly sharing: Sharing;
    readonly metrics: RemoteFragmentMetrics;
  };
}

export interface StatementRequest {
  readonly sql: string;
  /** Present for Prometheus's protocols. The text of the statement then only describes it. */
  readonly promql?: MetricsRequest;
  /** Present for a read that the server itself needs. The text then only describes it, too. */
  readonly read?: StoredRead;
  readonly caller: Caller;
  /** Whether the last page has QueryInsights. Only the value of the first call counts. */
  readonly insights: boolean;
  /**
   * Returns a signal that aborts when the client disconnects. The query then ends immediately or,
   * with a ClientToken, after a delay. Signals are expensive to create, so only calls that wait
   * request one.
   */
  readonly signal: () => AbortSignal;
  /** Default database for unqualified table names. */
  readonly schema?: string | undefined;
  /** Present for Trino clients. */
  readonly session?: ClientSession | undefined;
  /** How long the statement may wait for a query worker. The default is QUERY_QUEUE_MS_MAX. */
  readonly queueMsMax?: number;
}

/** How a statement is prepared for another attempt. */
export interface Reopening {
  readonly signal: AbortSignal;
  /** Whether an operator of the previous plan has given up, because it exceeded a limit. */
  readonly hasGivenUp: boolean;
  /** Whether no other process may take part. */
  readonly isAlone: boolean;
}

export class StatementPreparer {
  readonly planCache = new PlanCache();
  readonly #options: PreparerOptions;
  /**
   * The dependencies that all statements share. It already has every property that #depsFor() sets,
   * because an object spread that adds properties is much slower.
   */
  readonly #deps: Omit<StatementDeps, 'catalog' | 'caller'> & { readonly caller: undefined };
  readonly #long = new LongStatements();

  constructor(options: PreparerOptions) {
    this.#options = options;
    const { shared, workerPool, groupsBytesMax, thresholds = THRESHOLDS } = options;
    const { planCache } = this;
    const readHere = shared?.others.readHere ?? options.readFragments;
    options.memoryBudget?.add(cacheInHeap('plan_cache', planCache));
    this.#deps = {
      ...options,
      caller: undefined,
      schema: undefined,
      session: undefined,
      read: undefined,
      promql: undefined,
      cluster: undefined,
      planSlowly: undefined,
      pagesOf: undefined,
      isReported: undefined,
      signal: undefined,
      forms: planCache,
      plans: options.metrics.plans,
      readsFragments: readHere !== undefined,
      ...(shared && { sharing: shared.sharing }),
      ...(readHere && { keySamples: new KeySamples(readHere) }),
      thresholds,
      readers: groupsBytesMax ? { threads: workerPool.workers, groupsBytesMax } : undefined,
    };
  }

  /**
   * Returns a promise only if the statement has to wait for something. While other queries are
   * running, each statement uses one thread: splitting it would cost more CPU time and delay the
   * others.
   */
  prepare(
    request: StatementRequest,
    { isBusy, pagesOf }: Pick<StatementDeps, 'pagesOf'> & { readonly isBusy: boolean },
  ): PreparedStatement | Promise<PreparedStatement> {
    return this.#run(request, this.#depsFor(request, request.signal, isBusy, pagesOf));
  }

  /** Runs work on the text of a statement, over several turns of the event loop if it is long. */
  async inSteps<T>(steps: Steps<T>, sql: string, { accountId }: Caller): Promise<T> {
    return isLong(sql) ? await this.#long.run(steps, accountId) : runSteps(steps);
  }

  /**
   * Prepares a query again for a retry: takes another snapshot, and chooses another physical plan.
   */
  async reopen(
    planned: PlannedQuery,
    request: StatementRequest,
    { signal, hasGivenUp, isAlone }: Reopening,
  ): Promise<PreparedStatement> {
    const { sharing, ...deps } = this.#depsFor(request, () => signal, true, undefined);
    const shared = sharing && !isAlone && { sharing };
    return await this.#run(request, { ...deps, ...shared, hasGivenUp }, planned);
  }

  #depsFor(
    request: StatementRequest,
    signal: () => AbortSignal,
    isBusy: boolean,
    pagesOf: StatementDeps['pagesOf'],
  ): StatementDeps {
    const { sql, caller, schema, session } = request;
    const { shared } = this.#options;
    const account = caller.accountId;
    const deps: StatementDeps = {
      ...this.#deps,
      catalog: this.#options.catalog.forAccount(account),
      caller,
      schema,
      session,
      read: request.read,
      promql: request.promql,
      readers: isBusy ? undefined : this.#deps.readers,
      cluster: shared && { ...this.#options, ...shared, signal: signal(), account },
      planSlowly: isLong(sql)
        ? () => this.#long.run(planUntilCurrent(sql, deps), account, signal())
        : undefined,
      pagesOf,
      isReported: request.insights,
      signal,
    };
    return deps;
  }

  #run({ sql }: StatementRequest, deps: StatementDeps, planned?: PlannedQuery) {
    const prepared = runWaits(prepare(sql, deps, planned));
    return prepared instanceof Promise ? unlessAborted(prepared, deps.signal!()) : prepared;
  }
}

/**
 * Waits for the preparation, and throws the error of a cancelled query if the signal has aborted.
 */
async function unlessAborted(
  preparing: Promise<PreparedStatement>,
  signal: AbortSignal,
): Promise<PreparedStatement> {
  const prepared = await preparing.catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  // If the client has disconnected, release the statement here: no run exists yet to do so.
  if (prepared !== undefined && !signal.aborted) return prepared;
  if (prepared?.kind === 'query') prepared.release();
  throw errorOfFailure(new RunFailure('cancelled', ''), '');
}
