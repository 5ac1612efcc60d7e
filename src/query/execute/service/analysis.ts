/**
 * Produces the result of EXPLAIN ANALYZE. It runs the statement to its end, discards the rows, and
 * returns the plan with the work of each operator and the time of each step. statement-pages.ts
 * creates one Analysis for such a statement.
 *
 * Each operator has a *meter*, the number under which it reports a *reading*: its rows, bytes and
 * time. Readings arrive with the last page, and with the results of *exchanges*, the operators that
 * have other threads or processes run fragments of the plan.
 */

import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { Clock } from '../../../host/clock.ts';
import { type StoreTraffic, sumOfTraffic } from '../../../magnetic/api.ts';
import {
  type Exchange,
  type FragmentResult,
  type Reading,
  rowsOf,
  scanOf,
} from '../../../operators/api.ts';
import { explainLines } from '../../physical/explain/explain.ts';
import { BRANCH_STEP } from '../../physical/physical-plan.ts';
import { explainResult, FixedPages } from '../../results/fixed-pages.ts';
import type { PageSource } from '../../results/pages.ts';
import type { Analyzed } from '../prepare/open-statement.ts';
import type { ExchangeResults } from './run-exchanges.ts';

export class Analysis {
  readonly #clock: Clock;
  #analyzed: Analyzed;
  #readings: Reading[] = [];
  #results: ExchangeResults = new Map();
  readonly #exchangeMs = new Map<Exchange, number>();

  constructor(analyzed: Analyzed, clock: Clock) {
    this.#analyzed = analyzed;
    this.#clock = clock;
  }

  /**
   * Discards the readings when the statement is prepared again. Only the plan that runs to its end
   * is shown.
   */
  restart(analyzed: Analyzed): void {
    this.#analyzed = analyzed;
    this.#readings = [];
    this.#results = new Map();
  }

  readonly onExchangeRun = (exchange: Exchange, ms: number): void => {
    this.#exchangeMs.set(exchange, ms);
  };

  /** Collects the readings of all fragments, and adds one for each exchange. */
  addResults(results: ExchangeResults): void {
    this.#results = results;
    for (const [exchange, own] of results) {
      const { meter, fragments } = exchange;
      const readings = own.flatMap((result) => result.readings ?? []);
      const rows = rowsOf(readings.filter((each) => each.meter === fragments[0]?.meter));
      const blocks = own.flatMap(({ blocks }) => blocks);
      const bytes = sumOf(blocks, ({ length }) => length);
      this.#readings.push(...readings, {
        meter: meter!,
        rows,
        bytes,
        ms: this.#exchangeMs.get(exchange)!,
      });
    }
  }

  /** Returns the same pages, and takes the readings from the last one. */
  watching(source: PageSource): PageSource {
    return {
      page: async (request) => {
        const page = await source.page(request);
        this.#readings.push(...(page.readings ?? []));
        return page;
      },
      cancel: () => source.cancel(),
    };
  }

  /** Returns the pages of the report. The first request reads all of `result`. */
  reportOn(result: PageSource): PageSource {
    let report: FixedPages | undefined;
    return {
      page: async (request) => {
        report ??= await this.#run(result, request.bytesMax);
        return await report.page(request);
      },
      cancel: () => result.cancel(),
    };
  }

  async #run(result: PageSource, bytesMax: number): Promise<FixedPages> {
    const startMs = this.#clock.elapsedMs();
    const request = { rowsMax: Number.MAX_SAFE_INTEGER, bytesMax };
    let rows = 0;
    let bytes = 0;
    let pages = 0;
    let firstMs = 0;
    for (let last = false; !last; pages++) {
      const page = await result.page(request);
      if (pages === 0) firstMs = this.#clock.elapsedMs() - startMs;
      rows += page.rowCount;
      bytes += page.rows.length;
      last = page.last;
      page.free?.();
    }
    const totalMs = this.#clock.elapsedMs() - startMs;
    const { times, traffic } = this.#analyzed;
    const steps = Object.entries(times).map(([step, ms]) => `${step} ${ms.toFixed(2)} ms`);
    const lines = [
      ...explainLines(this.#analyzed, this.#readings),
      '',
      ...readersLines(this.#results),
      ...trafficLines([
        ...traffic,
        ...[...this.#results.values()].flat().map((each) => each.traffic),
      ]),
      `Time: ${steps.join(', ')}, first page ${firstMs.toFixed(2)} ms, all ${totalMs.toFixed(2)} ms`,
      `Result: ${rows} rows in ${pages} pages, ${bytes} bytes`,
    ];
    return new FixedPages(explainResult(lines));
  }
}

/**
 * Returns a line for each scan with fragments, which lists the threads or processes that ran them.
 */
function readersLines(results: ExchangeResults): readonly string[] {
  const byScan = new Map<number, FragmentResult[]>();
  for (const [{ fragments }, own] of results) {
    const scan = scanOf(fragments[0]!).scanId % BRANCH_STEP;
    byScan.set(scan, [...(byScan.get(scan) ?? []), ...own]);
  }
  return [...byScan].map(([scan, own]) => {
    const counts = new Map<string, number>();
    for (const reader of own.flatMap(({ readers = [] }) => readers))
      counts.set(reader, (counts.get(reader) ?? 0) + 1);
    const names = [...counts].sort().map(([reader, count]) => `${count} by ${reader}`);
    return `Fragments of scan ${scan}: ${own.length} read, ${names.join(', ')}`;
  });
}

/** Returns a line if the statement has waited for the object store. */
function trafficLines(all: readonly (StoreTraffic | undefined)[]): readonly string[] {
  const { requests, bytes, waitMs } = sumOfTraffic(all);
  if (requests === 0 && waitMs === 0) return [];
  return [`Object store: ${requests} requests, ${bytes} bytes, waited ${waitMs.toFixed(2)} ms`];
}
