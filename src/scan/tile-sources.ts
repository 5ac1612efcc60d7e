/**
 * Finds the hot rows and objects that a scan must read, and which of them overlap, that is, may
 * hold versions of the same row.
 *
 *     tiles of the index ──► generations that have rows ──┐ no overlap in time ──► plain
 *        (pruned)       └──► objects that can have rows ──┤
 *                                                         └ two or more of one tile at the same
 *                                                           times ──► deduplicated by version
 *
 * A row belongs to exactly one tile and is never in two objects. So versions of a row can only be
 * in a generation and an object, or in two generations, of the same tile. A generation and an
 * object that are known to share a time range but no row are read separately (overlaps.ts).
 *
 * Cached objects are read as tiles in memory, like generations.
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

/** Rows in memory, from a generation or a cached object. */
export interface MemorySource extends TileSnapshot {
  readonly object?: TileObject;
}

/** Sources of one tile that may hold versions of the same row, in write order. */
export interface Overlap {
  readonly objects: readonly TileObject[];
  /** Cached objects, then generations, oldest first. */
  readonly hot: readonly MemorySource[];
}

export interface TileSources {
  /** How many tiles were not pruned, whether or not they have rows for the scan. */
  readonly tiles: number;
  /** The hash ranges of the requested partition key values; undefined if unrestricted. */
  readonly space: readonly SpaceRange[] | undefined;
  readonly hot: readonly MemorySource[];
  /** Objects that are not cached. */
  readonly objects: readonly TileObject[];
  readonly overlaps: readonly Overlap[];
}

export interface SourcesDeps {
  readonly tiles: TileIndex;
  readonly hotRows: (generation: GenerationId, request: SnapshotRequest) => TileSnapshot;
  readonly table: TableEntry;
  /**
   * Returns an object's rows if it is cached. Without this function, no object counts as cached.
   */
  readonly cachedObjectOf?: ((object: TileObject) => RemoteTile | undefined) | undefined;
  /** Returns false only if the generation and the object certainly have no row in common. */
  readonly mayOverlap?: ((generation: GenerationId, object: TileObject) => boolean) | undefined;
}

/**
 * Takes snapshots of the in-memory sources. The caller releases each one passed to `onSnapshot`.
 */
export function tileSources(
  deps: SourcesDeps,
  request: SnapshotRequest,
  onSnapshot: (snapshot: TileSnapshot) => void,
): TileSources {
  const { tiles, space } = prunedTiles(deps.tiles, deps.table, request);
  const plain: { hot: MemorySource[]; objects: TileObject[] } = { hot: [], objects: [] };
  const overlaps: Overlap[] = [];
  const taken = <S extends TileSnapshot>(snapshot: S): S => {
    onSnapshot(snapshot);
    return snapshot;
  };
  for (const tile of tiles) {
    const sources: Source[] = [];
    for (const object of tile.objects) {
      if (!canHold(object, request)) continue;
      const cached = deps.cachedObjectOf?.(object)?.snapshot(request);
      if (cached === undefined)
        sources.push({ object, span: { from: object.minTime, to: object.maxTime } });
      else sources.push(...inMemory(taken({ ...cached, object })));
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
    partitionByOverlap(sources, { plain, overlaps, mayOverlap: deps.mayOverlap, cut });
  }
  return { tiles: tiles.length, space, ...plain, overlaps };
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

/** Returns the partition key values that requested rows can have; undefined if unrestricted. */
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

interface Partitioning {
  readonly plain: { readonly hot: MemorySource[]; readonly objects: TileObject[] };
  readonly overlaps: Overlap[];
  readonly mayOverlap: SourcesDeps['mayOverlap'];
  /** Takes a snapshot of the requested rows of a generation within a time range. */
  readonly cut: (generation: GenerationId, span: TimeSpan) => MemorySource;
}

/**
 * Separates overlapping sources from all others. A generation is deduplicated only within the
 * overlapping time range, because its newest rows usually overlap nothing.
 */
function partitionByOverlap(
  sources: readonly Source[],
  { plain, overlaps, mayOverlap = () => true, cut }: Partitioning,
): void {
  /** For each overlapping source, the time range of the sources that it overlaps. */
  const overlapSpans = new Map<Source, TimeSpan>();
  const addOverlap = (source: Source, { span }: Source): void => {
    const previous = overlapSpans.get(source) ?? span;
    overlapSpans.set(source, {
      from: smaller(span.from, previous.from),
      to: larger(span.to, previous.to),
    });
  };
  const generations = sources.filter(({ object }) => object === undefined);
  for (const generation of generations) {
    const { descriptor } = assertDefined(generation.snapshot, 'the rows of a generation');
    for (const other of sources) {
      const { object } = other;
      if (!intersects(generation.span, other.span) || generation === other) continue;
      if (object !== undefined && !mayOverlap(descriptor.generation, object)) continue;
      addOverlap(generation, other);
      addOverlap(other, generation);
    }
  }
  const overlap = { hot: [] as MemorySource[], objects: [] as TileObject[] };
  for (const source of sources) {
    const { snapshot, object, span } = source;
    const overlapSpan = overlapSpans.get(source);
    const { hot, objects } = overlapSpan === undefined ? plain : overlap;
    if (snapshot === undefined) {
      if (object !== undefined) objects.push(object);
    } else if (overlapSpan === undefined || object !== undefined || isWithin(span, overlapSpan)) {
      hot.push(snapshot);
    } else {
      const { generation } = snapshot.descriptor;
      if (span.from < overlapSpan.from) {
        plain.hot.push(cut(generation, { from: span.from, to: overlapSpan.from - 1n }));
      }
      if (overlapSpan.to < span.to) {
        plain.hot.push(cut(generation, { from: overlapSpan.to + 1n, to: span.to }));
      }
      hot.push(
        cut(generation, {
          from: larger(span.from, overlapSpan.from),
          to: smaller(span.to, overlapSpan.to),
        }),
      );
    }
  }
  if (overlap.hot.length > 0) overlaps.push(overlap);
}

function isWithin(inner: TimeSpan, outer: TimeSpan): boolean {
  return outer.from <= inner.from && inner.to <= outer.to;
}

function intersects(a: TimeSpan, b: TimeSpan): boolean {
  return a.from <= b.to && b.from <= a.to;
}
