/**
 * Public interface of the magnetic store, which holds sealed rows as Parquet objects.
 *
 *   seal     objectLayout ─► writeParquet, assembleObject (in a worker) ─► MagneticStore.putObject
 *   scan     ObjectHold.read ─► ObjectReader, or objectsRelation for SQL (in a worker) ─► release
 *   replace  rejectedRecords ─► rejected reports;  MagneticStore.retire ─► set aside for days
 *
 * The tile index records which objects exist; this module writes, reads and deletes them.
 */

export { BloomFilter, zstdDecoder } from '../codecs/parquet/api.ts';
export { BlockCache, type ObjectBlocks } from './cache/block-cache.ts';
export type { ManifestCache, ManifestHold } from './cache/manifest-cache.ts';
export {
  type GetObject,
  isManifestKey,
  ManifestLost,
  objectsInManifests,
  readManifest,
  withAllResident,
} from './cache/manifest-files.ts';
export {
  type FetchFile,
  type FileRead,
  fetchBy,
  type ObjectPin,
  PinClient,
  type PinObject,
  type PinRequest,
  type PinResponse,
  PinServer,
} from './cache/object-pins.ts';
export type { FileReading } from './cache/read-ahead.ts';
export type { SetAsideReason } from './collection/garbage-collector.ts';
export type { ObjectReferences } from './collection/live-objects.ts';
export type { StoredFile } from './collection/object-checks.ts';
export type { MagneticSnapshot, ObjectHold, ReadClaim } from './collection/object-holds.ts';
export type { FoundObjects } from './collection/reconcile-objects.ts';
export {
  ReadCancelled,
  Requester,
  type StoreTraffic,
  sumOfTraffic,
} from './disk-cache/requester.ts';
export {
  assembleObject,
  type StoredChunk,
  type StoredGroup,
  storedGroupsOf,
} from './format/assemble-object.ts';
export { fileChecksum } from './format/file-checksum.ts';
export { groupTextBytes, largeColumnsOf } from './format/large-columns.ts';
export {
  type ColumnFacts,
  type JoinedFile,
  omittedRowsFacts,
  omittedRowsStatement,
  restOfTime,
  writeMicroTimes,
} from './format/micro-times.ts';
export { type ObjectContents, objectContents } from './format/object-contents.ts';
export {
  asideOf as asideKeyOf,
  getEvenIfSetAside,
  prefixesOf,
  tableOfKey,
} from './format/object-keys.ts';
export {
  type ColumnContent,
  isKeyColumn,
  type KeyColumn,
  type NamedColumn,
  type ObjectColumn,
  type ObjectLayout,
  objectColumn,
  objectLayout,
} from './format/object-layout.ts';
export {
  OBJECT_ROW_GROUP_ROWS,
  objectOrder,
  type SortKey,
  type WritePlan,
  writeParquet,
} from './format/write-object.ts';
export { canWritePages, encodePages, moveToFile, type PagedColumn } from './format/write-pages.ts';
export type { Handover } from './handed-files.ts';
export { MagneticStore, type MagneticStoreOptions } from './magnetic-store.ts';
export { type MagneticMetrics, type MagneticUsage, magneticMetrics } from './metrics.ts';
export { returnBuffer, takeBuffer } from './read/chunk-buffers.ts';
export { excludedRows, listedRows } from './read/excluded-rows.ts';
export {
  type MergedSources,
  mergedRelation,
} from './read/merge-sources.ts';
export { type ObjectParts, rowKeyParts } from './read/object-parts.ts';
export { type FileAccess, ObjectReader } from './read/object-reader.ts';
export {
  keyColumnsOf,
  type ObjectSeries,
  readKeyAt,
  readSeries,
  seriesStarts,
} from './read/object-series.ts';
export { objectTimes } from './read/object-times.ts';
export {
  boundedRelation,
  type ObjectsRead,
  objectsRelation,
  positionsStatement,
  type ReadableObject,
  type RowSelector,
  relationParts,
  updatedDimension,
  updatedValues,
} from './read/read-objects.ts';
export { textLiterals } from './read/sql-text.ts';
export { LOAD, REPLACED_BY } from './read/visible-rows.ts';
export {
  measureText,
  type RejectedRecord,
  type RejectedRowsOf,
  rejectedRecords,
  versionReason,
} from './reports/rejected-record.ts';
export {
  type RejectedOf,
  RejectedReports,
  type RejectedReportsOptions,
  rejectedOf,
} from './reports/rejected-report.ts';
export { ReportQueue } from './reports/report-queue.ts';
export {
  bucketReports,
  keyUnder,
  objectReports,
  type ReportSink,
  storedReports,
} from './reports/report-sink.ts';
export { ColumnPages, rowsInTimes } from './series-index/column-pages.ts';
export {
  countUpTo,
  type IndexedSeries,
  SeriesIndex,
  type TermSearch,
} from './series-index/series-index.ts';
export { addSeriesIndex } from './series-index/write-index.ts';
export { ALL_TIMES_NANOS, type SummaryDetail } from './summary/coarse-summary.ts';
export {
  type ObjectSummary,
  readSummary,
  type SeriesTexts,
  type SummaryRequest,
} from './summary/read-summary.ts';
export {
  type RowSink,
  SUMMARY_ROWS_PER_CELL_MIN,
  SUMMARY_SPANS_NANOS,
  summariseObject,
} from './summary/summarise-object.ts';
export { SummaryCache } from './summary/summary-cache.ts';
export type { MeasureStatistics, SummaryCells } from './summary/summary-cells.ts';
