/** Finds the series that a selection matches in the tiles and objects of one of its scans. */
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import { floorMs, type MsRange, msRangeOf } from '../../base/time/ms-ranges.ts';
import { fieldIdOf, isInMemory, type ObjectSplit, type OverlapSplit } from '../../operators/api.ts';
import {
  contextOf,
  filesOf,
  locateSeries,
  ObjectCursor,
  type OpenTile,
  openRows,
  type PlacedSeries,
  placedSeries,
  type ReadingThread,
  type RunContext,
  readObjectTiles,
  seriesTest,
  timed,
} from '../../scan/api.ts';
import { type Budget, SAMPLE_BYTES, SERIES_WORK } from '../budget.ts';
import { type Labels, labelValue, withLabel } from '../labels.ts';
import { labelsTest } from '../matchers.ts';
import type { MetricsTask, SeriesScan } from '../task.ts';
import { ARRIVAL } from './arrivals.ts';
import { ObjectPiece, type Piece, SliceViews, TileColumn, TilePiece } from './pieces.ts';
import { SeriesShare } from './series-share.ts';
import { sealedLabels, storedLabels } from './stored-labels.ts';
import { storedColumnsOf, type ValueColumn } from './table-metrics.ts';

export interface TaskRun {
  readonly task: MetricsTask;
  readonly thread: ReadingThread;
  readonly reading: RunContext;
  readonly budget: Budget;
}

/** The rows of a series in an object. They may all be NULL, or lie outside the requested times. */
export interface ObjectEntry<Series> extends Omit<PlacedSeries, 'definition'> {
  readonly series: Series;
  readonly column: ValueColumn;
}

export class ScannedSeries {
  /** The splits that are not in memory. */
  readonly files: readonly (ObjectSplit | OverlapSplit)[];
  /** The series of other measures are skipped. */
  wantsMeasure = (_name: string): boolean => true;
  readonly #run: TaskRun;
  readonly #scan: SeriesScan;
  readonly #reading: ReturnType<typeof contextOf>;
  readonly #matches: (labels: Labels) => boolean;
  readonly #views = new SliceViews();
  readonly #share: SeriesShare | undefined;

  static allOf(run: TaskRun, selection: number): readonly ScannedSeries[] {
    const matches = labelsTest(run.task.selections[selection]!.matchers);
    return run.task.scans[selection]!.map((scan) => new ScannedSeries(run, scan, matches));
  }

  private constructor(run: TaskRun, scan: SeriesScan, matches: (labels: Labels) => boolean) {
    const { renamed, dimensions, input } = scan;
    this.#run = run;
    this.#scan = renamed
      ? { ...scan, dimensions: dimensions.map((each) => renamed.get(each) ?? each) }
      : scan;
    this.#matches = matches;
    this.#share = run.task.hashed && new SeriesShare(run.task.hashed, dimensions);
    this.#reading = contextOf(input, run.reading);
    this.files = input.splits.flatMap((split) =>
      (split.kind === 'object' || split.kind === 'overlap') && !isInMemory(split) ? split : [],
    );
  }

  async inMemory(visit: (labels: Labels, piece: Piece) => void): Promise<void> {
    await this.inTiles(
      await openRows(this.#scan.input.splits, this.#run.thread, this.#reading),
      visit,
    );
  }

  /** Each piece has samples. */
  async inTiles(
    tiles: readonly OpenTile[],
    visit: (labels: Labels, piece: Piece) => void,
  ): Promise<void> {
    const { budget } = this.#run;
    const { columns, input } = this.#scan;
    const passes = seriesTest(input.filter.seriesFilters);
    for (const tile of tiles) {
      const { reader } = tile;
      const { rows, minTime = 0n } = reader.descriptor.statistics;
      if (this.#reading.meter) this.#reading.meter.rows += rows;
      const readers = new Map(
        columns.map((each) => [each, new TileColumn(tile, floorMs(minTime), each, this.#views)]),
      );
      const isOwn = this.#share?.testOf(tile);
      for (let from = 0, until = 0; from < reader.sliceCount; from = until) {
        const id = reader.seriesOf(from);
        while (until < reader.sliceCount && reader.seriesOf(until) === id) until++;
        // In a subplan, the filter also leaves out series that the matchers select.
        if (isOwn?.(id) !== false && passes(tile, id) === true)
          this.#inSlices(tile, [from, until], readers, visit);
        if (budget.spend(SERIES_WORK * columns.length)) await budget.pause();
      }
    }
  }

  /** Includes series without values, which may get them from the rows that they amend. */
  async keysIn(tiles: readonly OpenTile[], visit: (labels: Labels) => void): Promise<void> {
    const { budget } = this.#run;
    for (const tile of tiles) {
      const { reader, dictionary } = tile;
      const isOwn = this.#share?.testOf(tile);
      for (const id of new Set(
        Array.from({ length: reader.sliceCount }, (_, at) => reader.seriesOf(at)),
      )) {
        if (isOwn?.(id) === false) continue;
        const measure = dictionary.text(reader.measureCode(id));
        const stem = storedLabels(this.#scan, tile, id, measure);
        const all = this.#columnsOf(measure).map((column) => this.#labelsOf(stem, column));
        for (const labels of all) if (labels) visit(labels);
        if (budget.spend(SERIES_WORK)) await budget.pause();
      }
    }
  }

  /** Passes on the rows that only one object has, for each in turn, and then all others. */
  async inOverlap(split: OverlapSplit, use: (tiles: readonly OpenTile[]) => Promise<void>) {
    const options = {
      ...this.#scan.input.filter,
      thread: this.#run.thread,
      reading: this.#reading,
    };
    await readObjectTiles(split, options, ({ tiles, drop }) =>
      use(tiles)
        .finally(drop)
        .then(() => true),
    );
  }

  /** Reads only keys. A series is left out if `seriesOf` returns undefined. */
  async locate<Series>(
    split: ObjectSplit,
    seriesOf: (labels: Labels) => Series | undefined,
  ): Promise<readonly ObjectEntry<Series>[]> {
    const { thread, budget } = this.#run;
    const [scan, reading] = [this.#scan, this.#reading];
    const stored = new Set(split.resident.columns.map(({ id }) => id));
    if (stored.size === 0) return [];
    const located = await timed(reading.meter, () =>
      locateSeries(filesOf(thread, reading), split, scan.input.filter),
    );
    const entries: ObjectEntry<Series>[] = [];
    for (const { definition, rows, stretches } of placedSeries(located!)) {
      if (this.#share?.has(definition) === false) continue;
      const columns = this.#columnsOf(definition.measureName).filter(({ columnId }) =>
        stored.has(columnId),
      );
      const stem = columns.length > 0 ? sealedLabels(scan, definition) : [];
      for (const column of columns) {
        const labels = this.#labelsOf(stem, column);
        const series = labels && seriesOf(labels);
        if (series !== undefined) entries.push({ series, column, rows, stretches });
      }
      if (budget.spend(SERIES_WORK * columns.length)) await budget.pause();
    }
    return entries;
  }

  /** Each piece is valid during its visit. */
  async read<Series>(
    split: ObjectSplit,
    entries: readonly ObjectEntry<Series>[],
    visit: (series: Series, piece: Piece) => Promise<void> | void,
  ): Promise<void> {
    const { thread, budget } = this.#run;
    const { meter } = this.#reading;
    const times = timesOf(split);
    const hasArrivals =
      this.#scan.readsArrivals && split.resident.columns.some(({ id }) => id === ARRIVAL.columnId);
    for (const column of new Set(entries.map((entry) => entry.column))) {
      const own = entries.filter((entry) => entry.column === column);
      const fields = [
        { kind: 'time' } as const,
        ...storedColumnsOf(column),
        ...(hasArrivals ? [ARRIVAL] : []),
      ].map(fieldIdOf);
      const wanted = { fields, stretches: own.flatMap(({ stretches }) => stretches) };
      await ObjectCursor.with(
        split.resident,
        wanted,
        filesOf(thread, this.#reading),
        async (cursor) => {
          for (const entry of own) {
            await visit(entry.series, new ObjectPiece(cursor, entry, column, times));
            if (meter) meter.rows += entry.rows;
            if (meter) meter.bytes += entry.rows * SAMPLE_BYTES;
            if (budget.spend(SERIES_WORK + entry.rows)) await budget.pause();
          }
        },
      );
    }
  }

  #inSlices(
    tile: OpenTile,
    [from, until]: readonly [number, number],
    readers: ReadonlyMap<ValueColumn, TileColumn>,
    visit: (labels: Labels, piece: Piece) => void,
  ): void {
    const id = tile.reader.seriesOf(from);
    const measure = tile.dictionary.text(tile.reader.measureCode(id));
    let stem: Labels | undefined;
    for (const column of this.#columnsOf(measure)) {
      stem ??= storedLabels(this.#scan, tile, id, measure);
      const labels = this.#labelsOf(stem, column);
      if (labels === undefined) continue;
      const reader = readers.get(column)!;
      let first = from;
      while (first < until && !reader.hasValues(first)) first++;
      if (first < until) visit(labels, new TilePiece(reader, first, until));
    }
  }

  #columnsOf(measure: string): readonly ValueColumn[] {
    if (!this.wantsMeasure(measure)) return [];
    return this.#scan.columnsByMeasure?.get(measure) ?? this.#scan.columns;
  }

  /** Returns undefined unless the selection matches them. */
  #labelsOf(stem: Labels, { suffix }: ValueColumn): Labels | undefined {
    const labels = suffix
      ? withLabel(stem, NAME_LABEL, labelValue(stem, NAME_LABEL) + suffix)
      : stem;
    return this.#matches(labels) ? labels : undefined;
  }
}

/** Returns the times of the object that are requested. */
export function timesOf({ resident, rows }: ObjectSplit): MsRange {
  const [from, until] = msRangeOf(resident.minTime, resident.maxTime);
  const requested = msRangeOf(rows.fromTime, rows.untilTime - 1n);
  return [Math.max(from, requested[0]), Math.min(until, requested[1])];
}
