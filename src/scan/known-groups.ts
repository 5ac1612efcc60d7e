/**
 * Computes metadata-only aggregates from the tile index, without opening the objects: their row
 * counts, and their first and last time.
 *
 *     SELECT count(*), max(time) FROM …      no keys, no filter but the time
 *     objects ─┬ all rows are requested ──► one group, merged with the scanned groups
 *              └ the others ──────────────► scanned
 */

import { sumOf } from '../base/arithmetic.ts';
import { assertDefined } from '../base/assert.ts';
import { noOtherFields } from '../base/fast-paths.ts';
import type { SnapshotRequest } from '../memory/api.ts';
import type { TileObject } from '../tiles/api.ts';
import { encodeGroups } from './fragment/fragment.ts';
import type { PartialColumn } from './kernel/groups/key-values.ts';
import type { PartialGroups } from './kernel/groups/partial-groups.ts';
import type { KernelAggregate, ScanKernel, TimeRange } from './kernel/scan-kernel.ts';

export interface KnownGroups {
  /** The group of `objects`, encoded like the groups that other processes make. */
  readonly groups: Uint8Array;
  readonly objects: readonly TileObject[];
  /** The objects that must still be scanned. */
  readonly rest: readonly TileObject[];
}

/**
 * Returns undefined if the kernel needs more than the index has, or if no object is fully covered.
 */
export function knownGroups(
  kernel: ScanKernel,
  objects: readonly TileObject[],
  request: SnapshotRequest,
): KnownGroups | undefined {
  if (!isMetadataOnly(kernel, request)) return undefined;
  // The first or last time of an object with a deletion list may be that of a deleted row.
  const isCount = kernel.aggregates.every(({ kind }) => kind === 'count-rows');
  const isWhole = (object: TileObject): boolean =>
    coversObject(object, request, kernel.time) &&
    object.visibility === undefined &&
    (isCount || object.base === undefined);
  const whole = objects.filter(isWhole);
  if (whole.length === 0) return undefined;
  const rest = objects.filter((object) => !isWhole(object));
  return { groups: encodeGroups(groupOf(kernel, whole)), objects: whole, rest };
}

/**
 * Returns whether the requested times cover the whole object. Two ranges restrict them: the one
 * that prunes the scan, and the kernel's own, which has the predicates that pruning missed.
 */
export function coversObject(
  { minTime, maxTime }: TileObject,
  { fromTime, untilTime }: SnapshotRequest,
  { from = fromTime, until = untilTime }: TimeRange,
): boolean {
  return fromTime <= minTime && from <= minTime && maxTime < untilTime && maxTime < until;
}

/** Whether the tile index has all that the kernel needs of the objects that it covers fully. */
export function isMetadataOnly(kernel: ScanKernel, request: SnapshotRequest): boolean {
  // coversObject() decides about the times.
  const { keys, aggregates, seriesFilters, rowFilters, window, time: _time, ...rest } = kernel;
  noOtherFields(rest);
  const { dimensions, measureNames, fromTime: _from, untilTime: _until, ...others } = request;
  noOtherFields(others);
  const filters = seriesFilters.length + rowFilters.length + (dimensions?.size ?? 0);
  const isOfAllRows = filters === 0 && measureNames === undefined && window === undefined;
  return isOfAllRows && keys.length === 0 && aggregates.every(isInIndex);
}

function isInIndex(aggregate: KernelAggregate): boolean {
  if (aggregate.kind === 'count-rows') return true;
  if (aggregate.kind !== 'min' && aggregate.kind !== 'max') return false;
  const { kind: _kind, column, ...rest } = aggregate;
  noOtherFields(rest);
  return column.kind === 'time';
}

function groupOf({ aggregates }: ScanKernel, objects: readonly TileObject[]): PartialGroups {
  const first = objects.reduce((a, b) => (b.minTime < a.minTime ? b : a)).minTime;
  const last = objects.reduce((a, b) => (b.maxTime > a.maxTime ? b : a)).maxTime;
  const rows = sumOf(objects, (object) => object.rows);
  const isCounted = aggregates.some(({ kind }) => kind === 'count-rows');
  const isRequested = (kind: 'min' | 'max') => aggregates.some((each) => each.kind === kind);
  return {
    groups: 1,
    keys: [],
    states: isCounted ? [{ counts: Float64Array.of(rows) }] : [],
    edges: new Map([
      ...(isRequested('min') ? [['first', edgeOf(first)] as const] : []),
      ...(isRequested('max') ? [['last', edgeOf(last)] as const] : []),
    ]),
    values: aggregates.map(({ kind }) => {
      return kind === 'count-rows' ? undefined : timeColumn(kind === 'min' ? first : last);
    }),
  };
}

function edgeOf(time: bigint) {
  const [low, high] = halvesOf(time);
  const half = (value: number | undefined) => Int32Array.of(assertDefined(value, 'half of a time'));
  return { timeLow: half(low), timeHigh: half(high), place: Int32Array.of(0) };
}

function timeColumn(time: bigint): PartialColumn {
  return { kind: 'cells', cells32: halvesOf(time), isNull: undefined };
}

function halvesOf(time: bigint): Int32Array {
  return new Int32Array(BigInt64Array.of(time).buffer);
}
