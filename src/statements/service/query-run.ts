/**
 * A query as its client sees it: a forward-only, paginated result.
 *
 *   page 0 ──token 1──► page 1 ──token 2──► page 2 … last page: no token
 *
 * As in Timestream, the newest token can be used any number of times and always returns the same
 * rows. Its first use invalidates all older tokens, so only the latest page is retained.
 *
 * A page's memory is released once the next page exists and no response is still sending it.
 *
 * If a page takes longer than a call may wait, the client gets an empty page and a token for the
 * same page. The next call then receives the page that was in progress.
 */

import { assertDefined } from '../../base/assert.ts';
import { isTransient, ServiceError, validation } from '../../base/errors.ts';
import { QUERY_CALL_WAIT_MS_MAX, QUERY_DURATION_MS_MAX } from '../../base/limits/query.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';
import { RunFailure } from '../../operators/api.ts';
import type { ResultColumn } from '../../query/analyse/api.ts';
import type { PageEncoding, QueryMetrics, ScanInsights } from '../../query/execute/api.ts';
import { timeoutError, transcode } from '../../query/execute/api.ts';
import type { Reader, Use } from '../../query/resolve/api.ts';
import type {
  EncodedPage,
  PageRequest,
  PageSource,
  UnloadedSize,
} from '../../query/results/api.ts';

/** Clients name their encoding. */
type ClientPageRequest = PageRequest & { readonly encoding?: PageEncoding | undefined };

export interface QueryPage {
  readonly rows: Uint8Array;
  /** Number of the next page; undefined after the last one. */
  readonly nextPage: number | undefined;
  /** The share of the rows that has been read, 0 … 1. */
  readonly progress: number;
  readonly warning?: string | undefined;
  /** To be called when the rows have been sent. Otherwise the garbage collector frees them. */
  readonly release?: () => void;
}

/** The page that was made last. */
interface LatestPage {
  readonly number: number;
  readonly page: EncodedPage;
  /** The encoding that the first call for this page requested. */
  readonly encoding: ClientPageRequest['encoding'];
  /** Number of responses with this page that have not been released. */
  readers: number;
  isOvertaken: boolean;
}

type State = 'running' | 'finished' | 'failed' | 'cancelled';

const NO_ROWS = new Uint8Array(0);

export interface RunFacts {
  readonly queryId: string;
  readonly columns: readonly ResultColumn[];
  /**
   * The statement, or the beginning of a very long one. A call with a token must have the same
   * principal, and the same statement if it has one.
   */
  readonly sql: string;
  readonly principal: string;
  readonly accountId: string;
  /** The permissions that are checked for each page. */
  readonly uses?: readonly Use[];
  /** Whether the statement changes a table or a database. */
  readonly isChange?: boolean;
  readonly bytesScanned: number;
  /** The warning about the statement's text. A page may add one about what it has done. */
  readonly warning?: string | undefined;
  /** Present if the client has asked for QueryInsights. */
  readonly insights?: ScanInsights;
}

/** Dependencies for timing a run and enforcing its timeout. */
export interface RunMeasures {
  readonly metrics: QueryMetrics;
  readonly clock: Pick<Clock, 'elapsedMs'>;
  readonly timers: Pick<Timers, 'after'>;
}

export interface RunOptions {
  readonly source: PageSource;
  /** Whether the client may repeat the call that began the query. */
  readonly isRepeatable: boolean;
  /** Absent for rows that are known without reading any table. */
  readonly measures?: RunMeasures | undefined;
}

export class QueryRun {
  readonly facts: RunFacts;
  /**
   * Time that a call waits for a page before it returns without rows. It is shorter than the
   * time after which this client has closed a connection.
   */
  waitMs = QUERY_CALL_WAIT_MS_MAX;
  /** The number of calls that wait for the query, when it began, and when the last call ended. */
  readonly calls = { waiting: 0, beganMs: 0, leftMs: undefined as number | undefined };
  /** The size of all pages that have been made. */
  readonly output = { rows: 0, bytes: 0 };
  /** What an UNLOAD has written, when it has ended. */
  unloaded: UnloadedSize | undefined;
  /**
   * The source of the pages. It is dropped when the query has ended: ended queries are kept for
   * repeated calls, and with their sources they would fill the heap.
   */
  #source: PageSource | undefined;
  /** Whether the client has a token to retry with: a ClientToken or a NextToken. */
  #clientHasToken: boolean;
  #state: State = 'running';
  #latest: LatestPage | undefined;
  #inProgress: { readonly number: number; readonly page: Promise<LatestPage> } | undefined;
  #failure: unknown;
  readonly #measures: RunMeasures | undefined;
  /** Cancels the timeout. Runs that complete immediately have none. */
  #stopLimit: (() => void) | undefined;
  #isTimedOut = false;
  /** Set when a statement that has side effects is cancelled or times out. */
  #notice: string | undefined;

  constructor(facts: RunFacts, { source, isRepeatable, measures }: RunOptions) {
    this.facts = facts;
    this.#source = source;
    this.#clientHasToken = isRepeatable;
    this.#measures = measures;
    if (measures && !this.isImmediate) this.#limitTime(measures);
  }

  #limitTime({ metrics, timers }: RunMeasures): void {
    const stopTimer = timers.after(QUERY_DURATION_MS_MAX, () => {
      this.#isTimedOut = true;
      this.#notice = this.#source?.cancelNotice?.();
      this.#source?.cancel();
    });
    metrics.active.inc();
    this.#stopLimit = () => {
      metrics.active.dec();
      stopTimer();
      // The run is kept long after it has ended, and must not keep its timer.
      this.#stopLimit = undefined;
    };
  }

  /**
   * Checks the query's permissions again, because the caller may have lost one since it started.
   */
  allowedTo(caller: Reader): this {
    for (const [action, resource] of this.facts.uses ?? []) caller.require(action, resource);
    return this;
  }

  get isImmediate(): boolean {
    return this.#source?.isImmediate === true;
  }

  /** Whether the statement is storing rows, which it also does while no call waits for it. */
  get isWriting(): boolean {
    return this.#source?.cancelNotice !== undefined;
  }

  /** Whether a client may still ask for the query after it has ended. */
  get isWorthKeeping(): boolean {
    return this.#clientHasToken || this.#state === 'cancelled';
  }

  /**
   * Whether a retried call reruns the query: it was cancelled, or failed with a retryable error.
   */
  get restartsOnRetry(): boolean {
    const failure = this.#failure;
    if (failure instanceof RunFailure) return failure.kind === 'internal';
    if (failure instanceof ServiceError) return isTransient(failure);
    return this.#state === 'cancelled' || this.#state === 'failed';
  }

  get state(): State {
    return this.#state;
  }

  /** Bytes of the page that is kept for repeated calls. */
  get bytesHeld(): number {
    return this.#latest?.page.rows.buffer.byteLength ?? 0;
  }

  /** Number of pages that have been made. */
  get pagesMade(): number {
    return this.#latest === undefined ? 0 : this.#latest.number + 1;
  }

  /**
   * Resolves with the page of this number, or with one without rows if it is not ready before
   * `timeUp` resolves. Throws ValidationException if the token is too old, and ConflictException if
   * the query was cancelled.
   */
  async page(
    number: number,
    request: ClientPageRequest,
    timeUp: Promise<void> | undefined,
  ): Promise<QueryPage> {
    if (this.#state === 'cancelled') throw this.#withNotice(cancelledError());
    if (this.#latest?.number === number) return this.#handedOut(this.#latest, request);
    if (this.#state === 'failed') throw this.#failure;
    if (number !== this.pagesMade) throw invalidToken();
    this.#inProgress ??= this.#begin(number, request);
    const { page: made } = this.#inProgress;
    const page = await (timeUp === undefined ? made : Promise.race([made, timeUp]));
    return page === undefined ? this.notYet(number) : this.#handedOut(page, request);
  }

  /** Returns an empty page with a token for the same page number. */
  notYet(number: number): QueryPage {
    this.#clientHasToken = true;
    const progress = this.#source?.progress?.() ?? 0;
    return { rows: NO_ROWS, nextPage: number, progress };
  }

  /** Frees the last page of a query that no call can ask for again. */
  forget(): void {
    this.#latest = undefined;
  }

  /** Returns false if the query had ended already. */
  cancel(): boolean {
    if (this.#state === 'cancelled') return true;
    if (this.#state !== 'running') return false;
    this.#state = 'cancelled';
    this.#latest = undefined;
    this.#stopLimit?.();
    this.#notice = this.#source?.cancelNotice?.();
    this.#source?.cancel();
    this.#source = undefined;
    return true;
  }

  #handedOut(made: LatestPage, { encoding }: ClientPageRequest): QueryPage {
    const { number, page } = made;
    if (!page.last) this.#clientHasToken = true;
    let isReleased = false;
    made.readers += 1;
    return {
      // A retry may request another encoding, if it comes through a member of another release.
      rows: transcode(page.rows, this.facts.columns, { from: made.encoding, to: encoding }),
      nextPage: page.last ? undefined : number + 1,
      progress: page.progress,
      warning: page.warning,
      release: () => {
        if (isReleased) return;
        isReleased = true;
        made.readers -= 1;
        freeIfUnread(made);
      },
    };
  }

  #begin(number: number, request: ClientPageRequest) {
    const page = this.#make(number, request);
    // If the call has given up waiting, a failure must not count as unhandled. The next call gets
    // it.
    page.catch(() => {});
    return { number, page };
  }

  async #make(number: number, request: ClientPageRequest): Promise<LatestPage> {
    const { metrics, clock } = this.#measures ?? {};
    const startMs = clock?.elapsedMs() ?? 0;
    try {
      const made = await assertDefined(this.#source, 'a source of pages').page(request);
      const page = made.last && this.#clientHasToken ? trimmed(made) : made;
      const overtaken = this.#latest;
      this.#latest = { number, page, encoding: request.encoding, readers: 0, isOvertaken: false };
      this.output.rows += page.rowCount;
      this.output.bytes += page.rows.length;
      this.unloaded = page.unloaded;
      metrics?.rows.inc(page.rowCount);
      if (page.last) metrics?.queries.inc({ outcome: 'finished' });
      if (page.last && this.#state === 'running') this.#end('finished');
      if (overtaken !== undefined) overtake(overtaken);
      return this.#latest;
    } catch (error) {
      metrics?.queries.inc({ outcome: 'failed' });
      if (this.#state === 'cancelled') throw this.#withNotice(cancelledError());
      this.#end('failed');
      this.#failure = this.#isTimedOut ? this.#withNotice(timeoutError()) : error;
      throw this.#failure;
    } finally {
      this.#inProgress = undefined;
      if (clock) metrics?.duration.observe({ stage: 'page' }, (clock.elapsedMs() - startMs) / 1000);
    }
  }

  #withNotice(error: ServiceError): ServiceError {
    if (this.#notice !== undefined) error.message += ` ${this.#notice}`;
    return error;
  }

  #end(state: 'finished' | 'failed'): void {
    this.#state = state;
    this.#stopLimit?.();
    this.#source = undefined;
  }
}

/** The last page is kept long after its query, so it leaves a buffer that is mostly empty. */
function trimmed(page: EncodedPage): EncodedPage {
  const { rows, free: _, ...rest } = page;
  if (rows.buffer.byteLength <= 2 * rows.length) return page;
  const copy = Buffer.allocUnsafeSlow(rows.length);
  copy.set(rows);
  return { ...rest, rows: copy };
}

function overtake(made: LatestPage): void {
  made.isOvertaken = true;
  freeIfUnread(made);
}

function freeIfUnread({ isOvertaken, readers, page }: LatestPage): void {
  if (isOvertaken && readers === 0) page.free?.();
}

export function invalidToken(): ServiceError {
  return validation('Invalid pagination token');
}

function cancelledError(): ServiceError {
  return new ServiceError('ConflictException', 'Unable to poll results for a cancelled query.');
}
