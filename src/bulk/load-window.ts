/**
 * A window: the rows of a load that are sorted together. It is usually one run, which becomes one
 * object. The objects of a large fleet would then have only a few rows of each series, and would
 * have to be re-tiled. Its window therefore grows to many runs, which wait on the local disk:
 *
 *                 series key ──►
 *     run 1   ├─────┬─────┬─────┬─────┤      each run is sorted by series, and each part
 *     run 2   ├─────┼─────┼─────┼─────┤      takes one range of series from all runs
 *     run 3   └─────┴─────┴─────┴─────┘
 *             part 1 part 2 part 3 part 4
 */
import { BULK_WINDOW_OBJECTS_MAX } from '../base/limits/bulk.ts';
import { sumOf } from '../base/numbers/arithmetic.ts';
import type { TableEntry } from '../catalog/api.ts';
import type { BatchColumn } from '../codecs/columns/api.ts';
import {
  type LoadedRows,
  longSeriesRows,
  NO_COLUMN,
  NO_SERIES,
  objectsFor,
  type SeriesRanks,
  type SpilledBlock,
  sealedSlots,
  spanMax,
} from '../maintenance/api.ts';
import { SETTLED, type Slot } from '../tiles/api.ts';
import { columnIdOf } from './check-vectors.ts';
import { type BatchRows, type RowRun, type RowTimes, timesOf } from './row-run.ts';
import { type SeriesRules, WindowSeries } from './window-series.ts';

/** The rows that become one object of each tile that they lie in. */
export interface LoadPart extends RowTimes {
  readonly window: LoadWindow;
  readonly rows: LoadedRows;
  readonly count: number;
  /** Present if the part has all rows of the window for a range of series. */
  readonly slot?: Slot | undefined;
}

interface RunSize extends RowTimes {
  readonly rows: number;
  readonly bytes: number;
}

export interface WindowLimits {
  readonly objectRowsMax: number;
  readonly runBytesMax: number;
}

/** A window collects this multiple of the rows per series that make re-tiling unnecessary. */
const LONG_MARGIN = 1.2;
/** Events whose dimensions never repeat gain nothing from a large window. */
const ROWS_PER_SERIES_MIN = 1.5;
/** Runs after which a series must have recurred. A fleet may have more series than a run has rows. */
const RUNS_WITHOUT_RECURRENCE_MAX = 3;
/** With this share of those rows per series, re-tiling would gain less than it costs. */
const SETTLED_SHARE = 1 / 4;

export class LoadWindow {
  readonly series: WindowSeries;
  readonly rules: SeriesRules;
  /** The ordinals in its blocks count from this row of the load. */
  readonly firstRow: number;
  /** The objects of its earlier ranges of series. They share no row key with its other ranges. */
  readonly disjoint = new Set<string>();
  /** The latest state of the table in which all names have the ids that the window gave them. */
  table: TableEntry;
  readonly #limits: WindowLimits;
  readonly #columns = new Map<number, Pick<BatchColumn, 'name' | 'type'>>();
  /** The number of rows of each series id. */
  readonly #rowsOf: number[] = [];
  #seriesWithRows = 0;
  readonly #runs: RunSize[] = [];

  constructor(table: TableEntry, rules: SeriesRules, firstRow: number, limits: WindowLimits) {
    this.series = new WindowSeries(table, rules);
    this.rules = rules;
    this.table = table;
    this.firstRow = firstRow;
    this.#limits = limits;
  }

  /** Adopts a later state of the table. Returns false if it has changed so that the rows would have to be validated again. */
  follow(table: TableEntry | undefined): boolean {
    if (table?.id !== this.table.id) return false;
    const { schema } = table;
    const isSame =
      schema === this.table.schema ||
      (schema.kind.keepsEqualRows === this.table.schema.kind.keepsEqualRows &&
        [...this.#columns].every(([id, column]) => columnIdOf(column, schema) === id) &&
        this.series.holdIn(table));
    if (isSame) this.table = table;
    return isSame;
  }

  /** Adds the valid rows from `from` to before `until` to the current run. */
  add(run: RowRun, batch: BatchRows, from: number, until: number): void {
    const { reader, seriesIds, columnIds } = batch;
    run.add(batch, from, until);
    for (const [at, { name, type }] of reader.columns.entries())
      if (columnIds[at] !== NO_COLUMN) this.#columns.set(columnIds[at]!, { name, type });
    const rowsOf = this.#rowsOf;
    while (rowsOf.length < this.series.count) rowsOf.push(0);
    for (let row = from; row < until; row++)
      if (seriesIds[row] !== NO_SERIES && rowsOf[seriesIds[row]!]!++ === 0) this.#seriesWithRows++;
  }

  endRun({ rows, bytes, times }: RowRun): void {
    this.#runs.push({ rows, bytes, ...times });
  }

  /** Whether a further run would bring its objects closer to their final layout. */
  get shouldGrow(): boolean {
    const { objectRowsMax, runBytesMax } = this.#limits;
    const [runs, rows, series] = [this.#runs.length, this.#rows, this.#seriesWithRows];
    const longRows = series * longSeriesRows(objectRowsMax);
    const last = this.#runs.at(-1);
    return (
      last !== undefined &&
      !this.rules.isAppended &&
      longRows > objectRowsMax &&
      longRows * LONG_MARGIN > rows &&
      (rows >= series * ROWS_PER_SERIES_MIN || runs < RUNS_WITHOUT_RECURRENCE_MAX) &&
      runs < BULK_WINDOW_OBJECTS_MAX &&
      this.#span + (last.maxTime - last.minTime) <= spanMax(this.table.retention) &&
      this.series.bytes <= 2 * runBytesMax
    );
  }

  /** Returns the only part of a window whose only run this is. */
  partOf({ blocks, rows: count, times }: RowRun): LoadPart {
    return {
      window: this,
      rows: { blocks, series: this.series.keys(), ranks: undefined },
      count,
      ...times,
    };
  }

  /** Divides a window whose runs have been spilled. Each function returns one part. */
  partsOf(
    spilled: readonly (readonly SpilledBlock[])[],
    ranks: SeriesRanks,
  ): readonly (() => LoadPart)[] {
    const { rankOf } = ranks;
    const rows = { series: this.series.keys(), ranks };
    const slots = this.#slots();
    if (slots === undefined) {
      return this.#runs.map(({ rows: count, minTime, maxTime }, run) => () => {
        return { window: this, rows: { ...rows, blocks: spilled[run]! }, count, minTime, maxTime };
      });
    }
    const ranges = this.#rankRanges(ranks, slots.length);
    return ranges.flatMap(({ from, until, count }, at) => {
      const slot = slots[Math.floor((at * slots.length) / ranges.length)];
      const isInRange = ({ firstSeries, lastSeries }: SpilledBlock) =>
        rankOf[lastSeries]! >= from && rankOf[firstSeries]! < until;
      const partOf =
        (runs: typeof spilled, size: Pick<LoadPart, 'count' | 'slot'>) => (): LoadPart => {
          const blocks = runs.flatMap((all) => all.filter(isInRange));
          const own = { ...rows, blocks, rankRange: [from, until] as const };
          return { window: this, rows: own, ...size, ...timesOf(blocks) };
        };
      if (count <= 2 * Math.ceil(this.#rows / slots.length))
        return partOf(spilled, { count, slot });
      // One series has so many rows that it is divided by time.
      return spilled.flatMap((blocks, run) =>
        blocks.some(isInRange) ? partOf([blocks], { count: this.#runs[run]!.rows }) : [],
      );
    });
  }

  get #rows(): number {
    return sumOf(this.#runs, ({ rows }) => rows);
  }

  get #span(): bigint {
    const { minTime, maxTime } = timesOf(this.#runs);
    return maxTime - minTime;
  }

  /** Returns a slot for each part, or undefined if the runs are better left as they are. */
  #slots(): readonly Slot[] | undefined {
    const { objectRowsMax, runBytesMax } = this.#limits;
    const [rows, series] = [this.#rows, this.#seriesWithRows];
    if (rows < series * ROWS_PER_SERIES_MIN) return undefined;
    const bytes = sumOf(this.#runs, (run) => run.bytes);
    const count = Math.max(objectsFor(rows, objectRowsMax), Math.ceil(bytes / runBytesMax));
    // Two tiles of this span would be too long to be re-tiled together.
    const isFinal =
      rows >= series * longSeriesRows(objectRowsMax) * SETTLED_SHARE ||
      2n * this.#span > spanMax(this.table.retention);
    const slots = isFinal ? [SETTLED] : sealedSlots({ rows, series }, objectRowsMax);
    const length = Math.max(count, slots?.length ?? 0);
    return (
      slots && Array.from({ length }, (_, at) => slots[Math.floor((at * slots.length) / length)]!)
    );
  }

  /** Divides the series into about `parts` ranges with equally many rows. None is empty. */
  #rankRanges({ order, rankOf }: SeriesRanks, parts: number) {
    const rowsPerPart = Math.ceil(this.#rows / parts);
    const ranges = [{ from: 0, until: 0, count: 0 }];
    for (const id of order) {
      const [rank, rows] = [rankOf[id]!, this.#rowsOf[id] ?? 0];
      const last = ranges.at(-1)!;
      const isFull = last.count >= rowsPerPart || (last.count > 0 && rows > rowsPerPart);
      if (isFull && rank >= last.until && rows > 0) ranges.push({ from: rank, until: 0, count: 0 });
      ranges.at(-1)!.until = rank + 1;
      ranges.at(-1)!.count += rows;
    }
    return ranges;
  }
}
