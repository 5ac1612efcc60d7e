/**
 * Finds, caches and reads the rows of tables, and runs the operators over them. Each subdirectory
 * imports only from those before it:
 *
 *   kernel     filters and aggregates over vectors
 *   read       the vectors and tiles of an object
 *   execute    runs operators in one thread
 *   select     the hot rows and objects that a scan needs, and which of them overlap
 *   cache      decoded objects, packed columns and last values
 *   lookup     few series, through the series indexes
 *   remote     fragments for other threads and processes
 *   snapshot   one point in time of all this
 */

export { EarlierRows } from './cache/earlier-rows.ts';
export { LastValueCache } from './cache/last-value-cache.ts';
export { ObjectCache } from './cache/object-cache.ts';
export { openOperator } from './execute/execute.ts';
export {
  contextOf,
  meterCursors,
  type RunContext,
  readingOf,
  timed,
  VALUE_BYTES,
} from './execute/meters.ts';
export { readObjectTiles } from './execute/object-tiles.ts';
export { openRows, openTile } from './execute/open-tiles.ts';
export type { OpenOperator } from './execute/operator-output.ts';
export { type ReadRequest, type ReadResult, serveRead } from './execute/read-request.ts';
export { resultBlocks } from './execute/row-blocks.ts';
export {
  SAMPLED_ROWS_MIN,
  type Sample,
  sampledSeriesGroups,
  sampledValues,
  sampleOf,
} from './execute/sampled-values.ts';
export { decodeGroups, encodeGroups } from './kernel/groups/encoded-groups.ts';
export type { PartialColumn } from './kernel/groups/key-values.ts';
export type { PartialGroups } from './kernel/groups/partial-groups.ts';
export { isSummable } from './kernel/groups/summed-groups.ts';
export { FilledColumn } from './kernel/results/filled-column.ts';
export { computedColumn } from './kernel/results/result-values.ts';
export { firstRows, inOrder } from './kernel/results/row-order.ts';
export { ZONE_MAPS } from './kernel/rows/chunk-ranges.ts';
export { ColumnView } from './kernel/rows/column-view.ts';
export { type OpenTile, SliceRows } from './kernel/rows/open-tile.ts';
export { seriesTest } from './kernel/rows/series-filter.ts';
export { OrdinalCache } from './kernel/texts/ordinal-cache.ts';
export { dropLookups, type LookupRequest, type Lookups } from './lookup/lookup-request.ts';
export { SeriesLookups, type StartLookups } from './lookup/series-lookups.ts';
export {
  fragmentRunnerMetrics,
  type RemoteFragmentMetrics,
  remoteFragmentMetrics,
} from './metrics.ts';
export { locateSeries } from './read/decode-object.ts';
export { ObjectCursor, type PlacedSeries, placedSeries } from './read/object-cursor.ts';
export type { ColumnImage, PackRequest } from './read/packed/pack-column.ts';
export type { ReadingThread } from './read/read-context.ts';
export { filesOf } from './read/read-context.ts';
export { TileDictionaries } from './read/tile-dictionaries.ts';
export { FragmentRunner, type FragmentRunnerOptions } from './remote/fragment-runner.ts';
export {
  assignReaders,
  byPreference,
  readersFor,
  type Sharing,
} from './remote/preferred-readers.ts';
export type { PassedBarrier } from './remote/send-fragments.ts';
export { type RemoteReaders, sendFragments } from './remote/send-fragments.ts';
export { withTileImages } from './remote/sent-tiles.ts';
export { Overlaps } from './select/overlaps.ts';
export { seriesBounds, seriesBoundsIn } from './select/series-bounds.ts';
export { withKnownCodes } from './select/text-lookups.ts';
export {
  type MemorySource,
  type Overlap,
  prunedEntries,
  prunedTiles,
  type TileSources,
} from './select/tile-sources.ts';
export { replacedRowsOf } from './select/visible-tiles.ts';
export { TableSnapshot, type TileContents, withinRetention } from './snapshot/table-snapshot.ts';
export {
  type ClusterSnapshotDeps,
  earlierPoint,
  hasLocalRows,
  isOutdated,
  neededManifests,
  passReadBarrier,
  type SnapshotReader,
  type TableRead,
  takeSnapshot,
} from './snapshot/take-snapshot.ts';
