/**
 * Works out which parts of which Parquet files an operator will read: columns, Bloom filters, and
 * the *summary*, which lists an object's series and has precomputed aggregates of them.
 *
 * The files may be in a remote object store. The process that runs an operator calls fileReadsOf()
 * to fetch those parts in advance, and the thread that reads them (scan/read/) calls the smaller
 * functions here to request them. Sharing this code keeps the two in agreement.
 *
 * An *object* is one such file, a *split* is one input of a scan (splits.ts), and a *field* is a
 * column of a file, identified by its Parquet field id. An object is either scanned one row group
 * at a time (scanRead()), or decoded into a *tile*, the in-memory layout by series (tileRead()).
 */
import {
  type FileRead,
  keyColumnsOf,
  OBJECT_ROW_GROUP_ROWS,
  type ObjectParts,
  objectColumn,
} from '../magnetic/api.ts';
import { partitionsIn } from './by-series.ts';
import type { CachedObject } from './cached-object.ts';
import { distantObjects } from './distant-objects.ts';
import { type Filter, narrowed, requestedSeriesFilters, type TimeRange } from './filter.ts';
import { readsBySeries, type ScanKernel } from './kernel.ts';
import { fieldIdOf, type StoredColumn } from './object-fields.ts';
import {
  type BySeries,
  isTopByTime,
  kernelOf,
  type Scan,
  type Subtree,
  scansIn,
  subqueriesOf,
} from './operators.ts';
import { requiredValues } from './required-values.ts';
import { columnsOf } from './scanned-columns.ts';
import { isInMemory, type ObjectSplit, type Split } from './splits.ts';

/** A kernel or a filter, and the further columns that are read of the rows that pass. */
export interface ScannedColumns {
  readonly read: ScanKernel | Filter;
  readonly outputs?: readonly StoredColumn[];
}

/**
 * Rows are sorted by series and then by time. With fewer series than this, each is long enough that
 * a range of time is likely to leave out whole row groups.
 */
const FEW_SERIES = 100;

/** Returns the requested times, unless they include all rows of the object. */
export function timesCutting(
  { time }: Filter,
  { resident, rows }: ObjectSplit,
): TimeRange | undefined {
  const range = narrowed(time, { from: rows.fromTime, until: rows.untilTime });
  return range.from! <= resident.minTime && resident.maxTime < range.until! ? undefined : range;
}

/** Returns the Bloom filters and the summary by which a scan selects an object's row groups. */
export function selectingParts(filter: Filter, split: ObjectSplit): ObjectParts {
  const series = filter.seriesFilters.length + requestedSeriesFilters(split.rows).length;
  const isNarrowed = series > 0 || timesCutting(filter, split) !== undefined;
  const required = filter.rowFilters.flatMap((each) => requiredValues(each) ?? []);
  return {
    filters: required.map(({ column }) => fieldIdOf(column)),
    summary: isNarrowed ? [] : undefined,
  };
}

/**
 * Returns the fields that a scan reads from the file, without those in the column cache.
 * `isLocated` means that the summary has found the rows of the requested series, so that the
 * columns of the series filters need not be read.
 */
export function scannedFields(
  { read, outputs = [] }: ScannedColumns,
  split: ObjectSplit,
  isLocated: boolean,
): readonly number[] {
  const seriesFilters = isLocated
    ? []
    : [...read.seriesFilters, ...requestedSeriesFilters(split.rows)];
  const times = split.late || timesCutting(read, split) ? [{ kind: 'time' } as const] : [];
  const fields = columnsOf({ ...read, seriesFilters }, [...outputs, ...times]).map(fieldIdOf);
  return fields.filter((id) => !split.cached?.has(id));
}

/** Returns the fields that identify a series: the dimensions and the measure name. */
export function keyFields({ dimensions }: CachedObject): readonly number[] {
  return keyColumnsOf(dimensions.map(({ id }) => id)).map((key) => objectColumn(key).fieldId);
}

/** Returns the fields that a tile stores for each row. It stores the keys once for each series. */
export function tileFields({ columns }: CachedObject, hasVersions: boolean): readonly number[] {
  const measures = columns.map(({ id: columnId, type }) =>
    fieldIdOf({ kind: 'measure', columnId, type }),
  );
  return [
    fieldIdOf({ kind: 'time' }),
    ...(hasVersions ? [fieldIdOf({ kind: 'version' })] : []),
    ...measures,
  ];
}

/**
 * Returns the parts needed to list an object's series, plus `fields`. The series come from the
 * summary if there is one, and otherwise from the key columns.
 */
export function seriesParts(object: CachedObject, fields: readonly number[] = []): ObjectParts {
  return object.hasSummary
    ? { summary: [], fields }
    : { summary: [], fields: [...keyFields(object), ...fields] };
}

/** Lists the files that an operator reads itself, without those of its exchanges. */
export function fileReadsOf(operator: Subtree): readonly FileRead[] {
  if (operator.kind === 'subplan')
    return 'task' in operator.program
      ? scansIn(operator).flatMap(seriesReadsOf)
      : operator.inputs.flatMap(fileReadsOf);
  if (operator.kind === 'scan') {
    const reads = searchReads(operator);
    return operator.isLimited ? reads.map((read) => ({ ...read, isUncertain: true })) : reads;
  }
  if (operator.kind === 'by-series') return orderedReads(operator);
  const [{ input }, subqueries] = [operator, subqueriesOf(operator)];
  const own = input.splits.flatMap((split): readonly FileRead[] => {
    if (split.kind !== 'object' || isInMemory(split)) return overlapReads(split);
    if (split.usesSummary) {
      const summary = split.resident.columns.map(({ id }) => id);
      return [{ object: split.file, parts: { summary } }];
    }
    const read = kernelOf(operator);
    return [readsBySeries(read) ? tileRead(split) : scanRead({ read }, split)];
  });
  return subqueries.length === 0 ? own : [...subqueries.flatMap(fileReadsOf), ...own];
}

/**
 * The reads of windows and ASOF joins. Objects that a join may never reach are marked uncertain.
 */
function orderedReads(operator: BySeries): readonly FileRead[] {
  return partitionsIn(operator.input).flatMap(({ input }) => {
    const distant: readonly ObjectSplit[] = distantObjects(operator, input)?.objects ?? [];
    const deferred = new Set<Split>(distant);
    return [
      ...seriesReadsOf({ ...input, splits: input.splits.filter((split) => !deferred.has(split)) }),
      ...distant.map((split) => ({ ...tileRead(split), isUncertain: true })),
    ];
  });
}

/** Like fileReadsOf(), for a scan whose objects are decoded into tiles, as those of PromQL are. */
export function seriesReadsOf({ splits }: Scan): readonly FileRead[] {
  return splits.flatMap((split) =>
    split.kind === 'object' && !isInMemory(split) ? tileRead(split) : overlapReads(split),
  );
}

/**
 * Lists the reads of a scan that returns rows. For ORDER BY … LIMIT (`top`), only the columns of
 * the filter and the sort key are listed, because the others are read later, for the best rows. If
 * the sort key is the time, the scan usually ends in the nearest object, so objects that lie
 * entirely beyond that one are marked uncertain and are not fetched in advance.
 */
function searchReads({ splits, filter: read, columns, top }: Scan): readonly FileRead[] {
  const objects = splits.flatMap((split) =>
    split.kind === 'object' && !isInMemory(split) ? split : [],
  );
  const others = splits.flatMap(overlapReads);
  if (objects.length === 0) return others;
  const outputs = top ? [top.column] : columns.map(({ source }) => source);
  if (!(top && isTopByTime(top)))
    return [...objects.map((split) => scanRead({ read, outputs }, split)), ...others];
  const distancesOf = ({ resident: { minTime, maxTime } }: ObjectSplit) =>
    top.descending ? ([-maxTime, -minTime] as const) : ([minTime, maxTime] as const);
  objects.sort((a, b) => Number(distancesOf(a)[0] - distancesOf(b)[0]));
  const [, end] = distancesOf(objects[0]!);
  const ranked = objects.map((split) => ({
    ...scanRead({ read, outputs }, split),
    isUncertain: distancesOf(split)[0] > end,
  }));
  return [...ranked, ...others];
}

/** Lists the reads that deduplicate an overlap: sources that may have versions of the same row. */
function overlapReads(split: Split): readonly FileRead[] {
  if (split.kind !== 'overlap') return [];
  const { objects, scanned = [] } = split;
  return [
    ...scanned.map(({ file, resident }) => ({ object: file, parts: seriesParts(resident) })),
    ...objects.map((object) => tileRead(object, true)),
  ];
}

function tileRead(split: ObjectSplit, hasVersions = false): FileRead {
  const { file, resident } = split;
  const fields = skipsGroups(split) ? [] : tileFields(resident, hasVersions);
  return { object: file, parts: seriesParts(resident, fields) };
}

/**
 * Returns the read of an object that is scanned by row groups. Its columns are not fetched in
 * advance if Bloom filters or the summary may rule out most of the row groups.
 */
function scanRead(columns: ScannedColumns, split: ObjectSplit): FileRead {
  const parts = selectingParts(columns.read, split);
  const isSelective = parts.filters?.length || skipsGroups(split);
  const fields = isSelective
    ? []
    : scannedFields(columns, split, split.resident.hasSummary === true);
  return { object: split.file, parts: { ...parts, fields } };
}

/** Whether the scan is likely to skip whole row groups, so that fetching all would be wasteful. */
function skipsGroups({ resident, rows, isNarrowed }: ObjectSplit): boolean {
  if (isNarrowed) return true;
  const { minTime, maxTime, hasSummary = false, series = 0 } = resident;
  const isCut = minTime < rows.fromTime || rows.untilTime <= maxTime;
  return isCut && hasSummary && series < FEW_SERIES && resident.rows > OBJECT_ROW_GROUP_ROWS;
}
