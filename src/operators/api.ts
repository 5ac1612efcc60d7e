/**
 * The public interface of `operators/`, which describes the steps of a query that read and
 * aggregate rows without SQL. Operators, their filters and their cost estimates are all plain data.
 * The planner (`query/physical/`) builds them, and `scan/execute/` runs them in any thread of any
 * process. Start reading at operators.ts.
 */

export {
  type AsofJoin,
  mapScans,
  type Ordered,
  orderedColumn,
  type Partition,
  partitionsIn,
  type WindowFrame,
  type WindowFunction,
  widthOf,
} from './by-series.ts';
export {
  type CachedObject,
  type CellKind,
  type ColumnInCache,
  type ColumnsInCache,
  cachedBytes,
  cachedCells,
  chunkBytes,
  columnsIn,
  type DecodableObject,
  type DecodedObject,
  type DecodeRequest,
  decodableObject,
  decodingBytes,
  isDecodable,
  keyHashOf,
  measuresOf,
  type ObjectPart,
  type PackedColumn,
  type Points,
  seriesHashOf,
  seriesKeyOf,
  textBytesOf,
  withLocalPaths,
} from './cached-object.ts';
export {
  alwaysFits,
  fitsKernel,
  kernelCells,
  overlapCells,
  type SampledValues,
  summedCells,
} from './costs.ts';
export { type DistantObjects, distantObjects } from './distant-objects.ts';
export { binsMax, extentsOf, groupsMax, isBySeriesAndTime, rowsOf, timesOf } from './extents.ts';
export {
  fileReadsOf,
  keyFields,
  type ScannedColumns,
  scannedFields,
  selectingParts,
  seriesParts,
  seriesReadsOf,
  tileFields,
  timesCutting,
} from './file-reads.ts';
export {
  type Arithmetic,
  boundsOf,
  type Computed,
  type ComputedType,
  type Equality,
  equalityOf,
  type Filter,
  isAmong,
  isOfSeriesOnly,
  type KernelColumn,
  type KernelComparison,
  listedBy,
  NO_FILTER,
  type NumberFunction,
  narrowed,
  type Operand,
  type PairFunction,
  passesAll,
  type ResultRef,
  type RowFilter,
  type RowValue,
  requestedSeriesFilters,
  type SeriesFilter,
  semiJoinsOf,
  type TextCondition,
  type TextFunction,
  type TimeRange,
} from './filter.ts';
export {
  type DueRows,
  FRAGMENT_FORMAT,
  type FragmentsRequest,
  type FragmentsResponse,
} from './fragment.ts';
export {
  arrivalIn,
  BIN_NANOS_MAX,
  BIN_NANOS_MIN,
  columnTypeOf,
  countedTextsOf,
  dividesBins,
  type Edge,
  edgeOf,
  isDivisible,
  type KernelAggregate,
  type KernelKey,
  keyType,
  type PairStatistic,
  readsBySeries,
  refersToRows,
  type ScanKernel,
  textKeyOf,
  VALUES_EXACT_MAX,
  valueKeysOf,
} from './kernel.ts';
export {
  columnsRead,
  mapColumns,
  mapFilter,
  mapOperand,
  textsParsed,
  textsParsedBy,
} from './map-columns.ts';
export {
  coversObject,
  isMetadataOnly,
  keepsLastRows,
  keysOnly,
  needsLastRowsOnly,
} from './needed-rows.ts';
export {
  contentOf,
  fieldIdOf,
  keyColumnOf,
  type StoredColumn,
  scanColumnOf,
} from './object-fields.ts';
export type { HandedFile } from './operators.ts';
export {
  type Aggregate,
  type AggregateMode,
  aggregateOf,
  type Blocks,
  type BySeries,
  blocksOf,
  type Exchange,
  type Fragment,
  type FragmentResult,
  type FragmentTile,
  type Gathered,
  type HashedRows,
  isTopByTime,
  kernelOf,
  type Metered,
  type NeededGroups,
  type OrdinalsMode,
  type OutputColumn,
  type PartialMode,
  type PartialShareMode,
  type Reading,
  type Scan,
  type SeriesGroups,
  type SeriesRows,
  type ShareMode,
  type Subplan,
  type Subtree,
  scanOf,
  scansIn,
  sentBytesMaxOf,
  subqueriesOf,
  type TopRows,
  withExchange,
  withResults,
  withScans,
  withSplits,
} from './operators.ts';
export { exchangesBelow, exchangesIn, overPartitions } from './partitions.ts';
export { requiredValues } from './required-values.ts';
export { RunFailure, type RunFailureKind } from './run-failure.ts';
export {
  type ColumnRequest,
  type ColumnSource,
  columnRequest,
  columnSourceOf,
} from './scanned-columns.ts';
export { splitFragment } from './split-fragment.ts';
export {
  type GenerationSplit,
  hasOverlaps,
  isInMemory,
  mapSplits,
  type ObjectSplit,
  type OverlapSplit,
  type Share,
  type Split,
  sharesOf,
  type TileSplit,
  type TimeSpan,
  tileSplitsIn,
  WHOLE_SHARE,
} from './splits.ts';
export { COSTS, THRESHOLDS, type Thresholds } from './thresholds.ts';
