/**
 * Finds the tiles that have passed their table's retention. Each table waits in a queue until the
 * earliest time at which one of its tiles can expire; only then are its oldest tiles listed.
 *
 * Tiles expire by the trusted time (expiry-clock.ts). A second queue follows the system clock, in
 * order to count the tiles that the clock-skew guard keeps from expiring.
 */

import type { Nanos, TableId, TileId } from '../../base/brand.ts';
import { PriorityQueue } from '../../base/collections/priority-queue.ts';
import { smaller } from '../../base/numbers/arithmetic.ts';
import { floorMs } from '../../base/time/ms-ranges.ts';
import {
  type Catalog,
  type Retention,
  retentionHorizon,
  storedRetention,
} from '../../catalog/api.ts';
import { generationsOf, type Manifest, type Tile, WHOLE_PLANE } from '../../tiles/api.ts';
import type { Times } from '../policy/tile-policy.ts';
import { dueMsOf } from '../policy/tile-times.ts';

const CLOCKS = ['now', 'expiryNow'] as const;
/** Tables that are listed at once. All are due after a start, which must not stall the process. */
const LISTED_AT_ONCE_MAX = 500;

export class ExpiringTiles {
  readonly #catalog: Pick<Catalog, 'state'>;
  readonly #tables = { now: new PriorityQueue<TableId>(), expiryNow: new PriorityQueue<TableId>() };
  /** The number of tiles that the guard keeps, for each table that has any. */
  readonly #kept = new Map<TableId, number>();
  readonly #due = new Set<TableId>();
  #keptTiles = 0;
  #lastNow = 0n;

  constructor(catalog: Pick<Catalog, 'state'>) {
    this.#catalog = catalog;
  }

  /** The number of tiles that would have expired if the system clock were trusted. */
  get keptTiles(): number {
    return this.#keptTiles;
  }

  /** Whether take() has left tables for its next call. */
  get isBehind(): boolean {
    return this.#due.size > 0;
  }

  /** Makes the table due, because it is new, changed or gone. */
  reset(table: TableId): void {
    this.#due.add(table);
  }

  /**
   * Call it for a tile that has changed, so that it is counted if it is kept, and expires in time.
   */
  expect(tile: Tile, retention: Retention, times: Times): void {
    const isPast = (now: bigint) => tile.rectangle.timeHi <= retentionHorizon(retention, now);
    if (isPast(times.now) && !isPast(times.expiryNow)) this.reset(tile.table);
    else this.#listAtEnd(tile, retention, times);
  }

  /** Returns the expired tiles of the tables that are due. */
  take(times: Times): readonly TileId[] {
    const due = CLOCKS.flatMap((clock) => this.#tables[clock].takeUpTo(floorMs(times[clock])));
    // A clock that was ahead may have been corrected.
    const corrected = times.now < this.#lastNow ? this.#kept.keys() : [];
    this.#lastNow = times.now;
    for (const table of [...due, ...corrected]) this.#due.add(table);
    const expired: (readonly TileId[])[] = [];
    for (const table of this.#due) {
      if (expired.length === LISTED_AT_ONCE_MAX) break;
      this.#due.delete(table);
      expired.push(this.#list(table, times));
    }
    return expired.flat();
  }

  #listAtEnd({ table, rectangle }: Tile | Manifest, retention: Retention, times: Times): void {
    for (const clock of CLOCKS) {
      const left = rectangle.timeHi - retentionHorizon(retention, times[clock]);
      if (left > 0n) this.#tables[clock].lower(table, dueMsOf(times[clock] + left));
    }
  }

  #list(table: TableId, times: Times): readonly TileId[] {
    const { tables, tiles } = this.#catalog.state;
    const entry = tables.get(table);
    const retention = entry && storedRetention({ tables }, entry);
    for (const clock of CLOCKS) this.#tables[clock].delete(table);
    this.#keptTiles -= this.#kept.get(table) ?? 0;
    this.#kept.delete(table);
    if (retention === undefined) return [];
    const byClock = retentionHorizon(retention, times.now);
    const byTrusted = retentionHorizon(retention, smaller(times.expiryNow, times.now));
    // The range includes whatever reaches across the horizon. All later tiles end after that.
    const timeHi = (byClock < WHOLE_PLANE.timeLo ? WHOLE_PLANE.timeLo : byClock) + 1n;
    const expired: TileId[] = [];
    let kept = 0;
    const oldest = tiles.entries(table, { timeHi: timeHi as Nanos });
    // The tiles of a manifest expire once maintenance/offload/tile-offloader.ts has inlined it.
    for (const manifest of oldest.manifests) this.#listAtEnd(manifest, retention, times);
    for (const tile of oldest.tiles) {
      this.#listAtEnd(tile, retention, times);
      if (tile.rectangle.timeHi > byClock || !hasRows(tile)) continue;
      if (tile.rectangle.timeHi <= byTrusted) expired.push(tile.id);
      else kept += 1;
    }
    if (kept > 0) this.#kept.set(table, kept);
    this.#keptTiles += kept;
    return expired;
  }
}

function hasRows(tile: Tile): boolean {
  return tile.objects.length > 0 || tile.deleted !== undefined || generationsOf(tile).length > 0;
}
