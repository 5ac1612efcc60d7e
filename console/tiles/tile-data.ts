/** Parses SHOW TILES output, and lays the tiles out on a map of series space and time. */
import { secondsOf } from '../results/chart-data.ts';

export interface TileFacts {
  readonly id: string;
  /** A row without an id stands for many offloaded tiles. */
  readonly isOffloaded: boolean;
  /** Fractions of the series space, from 0 to 1. */
  readonly spaceFrom: number;
  readonly spaceUntil: number;
  /** Unix times in seconds of the tile's oldest and newest row, and of its time bounds. */
  readonly oldest: number | undefined;
  readonly newest: number | undefined;
  readonly timeFrom: number | undefined;
  readonly timeUntil: number | undefined;
  readonly hotRows: number;
  readonly hotBytes: number;
  readonly objects: number;
  readonly objectRows: number;
  readonly objectBytes: number;
}

export type Store = 'memory' | 'magnetic' | 'both' | 'empty';

export function tileOf(row: readonly (string | null)[]): TileFacts {
  const [id, spaceFrom, spaceUntil, timeFrom, timeUntil, oldest, newest, ...counts] = row;
  const [hotRows = 0, hotBytes = 0, objects = 0, objectRows = 0, objectBytes = 0] =
    counts.map(Number);
  return {
    id: id ?? `${spaceFrom} ${timeFrom}`,
    isOffloaded: !id,
    spaceFrom: Number(spaceFrom),
    spaceUntil: Number(spaceUntil),
    timeFrom: secondsOf(timeFrom ?? null),
    timeUntil: secondsOf(timeUntil ?? null),
    oldest: secondsOf(oldest ?? null),
    newest: secondsOf(newest ?? null),
    hotRows,
    hotBytes,
    objects,
    objectRows,
    objectBytes,
  };
}

export function storeOf({ hotRows, objects }: TileFacts): Store {
  if (hotRows > 0) return objects > 0 ? 'both' : 'memory';
  return objects > 0 ? 'magnetic' : 'empty';
}

export interface Box {
  readonly tile: TileFacts;
  /** The time that the box covers. */
  readonly span: TimeSpan;
  /** Fractions of the map's width and height, from 0 to 1. */
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
  /** The row density relative to the densest tile, from 0 to 1. */
  readonly heat: number;
}

export interface TimeSpan {
  readonly from: number;
  readonly until: number;
}

/** Returns the time span that contains all rows. */
export function spanOf(tiles: readonly TileFacts[]): TimeSpan | undefined {
  const times = tiles.flatMap(({ oldest, newest }) =>
    oldest === undefined || newest === undefined ? [] : [oldest, newest],
  );
  if (times.length === 0) return undefined;
  const from = times.reduce((a, b) => Math.min(a, b));
  return {
    from,
    until: Math.max(
      times.reduce((a, b) => Math.max(a, b)),
      from + 1,
    ),
  };
}

/** Omits empty tiles and tiles outside the span. */
export function boxesOf(tiles: readonly TileFacts[], { from, until }: TimeSpan): readonly Box[] {
  const boxes = tiles.flatMap((tile) => {
    const { oldest, newest } = tile;
    if (oldest === undefined || newest === undefined) return [];
    const begin = Math.max(from, tile.timeFrom ?? oldest);
    const end = Math.min(until, tile.timeUntil ?? newest);
    if (end <= begin && newest !== oldest) return [];
    const seconds = Math.max(newest - oldest, 1);
    const density = (tile.hotRows + tile.objectRows) / seconds / (tile.spaceUntil - tile.spaceFrom);
    return [{ tile, begin, end, density }];
  });
  const densest = Math.max(...boxes.map(({ density }) => density), 0);
  return boxes.map(({ tile, begin, end, density }) => ({
    tile,
    span: { from: begin, until: end },
    x: (begin - from) / (until - from),
    y: tile.spaceFrom,
    width: Math.max(0.002, (end - begin) / (until - from)),
    height: tile.spaceUntil - tile.spaceFrom,
    heat: densest === 0 ? 0 : density / densest,
  }));
}
