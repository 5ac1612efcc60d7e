/**
 * Exports what higher layers use to read rows: the sources of a scan, what SQL sees of them, the
 * parts that other processes read, and kernels, which group rows where they lie in memory.
 *
 *   ScanKernel (plain data, from the planner) + tiles of a snapshot ──► GroupsSource ──► SQL
 *
 * A kernel gives the same answers as SQL to the questions that dashboards ask most. It is faster
 * because tiles store their columns series by series: conditions on a series are checked once, bins
 * are found by the order of time, and each column is summed in one tight loop.
 */
export { BroughtRows, type WantedRows } from './brought-rows.ts';
export { dividedPart, isDivisible } from './divide-part.ts';
export { EarlierRows } from './earlier-rows.ts';
export { dividesBins, isSummable } from './kernel/groups/summed-groups.ts';
export { BIN_NANOS_MAX, BIN_NANOS_MIN } from './kernel/groups/time-bins.ts';
export { columnsRead, mapColumns } from './kernel/map-columns.ts';
export { FilledColumn } from './kernel/results/filled-column.ts';
export { computedColumn, type ResultRef } from './kernel/results/result-values.ts';
export { inOrder, sortedRows } from './kernel/results/row-order.ts';
export type { OpenTile } from './kernel/rows/open-tile.ts';
export { narrowed } from './kernel/rows/open-tile.ts';
export { isInOrder } from './kernel/rows/preceding-rows.ts';
export type { ScanFilters } from './kernel/rows/row-selection.ts';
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
  TimeRange,
} from './kernel/scan-kernel.ts';
export { valueKeyOf } from './kernel/scan-kernel.ts';
export {
  contestCells,
  extentsOf,
  fitsKernel,
  groupsMax,
  isBySeriesAndTime,
  isInMemory,
  kernelCells,
  rowsOf,
  summedCells,
  timesOf,
} from './kernel-extents.ts';
export { coversObject, knownGroups } from './known-groups.ts';
export {
  partRunnerMetrics,
  type SentPartsMetrics,
  sentPartsMetrics,
} from './metrics.ts';
export { wantedTiles } from './nearest-rows.ts';
export {
  extractingShares,
  isQuickerAsFile,
  isWorthSharing,
  readersOf,
  readingOfObjects,
  type Sharing,
  shareObjects,
} from './object-reading.ts';
export {
  type ContestSource,
  type DueRows,
  type GroupsPart,
  type NearestRows,
  type ObjectSource,
  PARTS_FORMAT,
  type Part,
  type PartRows,
  type PartsAnswer,
  type PartsRequest,
  type RowsColumn,
  type RowsPart,
  type Source,
  type TileSource,
} from './part.ts';
export type { GroupsSource } from './read-part.ts';
export {
  openRows,
  openTile,
  type Reading,
  type ReadingThread,
  readGroups,
  readPart,
  TileDictionaries,
} from './read-part.ts';
export {
  columnsIn,
  type DecodableObject,
  type DecodedObject,
  type DecodeOrder,
  decodableObject,
  measuresOf,
  type ResidentObject,
  residentBytes,
} from './resident-object.ts';
export { ResidentObjects } from './resident-objects.ts';
export { Rivals, type RivalsOptions } from './rivals.ts';
export { RunFailure, type RunFailureKind } from './run-failure.ts';
export { PartRunner, type PartRunnerOptions } from './run-part.ts';
export { sampledValues } from './sampled-values.ts';
export { type Others, type SendingOptions, sendParts } from './send-parts.ts';
export { SIZE_THRESHOLDS, type SizeThresholds } from './size-thresholds.ts';
export { hotRelation, TileScanSource } from './tile-scan-source.ts';
export {
  type Contest,
  type MemorySource,
  prunedTiles,
  type TileSources,
  tileSources,
} from './tile-sources.ts';
