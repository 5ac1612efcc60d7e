/**
 * Answers count(*), min(time) and max(time) for objects (Parquet files) without opening them. The
 * *tile index*, the in-memory metadata of all objects, has the row count and the first and last
 * time of each. choose/choose-aggregate.ts merges the result with that of the rows which are
 * scanned.
 *
 *     SELECT count(*), max(time) FROM …      no keys, no filter but the time
 *     objects ─┬ all rows are requested ──► one group, merged with the scanned groups
 *              └ the others ──────────────► scanned
 */

import { assertDefined } from '../../../base/assert.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { RowBounds } from '../../../base/types.ts';
import { coversObject, isMetadataOnly, type ScanKernel } from '../../../operators/api.ts';
import { encodeGroups, type PartialColumn, type PartialGroups } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';

export interface KnownGroups {
  /** The single group of `objects`, encoded like the partial groups that other processes send. */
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
  request: RowBounds,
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

/** Builds the unfinished aggregates that scanning the objects would have produced. */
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

/** Describes a group's first or last row. Its time is stored as two 32-bit halves. */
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
