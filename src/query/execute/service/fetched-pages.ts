/** Page sources that wrap another source: to defer its start, or to report on its execution. */
import { ServiceError } from '../../../base/errors.ts';
import type { Clock } from '../../../host/clock.ts';
import { RunFailure } from '../../../scan/api.ts';
import { explainResult } from '../prepare/explain.ts';
import type { PreparedQuery } from '../prepare/prepare-statement.ts';
import { FixedPages } from '../run/fixed-pages.ts';
import type { EncodedPage, PageRequest, PageSource } from '../run/worker-protocol.ts';

/**
 * Resolves with the pages. If it fails or is cancelled before the statement has begun, it releases
 * what the statement holds.
 */
export type BeginPages = (signal: AbortSignal) => Promise<PageSource>;

/**
 * Pages of a statement that starts only after its objects have been fetched or its fragments have
 * been read. A cancel does not wait for that.
 */
export class FetchedPages implements PageSource {
  readonly #begin: BeginPages;
  readonly #cancelling = new AbortController();
  readonly #cancelled: Promise<never>;
  #begun: Promise<PageSource> | undefined;

  constructor(begin: BeginPages) {
    this.#begin = begin;
    this.#cancelled = new Promise((_, reject) => {
      const { signal } = this.#cancelling;
      const cancelled = () => reject(new RunFailure('cancelled', 'cancelled'));
      signal.addEventListener('abort', cancelled, { once: true });
    });
    // If no call waits for a page, the rejection must not count as unhandled.
    this.#cancelled.catch(() => {});
  }

  async page(request: PageRequest): Promise<EncodedPage> {
    this.#begun ??= this.#begin(this.#cancelling.signal);
    let source: PageSource;
    try {
      source = await Promise.race([this.#begun, this.#cancelled]);
    } catch (error) {
      if (error instanceof RunFailure || error instanceof ServiceError) throw error;
      throw new RunFailure('internal', String((error as Error).stack ?? error));
    }
    return await source.page(request);
  }

  cancel(): void {
    this.#cancelling.abort();
    this.#begun ??= this.#begin(this.#cancelling.signal);
    this.#begun.then(
      (source) => source.cancel(),
      () => {},
    );
  }
}

/** The plan and timings of the attempt that finally ran. */
type Analyzed = NonNullable<PreparedQuery['analyzed']> & {
  /** One line for each scan that was split into fragments. */
  readonly readers: readonly string[];
};

/**
 * The result of EXPLAIN ANALYZE: it runs the statement to its end, drops the rows, and returns the
 * plan with the time that each step took.
 */
export class AnalyzePages implements PageSource {
  readonly #source: PageSource;
  readonly #analyzed: () => Analyzed;
  readonly #clock: Clock;
  #report: FixedPages | undefined;

  constructor(source: PageSource, analyzed: () => Analyzed, clock: Clock) {
    this.#source = source;
    this.#analyzed = analyzed;
    this.#clock = clock;
  }

  async page(request: PageRequest): Promise<EncodedPage> {
    this.#report ??= await this.#run(request.bytesMax);
    return await this.#report.page(request);
  }

  cancel(): void {
    this.#source.cancel();
  }

  async #run(bytesMax: number): Promise<FixedPages> {
    const startMs = this.#clock.elapsedMs();
    const request = { rowsMax: Number.MAX_SAFE_INTEGER, bytesMax };
    let rows = 0;
    let bytes = 0;
    let pages = 0;
    let firstMs = 0;
    for (let last = false; !last; pages++) {
      const page = await this.#source.page(request);
      if (pages === 0) firstMs = this.#clock.elapsedMs() - startMs;
      rows += page.rowCount;
      bytes += page.rows.length;
      last = page.last;
      page.free?.();
    }
    const totalMs = this.#clock.elapsedMs() - startMs;
    const { lines: planned, times, readers } = this.#analyzed();
    const steps = Object.entries(times).map(([step, ms]) => `${step} ${ms.toFixed(2)} ms`);
    const lines = [
      ...planned,
      '',
      ...readers,
      `Time: ${steps.join(', ')}, first page ${firstMs.toFixed(2)} ms, all ${totalMs.toFixed(2)} ms`,
      `Result: ${rows} rows in ${pages} pages, ${bytes} bytes`,
    ];
    return new FixedPages(explainResult(lines));
  }
}
