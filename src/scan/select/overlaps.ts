/**
 * Determines whether a generation (the hot rows of a tile) and a Parquet object of the same tile
 * may hold versions of the same row. Queries ask before they choose to deduplicate the two
 * (tile-sources.ts), and writes use the same cache to find earlier versions
 * (cache/earlier-rows.ts).
 *
 * The answer comes from the object's *summary*, which has a *cell* for each series and span of
 * time, with its number of rows and its first and last time.
 *
 *     tile with hot rows and objects ──► summaries of the objects ──► time ranges of their series
 *     a generation and an object     ──► no series has rows in both at the same time: no overlap
 *
 * A backfill that arrives host by host, or fills a gap, shares a time range with stored data but no
 * row. Its rows then need no deduplication, and the objects can be read from their summaries.
 *
 * A query never waits for a summary: an overlap is assumed until it is loaded, and for an object
 * that has none. As soon as a tile has both hot rows and objects, the summaries that are on local
 * disk are loaded in the background. Only timesOf(), which writes call, downloads missing ones.
 */

import { LRUCache } from 'lru-cache';
import { assertDefined } from '../../base/assert.ts';
import type { GenerationId, TileId } from '../../base/brand.ts';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import {
  OBJECTS_COUNTED_MAX,
  OVERLAP_SERIES_MAX,
  SERIES_TIMES_BYTES_MAX,
} from '../../base/limits/query.ts';
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import { ALL_TIMES } from '../../base/types.ts';
import type { Catalog, TableSchema } from '../../catalog/api.ts';
import type { Disk } from '../../host/files/disk.ts';
import { CacheCounts } from '../../host/metrics/cache-counts.ts';
import {
  fetchBy,
  type MagneticStore,
  type ObjectSummary,
  type PinObject,
  type ReadClaim,
  readSummary,
} from '../../magnetic/api.ts';
import { type MemoryStore, type SeriesTimes, spaceOf } from '../../memory/api.ts';
import { generationsOf, type TileObject } from '../../tiles/api.ts';

export interface OverlapsOptions {
  readonly catalog: Catalog;
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  readonly disk: Disk;
}

const SUMMARY = { summary: [] };
const KEYS_ONLY = { ...ALL_TIMES, columns: [] };
/** Heap memory of an entry's key and its three typed arrays, without their elements. */
const ENTRY_BYTES = 750;

const COUNTS = new CacheCounts('overlap_cache');

export class Overlaps {
  readonly #options: OverlapsOptions;
  /** The time ranges of each object's series, by the key of the object. */
  readonly #times = new LRUCache<string, SeriesTimes>({
    maxSize: SERIES_TIMES_BYTES_MAX,
    disposeAfter: COUNTS.disposeAfter,
    sizeCalculation: ({ coordinates, starts, times }) =>
      ENTRY_BYTES + coordinates.byteLength + starts.byteLength + times.byteLength,
  });
  /** Keys of objects without a summary, which are small. */
  readonly #withoutSummary = new LRUCache<string, true>({ max: OBJECTS_COUNTED_MAX });
  readonly #summaryLoads = new SerialQueue();

  constructor(options: OverlapsOptions) {
    this.#options = options;
    const { catalog } = options;
    for (const table of catalog.state.tables.keys()) {
      for (const { id } of catalog.state.tiles.resident(table)) this.#prefetch(id);
    }
    catalog.onChange((change) => {
      if ('tiles' in change) for (const id of change.tiles.touched) this.#prefetch(id);
    });
  }

  get bytes(): number {
    return this.#times.calculatedSize;
  }

  /**
   * Empties the cache. An object is then assumed to overlap, until a write or a change of its tile
   * loads its summary again.
   */
  clear(): void {
    this.#times.clear();
  }

  /** Returns false only if the two certainly have no row in common. It reads no file. */
  mayOverlap(generation: GenerationId, { key }: TileObject): boolean {
    const { memory } = this.#options;
    const times = COUNTS.found(this.#times.get(key));
    const usage = memory.usageOf(generation);
    if (times === undefined || usage === undefined || usage.series > OVERLAP_SERIES_MAX)
      return true;
    return memory.meets(generation, times);
  }

  /** Resolves with the time ranges of the object's series; undefined if no summary is available. */
  async timesOf(
    object: TileObject,
    tile: TileId,
    claim: ReadClaim,
  ): Promise<SeriesTimes | undefined> {
    const cached = COUNTS.found(this.#times.get(object.key));
    if (cached !== undefined || this.#withoutSummary.has(object.key)) return cached;
    const stored = object.base ?? object;
    if (stored.summarySpanNanos === 0n) return undefined;
    // Summaries are downloaded side by side, and decoded one at a time.
    await this.#options.magnetic.withFiles([{ object: stored, parts: SUMMARY }], claim, () =>
      this.#summaryLoads.run(() => this.#read(object, tile, claim)),
    );
    return this.#times.get(object.key);
  }

  /** Resolves when all summary loads queued so far have finished. */
  settled(): Promise<void> {
    return this.#summaryLoads.drained();
  }

  #prefetch(id: TileId): void {
    const tile = this.#options.catalog.state.tiles.tile(id);
    if (tile === undefined || tile.objects.length === 0 || generationsOf(tile).length === 0) return;
    const missing = tile.objects.filter(({ key }) => !this.#times.has(key));
    if (missing.length === 0) return;
    void this.#summaryLoads.run(async () => {
      for (const object of missing)
        if (this.#options.magnetic.hasBeenRead(object)) await this.#read(object, id);
    });
  }

  async #read(object: TileObject, tile: TileId, claim: ReadClaim = {}): Promise<void> {
    const { catalog, magnetic, disk } = this.#options;
    const table = catalog.state.tiles.tile(tile)?.table;
    const schema = table === undefined ? undefined : catalog.tableById(table)?.schema;
    if (schema === undefined || this.#times.has(object.key)) return;
    const stored = object.base ?? object;
    const read = (pinObject: PinObject | undefined) =>
      readSummary(magnetic.readable(stored), KEYS_ONLY, {
        disk,
        fetch: pinObject && fetchBy(pinObject),
      });
    try {
      const summary = await magnetic.withFiles([{ object: stored, parts: SUMMARY }], claim, read);
      if (summary === undefined) this.#withoutSummary.set(object.key, true);
      else this.#times.set(object.key, seriesTimesOf(summary, schema));
    } catch {
      // The object may have been replaced in the meantime. Corruption is reported by its readers.
    }
  }
}

/** Rows further apart than this multiple of their average interval have a gap between them. */
const GAP_INTERVALS = 2;

/**
 * Derives from an object's summary the time ranges in which each series has rows.
 *
 *     cells of a series    ├─ hour ─┤├─ hour ─┤├─ ho          ur ─┤├─ hour ─┤
 *     its ranges           ├────────── range ────┤          ├──── range ────┤
 *
 * Consecutive cells that are no further apart than the usual row interval form one range, so most
 * series have only one or a few.
 */
function seriesTimesOf(summary: ObjectSummary, schema: TableSchema): SeriesTimes {
  const ranges = timeRangesOf(summary);
  const byHash = new Map<number, bigint[]>();
  for (const [series, times] of ranges) {
    const hash = seriesHashOf(summary, schema, series);
    const others = byHash.get(hash);
    // Hash collisions between series are so rare that one range for both is precise enough.
    const both = others && [...others, ...times];
    byHash.set(hash, both ? [both.reduce(smaller), both.reduce(larger)] : times);
  }
  // A series is identified by its hash. The ranges of the series with `coordinates[i]` are the
  // pairs of `times` from number `starts[i]` up to `starts[i + 1]`.
  const coordinates = Uint32Array.from(byHash.keys()).sort();
  const starts = new Int32Array(coordinates.length + 1);
  const times: bigint[] = [];
  coordinates.forEach((hash, at) => {
    times.push(...assertDefined(byHash.get(hash), 'the time ranges of a series'));
    starts[at + 1] = times.length / 2;
  });
  return { coordinates, starts, times: BigInt64Array.from(times) };
}

/** Returns, for each series, the first and last time of each range. */
function timeRangesOf(summary: ObjectSummary): ReadonlyMap<number, bigint[]> {
  const { series, rows, firstTimes, lastTimes } = summary;
  const ranges = new Map<number, bigint[]>();
  let usualNanos = 0n;
  for (let cell = 0; cell < series.length; cell++) {
    const first = firstTimes[cell]!;
    const last = lastTimes[cell]!;
    const times = ranges.get(series[cell]!);
    const before = times?.at(-1);
    if (times === undefined) ranges.set(series[cell]!, [first, last]);
    else if (before !== undefined && first - before <= usualNanos) times[times.length - 1] = last;
    else times.push(first, last);
    const intervals = Math.max(1, rows[cell]! - 1);
    usualNanos = BigInt(GAP_INTERVALS) * ((last - first) / BigInt(intervals));
  }
  return ranges;
}

function seriesHashOf(summary: ObjectSummary, schema: TableSchema, series: number): number {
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
  // The partition key does not affect the low half of the hash.
  return spaceOf({ dimensions: values, measureName, partitionKey: '' }).low;
}
