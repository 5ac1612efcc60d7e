/**
 * Prepares the statements of a query service and dispatches their fragments:
 *
 *     single server     prepareStatement()                           fragments: query workers
 *     cluster           prepareShared(), which fetches hot rows      fragments: all processes
 */

import { assertDefined } from '../../../base/assert.ts';
import type { TableId } from '../../../base/brand.ts';
import type { Caller } from '../../../base/caller.ts';
import type { Catalog } from '../../../catalog/api.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Logger } from '../../../host/logger.ts';
import { cacheInHeap, type MemoryConsumers } from '../../../host/memory-budget.ts';
import type { Timers } from '../../../host/timers.ts';
import type { MagneticStore } from '../../../magnetic/api.ts';
import type { MemoryStore } from '../../../memory/api.ts';
import type { MetricsRequest } from '../../../promql/api.ts';
import {
  type FragmentResult,
  type FragmentsRequest,
  type LastValueCache,
  type ObjectCache,
  type Overlaps,
  type RemoteFragmentMetrics,
  type RemoteReaders,
  RunFailure,
  type SeriesLookups,
  type Sharing,
  SIZE_THRESHOLDS,
  type SizeThresholds,
  sendFragments,
} from '../../../scan/api.ts';
import type { ClientSession } from '../../analyse/schema-lookup.ts';
import type { ViewReplacement } from '../../statements/mutations/change-rows.ts';
import { PlanCache } from '../prepare/plan-cache.ts';
import {
  type PlannedQuery,
  type PrepareOptions,
  type ValidatedStatement,
  validateInSteps,
  validateStatement,
} from '../prepare/plan-statement.ts';
import {
  type PreparedStatement,
  prepareShared,
  prepareStatement,
  prepareWithLookups,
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
  /** Reads fragments locally. Without it, SQL reads objects that a time range covers partly. */
  readonly readFragments?: RemoteReaders['readHere'];
  /**
   * Maximum size of the groups that a query worker produces for a fragment. If absent, one worker
   * reads all local input of a kernel.
   */
  readonly groupsBytesMax?: number;
  /** The memory limit of a query worker's engine. */
  readonly engineBytesMax?: number;
  /** The default is SIZE_THRESHOLDS. */
  readonly thresholds?: SizeThresholds;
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
  readonly caller: Caller;
  /** Default database for unqualified table names. */
  readonly schema?: string | undefined;
  /** Present for Trino clients. */
  readonly session?: ClientSession | undefined;
  /** How long the statement may wait for a query worker. The default is QUERY_QUEUE_MS_MAX. */
  readonly queueMsMax?: number;
  /** Rejects statements that change rows, tables or buckets. */
  readonly isReadOnly?: true;
  /**
   * Set by the server for a step of a view's refresh or of an INSERT (jobs/server-step.ts). It can
   * name only this table, and keeps no copy of the rows that it deletes.
   */
  readonly serverStep?: { readonly table: TableId; readonly replacement?: ViewReplacement };
}

export type LocalFragmentsRequest = Pick<FragmentsRequest, 'parts' | 'account'>;

/**
 * The result of each fragment; undefined if there are too many groups. A promise of this type
 * settles only after all local reads of the fragments have stopped.
 */
type FragmentResults = readonly FragmentResult[] | undefined;

export class StatementPreparer {
  readonly planCache = new PlanCache();
  readonly #options: PreparerOptions;
  /** It has all properties, because a spread that adds some is much slower. */
  readonly #deps: Omit<StatementDeps, 'catalog' | 'caller'> & { readonly caller: undefined };
  readonly #long = new LongStatements();

  constructor(options: PreparerOptions) {
    this.#options = options;
    const { shared, workerPool, groupsBytesMax, thresholds = SIZE_THRESHOLDS } = options;
    const { parallelCellsMin: cellsMin, mergedCells } = thresholds;
    const { planCache } = this;
    options.memoryBudget?.add(cacheInHeap('plan_cache', planCache));
    this.#deps = {
      ...options,
      caller: undefined,
      schema: undefined,
      session: undefined,
      stepOn: undefined,
      promql: undefined,
      runsProbes: true,
      forms: planCache,
      plans: options.metrics.plans,
      readsFragments: shared !== undefined || options.readFragments !== undefined,
      ...(shared && { sharing: shared.sharing }),
      readers: groupsBytesMax
        ? {
            threads: workerPool.workers,
            groupsBytesMax,
            cellsMin,
            mergedCells,
            slabs: options.memory.slabs,
          }
        : undefined,
    };
  }

  /**
   * Prepares a statement over local rows. While other queries are running, each statement uses one
   * thread: splitting it would cost more CPU time and delay the others. Throws ManifestsNeeded,
   * LookupsNeeded or, like all methods that plan a statement for the first time, ProbesNeeded.
   */
  prepare(request: StatementRequest, isBusy: boolean): PreparedStatement {
    return prepareStatement(request.sql, this.#depsFor(request, isBusy));
  }

  /** Like prepare(), but first reads the manifests and series indexes that the statement needs. */
  prepareAfterReading(
    request: StatementRequest,
    signal: AbortSignal,
    isBusy: boolean,
    planned?: PlannedQuery,
  ): Promise<PreparedStatement> {
    return this.#local(request, signal, this.#depsFor(request, isBusy), planned);
  }

  /** Prepares a statement in a cluster, with hot rows that are sufficiently up to date. */
  prepareShared(
    request: StatementRequest,
    signal: AbortSignal,
    isBusy: boolean,
  ): Promise<PreparedStatement> {
    return this.#shared(request, signal, this.#depsFor(request, isBusy));
  }

  /** Prepares a long statement, on a single server or in a cluster, without blocking for long. */
  async prepareLong(
    request: StatementRequest,
    signal: AbortSignal,
    isBusy: boolean,
  ): Promise<PreparedStatement> {
    const { sql, caller } = request;
    const { shared } = this.#options;
    const deps = this.#depsFor(request, isBusy);
    // The plan must see every change to the catalog that the cluster has acknowledged.
    await shared?.others.pass();
    const planned = await this.#long.run(planUntilCurrent(sql, deps), caller.accountId, signal);
    if (planned.kind !== 'query') return planned;
    if (shared === undefined) return await this.#local(request, signal, deps, planned);
    return await this.#shared(request, signal, deps, planned);
  }

  /** Returns the columns and parameters of a statement without running it. */
  async validate(
    sql: string,
    caller: Caller,
    options?: PrepareOptions,
  ): Promise<ValidatedStatement> {
    const deps = { catalog: this.#options.catalog.forAccount(caller.accountId), caller };
    if (!isLong(sql)) return validateStatement(sql, deps, options);
    return await this.#long.run(validateInSteps(sql, deps, options), caller.accountId);
  }

  /** Reopens the scans of a planned statement for single-threaded execution. */
  async openAlone(
    planned: PlannedQuery,
    request: StatementRequest,
    signal: AbortSignal,
  ): Promise<PreparedStatement> {
    const { sharing: _, ...deps } = this.#depsFor(request, true);
    return await this.#reopen(planned, request, signal, { ...deps, hasManyGroups: true });
  }

  /** Opens the scans of a plan. If that is out of date, the request is planned again. */
  open(planned: PlannedQuery, request: StatementRequest, signal: AbortSignal, isBusy: boolean) {
    return this.#reopen(planned, request, signal, this.#depsFor(request, isBusy));
  }

  #reopen(
    planned: PlannedQuery,
    request: StatementRequest,
    signal: AbortSignal,
    own: StatementDeps,
  ) {
    const deps = { ...own, runsProbes: false };
    return this.#options.shared === undefined
      ? this.#local(request, signal, deps, planned)
      : this.#shared(request, signal, deps, planned);
  }

  #depsFor(request: StatementRequest, isBusy: boolean): StatementDeps {
    const { caller, schema, session, serverStep } = request;
    const catalog = this.#options.catalog.forAccount(caller.accountId);
    return {
      ...this.#deps,
      catalog,
      caller,
      schema,
      session,
      stepOn: serverStep?.table,
      promql: request.promql,
      readers: isBusy ? undefined : this.#deps.readers,
    };
  }

  #local(
    { sql }: StatementRequest,
    signal: AbortSignal,
    deps: StatementDeps,
    planned?: PlannedQuery,
  ): Promise<PreparedStatement> {
    const options = { planned, isCancelled: () => signal.aborted };
    return this.#withManifests(() => prepareWithLookups(sql, deps, options), signal);
  }

  #shared(
    { sql, caller }: StatementRequest,
    signal: AbortSignal,
    deps: StatementDeps,
    planned?: PlannedQuery,
  ): Promise<PreparedStatement> {
    const { others, metrics } = assertDefined(this.#options.shared, 'a cluster');
    const cluster = { ...this.#options, others, metrics, signal, account: caller.accountId };
    return this.#withManifests(() => prepareShared(sql, deps, cluster, planned), signal);
  }

  async #withManifests(
    prepare: () => PreparedStatement | Promise<PreparedStatement>,
    signal: AbortSignal,
  ): Promise<PreparedStatement> {
    let prepared: PreparedStatement | undefined;
    try {
      prepared = await this.#options.magnetic.manifests.reading(prepare);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
    // If the client has disconnected, release the statement here: no run exists yet to do so.
    if (prepared !== undefined && !signal.aborted) return prepared;
    if (prepared?.kind === 'query') prepared.release();
    throw errorOfFailure(new RunFailure('cancelled', ''), '');
  }

  /** Sends fragments to other processes or, on a single server, to the query workers. */
  async send(request: LocalFragmentsRequest, signal: AbortSignal): Promise<FragmentResults> {
    const { shared } = this.#options;
    if (shared === undefined) return await this.read(request, signal);
    const deps = { ...this.#options, ...shared, due: new Map(), account: request.account };
    const sent = await sendFragments(request.parts, deps, signal);
    return sent.kind === 'read' ? sent.rows : undefined;
  }

  /** Reads fragments whose sources are open in the local query workers. */
  async read(request: LocalFragmentsRequest, signal: AbortSignal): Promise<FragmentResults> {
    const read = assertDefined(this.#options.readFragments, 'a reader of parts');
    const response = await read({ ...request, due: new Map() }, signal);
    if (response.kind === 'refused') throw new RunFailure('user', response.text);
    return response.kind === 'read' ? response.parts : undefined;
  }
}
