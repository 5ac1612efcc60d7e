/**
 * Finds the hot rows and objects that a scan has to read, and those of them that may have versions
 * of the same row.
 *
 *     tiles of the index ──► generations that have rows ──┐ alone in their time ──► plain
 *        (pruned)       └──► objects that can have rows ──┤
 *                                                         └ two or more of one tile at the same
 *                                                           times ──► contested: merged by version
 *
 * The rows of a tile are in no other tile, and no row is in two objects. So versions of a row can
 * only be in a generation and an object, or in two generations, of the same tile. A generation and
 * an object that share times but no row are read apart, if that is known (overlaps.ts).
 *
 * Decoded objects are read as tiles in memory, like generations.
 */

import { larger, smaller } from '../base/arithmetic.ts';
import { assertDefined } from '../base/assert.ts';
import type { GenerationId, Nanos } from '../base/brand.ts';
import { PARTITION_KEYS_PRUNED_MAX } from '../base/limits/write.ts';
import type { TableEntry } from '../catalog/api.ts';
import type { RemoteTile, SnapshotRequest, TileSnapshot } from '../memory/api.ts';
import {
  canHold,
  generationsOf,
  type SpaceRange,
  spaceRangesOf,
  type Tile,
  type TileIndex,
  type TileObject,
} from '../tiles/api.ts';
import type { TimeSpan } from './fragment/fragment.ts';

/** Rows in memory, which belong to a generation or to a decoded object. */
export interface MemorySource extends TileSnapshot {
  readonly object?: TileObject;
}

/**
 * Sources of one tile that may have versions of the same row, in the order in which their rows
 * came.
 */
export interface Overlap {
  readonly objects: readonly TileObject[];
  /** Decoded objects, then generations, the oldest first. */
  readonly hot: readonly MemorySource[];
}

export interface TileSources {
  /** How many tiles were not pruned, whether or not they have rows for the scan. */
  readonly tiles: number;
  /** The space that the wanted values of the partition key leave; undefined if that is all. */
  readonly space: readonly SpaceRange[] | undefined;
  readonly hot: readonly MemorySource[];
  /** Objects that are not decoded. */
  readonly objects: readonly TileObject[];
  readonly contests: readonly Overlap[];
}

export interface SourcesDeps {
  readonly tiles: TileIndex;
  readonly hotRows: (generation: GenerationId, request: SnapshotRequest) => TileSnapshot;
  readonly table: TableEntry;
  /** Returns an object's rows if it is decoded. Without this function no object counts as such. */
  readonly cachedObjectOf?: (object: TileObject) => RemoteTile | undefined;
  /** Returns false if the generation and the object have no row in common for certain. */
  readonly mayMeet?: (generation: GenerationId, object: TileObject) => boolean;
}

/** Takes snapshots of what is in memory. The caller releases those that `onSnapshot` gets. */
export function tileSources(
  deps: SourcesDeps,
  request: SnapshotRequest,
  onSnapshot: (snapshot: TileSnapshot) => void,
): TileSources {
  const { tiles, space } = prunedTiles(deps.tiles, deps.table, request);
  const plain: { hot: MemorySource[]; objects: TileObject[] } = { hot: [], objects: [] };
  const contests: Overlap[] = [];
  const taken = <S extends TileSnapshot>(snapshot: S): S => {
    onSnapshot(snapshot);
    return snapshot;
  };
  for (const tile of tiles) {
    const sources: Source[] = [];
    for (const object of tile.objects) {
      if (!canHold(object, request)) continue;
      const resident = deps.cachedObjectOf?.(object)?.snapshot(request);
      if (resident === undefined)
        sources.push({ object, span: { from: object.minTime, to: object.maxTime } });
      else sources.push(...inMemory(taken({ ...resident, object })));
    }
    for (const generation of generationsOf(tile)) {
      sources.push(...inMemory(taken(deps.hotRows(generation, request))));
    }
    const [only] = sources;
    if (sources.length === 1 && only?.snapshot !== undefined) {
      plain.hot.push(only.snapshot);
      continue;
    }
    const cut = (generation: GenerationId, span: TimeSpan): MemorySource => {
      const [fromTime, untilTime] = [span.from as Nanos, (span.to + 1n) as Nanos];
      return taken(deps.hotRows(generation, { ...request, fromTime, untilTime }));
    };
    sort(sources, { plain, contests, mayMeet: deps.mayMeet, cut });
  }
  return { tiles: tiles.length, space, ...plain, contests };
}

/** Returns the tiles that can have rows for a scan, and the space that it reads. */
export function prunedTiles(
  index: TileIndex,
  table: TableEntry,
  request: SnapshotRequest,
): { readonly tiles: readonly Tile[]; readonly space: TileSources['space'] } {
  const keys = partitionKeys(table, request);
  const space = keys && keys.length <= PARTITION_KEYS_PRUNED_MAX ? spaceRangesOf(keys) : undefined;
  const times = { timeLo: request.fromTime, timeHi: request.untilTime };
  if (space === undefined) return { tiles: index.within(table.id, times), space };
  const found = new Map<number, Tile>();
  for (const range of space) {
    for (const tile of index.within(table.id, { ...times, ...range })) found.set(tile.id, tile);
  }
  return { tiles: [...found.values()], space };
}

/** Returns the values of the partition key that wanted rows can have; undefined if any. */
function partitionKeys(
  { partitionKey, schema }: TableEntry,
  request: SnapshotRequest,
): readonly string[] | undefined {
  if (partitionKey.kind === 'measure') return request.measureNames;
  const id = schema.dimensionId(partitionKey.name);
  return id === undefined ? undefined : request.dimensions?.get(id);
}

/** An object or a generation. It has a snapshot if its rows are in memory. */
interface Source {
  readonly object?: TileObject;
  readonly snapshot?: MemorySource;
  readonly span: TimeSpan;
}

/** Returns the source of a snapshot, or an empty list if it has no rows. */
function inMemory(snapshot: MemorySource): readonly Source[] {
  const { object } = snapshot;
  const { minTime, maxTime } = snapshot.statistics;
  if (minTime === undefined || maxTime === undefined) return [];
  return [{ snapshot, span: { from: minTime, to: maxTime }, ...(object && { object }) }];
}

interface Sorting {
  readonly plain: { readonly hot: MemorySource[]; readonly objects: TileObject[] };
  readonly contests: Overlap[];
  readonly mayMeet: SourcesDeps['mayMeet'];
  /** Takes a snapshot of a part of the rows that the scan wants of a generation. */
  readonly cut: (generation: GenerationId, span: TimeSpan) => MemorySource;
}

/**
 * Separates sources that may have versions of the same rows from all others. Of a generation only
 * the rows at times of its rivals compete, as the newest rows mostly share their time with none.
 */
function sort(
  sources: readonly Source[],
  { plain, contests, mayMeet = () => true, cut }: Sorting,
): void {
  /** The times at which each contested source has rivals. */
  const contested = new Map<Source, TimeSpan>();
  const meet = (source: Source, { span }: Source): void => {
    const assertDefined = contested.get(source) ?? span;
    contested.set(source, {
      from: smaller(span.from, assertDefined.from),
      to: larger(span.to, assertDefined.to),
    });
  };
  const generations = sources.filter(({ object }) => object === undefined);
  for (const generation of generations) {
    const { descriptor } = assertDefined(generation.snapshot, 'the rows of a generation');
    for (const other of sources) {
      const { object } = other;
      if (!isAtOnce(generation.span, other.span) || generation === other) continue;
      if (object !== undefined && !mayMeet(descriptor.generation, object)) continue;
      meet(generation, other);
      meet(other, generation);
    }
  }
  const contest = { hot: [] as MemorySource[], objects: [] as TileObject[] };
  for (const source of sources) {
    const { snapshot, object, span } = source;
    const rivals = contested.get(source);
    const { hot, objects } = rivals === undefined ? plain : contest;
    if (snapshot === undefined) {
      if (object !== undefined) objects.push(object);
    } else if (rivals === undefined || object !== undefined || isWithin(span, rivals)) {
      hot.push(snapshot);
    } else {
      const { generation } = snapshot.descriptor;
      if (span.from < rivals.from) {
        plain.hot.push(cut(generation, { from: span.from, to: rivals.from - 1n }));
      }
      if (rivals.to < span.to) {
        plain.hot.push(cut(generation, { from: rivals.to + 1n, to: span.to }));
      }
      hot.push(
        cut(generation, { from: larger(span.from, rivals.from), to: smaller(span.to, rivals.to) }),
      );
    }
  }
  if (contest.hot.length > 0) contests.push(contest);
}

function isWithin(inner: TimeSpan, outer: TimeSpan): boolean {
  return outer.from <= inner.from && inner.to <= outer.to;
}

function isAtOnce(a: TimeSpan, b: TimeSpan): boolean {
  return a.from <= b.to && b.from <= a.to;
}
