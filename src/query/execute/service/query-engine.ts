/**
 * The entry point of query execution, which turns the text of a query into pages of rows. It has
 * two halves: statement-preparer.ts plans a statement and takes its snapshot, and
 * statement-pages.ts runs it. statements/ calls them one after the other for client requests.
 * rows() and metrics() do both, for reads that need no paging by a client.
 *
 * The engine only reads. Statements that change something are executed in higher layers, which get
 * their analysed form from the engine, and call it for the rows that they need.
 */

import { assert } from '../../../base/assert.ts';
import { RunFailure } from '../../../operators/api.ts';
import type { MetricsRequest } from '../../../promql/api.ts';
import { BucketError } from '../../../substrate/buckets/api.ts';
import type { SqlType } from '../../analyse/api.ts';
import type { ResultRow } from '../../results/encoding/typed-values.ts';
import { valuesOf } from '../../results/encoding/typed-values.ts';
import { FixedPages } from '../../results/fixed-pages.ts';
import type { EncodedPage, PageRequest } from '../../results/pages.ts';
import type { PreparedQuery } from '../prepare/open-statement.ts';
import type { PreparedStatement } from '../prepare/prepare-statement.ts';
import { errorOfBucket, errorOfFailure } from './client-errors.ts';
import { type Queueing, StatementPages, VALUES_PAGE } from './statement-pages.ts';
import type { PreparerOptions, StatementRequest } from './statement-preparer.ts';
import { StatementPreparer } from './statement-preparer.ts';

/**
 * Runs SQL in DuckDB's own dialect over local files. `types` are those of its result columns.
 * Rejects with RunFailure.
 */
export type ExecuteSql = (
  sql: string,
  types: readonly ('bigint' | 'double' | 'varchar')[],
) => Promise<readonly ResultRow[]>;

/**
 * A read whose result the server consumes itself, instead of a client that requests its pages. With
 * `read` or `promql`, the text in `sql` only describes it for the log.
 */
export interface OwnRead extends Pick<StatementRequest, 'caller' | 'sql' | 'read' | 'promql'> {
  readonly signal: AbortSignal;
}

export class QueryEngine {
  readonly options: PreparerOptions;
  readonly preparer: StatementPreparer;
  readonly pages: StatementPages;

  constructor(options: PreparerOptions) {
    this.options = options;
    this.preparer = new StatementPreparer(options);
    this.pages = new StatementPages({ ...options, preparer: this.preparer });
  }

  /**
   * Plans a statement, and takes the snapshot of a query. Returns a promise only if it has to wait.
   * `isBusy` says whether other queries are running.
   */
  prepare(
    request: StatementRequest,
    isBusy: boolean,
  ): PreparedStatement | Promise<PreparedStatement> {
    const pagesOf = (probe: PreparedQuery) => this.pages.ofProbe(probe, request);
    return this.preparer.prepare(request, { isBusy, pagesOf });
  }

  /** Yields the rows of a query in batches. Throws ServiceError. */
  async *rows(read: OwnRead): AsyncGenerator<readonly ResultRow[]> {
    for await (const page of this.#pagesOf(read, VALUES_PAGE)) {
      const rows = valuesOf(page.rows);
      page.free?.();
      yield rows;
    }
  }

  /**
   * Runs a request of Prometheus's protocols, and resolves with the encoded response. Throws
   * ServiceError.
   */
  async metrics(read: OwnRead & { readonly promql: MetricsRequest }): Promise<Uint8Array> {
    let response: Uint8Array = new Uint8Array();
    const request = { ...VALUES_PAGE, encoding: undefined };
    for await (const page of this.#pagesOf(read, request)) response = page.rows;
    return response;
  }

  /**
   * Returns a function that runs SQL in a query worker. It waits in the same queue as the queries
   * of the sender's account.
   */
  sqlOverFiles(sender: Queueing, signal: AbortSignal): ExecuteSql {
    return async (text, kinds) => {
      const types = kinds.map((kind) => ({ kind }));
      const batches: (readonly ResultRow[])[] = [];
      const request = { ...VALUES_PAGE, hasLongRows: true };
      for await (const page of this.pagesOverFiles({ text, types }, sender, signal, request))
        batches.push(valuesOf(page));
      return batches.flat();
    };
  }

  /** Like sqlOverFiles(), for a result of any size, whose pages it yields. */
  pagesOverFiles(
    { text, types }: { readonly text: string; readonly types: readonly SqlType[] },
    sender: Queueing,
    signal: AbortSignal,
    request: PageRequest,
  ): AsyncGenerator<Uint8Array> {
    const plan = { root: { kind: 'sql', text, inputs: [] }, types } as const;
    return this.pages.pagesOfPlan(plan, sender, signal, request);
  }

  /** Converts a failure to the error that a client gets, and logs the reason of an internal one. */
  clientError(error: unknown, queryId: string): unknown {
    if (error instanceof BucketError) return errorOfBucket(error);
    if (!(error instanceof RunFailure)) return error;
    if (error.kind === 'internal') {
      const fields = { queryId, error: error.message };
      this.options.logger.error(fields, 'query failed with an internal error');
    }
    return errorOfFailure(error, queryId);
  }

  async *#pagesOf({ signal, ...read }: OwnRead, wanted: PageRequest): AsyncGenerator<EncodedPage> {
    signal.throwIfAborted();
    const request = { ...read, insights: false, signal: () => signal };
    const prepared = await this.prepare(request, this.pages.isBusy);
    assert(prepared.kind !== 'other', 'the server reads with queries');
    const source =
      prepared.kind === 'fixed'
        ? new FixedPages(prepared.result)
        : this.pages.of(prepared, request);
    const cancel = (): void => source.cancel();
    signal.addEventListener('abort', cancel, { once: true });
    let isRead = false;
    try {
      while (!isRead) {
        signal.throwIfAborted();
        const page = await source.page({ ...wanted, hasLongRows: true });
        isRead = page.last;
        yield page;
      }
    } catch (error) {
      throw this.clientError(error, read.sql);
    } finally {
      signal.removeEventListener('abort', cancel);
      if (!isRead) cancel();
    }
  }
}
