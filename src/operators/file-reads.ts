/**
 * Derives which parts of their files the operators read. A thread uses that to ask for them, and
 * its process to fetch them before the thread needs them. Pure.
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

/** With fewer series, a range of time may well leave out whole row groups. */
const FEW_SERIES = 100;

/** Returns the requested times, unless they include all rows of the object. */
export function timesCutting(
  { time }: Filter,
  { resident, rows }: ObjectSplit,
): TimeRange | undefined {
  const range = narrowed(time, { from: rows.fromTime, until: rows.untilTime });
  return range.from! <= resident.minTime && resident.maxTime < range.until! ? undefined : range;
}

/** Returns what a scan reads to select the row groups of an object. */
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
 * Returns the fields that a scan reads from the file. `isLocated` is whether a summary has found
 * its series.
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

export function keyFields({ dimensions }: CachedObject): readonly number[] {
  return keyColumnsOf(dimensions.map(({ id }) => id)).map((key) => objectColumn(key).fieldId);
}

/** Returns the fields of the rows in a tile, in which the series have the keys. */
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

/** Returns the parts from which the series of an object are listed, and these fields. */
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

/** Like fileReadsOf(), for a scan that is read by series. */
export function seriesReadsOf({ splits }: Scan): readonly FileRead[] {
  return splits.flatMap((split) =>
    split.kind === 'object' && !isInMemory(split) ? tileRead(split) : overlapReads(split),
  );
}

/**
 * A search for the first rows reads their other columns later, and by time only the nearest
 * objects.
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
 * Columns are not fetched ahead if Bloom filters or the summary may rule out most of their chunks.
 */
function scanRead(columns: ScannedColumns, split: ObjectSplit): FileRead {
  const parts = selectingParts(columns.read, split);
  const isSelective = parts.filters?.length || skipsGroups(split);
  const fields = isSelective
    ? []
    : scannedFields(columns, split, split.resident.hasSummary === true);
  return { object: split.file, parts: { ...parts, fields } };
}

function skipsGroups({ resident, rows, isNarrowed }: ObjectSplit): boolean {
  if (isNarrowed) return true;
  const { minTime, maxTime, hasSummary = false, series = 0 } = resident;
  const isCut = minTime < rows.fromTime || rows.untilTime <= maxTime;
  return isCut && hasSummary && series < FEW_SERIES && resident.rows > OBJECT_ROW_GROUP_ROWS;
}
