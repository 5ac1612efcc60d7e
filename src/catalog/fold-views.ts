/**
 * Updates the materialized views that a record about tiles affects. It is part of applying that
 * record, so no state has a changed source and an unaware view.
 */

import type { TileId } from '../base/brand.ts';
import { STALE_RANGES_MAX } from '../base/limits/views.ts';
import { type MsRange, unionOf, wholeBins, without } from '../base/ms-ranges.ts';
import { type CatalogState, withTable } from './catalog-state.ts';
import { allViewsOf, isMaterialized, pendingBins, timesOf } from './materialized-views.ts';
import type { ManifestDropped, RowsChanged, TileSealedRecord } from './records.ts';
import { CommitConflict } from './tile-commit.ts';
import type { Materialization, RefreshCommitted, RefreshStarted } from './view.ts';

type Change = (before: Materialization) => Materialization;

export function foldViews(
  state: CatalogState,
  record: TileSealedRecord | RowsChanged | ManifestDropped,
): CatalogState {
  const table = record.read && state.tables.get(record.read.table);
  const ofSource = (after: CatalogState, change: Change): CatalogState =>
    (table === undefined ? [] : allViewsOf(after, table)).reduce(
      (all, view) => withTable(all, { ...view, materialization: change(view.materialization) }),
      after,
    );
  const expired = (after: CatalogState, id: TileId): CatalogState => {
    const tile = after.tiles.tile(id);
    return tile ? ofSource(after, (view) => finalized(view, timesOf(tile))) : after;
  };
  if (record.kind === 'manifest-dropped') return expired(state, record.tile);
  const { changed } = record;
  const marked =
    changed === undefined ? state : ofSource(state, (view) => withStale(view, changed));
  if (record.kind === 'tile-sealed') return record.isExpiry ? expired(marked, record.tile) : marked;
  const { refreshStarted: started, refreshCommitted: committed } = record;
  if (started) return ofView(marked, started, (view) => claimed(view, started));
  return committed ? ofView(marked, committed, (view) => refreshed(view, committed)) : marked;
}

function ofView(state: CatalogState, { view: id }: RefreshStarted, change: Change): CatalogState {
  const view = state.tables.get(id);
  if (!isMaterialized(view)) throw new CommitConflict(`view ${id} is gone`);
  return withTable(state, { ...view, materialization: change(view.materialization) });
}

function withStale(view: Materialization, changed: readonly MsRange[]): Materialization {
  const all = [...view.stale, ...changed.map((range) => wholeBins(range, view.binMs))];
  const open = without(all, [-Infinity, view.finalBeforeMs]);
  return { ...view, stale: unionOf(open, STALE_RANGES_MAX) };
}

/** Pending bins hold back the expiry, except those of a deleted view or over a lost manifest. */
function finalized(view: Materialization, expired: MsRange): Materialization {
  const finalBeforeMs = Math.max(view.finalBeforeMs, wholeBins(expired, view.binMs)[1]);
  const isCutShort = view.refreshing !== undefined && view.refreshing[0] < finalBeforeMs;
  const left = isCutShort ? { ...view, stale: pendingBins(view), refreshing: undefined } : view;
  return withStale({ ...left, finalBeforeMs }, []);
}

/** The bins of an earlier refresh that has not committed become stale again. */
function claimed(view: Materialization, { number, bins }: RefreshStarted): Materialization {
  if (number !== view.refreshes + 1 || bins[0] < view.finalBeforeMs) {
    throw new CommitConflict('the view has changed');
  }
  return { ...view, stale: without(pendingBins(view), bins), refreshing: bins, refreshes: number };
}

function refreshed(view: Materialization, commit: RefreshCommitted): Materialization {
  if (!isCurrentRefresh(view, commit)) throw new CommitConflict('another refresh has started');
  return { ...view, refreshing: undefined, ...(commit.hasNonFinite && { hasNonFinite: true }) };
}

export function isCurrentRefresh(view: Materialization, { number }: RefreshStarted): boolean {
  return view.refreshing !== undefined && view.refreshes === number;
}
