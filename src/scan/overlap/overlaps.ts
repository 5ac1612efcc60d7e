/**
 * Finds out whether a generation and an object of its tile may have versions of the same row.
 *
 *     tile with hot rows and objects ──► summaries of the objects ──► times of their series
 *     mayMeet(generation, object)    ──► no series has rows of both at the same time: no
 *
 * A history that is loaded host by host, or a gap that is filled, shares times with what is stored,
 * but no row. Its rows can then be read as they are, and summaries answer for the objects.
 *
 * Summaries are read in the background as soon as a tile has both. Until then, and for an object
 * without a summary, the answer is yes.
 */

import { LRUCache } from 'lru-cache';
import { larger, smaller } from '../../base/arithmetic.ts';
import { assertDefined } from '../../base/assert.ts';
import type { GenerationId, TileId } from '../../base/brand.ts';
import {
  OBJECTS_COUNTED_MAX,
  OVERLAP_SERIES_MAX,
  SERIES_TIMES_BYTES_MAX,
} from '../../base/limits/query.ts';
import { ALL_TIMES } from '../../base/types.ts';
import type { Catalog, TableSchema } from '../../catalog/api.ts';
import type { Disk } from '../../host/disk.ts';
import { type MagneticStore, type ObjectSummary, readSummary } from '../../magnetic/api.ts';
import { type MemoryStore, type SeriesTimes, spaceOf } from '../../memory/api.ts';
import { generationsOf, type TileObject } from '../../tiles/api.ts';

export interface OverlapsOptions {
  readonly catalog: Catalog;
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  readonly disk: Disk;
}

const KEYS_ONLY = { ...ALL_TIMES, columns: [] };

export class Overlaps {
  readonly #options: OverlapsOptions;
  readonly #times = new LRUCache<string, SeriesTimes>({
    maxSize: SERIES_TIMES_BYTES_MAX,
    sizeCalculation: ({ places, starts, times }) =>
      Math.max(1, places.byteLength + starts.byteLength + times.byteLength),
  });
  /** Keys of objects without a summary, which are small. */
  readonly #untold = new LRUCache<string, true>({ max: OBJECTS_COUNTED_MAX });
  /** Ends when the summaries of all tiles that were looked at have been read. */
  #reading: Promise<void> = Promise.resolve();

  constructor(options: OverlapsOptions) {
    this.#options = options;
    const { catalog } = options;
    for (const table of catalog.state.tables.keys()) {
      for (const { id } of catalog.state.tiles.within(table)) this.#look(id);
    }
    catalog.onChange((change) => {
      if ('tiles' in change) for (const id of change.tiles.touched) this.#look(id);
    });
  }

  mayMeet(generation: GenerationId, { key }: TileObject): boolean {
    const { memory } = this.#options;
    const times = this.#times.get(key);
    const usage = memory.usageOf(generation);
    if (times === undefined || usage === undefined || usage.series > OVERLAP_SERIES_MAX)
      return true;
    return memory.meets(generation, times);
  }

  /** Resolves with the times of the object's series; undefined if it has no summary that tells. */
  async timesOf(object: TileObject, tile: TileId): Promise<SeriesTimes | undefined> {
    const assertDefined = this.#times.get(object.key);
    if (assertDefined !== undefined || this.#untold.has(object.key)) return assertDefined;
    this.#reading = this.#reading.then(() => this.#read(object, tile));
    await this.#reading;
    return this.#times.get(object.key);
  }

  /** Resolves when what is known so far has been read. */
  settled(): Promise<void> {
    return this.#reading;
  }

  #look(id: TileId): void {
    const tile = this.#options.catalog.state.tiles.tile(id);
    if (tile === undefined || tile.objects.length === 0 || generationsOf(tile).length === 0) return;
    const missing = tile.objects.filter(({ key }) => !this.#times.has(key));
    if (missing.length === 0) return;
    this.#reading = this.#reading.then(async () => {
      for (const object of missing) await this.#read(object, id);
    });
  }

  async #read(object: TileObject, tile: TileId): Promise<void> {
    const { catalog, magnetic, disk } = this.#options;
    const table = catalog.state.tiles.tile(tile)?.table;
    const schema = table === undefined ? undefined : catalog.tableById(table)?.schema;
    if (schema === undefined || this.#times.has(object.key) || !magnetic.isAtHand(object)) return;
    try {
      const summary = await readSummary(
        disk,
        magnetic.path((object.base ?? object).key),
        KEYS_ONLY,
      );
      if (summary === undefined) this.#untold.set(object.key, true);
      else this.#times.set(object.key, seriesTimesOf(summary, schema));
    } catch {
      // The object may have been replaced in the meantime; a damaged one is reported by its readers.
    }
  }
}

/** Rows that are farther apart than so many times their average interval have a gap between them. */
const GAP_INTERVALS = 2;

/**
 * Makes of an object's summary the times at which each of its series has rows.
 *
 *     cells of a series    ├─ hour ─┤├─ hour ─┤├─ ho          ur ─┤├─ hour ─┤
 *     its stretches        ├───────── stretch ───┤          ├─── stretch ───┤
 *
 * Cells that follow each other at the usual interval of the rows make one stretch, so most series
 * have one or a few.
 */
function seriesTimesOf(summary: ObjectSummary, schema: TableSchema): SeriesTimes {
  const stretches = stretchesOf(summary);
  const byPlace = new Map<number, bigint[]>();
  for (const [series, times] of stretches) {
    const place = placeOf(summary, schema, series);
    const others = byPlace.get(place);
    // Two series of one place are so rare that one stretch for both is exact enough.
    const both = others && [...others, ...times];
    byPlace.set(place, both ? [both.reduce(smaller), both.reduce(larger)] : times);
  }
  const places = Uint32Array.from(byPlace.keys()).sort();
  const starts = new Int32Array(places.length + 1);
  const times: bigint[] = [];
  places.forEach((place, at) => {
    times.push(...assertDefined(byPlace.get(place), 'the stretches of a place'));
    starts[at + 1] = times.length / 2;
  });
  return { places, starts, times: BigInt64Array.from(times) };
}

/** For each series the first and the last time of each stretch. */
function stretchesOf(summary: ObjectSummary): ReadonlyMap<number, bigint[]> {
  const { series, rows, firstTimes, lastTimes } = summary;
  const stretches = new Map<number, bigint[]>();
  let usualNanos = 0n;
  for (let cell = 0; cell < series.length; cell++) {
    const first = firstTimes[cell]!;
    const last = lastTimes[cell]!;
    const times = stretches.get(series[cell]!);
    const before = times?.at(-1);
    if (times === undefined) stretches.set(series[cell]!, [first, last]);
    else if (before !== undefined && first - before <= usualNanos) times[times.length - 1] = last;
    else times.push(first, last);
    const intervals = Math.max(1, rows[cell]! - 1);
    usualNanos = BigInt(GAP_INTERVALS) * ((last - first) / BigInt(intervals));
  }
  return stretches;
}

function placeOf(summary: ObjectSummary, schema: TableSchema, series: number): number {
  const { dimensions, measureNames } = summary;
  const values = [...dimensions].flatMap(([id, { codes, texts }]) => {
    const value = texts[codes[series]!];
    return value === undefined
      ? []
      : [{ id, name: assertDefined(schema.seriesKey(id), 'a key'), value }];
  });
  const measureName = assertDefined(
    measureNames.texts[measureNames.codes[series]!],
    'a measure name',
  );
  // The partition key has no part in the lower half.
  return spaceOf({ dimensions: values, measureName, partitionKey: '' }).low;
}
