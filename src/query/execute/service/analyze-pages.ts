/** The pages of EXPLAIN ANALYZE. */
import type { Clock } from '../../../host/clock.ts';
import { explainResult, FixedPages } from '../../results/fixed-pages.ts';
import type { EncodedPage, PageRequest, PageSource } from '../../results/pages.ts';
import type { PreparedQuery } from '../prepare/open-statement.ts';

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
