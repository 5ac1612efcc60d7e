/**
 * The result of a statement that changes a table by the rows of a query, such as INSERT. It hands
 * the query's pages to the statement, and has one row that says what was done. Like UNLOAD, it
 * keeps running between the calls of its client.
 */

import { ServiceError } from '../base/errors.ts';
import { RunFailure } from '../operators/api.ts';
import type { FixedResult } from '../query/execute/api.ts';
import type { EncodedPage, PageRequest, PageSource } from '../query/results/api.ts';
import { FixedPages } from '../query/results/api.ts';

/** Yields the pages of a query in an encoding. Each is computed on demand. */
export type QueryPages = (request: PageRequest) => AsyncIterable<Uint8Array>;

/** What a statement says about its change. */
export interface ChangeResult {
  readonly row: readonly string[];
  readonly warning?: string | undefined;
}

export interface QueryChange {
  readonly columns: FixedResult['columns'];
  /** What the statement leaves behind if it is cancelled, as a sentence for its client. */
  readonly cancelNotice: string;
  run(pages: QueryPages, signal: AbortSignal): Promise<ChangeResult>;
}

export class ChangePages implements PageSource {
  readonly #source: PageSource;
  readonly #change: QueryChange;
  readonly #cancelling = new AbortController();
  #progress = 0;
  #isRead = false;

  constructor(source: PageSource, change: QueryChange) {
    this.#source = source;
    this.#change = change;
  }

  async page(pageRequest: PageRequest): Promise<EncodedPage> {
    const { columns } = this.#change;
    try {
      const { row, warning } = await this.#change.run(
        (request) => this.#pages(request),
        this.#cancelling.signal,
      );
      return await new FixedPages({ columns, rows: [row], warning }).page(pageRequest);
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
    return this.#change.cancelNotice;
  }

  #stopReading(): void {
    if (!this.#isRead) this.#source.cancel();
    this.#isRead = true;
  }

  async *#pages(request: PageRequest): AsyncGenerator<Uint8Array> {
    for (let isLast = false; !isLast;) {
      this.#cancelling.signal.throwIfAborted();
      const page = await this.#source.page(request);
      isLast = page.last;
      this.#isRead ||= isLast;
      this.#progress = page.progress;
      yield page.rows;
    }
  }
}
