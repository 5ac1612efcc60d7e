/**
 * Executes INSERT and CREATE TABLE … AS: hands the query's pages to the write path, and returns one
 * row with their count. Like UNLOAD, it keeps running between the calls of its client.
 */

import { createHash } from 'node:crypto';
import { ServiceError } from '../../base/errors.ts';
import { INSERT_PAGE_BYTES_MAX } from '../../base/limits/batch-load.ts';
import { RunFailure } from '../../operators/api.ts';
import { noteOn } from '../../query/analyse/api.ts';
import { type ResultRow, valuesOf } from '../../query/results/encoding/typed-values.ts';
import { FixedPages } from '../../query/results/fixed-pages.ts';
import type { EncodedPage, PageRequest, PageSource } from '../../query/results/pages.ts';
import { insertColumns } from '../../mutations/plan/plan-mutation.ts';
import type { InsertRequest, StatementSender, TableStatements } from '../table-statements.ts';

export interface InsertPagesOptions {
  readonly request: Omit<InsertRequest, 'pages' | 'loadId'>;
  /** The load id is derived from it. */
  readonly queryId: string;
  readonly sender: StatementSender;
  readonly statements: TableStatements;
}

const SOURCE_PAGE: PageRequest = {
  rowsMax: Number.MAX_SAFE_INTEGER,
  bytesMax: INSERT_PAGE_BYTES_MAX,
  hasLongRows: true,
  encoding: 'values',
};

/** Length of an id in hex digits, as for mutations. */
const ID_LENGTH = 20;

export class InsertPages implements PageSource {
  readonly #source: PageSource;
  readonly #options: InsertPagesOptions;
  readonly #loadId: string;
  readonly #cancelling = new AbortController();
  #progress = 0;
  #isRead = false;

  constructor(source: PageSource, options: InsertPagesOptions) {
    this.#source = source;
    this.#options = options;
    const hash = createHash('sha256').update(options.queryId).digest('hex');
    this.#loadId = hash.slice(0, ID_LENGTH).toUpperCase();
  }

  async page(pageRequest: PageRequest): Promise<EncodedPage> {
    const { request, sender, statements } = this.#options;
    try {
      const insert = { ...request, loadId: this.#loadId, pages: this.#pages() };
      const { id, rows } = await statements.insert(insert, sender, this.#cancelling.signal);
      const row = [String(rows), request.returnsId ? id : [], noteOn(request.creates) ?? []].flat();
      const result = new FixedPages({ columns: insertColumns(request), rows: [row] });
      return await result.page(pageRequest);
    } catch (error) {
      if (error instanceof RunFailure || error instanceof ServiceError) throw error;
      throw new RunFailure('internal', String((error as Error).stack ?? error));
    } finally {
      this.#stopReading();
    }
  }

  progress(): number {
    return this.#progress;
  }

  cancel(): void {
    this.#cancelling.abort(new RunFailure('cancelled', 'cancelled'));
    this.#stopReading();
  }

  cancelNotice(): string {
    return this.#options.request.creates === undefined
      ? 'Its rows are being removed, unless it was complete.'
      : 'The new table is dropped, unless it was complete.';
  }

  #stopReading(): void {
    if (!this.#isRead) this.#source.cancel();
    this.#isRead = true;
  }

  async *#pages(): AsyncGenerator<readonly ResultRow[]> {
    for (let isLast = false; !isLast; ) {
      this.#cancelling.signal.throwIfAborted();
      const page = await this.#source.page(SOURCE_PAGE);
      isLast = page.last;
      this.#isRead ||= isLast;
      this.#progress = page.progress;
      yield valuesOf(page.rows);
    }
  }
}
