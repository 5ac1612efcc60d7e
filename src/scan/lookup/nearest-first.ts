/**
 * Lets the lookups of the newest or oldest rows stop early. It orders the objects from that end,
 * and tells which objects and series can no longer contribute.
 *
 * No row is in two objects, so the rows that were found in different objects add up.
 */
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

export class NearestFirst {
  hasSkipped = false;
  readonly #request: LookupRequest;
  /** For a top-N request there is one list for all series, under the empty key. */
  readonly #found = new Map<string, FoundRows[]>();

  constructor(request: LookupRequest) {
    this.#request = request;
  }

  /** Each wave has the objects that overlap the nearest of the remaining ones in time. */
  *waves(objects: readonly TileObject[]): Generator<readonly TileObject[]> {
    if (this.#request.perSeries === undefined) return yield objects;
    const sorted = objects.toSorted((a, b) => Number(this.#nearest(a) - this.#nearest(b)));
    for (let from = 0, until = 0; from < sorted.length; from = until) {
      const end = this.#furthest(sorted[from]!);
      while (until < sorted.length && this.#nearest(sorted[until]!) <= end) until++;
      yield sorted.slice(from, until);
    }
  }

  needsObject(object: TileObject): boolean {
    return !this.#request.isTopN || this.#needs('', object);
  }

  needsSeries(object: TileObject, { definition }: FoundSeries): boolean {
    if (this.#request.isTopN || this.#found.size === 0) return true;
    return this.#needs(seriesKeyOf(definition), object);
  }

  /** Records the rows that were read of an object. */
  add(object: TileObject, series: readonly FoundSeries[], tile: SharedTile): void {
    const { perSeries, isTopN, rows: request } = this.#request;
    if (perSeries === undefined) return;
    const { statistics, release } = tile.snapshot(request);
    release();
    const { minTime, maxTime, rows } = statistics;
    if (minTime === undefined || maxTime === undefined) return;
    const distance = this.#furthest({ minTime, maxTime });
    if (isTopN) this.#note('', { rows, distance });
    else if (request.fromTime <= object.minTime && object.maxTime < request.untilTime) {
      for (const { definition, from, until } of series)
        this.#note(seriesKeyOf(definition), { rows: until - from, distance });
    }
  }

  #note(key: string, rows: FoundRows): void {
    const found = this.#found.get(key);
    if (found === undefined) this.#found.set(key, [rows]);
    else found.push(rows);
  }

  #needs(key: string, object: TileObject): boolean {
    const nearest = this.#nearest(object);
    let nearer = 0;
    for (const { rows, distance } of this.#found.get(key) ?? []) {
      if (distance < nearest) nearer += rows;
    }
    const isNeeded = nearer < (this.#request.perSeries?.count ?? Infinity);
    this.hasSkipped ||= !isNeeded;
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
