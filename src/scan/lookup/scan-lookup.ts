/**
 * Runs the lookups of one scan.
 *
 *     objects ─► waves ─► in each: find the series, locate their pages ─► within budget? ─► read
 *
 * A wave costs two round trips to the object store: one for the indexes, and one for the pages.
 * Usually all objects form one. If the newest or oldest rows of all series suffice, the waves begin
 * at that end and grow, until the remaining objects are too far away.
 *
 * An object is left to other ways of reading if much of it is requested, or if a range of it cannot
 * be read. They report damage.
 */

import { allEnded } from '../../base/concurrency/all-ended.ts';
import {
  LOOKUP_CELLS_MAX,
  LOOKUP_COLUMN_BYTES_MAX,
  LOOKUP_PAGE_BYTES_MAX,
  LOOKUP_SERIES_MAX,
  LOOKUP_TERMS_MAX,
  LOOKUPS_AT_ONCE_MAX,
} from '../../base/limits/series-index.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import {
  type BlockCache,
  type ObjectBlocks,
  ReadCancelled,
  type Requester,
  SeriesIndex,
} from '../../magnetic/api.ts';
import type { SealedTiles, SharedTile } from '../../memory/api.ts';
import {
  type KernelColumn,
  keyColumnOf,
  RunFailure,
  requestedSeriesFilters,
  type ScanKernel,
  type Thresholds,
} from '../../operators/api.ts';
import { type TileObject, withDistinctSeries } from '../../tiles/api.ts';
import { encodeGroups } from '../kernel/groups/encoded-groups.ts';
import { groupsOfTerms } from './distinct-terms.ts';
import { type FoundSeries, SeriesFinder } from './find-series.ts';
import { dropLookups, type LookupRequest, type Lookups } from './lookup-request.ts';
import { NearestFirst } from './nearest-first.ts';
import { ObjectLookup } from './object-lookup.ts';
import { Pacer } from './pacer.ts';

export interface LookupDeps {
  readonly memory: SealedTiles;
  readonly blocks: BlockCache;
  readonly thresholds: Thresholds;
  /** Called if an object cannot be read through its index. */
  readonly onFailed: (error: unknown, key: string) => void;
}

/** Finding and storing a series takes about as long as decoding this many bytes. */
const SERIES_WORK = 2000;
const TERM_WORK = 20;
/** A small object is looked up for this many series, whatever their share. */
const FEW_SERIES = 256;

export class ScanLookup {
  readonly #deps: LookupDeps;
  readonly #request: LookupRequest;
  readonly #requester: Requester;
  readonly #pacer: Pacer;
  readonly #finder: SeriesFinder;
  readonly #nearest: NearestFirst;
  readonly #rows = new Map<TileObject, SharedTile | undefined>();
  /** The digests of objects that have no requested series. */
  readonly #lacking = new Set<string | undefined>();
  readonly #used = { candidates: 0, series: 0, cells: 0, pageBytes: 0, bytesRead: 0 };

  constructor(deps: LookupDeps, request: LookupRequest, requester: Requester) {
    const pacer = new Pacer(() => requester.isCancelled);
    this.#requester = requester;
    this.#deps = deps;
    this.#request = request;
    this.#pacer = pacer;
    const filters = [...requestedSeriesFilters(request.rows), ...request.seriesFilters];
    this.#finder = new SeriesFinder(request.table, filters, pacer);
    this.#nearest = new NearestFirst(request);
  }

  /** The caller must hold the objects. Throws RunFailure if cancelled. */
  async rows(objects: readonly TileObject[]): Promise<Lookups> {
    try {
      for (const wave of this.#nearest.waves(objects)) {
        if (!(await this.#readWave(wave))) break;
      }
    } catch (error) {
      dropLookups({ rows: this.#rows });
      throw error;
    }
    const { series, bytesRead } = this.#used;
    return {
      rows: this.#rows,
      nearer: this.#nearest.nearer,
      series,
      bytesRead,
      traffic: this.#requester.traffic,
    };
  }

  /** Like rows(), for objects whose terms in one column are all that the kernel needs. */
  async terms(
    objects: readonly TileObject[],
    { kernel, column }: { readonly kernel: ScanKernel; readonly column: KernelColumn },
  ): Promise<Lookups> {
    const key = keyColumnOf(column);
    const texts = new Set<string>();
    let hasNulls = false;
    const asked = withDistinctSeries(objects);
    const done = await this.#withIndexes(asked, async (index) => {
      hasNulls ||= index.hasNulls(key);
      for await (const terms of index.terms(key)) {
        if (texts.size > LOOKUP_TERMS_MAX) return undefined;
        for (const term of terms) texts.add(term);
        await this.#pacer.after(terms.length * TERM_WORK);
      }
      return true;
    });
    const found = { rows: this.#rows, series: 0, traffic: this.#requester.traffic };
    const { bytesRead } = this.#used;
    if (done.size < asked.length) return { ...found, bytesRead };
    const encoded = encodeGroups(groupsOfTerms(kernel, [...texts], hasNulls));
    return { ...found, bytesRead, groups: { encoded, objects } };
  }

  /** Resolves with false if the budget does not suffice. */
  async #readWave(wave: readonly TileObject[]): Promise<boolean> {
    const needed = wave.filter(
      (object) => !this.#lacking.has(object.seriesDigest) && this.#nearest.needsObject(object),
    );
    const candidates = await this.#withIndexes(needed, (index, object) =>
      this.#candidates(index, object),
    );
    if (this.#isOverBudget()) return false;
    const matching = needed.filter((object) => candidates.get(object)?.length);
    const found = await this.#withIndexes(matching, async (index, object) => {
      await this.#pacer.after(candidates.get(object)!.length * SERIES_WORK);
      return await this.#finder.find(index, object, candidates.get(object)!);
    });
    // The indexes tell which rows of further objects are not needed, before any page is read.
    const chosen = new Map<TileObject, readonly FoundSeries[]>();
    for (const object of matching.filter((each) => found.has(each)))
      chosen.set(object, this.#nearest.choose(object, found.get(object)!));
    const planned = await this.#withIndexes([...chosen.keys()], (index, object) =>
      this.#plan(index, object, chosen.get(object)!),
    );
    if (this.#isOverBudget()) return false;
    const isNeeded = new Set(needed);
    for (const object of wave) {
      const rows = planned.get(object)?.rows;
      if (!isNeeded.has(object) || candidates.get(object)?.length === 0 || rows === 0)
        this.#rows.set(object, undefined);
    }
    const withRows = [...planned].filter(([, { rows }]) => rows > 0);
    await this.#each(withRows, async ([object, lookup], blocks) => {
      const tile = await lookup.read({ ...this.#deps, blocks, pacer: this.#pacer }, this.#request);
      this.#rows.set(object, tile);
      this.#used.series += lookup.series.length;
      this.#nearest.add(object, tile);
    });
    return true;
  }

  /** This and #plan() resolve with undefined if the object is better read in another way. */
  async #candidates(index: SeriesIndex, object: TileObject): Promise<Int32Array | undefined> {
    if (this.#isOverBudget()) return undefined;
    const { lookupShareMax, extractedRowsMax } = this.#deps.thresholds;
    const share = this.#request.perSeries === undefined ? lookupShareMax : 1;
    const countMax = Math.max(index.size * share, object.rows <= extractedRowsMax ? FEW_SERIES : 1);
    const candidates = await this.#finder.candidates(index, countMax);
    this.#used.candidates += candidates?.length ?? 0;
    if (candidates?.length === 0 && object.seriesDigest) this.#lacking.add(object.seriesDigest);
    await this.#pacer.after(SERIES_WORK);
    return candidates;
  }

  async #plan(
    index: SeriesIndex,
    object: TileObject,
    found: readonly FoundSeries[],
  ): Promise<ObjectLookup | undefined> {
    if (this.#isOverBudget()) return undefined;
    const lookup = await ObjectLookup.plan(index, { object, found }, this.#request);
    const { cells, pageBytes } = lookup;
    if (pageBytes.some((bytes) => bytes > LOOKUP_COLUMN_BYTES_MAX)) return undefined;
    this.#used.cells += cells;
    this.#used.pageBytes += sumOf(pageBytes, (bytes) => bytes);
    return lookup;
  }

  #isOverBudget(): boolean {
    const { candidates, cells, pageBytes } = this.#used;
    return (
      candidates > LOOKUP_SERIES_MAX ||
      cells > LOOKUP_CELLS_MAX ||
      pageBytes > LOOKUP_PAGE_BYTES_MAX
    );
  }

  /** Resolves with the results that are defined. */
  async #withIndexes<T>(
    objects: readonly TileObject[],
    use: (index: SeriesIndex, object: TileObject) => Promise<T | undefined>,
  ): Promise<ReadonlyMap<TileObject, T>> {
    const results = new Map<TileObject, T>();
    await this.#each(
      objects.map((object) => [object] as const),
      async ([object], blocks) => {
        const index = object.index && (await SeriesIndex.open(blocks, object.index));
        const result = index && (await use(index, object));
        if (result !== undefined) results.set(object, result);
      },
    );
    return results;
  }

  /** Works on several objects at once, with the blocks of each. */
  async #each<Item extends readonly [TileObject, ...unknown[]]>(
    items: readonly Item[],
    work: (item: Item, blocks: ObjectBlocks) => Promise<void>,
  ): Promise<void> {
    const queue = items.values();
    const workOff = async (): Promise<void> => {
      for (const item of queue) {
        const blocks = this.#deps.blocks.open(item[0], this.#requester);
        try {
          await work(item, blocks);
        } catch (error) {
          if (error instanceof RunFailure) throw error;
          if (error instanceof ReadCancelled) throw new RunFailure('cancelled', 'cancelled');
          this.#deps.onFailed(error, item[0].key);
        } finally {
          this.#used.bytesRead += blocks.bytesRead;
          blocks.close();
        }
      }
    };
    await allEnded(Array.from({ length: Math.min(items.length, LOOKUPS_AT_ONCE_MAX) }, workOff));
  }
}
