/**
 * A manifest is an immutable object that describes the cold tiles in one rectangle of a table. The
 * tile index keeps only its bounds and totals, so memory and checkpoints do not grow with history.
 *
 *     resident tiles ──offload──► manifest ──inline──► resident tiles
 *                                    └──load──► a reader's view of the index
 *
 * Offloading and inlining are metadata records, whereas loading changes nothing. Only resident
 * tiles can change, so a late row, a mutation or expiry first inlines the manifest. The tiles of a
 * manifest have no hot rows, deleted rows or deletion lists.
 */

import type { Nanos, TableId } from '../base/brand.ts';
import { larger, smaller } from '../base/numbers/arithmetic.ts';
import { generationsOf, type Rectangle, type Tile } from './tile.ts';

export interface Manifest {
  readonly table: TableId;
  readonly rectangle: Rectangle;
  /** The name, size and CRC-32 of the manifest in the object store. */
  readonly key: string;
  readonly bytes: number;
  readonly crc32: number;
  readonly totals: ManifestTotals;
}

export interface ManifestTotals {
  readonly tiles: number;
  readonly objects: number;
  readonly rows: number;
  /** The size of the objects. */
  readonly bytes: number;
  /** Undefined if there are no objects. */
  readonly times: ManifestTimes | undefined;
}

interface ManifestTimes {
  /** The times of the first and the last row. */
  readonly oldest: Nanos;
  readonly newest: Nanos;
  /** The earliest end of a tile with rows. No tile expires before retention has passed it. */
  readonly firstEnd: Nanos;
}

/** Thrown when tiles are requested whose manifests have not been loaded. */
export class ManifestsNeeded extends Error {
  override readonly name = 'ManifestsNeeded';
  /** All manifests that the request needs, including those that are loaded. */
  readonly manifests: readonly Manifest[];

  constructor(manifests: readonly Manifest[]) {
    super(`tiles of ${manifests.length} manifests were requested without loading them`);
    this.manifests = manifests;
  }
}

export function isOffloadable(tile: Tile): boolean {
  const hasDeletions = tile.deleted !== undefined || tile.objects.some(({ base }) => base);
  return generationsOf(tile).length === 0 && !hasDeletions;
}

export function manifestTotalsOf(tiles: readonly Tile[]): ManifestTotals {
  let [objects, rows, bytes] = [0, 0, 0];
  let times: ManifestTimes | undefined;
  for (const tile of tiles) {
    const { timeHi } = tile.rectangle;
    for (const object of tile.objects) {
      const { minTime, maxTime } = object;
      objects += 1;
      rows += object.rows;
      bytes += object.bytes;
      times = {
        oldest: smaller(minTime, times?.oldest ?? minTime) as Nanos,
        newest: larger(maxTime, times?.newest ?? maxTime) as Nanos,
        firstEnd: smaller(timeHi, times?.firstEnd ?? timeHi) as Nanos,
      };
    }
  }
  return { tiles: tiles.length, objects, rows, bytes, times };
}

export type OffloadedRange = Pick<Manifest, 'rectangle' | 'totals'>;

/** Combines manifests that follow each other in time. They must be in tree order. */
export function coalesced(manifests: readonly Manifest[]): readonly OffloadedRange[] {
  const ranges: OffloadedRange[] = [];
  for (const next of manifests) {
    const last = ranges.at(-1);
    const { spaceLo, spaceHi, timeLo, timeHi } = next.rectangle;
    const isAdjacent =
      last?.rectangle.timeHi === timeLo &&
      last.rectangle.spaceLo === spaceLo &&
      last.rectangle.spaceHi === spaceHi;
    if (!isAdjacent) ranges.push(next);
    else {
      const rectangle = { spaceLo, spaceHi, timeLo: last.rectangle.timeLo, timeHi };
      ranges[ranges.length - 1] = { rectangle, totals: totalsOfBoth(last.totals, next.totals) };
    }
  }
  return ranges;
}

function totalsOfBoth(earlier: ManifestTotals, later: ManifestTotals): ManifestTotals {
  const [first, last] = [earlier.times ?? later.times, later.times ?? earlier.times];
  return {
    tiles: earlier.tiles + later.tiles,
    objects: earlier.objects + later.objects,
    rows: earlier.rows + later.rows,
    bytes: earlier.bytes + later.bytes,
    times: first && last && { oldest: first.oldest, newest: last.newest, firstEnd: first.firstEnd },
  };
}
