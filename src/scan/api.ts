/**
 * Exports what higher layers use to read rows: scan sources, their SQL table interface, the
 * fragments that other processes read, and kernels, which aggregate rows in place in memory.
 *
 *   ScanKernel (plain data, from the planner) + tiles of a snapshot ──► GroupsSource ──► SQL
 *
 * A kernel returns the same results as SQL for the most common dashboard queries. It is faster
 * because tiles store their columns series by series: series predicates are evaluated once, bins
 * follow from the time order, and each column is summed in one tight loop.
 */

export { columnRequest } from './column-cache/column-request.ts';
export type { ColumnImage, PackRequest } from './column-cache/pack-column.ts';
export { EarlierRows } from './earlier-rows.ts';
export { exactKernel } from './exact-states.ts';
export {
  type DueRows,
  FRAGMENT_FORMAT,
  type Fragment,
  type FragmentResult,
  type FragmentSource,
  type FragmentsRequest,
  type FragmentsResponse,
  type GroupsFragment,
  isTopByTime,
  type ObjectSource,
  type OverlapSource,
  type RowsColumn,
  type RowsFragment,
  type TileSource,
  type TopRows,
} from './fragment/fragment.ts';
export { FragmentRunner, type FragmentRunnerOptions } from './fragment/fragment-runner.ts';
export type { GroupsSource } from './fragment/groups-source.ts';
export { objectTiles } from './fragment/object-tiles.ts';
export { openRows, openTile, type ReadContext, type ReadingThread } from './fragment/open-tiles.ts';
export {
  type ReadRequest,
  type ReadResult,
  readFragment,
  readGroups,
} from './fragment/read-fragment.ts';
export { isDivisible, splitFragment } from './fragment/split-fragment.ts';
export { TileDictionaries } from './fragment/tile-dictionaries.ts';
export { dividesBins, isSummable } from './kernel/groups/summed-groups.ts';
export { BIN_NANOS_MAX, BIN_NANOS_MIN } from './kernel/groups/time-bins.ts';
export { columnsRead, mapColumns, textsParsed, textsParsedBy } from './kernel/map-columns.ts';
export { FilledColumn } from './kernel/results/filled-column.ts';
export { computedColumn, type ResultRef } from './kernel/results/result-values.ts';
export { firstRows, inOrder } from './kernel/results/row-order.ts';
export { ZONE_MAPS } from './kernel/rows/chunk-ranges.ts';
export { ColumnView } from './kernel/rows/column-view.ts';
export { type OpenTile, SliceRows } from './kernel/rows/open-tile.ts';
export { isInOrder } from './kernel/rows/preceding-rows.ts';
export type { ScanFilters } from './kernel/rows/row-selection.ts';
export { narrowed } from './kernel/rows/time-ranges.ts';
export type {
  Arithmetic,
  Computed,
  ComputedType,
  KernelAggregate,
  KernelColumn,
  KernelComparison,
  KernelKey,
  KernelWindow,
  Moment,
  NumberFunction,
  Operand,
  PairStatistic,
  RowFilter,
  RowValue,
  ScanKernel,
  SeriesFilter,
  TextCondition,
  TextFunction,
  TimeRange,
} from './kernel/scan-kernel.ts';
export { semiJoinsOf, valueKeysOf } from './kernel/scan-kernel.ts';
export { OrdinalCache } from './kernel/texts/ordinal-cache.ts';
export { readsBySeries } from './kernel/vector-run.ts';
export {
  extentsOf,
  fitsKernel,
  groupsMax,
  isBySeriesAndTime,
  isInMemory,
  kernelCells,
  overlapCells,
  rowsOf,
  summedCells,
  timesOf,
} from './kernel-extents.ts';
export { coversObject, knownGroups } from './known-groups.ts';
export { keepsLastRows, needsLastRowsOnly } from './last-values/last-rows-rule.ts';
export { LastValueCache } from './last-values/last-value-cache.ts';
export type { LastRowsRequest } from './last-values/read-last-rows.ts';
export { keysOnly } from './lookup/distinct-terms.ts';
export { dropLookups, type LookupRequest, type Lookups } from './lookup/lookup-request.ts';
export { SeriesLookups, type StartLookups } from './lookup/series-lookups.ts';
export { cachedTexts, canRunWhole, sampledTexts } from './many-texts.ts';
export {
  fragmentRunnerMetrics,
  type RemoteFragmentMetrics,
  remoteFragmentMetrics,
} from './metrics.ts';
export {
  type CachedObject,
  cachedBytes,
  columnsIn,
  type DecodableObject,
  type DecodedObject,
  type DecodeRequest,
  decodableObject,
  isDecodable,
  measuresOf,
  textBytesOf,
} from './object-cache/cached-object.ts';
export { ObjectCache } from './object-cache/object-cache.ts';
export { contentOf } from './object-fields.ts';
export {
  balancedShares,
  blockBytesMax,
  hasShortSeries,
  isQuickerAsFile,
  isWorthSharing,
  prefersColumns,
  readersOf,
  rowGroupBytes,
  type Sharing,
  scannedShares,
  scansFiles,
  searchesObjects,
  shareObjects,
} from './object-reading.ts';
export { lateSeries } from './overlap/late-series.ts';
export { Overlaps, type OverlapsOptions } from './overlap/overlaps.ts';
export { requestedRows } from './reading-costs.ts';
export { type RemoteReaders, sendFragments } from './remote/send-fragments.ts';
export { RunFailure, type RunFailureKind, TooManyGroups } from './run-failure.ts';
export { sampledSeriesGroups, sampledValues } from './sampled-values.ts';
export { openNeededRows } from './search/search-rows.ts';
export { seriesKeyValues } from './series-key-values.ts';
export { SIZE_THRESHOLDS, type SizeThresholds } from './size-thresholds.ts';
export { type StreamedScan, StreamedScanSource } from './streamed-scan.ts';
export {
  type SnapshotDeps,
  TableSnapshot,
  type TileContents,
  withinRetention,
} from './table-snapshot.ts';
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
} from './take-snapshot.ts';
export { withKnownCodes } from './text-lookups.ts';
export { hotScan, scanRelation, TileScanSource } from './tile-scan-source.ts';
export {
  type MemorySource,
  type Overlap,
  prunedEntries,
  prunedTiles,
  type TileSources,
} from './tile-sources.ts';
export { replacedRowsOf } from './visible-tiles.ts';
