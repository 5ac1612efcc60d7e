/**
 * Builds the summary of a newly written object: rereads its rows in order, and aggregates them by
 * series and aligned time span (summary-cells.ts).
 *
 * The span is the shortest one whose cells have enough rows on average, so that a summary takes a
 * few percent of the object's size. An object whose series have few rows gets no summary.
 */
import { assertDefined } from '../base/assert.ts';
import {
  type Engine,
  type RunOptions,
  readRows,
  type VectorValue,
  type VectorView,
} from '../engine/api.ts';
import type { ObjectContents } from './object-contents.ts';
import { type ColumnContent, type ObjectLayout, objectColumn } from './object-layout.ts';
import { objectSeriesQuery } from './object-series.ts';
import { objectsRelation } from './read-objects.ts';
import { CellBuilder, type SummaryCells, type SummaryMeasure } from './summary-cells.ts';
import { encodeSummary, type SummaryArray } from './summary-format.ts';

const HOUR = 3_600_000_000_000n;
/**
 * Possible lengths of a span: five minutes, one hour, six hours, one day. Each divides the next.
 */
export const SUMMARY_SPANS_NANOS = [HOUR / 12n, HOUR, 6n * HOUR, 24n * HOUR] as const;
/**
 * With fewer rows in a cell a summary takes up to a fifth of its object
 * (docs/internals/magnetic-store.md).
 */
export const SUMMARY_ROWS_PER_CELL_MIN = 200;

/** Receives all rows of the object during aggregation, so that they are read only once. */
export interface RowSink {
  readonly columns: readonly ColumnContent[];
  /** Gets the series in the order of their rows, in the form of objectSeriesQuery(). */
  begin(series: readonly (readonly VectorValue[])[]): void;
  /** Gets the next rows, with a vector for each of `columns`. */
  add(rows: number, vectors: readonly VectorView[]): void;
}

export interface SummarisedObject {
  readonly path: string;
  readonly contents: ObjectContents;
  readonly layout: ObjectLayout;
  /** Gets no rows if the object has too few for a summary. */
  readonly sink?: RowSink | undefined;
}

/** Returns the numeric measure columns that have at least one value. */
function measuresOf({ layout, contents }: SummarisedObject): readonly SummaryMeasure[] {
  return layout.flatMap(({ holds }) => {
    if (holds.kind !== 'measure' || !contents.columns.includes(holds.columnId)) return [];
    const { columnId, type } = holds;
    return type === 'double' || type === 'bigint' ? [{ columnId, type }] : [];
  });
}

/**
 * Returns the bytes for MagneticStore.put(), or undefined when the object has too few rows for a
 * summary.
 */
export async function summariseObject(
  engine: Engine,
  object: SummarisedObject,
  options?: RunOptions,
): Promise<Uint8Array | undefined> {
  const { path, contents } = object;
  const { rows, dimensions } = contents;
  if (rows < SUMMARY_ROWS_PER_CELL_MIN) return undefined;
  const series = await readRows(engine, objectSeriesQuery({ path, rows, dimensions }), options);
  const counts = series.map((one) => Number(one[dimensions.length + 1]));
  const spanNanos = SUMMARY_SPANS_NANOS.find(
    (span) => cellsMax(contents, counts, span) <= rows / SUMMARY_ROWS_PER_CELL_MIN,
  );
  if (spanNanos === undefined) return undefined;
  object.sink?.begin(series);
  const cells = await aggregateCells(engine, { ...object, counts, spanNanos }, options);
  const fields: readonly ColumnContent[] = [
    ...dimensions.map((dimensionId): ColumnContent => ({ kind: 'dimension', dimensionId })),
    { kind: 'measure-name' },
  ];
  const keys = fields.map((holds, at) => ({
    fieldId: objectColumn(holds).fieldId,
    ...codesOf(series.map((one) => one[at] ?? null)),
  }));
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
function cellsMax(
  { minTime, maxTime }: ObjectContents,
  counts: readonly number[],
  span: bigint,
): number {
  const spans = Number((maxTime - minTime) / span) + 1;
  return counts.reduce((sum, rows) => sum + Math.min(rows, spans), 0);
}

async function aggregateCells(
  engine: Engine,
  object: SummarisedObject & { readonly counts: readonly number[]; readonly spanNanos: bigint },
  options: RunOptions | undefined,
): Promise<SummaryCells> {
  const { path, contents, counts, spanNanos, sink } = object;
  const measures = measuresOf(object);
  const builder = new CellBuilder(spanNanos, measures);
  const columns: readonly ColumnContent[] = [
    { kind: 'time' },
    ...measures.map(({ columnId, type }): ColumnContent => ({ kind: 'measure', columnId, type })),
  ];
  const fieldOf = (holds: ColumnContent): number => objectColumn(holds).fieldId;
  const summed = new Set(columns.map(fieldOf));
  const all = [...columns, ...(sink?.columns ?? []).filter((one) => !summed.has(fieldOf(one)))];
  const ordinals = new Map(all.map((holds, at) => [fieldOf(holds), at]));
  const relation = objectsRelation({ objects: [{ path, rows: contents.rows }], columns: all });
  const stream = await engine.run(assertDefined(relation, 'a relation'), options);
  try {
    let series = 0;
    let left = counts[0] ?? 0;
    for (let chunk = await stream.next(); chunk !== null; chunk = await stream.next()) {
      const vectors = all.map((_, at) => assertDefined(chunk, 'a chunk').column(at));
      sink?.add(
        chunk.rows,
        sink.columns.map((holds) => vectors[ordinals.get(fieldOf(holds))!]!),
      );
      for (let from = 0; from < chunk.rows; ) {
        if (left === 0) left = assertDefined(counts[++series], 'rows belong to a series');
        const until = Math.min(chunk.rows, from + left);
        builder.add(series, { from, until }, vectors);
        left -= until - from;
        from = until;
      }
    }
  } finally {
    await stream.close();
  }
  return builder.finish();
}

/** Dictionary-encodes the values in order of first appearance; NULL becomes -1. */
function codesOf(values: readonly VectorValue[]): {
  readonly codes: Int32Array;
  readonly texts: readonly string[];
} {
  const numbers = new Map<string, number>();
  const codes = Int32Array.from(values, (value) => {
    if (value === null) return -1;
    const text = String(value);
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
