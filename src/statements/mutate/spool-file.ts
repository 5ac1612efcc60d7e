/**
 * The local file into which a statement's query writes the rows that its mutation needs: those of
 * sub-queries, or those that a MERGE affects (query/analyse/statements/spooled-rows.ts).
 */
import { validation } from '../../base/errors.ts';
import { SPOOLED_ROWS_MAX } from '../../base/limits/query.ts';
import { type Mutation, planWithCompanions } from '../../mutations/api.ts';
import type { AnalysedChange } from '../../query/analyse/api.ts';
import type { PreparedQuery, QueryEngine } from '../../query/execute/api.ts';
import { VALUES_PAGE, valuesOf } from '../../query/execute/api.ts';
import { spooledValue, spoolFile } from '../../query/lower/api.ts';
import { timeBoundsOf, withTimeBounds } from '../../query/plan/api.ts';
import type { PageSource } from '../../query/results/api.ts';
import type { QueryPages } from '../change-pages.ts';
import type { SentStatement } from '../sent-statement.ts';

export class SpoolFile {
  /** The pages of the query, which writes the file when the first of them is requested. */
  readonly source: PageSource;
  readonly #engine: QueryEngine;
  readonly #planned: PreparedQuery['planned'];
  readonly #sender: Parameters<QueryEngine['sqlOverFiles']>[0];
  readonly #path: string;

  constructor(query: PreparedQuery, request: SentStatement, engine: QueryEngine) {
    const { caller, queueMsMax } = request;
    this.#engine = engine;
    this.#planned = query.planned;
    this.#sender = { accountId: caller.accountId, ...(queueMsMax !== undefined && { queueMsMax }) };
    this.#path = engine.options.magnetic.newStagingPath();
    this.source = engine.pages.intoFile(query, request, this.#path);
  }

  /** The name of the query's last column, for conditions. */
  get lastColumn(): string {
    return this.#planned.query.columns.at(-1)!.name;
  }

  /** Runs the query. `pages` are the rows of `source`. Throws ValidationException. */
  async write(pages: QueryPages): Promise<void> {
    for await (const page of pages(VALUES_PAGE)) {
      if (Number(valuesOf(page)[0]?.[0] ?? 0) <= SPOOLED_ROWS_MAX) continue;
      throw validation(
        `The sub-queries of a statement, or a MERGE that deletes, can have at most ${SPOOLED_ROWS_MAX} ` +
          'rows. Use DISTINCT or a condition in the sub-query, or divide the statement.',
      );
    }
  }

  /**
   * Plans the mutation that reads the file, within the times that the file allows. `where` is SQL
   * for the rows of the file that matter to it.
   */
  async plan(change: AnalysedChange, signal: AbortSignal, where = 'true'): Promise<Mutation> {
    const bounds = timeBoundsOf(change);
    const aggregates = bounds.map(({ aggregate, text }) => `${aggregate}(${text})`);
    const values = bounds.length === 0 ? [] : await this.#numbers(aggregates, where, signal);
    const bounded = { ...withTimeBounds(change, bounds, values), spoolPath: this.#path };
    return planWithCompanions(bounded, this.#planned.lookup, this.#planned);
  }

  /** Resolves with whether the file has a row that satisfies the SQL condition. */
  async has(where: string, signal: AbortSignal): Promise<boolean> {
    const [count] = await this.#numbers(['count(*)'], where, signal);
    return count !== 0n;
  }

  /** Returns the rows of the query that satisfy the SQL condition. */
  rows(where: string, signal: AbortSignal): QueryPages {
    const { columns } = this.#planned.query;
    const types = columns.map(({ type }) => type);
    const text = this.#select(columns.map(spooledValue), where);
    return (request) => this.#engine.pagesOverFiles({ text, types }, this.#sender, signal, request);
  }

  /** The file need not exist. After a crash, the next start removes it. */
  remove(): Promise<void> {
    return this.#engine.options.magnetic.discard(this.#path);
  }

  async #numbers(aggregates: readonly string[], where: string, signal: AbortSignal) {
    const execute = this.#engine.sqlOverFiles(this.#sender, signal);
    const types = aggregates.map(() => 'bigint' as const);
    const [row] = await execute(this.#select(aggregates, where), types);
    return row as readonly (bigint | null)[];
  }

  #select(items: readonly string[], where: string): string {
    return `SELECT ${items.join(', ')} FROM ${spoolFile(this.#path)} WHERE ${where}`;
  }
}
