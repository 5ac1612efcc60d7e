/**
 * Runs statements for the operations of the API: Query with its pages, CancelQuery and
 * PrepareQuery.
 *
 *   text ──► QueryEngine.prepare ──► dispatch ──► QueryRun ──► pages with tokens
 *
 * The snapshots of a statement are taken after its call has arrived, so it sees every row whose
 * write was acknowledged before.
 *
 * A query has a limited time for all of its pages. open-runs.ts limits how many can be open.
 */

import type { Caller } from '../../base/caller.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import { QUERY_CALL_WAIT_MS_MIN, QUERY_STRING_BYTES_MAX } from '../../base/limits/query.ts';
import { UNLOAD_CALL_WAIT_MS_MAX } from '../../base/limits/unload.ts';
import { nowNanos } from '../../host/clock.ts';
import { randomId } from '../../host/random-id.ts';
import { withEquivalent } from '../../query/edit/api.ts';
import type {
  FixedResult,
  PageEncoding,
  PreparedStatement,
  PreparerOptions,
  QueryResult,
} from '../../query/execute/api.ts';
import { ClientTokens, PageTokens, SnapshotLender, scanInsights } from '../../query/execute/api.ts';
import { parseStatement } from '../../query/parse/api.ts';
import { FixedPages, pageBytesMax } from '../../query/results/api.ts';
import type { Committed } from '../../transactions/api.ts';
import type { DispatchDeps } from '../dispatch.ts';
import { dispatch } from '../dispatch.ts';
import { repeatedResult } from '../result-columns.ts';
import type { SentStatement } from '../sent-statement.ts';
import { retryKeyOf } from '../sent-statement.ts';
import {
  type BackupReport,
  isSeenBy,
  type MemberReport,
  withPresentRows,
} from '../show/present-rows.ts';
import type { PrepareOptions, ValidatedStatement } from '../validate-statement.ts';
import { validateInSteps } from '../validate-statement.ts';
import { OpenRuns } from './open-runs.ts';
import { invalidToken, type QueryPage, QueryRun, type RunFacts } from './query-run.ts';

/**
 * With a token the statement may be empty, for clients that do not repeat it. Only the same access
 * key can fetch pages of the query or cancel it.
 */
export interface QueryRequest extends SentStatement {
  readonly maxRows: number | undefined;
  readonly nextToken: string | undefined;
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

export interface QueryServiceOptions extends DispatchDeps {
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
  readonly #options: QueryServiceOptions & PreparerOptions;
  readonly #tokens = new PageTokens();
  readonly #clientTokens: ClientTokens;
  readonly #runs: OpenRuns;

  constructor(given: QueryServiceOptions) {
    const options = { ...given.engine.options, ...given };
    this.#options = options;
    this.#runs = new OpenRuns(options);
    this.#clientTokens = new ClientTokens(options.clock);
    const bytes = () => this.#clientTokens.bytes;
    options.memoryBudget?.add({ name: 'open_results', bytes, isInHeap: true });
    this.lender = new SnapshotLender({
      ...options,
      clientTokens: this.#clientTokens,
      cachedTableOf: (sql) => options.engine.preparer.planCache.tableOf(sql),
      newQueryId: () => this.#newQueryId(),
    });
  }

  async query(request: QueryRequest): Promise<QueryResult> {
    const { clientToken, nextToken, caller } = request;
    // A request thread may have run the query that the call repeats, or may still be running it.
    const repeated = clientToken && !nextToken && this.#begunBy(request);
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
      throw this.#options.engine.clientError(error, run.facts.queryId);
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
    const { engine, catalog } = this.#options;
    const deps = { catalog: catalog.forAccount(caller.accountId), caller };
    const steps = validateInSteps(sql, deps, options);
    return engine.preparer.inSteps(steps, sql, caller).catch((error) => {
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
    const earlier = this.#begunBy(request);
    const earlierRun = earlier === undefined ? undefined : this.#runs.get(earlier);
    // Only the page that was made last is kept. If that is not the first one, the query runs again.
    const isKept = earlierRun && earlierRun.pagesMade <= 1 && !earlierRun.restartsOnRetry;
    return isKept ? { run: earlierRun.allowedTo(request.caller), page: 0 } : undefined;
  }

  /** Returns the id of the query that an earlier call with the same ClientToken has begun. */
  #begunBy(request: QueryRequest): string | undefined {
    return this.#clientTokens.earlier(request, (queryId) => {
      const run = this.#runs.get(queryId);
      if (run?.facts.isChange && run.state !== 'finished') return true;
      return this.#committedBefore(request) !== undefined;
    });
  }

  #committedBefore(request: QueryRequest): Committed | undefined {
    return this.#options.changes?.transactions.committedWith(retryKeyOf(request));
  }

  async #begin(request: QueryRequest): Promise<RunPage> {
    const { metrics, clock } = this.#options;
    const { result } = request;
    const startMs = clock.elapsedMs();
    try {
      if (result !== undefined) return this.#start(request, { kind: 'fixed', result, uses: [] });
      const preparing = this.#options.engine.prepare(request, this.#runs.isBusy);
      if (!(preparing instanceof Promise)) return this.#start(request, preparing);
      const prepared = await preparing;
      // The client may have retried the call meanwhile.
      const earlier = this.#earlier(request);
      if (earlier !== undefined && prepared.kind === 'query') prepared.release();
      return earlier ?? this.#start(request, prepared);
    } catch (error) {
      const isDenied = error instanceof ServiceError && error.name === 'AccessDeniedException';
      const committed = isDenied ? undefined : this.#committedBefore(request);
      if (committed !== undefined) {
        const repeated = repeatedResult(parseStatement(request.sql), committed);
        return this.#start(request, { kind: 'fixed', result: repeated, uses: [] });
      }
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
    const queryId = this.#newQueryId();
    const started = dispatch(found, { queryId, request }, this.#options);
    const isFixed = 'result' in started;
    const read = found.kind === 'query' ? found : undefined;
    const facts = {
      queryId,
      sql: keptText(sql),
      principal,
      accountId,
      uses: found.kind === 'other' ? found.lookup.uses : found.uses,
      columns: isFixed ? started.result.columns : started.columns,
      isChange: !isFixed && started.isChange,
      bytesScanned: read?.bytesScanned ?? 0,
      warning: warningOf(found),
      ...(request.insights && { insights: scanInsights(read?.reports() ?? [], nowNanos(clock)) }),
    };
    const run = new QueryRun(facts, {
      source: isFixed ? new FixedPages(this.#present(started.result, caller)) : started.source,
      measures: isFixed ? undefined : this.#options,
      isRepeatable: request.clientToken !== undefined,
    });
    if (!isFixed && started.writesRows) run.waitMs = UNLOAD_CALL_WAIT_MS_MAX;
    this.#runs.add(run);
    metrics.bytesScanned.inc(run.facts.bytesScanned);
    const fastPaths = found.kind === 'fixed' ? found.fastPaths : read?.planned.fastPaths;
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

  #present(result: FixedResult, caller: Caller): FixedResult {
    const { clock, members = () => [] } = this.#options;
    const backups = () => this.#options.backups?.(caller) ?? [];
    const now = nowNanos(clock);
    const queries = () => this.#runs.running(isSeenBy(caller), now);
    return withPresentRows(result, now, { members, backups, queries });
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
      warning: warningOn(page, facts),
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
}

function warningOf(prepared: PreparedStatement): string | undefined {
  if (prepared.kind === 'query') return prepared.planned.query.warning;
  if (prepared.kind === 'fixed') return prepared.warning;
  const { statement } = prepared;
  if (statement.kind === 'change') return statement.query.warning;
  return 'warning' in statement ? statement.warning : undefined;
}

/**
 * Every page of a query has its warning, because a client may read only the first pages, or look
 * only at the last. A statement that changes a table has all its warnings on the page with its
 * result.
 */
function warningOn(page: QueryPage, { warning, isChange }: RunFacts): string | undefined {
  if (warning === undefined || (isChange && page.nextPage !== undefined)) return page.warning;
  return page.warning === undefined ? warning : `${warning} ${page.warning}`;
}

/**
 * Returns at most 99.9 %. All rows may have been read before the last page, but 100 % tells clients
 * that there are no more pages.
 */
function progressBeforeEnd(progress: number): number {
  return Math.min(99.9, Math.floor(progress * 1000) / 10);
}

/**
 * Runs are kept long after their end, so only the beginning of a statement is kept if it is longer
 * than the Query API allows. It is copied, because a substring would keep the whole text in memory.
 */
function keptText(sql: string): string {
  if (sql.length <= QUERY_STRING_BYTES_MAX) return sql;
  return `${Buffer.from(sql.slice(0, KEPT_CHARS)).toString()}…`;
}

const KEPT_CHARS = 10_000;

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
