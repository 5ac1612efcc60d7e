/** Gathers the series of one selection from the tiles and objects of its scans. */

import { sumOf } from '../../base/arithmetic.ts';
import { PROMQL_SERIES_MAX } from '../../base/limits/promql.ts';
import { NAME_LABEL } from '../../base/metric-names.ts';
import {
  type OpenTile,
  type ReadingThread,
  type RunContext,
  scanBySeries,
  seriesTest,
} from '../../scan/api.ts';
import { type Budget, SAMPLE_BYTES, SERIES_BYTES, SERIES_WORK } from '../budget.ts';
import { EvaluationError } from '../errors.ts';
import type { SeriesUser } from '../evaluate/evaluation.ts';
import { type Labels, labelValue, withLabel } from '../labels.ts';
import { LabelsMap } from '../labels-map.ts';
import { valueTest } from '../matchers.ts';
import type { MetricsTask, SeriesScan } from '../task.ts';
import { storedLabels } from './stored-labels.ts';
import { ColumnSamples, StoredSeries } from './stored-series.ts';

export interface TaskRun {
  readonly task: MetricsTask;
  readonly thread: ReadingThread;
  readonly reading: RunContext;
  readonly budget: Budget;
}

const PIECE_BYTES = 56;

/** The series of a listing have no samples, so that each object is freed as soon as it is read. */
export async function readSeries(run: TaskRun, selection: number, use: SeriesUser): Promise<void> {
  const reader = new SeriesReader(run, selection);
  try {
    for (const scan of run.task.scans[selection]!) await reader.add(scan);
    await use(reader.finish());
  } finally {
    reader.close();
  }
}

class SeriesReader {
  readonly #run: TaskRun;
  readonly #tests: readonly ((labels: Labels) => boolean)[];
  readonly #needsSamples: boolean;
  readonly #series = new LabelsMap<StoredSeries>();
  readonly #drops: (() => void)[] = [];
  #bytes = 0;

  constructor(run: TaskRun, selection: number) {
    const { selections, output } = run.task;
    this.#run = run;
    this.#needsSamples = output.kind === 'query' || output.kind === 'remote-read';
    this.#tests = selections[selection]!.matchers.map((matcher) => {
      const test = valueTest(matcher);
      return (labels) => test(labelValue(labels, matcher.name));
    });
  }

  async add(scan: SeriesScan): Promise<void> {
    const { thread, reading } = this.#run;
    const columns = scan.columns.map((column) => new ColumnSamples(column));
    const tiles: OpenTile[] = [];
    await scanBySeries(scan.input, thread, reading, async ({ tiles: opened, drop, isInMemory }) => {
      if (drop !== undefined) this.#drops.push(drop);
      if (isInMemory) tiles.push(...opened);
      else if (this.#needsSamples) {
        this.#hold(sumOf(opened, ({ reader }) => reader.descriptor.statistics.bytes));
        tiles.push(...opened);
      } else {
        await this.#addTiles(scan, opened, columns);
        this.#drops.pop()?.();
      }
    });
    await this.#addTiles(scan, tiles, columns);
  }

  finish(): readonly StoredSeries[] {
    const all = this.#series.values;
    this.#hold(SAMPLE_BYTES * all.reduce((most, { rows }) => Math.max(most, rows), 0));
    return all;
  }

  close(): void {
    for (const drop of this.#drops) drop();
    this.#run.budget.release(this.#bytes);
  }

  async #addTiles(scan: SeriesScan, tiles: readonly OpenTile[], columns: readonly ColumnSamples[]) {
    // In this order, the samples of most series need no sorting.
    const start = ({ reader }: OpenTile) => reader.descriptor.statistics.minTime ?? 0n;
    const passes = seriesTest(scan.input.filter.seriesFilters);
    for (const tile of tiles.toSorted((a, b) => Number(start(a) - start(b)))) {
      for (let slice = 0; slice < tile.reader.sliceCount; ) {
        // In a subplan, the filter also leaves out series that the matchers select.
        const isOwn = passes(tile, tile.reader.seriesOf(slice)) === true;
        slice = isOwn ? this.#addSeries(scan, tile, slice, columns) : slice + 1;
        if (this.#run.budget.spend(SERIES_WORK * columns.length)) await this.#run.budget.pause();
      }
    }
  }

  /** Adds the adjacent slices of a stored series, and returns the next slice. */
  #addSeries(scan: SeriesScan, tile: OpenTile, from: number, columns: readonly ColumnSamples[]) {
    const { reader } = tile;
    const id = reader.seriesOf(from);
    let until = from + 1;
    while (until < reader.sliceCount && reader.seriesOf(until) === id) until++;
    const stem = storedLabels(scan, tile, id);
    for (const column of columns) {
      const { suffix } = column.column;
      const labels = suffix
        ? withLabel(stem, NAME_LABEL, labelValue(stem, NAME_LABEL) + suffix)
        : stem;
      if (!this.#tests.every((test) => test(labels))) continue;
      let series: StoredSeries | undefined;
      for (let slice = from; slice < until; slice++) {
        if (!column.hasValues(tile, slice)) continue;
        series ??= this.#seriesOf(labels);
        if (!this.#needsSamples) break;
        series.add({ tile, slice, column });
        this.#hold(PIECE_BYTES);
      }
    }
    return until;
  }

  #seriesOf(labels: Labels): StoredSeries {
    return this.#series.ensure(labels, () => {
      if (this.#series.values.length === PROMQL_SERIES_MAX)
        throw new EvaluationError(`a selector matches more than ${PROMQL_SERIES_MAX} series`);
      this.#hold(labels.reduce((bytes, { length }) => bytes + length, SERIES_BYTES));
      return new StoredSeries(labels);
    });
  }

  #hold(bytes: number): void {
    this.#bytes += bytes;
    this.#run.budget.hold(bytes);
  }
}
