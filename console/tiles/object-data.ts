/** Parses SHOW OBJECTS output, and lays the objects of a tile out by time and series key. */
import { secondsOf } from '../results/chart-data.ts';

export interface ObjectFacts {
  readonly tile: string;
  readonly key: string;
  /** Unix times in seconds. */
  readonly oldest: number;
  readonly newest: number;
  readonly rows: number;
  readonly bytes: number;
  readonly series: number | undefined;
  readonly seriesKeys: string | undefined;
  readonly isRetiled: boolean;
  /** Undefined if no value has been chosen. */
  readonly isPruned: boolean | undefined;
}

export function objectOf(row: readonly (string | null)[]): ObjectFacts {
  const [tile, key, oldest, newest, rows, bytes, series, seriesKeys, retiled, pruned] = row;
  return {
    tile: tile ?? '',
    key: key ?? '',
    oldest: secondsOf(oldest ?? null) ?? 0,
    newest: secondsOf(newest ?? null) ?? 0,
    rows: Number(rows),
    bytes: Number(bytes),
    series: series ? Number(series) : undefined,
    seriesKeys: seriesKeys ?? undefined,
    isRetiled: retiled === 'true',
    isPruned: pruned ? pruned === 'true' : undefined,
  };
}

/** Keeps the order of the objects within each tile. */
export function byTile(
  objects: readonly ObjectFacts[],
): ReadonlyMap<string, readonly ObjectFacts[]> {
  const tiles = new Map<string, ObjectFacts[]>();
  for (const object of objects) {
    const own = tiles.get(object.tile) ?? [];
    own.push(object);
    tiles.set(object.tile, own);
  }
  return tiles;
}

export interface Band {
  readonly object: ObjectFacts;
  /** Fractions of the tile's height, from 0 to 1. */
  readonly y: number;
  readonly height: number;
}

/**
 * Stacks objects with common times from top to bottom, so that none hides another. They must be in
 * the order of their series keys. Heights are in proportion to the number of series.
 */
export function bandsOf(objects: readonly ObjectFacts[]): readonly Band[] {
  return periodsOf(objects).flatMap((period) => {
    const fewest = Math.min(...period.map(({ series, rows }) => series ?? rows));
    const bands: Band[] = [];
    for (const object of period) {
      const height = object.series ?? fewest;
      let y = 0;
      const taken = bands.filter((band) => overlap(band.object, object));
      for (const band of taken.sort((a, b) => a.y - b.y)) {
        if (band.y < y + height) y = Math.max(y, band.y + band.height);
      }
      bands.push({ object, y, height });
    }
    const total = Math.max(...bands.map(({ y, height }) => y + height));
    return bands.map(({ object, y, height }) => ({ object, y: y / total, height: height / total }));
  });
}

/** Groups objects that are connected by common times, and keeps their order. */
function periodsOf(objects: readonly ObjectFacts[]): readonly (readonly ObjectFacts[])[] {
  const periods: { oldest: number; newest: number }[] = [];
  for (const { oldest, newest } of objects.toSorted((a, b) => a.oldest - b.oldest)) {
    const last = periods.at(-1);
    if (last !== undefined && oldest <= last.newest) last.newest = Math.max(last.newest, newest);
    else periods.push({ oldest, newest });
  }
  return periods.map((period) => objects.filter((object) => overlap(object, period)));
}

type Times = Pick<ObjectFacts, 'oldest' | 'newest'>;

function overlap(a: Times, b: Times): boolean {
  return a.oldest <= b.newest && b.oldest <= a.newest;
}
