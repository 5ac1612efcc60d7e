/**
 * Describes how one statement reads a materialized view. The query engine builds the view's query
 * from this description (query/resolve/views), and knows nothing else about its bins.
 *
 * Which bins are live depends on the catalog's state, so a plan has to be checked against the state
 * in which its snapshot is taken.
 */
import { VIEW_SCANS_MAX } from '../../base/limits/views.ts';
import { covers, overlaps, unionOf, withoutAll } from '../../base/numbers/intervals.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { TableEntry } from '../tables/entries.ts';
import {
  finalBins,
  isMaterialized,
  liveBins,
  type MaterializedView,
  sourceOf,
} from './materialized-views.ts';

type State = Pick<CatalogState, 'tables' | 'tiles'>;

export interface PlannedView {
  readonly view: MaterializedView;
  /** Undefined if it has been deleted for good. */
  readonly source: TableEntry | undefined;
  /** The stored names of the only columns of the source that the view's query sees. */
  readonly sourceColumns: readonly string[];
  /** Whether the doubles of stored rows have to be read together with NON_FINITE_COLUMN. */
  readonly hasNonFinite: boolean;
  /** The bins that the plan computes from the source. */
  readonly live: readonly MsRange[];
  /** The few ranges in which it reads them. They may have final bins in between. */
  readonly scans: readonly MsRange[];
}

export function planView(state: State, view: MaterializedView): PlannedView {
  const { sourceColumns, hasNonFinite = false } = view.materialization;
  const scans = unionOf(liveBins(state, view), VIEW_SCANS_MAX);
  const live = withoutAll(scans, finalBins(view.materialization));
  return { view, source: sourceOf(state, view), sourceColumns, hasNonFinite, live, scans };
}

/** Whether the plan gives the view's current rows in this state. */
export function isStillValid({ view: planned, live }: PlannedView, state: State): boolean {
  const view = state.tables.get(planned.id);
  if (!isMaterialized(view)) return false;
  const { hasNonFinite } = view.materialization;
  return (
    view.view?.sql === planned.view?.sql &&
    hasNonFinite === planned.materialization.hasNonFinite &&
    !finalBins(view.materialization).some((bins) => overlaps(live, bins)) &&
    covers(live, liveBins(state, view))
  );
}
