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
export {
  assembleObject,
  type StoredChunk,
  type StoredGroup,
  storedGroupsOf,
} from './assemble-object.ts';
export { BlockCache, type ObjectBlocks } from './block-cache.ts';
export { returnBuffer, takeBuffer } from './chunk-buffers.ts';
export { ALL_TIMES_NANOS, type SummaryDetail } from './coarse-summary.ts';
export {
  ReadCancelled,
  Requester,
  type StoreTraffic,
  sumOfTraffic,
} from './disk-cache/requester.ts';
export { excludedRows } from './excluded-rows.ts';
export { fileChecksum } from './file-checksum.ts';
export type { SetAsideReason } from './garbage-collector.ts';
export type { Handover } from './handed-files.ts';
export { groupTextBytes, largeColumnsOf } from './large-columns.ts';
export type { ObjectReferences } from './live-objects.ts';
export { MagneticStore, type MagneticStoreOptions } from './magnetic-store.ts';
export type { ManifestCache, ManifestHold } from './manifest-cache.ts';
export {
  type GetObject,
  isManifestKey,
  ManifestLost,
  objectsInManifests,
  readManifest,
  withAllResident,
} from './manifest-files.ts';
export {
  type MergedSources,
  mergedRelation,
} from './merge-sources.ts';
export { type MagneticMetrics, type MagneticUsage, magneticMetrics } from './metrics.ts';
export {
  type ColumnFacts,
  type JoinedFile,
  omittedRowsFacts,
  omittedRowsStatement,
  restOfTime,
  writeMicroTimes,
} from './micro-times.ts';
export type { StoredFile } from './object-checks.ts';
export { type ObjectContents, objectContents } from './object-contents.ts';
export type { MagneticSnapshot, ObjectHold, ReadClaim } from './object-holds.ts';
export { asideOf as asideKeyOf, getEvenIfSetAside, prefixesOf, tableOfKey } from './object-keys.ts';
export {
  type ColumnContent,
  isKeyColumn,
  type KeyColumn,
  type NamedColumn,
  type ObjectColumn,
  type ObjectLayout,
  objectColumn,
  objectLayout,
} from './object-layout.ts';
export { type ObjectParts, rowKeyParts } from './object-parts.ts';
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
} from './object-pins.ts';
export { type FileAccess, ObjectReader } from './object-reader.ts';
export {
  keyColumnsOf,
  type ObjectSeries,
  readKeyAt,
  readSeries,
  seriesStarts,
} from './object-series.ts';
export { objectTimes } from './object-times.ts';
export type { FileReading } from './read-ahead.ts';
export {
  boundedRelation,
  listedRows,
  type ObjectsRead,
  objectsRelation,
  positionsStatement,
  type ReadableObject,
  type RowSelector,
  relationParts,
  updatedDimension,
  updatedValues,
} from './read-objects.ts';
export {
  type ObjectSummary,
  readSummary,
  type SeriesTexts,
  type SummaryRequest,
} from './read-summary.ts';
export type { FoundObjects } from './reconcile-objects.ts';
export {
  measureText,
  type RejectedRecord,
  type RejectedRowsOf,
  rejectedRecords,
  versionReason,
} from './rejected-record.ts';
export {
  type RejectedOf,
  RejectedReports,
  type RejectedReportsOptions,
  rejectedOf,
} from './rejected-report.ts';
export { ReportQueue } from './report-queue.ts';
export {
  bucketReports,
  keyUnder,
  objectReports,
  type ReportSink,
  storedReports,
} from './report-sink.ts';
export { ColumnPages, rowsInTimes } from './series-index/column-pages.ts';
export {
  countUpTo,
  type IndexedSeries,
  SeriesIndex,
  type TermSearch,
} from './series-index/series-index.ts';
export { addSeriesIndex } from './series-index/write-index.ts';
export { textLiterals } from './sql-text.ts';
export {
  type RowSink,
  SUMMARY_ROWS_PER_CELL_MIN,
  SUMMARY_SPANS_NANOS,
  summariseObject,
} from './summarise-object.ts';
export { SummaryCache } from './summary-cache.ts';
export type { MeasureStatistics, SummaryCells } from './summary-cells.ts';
export { LOAD, REPLACED_BY } from './visible-rows.ts';
export {
  OBJECT_ROW_GROUP_ROWS,
  objectOrder,
  type SortKey,
  type WritePlan,
  writeParquet,
} from './write-object.ts';
export { canWritePages, type PagedColumn, writePages } from './write-pages.ts';
