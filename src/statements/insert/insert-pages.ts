/**
 * The result of INSERT and CREATE TABLE … AS: hands the query's pages to run-insert.ts, and has one
 * row with their count. Like UNLOAD, it keeps running between the calls of its client.
 */

import { ServiceError } from '../../base/errors.ts';
import { INSERT_PAGE_BYTES_MAX } from '../../base/limits/batch-load.ts';
import { RunFailure } from '../../operators/api.ts';
import { noteOn } from '../../query/analyse/api.ts';
import type { ResultRow } from '../../query/execute/api.ts';
import { valuesOf } from '../../query/execute/api.ts';
import type { EncodedPage, PageRequest, PageSource } from '../../query/results/api.ts';
import { FixedPages } from '../../query/results/api.ts';
import { insertColumns } from '../result-columns.ts';
import type { ChangeDeps } from '../sent-statement.ts';
import type { PreparedInsert } from './run-insert.ts';
import { runInsert } from './run-insert.ts';

const SOURCE_PAGE: PageRequest = {
  rowsMax: Number.MAX_SAFE_INTEGER,
  bytesMax: INSERT_PAGE_BYTES_MAX,
  hasLongRows: true,
  encoding: 'values',
};

export class InsertPages implements PageSource {
  readonly #source: PageSource;
  readonly #insert: PreparedInsert;
  readonly #deps: ChangeDeps;
  readonly #cancelling = new AbortController();
  #progress = 0;
  #isRead = false;

  constructor(source: PageSource, insert: PreparedInsert, deps: ChangeDeps) {
    this.#source = source;
    this.#insert = insert;
    this.#deps = deps;
  }

  async page(pageRequest: PageRequest): Promise<EncodedPage> {
    const { insertion } = this.#insert;
    try {
      const insert = { ...this.#insert, signal: this.#cancelling.signal };
      const { id, rows } = await runInsert(insert, this.#pages(), this.#deps);
      const row = [
        String(rows),
        insertion.returnsId ? id : [],
        noteOn(insertion.creates) ?? [],
      ].flat();
      const result = new FixedPages({ columns: insertColumns(insertion), rows: [row] });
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
    return this.#insert.insertion.creates === undefined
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
