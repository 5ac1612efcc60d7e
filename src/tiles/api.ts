/**
 * Public interface of tiles: the rectangles that partition a table's plane of space and time, the
 * index that finds the tiles for a point or a predicate, and object pruning. Everything here is
 * pure and immutable.
 */
export {
  coalesced,
  type Manifest,
  ManifestsNeeded,
  manifestTotalsOf,
  type OffloadedRange,
} from './manifest.ts';
export { type ManifestJson, manifestFromJson, manifestToJson } from './manifest-json.ts';
export { canHold, type SpaceRange, spaceRangesOf } from './pruning.ts';
export { supersededBy, withDistinctSeries } from './same-series.ts';
export {
  type KeyRange,
  MEASURE_NAME_ID,
  RANGE_CHARS_MAX,
  SERIES_SAMPLED,
  SETTLED,
  type SeriesFacts,
  type Slot,
  UNSPLIT,
} from './series-facts.ts';
export { allShards, type EarlierShards, FIRST_SHARD, type ShardLayout, shardOf } from './shard.ts';
export { earliestEndOf } from './stripes.ts';
export {
  type Axis,
  type Cut,
  type DeletedRows,
  generationsOf,
  overlap,
  type Rectangle,
  storedIn,
  type Tile,
  tileVersion,
  WHOLE_PLANE,
} from './tile.ts';
export type {
  GenerationFrozen,
  GenerationOpened,
  TileCut,
  TileDivided,
  TileMerge,
  TileSealed,
} from './tile-changes.ts';
export { liesIn, sealed } from './tile-changes.ts';
export { type IndexEntries, type LoadedManifests, TileIndex } from './tile-index.ts';
export {
  cutsOf,
  emptyTree,
  filesNamedIn,
  type ManifestContents,
  manifestContentsOf,
  manifestTreeOf,
  type NamedFile,
  type TileCuts,
  type TileIndexJson,
  type TileIndexJsonV1,
  tileIndexFromJson,
  tileIndexToJson,
} from './tile-index-json.ts';
export type { LargeColumn } from './tile-object.ts';
export {
  type CheckedRange,
  type ObjectTail,
  SERIES_KEYS,
  type TileObject,
  thinned,
  type Visibility,
  withBase,
} from './tile-object.ts';
export {
  type DeletedRowsJson,
  deletedRowsFromJson,
  deletedRowsToJson,
  type TileObjectJson,
  tileObjectFromJson,
  tileObjectToJson,
} from './tile-object-json.ts';
export { charsOf, offloadableSpans, type TileSpan } from './tile-spans.ts';
export { entriesOf, type TileTree } from './tile-tree.ts';
