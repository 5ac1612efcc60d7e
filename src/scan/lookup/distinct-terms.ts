/**
 * Answers a kernel that asks only for the distinct values of one key column, or for their number,
 * from the terms of series indexes. Such queries fill the drop-down lists of dashboards.
 */

import type { RowBounds } from '../../base/types.ts';
import { coversObject, type KernelColumn, keysOnly, type ScanKernel } from '../../operators/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import type { PartialGroups } from '../kernel/groups/partial-groups.ts';

/** Returns the column whose terms answer the kernel for the objects that are requested whole. */
export function distinctColumn(
  kernel: ScanKernel,
  { dimensions }: RowBounds,
): KernelColumn | undefined {
  const [column, other] = keysOnly(kernel) ?? [];
  const isFiltered = kernel.seriesFilters.length + (dimensions?.size ?? 0) > 0;
  return isFiltered || other !== undefined ? undefined : column;
}

export function isRequestedWhole(
  object: TileObject,
  request: RowBounds,
  kernel: ScanKernel,
): boolean {
  const { measureNames } = request;
  const hasOthers = measureNames && !object.measureNames?.every((n) => measureNames.includes(n));
  return !hasOthers && coversObject(object, request, kernel.time);
}

export function groupsOfTerms(
  { keys }: ScanKernel,
  texts: readonly string[],
  hasNulls: boolean,
): PartialGroups {
  const codes = new Int32Array(texts.length + (hasNulls && keys.length > 0 ? 1 : 0)).fill(-1);
  for (let at = 0; at < texts.length; at++) codes[at] = at;
  const edges = new Map();
  if (keys.length > 0) {
    const column = { kind: 'texts', codes, texts } as const;
    return { groups: codes.length, keys: [column], states: [], edges, values: [] };
  }
  const state = { slots: new Int32Array(texts.length), numbers: codes, texts };
  return { groups: 1, keys: [], states: [state], edges, values: [undefined] };
}
