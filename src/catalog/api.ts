/**
 * Public API of the catalog: databases, tables and their schemas, scheduled queries, tags and
 * account settings. Reads are synchronous and return immutable state. Changes are durable when
 * their promise resolves.
 *
 *     const metadata = await openMetadata({ …, model: catalogModel });
 *     const catalog = createCatalog({ metadata, clock, accountId });
 */

export { accountToJson, tableToJson } from './account-json.ts';
export {
  type AccountSettings,
  type AccountSettingsUpdate,
  type Notification,
  queryConcurrencyOf,
} from './account-settings.ts';
export { type ArnScope, databaseArn, resourceArn, scheduledQueryArn, tableArn } from './arn.ts';
export type {
  BatchLoadDefinition,
  BatchLoadEntry,
  BatchLoadStatus,
  BatchLoadStep,
  CreateBatchLoad,
  CsvConfiguration,
  LoadAttribute,
  LoadError,
  LoadMapping,
  LoadModel,
  LoadPosition,
  LoadProgress,
} from './batch-load.ts';
export type {
  AccountCatalog,
  AlterTable,
  Catalog,
  CatalogChange,
  ChangePolicies,
  ChangeUser,
  ChangeVeto,
  CreateDatabase,
  CreateScheduledQuery,
  CreateTable,
  FinishedRun,
  Page,
  PageRequest,
  PartitionKeyRequest,
  TableName,
  TileChanges,
  UpdateDatabase,
  UpdateTable,
} from './catalog.ts';
export { catalogModel, namedFilesCodec } from './catalog-model.ts';
export {
  type AccountState,
  accountState,
  type CatalogState,
  EMPTY_ACCOUNT,
  onlyTables,
  stateWithTable,
  tablesOfAccount,
} from './catalog-state.ts';
export {
  attributeNameError,
  dimensionNameError,
  measureNameError,
  type Rules,
  utf8Length,
} from './column-names.ts';
export { type CompletedStatements, completedBy } from './completed-statements.ts';
export { decideAlterTable } from './decide-alter-table.ts';
export { tableInRestore } from './decide-table-restore.ts';
export { kindOfTable } from './decide-view.ts';
export type {
  AccountKey,
  DatabaseEntry,
  MagneticWrites,
  PartitionKey,
  RejectedDataLocation,
  Retention,
  TableEntry,
  Tag,
  Tags,
} from './entries.ts';
export { type Erasure, type ErasureParty, erasureOf } from './erasures.ts';
export { mergeLineRanges, mergeLoadErrors } from './fold-batch-loads.ts';
export type { AccountDefinition } from './fold-placement.ts';
export { isCurrentRefresh } from './fold-views.ts';
export { type CatalogOptions, createCatalog } from './folded-catalog.ts';
export { lacksMark } from './format-mark.ts';
export { untilInsertsEnd } from './insert-waits.ts';
export {
  type CommittedInsert,
  type InsertStep,
  type Inserts,
  insertRecord,
  insertsInto,
  isRunning,
  lastUpsertOf,
  mayHaveSealed,
  type OpenInsert,
  openInsert,
} from './inserts.ts';
export { listedTables, markerSettings } from './marker-tables.ts';
export {
  allViewsOf,
  backfilledBins,
  downsampledViews,
  finalBefore,
  finalBins,
  ignoredBins,
  isDownsampled,
  isMaterialized,
  isNeededByView,
  type KnownHotRows,
  liveBins,
  type MaterializedView,
  pendingBins,
  sealedSpans,
  storedRetention,
  timesOf,
  viewsOf,
} from './materialized-views.ts';
export {
  type DescribedMetric,
  type MetricDescription,
  metricDescriptions,
} from './metric-descriptions.ts';
export { missingTable } from './missing.ts';
export { manifestOf, offloadRecord } from './offloading.ts';
export {
  accountIsMoving,
  arrivingTables,
  isArriving,
  isDormant,
  isFenced,
  isOpenPhase,
  type Phase,
  type Placement,
} from './placement.ts';
export type { ReadSet } from './read-set.ts';
export {
  ARRIVAL_FORMAT,
  type CatalogRecord,
  COMMIT_PROTOCOL_FORMAT,
  EXPIRY_FORMAT,
  LOG_AGAIN_FORMAT,
  METRICS_FORMAT,
  MUTATIONS_FORMAT,
  PLACEMENT_FORMAT,
  RECORDS_FORMAT,
  REPLACED_ROWS_FORMAT,
  type RestoredDefinition,
  recordsIn,
  type SingleRecord,
  SNAPSHOT_10_FORMAT,
  TABLE_RESTORE_FORMAT,
  type TileRecord,
  TRANSACTION_FORMAT,
  transactionOf,
  VIEWS_FORMAT,
} from './records.ts';
export { binsToReopen } from './reopened-bins.ts';
export {
  expiryGraceNanos,
  memoryHorizon,
  retentionHorizon,
  retentionHorizonMs,
} from './retention.ts';
export type { SavedView } from './saved-view.ts';
export type {
  AttributeMapping,
  MixedMapping,
  RunStatus,
  ScalarValueType,
  ScheduledQueryDefinition,
  ScheduledQueryEntry,
  ScheduledRun,
  ScheduledTarget,
} from './scheduled-query.ts';
export { checkAdditions, type ExtendOutcome, type SchemaError } from './schema-additions.ts';
export { type RecordShape, SchemaBuilder } from './schema-builder.ts';
export {
  ATTRIBUTE_COLUMN_FIRST,
  type Attribute,
  SCALAR_TYPES,
  type ScalarType,
  type SchemaColumn,
  type ShownColumn,
  shownColumns,
} from './schema-columns.ts';
export { type StoredFiles, storedFiles, storedObjects } from './stored-objects.ts';
export type { SchemaJson } from './table-schema.ts';
export { type Measure, type SchemaAdditions, TableSchema } from './table-schema.ts';
export {
  DEFAULT_MEASURE_NAME,
  type KeyType,
  keyTypeOf,
  LOOKUP_TIME,
  type TableTraits,
} from './table-traits.ts';
export { areEpochsCurrent, isWithinSchema, readSetOf } from './tile-commit.ts';
export type { TypeChange } from './type-change.ts';
export { freeNames, type NameCounts } from './unused-names.ts';
export type {
  PolicyVersion,
  SealedSecret,
  SharedPolicy,
  UserEntry,
  UserKey,
} from './user.ts';
export {
  type CreateView,
  type DropView,
  NON_FINITE_COLUMN,
  type RefreshCommitted,
  type RefreshStarted,
  VIEW_MEASURE_NAME,
  type ViewColumn,
} from './view.ts';
export { binAt, binCount, binsAround, longestBinMs, type ViewBins } from './view-bins.ts';
export { dependencyError } from './view-dependencies.ts';
