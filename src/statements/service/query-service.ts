/**
 * Runs queries for the operations of the API: Query with its pages, CancelQuery and PrepareQuery.
 *
 *   text ──► StatementPreparer ──► StatementPages ──► QueryRun ──► pages with tokens
 *
 * The snapshots of a statement are taken after its call has arrived, so it sees every row whose
 * write was acknowledged before.
 *
 * A query has a limited time for all of its pages. open-runs.ts limits how many can be open.
 */

import type { Caller } from '../../base/caller.ts';
import { validation } from '../../base/errors.ts';
import { QUERY_CALL_WAIT_MS_MIN } from '../../base/limits/query.ts';
import { UNLOAD_CALL_WAIT_MS_MAX } from '../../base/limits/unload.ts';
import { nowNanos } from '../../host/clock.ts';
import { randomId } from '../../host/random-id.ts';
import { RunFailure } from '../../operators/api.ts';
import { BucketError, type BucketsOf } from '../../substrate/buckets/api.ts';
import { withEquivalent } from '../../query/edit/api.ts';
import { type PageEncoding, pageBytesMax } from '../../query/results/encoding/encodings.ts';
import type { FixedResult } from '../../query/results/fixed-pages.ts';
import type {
  ChangeRows,
  ChangeTable,
  RowsChange,
} from '../../mutations/change-rows.ts';
import {
  type BackupReport,
  isSeenBy,
  type MemberReport,
  withPresentRows,
} from '../show/present-rows.ts';
import type { TableStatements } from '../table-statements.ts';
import type { PrepareOptions, ValidatedStatement } from '../validate-statement.ts';
import type { PreparedQuery } from '../../query/execute/prepare/open-statement.ts';
import type { FixedStatement } from '../../query/execute/prepare/plan-statement.ts';
import type { PreparedStatement } from '../../query/execute/prepare/prepare-statement.ts';
import { SnapshotLender } from '../../query/execute/threads/snapshot-lender.ts';
import { errorOfBucket, errorOfFailure } from '../../query/execute/service/client-errors.ts';
import { ClientTokens, PageTokens } from '../../query/execute/service/client-tokens.ts';
import { OpenRuns } from './open-runs.ts';
import { scanInsights } from './query-insights.ts';
import type { QueryResult } from '../../query/execute/service/query-result.ts';
import { invalidToken, type QueryPage, QueryRun } from './query-run.ts';
import { StatementPages } from '../../query/execute/service/statement-pages.ts';
import {
  type PreparerOptions,
  StatementPreparer,
  type StatementRequest,
} from '../../query/execute/service/statement-preparer.ts';

/**
 * With a token the statement may be empty, for clients that do not repeat it. Only the same access
 * key can fetch pages of the query or cancel it.
 */
export interface QueryRequest extends StatementRequest {
  /** Request details that are logged for a mutation, in addition to the caller. */
  readonly sentBy?: NonNullable<RowsChange['sentBy']>;
  readonly maxRows: number | undefined;
  readonly nextToken: string | undefined;
  readonly clientToken: string | undefined;
  /** The longest time to wait for a page. With 0 the statement is planned, and gets a token. */
  readonly waitMs?: number;
  /** The encoding of this call's rows. The default is Timestream JSON. */
  readonly encoding?: PageEncoding | undefined;
  /** A result that the caller has computed itself, and that is only to be returned in pages. */
  readonly result?: FixedResult;
}

export interface QueryService {
  query(request: QueryRequest): Promise<QueryResult>;
  /** Returns the CancellationMessage. Throws ValidationException if there is nothing to cancel. */
  cancel(queryId: string, caller: Caller): string;
  prepare(sql: string, caller: Caller, options?: PrepareOptions): Promise<ValidatedStatement>;
  /** Cancels all open queries, and forgets the client tokens. */
  stop(): void;
}

export interface QueryServiceOptions extends PreparerOptions {
  /** Where UNLOAD writes results. A service that runs none does not need them. */
  readonly buckets?: BucketsOf;
  readonly changeRows?: ChangeRows;
  readonly changeTable?: ChangeTable;
  readonly tableStatements?: TableStatements;
  /** Returns the rows of SHOW MEMBERS. */
  readonly members?: () => readonly MemberReport[];
  /** Returns the rows of SHOW BACKUPS. */
  readonly backups?: (caller: Caller) => readonly BackupReport[];
  /** Prefix of all query ids, which lets other members identify this one as the query's owner. */
  readonly idPrefix?: string;
}

/** The query service of this process, as opposed to one that forwards calls to others. */
export interface LocalQueryService extends QueryService {
  readonly lender: SnapshotLender;
}

export function createQueryService(options: QueryServiceOptions): LocalQueryService {
  return new Queries(options);
}

class Queries implements LocalQueryService {
  readonly lender: SnapshotLender;
  readonly #options: QueryServiceOptions;
  readonly #tokens = new PageTokens();
  readonly #clientTokens: ClientTokens;
  readonly #runs: OpenRuns;
  readonly #preparer: StatementPreparer;
  readonly #pages: StatementPages;

  constructor(options: QueryServiceOptions) {
    this.#options = options;
    this.#runs = new OpenRuns(options);
    this.#preparer = new StatementPreparer(options);
    const clientError = this.#clientError.bind(this);
    this.#pages = new StatementPages({ ...options, preparer: this.#preparer, clientError });
    this.#clientTokens = new ClientTokens(options.clock);
    const bytes = () => this.#clientTokens.bytes;
    options.memoryBudget?.add({ name: 'open_results', bytes, isInHeap: true });
    this.lender = new SnapshotLender({
      ...options,
      clientTokens: this.#clientTokens,
      cachedTableOf: (sql) => this.#preparer.planCache.tableOf(sql),
      newQueryId: () => this.#newQueryId(),
    });
  }

  async query(request: QueryRequest): Promise<QueryResult> {
    const { clientToken, nextToken, caller } = request;
    // A request thread may have run the query that the call repeats, or may still be running it.
    const repeated = clientToken && !nextToken && this.#clientTokens.earlier(request);
    if (repeated) {
      await this.lender.untilReleased(repeated);
      const result = this.lender.resultOf(repeated, caller);
      if (result !== undefined) return result;
    }
    const { run, page } = this.#earlier(request) ?? (await this.#begin(request));
    if (request.waitMs === 0) return this.#result(run, run.notYet(page));
    const wait = run.isImmediate
      ? undefined
      : this.#wait(Math.min(run.waitMs, request.waitMs ?? Infinity), request.signal());
    this.#runs.enter(run);
    try {
      const limits = {
        rowsMax: request.maxRows ?? QUERY_ROWS_PER_PAGE_DEFAULT,
        bytesMax: pageBytesMax(request.encoding),
        encoding: request.encoding,
        // Timestream refuses a row above the size of a page, but cannot store one either.
        hasLongRows: hasStoredStrings(run.facts.columns),
      };
      return this.#result(run, await run.page(page, limits, wait?.over));
    } catch (error) {
      throw this.#clientError(error, run.facts.queryId);
    } finally {
      this.#runs.leave(run);
      wait?.end();
      if (wait && request.signal().aborted) {
        const waitMs = Math.max(QUERY_CALL_WAIT_MS_MIN, wait.waitedMs() / 2);
        run.waitMs = Math.min(run.waitMs, waitMs);
        this.#runs.abandon(run, request.clientToken !== undefined);
      }
    }
  }

  /**
   * Returns a promise that resolves when a call's time is up or its client closes the connection.
   */
  #wait(waitMs: number, signal: AbortSignal) {
    const { clock, timers } = this.#options;
    const startMs = clock.elapsedMs();
    let end = (): void => {};
    const over = new Promise<void>((resolve) => {
      const hungUp = (): void => resolve();
      signal.addEventListener('abort', hungUp, { once: true });
      if (signal.aborted) resolve();
      const stopTimer = timers.after(waitMs, resolve);
      end = () => {
        signal.removeEventListener('abort', hungUp);
        stopTimer();
      };
    });
    return { over, end, waitedMs: () => clock.elapsedMs() - startMs };
  }

  cancel(queryId: string, caller: Caller): string {
    const run = this.#runs.get(queryId);
    if (run === undefined || !isSeenBy(caller)(run.facts)) {
      throw validation(`The query ${queryId} does not exist or has already finished.`);
    }
    if (run.state === 'cancelled') return `Query ${queryId} was already cancelled.`;
    if (run.cancel()) {
      // Without a waiting call, nothing else would close the run.
      this.#runs.abandon(run, false);
      this.#options.metrics.queries.inc({ outcome: 'cancelled' });
      return `Query ${queryId} has been cancelled.`;
    }
    throw validation(`The query ${queryId} does not exist or has already finished.`);
  }

  prepare(sql: string, caller: Caller, options?: PrepareOptions): Promise<ValidatedStatement> {
    return this.#preparer.validate(sql, caller, options).catch((error) => {
      throw withEquivalent(error, sql);
    });
  }

  stop(): void {
    this.#runs.cancelAll();
    this.#clientTokens.forgetAll();
  }

  /** Returns the run and the page that a call asks for, or undefined if it begins a new query. */
  #earlier(request: QueryRequest): RunPage | undefined {
    if (request.nextToken !== undefined) {
      const token = this.#tokens.read(request.nextToken);
      const run = token && this.#runs.get(token.queryId);
      const isSame = run?.facts.sql === request.sql || request.sql === '';
      if (!run || run.facts.principal !== request.caller.accessKeyId || !isSame) {
        throw invalidToken();
      }
      return { run: run.allowedTo(request.caller), page: token.page };
    }
    if (request.clientToken === undefined) return undefined;
    const earlier = this.#clientTokens.earlier(request);
    const earlierRun = earlier === undefined ? undefined : this.#runs.get(earlier);
    // Only the page that was made last is kept. If that is not the first one, the query runs again.
    const isKept = earlierRun && earlierRun.pagesMade <= 1 && !earlierRun.restartsOnRetry;
    return isKept ? { run: earlierRun.allowedTo(request.caller), page: 0 } : undefined;
  }

  async #begin(request: QueryRequest): Promise<RunPage> {
    const { metrics, clock } = this.#options;
    const { result } = request;
    const startMs = clock.elapsedMs();
    try {
      if (result !== undefined) return this.#start(request, { kind: 'fixed', result, uses: [] });
      const pagesOf = (probe: PreparedQuery) => this.#pages.of(probe, { queryId: '', request });
      const preparing = this.#preparer.prepare(request, { isBusy: this.#runs.isBusy, pagesOf });
      if (!(preparing instanceof Promise)) return this.#start(request, preparing);
      const prepared = await preparing;
      // The client may have retried the call meanwhile.
      const earlier = this.#earlier(request);
      if (earlier !== undefined && prepared.kind === 'query') prepared.release();
      return earlier ?? this.#start(request, prepared);
    } catch (error) {
      metrics.queries.inc({ outcome: 'refused' });
      throw request.promql ? error : withEquivalent(error, request.sql);
    } finally {
      metrics.duration.observe({ stage: 'plan' }, (clock.elapsedMs() - startMs) / 1000);
    }
  }

  #start(request: QueryRequest, found: PreparedStatement): RunPage {
    const { metrics, clock } = this.#options;
    const { sql, caller } = request;
    const { accessKeyId: principal, accountId } = caller;
    this.#makeSpace(accountId, found);
    const prepared = found.kind === 'fixed' ? this.#present(found, caller) : found;
    const isFixed = prepared.kind === 'fixed';
    const read = prepared.kind === 'query' ? prepared : undefined;
    const queryId = this.#newQueryId();
    const source = this.#pages.of(prepared, { queryId, request });
    const facts = {
      queryId,
      sql,
      principal,
      accountId,
      uses: prepared.uses,
      columns: isFixed ? prepared.result.columns : prepared.columns,
      bytesScanned: read?.bytesScanned ?? 0,
      ...(request.insights && { insights: scanInsights(read?.reports() ?? [], nowNanos(clock)) }),
    };
    const run = new QueryRun(facts, {
      source,
      measures: isFixed ? undefined : this.#options,
      isRepeatable: request.clientToken !== undefined,
    });
    const isWriting = read?.planned.unload ?? read?.planned.insertion;
    if (isWriting || prepared.kind === 'change') run.waitMs = UNLOAD_CALL_WAIT_MS_MAX;
    this.#runs.add(run);
    metrics.bytesScanned.inc(run.facts.bytesScanned);
    const fastPaths = isFixed ? prepared.fastPaths : read?.planned.fastPaths;
    for (const path of fastPaths?.used ?? []) metrics.fastPaths.inc({ path });
    if (request.clientToken !== undefined) this.#clientTokens.remember(request, queryId);
    return { run, page: 0 };
  }

  #newQueryId(): string {
    const { idPrefix = '' } = this.#options;
    return idPrefix + randomId(QUERY_ID_LENGTH - idPrefix.length);
  }

  /** Releases the statement's snapshot if the query is throttled. */
  #makeSpace(accountId: string, prepared: PreparedStatement): void {
    try {
      this.#runs.makeSpace(accountId);
    } catch (error) {
      if (prepared.kind === 'query') prepared.release();
      throw error;
    }
  }

  #present(fixed: FixedStatement, caller: Caller): FixedStatement {
    const { clock, members = () => [] } = this.#options;
    const backups = () => this.#options.backups?.(caller) ?? [];
    const now = nowNanos(clock);
    const queries = () => this.#runs.running(isSeenBy(caller), now);
    return { ...fixed, result: withPresentRows(fixed.result, now, { members, backups, queries }) };
  }

  #result(run: QueryRun, page: QueryPage): QueryResult {
    const { nextPage } = page;
    const { facts, output, unloaded } = run;
    const { queryId, columns, bytesScanned, insights } = facts;
    return {
      queryId,
      columns,
      bytesScanned,
      rows: page.rows,
      ...(page.release && { release: page.release }),
      nextToken:
        nextPage === undefined ? undefined : this.#tokens.issue({ queryId, page: nextPage }),
      progressPercentage: nextPage === undefined ? 100 : progressBeforeEnd(page.progress),
      ...(insights &&
        nextPage === undefined && {
          insights: { ...insights, output, ...(unloaded && { unloaded }) },
        }),
    };
  }

  #clientError(error: unknown, queryId: string): unknown {
    if (error instanceof BucketError) return errorOfBucket(error);
    if (!(error instanceof RunFailure)) return error;
    if (error.kind === 'internal') {
      this.#options.logger.error(
        { queryId, error: error.message },
        'query failed with an internal error',
      );
    }
    return errorOfFailure(error, queryId);
  }
}

/**
 * Returns at most 99.9 %. All rows may have been read before the last page, but 100 % tells clients
 * that there are no more pages.
 */
function progressBeforeEnd(progress: number): number {
  return Math.min(99.9, Math.floor(progress * 1000) / 10);
}

interface RunPage {
  readonly run: QueryRun;
  readonly page: number;
}

/** Characters of a query id. The API allows 64, and the ids of Timestream have this many. */
const QUERY_ID_LENGTH = 56;
/** Without MaxRows only the bytes of a page are limited. */
const QUERY_ROWS_PER_PAGE_DEFAULT = Number.MAX_SAFE_INTEGER;

/** Whether a row's size may be due to strings as they are stored, rather than to its query. */
function hasStoredStrings(columns: QueryResult['columns']): boolean {
  return (
    columns.some((column) => 'origin' in column && column.type.kind === 'varchar') &&
    columns.every(({ type: { kind } }) => kind !== 'array' && kind !== 'timeseries')
  );
}
