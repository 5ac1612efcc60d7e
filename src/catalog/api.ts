/**
 * Public API of the catalog: databases, tables and their schemas, scheduled queries, tags and
 * account settings. Reads are synchronous and return immutable state. Changes are durable when
 * their promise resolves.
 *
 *     const metadata = await openMetadata({ …, model: catalogModel });
 *     const catalog = createCatalog({ metadata, clock, accountId });
 */

export {
  type AccountSettings,
  type AccountSettingsUpdate,
  type Notification,
  queryConcurrencyOf,
} from './accounts/account-settings.ts';
export type {
  BatchLoadDefinition,
  BatchLoadEntry,
  BatchLoadStatus,
  BatchLoadStep,
  CreateBatchLoad,
  CsvConfiguration,
  LoadAttribute,
  LoadError,
  LoadFile,
  LoadMapping,
  LoadModel,
  LoadPosition,
  LoadProgress,
} from './accounts/batch-load.ts';
export { mergeLineRanges, mergeLoadErrors } from './accounts/fold-batch-loads.ts';
export type { AccountDefinition } from './accounts/fold-placement.ts';
export {
  accountIsMoving,
  arrivingTables,
  isArriving,
  isDormant,
  isFenced,
  isHolding,
  isOpenPhase,
  lastSwitchOf,
  type Phase,
  type Placement,
  switchNeededToRemove,
} from './accounts/placement.ts';
export type { SavedView } from './accounts/saved-view.ts';
export type {
  AttributeMapping,
  MixedMapping,
  RunStatus,
  ScalarValueType,
  ScheduledQueryDefinition,
  ScheduledQueryEntry,
  ScheduledRun,
  ScheduledTarget,
} from './accounts/scheduled-query.ts';
export type {
  PolicyVersion,
  SealedSecret,
  SharedPolicy,
  UserEntry,
  UserKey,
} from './accounts/user.ts';
export { type ArnScope, databaseArn, resourceArn, scheduledQueryArn, tableArn } from './arn.ts';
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
export {
  type AccountState,
  accountState,
  type CatalogState,
  EMPTY_ACCOUNT,
  onlyTables,
  stateWithTable,
  tablesOfAccount,
} from './catalog-state.ts';
export { type CatalogOptions, createCatalog } from './folded-catalog.ts';
export { fitToKey } from './kinds/declared-key.ts';
export { listedTables, markerSettings } from './kinds/marker-tables.ts';
export { canHoldSamples } from './kinds/sample-tables.ts';
export {
  DEFAULT_MEASURE_NAME,
  type KindDescription,
  LOOKUP_TIME,
  TableKind,
} from './kinds/table-kind.ts';
export type { TableTraits } from './kinds/table-traits.ts';
export { accountToJson, tableToJson } from './log/account-json.ts';
export { catalogModel, namedFilesCodec } from './log/catalog-model.ts';
export {
  type Compatibility,
  type Feature,
  formatOfRelease,
  type MemberFormats,
  RECORDS_FORMAT,
  releaseOfFormat,
} from './log/compatibility.ts';
export { type CatalogMetadata, operationsOfEntry } from './log/operation-log.ts';
export { missingTable } from './missing.ts';
export type { ChangesStaged, ImportsRecorded, TransactionEnded } from './operations.ts';
export {
  batchOf,
  type Commit,
  type MutationCommitted,
  type MutationEffect,
  type Operation,
  operationsIn,
  type SingleOperation,
  type TableDefinition,
  type TableOperation,
  type TileDifference,
  type TileOperation,
} from './operations.ts';
export { brokenRulesError, rulesOf, rulesReading } from './rules/decide-rule.ts';
export type {
  PromqlSource,
  RuleChange,
  RuleDefinition,
  RuleEntry,
  RuleGroup,
  Templates,
} from './rules/rule.ts';
export { intervalText, ruleStatement } from './rules/rule-statement.ts';
export {
  attributeNameError,
  dimensionNameError,
  measureNameError,
  type Rules,
  utf8Length,
} from './tables/column-names.ts';
export { decideAlterTable } from './tables/decide-alter-table.ts';
export { stagedTable } from './tables/decide-staged-table.ts';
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
} from './tables/entries.ts';
export { identityOf, OWN_ACCOUNT } from './tables/entries.ts';
export { type BegunImport, decideImports } from './tables/imported-files.ts';
export {
  type DescribedMetric,
  type MetricDescription,
  metricDescriptions,
} from './tables/metric-descriptions.ts';
export {
  expiryGraceNanos,
  isExpiryPaused,
  isShorterRetention,
  memoryHorizon,
  retentionHorizon,
  retentionHorizonMs,
} from './tables/retention.ts';
export { checkAdditions, type ExtendOutcome, type SchemaError } from './tables/schema-additions.ts';
export { type RecordShape, SchemaBuilder } from './tables/schema-builder.ts';
export {
  ATTRIBUTE_COLUMN_FIRST,
  type Attribute,
  SCALAR_TYPES,
  type ScalarType,
  type SchemaColumn,
  type ShownColumn,
  shownColumns,
} from './tables/schema-columns.ts';
export type { SchemaJson } from './tables/table-schema.ts';
export { type Measure, type SchemaAdditions, TableSchema } from './tables/table-schema.ts';
export type { TypeChange } from './tables/type-change.ts';
export { freeNames, type NameCounts } from './tables/unused-names.ts';
export { type Erasure, type ErasureParty, erasureOf } from './tiles/erasures.ts';
export { manifestOf, offloadOperation } from './tiles/offloading.ts';
export type { ReadSet } from './tiles/read-set.ts';
export {
  objectsIn,
  referencedFiles,
  type StoredFiles,
  stagedObjects,
  storedFiles,
  storedObjects,
} from './tiles/stored-objects.ts';
export {
  areEpochsCurrent,
  differencesIn,
  hasStagedChanges,
  isWithinSchema,
  readSetOf,
} from './tiles/tile-commit.ts';
export { type CompletedStatements, completedBy } from './transactions/completed-statements.ts';
export { withoutStaged } from './transactions/fold-staged.ts';
export { untilInsertsEnd } from './transactions/insert-waits.ts';
export {
  type CommittedInsert,
  type Inserts,
  insertsInto,
  isRunning,
  lastUpsertOf,
  mayHaveSealed,
  type OpenInsert,
  openInsert,
} from './transactions/inserts.ts';
export {
  type StagedChanges,
  stagingOperations,
  withStaged,
} from './transactions/staged-changes.ts';
export type { TableLock } from './transactions/table-locks.ts';
export { finalBinsWithin, finalUntilMs, followingBins } from './views/changeable-bins.ts';
export { asOrdinaryTable, movedViewLinks } from './views/copied-views.ts';
export { extensibleQuery, kindOfTable } from './views/decide-view.ts';
export { isCurrentRefresh } from './views/fold-views.ts';
export {
  allViewsOf,
  backfilledBins,
  binsOf,
  computedBins,
  downsampledViews,
  feedsViews,
  ignoredBins,
  isDownsampled,
  isMaterialized,
  isNeededByView,
  type KnownHotRows,
  liveBins,
  type MaterializedView,
  pendingBins,
  sealedSpans,
  shortestBinMs,
  sourceIdOf,
  sourceOf,
  storedRetention,
  timesOf,
  viewsOf,
} from './views/materialized-views.ts';
export { isStillValid, type PlannedView, planView } from './views/planned-view.ts';
export { binsToReopen } from './views/reopened-bins.ts';
export { resolutionsOf } from './views/resolutions.ts';
export {
  type CreateView,
  type DropView,
  NON_FINITE_COLUMN,
  type RefreshCommitted,
  type RefreshFailure,
  type RefreshStarted,
  VIEW_MEASURE_NAME,
  type ViewColumn,
} from './views/view.ts';
export { binAt, binCount, binsAround, type ViewBins } from './views/view-bins.ts';
export { dependencyError } from './views/view-dependencies.ts';
export { inspectView, viewStatus } from './views/view-status.ts';
