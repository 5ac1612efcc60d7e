/**
 * Finds the *sources* that a scan must read: generations (the hot rows of a tile) and Parquet
 * objects. It also finds which of them *overlap*, that is, may hold versions of the same row.
 * snapshot/table-snapshot.ts calls it while it takes a snapshot, and the planner builds the scan
 * from the result.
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
 * Cached objects, and the rows that were read through a series index (lookup/), are in memory and
 * are read like generations.
 *
 * If a scan needs only the last row of each series, the last-value cache may replace the objects of
 * many tiles with one source in memory. That source is deduplicated together with all tiles whose
 * hot rows overlap one of the replaced objects. Comparing only last rows is exact: every source
 * that has a version of the newest row of a series has it as its own last row. Such a scan also
 * leaves out an object if a later one has the same series.
 */

import { assertDefined } from '../../base/assert.ts';
import type { GenerationId, Nanos } from '../../base/brand.ts';
import { PARTITION_KEYS_PRUNED_MAX } from '../../base/limits/write.ts';
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import type { RowBounds } from '../../base/types.ts';
import type { TableEntry } from '../../catalog/api.ts';
import type { RemoteTile, SharedTile, TileSnapshot } from '../../memory/api.ts';
import type { OverlapSplit, TimeSpan } from '../../operators/api.ts';
import {
  canHold,
  generationsOf,
  type IndexEntries,
  overlap,
  type SpaceRange,
  spaceRangesOf,
  supersededBy,
  type Tile,
  type TileIndex,
  type TileObject,
  WHOLE_PLANE,
} from '../../tiles/api.ts';

/** Rows in memory, from a generation or a cached object. */
export interface MemorySource extends TileSnapshot {
  readonly object?: TileObject;
  /** Present instead of `object` if these are only the needed rows of one (lookup/). */
  readonly isLookedUp?: true;
}

/** Sources of one tile that may hold versions of the same row, in write order. */
export interface Overlap extends Pick<OverlapSplit, 'scanned'> {
  readonly objects: readonly TileObject[];
  /** Cached objects, then generations, oldest first. */
  readonly inMemory: readonly MemorySource[];
}

/** The sources of a scan. Only those in `overlaps` need deduplication. */
export interface TileSources {
  /** The hash ranges of the requested partition key values; undefined if unrestricted. */
  readonly space: readonly SpaceRange[] | undefined;
  readonly inMemory: readonly MemorySource[];
  /** Objects that are not cached. */
  readonly objects: readonly TileObject[];
  readonly overlaps: readonly Overlap[];
}

/** The newest row of each series in some objects of a table (cache/last-value-cache.ts). */
export interface LastValues {
  readonly tile: Pick<RemoteTile, 'snapshot'>;
  /** Whether the cached rows were computed from this object, and so replace it. */
  readonly covers: (object: TileObject) => boolean;
  /** Whether each series of this object has a cached row that is later than all its rows. */
  readonly supersedes: (object: TileObject) => boolean;
  /**
   * Present if no other object has requested rows. It lists the tiles that have generations, which
   * are then the only ones to consider.
   */
  readonly tiles: readonly Tile[] | undefined;
}

export interface SourcesDeps {
  readonly tiles: TileIndex;
  readonly hotRows: (generation: GenerationId, request: RowBounds) => TileSnapshot;
  readonly table: TableEntry;
  /**
   * Returns the tile with its objects as the snapshot sees them, without uncommitted rows
   * (visible-tiles.ts). By default, the tile is taken as it is.
   */
  readonly visible?: (tile: Tile) => Tile;
  /**
   * Returns an object's rows if it is cached. Without this function, no object counts as cached.
   */
  readonly cachedObjectOf?: ((object: TileObject) => RemoteTile | undefined) | undefined;
  /** For objects that were read through their series index, the rows to use in their place. */
  readonly lookedUp?: ReadonlyMap<TileObject, SharedTile | undefined> | undefined;
  /** Returns false only if the generation and the object certainly have no row in common. */
  readonly mayOverlap?: ((generation: GenerationId, object: TileObject) => boolean) | undefined;
  /** Present if the scan needs only the last requested row of each series. */
  readonly lastRows?: { readonly cached: LastValues | undefined } | undefined;
  /** Whether the scan needs at most the last row of each series, or only the keys of series. */
  readonly lastRowsSuffice?: boolean | undefined;
}

/**
 * Returns the sources that can have requested rows, and takes a snapshot of each one that is in
 * memory. Every snapshot is passed to `onSnapshot`, and the caller must release it.
 */
export function tileSources(
  deps: SourcesDeps,
  request: RowBounds,
  onSnapshot: (snapshot: TileSnapshot) => void,
): TileSources {
  const cached = deps.lastRows?.cached;
  const { tiles, space } = prunedTiles(deps.tiles, deps.table, request, cached?.tiles);
  const plain: SourceLists = { inMemory: [], objects: [] };
  const overlaps: Overlap[] = [];
  const taken = <S extends TileSnapshot>(snapshot: S): S => {
    onSnapshot(snapshot);
    return snapshot;
  };
  const [lastValues] = cached ? sourcesIn(taken(cached.tile.snapshot(request))) : [];
  /** The sources that are deduplicated together with the last values. */
  const joint: SourceLists = { inMemory: [], objects: [] };
  const visible = deps.visible ? tiles.map(deps.visible) : tiles;
  const isSuperseded = deps.lastRowsSuffice
    ? supersededBy(
        visible.flatMap(({ objects }) => objects),
        request.untilTime,
      )
    : undefined;
  for (const [at, tile] of tiles.entries()) {
    const sources: Source[] = [];
    for (const object of visible[at]!.objects) {
      if (cached?.covers(object) || cached?.supersedes(object) || isSuperseded?.(object)) continue;
      if (!canHold(object, request)) continue;
      if (deps.lookedUp?.has(object)) {
        const found = deps.lookedUp.get(object)?.snapshot(request);
        const [source] = found ? sourcesIn(taken({ ...found, isLookedUp: true as const })) : [];
        if (source !== undefined) sources.push({ ...source, object });
        continue;
      }
      const rows = object.visibility ? undefined : deps.cachedObjectOf?.(object)?.snapshot(request);
      if (rows === undefined) sources.push({ object, span: spanOf(object) });
      else sources.push(...sourcesIn(taken({ ...rows, object })));
    }
    for (const generation of generationsOf(tile)) {
      sources.push(...sourcesIn(taken(deps.hotRows(generation, request))));
    }
    if (lastValues && sources.some((one) => overlapsLastValues(one, lastValues, tile, deps))) {
      for (const source of sources) addSource(joint, source);
      continue;
    }
    const [only] = sources;
    if (sources.length === 1 && only?.snapshot !== undefined) {
      plain.inMemory.push(only.snapshot);
      continue;
    }
    const cut = (generation: GenerationId, span: TimeSpan): MemorySource => {
      const [fromTime, untilTime] = [span.from as Nanos, (span.to + 1n) as Nanos];
      return taken(deps.hotRows(generation, { ...request, fromTime, untilTime }));
    };
    partitionByOverlap(sources, { plain, overlaps, mayOverlap: deps.mayOverlap, cut });
  }
  if (lastValues?.snapshot !== undefined) {
    if (joint.inMemory.length > 0) overlaps.push(joint);
    (joint.inMemory.length > 0 ? joint : plain).inMemory.unshift(lastValues.snapshot);
  }
  return { space, inMemory: plain.inMemory, objects: plain.objects, overlaps };
}

/** Whether the source is a generation that may have another version of a cached last value. */
function overlapsLastValues(
  { object, span }: Source,
  lastValues: Source,
  { objects }: Tile,
  { lastRows }: SourcesDeps,
): boolean {
  if (object !== undefined || !intersects(span, lastValues.span)) return false;
  return objects.some((each) => lastRows?.cached?.covers(each) && intersects(span, spanOf(each)));
}

/**
 * Returns the tiles that can have rows for a scan, and the ranges of partition key hashes (`space`)
 * that it reads. If `candidates` are given, no other tiles are considered. Cold tiles are listed in
 * separate objects, the *manifests*, which must already be loaded.
 */
export function prunedTiles(
  index: TileIndex,
  table: TableEntry,
  request: RowBounds,
  candidates?: readonly Tile[],
): { readonly tiles: readonly Tile[]; readonly space: TileSources['space'] } {
  const { space, ranges } = rangesOf(table, request);
  if (candidates !== undefined) {
    const isRequested = ({ rectangle }: Tile) => ranges.some((range) => overlap(range, rectangle));
    const isEmpty = request.fromTime >= request.untilTime;
    return { tiles: isEmpty ? [] : candidates.filter(isRequested), space };
  }
  if (space === undefined) return { tiles: index.within(table.id, ranges[0]), space };
  return { tiles: [...new Set(ranges.flatMap((range) => index.within(table.id, range)))], space };
}

/** Like prunedTiles(), but needs no manifest to be loaded: it returns the manifests themselves. */
export function prunedEntries(
  index: TileIndex,
  table: TableEntry,
  request: RowBounds,
): IndexEntries {
  const all = rangesOf(table, request).ranges.map((range) => index.entries(table.id, range));
  if (all.length === 1) return all[0]!;
  return {
    tiles: [...new Set(all.flatMap(({ tiles }) => tiles))],
    manifests: [...new Set(all.flatMap(({ manifests }) => manifests))],
  };
}

/** Returns the rectangles of hash space and time in which the requested rows lie. */
function rangesOf(table: TableEntry, request: RowBounds) {
  const keys = partitionKeys(table, request);
  const space = keys && keys.length <= PARTITION_KEYS_PRUNED_MAX ? spaceRangesOf(keys) : undefined;
  const { fromTime: timeLo, untilTime: timeHi } = request;
  const ranges = (space ?? [WHOLE_PLANE]).map(({ spaceLo, spaceHi }) => {
    return { spaceLo, spaceHi, timeLo, timeHi };
  });
  return { space, ranges };
}

/** Returns the partition key values that requested rows can have; undefined if unrestricted. */
function partitionKeys(
  { partitionKey, schema }: TableEntry,
  request: RowBounds,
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
function sourcesIn(snapshot: MemorySource): readonly Source[] {
  const { object } = snapshot;
  const { minTime, maxTime } = snapshot.statistics;
  if (minTime === undefined || maxTime === undefined) return [];
  return [{ snapshot, span: { from: minTime, to: maxTime }, ...(object && { object }) }];
}

function spanOf({ minTime, maxTime }: TileObject): TimeSpan {
  return { from: minTime, to: maxTime };
}

interface SourceLists {
  readonly inMemory: MemorySource[];
  readonly objects: TileObject[];
}

function addSource({ inMemory, objects }: SourceLists, { snapshot, object }: Source): void {
  if (snapshot !== undefined) inMemory.push(snapshot);
  else if (object !== undefined) objects.push(object);
}

interface Partitioning {
  readonly plain: SourceLists;
  readonly overlaps: Overlap[];
  readonly mayOverlap: SourcesDeps['mayOverlap'];
  /** Takes a snapshot of the requested rows of a generation within a time range. */
  readonly cut: (generation: GenerationId, span: TimeSpan) => MemorySource;
}

/**
 * Separates the overlapping sources of one tile from all others. A generation is cut at the ends of
 * the overlapping time range and deduplicated only within it, because its newest rows usually
 * overlap nothing.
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
  const overlapping: SourceLists = { inMemory: [], objects: [] };
  for (const source of sources) {
    const { snapshot, object, span } = source;
    const overlapSpan = overlapSpans.get(source);
    const { inMemory, objects } = overlapSpan === undefined ? plain : overlapping;
    if (snapshot === undefined) {
      if (object !== undefined) objects.push(object);
    } else if (overlapSpan === undefined || object !== undefined || isWithin(span, overlapSpan)) {
      inMemory.push(snapshot);
    } else {
      const { generation } = snapshot.descriptor;
      if (span.from < overlapSpan.from) {
        plain.inMemory.push(cut(generation, { from: span.from, to: overlapSpan.from - 1n }));
      }
      if (overlapSpan.to < span.to) {
        plain.inMemory.push(cut(generation, { from: overlapSpan.to + 1n, to: span.to }));
      }
      inMemory.push(
        cut(generation, {
          from: larger(span.from, overlapSpan.from),
          to: smaller(span.to, overlapSpan.to),
        }),
      );
    }
  }
  if (overlapping.inMemory.length > 0) overlaps.push(overlapping);
}

function isWithin(inner: TimeSpan, outer: TimeSpan): boolean {
  return outer.from <= inner.from && inner.to <= outer.to;
}

function intersects(a: TimeSpan, b: TimeSpan): boolean {
  return a.from <= b.to && b.from <= a.to;
}
