/**
 * Lets the lookups of the newest or oldest rows stop early. It orders the objects from that end,
 * and tells which objects and series can no longer contribute.
 *
 * No row is in two objects, so the rows that were found in different objects add up.
 */
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { SharedTile } from '../../memory/api.ts';
import { seriesKeyOf } from '../../operators/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import type { FoundSeries } from './find-series.ts';
import type { LookupRequest } from './lookup-request.ts';

/** Requested rows that have been found, none of which is further away than `distance`. */
interface FoundRows {
  readonly rows: number;
  readonly distance: bigint;
}

type Times = Pick<TileObject, 'minTime' | 'maxTime'>;

/** A series that has been silent for 300 objects is then found in five waves. */
const WAVE_GROWTH = 4;

export class NearestFirst {
  #hasSkipped = false;
  readonly #counted = new Set<TileObject>();
  readonly #request: LookupRequest;
  /** For a top-N request there is one entry for all series, under the empty key. */
  readonly #found = new Map<string, Map<TileObject, FoundRows>>();

  constructor(request: LookupRequest) {
    this.#request = request;
  }

  /** The objects whose rows it has counted on, if it has left out others. */
  get nearer(): Iterable<TileObject> | undefined {
    return this.#hasSkipped ? this.#counted : undefined;
  }

  /**
   * A wave has at least the objects that overlap its first one in time. They come nearest first.
   */
  *waves(objects: readonly TileObject[]): Generator<readonly TileObject[]> {
    const { perSeries, isTopN } = this.#request;
    if (perSeries === undefined) return yield objects;
    const sorted = objects.toSorted((a, b) => Number(this.#nearest(a) - this.#nearest(b)));
    // Any object may have a series that the nearer ones lack.
    for (let from = 0, size = isTopN ? 1 : Infinity; from < sorted.length; size *= WAVE_GROWTH) {
      const end = this.#furthest(sorted[from]!);
      let until = Math.min(sorted.length, from + size);
      while (until < sorted.length && this.#nearest(sorted[until]!) <= end) until++;
      yield sorted.slice(from, until);
      from = until;
    }
  }

  needsObject(object: TileObject): boolean {
    return !this.#request.isTopN || this.#needs('', object);
  }

  /**
   * Returns the series of an object whose rows are needed, and counts on them. Nearer objects must
   * have been passed before. Rows that a lookup then leaves out are scanned, so they still count.
   */
  choose(object: TileObject, all: readonly FoundSeries[]): readonly FoundSeries[] {
    const { perSeries, isTopN, rows: request } = this.#request;
    if (perSeries === undefined) return all;
    const isRequested = request.fromTime <= object.minTime && object.maxTime < request.untilTime;
    const distance = this.#furthest(object);
    if (isTopN) {
      if (!this.#needs('', object)) return [];
      if (isRequested) this.#note('', object, { rows: sumOf(all, rowsOf), distance });
      return all;
    }
    return all.filter((series) => {
      const key = seriesKeyOf(series.definition);
      if (!this.#needs(key, object)) return false;
      if (isRequested) this.#note(key, object, { rows: rowsOf(series), distance });
      return true;
    });
  }

  /** Records the rows that were read of an object, whose times are now known. */
  add(object: TileObject, tile: SharedTile): void {
    if (!this.#request.isTopN) return;
    const { statistics, release } = tile.snapshot(this.#request.rows);
    release();
    const { minTime, maxTime, rows } = statistics;
    if (minTime === undefined || maxTime === undefined) return;
    this.#note('', object, { rows, distance: this.#furthest({ minTime, maxTime }) });
  }

  #note(key: string, object: TileObject, rows: FoundRows): void {
    this.#counted.add(object);
    this.#found.set(key, (this.#found.get(key) ?? new Map()).set(object, rows));
  }

  #needs(key: string, object: TileObject): boolean {
    const nearest = this.#nearest(object);
    let nearer = 0;
    for (const { rows, distance } of this.#found.get(key)?.values() ?? []) {
      if (distance < nearest) nearer += rows;
    }
    const isNeeded = nearer < (this.#request.perSeries?.count ?? Infinity);
    this.#hasSkipped ||= !isNeeded;
    return isNeeded;
  }

  /** Distances are times, negated if the newest rows are nearest. */
  #nearest({ minTime, maxTime }: Times): bigint {
    return this.#request.perSeries?.isNewestFirst ? -maxTime : minTime;
  }

  #furthest({ minTime, maxTime }: Times): bigint {
    return this.#request.perSeries?.isNewestFirst ? -minTime : maxTime;
  }
}

function rowsOf({ from, until }: FoundSeries): number {
  return until - from;
}
