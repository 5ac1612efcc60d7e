/**
 * Updates the materialized views that an operation affects. It is part of applying that operation,
 * so no state has a changed source and an unaware view.
 */

import { STALE_RANGES_MAX } from '../../base/limits/views.ts';
import {
  intersectionOf,
  overlaps,
  unionOf,
  without,
  withoutAll,
} from '../../base/numbers/intervals.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import { type CatalogState, withTable } from '../catalog-state.ts';
import type {
  MutationCommitted,
  TileSealed,
  TransactionEnded,
  ViewBinsReopened,
  ViewRefreshFailed,
  ViewRefreshStarted,
} from '../operations.ts';
import { CommitConflict } from '../tiles/tile-commit.ts';
import {
  allViewsOf,
  finalBins,
  finalityOf,
  isMaterialized,
  pendingBins,
} from './materialized-views.ts';
import type { BinsReopened, Materialization, RefreshCommitted, RefreshStarted } from './view.ts';
import { binsAround } from './view-bins.ts';

type Change = (before: Materialization) => Materialization;

export function foldViews(
  state: CatalogState,
  operation: TileSealed | MutationCommitted | TransactionEnded,
): CatalogState {
  const table = operation.read && state.tables.get(operation.read.table);
  const { changed = [] } = operation;
  const isWrite = operation.kind === 'tile-sealed';
  const mark: Change = (view) => withStale(isWrite ? withIgnored(view, changed) : view, changed);
  const marked = (table && changed.length > 0 ? allViewsOf(state, table) : []).reduce(
    (all, { id }) => ofView(all, { view: id }, mark),
    state,
  );
  if (isWrite) return marked;
  if (operation.kind === 'mutation-committed' && operation.effect?.kind === 'view-refreshed') {
    const { refresh } = operation.effect;
    return ofView(marked, refresh, (view) => refreshed(view, refresh));
  }
  if (!isMaterialized(table)) return marked;
  return ofView(marked, { view: table.id }, (view) => withoutIgnored(view, changed));
}

export function foldRefreshes(
  state: CatalogState,
  operation: ViewRefreshStarted | ViewRefreshFailed | ViewBinsReopened,
): CatalogState {
  if (operation.kind === 'refresh-started')
    return ofView(state, operation.refresh, (view) => claimed(view, operation.refresh));
  if (operation.kind === 'bins-reopened')
    return ofView(state, operation.reopened, (view) => withReopened(view, operation.reopened));
  const { bins, reason } = operation.failure;
  return ofView(state, operation.failure, (view) => ({ ...view, failure: { bins, reason } }));
}

function ofView(
  state: CatalogState,
  { view: id }: Pick<RefreshStarted, 'view'>,
  change: Change,
): CatalogState {
  const view = state.tables.get(id);
  if (!isMaterialized(view)) throw new CommitConflict(`view ${id} is gone`);
  return withTable(state, { ...view, materialization: change(view.materialization) });
}

export function withStale(view: Materialization, changed: readonly MsRange[]): Materialization {
  const all = [...view.stale, ...changed.map((range) => binsAround(range, view))];
  return { ...view, stale: withoutAll(unionOf(all, STALE_RANGES_MAX), finalBins(view)) };
}

function withIgnored(view: Materialization, written: readonly MsRange[]): Materialization {
  const bins = written.map((range) => binsAround(range, view));
  const added = intersectionOf(bins, finalBins(view));
  if (added.length === 0) return view;
  return { ...view, ignored: unionOf([...(view.ignored ?? []), ...added], STALE_RANGES_MAX) };
}

/** No mutation adds backfilled samples to a downsampled view, so its source has to keep them. */
function withoutIgnored(view: Materialization, corrected: readonly MsRange[]): Materialization {
  if (view.ignored === undefined || view.isDownsampled) return view;
  const bins = corrected.map((range) => binsAround(range, view));
  return { ...view, ignored: withoutAll(view.ignored, bins) };
}

function withReopened(view: Materialization, { bins, partial }: BinsReopened): Materialization {
  const finality = finalityOf(withoutAll(finalBins(view), bins), view);
  const sinceMs = Math.min(view.sinceMs, finality.finalBeforeMs);
  return withStale({ ...withoutIgnored(view, bins), ...finality, sinceMs, partial }, bins);
}

/** The bins of an earlier refresh that has not committed become stale again. */
function claimed(view: Materialization, { number, bins }: RefreshStarted): Materialization {
  if (number !== view.refreshes + 1 || overlaps(finalBins(view), bins)) {
    throw new CommitConflict('the view has changed');
  }
  return { ...view, stale: without(pendingBins(view), bins), refreshing: bins, refreshes: number };
}

function refreshed(view: Materialization, commit: RefreshCommitted): Materialization {
  if (!isCurrentRefresh(view, commit)) throw new CommitConflict('another refresh has started');
  const failure =
    view.failure && overlaps(view.stale, view.failure.bins) ? view.failure : undefined;
  return {
    ...view,
    refreshing: undefined,
    failure,
    ...(commit.hasNonFinite && { hasNonFinite: true }),
  };
}

export function isCurrentRefresh(view: Materialization, { number }: RefreshStarted): boolean {
  return view.refreshing !== undefined && view.refreshes === number;
}
