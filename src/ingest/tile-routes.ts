/**
 * Finds the tile for a row's series and time, for one table at one state of the tile index.
 *
 * The rows of a request nearly always belong to the tile of the row before them, so the last tiles
 * are remembered with their rectangles as 32-bit halves, and finding one of them creates no bigint.
 * The object is valid until any tile changes, and is then replaced.
 */
import { assertDefined } from '../base/assert.ts';
import type { TableId } from '../base/brand.ts';
import { SHARDS_MAX } from '../base/limits/cluster.ts';
import { compareInt64, fromBigInt } from '../base/numbers/int64.ts';
import type { SpaceCoordinate } from '../memory/api.ts';
import { ManifestsNeeded, type Tile, type TileIndex } from '../tiles/api.ts';

/** Number of remembered tiles: a busy table is written to in one tile for each shard, or a few more. */
const RECENT_TILES_MAX = SHARDS_MAX + 16;

const SPACE_END = 1n << 64n;
const TIME_END = 1n << 63n;

/** The halves of a series' coordinate, which may be signed. */
interface Placed {
  readonly spaceHigh: number;
  readonly spaceLow: number;
}

export class TileRoutes {
  readonly #table: TableId;
  readonly #tiles: TileIndex;
  /** The last tiles, the newest first. */
  readonly #recent: TileBounds[] = [];

  constructor(table: TableId, tiles: TileIndex) {
    this.#table = table;
    this.#tiles = tiles;
  }

  /** The tile of a row whose time is given as halves. Throws ManifestsNeeded if it is offloaded. */
  find(space: Placed, lo: number, hi: number): Tile {
    const recent = this.#recent;
    for (let i = 0; i < recent.length; i++) {
      if (recent[i]!.contains(space, lo, hi)) return recent[i]!.tile;
    }
    const time = (BigInt(hi) << 32n) | BigInt(lo >>> 0);
    const tile = this.#tiles.at(this.#table, coordinateOf(space), time);
    const manifest = tile
      ? undefined
      : this.#tiles.manifestAt(this.#table, coordinateOf(space), time);
    if (manifest !== undefined) throw new ManifestsNeeded([manifest]);
    const bounds = new TileBounds(assertDefined(tile, `a tile of table ${this.#table}`));
    recent.unshift(bounds);
    if (recent.length > RECENT_TILES_MAX) recent.pop();
    return bounds.tile;
  }
}

function coordinateOf({ spaceHigh, spaceLow }: Placed): bigint {
  return (BigInt(spaceHigh >>> 0) << 32n) | BigInt(spaceLow >>> 0);
}

/** A tile and its rectangle. An upper bound at the end of the plane is left out. */
class TileBounds {
  readonly tile: Tile;
  readonly #timeFrom: { readonly lo: number; readonly hi: number };
  readonly #timeUntil: { readonly lo: number; readonly hi: number } | undefined;
  readonly #spaceFrom: SpaceCoordinate;
  readonly #spaceUntil: SpaceCoordinate | undefined;

  constructor(tile: Tile) {
    const { spaceLo, spaceHi, timeLo, timeHi } = tile.rectangle;
    this.tile = tile;
    this.#timeFrom = fromBigInt(timeLo);
    this.#timeUntil = timeHi >= TIME_END ? undefined : fromBigInt(timeHi);
    this.#spaceFrom = spaceOf(spaceLo);
    this.#spaceUntil = spaceHi >= SPACE_END ? undefined : spaceOf(spaceHi);
  }

  contains(space: Placed, lo: number, hi: number): boolean {
    const from = this.#timeFrom;
    if (compareInt64(lo, hi, from.lo, from.hi) < 0) return false;
    const until = this.#timeUntil;
    if (until !== undefined && compareInt64(lo, hi, until.lo, until.hi) >= 0) return false;
    if (isBelow(space, this.#spaceFrom)) return false;
    return this.#spaceUntil === undefined || isBelow(space, this.#spaceUntil);
  }
}

function spaceOf(coordinate: bigint): SpaceCoordinate {
  return { high: Number(coordinate >> 32n), low: Number(coordinate & 0xffff_ffffn) };
}

function isBelow({ spaceHigh, spaceLow }: Placed, { high, low }: SpaceCoordinate): boolean {
  return spaceHigh >>> 0 < high || (spaceHigh >>> 0 === high && spaceLow >>> 0 < low);
}
