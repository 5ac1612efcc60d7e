/**
 * Rolls a summary up into fewer cells, for queries that need less detail. Each coarse cell
 * aggregates the fine cells of one series over a longer time span, or those of all series.
 *
 *     series a   ├ 01:00 ┤├ 02:00 ┤├ 03:00 ┤         a   ├──── day ────┤
 *     series b   ├ 01:00 ┤├ 02:00 ┤            ──►   b   ├──── day ────┤   ──►   ├──── day ────┤
 *
 * Columns are aggregated lazily, on first access. Doubles are added in cell order, so sums are
 * deterministic. Aggregated columns remain usable without the fine summary, which takes much more
 * memory.
 */

import { assertDefined } from '../../base/assert.ts';
import { floorDiv, sumOf } from '../../base/numbers/arithmetic.ts';
import {
  bytesOfArray,
  bytesOfStructure,
  bytesOfTexts,
  type ObjectSummary,
  type SeriesTexts,
} from './read-summary.ts';
import type { MeasureStatistics } from './summary-cells.ts';

/** A span length that covers all times since 1970. */
export const ALL_TIMES_NANOS = 2n ** 63n;

export interface SummaryDetail {
  /** The span length, a multiple of the fine summary's. */
  readonly spanNanos: bigint;
  /** Whether each series keeps its own cells. Otherwise per-series values are lost. */
  readonly isBySeries: boolean;
}

type Edge = 'first' | 'last';
type Cells = Int32Array | Float64Array | BigInt64Array;

const NO_TEXTS: SeriesTexts = { codes: Int32Array.of(-1), texts: [] };

/** Thrown inside of `use` when the fine summary is needed. */
class NotAggregated extends Error {}

export class CoarseSummary implements ObjectSummary {
  readonly spanNanos: bigint;
  readonly series: Int32Array;
  readonly spans: Int32Array;
  readonly dimensions: ReadonlyMap<number, SeriesTexts>;
  readonly measureNames: SeriesTexts;
  readonly measures = new Map<number, MeasureStatistics>();
  readonly #detail: SummaryDetail;
  readonly #textBytes: number;
  readonly #columns = new Map<string, Cells>();
  /** Ids of the measure columns that are known here, whether or not the fine summary has them. */
  readonly #resolvedColumns = new Set<number>();
  #fine: ObjectSummary | undefined;
  /** For each cell of the fine summary the position of the cell that it is added to, while needed. */
  #cellOf = new Int32Array(0);
  readonly #edges = new Map<Edge, Int32Array>();

  constructor(fine: ObjectSummary, detail: SummaryDetail) {
    const spanNanos = detail.spanNanos > fine.spanNanos ? detail.spanNanos : fine.spanNanos;
    this.#detail = { ...detail, spanNanos };
    this.spanNanos = spanNanos;
    const { cellOf, series, spans } = coarseCells(fine, this.#detail);
    this.#cellOf = cellOf;
    this.series = series;
    this.spans = spans;
    const { isBySeries } = detail;
    const dimensions = isBySeries ? [...fine.dimensions] : [];
    this.dimensions = new Map(
      dimensions.map(([id, { texts }]) => [
        id,
        this.#texts(`dimension ${id}`, texts, (own) => own.dimensions.get(id)),
      ]),
    );
    this.measureNames = isBySeries
      ? this.#texts('measure names', fine.measureNames.texts, (own) => own.measureNames)
      : NO_TEXTS;
    const texts = [...this.dimensions.values(), this.measureNames].flatMap((own) => own.texts);
    this.#textBytes = bytesOfTexts(texts);
  }

  get memoryBytes(): number {
    const own = [this.series, this.spans, ...this.#columns.values()];
    return bytesOfStructure(this) + this.#textBytes + sumOf(own, bytesOfArray);
  }

  /**
   * Calls `use` with the summary. Returns undefined if it reads a column that has not been
   * aggregated yet.
   */
  use<T>(
    columns: readonly number[],
    use: (summary: ObjectSummary) => T,
  ): { readonly result: T } | undefined {
    if (!columns.every((id) => this.#resolvedColumns.has(id))) return undefined;
    try {
      return { result: use(this) };
    } catch (error) {
      if (error instanceof NotAggregated) return undefined;
      throw error;
    }
  }

  /** Calls `use` with the summary, aggregating the columns that it reads from `fine`. */
  useWith<T>(
    fine: ObjectSummary,
    columns: readonly number[],
    use: (summary: ObjectSummary) => T,
  ): T {
    for (const id of columns) {
      if (fine.measures.has(id)) this.measures.set(id, this.#measure(id));
      this.#resolvedColumns.add(id);
    }
    this.#fine = fine;
    if (this.#cellOf.length === 0) this.#cellOf = coarseCells(fine, this.#detail).cellOf;
    try {
      return use(this);
    } finally {
      this.#fine = undefined;
      this.#cellOf = new Int32Array(0);
      this.#edges.clear();
    }
  }

  get rows(): Int32Array {
    return this.#sums('rows', ({ rows }) => rows);
  }

  get firstTimes(): BigInt64Array {
    return this.#picked('first times', 'first', ({ firstTimes }) => firstTimes);
  }

  get lastTimes(): BigInt64Array {
    return this.#picked('last times', 'last', ({ lastTimes }) => lastTimes);
  }

  #measure(id: number): MeasureStatistics {
    const summary = this;
    const of = (fine: ObjectSummary) => assertDefined(fine.measures.get(id), 'a measure');
    return {
      get counts() {
        return summary.#sums(`${id} counts`, (fine) => of(fine).counts);
      },
      get sums() {
        return summary.#sums(`${id} sums`, (fine) => of(fine).sums);
      },
      get minima() {
        return summary.#extremes(
          `${id} minima`,
          (fine) => [of(fine).minima, of(fine).counts],
          isLess,
        );
      },
      get maxima() {
        return summary.#extremes(
          `${id} maxima`,
          (fine) => [of(fine).maxima, of(fine).counts],
          isMore,
        );
      },
      get firsts() {
        return summary.#picked(`${id} firsts`, 'first', (fine) => of(fine).firsts);
      },
      get lasts() {
        return summary.#picked(`${id} lasts`, 'last', (fine) => of(fine).lasts);
      },
    };
  }

  #texts(
    name: string,
    texts: readonly string[],
    of: (fine: ObjectSummary) => SeriesTexts | undefined,
  ): SeriesTexts {
    const codes = (): Int32Array =>
      this.#column(name, (fine) => Int32Array.from(assertDefined(of(fine), name).codes));
    return {
      texts,
      get codes() {
        return codes();
      },
    };
  }

  #sums<A extends Cells>(name: string, of: (fine: ObjectSummary) => A): A {
    return this.#column(name, (summary) => {
      const fine = of(summary);
      const sums = this.#empty(fine);
      // Without a cast the compiler cannot tell that both arrays have cells of one type.
      const [to, from] = [sums as Float64Array, fine as Float64Array];
      for (const [cell, coarse] of this.#cellOf.entries()) to[coarse]! += from[cell]!;
      return sums;
    });
  }

  /** Cells without a value do not count. */
  #extremes<A extends Cells>(
    name: string,
    of: (fine: ObjectSummary) => readonly [values: A, counts: Int32Array],
    isFurther: (a: number | bigint, b: number | bigint) => boolean,
  ): A {
    return this.#column(name, (summary) => {
      const [fine, counts] = of(summary);
      const extremes = this.#empty(fine);
      const isSet = new Uint8Array(extremes.length);
      for (const [cell, coarse] of this.#cellOf.entries()) {
        if (counts[cell] === 0) continue;
        const value = fine[cell]!;
        if (isSet[coarse] === 1 && !isFurther(value, extremes[coarse]!)) continue;
        extremes[coarse] = value;
        isSet[coarse] = 1;
      }
      return extremes;
    });
  }

  /** Returns for each cell the position of the fine one that has its first or last row. */
  #edge(edge: Edge, { firstTimes, lastTimes }: ObjectSummary): Int32Array {
    const earlier = this.#edges.get(edge);
    if (earlier !== undefined) return earlier;
    const times = edge === 'first' ? firstTimes : lastTimes;
    const found = new Int32Array(this.series.length).fill(-1);
    for (const [cell, coarse] of this.#cellOf.entries()) {
      const other = found[coarse]!;
      const isNearer =
        other < 0 ||
        (edge === 'first' ? times[cell]! < times[other]! : times[cell]! > times[other]!);
      if (isNearer) found[coarse] = cell;
    }
    this.#edges.set(edge, found);
    return found;
  }

  #picked<A extends Cells>(name: string, edge: Edge, of: (fine: ObjectSummary) => A): A {
    return this.#column(name, (summary) => {
      const fine = of(summary);
      const picked = this.#empty(fine);
      for (const [coarse, cell] of this.#edge(edge, summary).entries())
        picked[coarse] = fine[cell]!;
      return picked;
    });
  }

  #empty<A extends Cells>(like: A): A {
    const length = this.series.length;
    if (like instanceof Int32Array) return new Int32Array(length) as A;
    return (
      like instanceof Float64Array ? new Float64Array(length) : new BigInt64Array(length)
    ) as A;
  }

  #column<A extends Cells>(name: string, make: (fine: ObjectSummary) => A): A {
    let column = this.#columns.get(name);
    if (column === undefined) {
      if (this.#fine === undefined) throw new NotAggregated();
      column = make(this.#fine);
      this.#columns.set(name, column);
    }
    return column as A;
  }
}

const isLess = (a: number | bigint, b: number | bigint): boolean => a < b;
const isMore = (a: number | bigint, b: number | bigint): boolean => a > b;

function coarseCells(
  { series, spans, spanNanos: fineNanos }: ObjectSummary,
  { spanNanos, isBySeries }: SummaryDetail,
) {
  const cellOf = new Int32Array(series.length);
  const coarseSpans = new Map<number, number>();
  const coarse: { readonly series: number[]; readonly spans: number[] } = { series: [], spans: [] };
  /** The cell of each span; the cells of a series follow each other. */
  const bySpan = new Map<number, number>();
  let last = -1;
  for (const [cell, own] of series.entries()) {
    if (isBySeries && own !== last) bySpan.clear();
    last = own;
    const fine = spans[cell]!;
    let span = coarseSpans.get(fine);
    if (span === undefined) {
      span = Number(floorDiv(BigInt(fine) * fineNanos, spanNanos));
      coarseSpans.set(fine, span);
    }
    let at = bySpan.get(span);
    if (at === undefined) {
      at = coarse.series.push(isBySeries ? own : 0) - 1;
      coarse.spans.push(span);
      bySpan.set(span, at);
    }
    cellOf[cell] = at;
  }
  return {
    cellOf,
    series: Int32Array.from(coarse.series),
    spans: Int32Array.from(coarse.spans),
  };
}
