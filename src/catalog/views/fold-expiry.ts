/**
 * Records the times from which expiry has deleted rows of a table, and makes their bins final in
 * its materialized views. It is part of applying the operation that deletes them.
 */
import { assertDefined } from '../../base/assert.ts';
import { EXPIRED_RANGES_MAX } from '../../base/limits/views.ts';
import { overlaps, unionOf } from '../../base/numbers/intervals.ts';
import { EARLIEST_MS, type MsRange } from '../../base/time/ms-ranges.ts';
import { type CatalogState, tableOf, withTable } from '../catalog-state.ts';
import type { ManifestDropped, TileSealed } from '../operations.ts';
import { withStale } from './fold-views.ts';
import {
  allViewsOf,
  finalBins,
  finalityOf,
  hasSealedRows,
  liveBins,
  type MaterializedView,
  pendingBins,
  timesOf,
} from './materialized-views.ts';

export function foldExpiry(
  state: CatalogState,
  operation: TileSealed | ManifestDropped,
): CatalogState {
  const tile = assertDefined(state.tiles.tile(operation.tile), `tile ${operation.tile}`);
  const times = expiredBy(operation, timesOf(tile));
  const [first] = times;
  if (first === undefined) return state;
  const table = tableOf(state, tile.table);
  const hasRows = (gap: MsRange) => hasSealedRows(state, table.id, gap);
  const earlier = table.expired ?? [
    [EARLIEST_MS, Math.max(first[0], table.materialization?.sinceMs ?? -Infinity)],
  ];
  const expired = bounded([...earlier, ...times], hasRows);
  return allViewsOf(state, table).reduce(
    (all, view) => {
      const isInUse = (gap: MsRange) => hasRows(gap) || overlaps(liveBins(state, view), gap);
      return withTable(all, finalized(view, times, isInUse));
    },
    withTable(state, { ...table, expired }),
  );
}

function expiredBy(
  operation: TileSealed | ManifestDropped,
  [from, until]: MsRange,
): readonly MsRange[] {
  if (operation.kind === 'manifest-dropped') return [[Math.max(from, EARLIEST_MS), until]];
  const { expired = [] } = operation;
  return expired === 'all-until-tile-end' ? [[EARLIEST_MS, until]] : expired;
}

/** Pending bins hold back an expiry, so only that of a lost manifest can cut a refresh short. */
function finalized(
  view: MaterializedView,
  times: readonly MsRange[],
  isInUse: (gap: MsRange) => boolean,
): MaterializedView {
  const { materialization: before } = view;
  const { refreshing } = before;
  const all = finalBins(finalityOf([...finalBins(before), ...times], before));
  const final = bounded(all, isInUse);
  const isCutShort = refreshing !== undefined && overlaps(final, refreshing);
  const left = isCutShort
    ? { ...before, stale: pendingBins(before), refreshing: undefined }
    : before;
  const { finalBeforeMs, open } = finalityOf(final, before);
  // A view of 0.4.0 stays recognizable for its repair (reopened-bins.ts).
  const exceptions = (before.open !== undefined || open.length > 0) && { open };
  return { ...view, materialization: withStale({ ...left, finalBeforeMs, ...exceptions }, []) };
}

/** Returns the union. If it has too many ranges, the smallest gaps that are not in use are filled. */
function bounded(
  ranges: readonly MsRange[],
  isInUse: (gap: MsRange) => boolean,
): readonly MsRange[] {
  const union = unionOf(ranges);
  if (union.length <= EXPIRED_RANGES_MAX) return union;
  const gaps = union.slice(1).map(([from], at): MsRange => [union[at]![1], from]);
  const unused = gaps.filter((gap) => !isInUse(gap)).sort((a, b) => a[1] - a[0] - (b[1] - b[0]));
  return unionOf([...union, ...unused.slice(0, union.length - EXPIRED_RANGES_MAX)]);
}
