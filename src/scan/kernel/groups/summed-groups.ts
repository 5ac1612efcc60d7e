/**
 * Answers a GROUP BY from the summary of an object (a Parquet file), without reading its rows. The
 * summary consists of cells, each with precomputed aggregates of one series in one span of time.
 * The planner asks isSummable() whether a kernel, the filter, keys and aggregates of a query, can
 * be answered in this way.
 *
 * scan/execute/aggregate/group-blocks.ts then calls summedGroups(), which turns each cell into one
 * partial group (partial-groups.ts). These are merged like the groups from other processes:
 *
 *     host a, 02:00: 360 rows, sum(cpu) 41.5  ──►  group (a, bin of 02:00): count 360, sum 41.5
 *     host a, 03:00: 360 rows, sum(cpu) 39.0  ──►  group (a, bin of 03:00): count 360, sum 39.0
 */

import { assert, assertDefined } from '../../../base/assert.ts';
import { noOtherFields } from '../../../base/fast-paths.ts';
import { floorTo } from '../../../base/numbers/arithmetic.ts';
import {
  ALL_TIMES_NANOS,
  type MeasureStatistics,
  type ObjectSummary,
  type SeriesTexts,
  SUMMARY_SPANS_NANOS,
  type SummaryDetail,
} from '../../../magnetic/api.ts';
import {
  type Computed,
  dividesBins,
  type Edge,
  edgeOf,
  type KernelAggregate,
  type KernelColumn,
  type KernelKey,
  type Operand,
  type ScanKernel,
  type SeriesFilter,
} from '../../../operators/api.ts';
import type { SeriesSource } from '../rows/open-tile.ts';
import { seriesTest } from '../rows/series-filter.ts';
import type { SharedState } from '../states/accumulator.ts';
import { stateKeyOf } from '../states/aggregate-states.ts';
import type { DistinctTextState } from '../states/distinct-texts.ts';
import type { PartialColumn } from './key-values.ts';
import type { EdgeState, PartialGroups } from './partial-groups.ts';
import { chosenStates, seriesChoice } from './series-choice.ts';

export interface SummedObject {
  readonly summary: ObjectSummary;
  /** Ids of the measure columns that the kernel uses and the object has. */
  readonly columns: readonly number[];
  /** The object's position among the sources of the scan. */
  readonly place: number;
}

const [SPAN_NANOS_MIN] = SUMMARY_SPANS_NANOS;

/**
 * Returns false if no summary can serve the kernel. A summary has no individual timestamps, so the
 * caller must check that the kernel's time range covers the whole object.
 */
export function isSummable(kernel: ScanKernel): boolean {
  // Series filters are evaluated for each cell of the summary.
  const { keys, aggregates, rowFilters, seriesFilters: _series, time: _time, ...rest } = kernel;
  noOtherFields(rest);
  if (rowFilters.length > 0) return false;
  return keys.every(isKeyOfCells) && aggregates.every(isInSummary);
}

/** Whether the key can have the same value for all rows of a cell. */
function isKeyOfCells(key: KernelKey): boolean {
  return key.kind === 'series' || (key.kind === 'bin' && key.nanos % SPAN_NANOS_MIN === 0n);
}

function isInSummary(aggregate: KernelAggregate): boolean {
  switch (aggregate.kind) {
    case 'count-rows':
      return true;
    case 'distinct':
      return aggregate.column.kind === 'dimension' || aggregate.column.kind === 'measure_name';
    case 'count':
    case 'sum':
    case 'avg':
    case 'sum-integer':
    case 'min':
    case 'max': {
      const { kind: _kind, column, ...rest } = aggregate;
      noOtherFields(rest);
      return hasStatistics(column);
    }
    case 'first':
    case 'last': {
      const { kind: _kind, column, arrival, ...rest } = aggregate;
      noOtherFields(rest);
      // A summary does not say when its first and last rows arrived.
      return arrival === undefined && hasStatistics(column);
    }
    default:
      return false;
  }
}

function hasStatistics(column: Operand): boolean {
  if (column.kind === 'computed') return seriesChoice(column) !== undefined;
  return column.kind !== 'measure' || column.type === 'double' || column.type === 'bigint';
}

/** Returns the coarsest summary granularity that the kernel needs, to minimize merging. */
export function detailOf({ keys, aggregates, seriesFilters }: ScanKernel): SummaryDetail {
  const bin = keys.find((key) => key.kind === 'bin');
  const spanNanos =
    bin === undefined
      ? ALL_TIMES_NANOS
      : SUMMARY_SPANS_NANOS.findLast((span) => bin.nanos % span === 0n);
  const isOfRows = (aggregate: KernelAggregate): boolean =>
    aggregate.kind === 'count-rows' || /^(measure|time)$/.test(aggregate.column.kind);
  return {
    spanNanos: spanNanos ?? SPAN_NANOS_MIN,
    isBySeries:
      seriesFilters.length > 0 ||
      keys.some(({ kind }) => kind === 'series') ||
      !aggregates.every(isOfRows),
  };
}

/**
 * Returns one partial group for each cell whose series passes the filters. Returns undefined if the
 * summary lacks a statistic that the kernel needs, or if the kernel's bins do not consist of whole
 * spans. The caller must then read the rows.
 */
export function summedGroups(kernel: ScanKernel, object: SummedObject): PartialGroups | undefined {
  if (!dividesBins(object.summary.spanNanos, kernel)) return undefined;
  const cells = new SummedCells(kernel, object);
  const states = new Map<string, SharedState>();
  const edges = new Map<Edge, EdgeState>();
  const values: (PartialColumn | undefined)[] = [];
  for (const aggregate of kernel.aggregates) {
    const key = stateKeyOf(aggregate);
    const edge = edgeOf(aggregate);
    const value = edge && 'column' in aggregate && cells.edge(edge, aggregate.column);
    if (edge !== undefined) edges.set(edge, cells.times(edge));
    const state = key === undefined ? undefined : (states.get(key) ?? cells.state(aggregate));
    if (state === undefined && !value) return undefined;
    if (key !== undefined && state !== undefined) states.set(key, state);
    values.push(value || undefined);
  }
  const keys = kernel.keys.map((each) => cells.key(each));
  return { groups: cells.count, keys, states: [...states.values()], edges, values };
}

/**
 * The cells whose series pass the filters of a kernel. Each method returns one element for each
 * such cell, in the form that PartialGroups has.
 */
class SummedCells {
  readonly count: number;
  readonly #object: SummedObject;
  /** The positions of the cells; undefined if all pass. */
  readonly #cells: Int32Array | undefined;

  constructor({ seriesFilters }: ScanKernel, object: SummedObject) {
    this.#object = object;
    const { summary } = object;
    this.#cells = seriesFilters.length === 0 ? undefined : passingCells(seriesFilters, summary);
    this.count = (this.#cells ?? summary.series).length;
  }

  key(key: KernelKey): PartialColumn {
    if (key.kind === 'series') return this.#texts(key.column);
    assert(key.kind === 'bin', 'a summary tells no values apart');
    const { spans, spanNanos } = this.#object.summary;
    const starts = new Map<number, bigint>();
    const times = new BigInt64Array(this.count);
    for (let at = 0; at < times.length; at++) {
      const span = spans[this.#cell(at)]!;
      let start = starts.get(span);
      if (start === undefined) {
        start = floorTo(BigInt(span) * spanNanos, key.nanos);
        starts.set(span, start);
      }
      times[at] = start;
    }
    return timesColumn(times);
  }

  /** Returns the time of the first or last row of each cell. */
  times(edge: Edge): EdgeState {
    const [timeLow, timeHigh] = halvesOf(this.#edgeTimes(edge));
    return { timeLow, timeHigh, place: new Int32Array(this.count).fill(this.#object.place) };
  }

  /**
   * Returns the column's value in the first or last row of each cell, or undefined if the summary
   * does not have all of them.
   */
  edge(edge: Edge, column: Operand): PartialColumn | undefined {
    if (column.kind === 'computed') return undefined;
    if (column.kind === 'time') return timesColumn(this.#edgeTimes(edge));
    if (column.kind !== 'measure') return this.#texts(column);
    const statistics = this.#statistics(column.columnId);
    if (statistics === undefined) return undefined;
    if (statistics === 'none') {
      const isNull = new Uint8Array(this.count).fill(1);
      return { kind: 'cells', cells32: new Int32Array(this.count * 2), isNull };
    }
    const { rows } = this.#object.summary;
    const { counts } = statistics;
    // If a cell has a NULL, its first or last value need not be that of its first or last row.
    for (let at = 0; at < this.count; at++) {
      if (counts[this.#cell(at)] !== rows[this.#cell(at)]) return undefined;
    }
    const { buffer } = this.#picked(edge === 'first' ? statistics.firsts : statistics.lasts);
    return { kind: 'cells', cells32: new Int32Array(buffer), isNull: undefined };
  }

  /**
   * Returns the state that the aggregate's accumulator (states/) would have after the rows of each
   * cell, or undefined if the summary lacks it.
   */
  state(aggregate: KernelAggregate): SharedState | undefined {
    if (aggregate.kind === 'count-rows')
      return { counts: this.#doubles(this.#object.summary.rows) };
    const { kind, column } = aggregate;
    if (column.kind === 'computed') return this.#chosen(aggregate, column);
    if (kind === 'distinct') return this.#distinct(column);
    if (column.kind !== 'measure') return kind === 'count' ? this.#countOf(column) : undefined;
    const found = this.#statistics(column.columnId);
    if (found === undefined) return undefined;
    const none = new Float64Array(this.count);
    const counts = found === 'none' ? none : this.#doubles(found.counts);
    switch (kind) {
      case 'count':
        return { counts };
      case 'sum':
      case 'avg':
        return { counts, sums: found === 'none' ? none : this.#doubles(found.sums) };
      case 'sum-integer': {
        const sums = found === 'none' ? [] : this.#picked(found.sums);
        return { seen: seenIn(counts), ...limbsOf(sums, this.count) };
      }
      case 'min':
      case 'max': {
        const seen = seenIn(counts);
        const extremes = found === 'none' ? none : kind === 'min' ? found.minima : found.maxima;
        const picked = found === 'none' ? none : this.#picked(extremes);
        if (column.type === 'double') return { seen, values: picked as Float64Array };
        const [low, high] = halvesOf(picked);
        return { seen, low, high };
      }
      default:
        return undefined;
    }
  }

  /** Returns the state of a computed column that selects its source column by series. */
  #chosen(
    aggregate: Exclude<KernelAggregate, { readonly kind: 'count-rows' }>,
    computed: Computed,
  ): SharedState | undefined {
    const choice = assertDefined(seriesChoice(computed), 'a choice by series');
    const states: (SharedState | undefined)[] = [];
    for (const column of choice.columns) {
      const state = column && this.state({ ...aggregate, column } as KernelAggregate);
      if (column !== undefined && state === undefined) return undefined;
      states.push(state);
    }
    const { summary } = this.#object;
    const source = sourceOf(summary);
    const { series: seriesOf } = summary;
    const bySeries = new Map<number, number>();
    const choices = new Int32Array(this.count);
    for (let at = 0; at < choices.length; at++) {
      const series = seriesOf[this.#cell(at)]!;
      let chosen = bySeries.get(series);
      if (chosen === undefined) {
        chosen = choice.chosen(source, series);
        bySeries.set(series, chosen);
      }
      choices[at] = chosen;
    }
    return chosenStates(states, choices);
  }

  /**
   * Returns `none` if no row of the object has a value in the column, and undefined if the summary
   * lacks the column.
   */
  #statistics(columnId: number): MeasureStatistics | 'none' | undefined {
    const { summary, columns } = this.#object;
    return columns.includes(columnId) ? summary.measures.get(columnId) : 'none';
  }

  /**
   * Returns the number of values that a column of strings or times has in each cell. This is the
   * number of rows, or 0 if the series has no such string.
   */
  #countOf(column: KernelColumn): SharedState {
    const counts = this.#doubles(this.#object.summary.rows);
    if (column.kind === 'time') return { counts };
    const { codes } = this.#texts(column);
    for (let at = 0; at < counts.length; at++) if (codes[at]! < 0) counts[at] = 0;
    return { counts };
  }

  /** Returns the state of a distinct count: the one string of each cell, unless it is NULL. */
  #distinct(column: KernelColumn): DistinctTextState {
    const { codes, texts } = this.#texts(column);
    const slots = Int32Array.from(codes.keys()).filter((cell) => codes[cell]! >= 0);
    return { slots, numbers: slots.map((cell) => codes[cell]!), texts };
  }

  /** Returns the value that a dimension or the measure name has in each cell. */
  #texts(column: KernelColumn): Extract<PartialColumn, { readonly kind: 'texts' }> {
    const { summary } = this.#object;
    const found = textsOf(summary, column);
    const codes = new Int32Array(this.count).fill(-1);
    if (found === undefined) return { kind: 'texts', codes, texts: [] };
    const { series } = summary;
    const { codes: bySeries, texts } = found;
    for (let at = 0; at < codes.length; at++) codes[at] = bySeries[series[this.#cell(at)]!]!;
    return { kind: 'texts', codes, texts };
  }

  #edgeTimes(edge: Edge): BigInt64Array {
    const { firstTimes, lastTimes } = this.#object.summary;
    return this.#picked(edge === 'first' ? firstTimes : lastTimes);
  }

  #cell(at: number): number {
    return this.#cells === undefined ? at : this.#cells[at]!;
  }

  #doubles(values: Int32Array | Float64Array | BigInt64Array): Float64Array {
    const picked = this.#picked(values);
    if (!(picked instanceof BigInt64Array)) return new Float64Array(picked);
    const doubles = new Float64Array(picked.length);
    for (let at = 0; at < doubles.length; at++) doubles[at] = Number(picked[at]);
    return doubles;
  }

  /** Picks the elements of the passing cells. If all pass, it returns the summary's own array. */
  #picked<A extends Int32Array | Float64Array | BigInt64Array>(values: A): A {
    const cells = this.#cells;
    if (cells === undefined) return values;
    const picked = values.slice(0, cells.length) as A;
    for (let at = 0; at < cells.length; at++) picked[at] = values[cells[at]!]!;
    return picked;
  }
}

/** Returns the positions of the cells whose series pass, in ascending order. */
export function passingCells(
  seriesFilters: readonly SeriesFilter[],
  summary: ObjectSummary,
): Int32Array {
  const isPassing = seriesTest(seriesFilters);
  const source = sourceOf(summary);
  const { series } = summary;
  const cells = new Int32Array(series.length);
  let count = 0;
  // The cells of a series follow each other.
  let last = -1;
  let isIn = false;
  for (let cell = 0; cell < series.length; cell++) {
    const each = series[cell]!;
    if (each !== last) isIn = isPassing(source, each) === true;
    last = each;
    if (isIn) cells[count++] = cell;
  }
  return cells.subarray(0, count);
}

/** Returns the low and the high halves of cells of 8 bytes. */
function halvesOf({ buffer, byteOffset, length }: Float64Array | BigInt64Array) {
  const halves = new Int32Array(buffer, byteOffset, length * 2);
  const low = new Int32Array(length);
  const high = new Int32Array(length);
  for (let at = 0; at < length; at++) {
    low[at] = halves[at * 2]!;
    high[at] = halves[at * 2 + 1]!;
  }
  return [low, high] as const;
}

function textsOf(summary: ObjectSummary, column: KernelColumn): SeriesTexts | undefined {
  if (column.kind === 'measure_name') return summary.measureNames;
  return column.kind === 'dimension' ? summary.dimensions.get(column.dimensionId) : undefined;
}

/**
 * Adapts the summary's series for filters. Filters expect one dictionary per tile, so the strings
 * of all columns are numbered together.
 */
function sourceOf({ dimensions, measureNames }: ObjectSummary): SeriesSource {
  const texts: string[] = [];
  const shifted = (column: SeriesTexts) => {
    const from = texts.length;
    for (const text of column.texts) texts.push(text);
    // Unpacked lazily, because most columns are never read.
    let codes: Int32Array | undefined;
    return (series: number): number => {
      codes ??= column.codes;
      return codes[series]! < 0 ? -1 : codes[series]! + from;
    };
  };
  const measureCode = shifted(measureNames);
  const byDimension = new Map([...dimensions].map(([id, own]) => [id, shifted(own)]));
  return {
    index: 0,
    reader: {
      measureCode,
      dimensionCode: (series, id) => byDimension.get(id)?.(series) ?? -1,
      dictionary: { text: (code) => assertDefined(texts[code], 'a text') },
    },
  };
}

function timesColumn(times: BigInt64Array): PartialColumn {
  return { kind: 'cells', cells32: new Int32Array(times.buffer), isNull: undefined };
}

function seenIn(counts: Float64Array): Int32Array {
  const seen = new Int32Array(counts.length);
  for (let at = 0; at < seen.length; at++) seen[at] = counts[at]! > 0 ? 1 : 0;
  return seen;
}

/** Splits sums into the three parts of IntegerSums: top · 2^64 + middle · 2^32 + low. */
function limbsOf(sums: ArrayLike<number | bigint>, count: number) {
  const limb = () => new Float64Array(count);
  const [low, middle, top] = [limb(), limb(), limb()];
  for (let at = 0; at < sums.length; at++) {
    const sum = BigInt(sums[at]!);
    low[at] = Number(BigInt.asUintN(32, sum));
    middle[at] = Number(BigInt.asUintN(32, sum >> 32n));
    top[at] = Number(sum >> 64n);
  }
  return { low, middle, top };
}
