/**
 * Gathers the series of one selection. Objects are read in the order of time, and the samples of a
 * series are passed on as soon as no unread object can have an earlier one:
 *
 *     objects    ├── read ──┤├── being read ──┤├── unread ──┤
 *     a series   · · · · · · · · · · · · ▓▓▓▓▓▓│            ▓ kept for the next window
 *                                          its watermark
 *
 * Objects that share their times mostly have different series. If samples pile up, the keys of
 * those objects are read ahead, so that each series waits only for the ones that have it.
 */

import { PROMQL_SERIES_MAX } from '../../base/limits/promql.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { floorMs } from '../../base/time/ms-ranges.ts';
import type { ObjectSplit, OverlapSplit } from '../../operators/api.ts';
import { openTile } from '../../scan/api.ts';
import { SAMPLE_BYTES, SERIES_BYTES } from '../budget.ts';
import { EvaluationError } from '../errors.ts';
import type { Need, SampledSeries, SeriesUser } from '../evaluate/evaluation.ts';
import type { Selection } from '../evaluate/steps.ts';
import type { Labels } from '../labels.ts';
import { LabelsMap } from '../labels-map.ts';
import { Samples } from '../samples.ts';
import { givenSeries } from './given-series.ts';
import { mergeRows } from './mixed-rows.ts';
import { CopiedPiece, PIECE_BYTES, type Piece, readPieces } from './pieces.ts';
import { type ObjectEntry, ScannedSeries, type TaskRun, timesOf } from './scanned-series.ts';

/** The share of its memory up to which a query reads keys ahead. */
const AHEAD_SHARE = 3 / 4;
const EVERYTHING: Need = { dueMs: -Infinity, afterMs: -Infinity };

class StoredSeries implements SampledSeries {
  readonly labels: Labels;
  readonly dropsName = false;
  readonly lanes: number;
  readonly ranks: number;
  readonly selection: Selection;
  pieces: Piece[] = [];
  /** The first times of the parts that are known to have it, and have not been read. */
  readonly awaited: number[] = [];
  need = EVERYTHING;
  /** Whether it has been passed on in part. */
  isBegun = false;

  constructor(labels: Labels, lanes: number, ranks: number, selection: Selection) {
    this.labels = labels;
    this.lanes = lanes;
    this.ranks = ranks;
    this.selection = selection;
  }

  read(samples: Samples): void {
    readPieces(this.pieces, samples, this.lanes, this.ranks);
    mergeRows(samples, this.selection, Infinity);
  }
}

interface Source {
  readonly scan: ScannedSeries;
  readonly split: ObjectSplit | OverlapSplit;
  /** The first times of its parts: of each object, and then of the tiles of an overlap. */
  readonly starts: readonly number[];
  readonly startMs: number;
  readonly untilMs: number;
}

/** The keys of a source. */
interface Announced {
  readonly objects: readonly (readonly ObjectEntry<StoredSeries>[])[];
  readonly ofTiles: readonly StoredSeries[];
}

export async function readSeries(run: TaskRun, selection: number, user: SeriesUser): Promise<void> {
  const own = run.task.selections[selection]!;
  if (own.given !== undefined) return await user.finish(givenSeries(own, own.given));
  await new SeriesReader(run, selection, user).read();
}

class SeriesReader {
  readonly #run: TaskRun;
  readonly #selection: Selection;
  readonly #user: SeriesUser;
  readonly #scans: readonly ScannedSeries[];
  readonly #lanes: number;
  readonly #ranks: number;
  readonly #sources: readonly Source[];
  /** Those of the sources from the current one up to `#unannounced`. */
  readonly #announced: Announced[] = [];
  #unannounced = 0;
  #series = new LabelsMap<StoredSeries>();
  #samples: Samples | undefined;
  #bytes = 0;
  #longest = 0;

  constructor(run: TaskRun, selection: number, user: SeriesUser) {
    const companions = run.task.scans[selection]!.map(
      ({ columns }) => columns[0]?.companions?.length ?? 0,
    );
    this.#run = run;
    this.#selection = run.task.selections[selection]!;
    this.#user = user;
    this.#lanes = 2 + Math.max(0, ...companions);
    this.#ranks = run.task.scans[selection]!.some(({ readsArrivals }) => readsArrivals) ? 2 : 0;
    this.#scans = ScannedSeries.allOf(run, selection);
    this.#sources = this.#scans.flatMap(sourcesOf).sort((a, b) => a.startMs - b.startMs);
  }

  async read(): Promise<void> {
    if (this.#selection.added) this.#keepAdded();
    for (const scan of this.#scans)
      await scan.inMemory((labels, piece) => this.#keep(this.#seriesOf(labels), piece));
    let sweptBytes = this.#bytes;
    for (const source of this.#sources) {
      await this.#readSource(source, await this.#keysOf(source));
      if (this.#bytes <= 1.25 * sweptBytes + this.#run.task.waitingBytesMax) continue;
      await this.#sweep();
      sweptBytes = this.#bytes;
    }
    const all = this.#series.values.filter(({ pieces, isBegun }) => isBegun || pieces.length > 0);
    for (const { pieces } of all) this.#makeRoom(pieces);
    await this.#user.finish(all);
    this.#run.budget.release(this.#bytes);
  }

  /** Their further lanes stay zero, which marks them as raw samples. */
  #keepAdded(): void {
    const [read, widened] = [new Samples(), new Samples()];
    for (const series of givenSeries(this.#selection, this.#selection.added)) {
      series.read(read);
      widened.clear(read.count, this.#lanes, this.#ranks);
      widened.times.set(read.times.subarray(0, read.count));
      widened.values.set(read.values.subarray(0, read.count));
      widened.count = read.count;
      this.#keep(this.#seriesOf(series.labels), new CopiedPiece(widened, 0));
    }
  }

  async #keysOf({ untilMs }: Source): Promise<Announced> {
    const { budget, task } = this.#run;
    const own = this.#announced.shift() ?? (await this.#announce());
    const bytes = SAMPLE_BYTES * sumOf(own.objects.flat(), ({ rows }) => rows);
    if (this.#user.advance === undefined || this.#bytes + bytes <= task.waitingBytesMax) return own;
    while (this.#unannouncedMs < untilMs && budget.isBelow(AHEAD_SHARE))
      this.#announced.push(await this.#announce());
    return own;
  }

  get #unannouncedMs(): number {
    return this.#sources[this.#unannounced]?.startMs ?? Infinity;
  }

  async #announce(): Promise<Announced> {
    const { scan, split, starts } = this.#sources[this.#unannounced++]!;
    const objects: Announced['objects'][number][] = [];
    const awaiting = (labels: Labels): StoredSeries => {
      const series = this.#seriesOf(labels);
      series.awaited.push(starts[objects.length]!);
      this.#hold(PIECE_BYTES);
      return series;
    };
    for (const object of objectsIn(split)) objects.push(await scan.locate(object, awaiting));
    const ofTiles: StoredSeries[] = [];
    if (split.kind === 'overlap') {
      const tiles = split.tiles.map((tile) => openTile(this.#run.thread, tile));
      await scan.keysIn(tiles, (labels) => ofTiles.push(awaiting(labels)));
    }
    return { objects, ofTiles };
  }

  async #readSource({ scan, split, starts }: Source, { objects, ofTiles }: Announced) {
    if (split.kind === 'object')
      return await scan.read(split, objects[0]!, (series, piece) =>
        this.#receive(series, starts[0]!, [piece]),
      );
    let part = 0;
    await scan.inOverlap(split, async (tiles) => {
      const found = new Map<StoredSeries, Piece[]>();
      await scan.inTiles(tiles, (labels, piece) => {
        const series = this.#seriesOf(labels);
        found.set(series, [...(found.get(series) ?? []), piece]);
      });
      for (const series of objects[part]?.map((entry) => entry.series) ?? ofTiles)
        await this.#receive(series, starts[part]!, found.get(series)?.splice(0) ?? []);
      part++;
    });
  }

  /** Takes the pieces of an awaited part, which are valid only until the promise settles. */
  #receive(series: StoredSeries, startMs: number, pieces: Piece[]): Promise<void> {
    series.awaited.splice(series.awaited.indexOf(startMs), 1);
    this.#hold(-PIECE_BYTES);
    return this.#advance(series, pieces);
  }

  async #advance(series: StoredSeries, received: Piece[]): Promise<void> {
    let untilMs = this.#unannouncedMs;
    for (const ms of series.awaited) untilMs = Math.min(untilMs, ms);
    const advance = untilMs > series.need.dueMs ? this.#user.advance : undefined;
    const pieces = advance ? this.#takeBefore(series, untilMs).concat(received) : received;
    const samples = this.#samplesOf(pieces);
    if (samples.count === 0) return;
    if (advance !== undefined) {
      mergeRows(samples, this.#selection, untilMs);
      series.need = await advance(series, samples, untilMs);
      series.isBegun = untilMs < Infinity;
    }
    const first = samples.after(series.need.afterMs);
    if (first < samples.count) this.#keep(series, new CopiedPiece(samples, first, pieces[0]));
  }

  /** Removes the pieces that begin before a time from those that the series keeps. */
  #takeBefore({ pieces }: StoredSeries, untilMs: number): Piece[] {
    const earlier = pieces.filter(({ startMs }) => startMs < untilMs);
    let kept = 0;
    for (const piece of pieces) {
      if (piece.startMs < untilMs) this.#hold(-piece.bytes);
      else pieces[kept++] = piece;
    }
    pieces.length = kept;
    return earlier;
  }

  /** Passes on the series that recent objects did not have, and forgets those that have ended. */
  async #sweep(): Promise<void> {
    const all = this.#series.values;
    this.#series = new LabelsMap();
    for (const series of all) {
      await this.#advance(series, []);
      if (series.pieces.length + series.awaited.length > 0) {
        this.#series.ensure(series.labels, () => series);
        continue;
      }
      if (series.isBegun) await this.#user.advance?.(series, this.#samplesOf([]), Infinity);
      this.#hold(-bytesOf(series.labels));
    }
  }

  #samplesOf(pieces: Piece[]): Samples {
    this.#makeRoom(pieces);
    this.#samples ??= new Samples();
    readPieces(pieces, this.#samples, this.#lanes, this.#ranks);
    return this.#samples;
  }

  #makeRoom(pieces: readonly Piece[]): void {
    const more = Math.max(0, sumOf(pieces, ({ rows }) => rows) - this.#longest);
    this.#longest += more;
    this.#hold(8 * (this.#lanes + this.#ranks) * more);
  }

  #keep(series: StoredSeries, piece: Piece): void {
    series.pieces.push(piece);
    this.#hold(piece.bytes);
  }

  #seriesOf(labels: Labels): StoredSeries {
    return this.#series.ensure(labels, () => {
      if (this.#series.values.length === PROMQL_SERIES_MAX)
        throw new EvaluationError(`a selector matches more than ${PROMQL_SERIES_MAX} series`);
      this.#hold(bytesOf(labels));
      return new StoredSeries(labels, this.#lanes, this.#ranks, this.#selection);
    });
  }

  #hold(bytes: number): void {
    this.#bytes += bytes;
    this.#run.budget.hold(bytes);
  }
}

function bytesOf(labels: Labels): number {
  return labels.reduce((bytes, { length }) => bytes + length, SERIES_BYTES);
}

function objectsIn(split: Source['split']): readonly ObjectSplit[] {
  return split.kind === 'object' ? [split] : split.objects;
}

function sourcesOf(scan: ScannedSeries): readonly Source[] {
  return scan.files.map((split) => {
    const times = objectsIn(split).map(timesOf);
    const tiles = split.kind === 'overlap' ? split.tiles : [];
    const hot = tiles.flatMap(({ tile }) => tile.statistics.minTime ?? []).map(floorMs);
    const starts = [...times.map(([from]) => from), Math.min(...hot)];
    const untilMs = Math.max(...times.map(([, until]) => until));
    return { scan, split, starts, startMs: Math.min(...starts), untilMs };
  });
}
