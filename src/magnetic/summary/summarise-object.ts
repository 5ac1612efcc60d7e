/**
 * Builds the summary of a newly written object: rereads its rows in order, and aggregates them by
 * series and aligned time span (summary-cells.ts).
 *
 * The span is the shortest one whose cells have enough rows on average, so that a summary takes a
 * few percent of the object's size. An object whose series have few rows gets no summary.
 */

import { assertDefined } from '../../base/assert.ts';
import { SUMMARY_STATISTICS_MAX } from '../../base/limits/store.ts';
import { floorDiv } from '../../base/numbers/arithmetic.ts';
import { type VectorView, viewOf } from '../../engine/api.ts';
import type { ObjectContents } from '../format/object-contents.ts';
import { type ColumnContent, type ObjectLayout, objectColumn } from '../format/object-layout.ts';
import type { ObjectReader } from '../read/object-reader.ts';
import {
  keyColumnsOf,
  type ObjectSeries,
  readSeries,
  seriesStarts,
} from '../read/object-series.ts';
import {
  CellBuilder,
  type MeasureStatistics,
  StatisticsBuilder,
  type SummaryCells,
} from './summary-cells.ts';
import { encodeSummary, type SummaryArray } from './summary-format.ts';

const HOUR = 3_600_000_000_000n;
/**
 * Possible lengths of a span: five minutes, one hour, six hours, one day. Each divides the next.
 */
export const SUMMARY_SPANS_NANOS = [HOUR / 12n, HOUR, 6n * HOUR, 24n * HOUR] as const;
/** With many series, a summary pays even if a day has too few rows for a cell. */
const LONG_SPANS_NANOS = [8n * 24n * HOUR, 4096n * 24n * HOUR];
/**
 * With fewer rows in a cell a summary takes up to a fifth of its object
 * (docs/internals/magnetic-store.md).
 */
export const SUMMARY_ROWS_PER_CELL_MIN = 200;

/** Receives all rows of the object during aggregation, so that they are decoded only once. */
export interface RowSink {
  /** Gets the series in the order of their rows. */
  begin(series: readonly ObjectSeries[]): void;
  /** Gets the next values of the time, the version or a measure. */
  add(column: ColumnContent, values: VectorView): void;
}

export interface SummarisedObject {
  readonly contents: ObjectContents;
  readonly layout: ObjectLayout;
  /** Gets no rows if the object has too few for a summary. */
  readonly sink?: RowSink | undefined;
  /** The result of seriesStarts(), if it is at hand. */
  readonly starts?: Int32Array;
}

/**
 * Returns the bytes for MagneticStore.put(), or undefined when the object has too few rows for a
 * summary.
 */
export async function summariseObject(
  file: ObjectReader,
  object: SummarisedObject,
): Promise<Uint8Array | undefined> {
  const { contents, sink } = object;
  const { rows, dimensions } = contents;
  if (rows < SUMMARY_ROWS_PER_CELL_MIN) return undefined;
  const starts = object.starts ?? (await seriesStarts(file, keyColumnsOf(dimensions)));
  const counts = starts.subarray(1).map((until, series) => until - starts[series]!);
  const spans = [...SUMMARY_SPANS_NANOS, ...(contents.series ? LONG_SPANS_NANOS : [])];
  const spanNanos = spans.find(
    (span) => cellsMax(contents, counts, span) <= rows / SUMMARY_ROWS_PER_CELL_MIN,
  );
  if (spanNanos === undefined) return undefined;
  const series = await readSeries(file, dimensions, starts);
  sink?.begin(series);
  const bounds = await cellBounds(file, { starts, spanNanos, sink });
  const cells = { ...bounds, measures: await aggregateMeasures(file, object, bounds.rows) };
  const keys = keyColumnsOf(dimensions).map((key) => {
    const textOf = ({ dimensions: own, measureName }: ObjectSeries): string | undefined =>
      key.kind === 'dimension' ? own.find(({ id }) => id === key.dimensionId)?.value : measureName;
    return { fieldId: objectColumn(key).fieldId, ...codesOf(series.map(textOf)) };
  });
  return encodeSummary(
    {
      span: `${spanNanos}`,
      cells: cells.rows.length,
      keys: keys.map(({ fieldId, texts }) => [fieldId, texts]),
    },
    new Map<string, SummaryArray>([
      ...keys.map(({ fieldId, codes }) => [`key ${fieldId}`, codes] as const),
      ...arraysOf(cells, spanNanos),
    ]),
  );
}

/** Upper bound on the number of cells: a series has at most one per span and one per row. */
function cellsMax({ minTime, maxTime }: ObjectContents, counts: Int32Array, span: bigint): number {
  // An object that is shorter than eight days has twice the cells if it crosses a span's end.
  const isLong = span === LONG_SPANS_NANOS[0];
  const ends = isLong
    ? floorDiv(maxTime, span) - floorDiv(minTime, span)
    : (maxTime - minTime) / span;
  const spans = Number(ends) + 1;
  return counts.reduce((sum, rows) => sum + Math.min(rows, spans), 0);
}

async function cellBounds(
  file: ObjectReader,
  object: {
    readonly starts: Int32Array;
    readonly spanNanos: bigint;
    readonly sink: RowSink | undefined;
  },
): Promise<Omit<SummaryCells, 'measures'>> {
  const { starts, spanNanos, sink } = object;
  const builder = new CellBuilder(spanNanos);
  let series = 0;
  for (const group of file.groups) {
    const times = viewOf(await file.read(group, { kind: 'time' }), 'bigint');
    sink?.add({ kind: 'time' }, times);
    for (let from = group.from; from < group.until;) {
      const end = assertDefined(starts[series + 1], 'the end of a series');
      const until = Math.min(group.until, end);
      builder.add(series, times.bigints.subarray(from - group.from, until - group.from));
      if (until === end) series++;
      from = until;
    }
    sink?.add({ kind: 'version' }, await file.read(group, { kind: 'version' }));
  }
  return builder.finish();
}

/**
 * Reads the measures one at a time. In a very wide object only the first ones get statistics, and
 * queries read the rows of the others.
 */
async function aggregateMeasures(
  file: ObjectReader,
  { layout, contents, sink }: SummarisedObject,
  cellRows: Int32Array,
): Promise<SummaryCells['measures']> {
  const measures = new Map<number, MeasureStatistics>();
  for (const { holds } of layout) {
    if (holds.kind !== 'measure' || !contents.columns.includes(holds.columnId)) continue;
    const { columnId, type } = holds;
    const fits = (measures.size + 1) * cellRows.length <= SUMMARY_STATISTICS_MAX;
    const builder =
      fits && (type === 'double' || type === 'bigint')
        ? new StatisticsBuilder(type, cellRows)
        : undefined;
    if (builder === undefined && sink === undefined) continue;
    for (const group of file.groups) {
      const values = await file.read(group, holds);
      builder?.add(values);
      sink?.add(holds, values);
    }
    const statistics = builder?.finish();
    if (statistics !== undefined) measures.set(columnId, statistics);
  }
  return measures;
}

/** Dictionary-encodes the values in order of first appearance; NULL becomes -1. */
function codesOf(values: readonly (string | undefined)[]): {
  readonly codes: Int32Array;
  readonly texts: readonly string[];
} {
  const numbers = new Map<string, number>();
  const codes = Int32Array.from(values, (text) => {
    if (text === undefined) return -1;
    const code = numbers.get(text) ?? numbers.size;
    numbers.set(text, code);
    return code;
  });
  return { codes, texts: [...numbers.keys()] };
}

/** Times are stored as offsets from the start of their span, because offsets repeat. */
function* arraysOf(
  cells: SummaryCells,
  spanNanos: bigint,
): Generator<readonly [string, SummaryArray]> {
  const distances = (times: BigInt64Array): BigInt64Array =>
    times.map((time, cell) => time - BigInt(cells.spans[cell]!) * spanNanos);
  yield ['series', cells.series];
  yield ['spans', cells.spans];
  yield ['rows', cells.rows];
  yield ['firstTimes', distances(cells.firstTimes)];
  yield ['lastTimes', distances(cells.lastTimes)];
  for (const [columnId, statistics] of cells.measures) {
    for (const [name, array] of Object.entries(statistics)) yield [`${columnId} ${name}`, array];
  }
}
