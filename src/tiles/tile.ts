/**
 * A tile: the rows of one table that lie in a rectangle of its plane.
 *
 *              space (64 bit, unsigned) ──►
 *     time  ┌─────────────┬───────────────┐      [spaceLo, spaceHi) × [timeLo, timeHi)
 *       │   │   tile 1    │    tile 2     │
 *       ▼   └─────────────┴───────────────┘      both axes half-open, so that neighbours meet
 *
 * A table starts as one tile that covers the whole plane. Tiles share nothing.
 *
 *     tile ──► frozen generations ──► active generation     hot rows, in the memory store
 *         └──► objects                                      sealed rows, in the magnetic store
 *
 * A generation is the hot rows that a tile took between two seals. Rows never move between tiles: a
 * tile is cut above its newest row, or between its objects. tile-index.ts knows which tiles a table
 * has, and the memory store computes the coordinate of a series.
 */

import type { GenerationId, Nanos, TableId, TileId } from '../base/brand.ts';
import { hash32 } from '../base/bytes/hash.ts';
import { type TileObject, withBase } from './tile-object.ts';

export interface Rectangle {
  readonly spaceLo: bigint;
  readonly spaceHi: bigint;
  readonly timeLo: Nanos;
  readonly timeHi: Nanos;
}

export type Axis = 'space' | 'time';

/** A line through a rectangle. Coordinates before `at` are below it, all others above. */
export interface Cut {
  readonly axis: Axis;
  readonly at: bigint;
}

export interface Tile {
  readonly id: TileId;
  readonly table: TableId;
  readonly rectangle: Rectangle;
  /** Generations of hot rows that take no more writes, oldest first. */
  readonly frozen: readonly GenerationId[];
  /** The generation that takes writes; opened by the first write that needs it. */
  readonly active: GenerationId | undefined;
  /** Objects of the magnetic store. Hot rows may have the same series and times as rows in them. */
  readonly objects: readonly TileObject[];
  /** Deleted rows, in the order of their deletion. No query reads them. Absent if there are none. */
  readonly deleted?: readonly DeletedRows[];
}

/** Deleted rows, which can be restored for a limited time. They lie in their tile's rectangle. */
export interface DeletedRows {
  readonly object: TileObject;
  /** When they were deleted. */
  readonly atMs: number;
  /** The mutation that deleted them. Absent for rows that a load replaced, and in older metadata. */
  readonly mutationId?: string;
}

/** Returns all objects that the tile needs: those with its rows, and those with deleted ones. */
export function storedIn({ objects, deleted = [] }: Tile): readonly TileObject[] {
  if (deleted.length === 0 && objects.every(({ base }) => base === undefined)) return objects;
  return [...objects.flatMap(withBase), ...deleted.map(({ object }) => object)];
}

const VERSIONS = new WeakMap<Tile, string>();

/**
 * Returns a fingerprint of the tile's objects and deleted rows. Generations do not count, because
 * their rows are newer than those of all objects, whatever is done to these.
 */
export function tileVersion(tile: Tile): string {
  let version = VERSIONS.get(tile);
  if (version === undefined) {
    const { objects, deleted = [] } = tile;
    const keys = [objects, deleted.map(({ object }) => object)].map((all) =>
      all.map(({ key }) => key).sort(),
    );
    const text = keys.join(' | ');
    version = [0, 1].map((seed) => hash32(text, seed).toString(36)).join('.');
    VERSIONS.set(tile, version);
  }
  return version;
}

/** Returns the generations of a tile, the oldest first. */
export function generationsOf(tile: Tile): readonly GenerationId[] {
  return tile.active === undefined ? tile.frozen : [...tile.frozen, tile.active];
}

/** All points of a table. Times are signed 64-bit nanoseconds, and the last one is inside too. */
export const WHOLE_PLANE: Rectangle = {
  spaceLo: 0n,
  spaceHi: 1n << 64n,
  timeLo: -(1n << 63n) as Nanos,
  timeHi: (1n << 63n) as Nanos,
};

export function contains(rectangle: Rectangle, space: bigint, time: bigint): boolean {
  return (
    rectangle.spaceLo <= space &&
    space < rectangle.spaceHi &&
    rectangle.timeLo <= time &&
    time < rectangle.timeHi
  );
}

export function overlap(a: Rectangle, b: Rectangle): boolean {
  return (
    a.spaceLo < b.spaceHi && b.spaceLo < a.spaceHi && a.timeLo < b.timeHi && b.timeLo < a.timeHi
  );
}

/** Whether the cut lies strictly inside the rectangle. */
export function divides(rectangle: Rectangle, cut: Cut): boolean {
  return cut.axis === 'space'
    ? rectangle.spaceLo < cut.at && cut.at < rectangle.spaceHi
    : rectangle.timeLo < cut.at && cut.at < rectangle.timeHi;
}

export function below({ spaceLo, spaceHi, timeLo, timeHi }: Rectangle, cut: Cut): Rectangle {
  return cut.axis === 'space'
    ? { spaceLo, spaceHi: cut.at, timeLo, timeHi }
    : { spaceLo, spaceHi, timeLo, timeHi: cut.at as Nanos };
}

export function above({ spaceLo, spaceHi, timeLo, timeHi }: Rectangle, cut: Cut): Rectangle {
  return cut.axis === 'space'
    ? { spaceLo: cut.at, spaceHi, timeLo, timeHi }
    : { spaceLo, spaceHi, timeLo: cut.at as Nanos, timeHi };
}
